//! `brigade ctl upgrade check`: picks the rows of the manual's upgrade tables that concern a kitchen. It uses only routes that earlier
//! releases have. If a route can't be read, the rows that depend on it are listed.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::{Value, json};

use brigade_api::kitchen::cluster::ClusterView;
use brigade_api::kitchen::upkeep::COPY_COMMAND;
use brigade_kitchen::Rules;

use super::advice::{parse_release, warn_of_stop};
use crate::{Failure, Out, Session, raw_items};

const MANUAL: &str = include_str!("../../../../../docs/operate/upgrade-steps.md");
const MANUAL_PATH: &str = "docs/operate/upgrade-steps.md";
/// The manual's word for a step that concerns every kitchen.
const ALL: &str = "all";

/// The other words in the manual's first column, each with a route and a test of its answer.
type Subject = (&'static str, &'static str, fn(&Value) -> bool);

const SUBJECTS: [Subject; 11] = [
    ("old rules", "/v1/cluster", |cluster| cluster["rules"].as_u64() < Some(Rules::OLDEST.0.into())),
    ("robots", "/v1/devices", |devices| has_item(devices, "kind", "robot")),
    ("ovens", "/v1/devices", |devices| has_item(devices, "kind", "oven")),
    ("cameras", "/v1/devices", |devices| has_item(devices, "kind", "camera")),
    ("backend", "/v1/backend/connection", |link| link["configured"] == true || link["urls"][0].is_string()),
    ("shops", "/v1/tokens", |tokens| has_item(tokens, "role", "shop")),
    ("programs", "/v1/tokens", |tokens| raw_items(tokens).iter().any(is_token_of_program)),
    ("alerts", "/v1/webhooks", |webhooks| has_item(webhooks, "shop", "#alerts")),
    ("heartbeats", "/v1/webhooks", |webhooks| has_item(webhooks, "shop", "#heartbeat")),
    ("hours", "/v1/kitchen/hours", |hours| !hours["hours"].is_null()),
    ("copies", "/v1/cluster/backups", may_copy),
];

/// A row of one of the manual's tables.
#[derive(Debug, Serialize)]
struct Step {
    /// The release that needs it.
    release: &'static str,
    #[serde(skip)]
    subjects: &'static str,
    safety: bool,
    condition: String,
    action: String,
}

fn has_item(list: &Value, field: &str, prefix: &str) -> bool {
    raw_items(list).iter().any(|item| item[field].as_str().is_some_and(|word| word.starts_with(prefix)))
}

/// The tokens of nodes and of people who have signed in have such IDs.
fn is_token_of_program(token: &Value) -> bool {
    let is_own = ["node-", "login-"].iter().any(|prefix| token["id"].as_str().is_some_and(|id| id.starts_with(prefix)));
    !is_own && token["role"] != "backend" && token["ended"] != true
}

/// The answer has no nodes for a caller who is not an admin, or from release 0.4.0.
fn may_copy(backups: &Value) -> bool {
    let nodes = backups["nodes"].as_array().map_or(&[][..], Vec::as_slice);
    nodes.is_empty() || nodes.iter().any(|node| node["responds"] != true || node["settings"][COPY_COMMAND].is_string())
}

/// Returns the rows that have a column for their subjects.
fn list_steps() -> Vec<Step> {
    let mut steps = Vec::new();
    let mut release = "";
    for line in MANUAL.lines() {
        if let Some(heading) = line.strip_prefix("## ") {
            release = heading.rsplit(' ').next().unwrap_or_default();
        }
        let row = line.strip_prefix("| ").and_then(|row| row.strip_suffix(" |")).unwrap_or_default();
        if let [subjects, safety @ ("yes" | "no"), condition, action] = row.split(" | ").collect::<Vec<_>>()[..] {
            let [condition, action] = [condition, action].map(remove_markup);
            steps.push(Step { release, subjects, safety: safety == "yes", condition, action });
        }
    }
    steps
}

/// Keeps the words of each link, and names its page at the end.
fn remove_markup(cell: &str) -> String {
    let mut parts = cell.split("](");
    let mut words = parts.next().unwrap_or_default().to_owned();
    let mut pages = String::new();
    for (page, rest) in parts.filter_map(|part| part.split_once(')')) {
        words += rest;
        pages +=
            &page.strip_prefix("../").map_or_else(|| format!(" (docs/operate/{page})"), |it| format!(" (docs/{it})"));
    }
    words.replace('[', "").replace("\\|", "|") + &pages
}

