//! Reads the log of physical events that the simulated devices write, and computes statistics from that log.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;

use anyhow::{Context, Result};

use brigade_history::DeviceFact;
use brigade_kitchen::PizzaId;

const STAFF: &str = "staff";

#[derive(Debug, Default)]
pub struct Record(Vec<DeviceFact>);

impl Record {
    /// Reads the record. An incomplete last line is ignored.
    pub fn read(path: &Path) -> Result<Self> {
        let text = std::fs::read_to_string(path).with_context(|| format!("record {}", path.display()))?;
        Ok(Self::of(&text))
    }

    /// Parses a record.
    pub fn of(text: &str) -> Self {
        Self(text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect())
    }

    /// Reads the file from byte `offset`, and appends the facts that concern pizzas. Returns the offset for the next call.
    pub(crate) fn read_more(&mut self, path: &Path, offset: u64) -> std::io::Result<u64> {
        let (mut file, mut bytes) = (File::open(path)?, Vec::new());
        file.seek(SeekFrom::Start(offset))?;
        file.read_to_end(&mut bytes)?;
        bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1));
        // Keep only facts about pizzas. Most other facts are lease renewals, which would accumulate for as long as the demo runs.
        self.0.extend(Self::of(&String::from_utf8_lossy(&bytes)).0.into_iter().filter(|fact| fact.pizza.is_some()));
        Ok(offset + bytes.len() as u64)
    }

    /// Adds the pizzas that staff say they have packed, because no device records that.
    pub(crate) async fn add_hand_packed(&mut self, client: &super::Client) {
        let answered = client.get("/v1/incidents?open=false").await.unwrap_or_default();
        for incident in answered["items"].as_array().into_iter().flatten() {
            let is_packed = incident["kind"] == "pizza_taken_out" && incident["answer"]["decision"] == "good";
            let is_known = self
                .0
                .iter()
                .any(|fact| fact.device == STAFF && incident["pizza"] == fact.pizza.as_deref().unwrap_or_default());
            if is_packed && !is_known {
                let fact = serde_json::json!({ "device": STAFF, "event": "packed", "pizza": incident["pizza"] });
                self.0.extend(serde_json::from_value(fact).ok());
            }
        }
    }

    pub(crate) fn facts(&self) -> &[DeviceFact] {
        &self.0
    }

    fn pizzas(&self, event: &str) -> impl Iterator<Item = (PizzaId, u64)> {
        let named = move |f: &DeviceFact| Some((f.pizza.as_deref()?.parse().ok()?, f.t_ms));
        self.0.iter().filter(move |f| f.event == event).filter_map(named)
    }

    /// Counts how many times each item was packed. The result is keyed by order number and item number. Ignores pizzas that were burnt,
    /// dropped or rejected.
    pub fn delivered(&self) -> BTreeMap<(u64, u16), usize> {
        self.delivered_except(&BTreeSet::new())
    }

    /// Like [`Record::delivered`], but also ignores the pizzas in `binned`. Staff threw those pizzas away by hand, so no device recorded
    /// their removal.
    pub(crate) fn delivered_except(&self, binned: &BTreeSet<PizzaId>) -> BTreeMap<(u64, u16), usize> {
        let unfit = &self.unfit() | binned;
        let mut items: BTreeMap<(u64, u16), usize> = BTreeMap::new();
        for (pizza, _) in self.pizzas("packed") {
            *items.entry((pizza.order, pizza.item)).or_default() += usize::from(!unfit.contains(&pizza));
        }
        items
    }

    /// Returns the pizzas that a device recorded as burnt, dropped or rejected.
    pub fn unfit(&self) -> BTreeSet<PizzaId> {
        self.0.iter().filter(|fact| fact.is_unfit()).filter_map(|fact| fact.pizza.as_deref()?.parse().ok()).collect()
    }

    /// Returns the facts about the pizzas of the order with this number.
    pub(crate) fn list_facts(&self, order: u64) -> Vec<&DeviceFact> {
        self.0.iter().filter(|fact| fact.item().is_some_and(|(number, _)| number == order)).collect()
    }

    /// Counts the pizzas that burnt because they stayed in a hot oven longer than their recipe allows.
    pub fn burnt(&self) -> usize {
        self.pizzas("burnt").map(|(pizza, _)| pizza).collect::<BTreeSet<_>>().len()
    }

    /// Counts the remakes that were started.
    pub fn remade(&self) -> usize {
        let remade = self.pizzas("started").filter(|(pizza, _)| pizza.generation > 0);
        remade.map(|(pizza, _)| pizza).collect::<BTreeSet<_>>().len()
    }

    /// Returns the number of attempts that were started more than once, plus the number of items that were delivered more than once.
    pub fn made_twice(&self) -> usize {
        self.made_twice_except(&BTreeSet::new())
    }

    /// Like [`Record::made_twice`], but the pizzas in `binned` do not count as delivered.
    pub(crate) fn made_twice_except(&self, binned: &BTreeSet<PizzaId>) -> usize {
        let mut starts: BTreeMap<(&str, u32), usize> = BTreeMap::new();
        for fact in self.0.iter().filter(|f| f.event == "started") {
            if let (Some(task), Some(att)) = (&fact.task, fact.att) {
                *starts.entry((task, att)).or_default() += 1;
            }
        }
        let doubled = starts.values().filter(|n| **n > 1).count();
        doubled + self.delivered_except(binned).values().filter(|n| **n > 1).count()
    }

    /// Counts how often a device tried to put something in an occupied place. The simulated world prevents the collision, and the action
    /// fails with the code BLOCKED.
    pub fn collisions(&self) -> usize {
        self.0.iter().filter(|f| f.event == "failed" && f.code.as_deref() == Some("BLOCKED")).count()
    }

    /// Returns the time at which the last pizza was packed.
    pub fn last_packed_ms(&self) -> Option<u64> {
        self.pizzas("packed").map(|(_, at)| at).max()
    }

    /// Returns the failover time, in milliseconds, for each time the leader was killed. A failover is complete as soon as any device
    /// obeys a later tenure, as on the demo's page.
    pub fn failovers_ms(&self, kills: &[u64]) -> Vec<u64> {
        let fences: Vec<&DeviceFact> = self.0.iter().filter(|fact| fact.event == "fenced").collect();
        let first_after = |kill: &u64| {
            let before = fences.iter().filter(|f| f.t_ms <= *kill).filter_map(|f| f.epoch).max().unwrap_or(0);
            let next = fences.iter().filter(|f| f.t_ms > *kill && f.epoch > Some(before));
            next.map(|f| f.t_ms - kill).min()
        };
        kills.iter().filter_map(first_after).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECORD: &str = r#"
        {"t_ms":1,"device":"robot1","event":"fenced","epoch":5}
        {"t_ms":2,"device":"robot1","event":"started","pizza":"1.0.0","task":"1.0.0-prep","att":1}
        {"t_ms":3,"device":"robot2","event":"started","pizza":"1.0.0","task":"1.0.0-prep","att":1}
        {"t_ms":20,"device":"robot1","event":"fenced","epoch":9}
        {"t_ms":30,"device":"robot1","event":"instructed","op":"ack","epoch":9}
        {"t_ms":40,"device":"robot3","event":"packed","pizza":"1.0.0"}
        {"t_ms":41,"device":"camera3","event":"rejected","pizza":"1.0.0"}
        {"t_ms":42,"device":"robot1","event":"started","pizza":"1.0.1","task":"1.0.1-prep","att":1}
        {"t_ms":50,"device":"robot3","event":"packed","pizza":"1.0.1"}
        {"t_ms":60,"device":"oven1","event":"burnt","pizza":"1.1.0"}
        {"t_ms":61,"device":"oven1","event":"bur"#;

    #[test]
    fn only_blocked_failures_count_as_collisions() {
        let fact = |event: &str, code: &str| {
            format!(r#"{{"t_ms":1,"device":"robot1","event":"{event}","pizza":"1.0.0","code":"{code}"}}"#)
        };
        let orderly = [fact("placed", ""), fact("failed", "JAMMED"), fact("refused", "BLOCKED")].join("\n");
        assert_eq!(Record::of(&orderly).collisions(), 0);
        assert_eq!(Record::of(&[orderly, fact("failed", "BLOCKED")].join("\n")).collisions(), 1);
    }

    #[test]
    fn read_more_reads_each_line_once_even_if_it_was_incomplete() {
        let (file, mut record) = (tempfile::NamedTempFile::new().unwrap(), Record::default());
        std::fs::write(&file, RECORD).unwrap();
        let offset = record.read_more(file.path(), 0).unwrap();
        std::fs::write(&file, format!("{RECORD}nt\",\"pizza\":\"1.2.0\"}}\n")).unwrap();
        record.read_more(file.path(), offset).unwrap();
        assert_eq!((record.burnt(), record.pizzas("packed").count()), (2, 2));
    }

    #[test]
    fn record_counts_burnt_remade_and_duplicate_pizzas() {
        let record = Record::of(RECORD);
        assert_eq!(record.made_twice(), 1, "two robots executed the same attempt");
        assert_eq!(record.burnt(), 1);
        assert_eq!(record.remade(), 1);
        assert_eq!(record.delivered(), BTreeMap::from([((1, 0), 1)]), "a rejected pizza is not delivered");
        assert_eq!(record.last_packed_ms(), Some(50));
        assert_eq!(record.failovers_ms(&[10]), vec![10], "the wait for work does not count");
    }
}
