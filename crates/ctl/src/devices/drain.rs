//! `brigade ctl drain` stops accepting orders and lets the open ones finish. `brigade ctl undrain` starts accepting
//! orders again.

use std::time::Duration;

use clap::Args;
use reqwest::Method;
use serde_json::json;

use brigade_api::kitchen::status::KitchenView;

use crate::output::table::pairs;
use crate::{Failure, Out, Session, parse, text};

/// Polling interval for `--wait`.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone, Debug, Args)]
pub struct Drain {
    /// Wait for all open orders to finish, showing progress.
    ///
    /// The command also waits for orders that are blocked by an unresolved incident.
    #[arg(long)]
    wait: bool,
}

pub async fn drain(session: &Session, drain: Drain, out: Out<'_>) -> Result<(), Failure> {
    let mut kitchen = session.client.send(Method::POST, "/v1/kitchen/drain", json!({})).await?;
    let mut reported = String::new();
    while drain.wait && !is_drained(&parse(&kitchen)?) {
        let now = open(&parse(&kitchen)?);
        if now != reported {
            eprintln!("brigade ctl: {now}");
            reported = now;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        kitchen = match session.client.get("/v1/kitchen").await {
            Ok(kitchen) => kitchen,
            // Keep waiting during a failover.
            Err(Failure::Unreachable { .. } | Failure::Refused(_)) => continue,
            Err(failure) => return Err(failure),
        };
    }
    session.print(out, &kitchen, show)
}

pub async fn undrain(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let kitchen = session.client.send(Method::POST, "/v1/kitchen/undrain", json!({})).await?;
    session.print(out, &kitchen, show)
}

/// Returns true if the kitchen is draining and has no open work.
fn is_drained(kitchen: &KitchenView) -> bool {
    kitchen.draining && kitchen.open_orders == 0 && kitchen.instructions_open == 0
}

fn open(kitchen: &KitchenView) -> String {
    let KitchenView { open_orders, open_pizzas, open_incidents, .. } = kitchen;
    format!("{open_orders} orders, {open_pizzas} pizzas and {open_incidents} questions are open")
}

fn show(kitchen: &KitchenView) -> String {
    let drained = match (kitchen.draining, is_drained(kitchen)) {
        (true, true) => "nothing is open: the kitchen can be switched off".to_owned(),
        (true, false) => open(kitchen),
        (false, _) => "no: the kitchen accepts orders".to_owned(),
    };
    pairs(&[("kitchen", text(&kitchen.kitchen)), ("status", text(&kitchen.status)), ("drained", drained)])
}
