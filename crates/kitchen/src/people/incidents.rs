//! Raises and resolves incidents, and closes obsolete ones.

use super::incident::{Answer, Decision, Incident, Question, Subject};
use crate::command::Reply;
use crate::event::Event;
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::message::{Denial, Ending, Message, OrderReason, Violation};
use crate::orders::order::RemakeRequest;
use crate::orders::pizza::{DiscardReason, Place};
use crate::refusal::Refusal;
use crate::vocabulary::Verdict;
use crate::{Archive, Kitchen, Op, devices, journal, leadership, menu, orders, work};

/// Maximum number of closed incidents to retain.
const CLOSED_MAX: usize = 200;

pub(crate) fn raise_incident(kitchen: &mut Kitchen, question: Question, decides_itself_at: Option<Millis>) -> u64 {
    kitchen.incidents.last_id += 1;
    let id = kitchen.incidents.last_id;
    kitchen.event(Event::IncidentRaised {
        incident: id,
        question: kitchen.store_text(Message::Question(question.clone())),
    });
    let incident = Incident {
        id,
        subject: find_subject(kitchen, &question),
        photo: find_photo(kitchen, &question),
        awaits_claim: super::claims::must_be_claimed(kitchen, &question),
        question,
        raised_at: kitchen.now(),
        raised_wall: kitchen.wall(),
        decides_itself_at,
        answer: None,
    };
    kitchen.incidents.insert(incident);
    id
}

fn find_photo(kitchen: &Kitchen, question: &Question) -> Option<crate::Photo> {
    let Question::JudgePizza { pizza, job } = question else { return None };
    kitchen
        .pizzas
        .get(pizza)?
        .judgements
        .iter()
        .rev()
        .filter(|known| known.job == *job)
        .find_map(|known| known.photo.clone())
}

fn find_subject(kitchen: &Kitchen, question: &Question) -> Option<Subject> {
    let (Question::RemoveFromCounter { pizza } | Question::RemoveFromOven { pizza, .. }) = question else {
        return None;
    };
    let order = kitchen.orders.values().find(|order| order.number == pizza.order && order.daily_number > 0)?;
    Some(Subject::of(order, Some(*pizza)))
}

/// Raises an incident, unless an identical one is already open.
pub(crate) fn raise_once(kitchen: &mut Kitchen, question: Question) {
    if !kitchen.incidents.open().any(|i| i.question == question) {
        raise_incident(kitchen, question, None);
    }
}

/// Asks a person to clear a lane. The lane is not used until it has been cleared.
pub(crate) fn ask_to_clear(kitchen: &mut Kitchen, place: Place) {
    let incident = raise_incident(kitchen, Question::ClearLane { place: place.clone() }, None);
    kitchen.devices.block_lane(&place, incident);
}

/// Checks the device's report, and unblocks any lanes that no longer need to be cleared by hand.
pub(crate) fn close_cleared_lanes(kitchen: &mut Kitchen, id: &DeviceId) {
    let Some(device) = kitchen.devices.get(id) else { return };
    let cleared: Vec<(u8, u64)> = device
        .lanes
        .iter()
        .filter_map(|(n, l)| {
            Some((*n, l.blocked.filter(|incident| work::is_block_resolved(kitchen, *incident, l.content))?))
        })
        .collect();
    for (lane, incident) in cleared {
        kitchen.devices.unblock_lane(&Place { device: id.clone(), lane });
        close_incident(kitchen, incident, Ending::LaneEmpty);
    }
}

pub(crate) fn close_incidents_about(kitchen: &mut Kitchen, id: PizzaId, ending: &Ending) {
    let about = |q: &Question| match q {
        Question::WhereIsPizza { pizza }
        | Question::JudgePizza { pizza, .. }
        | Question::ItemFails { pizza, .. }
        | Question::BakeUnconfirmed { pizza, .. }
        | Question::PizzaTakenOut { pizza, .. } => *pizza == id,
        Question::ClearLane { .. }
        | Question::TwinDevices { .. }
        | Question::ObeysAnotherController { .. }
        | Question::DevicesUncontrolled { .. }
        | Question::AnotherCluster { .. }
        | Question::EmergencyStop { .. }
        | Question::RemoveFromCounter { .. }
        | Question::SlotDisputed { .. }
        | Question::PizzaFell { .. }
        | Question::Refill(_)
        | Question::AllergenRemoved(_)
        | Question::AllergenAdded(_)
        | Question::AllergyUnread { .. }
        | Question::AllergenServed { .. }
        | Question::AllergyConflict { .. }
        | Question::MenuRestored { .. }
        | Question::NoTemperature { .. }
        | Question::AllClear { .. }
        | Question::PrecautionKept(_)
        | Question::RobotInTheWay { .. }
        | Question::ColdOven { .. }
        | Question::OrderOverdue { .. }
        | Question::NoOven(_)
        | Question::HoldingLimit { .. }
        | Question::Cleaning { .. }
        | Question::RemoveFromOven { .. } => false,
    };
    let open: Vec<u64> = kitchen.incidents.open().filter(|i| about(&i.question)).map(|i| i.id).collect();
    for incident in open {
        close_incident(kitchen, incident, ending.clone());
    }
}

