//! Builds the instructions for a kitchen from its open orders.

use std::collections::BTreeSet;

use brigade_protocol::Id;
use brigade_protocol::exchange::{Assignment, Cancellation, Configuration, ExchangeAnswer, Held};

use super::Exchange;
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
    /// Returns an answer that has only the instructions about `own`, the kitchen's open orders. They were read after the kitchen's signal
    /// had the count `signals`.
    pub(super) fn instruct(&self, kitchen: &Id, held: &[Held], own: &[OrderRow], signals: u64) -> ExchangeAnswer {
        let (held, wall): (BTreeSet<&Held>, _) = (held.iter().collect(), self.core.now().wall);
        let new = own.iter().filter(|row| !held.contains(&as_held(row)));
        let answer = ExchangeAnswer {
            assignments: limit_size(
                new.map(|row| assignment(row, self.core.seal_receipt(kitchen, row), wall)),
                ASSIGNMENTS_BYTES_MAX,
            ),
            cancellations: own.iter().filter(|row| row.standing.cancel_requested).map(cancellation).collect(),
            changes: limit_size(own.iter().filter_map(|row| row.find_pending_change(wall)), CHANGES_BYTES_MAX),
            ..ExchangeAnswer::default()
        };
        let held = own.iter().map(as_held).collect::<BTreeSet<_>>().into_iter().collect();
        let has_requests = !answer.cancellations.is_empty() || !answer.changes.is_empty();
        self.sessions.note_open(kitchen, OpenOrders { signals, held, has_requests });
        answer
    }

    /// Like `instruct`, but reads the orders, unless the session shows that there is nothing to say.
    pub(super) async fn read_instructions(
        &self,
        kitchen: &Id,
        held: &[Held],
        signals: u64,
    ) -> Result<ExchangeAnswer, Error> {
        if !self.core.stores_every_exchange() && self.sessions.is_quiet(kitchen, held, signals) {
            return Ok(ExchangeAnswer::default());
        }
        let own = self.core.store().orders_of(kitchen).await?;
        let mut answer = self.instruct(kitchen, held, &own, signals);
        let own: BTreeSet<Held> = own.iter().map(as_held).collect();
        for one in held.iter().filter(|one| !own.contains(*one)) {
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

    pub(super) async fn configuration_for(&self, kitchen: &Id, followed: u64) -> Result<Option<Configuration>, Error> {
        if self.kitchens.directory().version_for(kitchen) <= followed {
            return Ok(None);
        }
        let mut configuration = self.core.store().layers(kitchen, self.core.now().wall).await?.merge();
        configuration.version = configuration.version.min(followed.saturating_add(VERSION_STEP_MAX));
        Ok((configuration.version > followed).then_some(configuration))
    }
}

pub(super) fn as_held(row: &OrderRow) -> Held {
    Held { order: row.id.clone(), assignment: row.standing.assignment }
}

fn assignment(row: &OrderRow, receipt: String, wall: u64) -> Assignment {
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
        receipt,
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
