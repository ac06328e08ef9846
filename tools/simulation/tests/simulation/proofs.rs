//! Checks that once the log records an attempt as ended, the attempt is not running and never starts again. The kitchen relies on this when
//! it starts another attempt, remakes a pizza or reuses a lane.

use std::collections::BTreeMap;

use brigade_kitchen::{AttemptId, Event};

/// Attempts that the log records as ended, each with the reason.
#[derive(Default)]
pub struct Proofs(BTreeMap<(String, u32), String>);

impl Proofs {
    /// Records an event emitted by a log entry. `runs` returns whether an attempt is currently running on a device.
    pub fn note(&mut self, event: &Event, runs: impl Fn(&(String, u32)) -> bool) -> Result<(), String> {
        let Event::AttemptEnded { attempt: AttemptId { task, number }, device, outcome } = event else { return Ok(()) };
        let key = (task.to_string(), *number);
        if runs(&key) {
            return Err(format!(
                "{task}#{number} is running on {device}, but has ended according to the log: {outcome}"
            ));
        }
        self.0.insert(key, outcome.clone());
        Ok(())
    }

    /// Checks that an attempt may start on a device.
    pub fn may_start(&self, key: &(String, u32)) -> Result<(), String> {
        let over = self.0.get(key);
        over.map_or(Ok(()), |why| {
            Err(format!("{}#{} started, but the log says that it had already ended: {why}", key.0, key.1))
        })
    }
}
