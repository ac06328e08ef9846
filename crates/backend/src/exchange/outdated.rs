//! Refuses the exchange with a kitchen that is older than the previous release, because it would drop parts of an order.
//!
//! Nothing in a refused request is acknowledged, and no lease is renewed. The kitchen therefore keeps its outcomes until it is upgraded,
//! and its unstarted orders move, as if it were unreachable. Only its report is stored, because a long poll names no rules version.

use brigade_kitchen::Rules;
use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeRequest, Report};
use brigade_protocol::health::{KitchenHealth, KitchenProblem};
use brigade_protocol::overview::Sentence;
use brigade_web::webhook::Severity;

use super::{Exchange, ExchangeError};
use crate::store::{self, Error, KitchenRow};

/// The `cause` of the problem that head office sees.
const CAUSE: &str = "outdated";

/// Returns true if the report's rules version is too old. A release before the previous one supports only such versions.
pub(crate) fn is_outdated(report: &Report) -> bool {
    report.rules < Some(Rules::OLDEST.0)
}

impl Exchange {
    pub(super) async fn refuse_outdated(&self, kitchen: &Id, request: &ExchangeRequest) -> Result<(), ExchangeError> {
        let sent = request.report.as_ref().or(request.update.as_ref().map(|update| &update.report));
        let is_old = |row: &&KitchenRow| sent.or(row.report.as_ref()).is_some_and(is_outdated);
        let outdated = self.kitchens.directory().row(kitchen).filter(is_old).cloned();
        if let Some(row) = outdated {
            Box::pin(self.record_refusal(row, sent)).await?;
            return Err(ExchangeError::Outdated);
        }
        match request.allergies.is_none() || sent.is_some_and(is_outdated) {
            true => Err(ExchangeError::Outdated),
            false => Ok(()),
        }
    }

    /// Stores the kitchen's release with a problem, unless both are known. The kitchen's first accepted report replaces them.
    async fn record_refusal(&self, row: KitchenRow, sent: Option<&Report>) -> Result<(), Error> {
        let Some(mut report) = row.report.as_ref().or(sent).cloned() else { return Ok(()) };
        if let Some(sent) = sent {
            report.version.clone_from(&sent.version);
            report.rules = sent.rules;
        }
        if row.health.as_ref().is_some_and(has_refusal) && row.report.as_ref() == Some(&report) {
            return Ok(());
        }
        let kitchen = row.registration.id;
        tracing::warn!(%kitchen, "Refused the exchange with kitchen {kitchen}: {}", ExchangeError::Outdated);
        let health = describe_refusal(self.core.now().wall);
        let (id, stamp) = (kitchen.clone(), row.stamp);
        let write = self
            .core
            .store()
            .write(move |c| Box::pin(async move { store::replace_report(c, &id, stamp, &report, &health).await }));
        write.await?;
        self.sessions.end(&kitchen);
        self.signals.signal_kitchen(kitchen.as_str());
        self.kitchens.reload_kitchen(&kitchen).await
    }
}

fn has_refusal(health: &KitchenHealth) -> bool {
    health.problems.iter().flatten().any(|problem| problem.cause == CAUSE)
}

fn describe_refusal(wall: u64) -> KitchenHealth {
    let say = |key: &str, text: String| Sentence { key: format!("{key}.{CAUSE}"), text, ..Sentence::default() };
    let problem = KitchenProblem {
        cause: CAUSE.to_owned(),
        subject: String::new(),
        level: Severity::Alarm.as_str().to_owned(),
        since: brigade_api::rfc3339(wall),
        summary: say("problem", "The kitchen's software is too old, so it gets no orders from head office.".to_owned()),
        cure: say("cure", format!("Upgrade the kitchen to rules version {} or later.", Rules::OLDEST)),
    };
    KitchenHealth { problems: Some(vec![problem]), ..KitchenHealth::default() }
}
