//! The words for an incident's ending in a food-safety record. The record's hash covers them, so they must never change.

use super::Ending;
use crate::Decision;

/// Returns None for an ending whose code is recorded instead.
pub(super) fn word_ending(ending: &Ending) -> Option<String> {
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
