//! Tests the comparison for each key of the configuration, under both rules versions.

use serde_json::{Value, json};

use brigade_kitchen::enrolment::BackendLink;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Command, Entry, Rules};

use super::*;
use crate::upkeep::Report;

const BOTH: [Rules; 2] = [Rules::OLDEST, Rules::NEWEST];

fn apply(kitchen: &mut Kitchen, command: Command) {
    let entry = Entry { at: 0, wall: 0, epoch: Some(kitchen.epoch()), asked: None, command };
    kitchen.apply(kitchen.index() + 1, &entry, &InMemory::default());
}

fn open(rules: Rules) -> Kitchen {
    let mut kitchen = Kitchen::default();
    apply(&mut kitchen, Command::RaiseRules { to: rules });
    kitchen
}

/// Returns one member for each value of the key. Null stands for a file without it.
fn list_members(key: &str, values: &[Value]) -> Vec<Member> {
    let describe = |(node, value): (NodeId, &Value)| {
        let settings = (!value.is_null()).then(|| (key.to_owned(), value.to_string())).into_iter().collect();
        let report = Report { settings, has_all_keys: true, ..Report::default() };
        Member { node, is_witness: false, is_responding: true, report }
    };
    (1..).zip(values).map(describe).collect()
}

/// Does the leader's work, and returns the key's value in force on a node whose own file has another one.
fn settle(kitchen: &mut Kitchen, key: &str, members: &[Member]) -> Value {
    if let Some(change) = plan_first_values(kitchen, members) {
        let command = Command::ChangeEnrolment(change);
        assert!(command.since() <= kitchen.rules());
        apply(kitchen, command);
    }
    assert_eq!(plan_first_values(kitchen, members), None, "a settled kitchen writes nothing");
    let in_force = Recorded::read(kitchen).resolve(&[(key.to_owned(), "\"own\"".to_owned())].into());
    let value = in_force.get(key).map_or(Value::Null, |text| serde_json::from_str(text).unwrap());
    // A new kitchen has this retention without a stored value.
    if key == "guests_keep_days" && value == 90 { Value::Null } else { value }
}

fn name_differences(kitchen: &Kitchen, members: &[Member]) -> Value {
    let name = |(node, keys): (NodeId, Vec<&Key>)| json!([node, Vec::from_iter(keys.iter().map(|key| key.name))]);
    list_differences(kitchen, members).into_iter().map(name).collect()
}

#[test]
fn one_file_never_overrules_two() {
    let cases = [(json!("a"), json!("b")), (json!("a"), Value::Null), (Value::Null, json!("b"))];
    for (rules, key) in BOTH.into_iter().flat_map(|rules| list_keys().map(move |key| (rules, key))) {
        for ((usual, other), odd) in cases.iter().flat_map(|case| (0..3).map(move |odd| (case, odd))) {
            let mut values = vec![usual.clone(); 3];
            values[odd] = other.clone();
            let (mut kitchen, members) = (open(rules), list_members(key, &values));
            assert_eq!(settle(&mut kitchen, key, &members), *usual, "{rules} {key} {values:?}");
            let is_harmless = other.is_null() && rules.stores_settings();
            let expected = if is_harmless { json!([]) } else { json!([[odd + 1, [key]]]) };
            assert_eq!(name_differences(&kitchen, &members), expected, "{rules} {key} {values:?}");
        }
    }
}

#[test]
fn edited_files_change_a_value_only_under_older_rules() {
    for (rules, key) in BOTH.into_iter().flat_map(|rules| list_keys().map(move |key| (rules, key))) {
        let mut kitchen = open(rules);
        settle(&mut kitchen, key, &list_members(key, &[json!("a"), json!("a"), json!("a")]));
        let edited = settle(&mut kitchen, key, &list_members(key, &[json!("b"), json!("b"), json!("b")]));
        assert_eq!(edited, if rules.stores_settings() { "a" } else { "b" }, "{rules} {key}");
    }
}

#[test]
fn key_without_a_value_takes_its_first_one_later() {
    for key in list_keys() {
        let mut kitchen = open(Rules::NEWEST);
        settle(&mut kitchen, key, &list_members(key, &[Value::Null, Value::Null, Value::Null]));
        let added = settle(&mut kitchen, key, &list_members(key, &[json!("a"), Value::Null, json!("a")]));
        assert_eq!(added, if ALWAYS_SET.contains(&key) { Value::Null } else { json!("a") }, "{key}");
    }
}

#[test]
fn disagreeing_files_wait_for_a_silent_node_but_not_for_a_witness() {
    let key = "backend.urls";
    let mut members = list_members(key, &[Value::Null, json!("a"), Value::Null]);
    members[2].is_responding = false;
    let mut kitchen = open(Rules::NEWEST);
    assert_eq!(settle(&mut kitchen, key, &members), "own");
    members[2].is_witness = true;
    assert_eq!(settle(&mut kitchen, key, &members), "a");
}

#[test]
fn connection_by_code_becomes_a_stored_setting_at_the_switch() {
    let (key, mut kitchen) = ("backend.urls", open(Rules::OLDEST));
    let link = BackendLink { urls: vec!["http://office".to_owned()], token: "t".to_owned(), ca: None };
    apply(&mut kitchen, Command::ChangeEnrolment(EnrolmentChange::LinkBackend(Some(link))));
    let members = list_members(key, &[Value::Null, json!("a"), Value::Null]);
    assert_eq!(settle(&mut kitchen, key, &members), json!(["http://office"]));
    apply(&mut kitchen, Command::RaiseRules { to: Rules::NEWEST });
    assert_eq!(settle(&mut kitchen, key, &members), json!(["http://office"]));
    assert_eq!(kitchen.enrolment().backend(), None);
}

#[test]
fn restored_kitchen_keeps_each_value_that_its_new_files_lack() {
    for key in list_keys() {
        for (new, expected) in [(Value::Null, "a"), (json!("b"), "b")] {
            let mut kitchen = open(Rules::NEWEST);
            settle(&mut kitchen, key, &list_members(key, &[json!("a")]));
            let mut kitchen = kitchen.restored(2, 100).unwrap();
            assert_eq!(settle(&mut kitchen, key, &list_members(key, &[new])), expected, "{key}");
            assert_eq!(settle(&mut kitchen, key, &list_members(key, &[json!("c")])), expected, "{key}");
        }
    }
}

#[test]
fn key_that_stays_in_the_files_is_compared_between_them() {
    let is_compared = |key: &&Key| matches!(key.scope, Scope::Shared | Scope::Equal) && key.name != RULES_MAX;
    for key in DECLARED.iter().filter(is_compared).map(|key| key.name) {
        for other in [json!("b"), Value::Null] {
            let mut members = list_members(key, &[other, json!("a"), json!("a")]);
            assert_eq!(name_differences(&open(Rules::NEWEST), &members), json!([[1, [key]]]));
            members[0].is_witness = true;
            assert_eq!(name_differences(&open(Rules::NEWEST), &members), json!([]), "{key}");
        }
    }
}

#[test]
fn own_broker_addresses_and_keys_of_the_previous_release_are_no_difference() {
    let members = list_members("brokers", &[json!(["a"]), json!(["b"]), json!(["c"])]);
    assert_eq!(name_differences(&open(Rules::NEWEST), &members), json!([]));
    let mut members = list_members("signing_key_file", &[Value::Null, json!("a"), json!("a")]);
    members[0].report.has_all_keys = false;
    assert_eq!(name_differences(&open(Rules::OLDEST), &members), json!([]));
}
