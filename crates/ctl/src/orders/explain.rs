//! `brigade ctl quote` and `brigade ctl explain`: estimate when an order would be ready, and explain the kitchen's decisions. Neither
//! changes anything.

use clap::Args;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use brigade_api::Items;
use brigade_api::kitchen::device::DeviceView;
use brigade_api::kitchen::order::OrderView;
use brigade_api::kitchen::pizza::PizzaView;
use brigade_api::kitchen::quote::{QuoteView, WhyView};
use brigade_kitchen::PizzaId;

use super::escape;
use super::item::Pizzas;
use super::names::resolve_order;
use crate::orders;
use crate::output::table::{pairs, table};
use crate::output::time::time;
use crate::{Failure, Out, Session, raw_items, span, text};

#[derive(Clone, Debug, Args)]
pub struct Quote {
    #[command(flatten)]
    pizzas: Pizzas,
    /// Order priority, from -128 to 127; higher values go first.
    #[arg(long, default_value_t = 0, allow_negative_numbers = true)]
    priority: i8,
    /// Deadline to check the estimate against, in seconds from now. [default: the promise_ms setting]
    #[arg(long)]
    within_s: Option<u64>,
}

#[derive(Clone, Debug, Args)]
pub struct Explain {
    /// Order ID or number, device ID, or pizza ID such as 17.0.0. [default: all devices]
    id: Option<String>,
}

/// An explanation, with the ID of the object that it explains.
#[derive(Deserialize)]
struct Row {
    id: String,
    #[serde(flatten)]
    why: WhyView,
}

pub async fn quote(session: &Session, quote: Quote, out: Out<'_>) -> Result<(), Failure> {
    let mut body = json!({ "items": quote.pizzas.into_items(), "priority": quote.priority });
    if let Some(s) = quote.within_s {
        body["promise_ms"] = s.saturating_mul(1_000).into();
    }
    let answer = session.client.send(Method::POST, "/v1/quotes", body).await?;
    session.print(out, &answer, |q: &QuoteView| {
        pairs(&[
            ("median", format!("ready in {} ({})", span(q.ready_in_p50_ms), time(&q.ready_at_p50))),
            ("95th percentile", format!("ready in {} ({})", span(q.ready_in_p95_ms), time(&q.ready_at_p95))),
            ("pizzas ahead", text(q.pizzas_ahead)),
            ("promise", format!("{}{}", span(q.promise_ms), if q.in_time { "" } else { ": too short" })),
        ])
    })
}

pub async fn run(session: &Session, explain: Explain, out: Out<'_>) -> Result<(), Failure> {
    let ids = match explain.id {
        Some(id) => vec![id],
        None => {
            let devices: Items<DeviceView> = session.client.get_as("/v1/devices").await?;
            devices.items.into_iter().map(|device| device.id).collect()
        }
    };
    let mut all = Vec::new();
    for id in ids {
        all.extend(explain_any(session, &id).await?);
    }
    session.print(out, &json!({ "items": all }), |rows: &Items<Row>| {
        let row = |Row { id, why: w }: &Row| [text(id), text(&w.reason), span(w.changes_in_ms), text(&w.text)];
        table(["ID", "REASON", "CHANGES IN", "EXPLANATION"], rows.items.iter().map(row))
    })
}

/// Explains the object with this ID. The ID is looked up first as a pizza, then as a device, and then as an order.
async fn explain_any(session: &Session, id: &str) -> Result<Vec<Value>, Failure> {
    if id.parse::<PizzaId>().is_ok()
        && let Some(pizza) = unless_unknown(session.client.get_as(&format!("/v1/pizzas/{}", escape(id))).await)?
    {
        return explain_pizza(session, &pizza).await;
    }
    if let Some(rows) = unless_unknown(fetch(session, "devices", id).await)? {
        return Ok(rows);
    }
    let order = unless_unknown(session.client.get_as(&orders::path(&resolve_order(session, id).await?)).await)?;
    let DoubtedOrder { order, doubts } = order.ok_or_else(|| Failure::UnknownId { id: id.to_owned() })?;
    let mut rows = explain_order(session, &order).await?;
    let explain =
        |doubt| json!({ "id": order.id, "reason": "doubt", "text": format!("the order may not leave: {doubt}") });
    rows.extend(doubts.iter().map(explain));
    Ok(rows)
}

#[derive(Deserialize)]
struct DoubtedOrder {
    #[serde(flatten)]
    order: OrderView,
    #[serde(default)]
    doubts: Vec<String>,
}

/// Returns a row for the order. If the order is still open, also returns a row for each of its pizzas.
async fn explain_order(session: &Session, order: &OrderView) -> Result<Vec<Value>, Failure> {
    let mut sentence = format!("the order is {}", text(&order.status));
    if order.ready_at_p50.is_some() {
        sentence += &format!(", and should be ready at {}", time(&order.ready_at_p50));
    }
    let mut rows = vec![json!({ "id": order.id, "reason": "order-status", "text": sentence })];
    for pizza in order.pizzas.iter().filter(|_| order.ended_at.is_none()) {
        rows.extend(explain_pizza(session, pizza).await?);
    }
    Ok(rows)
}

/// Returns the kitchen's explanation of a pizza's current state. If the pizza has left the kitchen, returns its final state instead.
async fn explain_pizza(session: &Session, pizza: &PizzaView) -> Result<Vec<Value>, Failure> {
    let rows = unless_unknown(fetch(session, "pizzas", &pizza.id).await)?;
    let state = if pizza.discarded.is_none() { text(&pizza.state) } else { "discarded".to_owned() };
    let sentence = format!("the pizza of order {} is {state}", text(&pizza.order));
    Ok(rows.unwrap_or_else(|| vec![json!({ "id": pizza.id, "reason": "pizza-state", "text": sentence })]))
}

async fn fetch(session: &Session, collection: &str, id: &str) -> Result<Vec<Value>, Failure> {
    let mut rows =
        raw_items(&session.client.get(&format!("/v1/{collection}/{}/explanation", escape(id))).await?).to_vec();
    rows.iter_mut().for_each(|row| row["id"] = id.into());
    Ok(rows)
}

/// Maps an error about an unknown or invalid ID to None.
fn unless_unknown<T>(answer: Result<T, Failure>) -> Result<Option<T>, Failure> {
    const UNKNOWN: [&str; 4] = ["unknown-pizza", "unknown-device", "unknown-order", "bad-id"];
    match answer {
        Err(Failure::Refused(refused)) if UNKNOWN.contains(&&*refused.word) => Ok(None),
        answer => answer.map(Some),
    }
}
