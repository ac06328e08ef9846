//! Sequential specification of an order, modelled as a small state machine. The kitchen can advance an order between calls, so the model's
//! state is only a lower bound. The real order may be in any later state that it can reach without a client call.

use std::collections::BTreeSet;

use crate::{Answer, Ask};

/// Last observed status of an order. The kitchen may have moved the order to a later status since then.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Status {
    Accepted,
    InProgress,
    Ready,
    Collected,
    Cancelled,
    Failed,
    Returned,
}

impl Status {
    fn parse(word: &str) -> Option<Self> {
        Some(match word {
            "ACCEPTED" => Self::Accepted,
            "IN_PROGRESS" => Self::InProgress,
            "READY" => Self::Ready,
            "COLLECTED" => Self::Collected,
            "CANCELLED" => Self::Cancelled,
            "FAILED" => Self::Failed,
            "RETURNED" => Self::Returned,
            _ => return None,
        })
    }

    /// Returns true if the kitchen can move an order from this status to `to` without a client call. The kitchen only moves orders forward,
    /// and never out of a final status.
    fn may_become(self, to: Self) -> bool {
        let by_itself = match self {
            Self::Accepted => [Self::InProgress, Self::Ready, Self::Failed, Self::Returned].as_slice(),
            Self::InProgress => [Self::Ready, Self::Failed, Self::Returned].as_slice(),
            Self::Ready | Self::Collected | Self::Cancelled | Self::Failed | Self::Returned => &[],
        };
        self == to || by_itself.contains(&to)
    }

    fn is_open(self) -> bool {
        matches!(self, Self::Accepted | Self::InProgress)
    }
}

/// The state of an order. Item lists are kept sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Order {
    /// None before the order is placed.
    status: Option<Status>,
    placed_items: Vec<String>,
    items: Vec<String>,
    cancelled_pizzas: BTreeSet<String>,
    /// True if the order was cancelled before it was placed.
    is_cancelled_early: bool,
}

impl Order {
    /// Returns the order's state after the call, or None if `answer` is impossible in the current state.
    pub(super) fn after(&self, ask: &Ask, answer: Option<&Answer>) -> Option<Self> {
        match answer {
            None | Some(Answer::Unknown { .. }) => Some(self.changed_by(ask)),
            Some(Answer::NotApplied { .. }) => Some(self.clone()),
            Some(Answer::Placed { created, .. }) => self.placed(ask, *created),
            Some(Answer::Shown { status, items, .. }) => {
                let has_items = items.is_empty() || self.items == sort(items.iter().map(|(_, recipe)| recipe));
                self.with_observed_status(Status::parse(status)?).filter(|_| has_items)
            }
            Some(Answer::Done) => self.done(ask),
            Some(Answer::Refused { problem, status }) => self.refused(ask, problem, status.as_deref()),
        }
    }

    fn with(&self, status: Status) -> Self {
        Self { status: Some(status), ..self.clone() }
    }

    /// Applies `ask` and returns the updated order.
    fn changed_by(&self, ask: &Ask) -> Self {
        match (ask, self.status) {
            (Ask::Place { items, .. }, None) => {
                let status = if self.is_cancelled_early { Status::Cancelled } else { Status::Accepted };
                Self { placed_items: sort(items), items: sort(items), ..self.with(status) }
            }
            (Ask::Cancel { .. }, None) => Self { is_cancelled_early: true, ..self.clone() },
            _ => self.done(ask).unwrap_or_else(|| self.clone()),
        }
    }

    fn is_retry(&self, items: &[String]) -> bool {
        [&self.placed_items, &self.items].contains(&&sort(items))
    }

    fn placed(&self, ask: &Ask, created: bool) -> Option<Self> {
        let Ask::Place { items, .. } = ask else { return None };
        match self.status {
            None => created.then(|| self.changed_by(ask)),
            Some(_) => (!created && self.is_retry(items)).then(|| self.clone()),
        }
    }

    fn with_observed_status(&self, status: Status) -> Option<Self> {
        self.status?.may_become(status).then(|| self.with(status))
    }

    fn done(&self, ask: &Ask) -> Option<Self> {
        let status = self.status?;
        let may_be_made = status.may_become(Status::Ready) || status == Status::Collected;
        match ask {
            Ask::Cancel { .. } => {
                (status.is_open() || status == Status::Cancelled).then(|| self.with(Status::Cancelled))
            }
            Ask::Collect { .. } => may_be_made.then(|| self.with(Status::Collected)),
            Ask::UndoCollection { .. } => may_be_made.then(|| self.with(Status::Ready)),
            Ask::Change { items, .. } => {
                (status.is_open() || self.items == sort(items)).then(|| Self { items: sort(items), ..self.clone() })
            }
            Ask::CancelPizza { pizza, .. } if status == Status::Cancelled || self.cancelled_pizzas.contains(pizza) => {
                Some(self.clone())
            }
            Ask::CancelPizza { pizza, recipe, .. } => self.without(pizza, recipe).filter(|_| status.is_open()),
            Ask::Place { .. } | Ask::Show { .. } | Ask::Menu { .. } => None,
        }
    }

    fn without(&self, pizza: &str, recipe: &str) -> Option<Self> {
        let mut order = self.clone();
        order.items.remove(self.items.iter().position(|item| item == recipe)?);
        order.cancelled_pizzas.insert(pizza.to_owned());
        Some(if order.items.is_empty() { self.with(Status::Cancelled) } else { order })
    }

    fn refused(&self, ask: &Ask, problem: &str, status: Option<&str>) -> Option<Self> {
        let seen_if = |is_reason: fn(Status) -> bool| {
            self.with_observed_status(Status::parse(status?).filter(|is| is_reason(*is))?)
        };
        match (problem, ask) {
            ("unknown-order", Ask::Cancel { .. }) => self.status.is_none().then(|| self.changed_by(ask)),
            ("unknown-order", _) => self.status.is_none().then(|| self.clone()),
            ("idempotency-key-reused", Ask::Place { items, .. }) => {
                (self.status.is_some() && !self.is_retry(items)).then(|| self.clone())
            }
            ("order-ended", Ask::Place { .. }) => seen_if(|is| !is.is_open()),
            ("point-of-no-return", Ask::Cancel { .. }) | ("order-state", Ask::CancelPizza { .. }) => {
                seen_if(|is| !is.is_open() && is != Status::Cancelled)
            }
            ("not-ready", Ask::Collect { .. }) => seen_if(|is| !matches!(is, Status::Ready | Status::Collected)),
            ("order-state", Ask::Change { .. }) => seen_if(|is| is != Status::Accepted),
            ("order-state", Ask::UndoCollection { .. }) => seen_if(|is| is != Status::Ready),
            ("idempotency-key-reused" | "order-ended" | "point-of-no-return" | "not-ready" | "order-state", _) => None,
            // The kitchen is draining or full, or a recipe is unknown. Such a refusal reveals nothing about the order.
            _ => Some(self.clone()),
        }
    }
}

fn sort<'a>(items: impl IntoIterator<Item = &'a String>) -> Vec<String> {
    let mut items: Vec<String> = items.into_iter().cloned().collect();
    items.sort();
    items
}
