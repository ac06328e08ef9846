//! Checks each order against the story, the signs on the doors, the map and the devices' records.

use std::collections::BTreeMap;

use brigade_backend::PlaceError;
use brigade_backend::orders::order::State;
use brigade_backend::store::OrderRow;

use crate::record::{Packed, Record, count_kept};
use crate::story::{Afterthought, Destination, GuestOrder, Story, Trouble, Wish};
use crate::towns::{DAY, HOUR, LAST_ORDER_MS, MINUTE, SHOPS};

/// The outcomes that a week must contain.
pub const EXPECTED: [&str; 11] = [
    "collected",
    "delivered",
    "made for later",
    "made after an edit",
    "made after a move",
    "cancelled",
    "failed",
    "refused: closed",
    "refused: out of reach",
    "refused: sold out",
    "refused: no working kitchen",
];
/// An order that is not made must end this soon after it was due: `give_up_ms`, and a lease.
const GIVE_UP_MS: u64 = 25 * MINUTE;

#[derive(Default)]
pub struct Verdict {
    pub counts: BTreeMap<&'static str, usize>,
    pub faults: Vec<String>,
}

/// The names of an order's outcomes, or what went wrong.
pub type Finding = Result<Vec<&'static str>, String>;

impl Verdict {
    /// `describe` returns the order's records.
    pub fn note(&mut self, finding: Finding, describe: impl Fn() -> String) {
        match finding {
            Ok(outcomes) => outcomes.into_iter().for_each(|outcome| *self.counts.entry(outcome).or_default() += 1),
            Err(fault) => self.faults.push(format!("{fault}: {}", describe())),
        }
    }
}

pub fn require(holds: bool, otherwise: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise.to_owned()) }
}

pub fn judge_week(story: &Story, record: &Record) -> Verdict {
    let mut verdict = Verdict::default();
    for order in &story.orders {
        let packed = record.packed.get(&order.id).map_or(&[][..], Vec::as_slice);
        let (refusal, row) = (record.refusals.get(&order.id), record.rows.get(&order.id));
        let finding = match (refusal, row) {
            (Some(why), None) if packed.is_empty() => judge_refusal(story, order, why),
            (None, Some(row)) => judge_accepted(story, record, order, row, packed),
            _ => Err("it was lost, or was stored although it was refused".to_owned()),
        };
        verdict.note(finding, || format!("{order:?}\n  {refusal:?} {row:?} {packed:?}"));
    }
    verdict
}

fn is_in_reach(order: &GuestOrder, shop: usize, scale: f64) -> bool {
    match order.destination {
        Destination::Pickup(named) => named == shop,
        Destination::Delivery(guest) => SHOPS[shop].reaches(guest, scale),
    }
}

/// Returns true if the kitchen's hours allow the order as it was placed.
fn is_in_hours(order: &GuestOrder, shop: usize) -> bool {
    match order.wish.ready_at {
        None => SHOPS[shop].takes_orders_for_now(order.placed_at),
        // The story places every such order more than `LAST_ORDER_MS` ahead, so the last order time can't have passed.
        Some(ready_at) => ready_at > order.placed_at + LAST_ORDER_MS && SHOPS[shop].can_hand_out(ready_at),
    }
}

/// Returns true if the kitchen had a fault between these times, or was still recovering from one.
fn is_troubled(story: &Story, shop: usize, from: u64, until: u64) -> bool {
    story.faults.iter().any(|fault| fault.shop == shop && fault.during.start <= until && from < fault.during.end + HOUR)
}

fn judge_refusal(story: &Story, order: &GuestOrder, why: &PlaceError) -> Finding {
    let near = || (0..SHOPS.len()).filter(|shop| is_in_reach(order, *shop, 0.99));
    let open = || near().filter(|shop| is_in_hours(order, *shop));
    let (at, is_short) = (order.placed_at, |shop| story.has_trouble(shop, Trouble::StockOut, order.placed_at));
    // A kitchen that is switched off for the night can't report that its stock has been refilled.
    let was_short =
        |shop| (0..DAY).step_by(MINUTE as usize).any(|ms| story.has_trouble(shop, Trouble::StockOut, at - ms));
    let is_excused = |shop| is_troubled(story, shop, at, at) || (!SHOPS[shop].is_open(at) && was_short(shop));
    require(open().all(is_excused), "it was refused, although a kitchen could serve it")?;
    let (outcome, is_true) = match why {
        PlaceError::OutOfReach => ("refused: out of reach", near().next().is_none()),
        PlaceError::Closed { opens_wall } => {
            let is_opening =
                |wall: u64| wall > at && SHOPS.iter().any(|shop| shop.is_open(wall) && !shop.is_open(wall - 1));
            ("refused: closed", open().next().is_none() && opens_wall.is_some_and(is_opening))
        }
        PlaceError::SoldOut(_) => ("refused: sold out", (0..SHOPS.len()).any(|shop| is_short(shop) || was_short(shop))),
        PlaceError::NoKitchen(_) | PlaceError::TooLate { .. } => ("refused: no working kitchen", true),
        _ => ("", false),
    };
    require(is_true, "the reason for its refusal is not true").map(|()| vec![outcome])
}

