//! Tests the content and the hash chain of the food-safety record. All replicas must write the same lines.

use std::collections::BTreeMap;

use brigade_kitchen::orders::food_safety::{COLUMNS, GENESIS, KeptRecord, archive_key, text};
use brigade_kitchen::state::rows;
use brigade_kitchen::{Decision, Directive, Kitchen, OrderStatus, PizzaState as S};
use sha2::{Digest, Sha256};

use crate::line::Line;

/// Returns the lines of the food-safety record from a replica's archive.
pub fn lines(line: &Line) -> Vec<String> {
    let records = line.kitchen().meta().food.records;
    let row = |number| line.main.archive.get(&archive_key(number)).expect("the archive has every record");
    (1..=records).map(|number| KeptRecord::read(row(number)).expect("it can be read").line).collect()
}

/// Returns the value of one column in a line.
#[track_caller]
pub fn field(line: &str, column: &str) -> String {
    let at = COLUMNS.iter().position(|c| *c == column).expect("a known column");
    text::fields(line).expect("a valid CSV line")[at].clone()
}

/// Checks the hash chain, using only the lines and SHA-256. Each line contains the hash of the previous line, and ends with the hash of its
/// own text.
#[track_caller]
fn assert_chained(line: &Line) {
    let mut before = GENESIS.to_owned();
    for (n, line) in lines(line).iter().enumerate() {
        let (body, hash) = line.rsplit_once(',').expect("the line ends with a hash");
        let computed: String = Sha256::digest(body).iter().map(|b| format!("{b:02x}")).collect();
        assert_eq!((hash, body.rsplit_once(',').unwrap().1), (computed.as_str(), before.as_str()), "{line}");
        assert_eq!(field(line, "seq"), (n + 1).to_string());
        before = computed;
    }
    assert_eq!(line.kitchen().meta().food.head(), before);
}

#[test]
fn packed_pizza_has_complete_record() {
    let mut line = Line::new(1, 1, 1, 1);
    line.device("oven1").temp_dc = Some(3_184);
    line.order("o1", &["seen"]);
    line.until("it is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    let records = lines(&line);
    assert_eq!(records.len(), 1);
    let of = |column: &str| field(&records[0], column);
    let expected = [
        ("format", "2"),
        ("kitchen", "naples"),
        ("order", "o1"),
        ("order_status", "READY"),
        ("generation", "0"),
        ("recipe", "seen"),
        ("recipe_version", "1"),
        ("ended", "PACKED"),
        ("reason", ""),
        ("prep_device", "b1"),
        ("load_device", "b1"),
        ("oven", "oven1"),
        ("bake_s", "20.0"),
        ("bake_temp_c", "318.4"),
        ("unload_device", "a1"),
        ("finish_device", "a1"),
        ("verdicts", "inspect-prep PASS; inspect-bake PASS; inspect-finish PASS"),
        ("incidents", ""),
        ("previous", GENESIS),
    ];
    for (column, value) in expected {
        assert_eq!(of(column), value, "{column}");
    }
    let steps =
        ["prep_start", "prep_end", "bake_start", "bake_end", "unload_end", "finish_start", "finish_end", "ended_at"];
    let times: Vec<String> = steps.into_iter().map(of).collect();
    assert!(
        times.is_sorted() && times.iter().all(|t| t.starts_with("2023-11-14T22:1") && t.ends_with('Z')),
        "{times:?}"
    );
    assert!(of("out_of_oven_s").parse::<f64>().is_ok_and(|s| s < 40.0), "it left the oven within its window");
    assert!(
        of("attempts").contains("bake#1 oven1 ") && of("attempts").contains(" SUCCEEDED 318.4C"),
        "{}",
        of("attempts")
    );
    assert_chained(&line);
    line.assert_sound();
}

#[test]
fn temperature_is_empty_if_oven_has_no_sensor() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until("it is ready", |l| l.end_of("o1").is_some());
    assert_eq!(
        (field(&lines(&line)[0], "bake_temp_c"), field(&lines(&line)[0], "oven")),
        (String::new(), "oven1".into())
    );
    line.assert_sound();
}

