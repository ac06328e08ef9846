//! Tracks the order and the spacing of the pizzas on a topping line.
//!
//! As on a conveyor oven, a lane identifies a pizza, not a position. Only the pizza that started first can be taken from the line's end.

use super::device::{LaneState, Recovery};
use super::health::discipline;
use crate::message::DeviceReason;
use crate::{
    Attempt, AttemptId, Content, Device, DeviceId, DiscardReason, Job, Kitchen, Millis, Outcome, PizzaId, Place, orders,
};

fn find_line<'k>(kitchen: &'k Kitchen, id: &DeviceId) -> Option<&'k Device> {
    kitchen.devices.get(id).filter(|device| device.facts.layout.interval_ms > 0)
}

/// Gives a lane the last position on its line. Called when the line is told to prepare a pizza there.
pub(crate) fn enter_line(kitchen: &mut Kitchen, place: &Place) {
    if find_line(kitchen, &place.device).is_some() {
        let now = kitchen.now();
        kitchen.devices.change_lane(place, |lane| lane.entered_at = now);
    }
}

/// Restarts the interval of a line, because an attempt may have just put a pizza on it.
pub(crate) fn restart_interval(kitchen: &mut Kitchen, attempt: AttemptId, id: &DeviceId) {
    if let Some(line) = find_line(kitchen, id).filter(|_| attempt.task.job == Job::Prep) {
        let free_at = kitchen.now() + line.facts.layout.interval_ms;
        kitchen.devices.get_mut(id).expect("it was looked up above").entry_free_at = free_at;
    }
}

/// After a failed task on a line, remakes the pizzas behind the failed one, and starts to clear the line.
///
/// A line without sensors still lists a pizza that has fallen off. Its discard would then take the next pizza, and each later one would go
/// to the wrong guest. Clearing is safe whether the pizza is there or not, because the line starts nothing until it is empty.
pub(crate) fn clear_line_in_doubt(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let Some(line) = find_line(kitchen, &attempt.device) else {
        return;
    };
    let has_failed = match outcome {
        Outcome::Failed(code) => code != "CANCELLED",
        Outcome::Vanished(_) => true,
        Outcome::Succeeded(_) | Outcome::NotStarted(_) => false,
    };
    let Some(own) = kitchen.devices.lane(attempt.lane()).filter(|lane| has_failed && lane.content.is_some()) else {
        return;
    };
    let is_behind = |place: &Place| {
        place.device == line.id && line.lanes.get(&place.lane).is_some_and(|lane| lane.entered_at > own.entered_at)
    };
    let behind: Vec<PizzaId> =
        kitchen.pizzas.list_active().filter(|pizza| pizza.place().is_some_and(is_behind)).map(|it| it.id).collect();
    kitchen.devices.get_mut(&attempt.device).expect("it was looked up above").recovery = Recovery::Clearing;
    discipline::announce_change(kitchen, &attempt.device, DeviceReason::LineInDoubt);
    for pizza in behind {
        orders::discard(kitchen, pizza, DiscardReason::Lost, true);
    }
}

/// Returns the time until the next pizza may start on a line. It is 0 for any other device.
pub(crate) fn measure_until_entry(kitchen: &Kitchen, line: &Device) -> Millis {
    let is_entering = |attempt: &Attempt| {
        attempt.device == line.id && attempt.id.task.job == Job::Prep && attempt.started_at.is_none()
    };
    match line.facts.layout.interval_ms {
        0 => 0,
        interval_ms if kitchen.attempts.values().any(is_entering) => interval_ms,
        _ => line.entry_free_at.saturating_sub(kitchen.now()),
    }
}

/// Returns true if the lane is on a topping line, and something may be ahead of it. An unknown object may be anywhere.
pub(crate) fn is_behind_another(kitchen: &Kitchen, place: &Place) -> bool {
    has_lane_ahead(kitchen, place, |lane| lane.blocked.is_some())
}

/// Like `is_behind_another`, for the invariants. The entry that opens a pick may afterwards block a lane whose pizza is known to be behind.
pub(crate) fn is_out_of_order(kitchen: &Kitchen, place: &Place) -> bool {
    has_lane_ahead(kitchen, place, |lane| lane.blocked.is_some() && !matches!(lane.content, Some(Content::Pizza(_))))
}

fn has_lane_ahead(kitchen: &Kitchen, place: &Place, may_be_anywhere: fn(&LaneState) -> bool) -> bool {
    let Some(line) = find_line(kitchen, &place.device) else { return false };
    let Some(own) = line.lanes.get(&place.lane) else { return false };
    let is_ahead = |lane: &LaneState| may_be_anywhere(lane) || (!lane.is_free() && lane.entered_at < own.entered_at);
    line.lanes.values().any(is_ahead)
}
