//! Performs the exchange with a kitchen: takes in the kitchen's request, waits until there are instructions for the kitchen, and returns the
//! response. This code is used in both pull mode and poll mode.
//!
//! A request gets a transaction (`absorb`) if it has outcomes, or changes what the kitchen can promise. Any other request needs at most one
//! write (`routine`), because the instance remembers the kitchen's last exchange (`session`).

pub(crate) mod absorb;
mod allergies;
mod answer;
pub(crate) mod bulletins;
mod checking;
mod guests;
mod leaving;
mod outcomes;
pub(crate) mod outdated;
pub(crate) mod poll;
mod recalling;
pub(crate) mod relay;
mod reports;
mod restored;
mod routine;
mod ticks;

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::sync::CancellationToken;

use brigade_kitchen::Rules;
use brigade_protocol::exchange::{EXCHANGE_VERSION, ExchangeAnswer, ExchangeRequest};
use brigade_protocol::{Id, Millis};

use super::store::Error;
use crate::core::Core;
use crate::feed::Feed;
use crate::health::Overloaded;
use crate::keeper::Keeper;
use crate::kitchens::Kitchens;
use crate::kitchens::session::Content;
use crate::kitchens::session::Sessions;
use crate::orders::Orders;
use crate::signals::ChangeSignals;
use crate::signals::Subscription;
use absorb::Absorbed;

/// Serverless: the pause that kitchens are asked to make between two requests for instructions.
const POLL_AFTER_MS: Millis = 2_000;
/// Delay of an answer that leaves outcomes unacknowledged on purpose. The kitchen sends them again at once.
const HOLD_BACK: Duration = Duration::from_millis(300);

/// Maximum number of erasures in one answer.
const ERASURES_MAX: usize = 100;

/// Why an exchange failed.
#[derive(Debug, thiserror::Error)]
pub enum ExchangeError {
    /// The kitchen is not registered, or has been retired.
    #[error("no kitchen {0} is registered")]
    Unknown(Id),
    /// The request violates the protocol.
    #[error("{0}")]
    Invalid(String),
    /// The kitchen's release or rules version is older than that of the previous release.
    #[error(
        "the kitchen is too old for this backend, which needs rules version {} or later: upgrade the kitchen, and run `brigade ctl upgrade finish` there",
        Rules::OLDEST
    )]
    Outdated,
    /// A restored or recreated kitchen calls while the original still does.
    #[error(
        "another cluster is connected as this kitchen. If this one is a restored copy, stop it, or run `brigade ctl backend disconnect` here. Otherwise, stop the other one"
    )]
    SecondCluster,
    /// The database has more urgent work. Nothing was stored.
    #[error(transparent)]
    Overloaded(#[from] Overloaded),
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

/// Talks to the kitchens.
pub struct Exchange {
    pub(crate) core: Arc<Core>,
    pub(crate) kitchens: Arc<Kitchens>,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) signals: ChangeSignals,
    pub(crate) feed: Arc<Feed>,
    pub(crate) keeper: Arc<Keeper>,
    pub(crate) orders: Arc<Orders>,
    pub(crate) bulletins: bulletins::Outbox,
    /// Why this instance can't poll a kitchen, if a person must act.
    pub(crate) poll_failures: parking_lot::Mutex<std::collections::BTreeMap<Id, String>>,
    /// Cancelling this token ends all waiting exchanges.
    pub(crate) stop: CancellationToken,
}

impl Exchange {
    /// Performs one exchange: takes in the request and returns the response.
    pub async fn exchange(
        self: &Arc<Self>,
        kitchen: &Id,
        request: &ExchangeRequest,
        waiting: Waiting,
    ) -> Result<ExchangeAnswer, ExchangeError> {
        checking::check(request).map_err(ExchangeError::Invalid)?;
        let began_ms = self.core.now().ms;
        self.refuse_second_cluster(kitchen, &request.series).await?;
        self.refuse_outdated(kitchen, request).await?;
        if !request.responses.is_empty() {
            Box::pin(self.store_responses(kitchen, request)).await?;
        }
        let (mut signal, wait_ms) = (self.signals.subscribe_to_kitchen(kitchen), self.limit_wait_ms(request, waiting));
        if let Some(wall) = request.wall {
            let has_sole_kitchen = self.kitchens.directory().count() == 1;
            self.core.note_kitchen_clock(kitchen, wall, has_sole_kitchen);
        }
        self.kitchens.directory().note_caller(kitchen, &request.series, self.core.now());
        self.announce(kitchen, false);
        // The futures that use the database are boxed, so that a waiting long poll does not carry their size.
        let mut absorbed = match self.absorb_routinely(kitchen, request, wait_ms, &signal).await? {
            Some(absorbed) => absorbed,
            None => Box::pin(self.absorb_durably(kitchen, request, &signal)).await?,
        };
        metrics::counter!("brigade_backend_exchanges_total").increment(1);
        if absorbed.is_held_back {
            sleep(HOLD_BACK).await;
        }
        let mut answer = self.await_instructions(kitchen, request, &mut absorbed, &mut signal, wait_ms).await?;
        if !answer.requests.is_empty() {
            Box::pin(self.bind_requests(&mut answer, self.core.now().ms.saturating_sub(began_ms))).await?;
        }
        if !answer.revoked.is_empty() {
            Box::pin(self.explain_revocations(request, &mut answer)).await?;
        }
        if self.is_stopped(kitchen, request) {
            answer.staying = Box::pin(self.list_staying(kitchen)).await?;
        }
        if let Some(counter) = request.counter.as_ref().filter(|_| answer.recall.is_none()) {
            Box::pin(self.add_restored(kitchen, counter, &mut answer)).await?;
        }
        let is_paced = self.core.options().serverless && Content::of(&answer).is_empty();
        let mut answer = ExchangeAnswer {
            v: EXCHANGE_VERSION,
            as_of: request.as_of,
            lease_ms: absorbed.lease_ms,
            acknowledged: absorbed.acknowledged,
            logs_acknowledged: absorbed.logs_acknowledged,
            poll_after_ms: is_paced.then(|| POLL_AFTER_MS.min(self.core.options().wait_ms_max())),
            guests_keep_days: self.core.find_guests_keep_days(),
            ..answer
        };
        if let Some(row) = self.kitchens.directory().row(kitchen) {
            let erasures = Vec::from_iter(row.erasures.pending.iter().take(ERASURES_MAX).cloned());
            answer.catalogue = Some(row.catalogue.clone()).filter(|id| !id.is_empty());
            answer.erasures = Some(erasures).filter(|orders| !orders.is_empty());
            answer.ordered_rules = row.ordered_rules;
        }
        Ok(answer)
    }

