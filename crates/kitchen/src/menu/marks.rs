//! Sold-out marks that are set manually. Expiry is based on the wall-clock time in log entries, because kitchen time stops while all
//! replicas are switched off.

use serde::{Deserialize, Serialize};

use super::Article;
use crate::{Event, Kitchen, Millis, Refusal};

/// Maximum duration of a temporary mark (one year).
const MARK_MS_MAX: Millis = 366 * 86_400_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// Expiry time in milliseconds since 1970. None if the mark must be removed manually.
    pub until_wall: Option<u64>,
}

impl Mark {
    pub(super) fn holds_at(self, wall: u64) -> bool {
        self.until_wall.is_none_or(|until| wall < until)
    }
}

impl Kitchen {
    pub fn marks(&self) -> impl Iterator<Item = (&Article, &Mark)> {
        self.marks.iter()
    }

    /// Sets a sold-out mark. Returns true if the mark is new or has changed.
    pub(super) fn mark_sold_out(&mut self, article: &Article, mark: Mark) -> Result<bool, Refusal> {
        if mark.until_wall.is_some_and(|until| !(1..=MARK_MS_MAX).contains(&until.saturating_sub(self.meta.wall))) {
            let what = "until is in the past or more than a year ahead: correct it, or leave it out".to_owned();
            return Err(Refusal::Invalid { what });
        }
        let is_changed = self.marks.get(article) != Some(&mark);
        self.marks.insert(article.clone(), mark);
        Ok(is_changed)
    }

    /// Removes expired marks, and sets a timer for the next expiry.
    pub(crate) fn expire_marks(&mut self) {
        let wall = self.meta.wall;
        let ended: Vec<_> = self.marks().filter(|(_, mark)| !mark.holds_at(wall)).map(|(a, _)| a.clone()).collect();
        for article in ended {
            self.marks.remove(&article);
            self.event(Event::MenuChanged { article: article.to_string(), change: "available".to_owned() });
        }
        if let Some(next) = self.marks.values().filter_map(|mark| mark.until_wall).min() {
            self.replan_in(next - wall);
        }
    }
}
