//! Recognises the kitchen's own pizzas on a device that can't name them, such as one that has restarted.
//!
//! A sensor only says that a lane is occupied. If the kitchen's record has a pizza there, or on its way there, the object is that pizza,
//! and robots can throw it away (`clearing`). Only a discarded pizza gets its name back, so a guess can never reach a guest.

use crate::{
    Attempt, AttemptId, Content, DeviceId, DiscardReason, Job, Kitchen, Outcome, PizzaId, PizzaState, Place, orders,
};

/// Notes the pizza that each lane of a restarted device may hold. Call this before the first report replaces the lanes' contents.
pub(in crate::devices) fn recall_pizzas(kitchen: &mut Kitchen, id: &DeviceId) {
    for place in list_places(kitchen, id) {
        let pizza = find_recorded_pizza(kitchen, &place);
        kitchen.devices.change_lane(&place, |lane| lane.recalled = pizza.or(lane.recalled));
    }
}

fn find_recorded_pizza(kitchen: &Kitchen, place: &Place) -> Option<PizzaId> {
    let lane = kitchen.devices.lane(place)?;
    let is_transport = |attempt: &&AttemptId| !attempt.task.is_home();
    let is_touched = |(gripper, at): &(&Place, &Place)| *gripper == place || *at == place;
    let mut stopped = kitchen.obstructions.iter().filter(|(gripper, it)| is_touched(&(gripper, &it.place)));
    match lane.content {
        Some(Content::Pizza(pizza)) => Some(pizza),
        Some(Content::Unknown) => None,
        None => {
            let moving = lane.busy.iter().find(is_transport).map(|attempt| attempt.task.pizza);
            moving.or_else(|| stopped.find_map(|(_, it)| it.find_pizza()))
        }
    }
}

/// Notes a pizza that was discarded during its load. An oven learns a pizza's name from the bake, which has been cancelled.
pub(crate) fn recall_loaded_pizza(kitchen: &mut Kitchen, load: &Attempt, outcome: &Outcome) {
    let pizza = load.id.task.pizza;
    let may_have_arrived = matches!(outcome, Outcome::Succeeded(_) | Outcome::Vanished(_));
    if load.id.task.job == Job::Load
        && may_have_arrived
        && !kitchen.pizzas.contains(&pizza)
        && !kitchen.devices.holds(&load.touches[1], pizza)
    {
        kitchen.devices.change_lane(&load.touches[1], |lane| lane.recalled = Some(pizza));
    }
}

/// Completes the contents that a report has just set.
pub(in crate::devices) fn name_reported_objects(kitchen: &mut Kitchen, id: &DeviceId) {
    for (place, pizza, content) in list_recalled(kitchen).into_iter().filter(|(place, ..)| place.device == *id) {
        match content {
            Some(Content::Pizza(_)) => forget_pizza(kitchen, &place),
            Some(Content::Unknown) => name_object(kitchen, &place, pizza),
            None => {}
        }
    }
}

/// Names the objects whose pizzas have been discarded since the report, and forgets the pizzas of lanes that are empty.
pub(crate) fn review_recalled_pizzas(kitchen: &mut Kitchen) {
    for (place, pizza, content) in list_recalled(kitchen) {
        let may_arrive =
            kitchen.sensors.contains(&place) || kitchen.devices.get(&place.device).is_some_and(|it| it.starts_up);
        match content {
            None if !may_arrive => forget_pizza(kitchen, &place),
            Some(Content::Unknown) if !kitchen.sensors.is_assumed(&place) => {
                if kitchen.pizzas.get(&pizza).is_some_and(|it| it.state == PizzaState::Uncertain) {
                    orders::discard(kitchen, pizza, DiscardReason::Lost, true);
                }
                name_object(kitchen, &place, pizza);
            }
            None | Some(Content::Unknown | Content::Pizza(_)) => {}
        }
    }
}

fn name_object(kitchen: &mut Kitchen, place: &Place, pizza: PizzaId) {
    if !kitchen.pizzas.contains(&pizza) {
        kitchen.devices.change_lane(place, |lane| lane.content = Some(Content::Pizza(pizza)));
    }
}

fn forget_pizza(kitchen: &mut Kitchen, place: &Place) {
    kitchen.devices.change_lane(place, |lane| lane.recalled = None);
}

pub(in crate::devices) fn list_recalled(kitchen: &Kitchen) -> Vec<(Place, PizzaId, Option<Content>)> {
    let lanes = kitchen.devices.values().flat_map(|device| device.lanes.iter().map(move |lane| (&device.id, lane)));
    lanes
        .filter(|(_, (_, state))| state.recalled.is_some())
        .filter_map(|(id, (&lane, state))| Some((Place { device: id.clone(), lane }, state.recalled?, state.content)))
        .collect()
}

fn list_places(kitchen: &Kitchen, id: &DeviceId) -> Vec<Place> {
    let lanes = kitchen.devices.get(id).into_iter().flat_map(|device| device.lanes.keys());
    lanes.map(|&lane| Place { device: id.clone(), lane }).collect()
}