    /// A backup contains the kitchen's token, so a restored copy would otherwise get the kitchen's orders, and report outcomes for them.
    /// The cluster that is connected keeps its place until it has been silent for `unreachable_ms`.
    async fn refuse_second_cluster(&self, kitchen: &Id, series: &Id) -> Result<(), ExchangeError> {
        if !self.kitchens.directory().may_have_other_caller(kitchen, series, self.core.options(), self.core.now()) {
            return Ok(());
        }
        // A kitchen that has been registered again has no series.
        match Box::pin(self.core.store().kitchen(kitchen)).await? {
            Some(row) if !row.series.is_empty() && row.series != series.as_str() => Err(ExchangeError::SecondCluster),
            Some(_) | None => Ok(()),
        }
    }

    pub(crate) fn limit_wait_ms(&self, request: &ExchangeRequest, waiting: Waiting) -> Millis {
        match waiting {
            Waiting::No => 0,
            Waiting::UpTo(_) if has_records(request) || request.counter.is_some() || self.core.options().serverless => {
                0
            }
            Waiting::UpTo(wait_ms) => wait_ms.min(self.core.options().wait_ms_max()),
        }
    }

    async fn await_instructions(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        absorbed: &mut Absorbed,
        signal: &mut Subscription,
        wait_ms: Millis,
    ) -> Result<ExchangeAnswer, Error> {
        let until = Instant::now() + Duration::from_millis(ticks::align_wait_ms(wait_ms, self.core.now().ms));
        loop {
            let signals = *signal.borrow_and_update();
            let answer = self.build_answer(kitchen, request, absorbed, signals).await?;
            let content = Content::of(&answer);
            let delay_ms = self.sessions.compute_resend_delay_ms(kitchen, &content, self.core.now().ms);
            // Without a session, the kitchen must come back with a request that is stored.
            let has_session = absorbed.recall.is_some() || self.sessions.find_beat(kitchen).is_some();
            let is_over = Instant::now() >= until || self.stop.is_cancelled() || !has_session;
            if is_over || (!content.is_empty() && delay_ms == 0) {
                self.sessions.note_sent(kitchen, content, self.core.now().ms);
                return Ok(answer);
            }
            let again = Instant::now() + Duration::from_millis(delay_ms);
            let until = if delay_ms > 0 { until.min(again) } else { until };
            // It does not matter why the wait ended: the loop looks for instructions again.
            let _ = self.stop.run_until_cancelled(timeout_at(until, signal.changed())).await;
        }
    }

    async fn build_answer(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        absorbed: &mut Absorbed,
        signals: u64,
    ) -> Result<ExchangeAnswer, Error> {
        if absorbed.recall.is_some() {
            return Ok(ExchangeAnswer { recall: absorbed.recall, ..ExchangeAnswer::default() });
        }
        let mut answer = match absorbed.own.take().filter(|(_, read_after)| *read_after == signals) {
            Some((own, _)) => self.instruct(kitchen, request, &own, signals),
            None if !self.core.options().serverless && self.sessions.is_quiet(kitchen, &request.held, signals) => {
                ExchangeAnswer::default()
            }
            None => Box::pin(self.read_instructions(kitchen, request, signals)).await?,
        };
        answer.revoked.retain(|held| !absorbed.revoked.contains(held));
        answer.revoked.extend(absorbed.revoked.iter().cloned());
        answer.configuration = self.configuration_for(kitchen, request).await?;
        answer.requests = self.list_requests(kitchen, request).await?;
        Ok(answer)
    }

    /// Returns true if there are instructions to send to the kitchen, other than those that it has just been sent. `request` is the
    /// kitchen's last request.
    pub(super) async fn has_news(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        signals: u64,
    ) -> Result<bool, ExchangeError> {
        let content = Content::of(&self.build_answer(kitchen, request, &mut Absorbed::default(), signals).await?);
        let is_due =
            !content.is_empty() && self.sessions.compute_resend_delay_ms(kitchen, &content, self.core.now().ms) == 0;
        Ok(is_due || self.sessions.find_beat(kitchen).is_none())
    }
}

/// Returns true if the request has anything that the kitchen wants acknowledged.
fn has_records(request: &ExchangeRequest) -> bool {
    !request.outcomes.is_empty() || !request.logs.is_empty() || request.recalled.is_some()
}
