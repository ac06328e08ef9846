//! `brigade ctl upgrade`: shows an upgrade, lists its steps, says when nodes restart, takes a turn, and finishes the upgrade.

mod advice;
mod steps;

use std::time::Duration;

use clap::{Subcommand, ValueEnum};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use brigade_api::kitchen::upgrade::{NodeUpgradeView, Restarts, UpgradeView};
use brigade_protocol::Id;

use super::is_temporary;
use crate::access::tokens::parse_life_ms;
use crate::confirm::Confirm;
use crate::output::table::{pairs, table};
use crate::{Failure, Out, Session, chain, parse, text};

pub(crate) use advice::{advise, explain_old_release};
pub(crate) use steps::count_steps;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// Time for the backup before the switch.
pub(crate) const SWITCH_PATIENCE: Duration = Duration::from_secs(600);
/// Time for an election, and for the reports of nodes that have just started.
const PATIENCE: Duration = Duration::from_secs(10);

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Upgrade {
    /// Show each node's release, and what the upgrade waits for.
    #[default]
    Status,
    /// List the steps of an upgrade that concern this kitchen, safety first.
    ///
    /// Run the new release's program against the kitchen, before the nodes restart.
    Check,
    /// Say when nodes restart with a newly installed program.
    ///
    /// From then on, the kitchen keeps its rules, and so the way back, until `finish`.
    Restarts {
        /// When nodes restart.
        when: Moment,
    },
    /// Wait for the turn to reboot a node's machine.
    ///
    /// Reboot within ten minutes. The turn ends once the node is back and steady.
    Turn {
        /// ID of the node. [default: this machine's]
        #[arg(long)]
        node: Option<u64>,
        /// Give up after this time, such as 30m or 12h.
        #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = parse_life_ms)]
        timeout: u64,
    },
    /// Switch to the new release's rules, which ends the way back.
    ///
    /// The kitchen takes and keeps a backup first. At the main backend, give --group, --kitchen or --all.
    Finish {
        #[command(flatten)]
        kitchens: Kitchens,
        /// At the main backend: wait for the result.
        #[arg(long)]
        wait: bool,
        #[command(flatten)]
        confirm: Confirm,
    },
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Moment {
    /// As soon as the other nodes are healthy.
    AnyTime,
    /// Only outside the opening hours.
    WhenClosed,
    /// Never: a person or a script restarts them.
    ByHand,
}

#[derive(Clone, Debug, clap::Args)]
#[group(multiple = false)]
pub struct Kitchens {
    /// At the main backend: the kitchens of this group.
    #[arg(long)]
    group: Option<Id>,
    /// At the main backend: this kitchen.
    #[arg(long)]
    kitchen: Option<Id>,
    /// At the main backend: all kitchens.
    #[arg(long)]
    all: bool,
}

/// `find_own_node` returns the ID of this machine's node.
pub async fn run(
    session: &Session,
    upgrade: Upgrade,
    find_own_node: fn() -> Option<u64>,
    out: Out<'_>,
) -> Result<(), Failure> {
    match upgrade {
        Upgrade::Status => match session.client.get("/v1/upgrade").await {
            Err(failure) if failure.lacks_route() => chain::upgrades::show_status(session, out).await,
            answer => session.print(out, &answer?, show),
        },
        Upgrade::Check => steps::run(session, out).await,
        Upgrade::Restarts { when } => set_restarts(session, when, out).await,
        Upgrade::Turn { node, timeout } => {
            take_turn(session, node.or_else(find_own_node), Duration::from_millis(timeout), out).await
        }
        Upgrade::Finish { kitchens, wait, confirm } => {
            confirm.ask("end the way back to the older release")?;
            match kitchens {
                Kitchens { group: None, kitchen: None, all: false } => finish(session, out).await,
                Kitchens { group, kitchen, all } => {
                    let chosen = json!({ "group": group, "kitchen": kitchen, "all": all });
                    chain::upgrades::finish(session, chosen, wait, out).await
                }
            }
        }
    }
}

async fn set_restarts(session: &Session, when: Moment, out: Out<'_>) -> Result<(), Failure> {
    let restarts = match when {
        Moment::AnyTime => Restarts::AnyTime,
        Moment::WhenClosed => Restarts::WhenClosed,
        Moment::ByHand => Restarts::ByHand,
    };
    let answer =
        repeat(session, Method::PUT, "/v1/upgrade/restarts", json!({ "restarts": restarts }), PATIENCE).await?;
    session.print(out, &answer, show)
}

async fn take_turn(session: &Session, node: Option<u64>, patience: Duration, out: Out<'_>) -> Result<(), Failure> {
    let node = node.ok_or_else(|| Failure::Node("this machine has no node: add --node".to_owned()))?;
    let answer = repeat(session, Method::POST, "/v1/upgrade/turn", json!({ "node": node }), patience).await?;
    session.print(out, &answer, |_: &Value| format!("Node {node} has the turn. Restart it within ten minutes.\n"))
}

async fn finish(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let limit = Instant::now() + SWITCH_PATIENCE;
    while Instant::now() < limit {
        let answer = repeat(session, Method::POST, "/v1/upgrade/finish", json!({}), PATIENCE).await?;
        let view: UpgradeView = parse(&answer)?;
        if view.rules >= view.newest_rules {
            return session.print(out, &answer, show);
        }
        sleep(RETRY_PAUSE).await;
    }
    Err(Failure::Node("the kitchen has not switched yet: see brigade ctl upgrade, and the leader's log".to_owned()))
}

/// Repeats a request that must wait, or that an election or a restart has interrupted. Prints each new reason.
async fn repeat(
    session: &Session,
    method: Method,
    path: &str,
    body: Value,
    patience: Duration,
) -> Result<Value, Failure> {
    let limit = Instant::now() + patience;
    let mut printed = String::new();
    loop {
        let result = session.client.send(method.clone(), path, body.clone()).await;
        let why = match &result {
            Err(Failure::Refused(refused)) if refused.word == "upgrade-waits" => text(&refused.problem["detail"]),
            Err(failure) if is_temporary(failure) || matches!(failure, Failure::Unknown { .. }) => {
                "no leader has answered".to_owned()
            }
            Ok(_) | Err(_) => return result,
        };
        if Instant::now() >= limit {
            return result;
        }
        if why != printed {
            eprintln!("brigade ctl: waiting: {why}");
            printed = why;
        }
        sleep(RETRY_PAUSE).await;
    }
}

fn show(view: &UpgradeView) -> String {
    let restarts = match view.restarts {
        Some(restarts) => text(restarts).replace('_', "-"),
        None => "not set: restart nodes by hand".to_owned(),
    };
    let state = match &view.finish_waits_for {
        Some(why) => format!("The switch waits, because {}", text(why)),
        None if view.rules < view.newest_rules => {
            format!("`brigade ctl upgrade finish` switches to {}", view.newest_rules)
        }
        None => "There is no upgrade to finish".to_owned(),
    };
    let mut head = vec![("restarts", restarts), ("rules", format!("version {}. {state}", view.rules))];
    head.extend(view.turn.map(|node| ("turn", format!("node {node}"))));
    head.extend(view.kept_backup.as_ref().map(|path| ("kept backup", text(path))));
    let row =
        |node: &NodeUpgradeView| [text(node.node), text(&node.version), text(&node.installed), text(&node.waits_for)];
    format!("{}\n{}", pairs(&head), table(["NODE", "RUNS", "INSTALLED", "WAITING"], view.nodes.iter().map(row)))
}