#[test]
fn burnt_pizza_and_remake_have_separate_records() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(S::Baking);
    line.direct("a1", Directive::Hold);
    line.until("it burns", |l| l.kitchen().meta().discarded == 1);
    line.answer_all();
    line.direct("a1", Directive::Resume);
    line.until("the remake is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    let records = lines(&line);
    let rows: Vec<[String; 4]> =
        records.iter().map(|r| ["generation", "ended", "reason", "bake_s"].map(|column| field(r, column))).collect();
    assert_eq!(rows, [["0", "DISCARDED", "BURNT", "20.0"], ["1", "PACKED", "", "20.0"]]);
    assert_eq!(field(&records[0], "finish_device"), "", "it was never finished");
    assert_chained(&line);
    line.assert_sound();
}

#[test]
fn record_of_discarded_pizza_includes_running_attempts() {
    let mut line = Line::new(2, 2, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(S::Baking);
    line.cancel("o1");
    let record = lines(&line).remove(0);
    assert_eq!((field(&record, "reason"), field(&record, "order_status")), ("CANCELLED".into(), "CANCELLED".into()));
    assert!(!field(&record, "oven").is_empty() && !field(&record, "bake_start").is_empty(), "{record}");
    assert!(field(&record, "attempts").contains("OVERTAKEN"), "{record}");
    line.pass(60_000);
    assert_chained(&line);
    line.assert_sound();
}

#[test]
fn pizza_cancelled_before_start_has_no_record() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.order("o2", &["plain"]);
    line.cancel("o2");
    assert_eq!(line.kitchen().meta().food.records, 0);
    line.until("the other order is ready", |l| l.end_of("o1").is_some());
    assert_eq!(line.kitchen().meta().food.records, 1);
    line.assert_sound();
}

#[test]
fn record_includes_operator_decisions() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["strict"]);
    while line.end_of("o1").is_none() {
        for incident in line.questions() {
            line.decide(incident.id, Decision::Good);
        }
        line.pass(1_000);
    }
    let said = field(&lines(&line)[0], "incidents");
    assert!(said.contains("judge-pizza: Good by ada") && !said.contains('('), "{said}");
    assert_chained(&line);
    line.assert_sound();
}

#[test]
fn replica_restored_from_rows_continues_hash_chain() {
    let mut line = Line::mixed();
    for n in 0..4 {
        line.order(&format!("first{n}"), &["plain", "plain"]);
    }
    line.until("half are done", |l| (0..4).all(|n| l.end_of(&format!("first{n}")).is_some()));
    // After restarting or installing a snapshot, a replica must rebuild its state from the stored rows alone.
    line.restore_third();
    line.take_charge(true);
    line.order("second", &["plain", "plain", "plain"]);
    line.until("all are done", |l| l.end_of("second").is_some());
    assert!(line.kitchen().meta().food.records >= 11);
    assert_chained(&line);
    let third = line.third.as_ref().expect("it was restored above");
    assert_eq!(third.kitchen.meta().food, line.kitchen().meta().food);
    assert_eq!((&line.twin.archive, &third.kitchen), (&line.main.archive, line.kitchen()));
    line.assert_sound();
}

#[test]
fn legacy_state_starts_new_hash_chain() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(S::Baking);
    // Earlier releases did not include these fields in the meta row or in the pizza rows.
    let stripped = line.kitchen().rows().into_iter().map(|(key, value)| {
        let without = |names: &[&str]| {
            let mut fields: BTreeMap<String, serde_json::Value> = rows::decode(&value).expect("rows have named fields");
            names.iter().for_each(|name| drop(fields.remove(*name).expect("current rows have this field")));
            rows::encode(&fields)
        };
        let value = match key[0] {
            b'm' => without(&["food"]),
            b'p' => without(&["recipe_version"]),
            _ => value.clone(),
        };
        (key, value)
    });
    let old = Kitchen::from_rows(stripped).expect("old rows can be read");
    assert_eq!((old.meta().food.records, old.meta().food.head()), (0, GENESIS));
    assert_eq!(old.pizzas().next().map(|p| p.recipe_version), Some(0));
}

#[test]
fn id_that_looks_like_formula_is_escaped_inside_chain() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("-A0-1", &["plain"]);
    line.until("it is ready", |l| l.end_of("-A0-1") == Some(OrderStatus::Ready));
    assert_eq!(field(&lines(&line)[0], "order"), "'-A0-1");
    assert_chained(&line);
}
