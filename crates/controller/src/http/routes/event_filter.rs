//! Selects the events that a stream or poll has asked for.

use brigade_kitchen::OrderId;

use crate::http::problems::{Kind, Problem};
use crate::http::state::recent::Line;
use crate::http::views::event::{EntryView, EventView};
use crate::http::views::words::EventWord;

pub struct Filter {
    /// Kinds of event. An empty list selects all kinds.
    kinds: Vec<&'static str>,
    order: Option<String>,
}

impl Filter {
    /// Creates a filter. An unknown event kind is an error, because it would never match and the caller would wait forever.
    pub fn new(kinds: Option<&str>, order: Option<&OrderId>) -> Result<Self, Problem> {
        let find = |kind: &str| {
            let unknown = || Problem::new(Kind::BadQuery, format!("unknown event: use {}", EventWord::ALL.join(", ")));
            EventWord::ALL.iter().copied().find(|known| *known == kind).ok_or_else(unknown)
        };
        let kinds = kinds.into_iter().flat_map(|kinds| kinds.split(',')).map(find).collect::<Result<_, _>>()?;
        Ok(Self { kinds, order: order.map(ToString::to_string) })
    }

    /// Returns the entry with only the matching events, or None if no event matches.
    pub fn apply(&self, line: Line) -> Option<Line> {
        if line.entry.events.iter().all(|event| self.selects(event)) {
            return Some(line);
        }
        let events: Vec<_> = line.entry.events.iter().filter(|event| self.selects(event)).cloned().collect();
        (!events.is_empty()).then(|| Line::new(EntryView { events, at: line.entry.at.clone(), ..*line.entry }))
    }

    fn selects(&self, event: &EventView) -> bool {
        (self.kinds.is_empty() || self.kinds.contains(&event.event))
            && (self.order.is_none() || self.order == event.order)
    }
}
