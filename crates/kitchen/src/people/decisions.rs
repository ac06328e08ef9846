//! Lists the decisions that each question accepts. The state machine refuses all others, and the API offers exactly these.

use super::incident::{Decision, Question};
use crate::Uncontrolled;

const PIZZA_GONE: &str = "pizza_gone";
const ON_DEVICE: &str = "on_device";
const LANE_CLEAR: &str = "lane_clear";
const GOOD: &str = "good";
const BAD: &str = "bad";
const RETRY: &str = "retry";
const GIVE_UP: &str = "give_up";
const RESOLVED: &str = "resolved";
const TAKE_OVER: &str = "take_over";
const HAND_OUT: &str = "hand_out";
const REMAKE: &str = "remake";
const WRITE_OFF: &str = "write_off";
const CLEANED: &str = "cleaned";
const KEEP: &str = "keep";
const REMOVE: &str = "remove";

impl Question {
    /// Returns the names of the possible decisions, in the order in which the pages offer them.
    pub fn decisions(&self) -> &'static [&'static str] {
        match self {
            Self::WhereIsPizza { .. } => &[PIZZA_GONE, ON_DEVICE],
            Self::ClearLane { .. } | Self::SlotDisputed { .. } | Self::RemoveFromOven { .. } => &[LANE_CLEAR],
            Self::JudgePizza { .. } | Self::PizzaTakenOut { .. } | Self::BakeUnconfirmed { .. } => &[GOOD, BAD],
            Self::NoTemperature { .. } => &[GOOD],
            Self::PrecautionKept(_) => &[KEEP, REMOVE],
            Self::ItemFails { .. } | Self::OrderOverdue { .. } => &[RETRY, GIVE_UP],
            Self::NoOven(_) => &[RESOLVED, GIVE_UP],
            Self::HoldingLimit { .. } => &[HAND_OUT, REMAKE, WRITE_OFF],
            Self::AllergyConflict { .. } => &[REMAKE, WRITE_OFF, HAND_OUT],
            Self::Cleaning { .. } => &[CLEANED],
            Self::DevicesUncontrolled { cause: Uncontrolled::Foreign { .. }, .. }
            | Self::AnotherCluster { has_yielded: true, .. } => &[RESOLVED, TAKE_OVER],
            Self::DevicesUncontrolled { cause: Uncontrolled::Deaf, .. }
            | Self::AnotherCluster { has_yielded: false, .. }
            | Self::TwinDevices { .. }
            | Self::ObeysAnotherController { .. }
            | Self::EmergencyStop { .. }
            | Self::RemoveFromCounter { .. }
            | Self::Refill(_)
            | Self::AllergenRemoved(_)
            | Self::AllergenAdded(_)
            | Self::AllergyUnread { .. }
            | Self::AllergenServed { .. }
            | Self::MenuRestored { .. }
            | Self::PizzaFell { .. }
            | Self::RobotInTheWay { .. }
            | Self::AllClear { .. }
            | Self::ColdOven { .. } => &[RESOLVED],
        }
    }

    pub(super) fn accepts(&self, decision: &Decision) -> bool {
        self.decisions().contains(&name_decision(decision))
    }
}

fn name_decision(decision: &Decision) -> &'static str {
    match decision {
        Decision::PizzaGone => PIZZA_GONE,
        Decision::OnDevice { .. } => ON_DEVICE,
        Decision::LaneClear => LANE_CLEAR,
        Decision::Good => GOOD,
        Decision::Bad => BAD,
        Decision::Retry => RETRY,
        Decision::GiveUp => GIVE_UP,
        Decision::Resolved => RESOLVED,
        Decision::TakeOver => TAKE_OVER,
        Decision::HandOut => HAND_OUT,
        Decision::Remake => REMAKE,
        Decision::WriteOff => WRITE_OFF,
        Decision::Cleaned => CLEANED,
        Decision::Keep => KEEP,
        Decision::Remove => REMOVE,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_name_is_the_encoded_one() {
        let simple = [PIZZA_GONE, LANE_CLEAR, GOOD, BAD, RETRY, GIVE_UP, RESOLVED, TAKE_OVER, HAND_OUT, REMAKE];
        for name in simple.into_iter().chain([ON_DEVICE, WRITE_OFF, CLEANED, KEEP, REMOVE]) {
            let encoded = serde_json::json!({ "decision": name, "place": { "device": "robot1", "lane": 0 } });
            assert_eq!(name_decision(&serde_json::from_value(encoded).unwrap()), name);
        }
    }
}
