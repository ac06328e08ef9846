//! Tests that the harness detects diverging replicas, and that a takeover rewrites unchanged pizzas, as earlier releases do.

use brigade_kitchen::state::rows;
use brigade_kitchen::{Command, Entry, PizzaState};

use crate::line::Line;

#[test]
fn harness_detects_replica_that_missed_entry() {
    let mut line = Line::new(1, 1, 1, 0);
    let entry = Entry { at: line.now, wall: 0, epoch: None, asked: None, command: Command::Drain { draining: true } };
    line.main.apply(line.index + 1, &entry);
    line.order("x", &["plain"]);
    assert!(line.wrong().is_some());
}

#[test]
fn take_charge_after_unmeasured_gap_rewrites_unchanged_pizza() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Finishing);
    let row = Some(rows::encode(line.pizza()));
    let command = Command::TakeCharge { node: 2, incarnation: 1, gap_measured: false, kitchen: "naples".to_owned() };
    let entry = Entry { at: line.now, wall: 0, epoch: None, asked: None, command };
    let applied = line.main.apply(line.index + 1, &entry);
    assert!(applied.rows.iter().any(|written| written.value == row));
}
