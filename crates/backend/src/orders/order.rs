//! The state machine of a backend order, which decides how each input changes the order. All functions are pure and total.
//!
//! Nothing here reads a clock or a database. The store writes the results with a compare-and-set on the row's revision. The simulation runs
//! the same functions. tests/golden/backend_orders.txt lists the result of every input in every state.
//!
//! Invariant: only the kitchen returned by `Standing::owner` may work on an order. Once an order is STARTING, it can move to another
//! kitchen only if its current kitchen returns it.

use std::cmp::Ordering;

use brigade_protocol::Id;
use brigade_protocol::exchange::Progress;

pub use brigade_api::backend::state::State;

/// The fields of an order that the state machine reads and writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Standing {
    pub state: State,
    /// Kitchen that is handling the order, or that completed it. None if the order is waiting, or if the backend cancelled or abandoned it.
    pub kitchen: Option<Id>,
    /// Number of times that the order has been assigned to a kitchen. It also identifies the current assignment.
    pub assignment: u64,
    /// True if the client has asked to cancel the order. The order is not necessarily cancelled, because the kitchen may already have
    /// started it.
    pub cancel_requested: bool,
}

/// An event that may change an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// Assign a waiting order to this kitchen.
    Assign(Id),
    /// Move the order to another kitchen, because the assignment lease has expired (as proven by `Watch`).
    Move {
        /// Kitchen whose lease has expired.
        from: Id,
        /// Kitchen that gets the order.
        to: Id,
    },
    /// A kitchen reports progress on the given assignment.
    News(Id, u64, Progress),
    /// The client cancels the order.
    Cancel,
    /// Abandon a started order whose kitchen is unreachable. Triggered by an operator or by `started_policy`.
    Fail,
    /// Abandon an order that has not started, because no kitchen can serve it.
    GiveUp {
        /// Assignment number at the time of the decision.
        assignment: u64,
        /// Kitchen whose lease has expired. None for a waiting order.
        from: Option<Id>,
    },
}

/// Result of an input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The order changes. Contains the new `Standing`.
    Change(Standing),
    /// The order does not change. Contains the reason.
    Unchanged(Why),
}

/// Why an input changed nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Why {
    /// The order is already in the requested state.
    SameState,
    /// The order is already past the reported state.
    Outdated,
    /// The order is not assigned to this kitchen, or has a different assignment number. The backend's response tells the kitchen that the
    /// order is revoked.
    NotAssigned,
    /// The order is closed.
    Closed,
    /// The order is already assigned to a kitchen.
    NotWaiting,
    /// The order has been started, or is about to be. It can be reassigned only if its kitchen returns it.
    Started,
    /// The order has not been started, so it can't be abandoned.
    NotStarted,
}

impl Why {
    /// Returns the text used in logs and golden files.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::SameState => "already in this state",
            Self::Outdated => "already past this state",
            Self::NotAssigned => "not assigned to this kitchen",
            Self::Closed => "already closed",
            Self::NotWaiting => "already assigned",
            Self::Started => "already started",
            Self::NotStarted => "not started",
        }
    }
}

impl Standing {
    /// Returns the initial `Standing` of a new order: assigned, or waiting if `kitchen` is None.
    pub fn new(kitchen: Option<Id>) -> Self {
        let state = if kitchen.is_some() { State::Assigned } else { State::Waiting };
        Self { state, assignment: u64::from(kitchen.is_some()), kitchen, cancel_requested: false }
    }

    /// Returns the kitchen that may work on the order.
    pub fn owner(&self) -> Option<&Id> {
        if self.state.is_open() { self.kitchen.as_ref() } else { None }
    }

    /// Returns true if this kitchen may work on the order under this assignment.
    pub fn is_owned_by(&self, kitchen: &Id, assignment: u64) -> bool {
        self.owner() == Some(kitchen) && self.assignment == assignment
    }

    pub(crate) fn awaits_hand_out(&self) -> bool {
        self.state.is_open() || self.state == State::Ready
    }

    /// Returns true if this is the order's latest assignment, in any state.
    pub(crate) fn is_assigned_to(&self, kitchen: &Id, assignment: u64) -> bool {
        self.kitchen.as_ref() == Some(kitchen) && self.assignment == assignment
    }

    /// Decides how the input changes the order.
    pub fn decide(&self, input: &Input) -> Verdict {
        match input {
            Input::Assign(to) => self.assign(to),
            Input::Move { from, to } => self.move_away(from, to),
            Input::News(kitchen, assignment, progress) => self.apply_progress(kitchen, *assignment, *progress),
            Input::Cancel => self.cancel(),
            Input::Fail => self.fail(),
            Input::GiveUp { assignment, from } => self.give_up(*assignment, from.as_ref()),
        }
    }

    /// Decides on a kitchen's report that it has opened a READY order again, to replace one of its pizzas.
    pub(crate) fn reopen(&self, kitchen: &Id, assignment: u64) -> Verdict {
        match self.apply_progress(kitchen, assignment, Progress::InProgress) {
            Verdict::Unchanged(Why::Closed) if self.state == State::Ready => self.at(State::InProgress),
            verdict => verdict,
        }
    }