fn judge_accepted(story: &Story, record: &Record, order: &GuestOrder, row: &OrderRow, packed: &[Packed]) -> Finding {
    let able = || (0..SHOPS.len()).filter(|shop| is_in_reach(order, *shop, 1.01) && is_in_hours(order, *shop));
    require(able().next().is_some(), "it was accepted, although no kitchen in reach was open")?;
    require(row.standing.assignment <= 6, "it went round in circles")?;
    let wish = Wish { pizzas: row.body.items.len(), ready_at: row.body.ready_at.map(|time| time.0) };
    let afterthought = record.list_accepted(order).next().map(|(_, thought)| thought);
    let is_edited = matches!(afterthought, Some(Afterthought::Edit(edit)) if edit == wish);
    require(wish == order.wish || is_edited, "it was changed, although the guest did not ask for that")?;
    let due_at = wish.ready_at.unwrap_or(order.placed_at + 30 * MINUTE);
    let is_disturbed = (0..SHOPS.len())
        .any(|shop| is_in_reach(order, shop, 1.01) && is_troubled(story, shop, order.placed_at, due_at));
    match row.standing.state {
        State::Ready => {
            let mut outcomes = judge_made(record, order, wish, row, packed)?;
            require(
                is_disturbed || packed.iter().all(|pizza| pizza.wall <= due_at + 10 * MINUTE),
                "it was late without a cause",
            )?;
            outcomes.extend(is_edited.then_some("made after an edit"));
            Ok(outcomes)
        }
        State::Cancelled => {
            require(count_kept(packed) <= wish.pizzas, "it was cancelled, and made more than once")?;
            require(matches!(afterthought, Some(Afterthought::Cancel)), "nobody cancelled it")
                .map(|()| vec!["cancelled"])
        }
        State::Failed => {
            require(
                packed.is_empty() && !row.reason.is_empty(),
                "it failed without a reason, or was made all the same",
            )?;
            let could_step_in = |shop: usize| {
                is_in_reach(order, shop, 0.99)
                    && [order.placed_at.max(due_at - 30 * MINUTE), due_at].iter().all(|wall| SHOPS[shop].is_open(*wall))
                    && !is_troubled(story, shop, order.placed_at, due_at + GIVE_UP_MS)
            };
            require(
                is_disturbed && !(0..SHOPS.len()).any(could_step_in),
                "it failed, although a kitchen could serve it",
            )?;
            require(row.changed_wall <= due_at + GIVE_UP_MS, "its guest was told too late").map(|()| vec!["failed"])
        }
        _ => Err("it never ended".to_owned()),
    }
}

fn judge_made(record: &Record, order: &GuestOrder, wish: Wish, row: &OrderRow, packed: &[Packed]) -> Finding {
    require(count_kept(packed) == wish.pizzas, "it was not made exactly once")?;
    let (index, shop) = (packed[0].shop, &SHOPS[packed[0].shop]);
    require(packed.iter().all(|pizza| pizza.shop == index), "two kitchens made it")?;
    require(
        row.standing.kitchen.as_ref().is_some_and(|id| id.as_str() == shop.id),
        "the backend names another kitchen",
    )?;
    require(is_in_reach(order, index, 1.01), "its kitchen is out of reach")?;
    let arrived_at = record.arrivals[&(order.id.clone(), index)];
    match wish.ready_at {
        Some(ready_at) => {
            require(shop.can_hand_out(ready_at), "its kitchen was closed when it was due")?;
            require(packed.iter().all(|pizza| pizza.wall + 20 * MINUTE >= ready_at), "it was made far too early")?;
        }
        None => require(shop.is_open(arrived_at), "its kitchen was closed when it arrived")?,
    }
    let kind = if matches!(order.destination, Destination::Pickup(_)) { "collected" } else { "delivered" };
    let has_moved =
        (0..SHOPS.len()).any(|other| other != index && record.arrivals.contains_key(&(order.id.clone(), other)));
    let more = [wish.ready_at.map(|_| "made for later"), has_moved.then_some("made after a move")];
    Ok([kind].into_iter().chain(more.into_iter().flatten()).collect())
}
