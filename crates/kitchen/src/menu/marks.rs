//! Sold-out marks that are set manually. Expiry is based on the wall-clock time in log entries, because kitchen time stops while all
//! replicas are switched off.

use serde::{Deserialize, Serialize};

use super::Article;
use crate::Millis;
use crate::message::{Denial, Violation};
use crate::state::table::{Table, owns_rows};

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

/// The articles that staff have marked as sold out.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Marks {
    rows: Table<Article, Mark>,
}

owns_rows!(Marks, Article, Mark);

impl Marks {
    /// Sets a mark at wall-clock time `wall`. Returns true if the mark is new or has changed.
    pub(super) fn set(&mut self, article: &Article, mark: Mark, wall: u64) -> Result<bool, Denial> {
        if mark.until_wall.is_some_and(|until| !(1..=MARK_MS_MAX).contains(&until.saturating_sub(wall))) {
            return Err(Violation::MarkExpiry.into());
        }
        let is_changed = self.rows.get(article) != Some(&mark);
        self.rows.insert(article.clone(), mark);
        Ok(is_changed)
    }

    /// Removes a mark. Returns true if there was one.
    pub(super) fn remove(&mut self, article: &Article) -> bool {
        self.rows.remove(article).is_some()
    }

    /// Removes the marks that have expired at wall-clock time `wall`, and returns their articles.
    pub(super) fn expire(&mut self, wall: u64) -> Vec<Article> {
        let ended: Vec<_> = self.iter().filter(|(_, mark)| !mark.holds_at(wall)).map(|(a, _)| a.clone()).collect();
        for article in &ended {
            self.rows.remove(article);
        }
        ended
    }

    /// Returns the wall-clock time at which the next mark expires.
    pub(super) fn next_expiry(&self) -> Option<u64> {
        self.values().filter_map(|mark| mark.until_wall).min()
    }
}
