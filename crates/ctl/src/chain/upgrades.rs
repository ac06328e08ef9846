//! `brigade ctl upgrade` for a chain. It uses only what kitchens report, because those of the last release take no requests.

use std::collections::BTreeSet;
use std::time::Duration;

use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use brigade_api::Items;
use brigade_api::backend::health::OrderedFinishView;
use brigade_kitchen::Rules;

use super::{Member, list_members};
use crate::cluster::upgrade::{SWITCH_PATIENCE, count_steps};
use crate::output::table::table;
use crate::{Failure, Out, Session, parse, text};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

impl Member {
    fn list_releases(&self) -> BTreeSet<&str> {
        let nodes = self.health.health.nodes.iter().filter_map(|node| node.version.as_deref());
        nodes.chain([self.summary.version.as_str()]).filter(|release| !release.is_empty()).collect()
    }

    /// Returns the problems that only a person can remove.
    fn find_obstacle(&self) -> Option<String> {
        let own = self.list_problems().filter(|problem| problem.cause.starts_with("upgrade."));
        let sentences = Vec::from_iter(own.map(|it| format!("{} {}", text(&it.summary.text), text(&it.cure.text))));
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }

    fn describe_upgrade(&self) -> String {
        let nodes = &self.health.health.nodes;
        let waiting = nodes.iter().find(|node| node.installed.is_some());
        let down = nodes.iter().find(|node| node.state == "down");
        if let Some(why) = self.describe_silence().or_else(|| self.find_obstacle()) {
            why
        } else if let Some(rules) = self.health.health.finishable_rules {
            format!("Ready to switch to rules version {rules}.")
        } else if let Some(node) = waiting {
            format!("Node {} waits to restart with {}.", node.node, text(&node.installed))
        } else if self.list_releases().len() > 1 {
            "Its nodes run different releases.".to_owned()
        } else if self.summary.rules >= Some(Rules::NEWEST.0) {
            "Finished.".to_owned()
        } else if let Some(node) = down {
            format!("Node {} is down.", node.node)
        } else if self.summary.version == env!("CARGO_PKG_VERSION") {
            format!("Not ready yet: see brigade ctl --kitchen {} upgrade.", text(&self.summary.id))
        } else {
            format!("Install {} on its nodes.", env!("CARGO_PKG_VERSION"))
        }
    }

    fn describe_steps(&self) -> String {
        let Some(rules) = self.summary.rules.filter(|_| self.health.reachable).map(Rules) else {
            return self.describe_upgrade();
        };
        match count_steps(self.list_releases(), rules) {
            _ if rules < Rules::OLDEST => {
                "It must stop for this upgrade: see docs/operate/upgrades.md#skip-a-release.".to_owned()
            }
            [0, _] => "None.".to_owned(),
            [all, safety] => {
                format!("Up to {all}, with {safety} for safety. Run this command in the kitchen to list them.")
            }
        }
    }
}

/// `describe` fills the last column, and the field of that name in JSON.
fn print_rows(
    session: &Session,
    members: &[Member],
    (column, describe): (&str, &dyn Fn(&Member) -> String),
    out: Out<'_>,
) -> Result<(), Failure> {
    let field = column.to_lowercase();
    let to_json = |it: &Member| json!({ "kitchen": it.summary.id, "releases": it.list_releases(), "rules": it.summary.rules, &field: describe(it) });
    session.print(out, &json!({ "items": Vec::from_iter(members.iter().map(to_json)) }), |rows: &Items<Value>| {
        let row = |row: &Value| ["kitchen", "releases", "rules", &field].map(|name| text(&row[name]));
        table(["KITCHEN", "RUNS", "RULES", column], rows.items.iter().map(row))
    })
}

pub(crate) async fn show_status(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let members = list_members(session).await?;
    print_rows(session, &members, ("STATE", &Member::describe_upgrade), out)
}

pub(crate) async fn check(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let members = list_members(session).await?;
    print_rows(session, &members, ("STEPS", &Member::describe_steps), out)
}

/// `chosen` is the request's body. With `wait`, the command fails unless each chosen kitchen has the newest rules in the end.
pub(crate) async fn finish(session: &Session, chosen: Value, wait: bool, out: Out<'_>) -> Result<(), Failure> {
    let answer = session.client.send(Method::POST, "/v1/kitchen-upgrades/finish", chosen).await?;
    let Items::<OrderedFinishView> { items: orders } = parse(&answer)?;
    let find_order = |member: &Member| orders.iter().find(|order| order.kitchen == member.summary.id);
    let is_switching = |member: &Member| {
        find_order(member).is_some_and(|order| order.rules > member.summary.rules)
            && member.health.reachable
            && member.find_obstacle().is_none()
    };
    let limit = Instant::now() + SWITCH_PATIENCE;
    let mut members = list_members(session).await?;
    while wait && members.iter().any(is_switching) && Instant::now() < limit {
        sleep(POLL_INTERVAL).await;
        members = list_members(session).await?;
    }
    members.retain(|member| find_order(member).is_some());
    let describe = |member: &Member| match find_order(member).and_then(|order| order.rules) {
        Some(rules) if is_switching(member) => format!("It switches to rules version {rules}."),
        Some(rules) if member.summary.rules >= Some(rules) => "Finished.".to_owned(),
        Some(_) | None => member.describe_upgrade(),
    };
    match session.json && !wait {
        true => session.print(out, &answer, |_: &Value| String::new())?,
        false => print_rows(session, &members, ("STATE", &describe), out)?,
    }
    match members.iter().filter(|member| wait && member.summary.rules < Some(Rules::NEWEST.0)).count() {
        0 => Ok(()),
        count => Err(Failure::Node(format!("{count} of {} kitchens have not finished: see the table", members.len()))),
    }
}
