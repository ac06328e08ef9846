//! Routes each scheduled order to the nearest kitchen that can serve it at the requested time. The kitchens' current queues and states
//! count for little, because they say little about that time.

use super::explain::{Explanation, Numbers};
use super::order::State;
use super::refusals::PlaceError;
use super::routing::{Candidate, Choice, KitchenState, estimate};
use super::serving::Demand;
use crate::kitchens::directory::Listing;
use crate::store::OrderRow;

/// Chooses among kitchens that can serve the order. A new order is refused if none of them can have it ready in time.
pub(super) fn choose_for_later(
    demand: &Demand<'_>,
    able: &[(Listing<'_>, Candidate<'_>)],
    wall: u64,
) -> Result<Choice, PlaceError> {
    let due_in_ms = demand.due_wall().saturating_sub(wall);
    let assessed: Vec<_> =
        able.iter().map(|(kitchen, candidate)| (kitchen, assess(demand, candidate, due_in_ms))).collect();
    let in_time = || assessed.iter().filter(|(_, numbers)| demand.is_accepted || numbers.late_ms == 0);
    let rank = |(kitchen, numbers): &&(&Listing<'_>, Numbers)| {
        // A kitchen that is silent within its hours may be gone for good.
        let is_doubtful = kitchen.state == KitchenState::Unreachable && kitchen.is_open_at(wall);
        (is_doubtful, numbers.travel_ms, !kitchen.is_working(), numbers.cost_ms)
    };
    let Some((kitchen, numbers)) = in_time().min_by_key(rank) else {
        let earliest_ms = assessed.iter().map(|(_, numbers)| numbers.ready_ms).min().unwrap_or(0);
        return Err(PlaceError::TooLate { earliest_ms });
    };
    let why = Explanation {
        kitchen: kitchen.id().clone(),
        able: in_time().count() as u64,
        numbers: *numbers,
        others: Vec::new(),
    };
    Ok(Choice { kitchen: kitchen.id().clone(), why })
}

/// Returns the estimates for a kitchen. While its devices are off, it sends no quotes, and the time to cook counts as 0.
fn assess(demand: &Demand<'_>, candidate: &Candidate<'_>, due_in_ms: u64) -> Numbers {
    let quote = estimate(&demand.body.items, candidate.report, candidate.unreported_pizzas).unwrap_or_default();
    Numbers {
        late_ms: quote.p95_ms.saturating_sub(due_in_ms),
        cost_ms: quote.p95_ms.saturating_add(candidate.travel_ms),
        ready_ms: quote.p95_ms,
        ready_p50_ms: quote.p50_ms,
        travel_ms: candidate.travel_ms,
        share_ms: 0,
    }
}

impl OrderRow {
    /// Returns the promised time, in milliseconds since 1970.
    pub(crate) fn due_wall(&self) -> u64 {
        Demand::of(self).due_wall()
    }

    /// Returns true if the order is scheduled for later and is not yet due to start.
    pub(crate) fn is_scheduled(&self) -> bool {
        self.body.ready_at.is_some() && self.standing.state < State::Starting
    }
}
