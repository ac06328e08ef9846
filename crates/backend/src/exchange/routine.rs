//! Takes in a request that has no outcomes, and changes nothing that the kitchen has promised. Most requests are of this kind.
//!
//! Such a request is answered from memory, unless it has log lines or the lease is due. Then it is stored without reading anything first.

use brigade_protocol::exchange::ExchangeRequest;
use brigade_protocol::guests::OrderAllergy;
use brigade_protocol::{Id, Millis};

use super::absorb::{Absorbed, STORE_PASSING_MS, prioritize};
use super::reports::{self, Weight};
use super::{Exchange, ExchangeError};
use crate::health::Priority;
use crate::kitchens::session::Grant;
use crate::signals::Subscription;
use crate::store::{KitchenRow, Renewal, Tally};

impl Exchange {
    /// Returns None, and changes nothing, if the request must be compared with the database.
    pub(super) async fn absorb_routinely(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        wait_ms: Millis,
        signal: &Subscription,
    ) -> Result<Option<Absorbed>, ExchangeError> {
        let Some(grant) = self.find_routine_grant(kitchen, request) else { return Ok(None) };
        let (lease_ms, age_ms) = (self.core.options().lease_ms, self.core.now().ms.saturating_sub(grant.since_ms));
        // A lease is renewed after a third of its time. Under overload, the renewal can wait for another third.
        let is_due = |thirds: u64| age_ms + wait_ms >= lease_ms * thirds / 3;
        let must_renew = is_due(2) || (is_due(1) && self.core.has_room_for(Priority::Report));
        if request.logs.is_empty() && !must_renew {
            let absorbed =
                Absorbed { lease_ms: lease_ms - age_ms, acknowledged: request.first - 1, ..Absorbed::default() };
            return Ok(self.take_hints(kitchen, request).then_some(absorbed));
        }
        // Once the lease is over, orders may have moved.
        if age_ms >= lease_ms {
            return Ok(None);
        }
        // The future is boxed, so that a waiting long poll does not carry its size.
        Box::pin(self.renew(kitchen, request, grant, signal)).await
    }

    fn find_routine_grant(&self, kitchen: &Id, request: &ExchangeRequest) -> Option<Grant> {
        if !request.outcomes.is_empty() || request.recalled.is_some() || self.core.options().serverless {
            return None;
        }
        let grant = self.sessions.find_grant(kitchen, &request.held).filter(|grant| grant.series == request.series)?;
        let is_stored = |entry: &OrderAllergy| {
            !OrderAllergy::find(&grant.allergies, &entry.order, entry.assignment).merge(&entry.allergy)
        };
        request.allergies.iter().flatten().all(is_stored).then_some(grant)
    }

    /// Copies the request's forecasts and quotes to the directory. Returns false, and copies nothing, if it changes more than these.
    fn take_hints(&self, kitchen: &Id, request: &ExchangeRequest) -> bool {
        let (mut directory, wall) = (self.kitchens.directory(), self.core.now().wall);
        let Some(row) = directory.row_mut(kitchen) else { return false };
        let Some(weight) = weigh_hints(row, request, wall) else { return false };
        reports::apply(row, request, weight);
        self.announce(kitchen, weight == Weight::Passing);
        true
    }

    async fn renew(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        grant: Grant,
        signal: &Subscription,
    ) -> Result<Option<Absorbed>, ExchangeError> {
        self.core.admit(prioritize(request))?;
        let (since_ms, lease_ms) = (self.core.now().ms, self.core.options().lease_ms);
        let Some(renewal) = self.prepare_renewal(kitchen, request, grant.beat) else { return Ok(None) };
        if !self.core.store().write_once(move |c| Box::pin(renewal.write(c))).await? {
            return Ok(None);
        }
        let beat = grant.beat + 1;
        self.kitchens.directory().note_beat(kitchen, beat, lease_ms, self.core.now());
        self.sessions.note_grant(kitchen, Grant { since_ms, beat, ..grant }, signal);
        self.take_hints(kitchen, request);
        if !request.held.is_empty() {
            // This delivers a cancellation or an edit whose notification was missed.
            self.sessions.doubt_open(kitchen);
        }
        let logs_acknowledged = request.logs.iter().map(|line| line.index).max();
        Ok(Some(Absorbed { lease_ms, acknowledged: request.first - 1, logs_acknowledged, ..Absorbed::default() }))
    }

    fn prepare_renewal(&self, kitchen: &Id, request: &ExchangeRequest, beat: u64) -> Option<Renewal> {
        let (directory, now) = (self.kitchens.directory(), self.core.now());
        let row = directory.row(kitchen)?;
        let is_stored = weigh_hints(row, request, now.wall)? == Weight::Passing
            && self.sessions.take_report_turn(kitchen, STORE_PASSING_MS, now.ms);
        let update = match (&request.report, &request.update) {
            (Some(report), _) if is_stored => reports::to_json(&report.to_update(&row.catalogue)),
            (None, Some(update)) if is_stored => reports::to_json(update),
            _ => String::new(),
        };
        let (kitchen, acknowledged, lines) = (kitchen.clone(), request.first - 1, request.logs.clone());
        Some(Renewal { kitchen, beat, stamp: row.stamp, acknowledged, lines, update, wall: now.wall })
    }
}

/// Returns the weight of the request's report. Returns None if the request changes more than hints, or is the first of a day.
fn weigh_hints(row: &KitchenRow, request: &ExchangeRequest, wall: u64) -> Option<Weight> {
    let refused = request.configuration_refused.as_deref().unwrap_or_default();
    let is_tallied = row.report.is_none() || row.tallied_day >= Tally::find_day(row.report.as_ref(), wall);
    let has_same_configuration =
        (row.configuration, row.configuration_refused.as_str()) == (request.configuration, refused);
    let is_same = has_same_configuration && !reports::has_other_health(row, request);
    Some(reports::weigh(row, request, true)).filter(|weight| *weight <= Weight::Passing && is_tallied && is_same)
}
