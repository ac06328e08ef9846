//! The one test of whether a kitchen can serve an order. New orders, orders for later, quotes, imports, edits and orders that need another
//! kitchen all pass it. The functions are pure. `capacity` then checks the stock and the bookings against the database.

use brigade_protocol::allergens::Allergy;
use brigade_protocol::dish::Price;
use brigade_protocol::{Id, Item, Millis};
use brigade_types::booking::needs_working_kitchen;

use super::explain::Exclusion;
use super::new_order::{NewOrder, PROMISE_MS, Place};
use super::returns::Returns;
use super::routing::{Candidate, KitchenState, Wanted};
use crate::Options;
use crate::kitchens::area::REACH_M_MAX;
use crate::kitchens::directory::Listing;
use crate::store::OrderRow;

/// A kitchen that has been silent for this long within its hours gets no more orders for later.
const SILENCE_MS_MAX: Millis = 86_400_000;

/// An order that needs a kitchen.
#[derive(Clone, Copy)]
pub(super) struct Demand<'a> {
    /// None for a quote.
    pub id: Option<&'a Id>,
    pub body: &'a NewOrder,
    pub placed_wall: u64,
    /// True if the order has been promised already. It is then made even if it will be late, or its kitchen is fully booked.
    pub is_accepted: bool,
    pub returns: &'a Returns,
    /// A kitchen to leave out for now, because it has just returned the order or lost its lease.
    pub avoided: Option<&'a Id>,
    /// True if the order should stay where it is, rather than go to a kitchen that can't be reached.
    pub needs_contact: bool,
    /// None until the order has been placed.
    pub row: Option<&'a OrderRow>,
}

/// The facts, other than the kitchen and the order, that the test depends on.
#[derive(Clone, Copy)]
pub(super) struct Setting<'a> {
    pub options: &'a Options,
    pub wall: u64,
    /// True if any kitchen has a location.
    pub has_locations: bool,
}

impl<'a> Demand<'a> {
    pub(crate) fn new(id: Option<&'a Id>, body: &'a NewOrder, wall: u64) -> Self {
        let returns = Returns::NONE;
        Self {
            id,
            body,
            placed_wall: wall,
            is_accepted: false,
            returns,
            avoided: None,
            needs_contact: false,
            row: None,
        }
    }

    pub(crate) fn of(row: &'a OrderRow) -> Self {
        Self {
            is_accepted: true,
            returns: &row.returns,
            row: Some(row),
            ..Self::new(Some(&row.id), &row.body, row.placed_wall)
        }
    }

    pub(crate) fn to_allergy(self) -> Allergy {
        self.row.map_or_else(|| self.body.to_allergy(), OrderRow::to_allergy)
    }

    pub(crate) fn due_wall(&self) -> u64 {
        self.body.ready_wall().unwrap_or(self.placed_wall + self.body.promise_ms)
    }

    /// Returns the requirements for `choose_kitchen`. Only an order that is being placed is refused for being late.
    pub(crate) fn to_wanted(self, setting: &Setting<'_>) -> Wanted<'a> {
        Wanted {
            items: &self.body.items,
            note: &self.body.note,
            due_wall: self.body.ready_wall(),
            promise_ms: self.due_wall().saturating_sub(setting.wall),
            late_ms_max: (self.id.is_some() && !self.is_accepted).then_some(setting.options.late_ms_max),
            returned_by: None,
        }
    }
}

/// Returns the kitchen as a candidate for the order, or the reason why it can't serve the order. Lasting reasons are checked first, so that
/// a passing one never hides them.
pub(super) fn check_kitchen<'a>(
    demand: &Demand<'_>,
    kitchen: &Listing<'a>,
    setting: &Setting<'_>,
) -> Result<Candidate<'a>, Exclusion> {
    let metres = check_reach(demand.body, kitchen, setting)?;
    if kitchen.row.report.is_none() {
        return Err(Exclusion::NotReported);
    }
    if kitchen.is_outdated() {
        return Err(Exclusion::Outdated);
    }
    if demand.row.is_some_and(|row| has_other_currency(row, kitchen)) {
        return Err(Exclusion::OutOfReach);
    }
    check_hours(demand, kitchen, setting.wall)?;
    super::offers::check_offers(&demand.to_wanted(setting), kitchen)?;
    if demand.returns.excludes(kitchen.id()) {
        return Err(Exclusion::Refused);
    }
    check_state(demand, kitchen, setting.wall)?;
    if demand.avoided == Some(kitchen.id()) {
        return Err(Exclusion::Returned);
    }
    let travel_ms = metres.saturating_mul(setting.options.travel_ms_per_km) / 1_000;
    let (id, state, report) = (kitchen.id(), kitchen.state, kitchen.report);
    Ok(Candidate {
        id,
        state,
        report,
        unreported_pizzas: kitchen.unconfirmed,
        recent_pizzas: kitchen.recent,
        travel_ms,
    })
}

