//! Erases what the kitchen knows about a closed order's guest, on request or after the retention.
//!
//! The order keeps its dishes, times and prices. One entry erases the order and the tables in memory. The journal and the audit log are too
//! long for that, so the leader searches them afterwards (`traces`). Each replica then removes the old bytes from its own disk.

mod age;
mod requests;
mod traces;

use serde::{Deserialize, Serialize};

pub(crate) use age::note_clock_step;
pub use requests::Erasure;
pub use traces::Sweep;
pub(crate) use traces::{erase_late_assignment, erase_late_record};

use crate::backend::feed::News;
use crate::hours::DAY_MS;
use crate::message::{Denial, Hint, erase_text};
use crate::orders::counter;
use crate::orders::intake::{changes, identity};
use crate::orders::order::is_revocation;
use crate::personal::erase_guest;
use crate::state::table::{Table, owns_rows};
use crate::{Archive, ArchivedOrder, Kitchen, Order, OrderId, OrderStatus, Refusal, Reply, render_text};

/// The retention of a new kitchen, in days.
const KEEP_DAYS: u64 = 90;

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
    /// Erases the guests from the archive's rows that a `Sweep` has found. Its last entry has `upto`: the last erasure that it has covered.
    /// Since rules version 12.
    EraseTraces { keys: Vec<Vec<u8>>, upto: Option<u64> },
}

/// The state of the retention and of the erasures.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GuestRetention {
    pub chain_keep_days: u64,
    /// No order up to this number has a guest.
    pub erased_upto: u64,
    /// The retention while `guests_keep_days` is not set. 0 in a kitchen that has had orders under earlier rules.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub default_keep_days: u64,
    /// Index of the last entry that has erased a guest.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub erased_index: u64,
    /// The archive has no trace of the guests that were erased up to this index.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub swept_upto: u64,
    /// Index of the entry that ended the last sweep. Earlier entries and snapshots have erased guests.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub clean_index: u64,
    /// Number of erasures on request whose sweep has ended.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub requests: u64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    clock_steps: Vec<age::ClockStep>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Guests {
    rows: Table<u8, GuestRetention>,
}

owns_rows!(Guests, u8, GuestRetention);

impl Guests {
    fn update(&mut self, change: impl FnOnce(&mut GuestRetention)) {
        let mut retention = self.rows.get(&0).cloned().unwrap_or_default();
        change(&mut retention);
        self.rows.insert(0, retention);
    }
}

impl Kitchen {
    pub fn guest_retention(&self) -> GuestRetention {
        self.guests.get(&0).cloned().unwrap_or_default()
    }

    /// Returns true while the order's allergy may still protect its guest. Some kitchens never record a hand-out.
    pub fn needs_guest(&self, order: &Order) -> bool {
        let age_ms = order.ended_at.zip(order.ended_wall).map(|(at, wall)| identity::measure_age(self, at, wall));
        let is_waiting = order.status == OrderStatus::Ready && age_ms.is_some_and(|ms| ms < DAY_MS);
        let is_in_question = self.incidents.open().any(|it| it.question.find_concern().0 == Some(&order.id));
        self.orders.contains(&order.id) || is_waiting || is_in_question
    }
}

impl ArchivedOrder {
    /// Returns the order without its guest, and without the reasons that people have typed about it.
    pub fn without_guest(&self) -> Self {
        let mut erased = erase_guest(self).expect("each field about a guest is optional, a text or a list");
        let order = &mut erased.order;
        order.reason = order.reason.as_deref().and_then(erase_reason);
        order.discarded.iter_mut().flat_map(|pizza| &mut pizza.word).for_each(|word| word.reason.clear());
        // The backend can decrypt the delivery place in it.
        order.receipt.clear();
        erased
    }
}

/// Returns an order's stored reason, unless a person has typed it.
pub(crate) fn erase_reason(stored: &str) -> Option<String> {
    // Before rules version 8, the kitchen stored its own reasons as sentences too. It still acts on this one.
    if is_revocation(&render_text(stored)) { Some(stored.to_owned()) } else { erase_text(stored) }
}

/// Gives a new kitchen its retention. The owner of any other may have meant to keep its guests.
pub(crate) fn begin_retention(kitchen: &mut Kitchen) {
    if !kitchen.has_had_orders() {
        kitchen.guests.update(|retention| retention.default_keep_days = KEEP_DAYS);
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
            kitchen.guests.update(|retention| retention.erased_upto = erased_upto);
            if kitchen.rules().erases_traces() {
                request_sweep(kitchen);
            }
        }
        GuestChange::FollowChain { keep_days } => {
            kitchen.guests.update(|retention| retention.chain_keep_days = *keep_days);
        }
        GuestChange::EraseTraces { keys, upto } => traces::erase_traces(kitchen, keys, *upto, archive),
    }
    Ok(Reply::Done)
}

fn erase_order(kitchen: &mut Kitchen, order: &Order, is_requested: bool, archive: &dyn Archive) -> Result<(), Denial> {
    let closed = counter::find_closed(kitchen, &order.id, archive).filter(|_| !kitchen.needs_guest(order));
    let closed = closed.ok_or_else(|| changes::refuse(order, Hint::GuestStillNeeded))?;
    if kitchen.rules().erases_traces() {
        erase_closed(kitchen, &closed);
        if is_requested {
            requests::remember(kitchen, Erasure::of(order), archive);
        }
        return Ok(());
    }
    let mut erased = erase_guest(&closed).map_err(|_| changes::refuse(order, Hint::GuestStillNeeded))?;
    erased.order.is_erased |= is_requested;
    counter::store_closed(kitchen, &erased);
    kitchen.incidents.erase_guest_of(&order.id);
    Ok(())
}

fn erase_closed(kitchen: &mut Kitchen, closed: &ArchivedOrder) {
    let mut erased = closed.without_guest();
    // An older order that is still open holds `erased_upto` back, so an expired order must say for itself that its allergy is gone.
    erased.order.is_erased = true;
    counter::store_closed(kitchen, &erased);
    erase_tables(kitchen, &closed.order);
}

/// Erases the copies in the state.
fn erase_tables(kitchen: &mut Kitchen, order: &Order) {
    kitchen.incidents.erase_answers_about(order);
    kitchen.holding.erase_reasons_of(&order.id);
    if order.reason.is_some() {
        kitchen.webhooks.erase_reasons_of(&order.id);
    }
    if order.assignment.is_some() {
        kitchen.feed.erase_guest_of(&order.id);
    }
}

fn request_sweep(kitchen: &mut Kitchen) {
    let index = kitchen.index();
    kitchen.guests.update(|retention| retention.erased_index = index);
}

fn report_erasure(kitchen: &mut Kitchen, order: &OrderId) {
    let news = News::Erased { order: order.clone(), kitchen_status: kitchen.status().text() };
    kitchen.feed.push(news, &kitchen.clock);
}
