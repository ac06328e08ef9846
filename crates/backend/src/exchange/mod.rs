//! Performs the exchange with a kitchen: stores the kitchen's request, waits until there are instructions for the kitchen, and returns the
//! response. This code is used in both pull mode and poll mode.

pub(crate) mod absorb;
pub(crate) mod directory;
pub(crate) mod poll;
pub mod watch;

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use brigade_protocol::exchange::{
    Assignment, Cancellation, Configuration, EXCHANGE_ITEMS_MAX, EXCHANGE_VERSION, ExchangeAnswer, ExchangeRequest,
    Held, Report,
};
use brigade_protocol::offer::Stock;
use brigade_protocol::{Id, Millis};
use brigade_types::hours::Hours;

use super::Backend;
use super::store::{Error, OrderRow};
use crate::exchange::absorb::{Absorbed, absorb};

/// Maximum number of orders that a kitchen may report holding. This is far more than any kitchen can handle.
const HELD_MAX: usize = 10_000;
/// Maximum length of each text field in a log line, in bytes.
const TEXT_MAX: usize = 4_096;
/// Maximum total size of the assignments in a response. A polled kitchen accepts responses of up to 1 MiB. A single order is smaller than
/// 64 KiB, so it always fits.
const ASSIGNMENTS_BYTES_MAX: usize = 512 << 10;
/// Maximum total size of the item changes that one response may contain.
const CHANGES_BYTES_MAX: usize = 256 << 10;
/// Minimum time before the same instructions are sent again, in milliseconds. A kitchen needs time to act on them.
const RESEND_MS: Millis = 1_000;

/// A kitchen ignores a response whose configuration version is further ahead than this, so a new kitchen catches up in steps.
const VERSION_STEP_MAX: u64 = 10_000;

/// Why an exchange failed.
#[derive(Debug, thiserror::Error)]
pub enum ExchangeError {
    /// The kitchen is not registered, or has been retired.
    #[error("no kitchen {0} is registered")]
    Unknown(Id),
    /// The request violates the protocol.
    #[error("{0}")]
    Invalid(String),
    /// A database operation failed.
    #[error(transparent)]
    Store(#[from] Error),
}

/// Whether an exchange may wait until there are instructions for the kitchen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Waiting {
    /// Respond immediately.
    No,
    /// Wait up to this many milliseconds, but never longer than `Options::wait_ms_max`.
    UpTo(Millis),
}

/// The last instructions sent to a kitchen, and when they were sent.
#[derive(Clone, Debug)]
pub(super) struct SentInstructions {
    content: Content,
    at_ms: Millis,
}

/// The instructions in a response.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Content {
    assigned: BTreeSet<Held>,
    revoked: BTreeSet<Held>,
    cancelled: BTreeSet<Held>,
    changed: BTreeSet<(Id, u64)>,
    configuration: u64,
}

impl Backend {
    /// Performs one exchange: stores the request and returns the response.
    pub async fn exchange(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        waiting: Waiting,
    ) -> Result<ExchangeAnswer, ExchangeError> {
        check(request).map_err(ExchangeError::Invalid)?;
        let mut signal = self.signals().subscribe_to_kitchen(kitchen);
        let absorbed = self.absorb(kitchen, request).await?;
        // If there are outcomes or log lines to acknowledge, respond immediately.
        let has_reports = !request.outcomes.is_empty() || !request.logs.is_empty();
        let wait_ms = match waiting {
            Waiting::UpTo(wait_ms) if !has_reports => wait_ms.min(self.options().wait_ms_max()),
            Waiting::UpTo(_) | Waiting::No => 0,
        };
        let until = Instant::now() + Duration::from_millis(wait_ms);
        loop {
            signal.mark_unchanged();
            let answer = self.build_answer(kitchen, request, &absorbed).await?;
            let content = Content::of(&answer);
            let delay_ms = self.resend_delay_ms(kitchen, &content);
            if Instant::now() >= until || self.0.stop.is_cancelled() || (content != Content::default() && delay_ms == 0)
            {
                self.remember(kitchen, content);
                return Ok(answer);
            }
            let again = Instant::now() + Duration::from_millis(delay_ms);
            let until = if delay_ms > 0 { until.min(again) } else { until };
            // It does not matter why the wait ended: the loop reads the database again.
            let _ = self.0.stop.run_until_cancelled(timeout_at(until, signal.changed())).await;
        }
    }

