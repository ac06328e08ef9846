//! `brigade ctl imports`: lists, retries and removes the imports that the main backend has refused.

use clap::Subcommand;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::Items;
use brigade_api::backend::import::RefusedImportView;

use super::escape;
use crate::confirm::Confirm;
use crate::output::table::table;
use crate::output::time::time;
use crate::{Failure, Out, Session, text};

const PATH: &str = "/v1/refused-imports";

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Imports {
    /// List the refused imports with their reasons.
    #[default]
    List,
    /// Show a refused import with the platform's message.
    Show {
        /// Order ID.
        id: String,
    },
    /// Import an order again, even if its time has passed.
    Retry {
        /// Order ID.
        id: String,
        /// Make it although it conflicts with the guest's allergy.
        #[arg(long)]
        accept_allergen_conflicts: bool,
    },
    /// Remove an import that has been settled in another way.
    Remove {
        /// Order ID.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Erase the guest of an import that never became an order.
    Erase {
        /// Order ID.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
}

pub async fn run(session: &Session, action: Imports, out: Out<'_>) -> Result<(), Failure> {
    let (client, path) = (&session.client, |id: &str| format!("{PATH}/{}", escape(id)));
    match action {
        Imports::List => {
            session.print(out, &client.get(PATH).await?, |all: &Items<RefusedImportView>| format_imports(&all.items))
        }
        Imports::Show { id } => session.print(out, &client.get(&path(&id)).await?, |import: &RefusedImportView| {
            format!("{}{:#}\n", format_imports(std::slice::from_ref(import)), import.payload)
        }),
        Imports::Retry { id, accept_allergen_conflicts } => {
            let body = json!({ "accept_allergen_conflicts": accept_allergen_conflicts });
            let answer = client.send(Method::POST, &format!("{}/retry", path(&id)), body).await?;
            session.print(out, &answer, |order: &Value| match order["status"].as_str() {
                Some(status) => format!("Order {id} is {status}\n"),
                None => format!("Order {id} has nothing to make\n"),
            })
        }
        Imports::Remove { id, confirm } => {
            confirm.ask(&format!("remove the refused import {id}, for which a guest may have paid"))?;
            let answer = client.send(Method::DELETE, &path(&id), json!({})).await?;
            session.print(out, &answer, |_: &Value| format!("Removed import {id}\n"))
        }
        Imports::Erase { id, confirm } => {
            confirm.ask(&format!("erase the refused import {id} for good"))?;
            let answer = client.send(Method::POST, &format!("{}/erasure", path(&id)), json!({})).await?;
            session.print(out, &answer, |_: &Value| format!("The guest of import {id} is erased.\n"))
        }
    }
}

/// Lists the refused imports with these words. The text is empty at a kitchen, which has none, and for a token that may not read them.
pub(super) async fn describe_found(session: &Session, words: &str) -> String {
    let answer = session.client.get(&format!("{PATH}?search={}", escape(words))).await.ok();
    let found = answer.and_then(|answer| crate::parse::<Items<RefusedImportView>>(&answer).ok());
    let found = found.filter(|found| !found.items.is_empty());
    found
        .map(|found| format!("\nRefused imports, for `brigade ctl imports erase`:\n{}", format_imports(&found.items)))
        .unwrap_or_default()
}

fn format_imports(imports: &[RefusedImportView]) -> String {
    let row = |i: &RefusedImportView| {
        [text(&i.id), time(&i.refused_at), text(&i.client), text(&i.reference), text(&i.reason)]
    };
    table(["ORDER", "REFUSED", "SHOP", "REFERENCE", "REASON"], imports.iter().map(row))
}
