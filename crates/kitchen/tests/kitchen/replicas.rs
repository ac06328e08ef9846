//! Tests that the harness detects diverging replicas.

use brigade_kitchen::{Command, Entry};

use crate::line::Line;

#[test]
fn harness_detects_replica_that_missed_entry() {
    let mut line = Line::new(1, 1, 1, 0);
    let entry = Entry { at: line.now, wall: 0, epoch: None, asked: None, command: Command::Drain { draining: true } };
    line.main.apply(line.index + 1, &entry);
    line.order("x", &["plain"]);
    assert!(line.wrong().is_some());
}