    /// Returns true if there are instructions to send to the kitchen. Returns false if the same instructions were sent less than
    /// `RESEND_MS` ago. `request` is the kitchen's last request.
    pub(super) async fn has_news(&self, kitchen: &Id, request: &ExchangeRequest) -> Result<bool, ExchangeError> {
        let absorbed = self.store().kitchen(kitchen).await?.map(Absorbed::unchanged);
        let absorbed = absorbed.ok_or_else(|| ExchangeError::Unknown(kitchen.clone()))?;
        let content = Content::of(&self.build_answer(kitchen, request, &absorbed).await?);
        Ok(content != Content::default() && self.resend_delay_ms(kitchen, &content) == 0)
    }

    async fn absorb(&self, kitchen: &Id, request: &ExchangeRequest) -> Result<Absorbed, ExchangeError> {
        let (id, copy) = (kitchen.clone(), request.clone());
        let (lease_ms, now) = (self.options().lease_ms, self.now());
        let absorbed = self
            .store()
            .write(move |c| Box::pin(async move { absorb(c, &id, &copy, lease_ms, now.wall).await }))
            .await?;
        let absorbed = absorbed.ok_or_else(|| ExchangeError::Unknown(kitchen.clone()))?;
        let changed = self.cache_kitchen(absorbed.row.clone()).await?;
        absorbed.changed.iter().for_each(|order| self.signals().signal_order(order.as_str()));
        if absorbed.wakes_keeper || changed {
            self.0.keeper.notify_one();
        }
        metrics::counter!("brigade_backend_exchanges_total").increment(1);
        Ok(absorbed)
    }

    /// Builds the response from the current state of the database.
    async fn build_answer(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        absorbed: &Absorbed,
    ) -> Result<ExchangeAnswer, ExchangeError> {
        let own = self.store().orders_of(kitchen).await?;
        let wall = self.now().wall;
        let held: BTreeSet<&Held> = request.held.iter().collect();
        let new = own.iter().filter(|row| !held.contains(&as_held(row)));
        let cancelled = own.iter().filter(|row| row.standing.cancel_requested);
        Ok(ExchangeAnswer {
            v: EXCHANGE_VERSION,
            as_of: request.as_of,
            lease_ms: self.options().lease_ms,
            acknowledged: absorbed.row.cursor,
            logs_acknowledged: (!request.logs.is_empty()).then_some(absorbed.row.logs_cursor),
            assignments: limit_size(new.map(|row| assignment(row, wall)), ASSIGNMENTS_BYTES_MAX),
            revoked: self.revoked(kitchen, &own, &held, &absorbed.mentioned).await?,
            cancellations: cancelled.map(cancellation).collect(),
            changes: limit_size(own.iter().filter_map(|row| row.find_pending_change(wall)), CHANGES_BYTES_MAX),
            configuration: self.configuration_for(kitchen, request.configuration).await?,
        })
    }

    /// Returns the assignments to revoke. An assignment is revoked if it is no longer valid, but the kitchen still holds it or has
    /// mentioned it in an outcome.
    async fn revoked(
        &self,
        kitchen: &Id,
        own: &[OrderRow],
        held: &BTreeSet<&Held>,
        mentioned: &BTreeSet<Held>,
    ) -> Result<Vec<Held>, Error> {
        let own: BTreeSet<Held> = own.iter().map(as_held).collect();
        let mut revoked: BTreeSet<Held> = held.iter().filter(|h| !own.contains(**h)).map(|h| (*h).clone()).collect();
        for one in mentioned.iter().filter(|one| !own.contains(*one)) {
            // `own` contains only open orders, so look this order up in the database. If the order was assigned to this kitchen and has
            // since been closed, there is nothing to revoke.
            let row = self.store().order(&one.order).await?;
            let theirs = |row: OrderRow| row.standing.kitchen.as_ref() == Some(kitchen) && as_held(&row) == *one;
            if !row.is_some_and(theirs) {
                revoked.insert(one.clone());
            }
        }
        Ok(revoked.into_iter().collect())
    }