    fn assign(&self, to: &Id) -> Verdict {
        match self.state {
            State::Waiting => self.assign_to(to),
            State::Assigned | State::Accepted | State::Starting | State::InProgress => {
                Verdict::Unchanged(Why::NotWaiting)
            }
            State::Ready | State::Collected | State::Cancelled | State::Failed => Verdict::Unchanged(Why::Closed),
        }
    }

    fn move_away(&self, from: &Id, to: &Id) -> Verdict {
        match self.state {
            State::Assigned | State::Accepted if self.kitchen.as_ref() == Some(from) => self.assign_to(to),
            State::Waiting | State::Assigned | State::Accepted => Verdict::Unchanged(Why::NotAssigned),
            State::Starting | State::InProgress => Verdict::Unchanged(Why::Started),
            State::Ready | State::Collected | State::Cancelled | State::Failed => Verdict::Unchanged(Why::Closed),
        }
    }

    fn apply_progress(&self, kitchen: &Id, assignment: u64, progress: Progress) -> Verdict {
        let theirs = self.kitchen.as_ref() == Some(kitchen) && self.assignment == assignment;
        if !theirs {
            return Verdict::Unchanged(Why::NotAssigned);
        }
        match (self.state, progress) {
            (State::Ready, Progress::Collected) => self.at(State::Collected),
            // Staff have reverted the order from collected to ready. This can't be a stale report, because outcomes always arrive in
            // sequence.
            (State::Collected, Progress::Ready) => self.at(State::Ready),
            (State::Ready, Progress::Ready) | (State::Collected, Progress::Collected) => {
                Verdict::Unchanged(Why::SameState)
            }
            (State::Ready | State::Collected | State::Cancelled | State::Failed, _) => Verdict::Unchanged(Why::Closed),
            _ => state_of(progress).map_or_else(|| self.return_order(), |state| self.advance_to(state)),
        }
    }

    fn advance_to(&self, state: State) -> Verdict {
        match state.cmp(&self.state) {
            Ordering::Less => Verdict::Unchanged(Why::Outdated),
            Ordering::Equal => Verdict::Unchanged(Why::SameState),
            Ordering::Greater => self.at(state),
        }
    }

    fn return_order(&self) -> Verdict {
        // If the client has cancelled the order in the meantime, no other kitchen needs to make it.
        let state = if self.cancel_requested { State::Cancelled } else { State::Waiting };
        Verdict::Change(Self { state, kitchen: None, ..self.clone() })
    }

    fn cancel(&self) -> Verdict {
        match self.state {
            State::Waiting | State::Assigned | State::Accepted => {
                Verdict::Change(Self { state: State::Cancelled, kitchen: None, cancel_requested: true, ..self.clone() })
            }
            State::Starting | State::InProgress if self.cancel_requested => Verdict::Unchanged(Why::SameState),
            State::Starting | State::InProgress => Verdict::Change(Self { cancel_requested: true, ..self.clone() }),
            State::Cancelled => Verdict::Unchanged(Why::SameState),
            State::Ready | State::Collected | State::Failed => Verdict::Unchanged(Why::Closed),
        }
    }

    fn fail(&self) -> Verdict {
        match self.state {
            State::Starting | State::InProgress => {
                Verdict::Change(Self { state: State::Failed, kitchen: None, ..self.clone() })
            }
            State::Waiting | State::Assigned | State::Accepted => Verdict::Unchanged(Why::NotStarted),
            State::Failed => Verdict::Unchanged(Why::SameState),
            State::Ready | State::Collected | State::Cancelled => Verdict::Unchanged(Why::Closed),
        }
    }

    fn give_up(&self, assignment: u64, from: Option<&Id>) -> Verdict {
        match self.state {
            State::Waiting | State::Assigned | State::Accepted
                if (self.assignment, self.kitchen.as_ref()) == (assignment, from) =>
            {
                Verdict::Change(Self { state: State::Failed, kitchen: None, ..self.clone() })
            }
            State::Waiting | State::Assigned | State::Accepted => Verdict::Unchanged(Why::NotAssigned),
            State::Starting | State::InProgress => Verdict::Unchanged(Why::Started),
            State::Ready | State::Collected | State::Cancelled | State::Failed => Verdict::Unchanged(Why::Closed),
        }
    }

    fn assign_to(&self, to: &Id) -> Verdict {
        let (state, kitchen, assignment) = (State::Assigned, Some(to.clone()), self.assignment + 1);
        Verdict::Change(Self { state, kitchen, assignment, cancel_requested: false })
    }

    fn at(&self, state: State) -> Verdict {
        Verdict::Change(Self { state, ..self.clone() })
    }
}

/// Returns the order state that corresponds to a kitchen's progress report, or None if the kitchen returned the order.
pub(super) fn state_of(progress: Progress) -> Option<State> {
    match progress {
        Progress::Accepted => Some(State::Accepted),
        Progress::Starting => Some(State::Starting),
        Progress::InProgress => Some(State::InProgress),
        Progress::Ready => Some(State::Ready),
        Progress::Collected => Some(State::Collected),
        Progress::Cancelled => Some(State::Cancelled),
        Progress::Failed => Some(State::Failed),
        Progress::Returned => None,
    }
}
