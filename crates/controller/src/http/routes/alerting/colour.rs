//! Decides which colour of the headline the owner must know. This module does no I/O.

use brigade_web::webhook::Damper;
use brigade_web::webhook::alerts::{ALERTS, Alert};

use crate::headline::Level;

/// How long the headline must be red before anyone is told, in milliseconds. A failover takes less.
const ALARM_MS: u64 = 15_000;
/// The same for amber. A node's restart takes less.
const WARNING_MS: u64 = 30_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Colour {
    Green,
    Amber,
    Red,
}

impl Colour {
    pub fn announce(self, kitchen: &str, text: &str) -> Alert {
        match self {
            Self::Green => Alert::new("kitchen.ok", kitchen, text).reporting(ALERTS, ""),
            Self::Amber => Alert::new("kitchen.warning", kitchen, text),
            Self::Red => Alert::new("kitchen.alarm", kitchen, text),
        }
    }
}

/// Every node follows the headline, so that a new leader need not wait before it sends.
#[derive(Default)]
pub(super) struct Watch {
    warning: Damper,
    alarm: Damper,
    began_at: Option<u64>,
    /// The colour that has lasted, with the headline's latest text of that colour.
    lasting: Option<(Colour, String)>,
}

impl Watch {
    /// Returns the colour and the text to report. Returns None while a worse colour may be about to last, and after a start.
    pub fn observe(&mut self, level: Level, text: &str, now_ms: u64) -> Option<(Colour, &str)> {
        let seen = match level {
            Level::Ok => Colour::Green,
            Level::Warning => Colour::Amber,
            Level::Alarm => Colour::Red,
        };
        let is_amber = self.warning.observe(seen >= Colour::Amber, WARNING_MS, now_ms);
        let colour = match self.alarm.observe(seen == Colour::Red, ALARM_MS, now_ms) {
            true => Colour::Red,
            false if is_amber => Colour::Amber,
            false => Colour::Green,
        };
        let has_watched = now_ms >= *self.began_at.get_or_insert(now_ms) + WARNING_MS;
        if colour == seen && (has_watched || colour == Colour::Red) {
            self.lasting = Some((colour, text.to_owned()));
        }
        self.lasting.as_ref().filter(|(lasting, _)| *lasting >= seen).map(|(colour, text)| (*colour, text.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns each change of the colour to report, with its second.
    fn list_changes(level_at: impl Fn(u64) -> Level) -> Vec<(u64, Option<Colour>)> {
        let mut watch = Watch::default();
        let observe = |second| (second, watch.observe(level_at(second), "", second * 1_000).map(|(colour, _)| colour));
        let mut changes: Vec<_> = (0..600).map(observe).collect();
        changes.dedup_by_key(|(_, colour)| *colour);
        changes
    }

    #[test]
    fn green_is_never_reported_at_a_start_or_during_a_fault() {
        let changes = list_changes(|second| if (100..200).contains(&second) { Level::Alarm } else { Level::Ok });
        let (green, red) = (Some(Colour::Green), Some(Colour::Red));
        assert_eq!(changes, [(0, None), (30, green), (100, None), (114, red), (229, green)]);
    }

    #[test]
    fn node_that_starts_during_a_fault_reports_only_that() {
        assert_eq!(
            list_changes(|second| if second < 2 { Level::Ok } else { Level::Alarm }),
            [(0, None), (16, Some(Colour::Red))]
        );
    }
}