    async fn configuration_for(&self, kitchen: &Id, followed: u64) -> Result<Option<Configuration>, Error> {
        if self.directory().version_for(kitchen) <= followed {
            return Ok(None);
        }
        let mut configuration = self.store().layers(kitchen, self.now().wall).await?.merge();
        configuration.version = configuration.version.min(followed.saturating_add(VERSION_STEP_MAX));
        Ok((configuration.version > followed).then_some(configuration))
    }

    /// Returns how long to wait before sending these instructions, in milliseconds. This is 0 unless the same instructions have just been
    /// sent.
    fn resend_delay_ms(&self, kitchen: &Id, content: &Content) -> Millis {
        let sent = self.0.sent.lock();
        let same = sent.get(kitchen).filter(|sent| sent.content == *content && *content != Content::default());
        same.map_or(0, |sent| (sent.at_ms + RESEND_MS).saturating_sub(self.now().ms))
    }

    fn remember(&self, kitchen: &Id, content: Content) {
        let sent = SentInstructions { content, at_ms: self.now().ms };
        self.0.sent.lock().insert(kitchen.clone(), sent);
    }
}

impl Content {
    fn of(answer: &ExchangeAnswer) -> Self {
        let held = |order: &Id, assignment| Held { order: order.clone(), assignment };
        Self {
            assigned: answer.assignments.iter().map(|a| held(&a.order, a.assignment)).collect(),
            revoked: answer.revoked.iter().cloned().collect(),
            cancelled: answer.cancellations.iter().map(|c| held(&c.order, c.assignment)).collect(),
            changed: answer.changes.iter().map(|c| (c.order.clone(), c.number)).collect(),
            configuration: answer.configuration.as_ref().map_or(0, |c| c.version),
        }
    }
}

fn as_held(row: &OrderRow) -> Held {
    Held { order: row.id.clone(), assignment: row.standing.assignment }
}

fn assignment(row: &OrderRow, wall: u64) -> Assignment {
    Assignment {
        order: row.id.clone(),
        assignment: row.standing.assignment,
        items: row.body.items.clone(),
        note: row.body.note.clone(),
        priority: row.body.priority,
        promise_ms: row.due_wall().saturating_sub(wall),
        ticket: row.body.ticket(),
        ready_wall: row.body.ready_wall(),
        late_ms: wall.checked_sub(row.due_wall()).filter(|ms| *ms > 0),
    }
}

/// Returns as many instructions as fit in one response. The rest are sent in the next response.
fn limit_size<T: serde::Serialize>(instructions: impl Iterator<Item = T>, bytes_max: usize) -> Vec<T> {
    let mut bytes = 0;
    let fits = |instruction: &T| {
        bytes += serde_json::to_vec(instruction).map_or(0, |json| json.len());
        bytes <= bytes_max
    };
    instructions.take_while(fits).collect()
}

fn cancellation(row: &OrderRow) -> Cancellation {
    Cancellation { order: row.id.clone(), assignment: row.standing.assignment, reason: row.reason.clone() }
}

/// Rejects a request that violates the protocol.
fn check(request: &ExchangeRequest) -> Result<(), String> {
    if request.v != EXCHANGE_VERSION {
        return Err(format!("v is {}: this backend supports version {EXCHANGE_VERSION}", request.v));
    }
    let counts = [
        ("outcomes", request.outcomes.len(), EXCHANGE_ITEMS_MAX),
        ("logs", request.logs.len(), EXCHANGE_ITEMS_MAX),
        ("held", request.held.len(), HELD_MAX),
    ];
    if let Some((name, count, max)) = counts.into_iter().find(|(_, count, max)| count > max) {
        return Err(format!("{name} has {count} entries: send at most {max}"));
    }
    if request.first == 0 || request.outcomes.first().is_some_and(|o| o.number != request.first) {
        return Err("`first` must be the number of the first outcome, starting at 1".to_owned());
    }
    if let Some(Report { hours, stock, .. }) = &request.report
        && !(hours.iter().all(Hours::is_within_limits) && stock.iter().all(Stock::is_within_limits))
    {
        return Err("the hours or the stock in the report exceed a limit".to_owned());
    }
    let too_long = |line: &brigade_protocol::exchange::LogLine| {
        [&line.event, &line.text].into_iter().chain(&line.order).chain(&line.device).any(|text| text.len() > TEXT_MAX)
    };
    if request.logs.iter().any(too_long) {
        return Err(format!("a log line has a field longer than {TEXT_MAX} bytes: shorten it"));
    }
    Ok(())
}
