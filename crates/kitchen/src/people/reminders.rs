//! Makes a question louder the longer it stays unanswered, and finally tells the backend.

use crate::backend::feed::News;
use crate::state::table::{Table, owns_rows};
use crate::{DeviceId, Incident, Kitchen, Millis, Question, schedule};

/// Time after which staff are reminded of a question.
const REMIND_MS: Millis = 60_000;
/// Time after which a question is escalated if it stops a device.
const ESCALATE_BLOCKING_MS: Millis = 120_000;
/// Time after which any other question is escalated.
const ESCALATE_MS: Millis = 600_000;
/// Stands for the device in the escalation of a question that is about no device.
const KITCHEN: &str = "kitchen";

/// How loudly an open question must be shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Urgency {
    New,
    /// Staff must be reminded.
    Waiting,
    /// The question has stopped a device for so long that it is an alarm, or a guest is in danger.
    Overdue,
}

/// The subjects that the backend has been told about, until their questions are answered. One jam can raise many questions.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Escalated {
    rows: Table<DeviceId, Millis>,
}

owns_rows!(Escalated, DeviceId, Millis);

impl Question {
    /// Returns true if a device can't work until the question is answered.
    pub fn blocks_device(&self) -> bool {
        match self {
            Self::WhereIsPizza { .. }
            | Self::JudgePizza { .. }
            | Self::ItemFails { .. }
            | Self::RemoveFromCounter { .. }
            | Self::OrderOverdue { .. }
            | Self::NoOven(_)
            | Self::HoldingLimit { .. }
            | Self::AllergenRemoved(_)
            | Self::AllergenAdded(_)
            | Self::AllergyUnread { .. }
            | Self::AllergenServed { .. }
            | Self::PizzaTakenOut { .. }
            | Self::AllergyConflict { .. }
            | Self::MenuRestored { .. }
            | Self::BakeUnconfirmed { .. }
            | Self::PrecautionKept(_)
            | Self::Refill(_) => false,
            Self::Cleaning { is_drained, .. } => *is_drained,
            Self::RemoveFromOven { .. }
            | Self::ClearLane { .. }
            | Self::SlotDisputed { .. }
            | Self::TwinDevices { .. }
            | Self::EmergencyStop { .. }
            | Self::PizzaFell { .. }
            | Self::RobotInTheWay { .. }
            | Self::ColdOven { .. }
            | Self::NoTemperature { .. }
            | Self::AllClear { .. }
            | Self::ObeysAnotherController { .. }
            | Self::DevicesUncontrolled { .. }
            | Self::AnotherCluster { .. } => true,
        }
    }
}

pub(crate) fn measure_urgency(kitchen: &Kitchen, incident: &Incident, now: Millis) -> Urgency {
    match now.saturating_sub(incident.raised_at) {
        _ if matches!(incident.question, Question::AllergenServed { .. }) => Urgency::Overdue,
        ..REMIND_MS => Urgency::New,
        ESCALATE_BLOCKING_MS.. if stops_work(kitchen, &incident.question) => Urgency::Overdue,
        _ => Urgency::Waiting,
    }
}

fn stops_work(kitchen: &Kitchen, question: &Question) -> bool {
    question.blocks_device() || find_holder(kitchen, question).is_some()
}

/// Returns the robot that holds a pizza until a person has judged it.
fn find_holder<'k>(kitchen: &'k Kitchen, question: &Question) -> Option<&'k DeviceId> {
    let Question::JudgePizza { pizza, .. } = question else { return None };
    Some(&kitchen.pizzas.get(pizza)?.place()?.device)
}

fn name_subject(kitchen: &Kitchen, question: &Question) -> DeviceId {
    let device = match question {
        Question::TwinDevices { device }
        | Question::EmergencyStop { device, .. }
        | Question::ColdOven { device }
        | Question::NoTemperature { device } => Some(device),
        Question::RobotInTheWay { robot, .. } => Some(robot),
        Question::AllClear { robots } => robots.first(),
        _ => question.find_station().or_else(|| find_holder(kitchen, question)),
    };
    device.cloned().unwrap_or_else(|| KITCHEN.parse().expect("the constant is a valid ID"))
}

/// Tells the backend of each question that has waited too long. Such an escalation has no failures.
pub(crate) fn escalate_questions(kitchen: &mut Kitchen) {
    let describe = |incident: &Incident| {
        let limit_ms = if stops_work(kitchen, &incident.question) { ESCALATE_BLOCKING_MS } else { ESCALATE_MS };
        (name_subject(kitchen, &incident.question), incident.raised_at, limit_ms)
    };
    let open: Vec<(DeviceId, Millis, Millis)> = kitchen.incidents.open().map(describe).collect();
    // A subject is escalated again only for a question that was raised after its last escalation.
    let is_over =
        |(id, at): &(&DeviceId, &Millis)| !open.iter().any(|(own, raised_at, _)| own == *id && raised_at <= *at);
    for id in kitchen.escalated.iter().filter(is_over).map(|(id, _)| id.clone()).collect::<Vec<_>>() {
        kitchen.escalated.rows.remove(&id);
    }
    for (device, raised_at, limit_ms) in open {
        let waited_ms = kitchen.now().saturating_sub(raised_at);
        match limit_ms.saturating_sub(waited_ms) {
            _ if kitchen.escalated.contains(&device) => {}
            0 => {
                kitchen.escalated.rows.insert(device.clone(), kitchen.now());
                kitchen.feed.push(News::Escalation { device, failures: 0, within_ms: waited_ms }, &kitchen.clock);
            }
            left_ms => schedule::replan_in(kitchen, left_ms),
        }
    }
}
