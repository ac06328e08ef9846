//! Names each order that the demo counts as lost, and saves the evidence at that moment. A later count may differ, so the demo keeps its
//! data if any count had a lost order.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::say;
use super::tally::LostOrder;
use crate::local::Record;

pub(crate) struct Losses {
    file: PathBuf,
    reported: BTreeSet<String>,
}

impl Losses {
    /// `dir` is the kitchen's directory.
    pub(crate) fn new(dir: &Path) -> Self {
        Self { file: dir.join("lost-orders.jsonl"), reported: BTreeSet::new() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.reported.is_empty()
    }

    /// Reports each order once, with the kitchen's view of it and the devices' facts about its pizzas.
    pub(crate) fn report(&mut self, lost: &[LostOrder], orders: &[Value], record: &Record) {
        for LostOrder { id, reason } in lost.iter().filter(|lost| self.reported.insert(lost.id.clone())) {
            let order = orders.iter().find(|order| order["id"] == *id);
            let facts = order.and_then(|order| order["number"].as_u64()).map(|number| record.list_facts(number));
            let evidence = json!({ "id": id, "reason": reason, "order": order, "facts": facts });
            let file = std::fs::OpenOptions::new().create(true).append(true).open(&self.file);
            match file.and_then(|mut file| writeln!(file, "{evidence}")) {
                Ok(()) => say(&format!("Order {id} counts as lost: {reason}. See {}", self.file.display())),
                Err(error) => say(&format!("Order {id} counts as lost: {reason}. Can't save the details: {error}")),
            }
        }
    }
}
