//! The main backend, with an in-memory database. It uses the real decision logic: `Standing::decide`, `Watch` and `choose_kitchen`.
//!
//! A second kitchen, which never fails, competes for orders. No order may ever be started in both kitchens. The `fleet` module simulates
//! the connection between the backend and the simulated kitchen.

use std::collections::{BTreeMap, BTreeSet};

use brigade_backend::kitchens::watch::Watch;
use brigade_backend::orders::order::{Input, Standing, Verdict};
use brigade_backend::orders::routing::{Candidate, KitchenState, Wanted, choose_kitchen};
use brigade_kitchen::Millis;
use brigade_protocol::Id;
use brigade_protocol::exchange::{
    Assignment, Cancellation, ExchangeAnswer, ExchangeRequest, Held, News, Progress, QuoteMs, Report,
};

use crate::clock::Clock;

/// Duration of the assignment lease, and its safety margin. Both the kitchen and the backend apply the margin.
pub const LEASE_MS: Millis = 60_000;
pub const MARGIN_MS: Millis = 5_000;
/// A kitchen that is silent for this long gets no new orders.
const UNREACHABLE_MS: Millis = 25_000;

/// An order in the database.
pub struct Row {
    pub items: Vec<Id>,
    pub standing: Standing,
}

/// The backend's database and the in-memory state of one running instance.
pub struct Backend {
    pub orders: BTreeMap<Id, Row>,
    /// Orders that the second kitchen has started.
    pub started_elsewhere: BTreeSet<Id>,
    pub clock: Clock,
    cursor: u64,
    pub beat: u64,
    report: Report,
    heard_at: Millis,
    pub watch: Watch,
    pub cut_until: Millis,
}

pub fn here() -> Id {
    "here".parse().expect("a valid ID")
}

pub fn there() -> Id {
    "there".parse().expect("a valid ID")
}

impl Backend {
    pub fn new(clock: Clock) -> Self {
        Self {
            orders: BTreeMap::new(),
            started_elsewhere: BTreeSet::new(),
            clock,
            cursor: 0,
            beat: 0,
            report: Report::default(),
            heard_at: 0,
            watch: Watch::default(),
            cut_until: 0,
        }
    }

    /// Applies an input to an order. Returns true if the order changed.
    pub fn decide(&mut self, order: &Id, input: &Input) -> bool {
        let Some(row) = self.orders.get_mut(order) else { return false };
        match row.standing.decide(input) {
            Verdict::Change(standing) => row.standing = standing,
            Verdict::Unchanged(_) => return false,
        }
        true
    }

    /// Applies the outcomes that the kitchen has sent. Fails if there is a gap in their sequence numbers.
    fn absorb(&mut self, request: &ExchangeRequest) -> Result<(), String> {
        let known = self.cursor;
        for outcome in request.outcomes.iter().filter(|o| o.number > known) {
            if outcome.number != self.cursor + 1 {
                return Err(format!("outcome {} came after {}: some are missing", outcome.number, self.cursor));
            }
            self.cursor = outcome.number;
            if let News::Order { order, assignment, status, .. } = &outcome.news {
                let began = matches!(status, Progress::InProgress | Progress::Ready | Progress::Collected);
                if began && self.started_elsewhere.contains(order) {
                    return Err(format!("{order} was started in the other kitchen, but is {} here", status.as_str()));
                }
                self.decide(order, &Input::News(here(), *assignment, *status));
            }
        }
        if let Some(report) = &request.report {
            self.report = report.clone();
        }
        Ok(())
    }

    pub fn answer(&mut self, request: &ExchangeRequest, now: Millis) -> Result<ExchangeAnswer, String> {
        // First, record that the kitchen has made contact. Otherwise, the backend could treat the kitchen's lease as expired while this
        // response is renewing it.
        self.beat += 1;
        self.heard_at = self.clock.at(now);
        self.absorb(request)?;
        let owns = |id: &Id, number: u64| self.orders.get(id).is_some_and(|o| o.standing.is_owned_by(&here(), number));
        let spoken = request.outcomes.iter().filter_map(|o| match &o.news {
            News::Order { order, assignment, .. } => Some(Held { order: order.clone(), assignment: *assignment }),
            News::Kitchen { .. } | News::Escalation { .. } => None,
        });
        let mentioned: BTreeSet<Held> = request.held.iter().cloned().chain(spoken).collect();
        let own = self.orders.iter().filter(|(_, row)| row.standing.owner() == Some(&here()));
        let held = |id: &Id, n: u64| request.held.iter().any(|h| h.order == *id && h.assignment == n);
        let assignments =
            own.clone().filter(|(id, row)| !held(id, row.standing.assignment)).map(|(order, row)| Assignment {
                order: order.clone(),
                assignment: row.standing.assignment,
                items: row.items.iter().map(|id| id.as_str().parse().expect("a valid ID")).collect(),
                note: String::new(),
                priority: 0,
                promise_ms: 1_800_000,
                ticket: Default::default(),
                ready_wall: None,
                late_ms: None,
                is_restored: false,
                sale: Default::default(),
                receipt: String::new(),
            });
        let cancellations =
            own.clone().filter(|(_, row)| row.standing.cancel_requested).map(|(order, row)| Cancellation {
                order: order.clone(),
                assignment: row.standing.assignment,
                reason: "changed my mind".to_owned(),
            });
        Ok(ExchangeAnswer {
            v: 1,
            as_of: request.as_of,
            lease_ms: LEASE_MS,
            acknowledged: self.cursor,
            assignments: assignments.collect(),
            cancellations: cancellations.collect(),
            revoked: mentioned.into_iter().filter(|h| !owns(&h.order, h.assignment)).collect(),
            ..ExchangeAnswer::default()
        })
    }

    /// Uses the real routing code to choose a kitchen for an order. The second kitchen always quotes 15 minutes.
    pub fn choose(&self, items: &[Id], returned_by: Option<&Id>, now: Millis) -> Option<Id> {
        let quote = QuoteMs { p50_ms: 800_000, p95_ms: 900_000 };
        let quotes = items.iter().map(|item| (item.clone(), quote)).collect();
        let steady = Report { quotes, limit_milli_per_hour: Some(60_000), ..Report::default() };
        let is_silent = self.clock.at(now) > self.heard_at + UNREACHABLE_MS;
        let state = match self.report.state.as_str() {
            _ if is_silent => KitchenState::Unreachable,
            "NORMAL" => KitchenState::Normal,
            "DEGRADED" => KitchenState::Degraded,
            "DRAINING" => KitchenState::Draining,
            "" => KitchenState::Unknown,
            _ => KitchenState::OutOfOrder,
        };
        let (own, other) = (here(), there());
        let candidate =
            |id, state, report| Candidate { id, state, report, unreported_pizzas: 0, recent_pizzas: 0, travel_ms: 0 };
        let candidates = [candidate(&own, state, &self.report), candidate(&other, KitchenState::Normal, &steady)];
        let items = &items.iter().map(|id| id.as_str().parse().expect("a valid ID")).collect::<Vec<_>>();
        let wanted = Wanted { items, note: "", due_wall: None, promise_ms: 1_800_000, late_ms_max: None, returned_by };
        choose_kitchen(&wanted, &candidates).ok().map(|choice| choice.kitchen)
    }
}
