//! Counts the events of a run, so that a test can verify that the intended faults occurred.

use std::collections::BTreeMap;

use brigade_device::Notice;

/// Number of occurrences of each kind of event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Seen(pub BTreeMap<String, u64>);

impl Seen {
    /// Counts one event.
    pub fn count(&mut self, what: &str) {
        match self.0.get_mut(what) {
            Some(times) => *times += 1,
            None => drop(self.0.insert(what.to_owned(), 1)),
        }
    }

    /// Counts a notice from a device session.
    pub fn notice(&mut self, notice: &Notice) {
        match notice {
            Notice::Instructed { .. } | Notice::Fenced { .. } | Notice::Leased { .. } => {}
            Notice::Refused { result, .. } => self.count(&format!("refused {result:?}")),
            Notice::Expired { .. } => self.count("tasks expired"),
        }
    }

    /// Counts a physical event.
    pub fn physical(&mut self, event: &str, code: Option<&str>) {
        match (event, code) {
            ("failed", Some(code)) => self.count(&format!("failed {code}")),
            ("finished", Some(verdict)) => self.count(&format!("judged {verdict}")),
            ("started" | "finished" | "instructed" | "refused", _) => {}
            (event, _) => self.count(&format!("devices: {event}")),
        }
    }

    pub fn assert_occurred(&self, events: &[&str]) {
        let missing: Vec<_> = events.iter().filter(|event| !self.0.contains_key(**event)).collect();
        assert!(missing.is_empty(), "events that never occurred: {missing:?}; the others: {:#?}", self.0);
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        for (what, times) in &other.0 {
            *self.0.entry(what.clone()).or_default() += times;
        }
    }
}
