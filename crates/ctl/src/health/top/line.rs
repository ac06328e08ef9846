//! Builds the overview rows that show what each robot, oven and camera is doing.

use std::collections::BTreeMap;

use brigade_api::kitchen::device::{DeviceView, LaneView};
use brigade_api::kitchen::pizza::PizzaView;

use super::paint::Tone;
use super::rows::remaining;
use super::screen::Screen;
use crate::text;

/// The text and display style of one cell in a column.
pub(crate) type Cell = (String, Tone);

/// Returns the pizzas in all open orders, keyed by ID.
fn pizzas(screen: &Screen) -> BTreeMap<&str, &PizzaView> {
    screen.seen.orders.iter().flat_map(|order| &order.pizzas).map(|pizza| (pizza.id.as_str(), pizza)).collect()
}

fn of_kind<'a>(screen: &'a Screen, kind: &'a str) -> impl Iterator<Item = &'a DeviceView> {
    screen.seen.devices.iter().filter(move |device| device.kind == kind)
}

/// Returns the display style for a device's state.
pub(crate) fn tone(device: &DeviceView) -> Tone {
    match device.state.as_str() {
        "BUSY" => Tone::Good,
        "IDLE" => Tone::Plain,
        "LOST" | "STUCK" => Tone::Bad,
        _ if device.up => Tone::Plain,
        _ => Tone::Warning,
    }
}

/// Describes the work on a lane, for example `bake 43.1.0`.
pub(crate) fn work(lane: &LaneView) -> String {
    let attempt = lane.attempts.first().map_or("", String::as_str);
    let task = attempt.split('#').next().unwrap_or_default();
    match (task.split_once('-'), lane.content.as_deref()) {
        (Some((pizza, job)), _) => format!("{job} {pizza}"),
        (None, Some(content)) => format!("has {content}"),
        (None, None) => String::new(),
    }
}

/// Returns a lane's name, for example `oven1`, or `oven1/0` if the device has several lanes.
fn name(device: &DeviceView, lane: &LaneView, many: bool) -> String {
    if many { format!("{}/{}", text(&device.id), lane.lane) } else { text(&device.id) }
}

/// Returns one row per lane for every robot or camera of the given kind.
pub(crate) fn robots(screen: &Screen, kind: &str) -> Vec<Cell> {
    let of = |device: &DeviceView| {
        let many = device.lanes.len() > 1;
        let row = |lane: &LaneView| {
            let name = name(device, lane, many);
            let state = text(&device.state);
            // For a busy device, show only its work. For other devices, show the state first.
            let state = if state == "BUSY" { String::new() } else { format!("{state} ") };
            (format!("{name:<7} {state}{}", work(lane)), tone(device))
        };
        device.lanes.iter().map(row).collect::<Vec<_>>()
    };
    of_kind(screen, kind).flat_map(of).collect()
}

/// Returns one row per oven slot. An occupied slot shows the remaining baking time. Once the pizza is baked, the slot shows the time until
/// the pizza burns or falls off the conveyor.
pub(crate) fn ovens(screen: &Screen) -> Vec<Cell> {
    let pizzas = pizzas(screen);
    let of = |oven: &DeviceView| {
        let many = oven.lanes.len() > 1;
        let row = |lane: &LaneView| {
            let name = name(oven, lane, many);
            let inside = lane.content.as_deref();
            let (what, tone) = match inside.and_then(|id| pizzas.get(id)) {
                Some(pizza) => countdown(screen, oven, pizza),
                None if oven.state == "IDLE" || oven.state == "BUSY" => (work(lane), Tone::Plain),
                None => (format!("{} {}", text(&oven.state), work(lane)), tone(oven)),
            };
            (format!("{name:<7} {what}"), tone)
        };
        oven.lanes.iter().map(row).collect::<Vec<_>>()
    };
    of_kind(screen, "oven").flat_map(of).collect()
}

/// Formats a pizza's countdown, for example `43.1.0 bakes 12s` (baking time left) or `43.1.0 BURNS 20s` (time until it burns).
fn countdown(screen: &Screen, oven: &DeviceView, pizza: &PizzaView) -> Cell {
    let fate = if oven.conveyor.is_some() { "FALLS" } else { "BURNS" };
    let id = text(&pizza.id);
    let baked = pizza.baked_in_ms.filter(|_| pizza.state == "BAKING");
    match (baked, pizza.burns_in_ms) {
        (Some(ms), _) if ms <= screen.age_ms => (format!("{id} baked"), Tone::Warning),
        (Some(_), _) => (format!("{id} bakes {}", remaining(screen, pizza.baked_in_ms)), Tone::Good),
        (None, Some(_)) => (format!("{id} {fate} {}", remaining(screen, pizza.burns_in_ms)), Tone::Bad),
        (None, None) => (format!("{id} {}", text(&pizza.state)), Tone::Good),
    }
}
