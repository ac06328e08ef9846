//! This instance's memory of each kitchen's last exchanges, so that most of the next ones need no database.
//!
//! An exchange that is answered from memory acknowledges nothing new, and grants only the rest of the last stored lease. Losing a session,
//! or keeping an outdated one, can therefore delay an order, but never let two kitchens start it.

use std::collections::{BTreeSet, HashMap};

use parking_lot::Mutex;

use brigade_protocol::exchange::{ExchangeAnswer, Held};
use brigade_protocol::guests::OrderAllergy;
use brigade_protocol::recall::Recall;
use brigade_protocol::{Id, Millis};

use crate::signals::Subscription;

/// Minimum time before the same instructions are sent again, in milliseconds. A kitchen needs time to act on them.
const RESEND_MS: Millis = 1_000;

/// How long a request from head office may wait for its kitchen, in milliseconds.
pub(crate) const REQUEST_LIFE_MS: Millis = 10_000;

#[derive(Default)]
pub(crate) struct Sessions(Mutex<HashMap<Id, Session>>);

#[derive(Default)]
struct Session {
    grant: Option<Grant>,
    open: Option<OpenOrders>,
    /// The last instructions, and when they were sent.
    sent: Option<(Content, Millis)>,
    /// When the kitchen's report was last stored.
    report_stored_ms: Millis,
    /// Until this time, a request from head office may be waiting in the database.
    requests_until_ms: Millis,
    /// Keeps the kitchen's signal, and thereby its count, alive between requests.
    _signal: Option<Subscription>,
}

/// The last stored exchange.
#[derive(Clone, Debug)]
pub(crate) struct Grant {
    /// This instance's clock before the transaction began.
    pub since_ms: Millis,
    pub beat: u64,
    pub series: Id,
    /// The allergies that the kitchen reported in it.
    pub allergies: Vec<OrderAllergy>,
}

/// The kitchen's open orders, as last read.
pub(crate) struct OpenOrders {
    /// The count of the kitchen's signal before the read. If it has changed, the orders may have changed too.
    pub signals: u64,
    /// Sorted.
    pub held: Vec<Held>,
    /// True if a cancellation or an edit may be waiting for the kitchen.
    pub has_requests: bool,
}

/// The instructions in a response.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Content {
    assigned: BTreeSet<Held>,
    revoked: BTreeSet<Held>,
    cancelled: BTreeSet<Held>,
    changed: BTreeSet<(Id, u64)>,
    configuration: u64,
    recall: Option<Recall>,
    requests: BTreeSet<Id>,
}

impl Content {
    pub(crate) fn of(answer: &ExchangeAnswer) -> Self {
        let held = |order: &Id, assignment| Held { order: order.clone(), assignment };
        Self {
            assigned: answer.assignments.iter().map(|a| held(&a.order, a.assignment)).collect(),
            revoked: answer.revoked.iter().cloned().collect(),
            cancelled: answer.cancellations.iter().map(|c| held(&c.order, c.assignment)).collect(),
            changed: answer.changes.iter().map(|c| (c.order.clone(), c.number)).collect(),
            configuration: answer.configuration.as_ref().map_or(0, |c| c.version),
            recall: answer.recall,
            requests: answer.requests.iter().map(|request| request.id.clone()).collect(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl Sessions {
    /// Returns the last stored exchange, unless the kitchen holds an order that the database has to be asked about.
    pub(crate) fn find_grant(&self, kitchen: &Id, held: &[Held]) -> Option<Grant> {
        let sessions = self.0.lock();
        let session = sessions.get(kitchen)?;
        let open = &session.open.as_ref()?.held;
        session.grant.clone().filter(|_| held.iter().all(|one| open.binary_search(one).is_ok()))
    }

    /// Returns true if the kitchen certainly has all its orders, and nothing to do about them.
    pub(crate) fn is_quiet(&self, kitchen: &Id, held: &[Held], signals: u64) -> bool {
        let sessions = self.0.lock();
        sessions.get(kitchen).and_then(|session| session.open.as_ref()).is_some_and(|open| {
            open.signals == signals && !open.has_requests && open.held.iter().all(|one| held.contains(one))
        })
    }

    /// Returns true if this instance serves the kitchen, and its last answer had no instructions.
    pub(crate) fn is_idle(&self, kitchen: &Id) -> bool {
        self.0.lock().get(kitchen).is_some_and(|session| session.grant.is_some() && session.sent.is_none())
    }

    pub(crate) fn note_grant(&self, kitchen: &Id, grant: Grant, signal: &Subscription) {
        self.update(kitchen, |session| {
            session._signal.get_or_insert_with(|| signal.clone());
            if session.grant.as_ref().is_none_or(|old| old.beat < grant.beat) {
                session.grant = Some(grant);
            }
        });
    }

    pub(crate) fn note_request(&self, kitchen: &Id, now_ms: Millis) {
        self.update(kitchen, |session| session.requests_until_ms = now_ms + REQUEST_LIFE_MS);
    }

    pub(crate) fn may_have_requests(&self, kitchen: &Id, now_ms: Millis) -> bool {
        self.0.lock().get(kitchen).is_some_and(|session| now_ms < session.requests_until_ms)
    }

    pub(crate) fn note_open(&self, kitchen: &Id, open: OpenOrders) {
        self.update(kitchen, |session| session.open = Some(open));
    }

    /// Makes the next answer read the kitchen's open orders again.
    pub(crate) fn doubt_open(&self, kitchen: &Id) {
        self.update(kitchen, |session| session.open.iter_mut().for_each(|open| open.has_requests = true));
    }

    /// Returns true, and starts the interval again, if the report was last stored more than `interval_ms` ago.
    pub(crate) fn take_report_turn(&self, kitchen: &Id, interval_ms: Millis, now_ms: Millis) -> bool {
        self.update(kitchen, |session| {
            let is_due = now_ms.saturating_sub(session.report_stored_ms) > interval_ms;
            session.report_stored_ms = if is_due { now_ms } else { session.report_stored_ms };
            is_due
        })
    }

    /// Returns the exchange counter of the last stored exchange.
    pub(crate) fn find_beat(&self, kitchen: &Id) -> Option<u64> {
        Some(self.0.lock().get(kitchen)?.grant.as_ref()?.beat)
    }

    /// Returns how long to wait before sending these instructions. This is 0 unless the same ones have just been sent.
    pub(crate) fn compute_resend_delay_ms(&self, kitchen: &Id, content: &Content, now_ms: Millis) -> Millis {
        let sessions = self.0.lock();
        let same = sessions.get(kitchen).and_then(|session| session.sent.as_ref()).filter(|(sent, _)| sent == content);
        same.map_or(0, |(_, at_ms)| (at_ms + RESEND_MS).saturating_sub(now_ms))
    }

    pub(crate) fn note_sent(&self, kitchen: &Id, content: Content, now_ms: Millis) {
        self.update(kitchen, |session| session.sent = (!content.is_empty()).then_some((content, now_ms)));
    }

    /// Makes the kitchen's next exchange a stored one.
    pub(crate) fn end(&self, kitchen: &Id) {
        if let Some(session) = self.0.lock().get_mut(kitchen) {
            (session.grant, session.open) = (None, None);
        }
    }

    pub(crate) fn end_all(&self) {
        self.0.lock().clear();
    }

    fn update<T>(&self, kitchen: &Id, change: impl FnOnce(&mut Session) -> T) -> T {
        let mut sessions = self.0.lock();
        match sessions.get_mut(kitchen) {
            Some(session) => change(session),
            None => change(sessions.entry(kitchen.clone()).or_default()),
        }
    }
}
