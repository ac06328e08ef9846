//! Frozen wording of the reasons for changes, and of the details in the audit log.

use super::questions::word_cause;
use crate::message::{Detail, DeviceFault, DeviceReason, Ending, OrderReason};
use crate::{Decision, RecipeId};

pub(super) fn word_device_reason(reason: &DeviceReason) -> Option<String> {
    Some(match reason {
        DeviceReason::Announced => "it announced itself".to_owned(),
        DeviceReason::Requested { actor } => format!("requested by {actor}"),
        DeviceReason::OtherHoldsRemain { actor } => format!("{actor} ended their hold, but others remain"),
        DeviceReason::LeftHeldZone { zone } => format!("it left zone {zone} during a hold"),
        DeviceReason::HeartbeatsMissed => "it missed heartbeats".to_owned(),
        DeviceReason::HeartbeatsResumed => "its heartbeats have resumed".to_owned(),
        DeviceReason::Silent => "no heartbeats on any broker".to_owned(),
        DeviceReason::Rebooted => "it rebooted".to_owned(),
        DeviceReason::StartingUp => "it rebooted, and its machine may still move".to_owned(),
        DeviceReason::Twin => "two devices have this ID".to_owned(),
        DeviceReason::Uncontrolled { cause } => word_cause(*cause),
        DeviceReason::ClusterYielded => "this cluster has yielded to another".to_owned(),
        DeviceReason::NoProgress => "its task is making no progress".to_owned(),
        DeviceReason::TooManyFailures => "too many failures".to_owned(),
        DeviceReason::TrialFailed => "it failed its trial task".to_owned(),
        DeviceReason::SelfTestFailed => "its self-test was refused or failed".to_owned(),
        DeviceReason::SelfTestTimedOut => "its self-test timed out".to_owned(),
        DeviceReason::SelfTestPassed => "it passed its self-test, and gets a trial task".to_owned(),
        DeviceReason::RecipeAtFault => "the recipe caused its failures".to_owned(),
        DeviceReason::QuarantineEnded => "its quarantine has ended".to_owned(),
        _ => return None,
    })
}

pub(super) fn word_device_fault(fault: &DeviceFault) -> Option<String> {
    Some(match fault {
        DeviceFault::Task { attempt, code } => format!("{attempt} {code}"),
        DeviceFault::JudgedBad { pizza, job } => format!("{pizza} was judged bad after {}", job.as_str()),
        DeviceFault::RefusesEverything { code } => format!("refuses everything: {code}"),
        DeviceFault::LostDuringTask => "lost in the middle of a task".to_owned(),
        DeviceFault::RebootedDuringTask => "rebooted in the middle of a task".to_owned(),
        DeviceFault::Stuck => "stuck".to_owned(),
        _ => return None,
    })
}

pub(super) fn word_order_reason(reason: &OrderReason) -> Option<String> {
    Some(match reason {
        OrderReason::Revoked => "the backend took it back".to_owned(),
        OrderReason::IdUsedLocally => "this kitchen has a local order of that id".to_owned(),
        OrderReason::KitchenDown { status } => format!("the kitchen is {status}"),
        OrderReason::SoldOut { ingredient } => format!("ingredient {ingredient} is sold out"),
        OrderReason::LastPizzaCancelled => "its last pizza was cancelled".to_owned(),
        OrderReason::ItemFails => "it fails on different devices".to_owned(),
        _ => return None,
    })
}

/// Food-safety records use this wording under every rules version.
pub(crate) fn word_ending(ending: &Ending) -> Option<String> {
    Some(match ending {
        Ending::Decided(decision) => word_decision(decision)?,
        Ending::TimedOut => "nobody answered in time".to_owned(),
        Ending::PizzaFound => "it was found".to_owned(),
        Ending::PizzaInOven => "the oven has it".to_owned(),
        Ending::PizzaOutOfOven => "the oven reports that it is out".to_owned(),
        Ending::PizzaDiscarded => "the pizza was discarded".to_owned(),
        Ending::PizzaJudged => "a camera judged it after all".to_owned(),
        Ending::LaneEmpty => "the device says that the lane is empty".to_owned(),
        Ending::DeviceRetired => "the device is gone".to_owned(),
        Ending::DevicesControlled => "it no longer applies to any device".to_owned(),
        Ending::Merged => "one incident now covers all such devices".to_owned(),
        Ending::Replaced => "a newer incident replaces it".to_owned(),
        Ending::LevelChanged => "the level has changed".to_owned(),
        Ending::OrderClosed => "the order was closed".to_owned(),
        Ending::RobotClear => "the robot reports that it is out of the way".to_owned(),
        Ending::RobotSentHome => "the stopped robot was sent home".to_owned(),
        Ending::BakeConfirmed => "the oven has confirmed the bake after all".to_owned(),
        Ending::RobotSent => "a robot was sent instead".to_owned(),
        _ => return None,
    })
}

fn word_decision(decision: &Decision) -> Option<String> {
    Some(match decision {
        Decision::OnDevice { place } => {
            format!("OnDevice {{ place: Place {{ device: {:?}, lane: {} }} }}", place.device.as_str(), place.lane)
        }
        Decision::PizzaGone => "PizzaGone".to_owned(),
        Decision::LaneClear => "LaneClear".to_owned(),
        Decision::Good => "Good".to_owned(),
        Decision::Bad => "Bad".to_owned(),
        Decision::Retry => "Retry".to_owned(),
        Decision::GiveUp => "GiveUp".to_owned(),
        Decision::Resolved => "Resolved".to_owned(),
        Decision::TakeOver => "TakeOver".to_owned(),
        Decision::HandOut => "HandOut".to_owned(),
        Decision::Remake => "Remake".to_owned(),
        Decision::WriteOff => "WriteOff".to_owned(),
        _ => return None,
    })
}

pub(super) fn word_detail(detail: &Detail) -> Option<String> {
    let join = |recipes: &[RecipeId]| recipes.iter().map(RecipeId::as_str).collect::<Vec<_>>().join(", ");
    Some(match detail {
        Detail::Items { recipes } => join(recipes),
        Detail::ManyItems { recipes, more } => format!("{} and {more} more", join(recipes)),
        Detail::Zone { zone } => format!("zone {zone}"),
        Detail::FoundOn { device, lane } => format!("on_device {device}, lane {lane}"),
        Detail::Token { name, role } => format!("{name}, {role}"),
        Detail::TransferToAny => "to whoever has stored most".to_owned(),
        Detail::TransferTo { node } => format!("to node {node}"),
        Detail::Join { node, peer } => format!("node {node} at {peer}"),
        Detail::Leave { node } => format!("node {node}"),
        Detail::SoldOut => "sold out".to_owned(),
        Detail::Available => "available".to_owned(),
        Detail::Removed => "removed".to_owned(),
        Detail::Counted { level } => format!("counted {level}"),
        Detail::NoLongerCounted => "no longer counted".to_owned(),
        Detail::StockDelivery { delivery, amount } => format!("delivery {delivery} of {amount}"),
        Detail::WebhookDelivery { number } => format!("delivery {number}"),
        Detail::QueueFull => "the queue was full".to_owned(),
        _ => return None,
    })
}
