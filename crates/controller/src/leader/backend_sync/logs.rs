//! Converts the kitchen's events into log lines for the backend. The cursor is part of the replicated state, so the
//! next node in charge continues where this one stopped.

use std::time::Duration;

use serde_json::Value;
use tokio::time::Instant;

use crate::leader::tenure::Shared;
use brigade_kitchen::Event;
use brigade_protocol::exchange::{EXCHANGE_ITEMS_MAX, LogLine};
use brigade_replica::{EventsError, Observed, RaftNode};

/// Log lines travel with outcomes, but not more often than this.
const WITH_OUTCOMES: Duration = Duration::from_secs(2);
/// Without an outcome, log lines wait for at most this long. Each batch costs the backend a transaction.
const ALONE: Duration = Duration::from_secs(60);

/// Tracks when the next batch of log lines should be sent to the backend.
#[derive(Default)]
pub(crate) struct Logs {
    read_at: Option<Instant>,
    /// True if the last batch was so large that more lines are probably waiting.
    is_behind: bool,
}

impl Logs {
    /// Returns the next batch of lines, or an empty list if no batch is due.
    pub(crate) async fn due(&mut self, shared: &Shared, has_outcomes: bool) -> Vec<LogLine> {
        let interval = if has_outcomes || self.is_behind { WITH_OUTCOMES } else { ALONE };
        if self.read_at.is_some_and(|at| at.elapsed() < interval) {
            return Vec::new();
        }
        let lines = lines(&shared.node).await;
        (self.read_at, self.is_behind) = (Some(Instant::now()), lines.len() > EXCHANGE_ITEMS_MAX / 2);
        lines
    }
}

/// Returns the next unacknowledged lines. Lines that have already been evicted from the event ring buffer are skipped. The buffer holds
/// several hours of events.
pub async fn lines(node: &RaftNode) -> Vec<LogLine> {
    let (after, node) = (node.with_kitchen(|k| k.meta().backend.logged), node.clone());
    let read = move || match node.events_after(after, EXCHANGE_ITEMS_MAX) {
        Err(EventsError::Gone { floor }) => node.events_after(floor, EXCHANGE_ITEMS_MAX),
        other => other,
    };
    let observed = tokio::task::spawn_blocking(read).await.unwrap_or_else(|_| Ok(Vec::new()));
    let mut lines = Vec::new();
    for entry in observed.unwrap_or_default() {
        let more = lines_of(&entry);
        // Never split an entry's lines across batches, because the cursor is a log index and can't point into the middle of an entry.
        if !lines.is_empty() && lines.len() + more.len() > EXCHANGE_ITEMS_MAX {
            break;
        }
        lines.extend(more);
    }
    lines
}

/// Returns the lines of one entry.
pub(crate) fn lines_of(entry: &Observed) -> Vec<LogLine> {
    entry.events.iter().map(|event| line(entry, event)).collect()
}

/// Converts an event to a log line with the event's name, order and device. The remaining fields are formatted as `name value` pairs.
fn line(entry: &Observed, event: &Event) -> LogLine {
    let mut line = LogLine { index: entry.index, wall: entry.wall, ..LogLine::default() };
    let Ok(Value::Object(fields)) = serde_json::to_value(event.render()) else { return line };
    let mut rest = Vec::new();
    for (name, value) in fields {
        let text = value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
        match name.as_str() {
            "event" => line.event = text,
            "order" => line.order = Some(text),
            "device" => line.device = Some(text),
            _ if value.is_null() => {}
            _ => rest.push(format!("{name} {text}")),
        }
    }
    line.text = rest.join(", ");
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_line_for_device_event_contains_device_id() {
        let event = Event::DeviceChanged {
            device: "b1".parse().unwrap(),
            state: "LOST".to_owned(),
            why: "silent for 5 s".to_owned(),
        };
        let entry = Observed { index: 7, at: 1, wall: 9, events: vec![event.clone()] };
        let line = line(&entry, &event);
        assert_eq!((line.event.as_str(), line.device.as_deref()), ("device_changed", Some("b1")));
        assert_eq!(line.text, "state LOST, why silent for 5 s");
    }
}