/// An order must not move to a kitchen that would price an added item in another currency than its own.
fn has_other_currency(row: &OrderRow, kitchen: &Listing<'_>) -> bool {
    let differs = |(item, sold): &(Item, Price)| {
        let offered = kitchen.report.menu.get(&Id::from(&item.recipe)).and_then(|offer| offer.price.as_ref());
        offered.is_some_and(|offered| offered.currency != sold.currency)
    };
    row.returned_by.as_ref() != Some(kitchen.id()) && row.amendment.prices.iter().any(differs)
}

/// Returns the distance to the guest in metres, if the kitchen delivers there.
fn check_reach(body: &NewOrder, kitchen: &Listing<'_>, setting: &Setting<'_>) -> Result<u64, Exclusion> {
    match (&body.place, &kitchen.row.registration.place) {
        (None, _) => Ok(0),
        (Some(_), None) if body.kitchen.is_some() || !setting.has_locations => Ok(0),
        (Some(_), None) => Err(Exclusion::NoLocation),
        (Some(guest), Some(own)) if delivers_to(kitchen, guest, body.promise_ms, setting.options) => {
            Ok(own.metres_to(guest))
        }
        (Some(_), Some(_)) => Err(Exclusion::OutOfReach),
    }
}

/// Returns true if the guest is in the kitchen's area. A kitchen without an area delivers as far as a courier gets before the order would
/// be refused for being late.
pub(super) fn delivers_to(kitchen: &Listing<'_>, guest: &Place, promise_ms: Millis, options: &Options) -> bool {
    let Some(own) = &kitchen.row.registration.place else { return false };
    if let Some(area) = &kitchen.profile.area {
        return area.contains(own, guest);
    }
    own.metres_to(guest) <= compute_reach_m(promise_ms, options)
}

pub(super) fn compute_reach_m(promise_ms: Millis, options: &Options) -> u64 {
    let travel_ms = promise_ms.max(PROMISE_MS).saturating_add(options.late_ms_max);
    travel_ms.saturating_mul(1_000).checked_div(options.travel_ms_per_km).unwrap_or(REACH_M_MAX).min(REACH_M_MAX)
}

pub(super) fn check_hours(demand: &Demand<'_>, kitchen: &Listing<'_>, wall: u64) -> Result<(), Exclusion> {
    let Some(hours) = &kitchen.report.hours else { return Ok(()) };
    hours
        .admit(demand.placed_wall, demand.body.ready_wall(), wall)
        .map_err(|closed| Exclusion::Closed(closed.opens_wall))
}

/// Checks the kitchen's present state. For an order that is due later, it matters little.
fn check_state(demand: &Demand<'_>, kitchen: &Listing<'_>, wall: u64) -> Result<(), Exclusion> {
    let is_open = || kitchen.is_open_at(wall);
    let is_far = |due_wall: u64| !needs_working_kitchen(due_wall.saturating_sub(wall), is_open());
    let is_later = demand.body.ready_wall().is_some_and(is_far);
    let may_return = || !is_open() || wall.saturating_sub(kitchen.row.contact_wall) < SILENCE_MS_MAX;
    match kitchen.state {
        KitchenState::Normal | KitchenState::Degraded => Ok(()),
        KitchenState::OutOfOrder | KitchenState::Draining if is_later => Ok(()),
        KitchenState::Unreachable if is_later && !demand.needs_contact && may_return() => Ok(()),
        KitchenState::OutOfOrder => Err(Exclusion::OutOfOrder),
        KitchenState::Draining => Err(Exclusion::Draining),
        KitchenState::Unreachable => Err(Exclusion::Unreachable),
        KitchenState::Unknown | KitchenState::Closed => Err(Exclusion::NotReported),
    }
}
