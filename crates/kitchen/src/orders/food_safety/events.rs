//! Writes the food-safety records of things that a person did: cleanings, and hand-outs after the holding limit.

use std::collections::BTreeMap;

use super::{CLEANING_FORMAT, COLUMNS, KeptRecord, append_record, escape_fields, text};
use crate::orders::counter::holding::Packed;
use crate::orders::order::RemakeRequest;
use crate::{Device, DeviceKind, Kitchen, Order, OrderStatus, Pizza};

/// Writes the record of a cleaning. The device is in the column of its first step, and `incidents` names the person.
pub(crate) fn record_cleaning(kitchen: &mut Kitchen, device: &Device, word: &RemakeRequest, is_due: bool) {
    let column = match device.facts.kind {
        DeviceKind::Oven => "oven",
        DeviceKind::AfterOven => "finish_device",
        DeviceKind::BeforeOven | DeviceKind::Both | DeviceKind::Camera | DeviceKind::Human => "prep_device",
    };
    let known = [
        ("ended", "CLEANED".to_owned()),
        ("reason", if is_due { "DUE" } else { "EARLY" }.to_owned()),
        (column, device.id.to_string()),
        ("incidents", format!("cleaning: confirmed by {}", name_person(word))),
    ];
    record_event(kitchen, known);
}

/// Writes the record of a pizza that leaves after its holding limit. `finish_end` is the time at which it was packed.
pub(in crate::orders) fn record_late_hand_out(kitchen: &mut Kitchen, order: &Order, pizza: &Pizza, packed: &Packed) {
    let (age, limit) = (text::seconds(packed.measure_age(kitchen)), text::seconds(packed.limit_ms));
    // A record can never be erased, and a typed reason may name the guest.
    let name =
        |word: &RemakeRequest| if kitchen.rules().erases_traces() { word.actor.clone() } else { name_person(word) };
    let person = packed.release.as_ref().map(name).unwrap_or_default();
    let known = [
        ("order", order.id.to_string()),
        ("order_status", OrderStatus::Collected.as_str().to_owned()),
        ("pizza", pizza.id.to_string()),
        ("generation", pizza.id.generation.to_string()),
        ("recipe", pizza.recipe.to_string()),
        ("ended", "HANDED_OUT".to_owned()),
        ("reason", "PAST_HOLDING_LIMIT".to_owned()),
        ("finish_end", text::rfc3339(packed.wall)),
        ("incidents", format!("holding-limit: held for {age} s with a limit of {limit} s, HandOut by {person}")),
    ];
    record_event(kitchen, known);
}

fn name_person(word: &RemakeRequest) -> String {
    if word.reason.is_empty() { word.actor.clone() } else { format!("{} ({})", word.actor, word.reason) }
}

/// Appends a record with these columns. Apart from those that every record has, the others stay empty.
fn record_event<const N: usize>(kitchen: &mut Kitchen, known: [(&str, String); N]) {
    let (chain, wall) = (&kitchen.orders.food, kitchen.wall());
    let mut known = BTreeMap::from(known);
    known.extend([
        ("format", CLEANING_FORMAT.to_string()),
        ("seq", (chain.records + 1).to_string()),
        ("recorded_at", text::rfc3339(wall)),
        ("kitchen", chain.kitchen.clone()),
        ("ended_at", text::rfc3339(wall)),
    ]);
    let fields: Vec<String> =
        COLUMNS[..COLUMNS.len() - 2].iter().map(|name| known.get(name).cloned().unwrap_or_default()).collect();
    let line = text::seal(&escape_fields(&fields), chain.head());
    append_record(kitchen, KeptRecord { wall, line });
}
