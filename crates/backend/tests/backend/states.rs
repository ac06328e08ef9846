//! Tests the order state machine by applying every input in every state and comparing the results with a golden file. `UPDATE_GOLDEN=1`
//! rewrites the file. In the file, "k1, 3" means kitchen k1 with assignment number 3.

use std::fmt::Write;

use brigade_backend::orders::order::{Input, Standing, State, Verdict};
use brigade_protocol::exchange::Progress;

use super::kitchen::id;

const PROGRESS: [Progress; 8] = [
    Progress::Accepted,
    Progress::Starting,
    Progress::InProgress,
    Progress::Ready,
    Progress::Collected,
    Progress::Cancelled,
    Progress::Failed,
    Progress::Returned,
];

fn inputs() -> Vec<(String, Input)> {
    let (k1, k2) = (id("k1"), id("k2"));
    let mut inputs = vec![
        ("assign to k2".to_owned(), Input::Assign(k2.clone())),
        ("lease expired, k1 to k2".to_owned(), Input::Move { from: k1.clone(), to: k2.clone() }),
        ("lease expired, k2 to k1".to_owned(), Input::Move { from: k2.clone(), to: k1.clone() }),
        ("client cancels".to_owned(), Input::Cancel),
        ("given up".to_owned(), Input::Fail),
        ("no kitchen, waiting".to_owned(), Input::GiveUp { assignment: 3, from: None }),
        ("no kitchen, k1 silent".to_owned(), Input::GiveUp { assignment: 3, from: Some(k1.clone()) }),
        ("k1, 2: READY".to_owned(), Input::News(k1.clone(), 2, Progress::Ready)),
        ("k2, 3: RETURNED".to_owned(), Input::News(k2, 3, Progress::Returned)),
    ];
    inputs.extend(PROGRESS.map(|p| (format!("k1, 3: {}", p.as_str()), Input::News(k1.clone(), 3, p))));
    inputs
}

/// Returns a `Standing` for every reachable combination of state, kitchen and cancellation flag.
fn standings() -> Vec<Standing> {
    let of = |state: State, kitchen: Option<&str>, cancel_requested| Standing {
        state,
        kitchen: kitchen.map(id),
        assignment: 3,
        cancel_requested,
    };
    State::ALL
        .into_iter()
        .flat_map(|state| match state {
            State::Waiting => vec![of(state, None, false)],
            State::Assigned | State::Accepted => vec![of(state, Some("k1"), false)],
            State::Starting | State::InProgress => vec![of(state, Some("k1"), false), of(state, Some("k1"), true)],
            State::Ready | State::Collected => vec![of(state, Some("k1"), false)],
            State::Cancelled | State::Failed => vec![of(state, Some("k1"), false), of(state, None, true)],
        })
        .collect()
}

fn word(standing: &Standing) -> String {
    let kitchen =
        standing.kitchen.as_ref().map_or("no kitchen".to_owned(), |k| format!("{k}, {}", standing.assignment));
    let cancel = if standing.cancel_requested { ", cancel requested" } else { "" };
    format!("{} ({kitchen}{cancel})", standing.state)
}

#[test]
fn order_transitions_match_golden_file() {
    let mut table = String::new();
    for standing in standings() {
        writeln!(table, "{}", word(&standing)).unwrap();
        for (name, input) in inputs() {
            let verdict = match standing.decide(&input) {
                Verdict::Change(after) => word(&after),
                Verdict::Unchanged(why) => format!("– {}", why.as_str()),
            };
            writeln!(table, "    {name:26} {verdict}").unwrap();
        }
    }
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/golden/backend_orders.txt");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, &table).unwrap();
    }
    assert_eq!(table, std::fs::read_to_string(path).unwrap(), "set UPDATE_GOLDEN=1 to rewrite {path}");
}

#[test]
fn closed_order_can_only_switch_between_ready_and_collected() {
    for standing in standings().into_iter().filter(|s| !s.state.is_open()) {
        for (name, input) in inputs() {
            if let Verdict::Change(after) = standing.decide(&input) {
                assert!(
                    matches!(
                        (standing.state, after.state),
                        (State::Ready, State::Collected) | (State::Collected, State::Ready)
                    ),
                    "{name}"
                );
            }
        }
    }
}

#[test]
fn started_order_keeps_its_kitchen_unless_returned_or_failed() {
    let started = |s: &Standing| matches!(s.state, State::Starting | State::InProgress);
    for standing in standings().into_iter().filter(started) {
        for (name, input) in inputs() {
            let Verdict::Change(after) = standing.decide(&input) else { continue };
            let given_up = matches!(input, Input::News(_, 3, Progress::Returned) | Input::Fail);
            assert!(after.kitchen == standing.kitchen || given_up, "{name}: {standing:?} became {after:?}");
            assert!(after.assignment == standing.assignment, "{name}");
        }
    }
}
