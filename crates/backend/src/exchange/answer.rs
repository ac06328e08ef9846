//! Builds the instructions for a kitchen from its open orders.

use std::collections::BTreeSet;

use brigade_protocol::Id;
use brigade_protocol::exchange::{Assignment, Cancellation, Configuration, ExchangeAnswer, ExchangeRequest, Held};
use brigade_protocol::guests::{OrderAllergy, OrderHandover};
use brigade_types::sale::Sale;

use super::Exchange;
use super::allergies::is_stranded;
use crate::kitchens::session::OpenOrders;
use crate::store::{self, Error, OrderRow};

/// Maximum total size of the assignments in a response. A polled kitchen accepts responses of up to 1 MiB. A single order is smaller than
/// 64 KiB, so it always fits.
const ASSIGNMENTS_BYTES_MAX: usize = 512 << 10;
/// Maximum total size of the item changes that one response may contain.
const CHANGES_BYTES_MAX: usize = 256 << 10;
/// A kitchen ignores a response whose configuration version is further ahead than this, so a new kitchen catches up in steps.
pub(super) const VERSION_STEP_MAX: u64 = 10_000;

impl Exchange {
    /// Returns an answer that has only the instructions about `own`, the kitchen's orders. They were read after the kitchen's signal
    /// had the count `signals`.
    pub(super) fn instruct(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        own: &[OrderRow],
        signals: u64,
    ) -> ExchangeAnswer {
        let wall = self.core.now().wall;
        let held: BTreeSet<&Held> = request.held.iter().collect();
        let open = || own.iter().filter(|row| row.standing.state.is_open());
        let new = open().filter(|row| !held.contains(&as_held(row)));
        let recovered_wall = self.core.state.lock().recovered_wall;
        let assignments =
            new.map(|row| (assignment(row, self.core.seal_receipt(kitchen, row), wall, recovered_wall), row));
        let changes = own.iter().filter_map(|row| Some((row.find_pending_change(wall)?, row)));
        let mut allergies = Vec::new();
        let answer = ExchangeAnswer {
            assignments: limit_size(assignments, ASSIGNMENTS_BYTES_MAX, &mut allergies),
            cancellations: open().filter(|row| row.standing.cancel_requested).map(cancellation).collect(),
            changes: limit_size(changes, CHANGES_BYTES_MAX, &mut allergies),
            ..ExchangeAnswer::default()
        };
        let held = open().map(as_held).collect::<BTreeSet<_>>().into_iter().collect();
        let has_requests = !answer.cancellations.is_empty() || !answer.changes.is_empty();
        self.sessions.note_open(kitchen, OpenOrders { signals, held, has_requests });
        if own.iter().any(|row| is_stranded(row, wall)) {
            self.sessions.end(kitchen);
        }
        let assigned: BTreeSet<&Id> = answer.assignments.iter().map(|assignment| &assignment.order).collect();
        let assigned = own.iter().filter(|row| assigned.contains(&row.id));
        let handovers = Vec::from_iter(assigned.filter_map(|row| OrderHandover::of(&row.id, &row.amendment.handover)));
        ExchangeAnswer { allergies, handovers: Some(handovers).filter(|handovers| !handovers.is_empty()), ..answer }
    }

    /// Like `instruct`, but reads the orders.
    pub(super) async fn read_instructions(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        signals: u64,
    ) -> Result<ExchangeAnswer, Error> {
        let own =
            self.core.store().read_with(kitchen, |c, kitchen| Box::pin(store::list_active_orders(c, kitchen))).await?;
        let own = self.core.note_recovery(own);
        let mut answer = self.instruct(kitchen, request, &own, signals);
        let own: BTreeSet<Held> = own.iter().filter(|row| row.standing.state.is_open()).map(as_held).collect();
        for one in request.held.iter().filter(|one| !own.contains(*one)) {
            // An assignment that the database has forgotten must not be revoked. The next stored exchange adopts it.
            if !self
                .core
                .store()
                .read_with(&(kitchen, one), |c, (kitchen, one)| Box::pin(store::knows_assignment(c, kitchen, one)))
                .await?
            {
                self.sessions.end(kitchen);
                return Ok(ExchangeAnswer::default());
            }
            answer.revoked.push(one.clone());
        }
        Ok(answer)
    }

    pub(super) async fn configuration_for(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
    ) -> Result<Option<Configuration>, Error> {
        let followed = request.configuration;
        if self.kitchens.directory().version_for(kitchen) <= followed {
            return Ok(None);
        }
        let layers = Box::pin(self.core.store().layers(kitchen, self.core.now().wall)).await?;
        let mut configuration =
            Configuration { rolled_back_recipes: layers.list_rolled_back(followed), ..layers.merge() };
        configuration.version = configuration.version.min(followed.saturating_add(VERSION_STEP_MAX));
        Ok((configuration.version > followed).then_some(configuration))
    }
}

pub(super) fn as_held(row: &OrderRow) -> Held {
    Held { order: row.id.clone(), assignment: row.standing.assignment }
}

pub(super) fn assignment(row: &OrderRow, receipt: String, wall: u64, recovered_wall: u64) -> Assignment {
    Assignment {
        order: row.id.clone(),
        assignment: row.standing.assignment,
        items: row.body.items.clone(),
        note: row.body.note.clone(),
        priority: row.body.priority,
        promise_ms: row
            .due_wall()
            .saturating_sub(wall)
            .min(row.body.ready_wall().map_or(row.body.promise_ms, |_| u64::MAX)),
        ticket: row.body.ticket(),
        ready_wall: row.body.ready_wall(),
        late_ms: wall.checked_sub(row.due_wall()).filter(|ms| *ms > 0),
        receipt,
        is_restored: recovered_wall > 0 && row.amendment.placed_after_recovery != recovered_wall,
        sale: Sale::new(&row.amendment.prices, row.find_daily_number()),
    }
}

/// Returns as many instructions as fit in one response, and adds their orders' allergies to the list. The rest are sent in the next response.
pub(super) fn limit_size<'a, T: serde::Serialize>(
    instructions: impl Iterator<Item = (T, &'a OrderRow)>,
    bytes_max: usize,
    allergies: &mut Vec<OrderAllergy>,
) -> Vec<T> {
    let mut bytes = 0;
    let take = |(instruction, row): (T, &OrderRow)| {
        let mut allergy = OrderAllergy::collect([(as_held(row), row.to_allergy())]);
        allergy.retain(|entry| !allergies.contains(entry));
        bytes += serde_json::to_vec(&(&instruction, &allergy, &row.id, &row.amendment.handover))
            .map_or(0, |json| json.len());
        (bytes <= bytes_max).then(|| {
            allergies.extend(allergy);
            instruction
        })
    };
    instructions.map_while(take).collect()
}

pub(super) fn cancellation(row: &OrderRow) -> Cancellation {
    Cancellation { order: row.id.clone(), assignment: row.standing.assignment, reason: row.reason.clone() }
}