/// Closes an incident that needs no decision any more.
pub(crate) fn close_incident(kitchen: &mut Kitchen, id: u64, ending: Ending) {
    record_answer(kitchen, id, ending, "", "");
}

pub(crate) fn record_answer(kitchen: &mut Kitchen, id: u64, ending: Ending, actor: &str, reason: &str) {
    let (at, decision) = (kitchen.now(), kitchen.store_text(ending.clone()));
    let Some(incident) = kitchen.incidents.get_mut(&id).filter(|i| i.answer.is_none()) else { return };
    incident.answer =
        Some(Answer { decision: decision.clone(), actor: actor.to_owned(), reason: reason.to_owned(), at });
    kitchen.event(Event::IncidentClosed { incident: id, answer: decision });
    journal::note_answer(kitchen, id, &ending);
    let decided: Vec<u64> = kitchen.incidents.values().filter(|i| i.answer.is_some()).map(|i| i.id).collect();
    let surplus = decided.len().saturating_sub(CLOSED_MAX);
    for old in decided.into_iter().take(surplus) {
        kitchen.incidents.remove(&old);
    }
}

/// Applies a person's decision, and records who made it and why.
pub(crate) fn decide_incident(
    kitchen: &mut Kitchen,
    id: u64,
    decision: &Decision,
    actor: &str,
    reason: &str,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let open = kitchen.incidents.get(&id).filter(|i| i.answer.is_none());
    let Some(question) = open.map(|i| i.question.clone()) else {
        return Err(Refusal::UnknownIncident { incident: id }.into());
    };
    check_decision(kitchen, &question, decision)?;
    match &question {
        Question::HoldingLimit { order, .. } => orders::check_holding_decision(kitchen, order, decision, archive)?,
        Question::AllergyConflict { order, .. } => {
            orders::allergies::check_decision(kitchen, order, decision, archive)?
        }
        _ => {}
    }
    let word = RemakeRequest::new(actor, reason);
    // Close the incident first, because applying the decision may close all incidents for the same pizza.
    record_answer(kitchen, id, Ending::Decided(decision.clone()), &word.actor, &word.reason);
    match &question {
        Question::HoldingLimit { order, pizzas } => {
            orders::follow_holding_decision(kitchen, (order, pizzas), decision, word, archive)
        }
        Question::AllergyConflict { order, conflicts } => {
            orders::allergies::follow_decision(kitchen, (order, conflicts), decision, &word, archive)
        }
        Question::AllergyUnread { order, words } => {
            orders::allergies::settle_words(kitchen, (order, words), &word, archive)
        }
        Question::BakeUnconfirmed { order, pizza } => {
            orders::doubts::follow_bake_decision(kitchen, (order, *pizza), decision, word)
        }
        Question::RemoveFromCounter { pizza } => orders::doubts::replace_rejected(kitchen, *pizza, word, archive),
        Question::Cleaning { device, .. } => drop(devices::confirm_cleaning(kitchen, device, &word)?),
        _ => follow_decision(kitchen, &question, decision),
    }
    Ok(Reply::Done)
}

/// Rejects a decision that is invalid for the incident or the current state.
fn check_decision(kitchen: &Kitchen, question: &Question, decision: &Decision) -> Result<(), Denial> {
    match (question, decision) {
        (Question::WhereIsPizza { .. }, Decision::OnDevice { place }) => {
            if kitchen.devices.lane(place).is_none() {
                return Err(Refusal::UnknownDevice { device: place.device.clone() }.into());
            }
        }
        (Question::EmergencyStop { zone, .. }, Decision::Resolved) => {
            let pressed = kitchen.devices.values().find(|d| d.estop && d.facts.zone == *zone);
            if let Some(device) = pressed.map(|d| &d.id) {
                return Err(Violation::EmergencyStopPressed { device: device.clone() }.into());
            }
        }
        _ if question.accepts(decision) => {}
        _ => return Err(Violation::WrongDecision { question: Box::new(question.clone()) }.into()),
    }
    Ok(())
}

