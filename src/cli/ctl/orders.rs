//! `brigade ctl orders`: shows, places and changes orders.

use clap::Subcommand;
use reqwest::Method;
use serde_json::{Value, json};

use super::confirm::Confirm;
use super::item::Pizzas;
use super::table::{pairs, table};
use super::{Failure, Out, Session, items, span, text};

/// Default number of orders in a list.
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
        /// Continue from the cursor printed by the previous page.
        #[arg(long)]
        cursor: Option<u64>,
    },
    /// Show an order with its pizzas and attempts.
    Show {
        /// Order ID.
        id: String,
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
        details: Details,
    },
    #[command(flatten)]
    Change(super::order_changes::Change),
    /// Cancel an order.
    Cancel {
        /// Order ID.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Mark an order as collected.
    Collect {
        /// Order ID.
        id: String,
    },
    /// Discard a bad pizza and remake it.
    Remake {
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
    /// Schedule the order to be ready at this time, such as 2027-03-14T19:00:00+01:00.
    #[arg(long, value_name = "TIME", conflicts_with = "within_s")]
    ready_at: Option<String>,
    /// Short number that staff call out.
    #[arg(long)]
    display_number: Option<String>,
    /// Name of the guest.
    #[arg(long)]
    guest: Option<String>,
    /// The shop's own name for the order.
    #[arg(long)]
    reference: Option<String>,
}

impl Details {
    /// Adds only the given fields, because earlier releases refuse unknown ones.
    fn add_to(self, body: &mut Value) {
        let fields = [
            ("ready_at", self.ready_at),
            ("display_number", self.display_number),
            ("guest_name", self.guest),
            ("reference", self.reference),
        ];
        for (name, value) in fields.into_iter().filter(|(_, value)| value.is_some()) {
            body[name] = value.into();
        }
    }
}

pub async fn run(session: &Session, orders: Orders, out: Out<'_>) -> Result<(), Failure> {
    match orders {
        Orders::List { status, limit, cursor } => {
            let cursor = cursor.map_or(String::new(), |c| format!("&cursor={c}"));
            let path = format!("/v1/orders?status={}&limit={limit}{cursor}", escape(&status));
            let page = session.client.get(&path).await?;
            session.print(out, &page, list)
        }
        Orders::Show { id } => show(session, &id, out).await,
        Orders::Place { pizzas, note, id, priority, within_s, details } => {
            let id = id.unwrap_or_else(|| format!("ctl-{:016x}", rand::random::<u64>()));
            let mut body = json!({ "items": pizzas.into_items(), "priority": priority });
            if let Some(note) = note {
                body["note"] = note.into();
            }
            details.add_to(&mut body);
            if let Some(s) = within_s {
                body["promise_ms"] = s.saturating_mul(1_000).into();
            }
            let order = session.client.send(Method::PUT, &path(&id), body).await?;
            session.print(out, &order, describe)
        }
        Orders::Change(change) => {
            let order = super::order_changes::send(session, change).await?;
            session.print(out, &order, describe)
        }
        Orders::Cancel { id, confirm } => {
            confirm.ask(&format!("cancel order {id}, and throw away any pizzas that have been started"))?;
            let path = format!("{}/cancellation", path(&id));
            let order = session.client.send(Method::POST, &path, json!({})).await?;
            session.print(out, &order, describe)
        }
        Orders::Collect { id } => {
            let path = format!("{}/collection", path(&id));
            let order = session.client.send(Method::POST, &path, json!({})).await?;
            session.print(out, &order, describe)
        }
        Orders::Remake { pizza, confirm } => {
            let (actor, reason) = (session.said.actor(), &session.said.reason);
            if reason.trim().is_empty() {
                return Err(Failure::NoReason);
            }
            confirm.ask(&format!("throw away pizza {pizza}, and make it again"))?;
            let path = format!("/v1/pizzas/{}/remake", escape(&pizza));
            let body = json!({ "reason": reason, "actor": actor });
            let remade = session.client.send(Method::POST, &path, body).await?;
            session.print(out, &remade, |pizza| pizzas(std::slice::from_ref(pizza)))
        }
    }
}

async fn show(session: &Session, id: &str, out: Out<'_>) -> Result<(), Failure> {
    let mut order = session.client.get(&path(id)).await?;
    order["history"] = session.client.get(&format!("{}/history", path(id))).await?;
    session.print(out, &order, |order| {
        format!("{}\n{}\n{}", describe(order), pizzas(pizzas_of(order)), attempts(&order["history"]))
    })
}

fn list(page: &Value) -> String {
    let row = |o: &Value| {
        let count = o["items"].as_array().map_or(0, Vec::len);
        let due = if o["promised_in_ms"].is_null() { text(o, "/ended_at") } else { span(o, "/promised_in_ms") };
        [
            text(o, "/id"),
            text(o, "/number"),
            describe_status(o),
            count.to_string(),
            text(o, "/placed_at"),
            due,
            describe_guest(o),
        ]
    };
    let rows =
        table(["ORDER", "NUMBER", "STATUS", "PIZZAS", "PLACED", "DUE/ENDED", "GUEST"], items(page).iter().map(row));
    match page["next"].as_str() {
        Some(next) => format!("{rows}Next page: --cursor {next}\n"),
        None => rows,
    }
}

fn describe(o: &Value) -> String {
    let status = format!("{} ({})", describe_status(o), text(o, "/classic_status"));
    pairs(&[
        ("order", text(o, "/id")),
        ("number", text(o, "/number")),
        ("guest", describe_guest(o)),
        ("reference", text(o, "/reference")),
        ("status", status),
        ("items", super::item::describe_items(o)),
        ("note", text(o, "/note")),
        ("placed", text(o, "/placed_at")),
        ("promised", format!("{} (in {})", text(o, "/promised_at"), span(o, "/promised_in_ms"))),
        ("ended", format!("{} (took {}, late {})", text(o, "/ended_at"), span(o, "/took_ms"), span(o, "/late_ms"))),
        ("reason", text(o, "/reason")),
    ])
}

fn describe_status(order: &Value) -> String {
    text(order, "/status") + if order["scheduled"] == true { " for later" } else { "" }
}

fn describe_guest(order: &Value) -> String {
    text(&["display_number", "guest_name"].iter().filter_map(|name| order.get(name)).cloned().collect(), "")
}

pub fn pizzas_of(order: &Value) -> &[Value] {
    order["pizzas"].as_array().map_or(&[][..], Vec::as_slice)
}

fn pizzas(all: &[Value]) -> String {
    let row = |p: &Value| {
        let place = if p["place"].is_null() { text(p, "/custody") } else { text(p, "/place") };
        [
            text(p, "/id"),
            text(p, "/recipe"),
            text(p, "/state"),
            place,
            span(p, "/since_ms"),
            span(p, "/burns_in_ms"),
            text(p, "/allergens"),
        ]
    };
    table(["PIZZA", "RECIPE", "STATE", "WHERE", "SINCE", "BURNS IN", "ALLERGENS"], all.iter().map(row))
}

fn attempts(history: &Value) -> String {
    let rows = pizzas_of(history).iter().flat_map(|p| {
        let tried = p["attempts"].as_array().map_or(&[][..], Vec::as_slice);
        tried.iter().map(|a| {
            let job = format!("{}#{}", text(a, "/job"), text(a, "/number"));
            let (opened, ended) = (span(a, "/opened_after_ms"), span(a, "/ended_after_ms"));
            [text(p, "/pizza"), job, text(a, "/device"), opened, ended, text(a, "/outcome")]
        })
    });
    table(["PIZZA", "JOB", "DEVICE", "FROM", "TO", "OUTCOME"], rows)
}

pub fn path(id: &str) -> String {
    format!("/v1/orders/{}", escape(id))
}

/// Escapes text as one segment of a URL path, so that a typo can't select another route.
pub fn escape(text: &str) -> String {
    // `.` and `..` are removed from URL paths even if percent-encoded. The API accepts them with a `~` prefix, for objects created by
    // earlier releases.
    if crate::kitchen::ids::is_dot_segment(text) {
        return format!("~{text}");
    }
    let plain = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'.' | b':' | b'-');
    text.bytes().map(|b| if plain(b) { char::from(b).to_string() } else { format!("%{b:02X}") }).collect()
}