/// Returns the steps after the release `oldest`. Until the switch, those of this program's own release are not over.
fn list_steps_ahead(oldest: &[u64], rules: Rules) -> Vec<Step> {
    let is_ahead = |release: &str| {
        *parse_release(release) > *oldest || (rules < Rules::NEWEST && release == env!("CARGO_PKG_VERSION"))
    };
    list_steps().into_iter().filter(|step| is_ahead(step.release)).collect()
}

/// Returns the number of steps that may concern a kitchen whose nodes run these releases, and how many of them are for safety.
pub(crate) fn count_steps(releases: BTreeSet<&str>, rules: Rules) -> [usize; 2] {
    let steps = list_steps_ahead(&releases.into_iter().map(parse_release).min().unwrap_or_default(), rules);
    [steps.len(), steps.iter().filter(|step| step.safety).count()]
}

pub(super) async fn run(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let cluster: ClusterView = match session.client.get_as("/v1/cluster").await {
        Err(failure) if failure.lacks_route() => return crate::chain::upgrades::check(session, out).await,
        cluster => cluster?,
    };
    let releases = cluster.members.iter().filter_map(|member| member.version.as_deref());
    let oldest = releases.chain([cluster.version.as_str()]).map(parse_release).min().unwrap_or_default();
    let mut present = BTreeSet::from([ALL]);
    for (subject, path, test) in SUBJECTS {
        if session.client.get(path).await.map_or(true, |answer| test(&answer)) {
            present.insert(subject);
        }
    }
    let mut steps = list_steps_ahead(&oldest, Rules(cluster.rules));
    steps.retain(|step| step.subjects.split(", ").any(|subject| present.contains(subject)));
    steps.sort_by_key(|step| (!step.safety, parse_release(step.release)));
    let is_complete = oldest >= vec![0, 4];
    let stop = warn_of_stop(&cluster);
    let answer = json!({ "needs_stop": stop.is_some(), "items": steps, "complete": is_complete });
    session.print(out, &answer, |_: &Value| show(stop.as_deref(), &steps, is_complete))
}

fn show(stop: Option<&str>, steps: &[Step], is_complete: bool) -> String {
    let mut text = stop.map_or_else(String::new, |warning| format!("{warning}\n\n"));
    for (heading, is_safety) in [("Safety", true), ("Other steps", false)] {
        let own: Vec<&Step> = steps.iter().filter(|step| step.safety == is_safety).collect();
        if !own.is_empty() {
            text += &format!("{heading}\n\n");
        }
        for Step { release, condition, action, .. } in own {
            text += &format!("  {release}: if you have {condition}\n      {action}\n\n");
        }
    }
    text + &match (is_complete, steps.len()) {
        (false, _) => "This kitchen is older than 0.4.0, so read the earlier steps in CHANGELOG.md too.\n".to_owned(),
        (true, 0) => format!("No step is ahead of this kitchen. If you have skipped one, see {MANUAL_PATH}.\n"),
        (true, _) => format!("Steps for things that this kitchen does not have are left out. {MANUAL_PATH} has all.\n"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn need_to_stop_comes_before_all_steps() {
        let print = |rules| {
            show(warn_of_stop(&ClusterView { rules, ..ClusterView::default() }).as_deref(), &list_steps(), true)
        };
        assert!(print(Rules::OLDEST.0 - 1).starts_with("The kitchen must stop"));
        assert!(print(Rules::OLDEST.0).starts_with("Safety"));
    }

    #[test]
    fn each_row_of_the_manual_is_a_step_with_known_subjects() {
        let rows = MANUAL.lines().filter(|line| line.starts_with("| ") && !line.starts_with("| Concerns"));
        assert_eq!(list_steps().len(), rows.count());
        for Step { subjects, condition, action, .. } in list_steps() {
            let is_known = |word| word == ALL || SUBJECTS.iter().any(|(subject, ..)| *subject == word);
            assert!(subjects.split(", ").all(is_known), "{subjects}");
            assert!(!format!("{condition}{action}").contains(['[', ']', '\\']), "{action}");
        }
    }
}
