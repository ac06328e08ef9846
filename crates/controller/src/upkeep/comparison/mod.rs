//! Compares the nodes' files with each other, and with the stored settings. One node must never overrule two. The file of a witness does
//! not count, because a witness is never in charge.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use brigade_host::config_keys::{Key, Scope};
use brigade_kitchen::enrolment::{
    BACKEND, EnrolmentChange, NodeSettings, OPEN, STORE, SettingsChange, Source, UNSET, find_unit,
};
use brigade_kitchen::{Kitchen, NodeId};

use super::Member;
use crate::config::declared::DECLARED;
use crate::config::shared::RULES_MAX;
use crate::config::stored::{ALWAYS_SET, Recorded, complete_unit, describe_link, is_value, list_keys, select_unit};

/// The keys that the previous release does not report.
const NEW_KEYS: [&str; 5] =
    ["brokers", "raft.election_max_ms", "raft.election_min_ms", "raft.heartbeat_ms", "signing_key_file"];

/// Returns the change that stores the files' values. Under older rules, which have no command for it, they also replace stored values.
pub(super) fn plan_first_values(kitchen: &Kitchen, members: &[Member]) -> Option<EnrolmentChange> {
    let (stored, is_final) = (kitchen.enrolment().list_stored_settings(), kitchen.rules().stores_settings());
    let present = Recorded::read(kitchen).resolve_without_link(&NodeSettings::new());
    let link = kitchen.enrolment().backend().filter(|_| is_final).map(describe_link).unwrap_or_default();
    let restored = kitchen.enrolment().list_restored_settings();
    let mut values = NodeSettings::new();
    for unit in list_keys().map(find_unit).collect::<BTreeSet<_>>() {
        let known = select_unit(&stored, unit);
        if is_final && known.values().any(|text| text != OPEN) {
            continue;
        }
        let Some(mut chosen) = choose_value(unit, members, &select_unit(&present, unit)) else { continue };
        if is_final && chosen.is_empty() && known.is_empty() {
            chosen = select_unit(&restored, unit);
            chosen.retain(|_, text| text != OPEN);
        }
        if unit == BACKEND && chosen.is_empty() {
            chosen.clone_from(&link);
        }
        let missing = if chosen.is_empty() && !ALWAYS_SET.contains(&unit) { OPEN } else { UNSET };
        values.extend(Some(complete_unit(&chosen, unit, missing)).filter(|new| *new != known).unwrap_or_default());
    }
    (!values.is_empty()).then(|| match is_final {
        true => EnrolmentChange::StoreSettings(SettingsChange { source: Source::Files, values }),
        false => EnrolmentChange::NoteSettings { node: STORE, settings: stored.into_iter().chain(values).collect() },
    })
}

/// Returns the settings of a unit that most files have. None if the files of silent nodes could still change the result.
fn choose_value(unit: &str, members: &[Member], present: &NodeSettings) -> Option<NodeSettings> {
    let voters = members.iter().filter(|member| !member.is_witness);
    let responding = voters.clone().filter(|member| member.is_responding);
    let votes: Vec<NodeSettings> = responding.map(|member| select_unit(&member.report.settings, unit)).collect();
    let count = |vote: &NodeSettings| votes.iter().filter(|other| *other == vote).count();
    // Files that disagree about the backend's address still agree that there is a backend.
    let is_wanted = !ALWAYS_SET.contains(&unit) && 2 * count(&NodeSettings::new()) <= votes.len();
    let rank = |vote: &&NodeSettings| Reverse((is_wanted && !vote.is_empty(), count(vote), *vote == present));
    let best = votes.iter().min_by_key(rank)?;
    let voters = voters.count();
    (2 * count(best) > voters || votes.len() == voters).then(|| best.clone())
}

/// Returns the keys in which the file of each responding node differs.
pub(super) fn list_differences(kitchen: &Kitchen, members: &[Member]) -> BTreeMap<NodeId, Vec<&'static Key>> {
    let (stored, is_final) = (kitchen.enrolment().list_stored_settings(), kitchen.rules().stores_settings());
    let members: Vec<&Member> = members.iter().filter(|member| !member.is_witness && member.is_responding).collect();
    let mut differences: BTreeMap<NodeId, Vec<&Key>> = BTreeMap::new();
    for key in DECLARED.iter().filter(|key| key.scope != Scope::Local && key.name != RULES_MAX) {
        let reporting = members.iter().filter(|member| member.report.has_all_keys || !NEW_KEYS.contains(&key.name));
        let reporting = reporting.filter(|member| !member.report.given_keys.contains(key.name));
        let values: Vec<_> = reporting.map(|member| (member.node, member.report.settings.get(key.name))).collect();
        let stored = stored.get(key.name);
        let Some(right) = stored.map(|text| is_value(text).then_some(text)).or_else(|| find_usual(key, &values)) else {
            continue;
        };
        // Under older rules, a node with the previous release follows its own file.
        let is_missing_harmless = is_final && stored.is_some();
        let differs = |value: Option<&String>| value != right && !(is_missing_harmless && value.is_none());
        for (node, _) in values.into_iter().filter(|(_, value)| differs(*value)) {
            differences.entry(node).or_default().push(key);
        }
    }
    differences
}

/// Returns the value that most nodes have. If each node has its own way to the brokers, there is none.
fn find_usual<'v>(key: &Key, values: &[(NodeId, Option<&'v String>)]) -> Option<Option<&'v String>> {
    let count = |value: Option<&String>| values.iter().filter(|(_, other)| *other == value).count();
    let usual = values.iter().map(|(_, value)| *value).min_by_key(|value| Reverse((count(*value), value.is_some())))?;
    (key.name != "brokers" || 2 * count(usual) > values.len()).then_some(usual)
}

#[cfg(test)]
mod tests;
