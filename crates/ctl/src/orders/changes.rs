//! The subcommands of `brigade ctl orders` that change an accepted order.

use clap::Subcommand;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::kitchen::order::OrderView;

use super::allergies::AllergyOptions;
use super::item::Pizzas;
use super::names::resolve_order;
use super::{escape, path};
use crate::confirm::Confirm;
use crate::time_argument::{TimeArgument, parse_due_time, resolve_time};
use crate::{Failure, Session};

#[derive(Clone, Debug, Subcommand)]
pub enum Change {
    /// Add pizzas to an open order.
    Add(Items),
    /// Replace an order's items; you must keep any pizzas already started.
    #[command(name = "change")]
    Replace(Items),
    /// Change an order's time or note, or add an allergy.
    #[command(group = clap::ArgGroup::new("edit").required(true).multiple(true).args(["avoid", "accept_allergen_conflicts"]))]
    Edit {
        /// Order ID or number, such as 22 or 22@yesterday.
        id: String,
        /// New time at which the order should be ready, such as 19:00 or 2027-03-14T19:00+01:00.
        #[arg(long, value_name = "TIME", group = "edit", value_parser = parse_due_time)]
        ready_at: Option<TimeArgument>,
        /// Make the order as soon as possible.
        #[arg(long, group = "edit", conflicts_with = "ready_at")]
        now: bool,
        /// New note for the whole order; an empty text removes it.
        #[arg(long, group = "edit")]
        note: Option<String>,
        /// Add a note by staff, which no guest sees.
        #[arg(long, group = "edit")]
        staff_note: Option<String>,
        #[command(flatten)]
        allergy: AllergyOptions,
    },
    /// Cancel one pizza, even if it has been started.
    CancelPizza {
        /// Pizza ID, as shown by `orders show`, such as 17.2.0.
        pizza: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Undo `collect` within 10 minutes.
    Uncollect {
        /// Order ID or number, such as 22 or 22@yesterday.
        id: String,
    },
}

#[derive(Clone, Debug, clap::Args)]
pub struct Items {
    /// Order ID or number, such as 22 or 22@yesterday.
    id: String,
    #[command(flatten)]
    pizzas: Pizzas,
    #[command(flatten)]
    allergy: AllergyOptions,
}

/// Sends the change and returns the updated order.
pub(crate) async fn send(session: &Session, mut change: Change) -> Result<Value, Failure> {
    if let Change::Add(Items { id, .. })
    | Change::Replace(Items { id, .. })
    | Change::Edit { id, .. }
    | Change::Uncollect { id } = &mut change
    {
        *id = resolve_order(session, id).await?;
    }
    let (method, path, body) = match change {
        Change::Add(Items { id, pizzas, allergy }) => {
            let previous = session.client.get_as::<OrderView>(&path(&id)).await?.items;
            let items: Vec<Value> = previous.iter().map(|item| json!(item)).chain(pizzas.into_items()).collect();
            request_items(&id, &allergy, json!({ "items": items, "previous_items": previous }))
        }
        Change::Replace(Items { id, pizzas, allergy }) => {
            request_items(&id, &allergy, json!({ "items": pizzas.into_items() }))
        }
        Change::Edit { id, ready_at, now, note, staff_note, allergy } => {
            let ready_at = resolve_time(session, ready_at.as_ref()).await?;
            let time = (now || ready_at.is_some()).then(|| ("ready_at", json!(ready_at)));
            let notes = [("note", note), ("staff_note", staff_note)].map(|(name, own)| Some((name, json!(own?))));
            let body = Value::from_iter(time.into_iter().chain(notes.into_iter().flatten()));
            (Method::PATCH, path(&id), allergy.add_to(body))
        }
        Change::CancelPizza { pizza, confirm } => {
            confirm.ask(&format!("cancel pizza {pizza}, and throw it away if it has been started"))?;
            (Method::POST, format!("/v1/pizzas/{}/cancellation", escape(&pizza)), json!({}))
        }
        Change::Uncollect { id } => (Method::POST, format!("{}/collection/undo", path(&id)), json!({})),
    };
    session.client.send(method, &path, body).await
}

/// Only an edit can carry an allergy or a decision together with the items.
fn request_items(id: &str, allergy: &AllergyOptions, body: Value) -> (Method, String, Value) {
    match allergy.is_empty() {
        true => (Method::PUT, format!("{}/items", path(id)), body),
        false => (Method::PATCH, path(id), allergy.add_to(json!({ "items": body["items"] }))),
    }
}
