//! `brigade ctl orders`: commands for viewing, placing and changing orders.

pub(crate) mod allergies;
pub(crate) mod changes;
pub(crate) mod collection;
pub mod explain;
pub mod imports;
pub(crate) mod item;
pub mod label;
pub(crate) mod names;
pub(crate) mod timeline;

use clap::Subcommand;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::kitchen::history::HistoryView;
use brigade_api::kitchen::order::{OrderPage, OrderView};
use brigade_api::kitchen::pizza::PizzaView;
use brigade_api::kitchen::placing::RemakeBody;

use super::confirm::Confirm;
use super::{Failure, Out, Session, parse, span, text};
use crate::output::table::{pairs, table};
use crate::output::time::time;
use crate::output::zone::name_zone;
use crate::time_argument::{TimeArgument, parse_due_time, resolve_time};
use allergies::AllergyOptions;
use item::Pizzas;
use names::resolve_order;

/// Default number of orders to list.
const LIMIT: u32 = 50;

#[derive(Clone, Debug, Subcommand)]
pub enum Orders {
    /// List the latest orders.
    List {
        /// Show only orders with this status.
        ///
        /// Possible values: open, active, scheduled, ended, all, accepted, in_progress, ready, collected, cancelled, failed, returned.
        #[arg(long, default_value = "open")]
        status: String,
        /// Maximum number of orders to show, from 1 to 500.
        #[arg(long, default_value_t = LIMIT)]
        limit: u32,
        /// Continue from this cursor, which was printed with the previous page.
        #[arg(long)]
        cursor: Option<u64>,
    },
    /// Find orders by their number, or by the guest's name or phone number.
    Find {
        /// Words to search for.
        #[arg(required = true)]
        words: Vec<String>,
        /// Maximum number of orders to show.
        #[arg(long, default_value_t = 200)]
        limit: u32,
    },
    /// Erase the guest's name, phone number, notes and allergy from a closed order.
    ///
    /// This reaches both the main backend and the order's kitchens.
    Erase {
        /// Order ID or number, such as 22 or 22@yesterday.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Show an order, its pizzas and their job attempts.
    Show {
        /// Order ID or number, such as 22 or 22@yesterday.
        id: String,
    },
    /// Show an order's steps, waits, failures and decisions, with their times.
    Timeline {
        /// Order ID or number, such as 22 or 22@yesterday.
        id: String,
    },
    /// List the guests who received a dish in the last 24 hours.
    Received {
        /// Recipe ID.
        recipe: String,
    },
    /// Place an order.
    Place {
        #[command(flatten)]
        pizzas: Pizzas,
        /// Note for the whole order.
        #[arg(long)]
        note: Option<String>,
        /// Order ID; specify one to make retries idempotent. [default: random]
        #[arg(long)]
        id: Option<String>,
        /// Order priority, from -128 to 127; higher values go first.
        #[arg(long, default_value_t = 0, allow_negative_numbers = true)]
        priority: i8,
        /// Promised completion time, in seconds from now. [default: the promise_ms setting]
        #[arg(long)]
        within_s: Option<u64>,
        #[command(flatten)]
        details: Box<Details>,
    },
    #[command(flatten)]
    Change(changes::Change),
    /// Cancel an order.
    Cancel {
        /// Order ID or number, such as 22 or 22@yesterday.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Mark an order as collected.
    Collect {
        /// Order ID or number, such as 22 or 22@yesterday.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Discard a bad pizza and remake it.
    Remake {
        /// Pizza ID, as shown by `orders show`, such as 17.2.0.
        pizza: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Discard a bad pizza, and remove it from its order.
    WriteOff {
        /// Pizza ID, as shown by `orders show`, such as 17.2.0.
        pizza: String,
        #[command(flatten)]
        confirm: Confirm,
    },
}

impl Default for Orders {
    fn default() -> Self {
        Self::List { status: "open".to_owned(), limit: LIMIT, cursor: None }
    }
}

#[derive(Clone, Debug, clap::Args)]
pub struct Details {
    /// Schedule the order to be ready at this time, such as 19:00 or 2027-03-14T19:00+01:00.
    #[arg(long, value_name = "TIME", conflicts_with = "within_s", value_parser = parse_due_time)]
    ready_at: Option<TimeArgument>,
    /// Short number that staff call out.
    #[arg(long)]
    display_number: Option<String>,
    /// Name of the guest.
    #[arg(long)]
    guest: Option<String>,
    /// The guest's phone number.
    #[arg(long)]
    phone: Option<String>,
    /// How the order reaches its guest.
    #[arg(long, value_parser = ["pickup", "delivery", "table"])]
    destination: Option<String>,
    /// Name or number of the table.
    #[arg(long)]
    table: Option<String>,
    /// The shop's own reference for the order.
    #[arg(long)]
    reference: Option<String>,
    /// Kitchen that must make the order; only for the main backend.
    #[arg(long, value_name = "ID")]
    kitchen: Option<String>,
    #[command(flatten)]
    allergy: AllergyOptions,
}

impl Details {
    /// Adds the optional order fields to `body`. Unset fields are omitted.
    async fn add_to(self, session: &Session, body: &mut Value) -> Result<(), Failure> {
        *body = self.allergy.add_to(body.take());
        let fields = [
            ("ready_at", resolve_time(session, self.ready_at.as_ref()).await?),
            ("display_number", self.display_number),
            ("guest_name", self.guest),
            ("phone", self.phone),
            ("destination", self.destination),
            ("table", self.table),
            ("reference", self.reference),
            ("kitchen", self.kitchen),
        ];
        for (name, value) in fields.into_iter().filter(|(_, value)| value.is_some()) {
            body[name] = value.into();
        }
        Ok(())
    }
}

pub async fn run(session: &Session, orders: Orders, out: Out<'_>) -> Result<(), Failure> {
    match orders {
        Orders::List { status, limit, cursor } => {
            let cursor = cursor.map_or(String::new(), |c| format!("&cursor={c}"));
            let path = format!("/v1/orders?status={}&limit={limit}{cursor}", escape(&status));
            let page = session.client.get(&path).await?;
            session.print(out, &page, |view| list(view, &page))
        }
        Orders::Find { words, limit } => {
            let words = words.join(" ");
            let found = find_orders(session, &words, limit as usize).await?;
            let refused = if session.json { String::new() } else { imports::describe_found(session, &words).await };
            session.print(out, &found, |page| list(page, &found) + &refused)
        }
        Orders::Erase { id, confirm } => {
            let id = resolve_order(session, &id).await?;
            confirm.ask(&format!("erase the guest of order {id} for good"))?;
            let order = session.client.send(Method::POST, &format!("{}/erasure", path(&id)), json!({})).await?;
            session.print(out, &order, |_: &Value| {
                let others = if order["source"] == "local" { "" } else { " The other side follows." };
                format!("The guest of order {id} is erased here.{others}\n")
            })
        }
        Orders::Show { id } => show(session, &resolve_order(session, &id).await?, out).await,
        Orders::Timeline { id } => timeline::run(session, &resolve_order(session, &id).await?, out).await,
        Orders::Place { pizzas, note, id, priority, within_s, details } => {
            let id = id.unwrap_or_else(|| format!("ctl-{:016x}", rand::random::<u64>()));
            let mut body = json!({ "items": pizzas.into_items(), "priority": priority });
            if let Some(note) = note {
                body["note"] = note.into();
            }
            details.add_to(session, &mut body).await?;
            if let Some(s) = within_s {
                body["promise_ms"] = s.saturating_mul(1_000).into();
            }
            let order = session.client.send(Method::PUT, &path(&id), body).await?;
            print_order(session, out, &order)
        }
        Orders::Received { recipe } => {
            let answer = session.client.get(&format!("/v1/recipes/{}/orders", escape(&recipe))).await?;
            session.print(out, &answer, allergies::list_recipients)
        }
        Orders::Change(change) => {
            let order = changes::send(session, change).await?;
            print_order(session, out, &order)
        }
        Orders::Cancel { id, confirm } => {
            let id = resolve_order(session, &id).await?;
            confirm.ask(&format!("cancel order {id}, and throw away any pizzas that have been started"))?;
            let path = format!("{}/cancellation", path(&id));
            let order = session.client.send(Method::POST, &path, json!({})).await?;
            print_order(session, out, &order)
        }
        Orders::Collect { id, confirm } => {
            let order = collection::collect(session, &path(&resolve_order(session, &id).await?), &confirm).await?;
            print_order(session, out, &order)
        }
        Orders::Remake { pizza, confirm } => {
            let body = sign_rejection(session)?;
            confirm.ask(&format!("throw away pizza {pizza}, and make it again"))?;
            let path = format!("/v1/pizzas/{}/remake", escape(&pizza));
            let remade = session.client.send(Method::POST, &path, body).await?;
            session.print(out, &remade, |pizza| pizzas(std::slice::from_ref(pizza), &json!([remade])))
        }
        Orders::WriteOff { pizza, confirm } => {
            let body = sign_rejection(session)?;
            confirm.ask(&format!("throw away pizza {pizza}, and not make it again"))?;
            let path = format!("/v1/pizzas/{}/write-off", escape(&pizza));
            print_order(session, out, &session.client.send(Method::POST, &path, body).await?)
        }
    }
}

/// Returns the newest matches as one page. Each request searches only a part of the orders.
async fn find_orders(session: &Session, words: &str, limit: usize) -> Result<Value, Failure> {
    let mut found = Vec::new();
    let mut cursor = String::new();
    loop {
        let wanted = (limit + 1 - found.len()).min(500);
        let page = session.client.get(&format!("/v1/orders?limit={wanted}&search={}{cursor}", escape(words))).await?;
        found.extend(super::raw_items(&page).iter().cloned());
        match page["next"].as_str().filter(|_| found.len() <= limit) {
            Some(next) => cursor = format!("&cursor={}", escape(next)),
            None => break,
        }
    }
    if found.len() > limit {
        eprintln!("brigade ctl: more than {limit} orders match: add words, or raise --limit");
        found.truncate(limit);
    }
    Ok(json!({ "items": found, "next": null }))
}

fn sign_rejection(session: &Session) -> Result<serde_json::Value, Failure> {
    let (actor, reason) = (session.said.actor(), session.said.reason.clone());
    if reason.trim().is_empty() { Err(Failure::NoReason) } else { Ok(json!(RemakeBody { actor, reason })) }
}

async fn show(session: &Session, id: &str, out: Out<'_>) -> Result<(), Failure> {
    let mut answer = session.client.get(&path(id)).await?;
    let history = session.client.get(&format!("{}/history", path(id))).await?;
    // The main backend's history has another format, and contains no attempts.
    let attempts = attempts(&parse(&history).unwrap_or_default());
    answer["history"] = history;
    let failures = if session.json { String::new() } else { timeline::describe_failures(session, id).await };
    session.print(out, &answer, |order| {
        format!("{}\n{}\n{attempts}{failures}", describe(order, &answer), pizzas(&order.pizzas, &answer["pizzas"]))
    })
}

fn list(page: &OrderPage, json: &Value) -> String {
    let row = |o: &OrderView| {
        let due = if o.promised_in_ms.is_none() { time(&o.ended_at) } else { span(o.promised_in_ms) };
        [
            text(&o.id),
            o.daily_number.map_or_else(|| text(o.number), text),
            describe_status(o),
            (o.items.len() - o.lines.iter().filter(|line| line.side).count().min(o.items.len())).to_string(),
            time(&o.placed_at),
            time(&o.ready_at_p50),
            due,
            describe_guest(o),
        ]
    };
    let rows = match is_of_backend(&json["items"][0]) {
        true => list_for_chain(page, json),
        false => table(
            ["ORDER", "NUMBER", "STATUS", "PIZZAS", "PLACED", "EXPECTED", "DUE/ENDED", "GUEST"],
            page.items.iter().map(row),
        ),
    };
    match &page.next {
        Some(next) => format!("{rows}Next page: --cursor {next}\n"),
        None => rows,
    }
}

fn is_of_backend(order: &Value) -> bool {
    order["client"].is_string()
}

/// Each kitchen has its own numbers, and may have its own time zone.
fn list_for_chain(page: &OrderPage, json: &Value) -> String {
    let row = |(o, json): (&OrderView, &Value)| {
        [
            text(&o.id),
            text(&json["kitchen"]),
            text(o.daily_number),
            describe_status(o),
            text(o.items.len()),
            describe_total(json),
            time(&o.placed_at),
            time(&o.promised_at),
            describe_guest(o),
        ]
    };
    let head = ["ORDER", "KITCHEN", "NUMBER", "STATUS", "ITEMS", "TOTAL", "PLACED", "PROMISED", "GUEST"];
    let rows = table(head, page.items.iter().zip(super::raw_items(json)).map(row));
    format!("{rows}Times are in {}.\n", name_zone())
}

fn describe_total(order: &Value) -> String {
    let total = order["total"]["amount"].as_u64().zip(order["total"]["currency"].as_str());
    text(total.map(|(amount, currency)| brigade_kitchen::prices::format_money(amount, currency)))
}

fn print_order(session: &Session, out: Out<'_>, order: &Value) -> Result<(), Failure> {
    session.print(out, order, |view| describe(view, order))
}

fn describe(o: &OrderView, json: &Value) -> String {
    let status = format!("{} ({})", describe_status(o), text(&o.classic_status));
    let mut lines = vec![
        ("order", text(&o.id)),
        ("number", o.daily_number.map_or_else(|| text(o.number), text)),
        ("daily number", text(o.daily_number)),
        ("serial number", text(o.number)),
        ("guest", describe_guest(o)),
        ("reference", text(&o.reference)),
        ("status", status),
        ("items", item::describe_items(&o.items)),
        ("note", text(&o.note)),
        ("placed", time(&o.placed_at)),
        ("expected", time(&o.ready_at_p50)),
        ("promised", describe_promise(o)),
        ("ended", describe_end(o)),
        ("reason", text(&o.reason)),
    ];
    if is_of_backend(json) {
        lines.extend([
            ("kitchen", text(&json["kitchen"])),
            ("total", describe_total(json)),
            ("time zone", name_zone()),
        ]);
    }
    let handover = ["destination", "table", "phone"].map(|field| (field, &json[field]));
    lines.extend(handover.into_iter().filter(|(_, value)| !value.is_null()).map(|(field, value)| (field, text(value))));
    lines.extend(allergies::describe_allergy(json));
    pairs(&lines)
}

fn describe_promise(order: &OrderView) -> String {
    time(&order.promised_at) + &describe_offset(order.promised_in_ms, ["overdue", "from now"])
}

fn describe_end(order: &OrderView) -> String {
    if order.ended_at.is_none() {
        return "-".to_owned();
    }
    // An order that was never ready is neither early nor late.
    let was_ready = matches!(order.status.as_str(), "READY" | "COLLECTED");
    let offset = if was_ready { describe_offset(order.late_ms, ["early", "late"]) } else { String::new() };
    format!("{}, after {}{offset}", time(&order.ended_at), span(order.took_ms))
}

/// Formats a signed duration, using a word in place of the sign. Example: ` (5m 55s early)`.
fn describe_offset(offset_ms: Option<i64>, [negative, positive]: [&str; 2]) -> String {
    let Some(ms) = offset_ms else { return String::new() };
    format!(" ({} {})", span(ms).trim_start_matches('-'), if ms < 0 { negative } else { positive })
}

fn describe_status(order: &OrderView) -> String {
    text(&order.status) + if order.scheduled { " for later" } else { "" }
}

fn describe_guest(order: &OrderView) -> String {
    text([&order.display_number, &order.guest_name].into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>())
}

fn pizzas(all: &[PizzaView], json: &Value) -> String {
    let row = |(n, p): (usize, &PizzaView)| {
        let place = if p.place.is_none() { text(&p.custody) } else { text(&p.place) };
        [
            text(&p.id),
            text(&p.recipe),
            text(&p.state),
            place,
            span(p.since_ms),
            span(p.burns_in_ms),
            allergies::describe_allergens(&json[n]),
        ]
    };
    table(["PIZZA", "RECIPE", "STATE", "WHERE", "SINCE", "BURNS IN", "ALLERGENS"], all.iter().enumerate().map(row))
}

fn attempts(history: &HistoryView) -> String {
    let rows = history.pizzas.iter().flat_map(|p| {
        p.attempts.iter().map(|a| {
            let job = format!("{}#{}", text(&a.job), text(a.number));
            let (opened, ended) = (span(a.opened_after_ms), span(a.ended_after_ms));
            [text(&p.pizza), job, text(&a.device), opened, ended, text(&a.outcome)]
        })
    });
    table(["PIZZA", "JOB", "DEVICE", "FROM", "TO", "OUTCOME"], rows)
}

pub fn path(id: &str) -> String {
    format!("/v1/orders/{}", escape(id))
}

/// Escapes text as one segment of a URL path, so that a typo can't select another route.
pub(crate) fn escape(text: &str) -> String {
    // Earlier releases allowed `.` and `..` as IDs, but URL parsers remove these segments from paths, even if they are percent-encoded.
    // Such an ID is therefore prefixed with `~`.
    if brigade_kitchen::ids::is_dot_segment(text) {
        return format!("~{text}");
    }
    let plain = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'.' | b':' | b'-');
    text.bytes().map(|b| if plain(b) { char::from(b).to_string() } else { format!("%{b:02X}") }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_ready_orders_are_reported_as_early_or_late() {
        let end = |status: &str, late_ms: i64| {
            let (status, ended_at) = (status.to_owned(), Some("noon".to_owned()));
            describe_end(&OrderView {
                status,
                ended_at,
                took_ms: Some(5_000),
                late_ms: Some(late_ms),
                ..OrderView::default()
            })
        };
        assert_eq!(end("READY", -355_000), "noon, after 5s (5m 55s early)");
        assert_eq!(end("COLLECTED", 2_000), "noon, after 5s (2s late)");
        assert_eq!(end("CANCELLED", -355_000), "noon, after 5s");
    }
}