fn follow_decision(kitchen: &mut Kitchen, question: &Question, decision: &Decision) {
    match (question, decision) {
        (Question::WhereIsPizza { pizza }, Decision::PizzaGone) => {
            orders::discard(kitchen, *pizza, DiscardReason::Lost, true)
        }
        (Question::WhereIsPizza { pizza }, Decision::OnDevice { place }) => handle_pizza_found(kitchen, *pizza, place),
        (
            Question::ClearLane { place }
            | Question::SlotDisputed { place, .. }
            | Question::RemoveFromOven { place, .. },
            Decision::LaneClear,
        ) => person_cleared(kitchen, place),
        (Question::JudgePizza { pizza, job }, Decision::Good) => {
            work::record_verdict(kitchen, *pizza, *job, Some(Verdict::Pass), None)
        }
        (Question::JudgePizza { pizza, job }, Decision::Bad) => {
            work::record_verdict(kitchen, *pizza, *job, Some(Verdict::Fail), None)
        }
        (Question::PizzaTakenOut { pizza, .. }, Decision::Good) => work::pack_by_hand(kitchen, *pizza),
        (Question::PizzaTakenOut { pizza, .. }, Decision::Bad) => {
            orders::discard(kitchen, *pizza, DiscardReason::JudgedBad, true)
        }
        (Question::ItemFails { pizza, .. }, Decision::Retry) => orders::retry_item(kitchen, *pizza),
        (Question::ItemFails { order, .. }, Decision::GiveUp) => {
            orders::fail_order(kitchen, order, OrderReason::ItemFails)
        }
        (Question::OrderOverdue { order }, Decision::Retry) => orders::cook_overdue_order(kitchen, order),
        (Question::OrderOverdue { order }, Decision::GiveUp) => {
            orders::fail_order(kitchen, order, OrderReason::Overdue)
        }
        (Question::NoOven(stranded), Decision::GiveUp) => orders::give_up_stranded_orders(kitchen, stranded),
        (Question::RobotInTheWay { robot, place, .. }, Decision::Resolved) => {
            work::confirm_clear(kitchen, robot, place)
        }
        (Question::ColdOven { device }, Decision::Resolved) => devices::restart_preheating(kitchen, device),
        (Question::NoTemperature { device }, _) => devices::waive_thermometer(kitchen, device),
        (Question::AllClear { robots }, _) => super::all_clear::give_all_clear(kitchen, robots),
        (Question::PrecautionKept(kept), _) => menu::follow_precaution_decision(kitchen, kept, decision),
        (Question::TwinDevices { device }, Decision::Resolved) => devices::end_quarantine(kitchen, device),
        (Question::EmergencyStop { zone, .. }, Decision::Resolved) => kitchen.holds.release_unowned_zone(zone),
        (Question::AnotherCluster { rival, .. }, _) => {
            leadership::follow_control_decision(kitchen, decision, Some(*rival))
        }
        (Question::DevicesUncontrolled { .. }, _) => leadership::follow_control_decision(kitchen, decision, None),
        // The other decisions that `check_decision` accepts need no further action.
        _ => {}
    }
}

/// Handles an operator's report that a missing pizza has been found. If the pizza was found on a robot and that robot reports holding
/// it, work on the pizza resumes. If it was found in an idle oven slot, or the robot does not recognize it, the pizza is remade.
fn handle_pizza_found(kitchen: &mut Kitchen, pizza: PizzaId, place: &Place) {
    let oven = kitchen.devices.get(&place.device).is_some_and(|d| d.facts.can(crate::Action::Bake));
    if !oven && kitchen.devices.holds(place, pizza) {
        devices::resume_found_pizza(kitchen, pizza, place.clone());
    }
    if kitchen.pizzas.get(&pizza).is_some_and(|p| p.state == crate::PizzaState::Uncertain) {
        orders::discard(kitchen, pizza, if oven { DiscardReason::BakeFailed } else { DiscardReason::Lost }, true);
    }
}

fn person_cleared(kitchen: &mut Kitchen, place: &Place) {
    // Tell the device that the lane was cleared. Otherwise, a device that has no sensor would keep reporting the lane's old contents.
    if kitchen.devices.lane(place).is_some_and(|lane| lane.content.is_some()) {
        work::instruct(kitchen, &place.device, Op::ClearLane(place.lane), kitchen.settings().start_within_ms);
    }
    kitchen.devices.note_lane_cleared(place);
    devices::expect_reading(kitchen, place, None);
}

/// Closes an incident that has timed out. If it asks about a missing pizza, the pizza is remade.
pub(crate) fn close_unanswered(kitchen: &mut Kitchen, id: u64) {
    let Some(question) = kitchen.incidents.get(&id).map(|i| i.question.clone()) else { return };
    close_incident(kitchen, id, Ending::TimedOut);
    match question {
        Question::WhereIsPizza { pizza } => orders::discard(kitchen, pizza, DiscardReason::Lost, true),
        Question::BakeUnconfirmed { pizza, .. } => orders::doubts::remake_unconfirmed(kitchen, pizza),
        Question::PizzaTakenOut { pizza, .. } => work::give_up_rescue(kitchen, pizza),
        _ => {}
    }
}
