//! An entry of a timeline while it is being built.

use std::ops::Range;

use brigade_api::kitchen::timeline::TimelineEntry;
use brigade_api::{Message, rfc3339};

use crate::spans::measure;

pub(super) struct Entry {
    pub wall: u64,
    pub view: TimelineEntry,
}

impl Entry {
    pub(crate) fn new(kind: &str, wall: u64, message: Message) -> Self {
        Self { wall, view: build!(TimelineEntry { kind: kind.to_owned(), at: rfc3339(wall), messages: vec![message] }) }
    }

    pub(crate) fn during(kind: &str, span: Range<u64>, message: Message) -> Self {
        let mut entry = Self::new(kind, span.start, message);
        entry.view.duration_ms = Some(measure(&span));
        entry
    }

    /// Adds the result.
    pub(crate) fn ending(mut self, result: Option<Message>) -> Self {
        self.view.messages.extend(result);
        self
    }

    pub(crate) fn by(mut self, device: Option<String>) -> Self {
        self.view.device = device;
        self
    }

    pub(crate) fn quoting(mut self, words: Option<String>) -> Self {
        self.view.words = words.filter(|words| !words.is_empty());
        self
    }

    pub(crate) fn failing(mut self, is_failure: bool) -> Self {
        self.view.is_failure = is_failure;
        self
    }

    pub(crate) fn finish(mut self) -> TimelineEntry {
        self.view.text = self.view.messages.iter().map(Message::to_english).collect::<Vec<_>>().join(": ");
        self.view
    }
}
