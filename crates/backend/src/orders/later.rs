//! Routes each scheduled order to the nearest kitchen that has capacity at the requested time. The kitchens' current queues are not used,
//! because they say little about future load.

use brigade_protocol::{Id, Millis};
use brigade_types::booking::{Booking, check_time, has_room};

use super::new_order::NewOrder;
use super::order::State;
use super::placing::check_recipes;
use super::routing::{Candidate, Choice, NoKitchen, RATE_UNKNOWN_MILLI, Wanted, choose_kitchen};
use crate::store::{Error, OrderRow};
use crate::{Backend, PlaceError};

/// A kitchen that can make the items.
struct EligibleKitchen {
    choice: Choice,
    /// Scheduled orders that were placed directly with the kitchen.
    bookings: Vec<Booking>,
    rate_milli: u64,
}

impl Backend {
    /// Returns true if the kitchen supports scheduled orders and item changes.
    pub(crate) fn supports_changes(&self, kitchen: &Id) -> bool {
        let directory = self.directory();
        let row = directory.rows().find(|row| row.registration.id == *kitchen);
        row.and_then(|row| row.report.as_ref()).is_some_and(|report| report.bookings.is_some())
    }

    /// Chooses the kitchen for a new order that must be ready at `ready_wall`.
    pub(crate) async fn choose_for_later(&self, body: &NewOrder, ready_wall: u64) -> Result<Choice, PlaceError> {
        let due_in_ms = check_time(ready_wall, self.now().wall).map_err(PlaceError::BadTime)?;
        let mut able = self.list_eligible_kitchens(body, due_in_ms, None)?;
        let earliest_ms = able.iter().map(|kitchen| kitchen.choice.why.numbers.ready_ms).min().unwrap_or(0);
        able.retain(|kitchen| kitchen.choice.why.numbers.ready_ms <= due_in_ms);
        if able.is_empty() {
            return Err(PlaceError::TooLate { earliest_ms });
        }
        self.find_room(&able, body, ready_wall).await?.ok_or(PlaceError::FullyBooked)
    }

    /// Chooses another kitchen for an order that has already been accepted. Picks one even if all kitchens are fully booked.
    pub(crate) async fn choose_another_kitchen(
        &self,
        row: &OrderRow,
        returned_by: Option<&Id>,
    ) -> Result<Choice, PlaceError> {
        let due_in_ms = row.due_wall().saturating_sub(self.now().wall);
        let Some(ready_wall) = row.body.ready_wall() else {
            return self.choose(&row.body, due_in_ms, returned_by, false);
        };
        let able = self.list_eligible_kitchens(&row.body, due_in_ms, returned_by)?;
        Ok(self.find_room(&able, &row.body, ready_wall).await?.unwrap_or_else(|| able[0].choice.clone()))
    }

    /// Returns the kitchens that can make the order, nearest first. The list is never empty.
    fn list_eligible_kitchens(
        &self,
        body: &NewOrder,
        promise_ms: Millis,
        returned_by: Option<&Id>,
    ) -> Result<Vec<EligibleKitchen>, PlaceError> {
        let directory = self.directory();
        check_recipes(&directory, &body.items)?;
        let (items, note, due_wall) = (&body.items, &body.note, body.ready_wall());
        let wanted = Wanted { items, note, due_wall, promise_ms, late_ms_max: None, returned_by };
        let candidates = directory.candidates(body.place.as_ref(), self.options(), self.now());
        if let Err(NoKitchen::Now(why)) = choose_kitchen(&wanted, &candidates) {
            return Err(super::offers::find_menu_error(&wanted, &candidates).unwrap_or(PlaceError::NoKitchen(why)));
        }
        let mut able: Vec<EligibleKitchen> =
            candidates.iter().filter_map(|candidate| assess(&wanted, candidate)).collect();
        able.sort_by_key(|kitchen| (kitchen.choice.why.numbers.travel_ms, kitchen.choice.why.numbers.cost_ms));
        let count = able.len() as u64;
        able.iter_mut().for_each(|kitchen| kitchen.choice.why.able = count);
        Ok(able)
    }

    async fn find_room(&self, able: &[EligibleKitchen], body: &NewOrder, due_at: u64) -> Result<Option<Choice>, Error> {
        let new = Booking { due_at, pizzas: body.items.len() as u32 };
        for kitchen in able {
            let assigned = self.store().orders_of(&kitchen.choice.kitchen).await?;
            let bookings: Vec<Booking> =
                assigned.iter().filter_map(book).chain(kitchen.bookings.iter().copied()).collect();
            if has_room(&bookings, new, kitchen.rate_milli, self.now().wall) {
                return Ok(Some(kitchen.choice.clone()));
            }
        }
        Ok(None)
    }
}

impl OrderRow {
    /// Returns the promised time, in milliseconds since 1970.
    pub(crate) fn due_wall(&self) -> u64 {
        self.body.ready_wall().unwrap_or(self.placed_wall + self.body.promise_ms)
    }

    /// Returns true if the order is scheduled for later and is not yet due to start.
    pub(crate) fn is_scheduled(&self) -> bool {
        self.body.ready_at.is_some() && self.standing.state < State::Starting
    }
}

fn assess(wanted: &Wanted<'_>, candidate: &Candidate<'_>) -> Option<EligibleKitchen> {
    Some(EligibleKitchen {
        choice: choose_kitchen(wanted, std::slice::from_ref(candidate)).ok()?,
        bookings: candidate.report.bookings.clone().unwrap_or_default(),
        rate_milli: candidate.report.limit_milli_per_hour.unwrap_or(RATE_UNKNOWN_MILLI),
    })
}

fn book(row: &OrderRow) -> Option<Booking> {
    row.is_scheduled().then(|| Booking { due_at: row.due_wall(), pizzas: row.body.items.len() as u32 })
}
