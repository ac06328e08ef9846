//! `brigade ctl ingredients`: shows stock levels, and records deliveries and stock counts.

use clap::Subcommand;
use reqwest::Method;
use serde_json::json;

use brigade_api::Items;
use brigade_api::kitchen::menu::IngredientView;
use brigade_api::kitchen::stock::CountBody;

use crate::confirm::Confirm;
use crate::orders::escape;
use crate::output::table::table;
use crate::{Failure, Out, Session, span, text};

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Ingredients {
    /// List the ingredients with their levels and forecasts.
    #[default]
    List,
    /// Add a delivery to the stock.
    Deliver {
        /// Ingredient ID.
        ingredient: String,
        /// Amount, in the unit that the recipes use.
        amount: u64,
        /// Delivery ID; specify one to make retries idempotent. [default: random]
        #[arg(long)]
        id: Option<String>,
    },
    /// Set the stock to a counted amount.
    Count {
        /// Ingredient ID.
        ingredient: String,
        /// Amount in the whole kitchen, including the hoppers.
        level: u64,
        /// Warn when stock falls below this amount. [default: unchanged, initially five portions]
        #[arg(long)]
        low: Option<u64>,
    },
    /// Stop tracking an ingredient's stock.
    Forget {
        /// Ingredient ID.
        ingredient: String,
        #[command(flatten)]
        confirm: Confirm,
    },
}

pub async fn run(session: &Session, action: Ingredients, out: Out<'_>) -> Result<(), Failure> {
    let (method, ingredient, leaf, body) = match action {
        Ingredients::List => return session.print(out, &session.client.get("/v1/ingredients").await?, list),
        Ingredients::Deliver { ingredient, amount, id } => {
            let id = id.unwrap_or_else(|| format!("ctl-{:016x}", rand::random::<u64>()));
            (Method::POST, ingredient, "deliveries", json!({ "id": id, "amount": amount }))
        }
        Ingredients::Count { ingredient, level, low } => {
            (Method::POST, ingredient, "count", json!(CountBody { level, low, actor: None, reason: None }))
        }
        Ingredients::Forget { ingredient, confirm } => {
            confirm.ask(&format!("delete the stock count for {ingredient}"))?;
            (Method::DELETE, ingredient, "count", json!({}))
        }
    };
    let answer = session.client.send(method, &format!("/v1/ingredients/{}/{leaf}", escape(&ingredient)), body).await?;
    session.print(out, &answer, list)
}

fn list(stock: &Items<IngredientView>) -> String {
    let row = |i: &IngredientView| {
        let hoppers = i.hoppers.iter().map(|(device, level)| format!("{device}={level}"));
        [
            text(&i.id),
            text(i.level),
            text(i.reserved),
            text(i.low),
            span(i.runs_out_in_ms),
            text(hoppers.collect::<Vec<_>>()),
            span(i.hoppers_empty_in_ms),
        ]
    };
    table(["INGREDIENT", "LEVEL", "RESERVED", "LOW", "RUNS OUT IN", "HOPPERS", "EMPTY IN"], stock.items.iter().map(row))
}
