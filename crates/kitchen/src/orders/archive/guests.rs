//! Erases what a closed order says about its guest, on request or after the retention.
//!
//! The order keeps its dishes, times and prices. Its food-safety records never had the guest's data.

use serde::{Deserialize, Serialize};

use crate::backend::feed::News;
use crate::hours::DAY_MS;
use crate::message::{Denial, Hint};
use crate::orders::counter;
use crate::orders::intake::{changes, identity};
use crate::personal::erase_guest;
use crate::state::table::{Table, owns_rows};
use crate::{Archive, Kitchen, Order, OrderId, OrderStatus, Refusal, Reply};

/// A change to the data about guests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum GuestChange {
    /// Erases the guest of one order, also at the backend.
    Erase { order: OrderId },
    /// The same at the backend's request, which is confirmed even if the kitchen does not have the order.
    EraseForBackend { order: OrderId },
    /// Erases the guests of orders whose retention has ended. No order up to the number `upto` has a guest afterwards.
    Expire { orders: Vec<OrderId>, upto: u64 },
    /// Records the backend's retention. 0 sets no limit.
    FollowChain { keep_days: u64 },
}

/// The state of the retention.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GuestRetention {
    pub chain_keep_days: u64,
    /// No order up to this number has a guest.
    pub erased_upto: u64,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Guests {
    rows: Table<u8, GuestRetention>,
}

owns_rows!(Guests, u8, GuestRetention);

impl Kitchen {
    pub fn guest_retention(&self) -> GuestRetention {
        self.guests.get(&0).copied().unwrap_or_default()
    }

    /// Returns true while the order's allergy may still protect its guest. Some kitchens never record a hand-out.
    pub fn needs_guest(&self, order: &Order) -> bool {
        let age_ms = order.ended_at.zip(order.ended_wall).map(|(at, wall)| identity::measure_age(self, at, wall));
        let is_waiting = order.status == OrderStatus::Ready && age_ms.is_some_and(|ms| ms < DAY_MS);
        let is_in_question = self.incidents.open().any(|it| it.question.find_concern().0 == Some(&order.id));
        self.orders.contains(&order.id) || is_waiting || is_in_question
    }
}

/// Refuses to bring an order back to the counter or to the ovens without its guest's allergy.
pub(in crate::orders) fn check_guest_is_known(kitchen: &Kitchen, order: &Order) -> Result<(), Denial> {
    let is_erased = order.is_erased || order.number <= kitchen.guest_retention().erased_upto;
    if is_erased { Err(changes::refuse(order, Hint::GuestErased)) } else { Ok(()) }
}

pub(crate) fn change_guests(
    kitchen: &mut Kitchen,
    change: &GuestChange,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let retention = kitchen.guest_retention();
    match change {
        GuestChange::Erase { order: id } => {
            let order = kitchen.orders.find_known(id, archive).ok_or(Refusal::UnknownOrder { order: id.clone() })?;
            if order.status == OrderStatus::Returned {
                return Err(changes::refuse(&order, Hint::ErasedAtBackend));
            }
            erase_order(kitchen, &order, true, archive)?;
            if order.assignment.is_some() {
                report_erasure(kitchen, id);
            }
        }
        GuestChange::EraseForBackend { order: id } => {
            if let Some(order) = kitchen.orders.find_known(id, archive).filter(|order| order.assignment.is_some()) {
                erase_order(kitchen, &order, true, archive)?;
            }
            report_erasure(kitchen, id);
        }
        GuestChange::Expire { orders, upto } => {
            let mut erased_upto = *upto;
            for order in Vec::from_iter(orders.iter().filter_map(|id| kitchen.orders.find_known(id, archive))) {
                if erase_order(kitchen, &order, false, archive).is_err() {
                    erased_upto = erased_upto.min(order.number - 1);
                }
            }
            kitchen.guests.rows.insert(0, GuestRetention { erased_upto, ..retention });
        }
        GuestChange::FollowChain { keep_days } => {
            kitchen.guests.rows.insert(0, GuestRetention { chain_keep_days: *keep_days, ..retention });
        }
    }
    Ok(Reply::Done)
}

fn erase_order(kitchen: &mut Kitchen, order: &Order, is_requested: bool, archive: &dyn Archive) -> Result<(), Denial> {
    let closed = counter::find_closed(kitchen, &order.id, archive).filter(|_| !kitchen.needs_guest(order));
    let erased = closed.and_then(|closed| erase_guest(&closed).ok());
    let mut erased = erased.ok_or_else(|| changes::refuse(order, Hint::GuestStillNeeded))?;
    // An older order that is still open holds `erased_upto` back, so an expired order must say for itself that its allergy is gone.
    erased.order.is_erased |= is_requested || kitchen.rules().settles_doubts();
    counter::store_closed(kitchen, &erased);
    kitchen.incidents.erase_guest_of(&order.id);
    Ok(())
}

fn report_erasure(kitchen: &mut Kitchen, order: &OrderId) {
    let news = News::Erased { order: order.clone(), kitchen_status: kitchen.status().text() };
    kitchen.feed.push(news, &kitchen.clock);
}
