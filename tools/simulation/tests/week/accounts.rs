//! Compares the three records of each order after restores. It makes no demands on routing or punctuality, which `judge` checks.

use brigade_backend::orders::order::State;
use brigade_backend::store::OrderRow;

use crate::judge::{Finding, Verdict, require};
use crate::record::{Packed, Record, count_kept};
use crate::story::{Afterthought, GuestOrder, Story};
use crate::towns::SHOPS;

/// The outcomes that the stories of a run must contain between them.
pub const EXPECTED: [&str; 5] = ["made", "cancelled", "edited", "recovered by the backend", "recovered by a kitchen"];

pub fn compare_records(story: &Story, record: &Record) -> Verdict {
    let mut verdict = Verdict::default();
    for order in &story.orders {
        let (packed, row) = (record.packed.get(&order.id).map_or(&[][..], Vec::as_slice), record.rows.get(&order.id));
        verdict.note(judge_order(record, order, row, packed), || {
            let accepted: Vec<_> = record.list_accepted(order).collect();
            format!("{order:?}\n  accepted: {accepted:?}\n  {row:?}\n  {packed:?}")
        });
    }
    verdict
}

fn judge_order(record: &Record, order: &GuestOrder, row: Option<&OrderRow>, packed: &[Packed]) -> Finding {
    let (losses, id) = (&record.losses, &order.id);
    if record.refusals.contains_key(id) {
        return require(row.is_none() && packed.is_empty(), "it was refused, but exists").map(|()| vec!["refused"]);
    }
    require(row.is_none_or(|row| !row.standing.state.is_open()), "it never ended")?;
    let wrong = match row.ok_or("it was lost".to_owned()).and_then(|row| judge_row(record, order, row, packed)) {
        Ok(outcomes) => return Ok(outcomes),
        Err(wrong) => wrong,
    };
    let kitchens = record.arrivals.keys().filter(|(arrived, _)| arrived == id).count();
    let is_made_twice = count_makers(record, order, packed) > 1;
    let is_escalated = record.escalations.iter().any(|text| text.starts_with(&format!("Order {id} ")));
    let excuses = [
        (losses.forgotten_twice.contains(id), "lost: both sides forgot"),
        (losses.undelivered.contains(id), "lost: no kitchen had received it"),
        (losses.cut_off.contains(id) && kitchens > 1 && !is_made_twice, "lost: given to a second kitchen"),
        (losses.cut_off.contains(id) && is_escalated, "lost: made twice, and escalated"),
    ];
    excuses.into_iter().find(|(applies, _)| *applies).map(|(_, name)| vec![name]).ok_or(wrong)
}

/// Counts the kitchens that have made the order. One that a cancellation stopped before its last pizza has not.
fn count_makers(record: &Record, order: &GuestOrder, packed: &[Packed]) -> usize {
    let cancelled_at = record.list_accepted(order).find(|(_, thought)| matches!(thought, Afterthought::Cancel));
    let is_maker = |shop: &usize| {
        let own: Vec<u64> = packed.iter().filter(|pizza| pizza.shop == *shop).map(|pizza| pizza.wall).collect();
        let Some(last_wall) = own.iter().max() else { return false };
        // A kitchen needs only as many pizzas as the order had when it stopped, unless it had not heard of a reduction.
        let heard = record
            .list_accepted(order)
            .filter(|(at, _)| record.calls.range((*shop, *at)..=(*shop, *last_wall.max(at))).next().is_some());
        let size = heard.filter_map(|(_, thought)| thought.list_changes().0).last().unwrap_or(order.wish.pizzas);
        cancelled_at.is_none() || own.len() >= size
    };
    (0..SHOPS.len()).filter(is_maker).count()
}

fn judge_row(record: &Record, order: &GuestOrder, row: &OrderRow, packed: &[Packed]) -> Finding {
    let cancelled_at = record.list_accepted(order).find(|(_, thought)| matches!(thought, Afterthought::Cancel));
    let is_restarted = record.losses.restarted.contains(&order.id);
    let mut outcomes = match row.standing.state {
        State::Cancelled => {
            require(packed.iter().all(|pizza| pizza.shop == packed[0].shop), "two kitchens worked on it")?;
            require(cancelled_at.is_some(), "nobody cancelled it").map(|()| vec!["cancelled"])?
        }
        State::Failed => {
            require(packed.is_empty() || is_restarted, "it failed, but was made")?;
            require(!row.reason.is_empty(), "it failed without a reason").map(|()| vec!["failed"])?
        }
        _ => {
            require(cancelled_at.is_none_or(|(at, _)| is_too_late(record, at, packed)), "it was cancelled, but made")?;
            judge_made(record, order, row, packed, is_restarted)?
        }
    };
    outcomes.extend(record.losses.forgotten_by_backend.contains_key(&order.id).then_some("recovered by the backend"));
    outcomes.extend(record.losses.forgotten_by_kitchen.contains(&order.id).then_some("recovered by a kitchen"));
    Ok(outcomes)
}

/// Returns true if the kitchen had finished the order before a cancellation at this time could reach it.
fn is_too_late(record: &Record, cancelled_at: u64, packed: &[Packed]) -> bool {
    let is_unaware = |pizza: &Packed| {
        let heard_at = record.calls.range((pizza.shop, cancelled_at + 1)..(pizza.shop + 1, 0)).next();
        heard_at.is_none_or(|(_, heard_at)| pizza.wall <= *heard_at)
    };
    packed.iter().all(is_unaware)
}

fn judge_made(record: &Record, order: &GuestOrder, row: &OrderRow, packed: &[Packed], is_restarted: bool) -> Finding {
    let (pizzas, ready_at) = (row.body.items.len(), row.body.ready_at.map(|time| time.0));
    let is_named = |pizza: &Packed| row.standing.kitchen.as_ref().is_some_and(|id| id.as_str() == SHOPS[pizza.shop].id);
    if is_restarted {
        require(packed.iter().filter(|pizza| is_named(pizza)).count() >= pizzas, "it shows more than was made")?;
    } else {
        require(packed.iter().all(is_named), "another kitchen made it")?;
        require(count_kept(packed) == pizzas, "it shows other items than were made")?;
    }
    let (mut sizes, mut times) = (vec![(0, order.wish.pizzas)], vec![(0, order.wish.ready_at)]);
    for (at, thought) in record.list_accepted(order) {
        let (size, time) = thought.list_changes();
        sizes.extend(size.map(|size| (at, size)));
        times.extend(time.map(|time| (at, time)));
    }
    let refused_at = record.refused_edits.get(&order.id).copied();
    require(is_last_accepted(&sizes, pizzas, refused_at), "an edit of its items vanished")?;
    require(is_last_accepted(&times, ready_at, refused_at), "an edit of its time vanished")?;
    let is_edited = (pizzas, ready_at) != (order.wish.pizzas, order.wish.ready_at);
    Ok(["made"].into_iter().chain(is_edited.then_some("edited")).collect())
}

/// Returns true if the value is the last one that was accepted, or an earlier one while the shop has read a refusal since.
fn is_last_accepted<T: PartialEq>(accepted: &[(u64, T)], value: T, refused_at: Option<u64>) -> bool {
    let (last_at, last) = accepted.last().unwrap();
    *last == value || (accepted.iter().any(|(_, earlier)| *earlier == value) && refused_at > Some(*last_at))
}
