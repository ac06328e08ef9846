//! Selects the events that a stream or poll has asked for.

use brigade_api::rfc3339;
use brigade_kitchen::{DeviceId, OrderId};

use crate::http::problems::{Kind, Problem};
use crate::http::state::recent::Line;
use crate::http::views::event::{EntryView, EventView};
use crate::http::views::words::EventWord;

pub(crate) struct Filter {
    /// Kinds of event. An empty list selects all kinds.
    kinds: Vec<&'static str>,
    order: Option<String>,
    /// The start of the IDs of an order's pizzas and attempts.
    steps: Option<String>,
    device: Option<String>,
    /// These times have the same format as those of the entries, so they can be compared as text.
    from: Option<String>,
    to: Option<String>,
}

impl Filter {
    /// Creates a filter. An unknown event kind is an error, because it would never match and the caller would wait forever.
    pub(crate) fn new(kinds: Option<&str>, order: Option<&OrderId>) -> Result<Self, Problem> {
        let find = |kind: &str| {
            let unknown = || Problem::new(Kind::BadQuery, format!("unknown event: use {}", EventWord::ALL.join(", ")));
            EventWord::ALL.iter().copied().find(|known| *known == kind).ok_or_else(unknown)
        };
        let kinds = kinds.into_iter().flat_map(|kinds| kinds.split(',')).map(find).collect::<Result<_, _>>()?;
        Ok(Self { kinds, order: order.map(ToString::to_string), steps: None, device: None, from: None, to: None })
    }

    /// Also selects the steps of the order with this number. Their events don't name the order.
    pub(crate) fn with_steps(self, order_number: Option<u64>) -> Self {
        Self { steps: order_number.map(|number| format!("{number}.")), ..self }
    }

    pub(crate) fn of_device(self, device: Option<&DeviceId>) -> Self {
        Self { device: device.map(ToString::to_string), ..self }
    }

    pub(crate) fn within(self, (from, to): (Option<u64>, Option<u64>)) -> Self {
        Self { from: from.map(rfc3339), to: to.map(rfc3339), ..self }
    }

    /// Returns the entry with only the matching events, or None if no event matches.
    pub(crate) fn apply(&self, line: Line) -> Option<Line> {
        let at = &line.entry.at;
        if self.from.as_ref().is_some_and(|from| at < from) || self.to.as_ref().is_some_and(|to| at >= to) {
            return None;
        }
        if line.entry.events.iter().all(|event| self.selects(event)) {
            return Some(line);
        }
        let events: Vec<_> = line.entry.events.iter().filter(|event| self.selects(event)).cloned().collect();
        (!events.is_empty()).then(|| Line::new(EntryView { events, at: line.entry.at.clone(), ..*line.entry }))
    }

    fn selects(&self, event: &EventView) -> bool {
        (self.kinds.is_empty() || self.kinds.contains(&event.event.as_str()))
            && (self.device.is_none() || self.device == event.device)
            && self.concerns_order(event)
    }

    fn concerns_order(&self, event: &EventView) -> bool {
        let step = self.steps.as_ref().zip(event.attempt.as_ref().or(event.pizza.as_ref()));
        (self.order.is_none() && self.steps.is_none())
            || (self.order.is_some() && self.order == event.order)
            || step.is_some_and(|(start, id)| id.starts_with(start))
    }
}
