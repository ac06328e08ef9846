//! Words the state machine's `Clearance` for staff. Nothing here decides whether a person may reach into a station.

use brigade_api::Message;
use brigade_kitchen::{Clearance, Kitchen, Question};

use super::question::{describe_question, is_about_whereabouts, join, needs_claim, write_prompt};

/// Selects the wording of an instruction to reach into `station`. The plain wording says to stop the robots by hand.
pub(crate) fn apply_clearance(message: Message, clearance: &Clearance, station: impl ToString) -> Message {
    match clearance {
        Clearance::Given => message.with("variant", "locked"),
        Clearance::NeedsHold => message.with("variant", "hold"),
        Clearance::AwaitsRobots(robots) => {
            message.with("variant", "wait").with("robots", join(robots)).with("station", station)
        }
        _ => message,
    }
}

/// Returns the prompt for operators, with the precaution that applies now.
pub(crate) fn write_cleared_prompt(question: &Question, kitchen: &Kitchen) -> String {
    if let Question::RobotInTheWay { robot, place, may_go_home: true } = question
        && kitchen.awaits_hands(robot)
    {
        return format!(
            "{robot} has stopped, and may still be in {place}. It stays there until the other incidents about it or that place are closed"
        );
    }
    let Some(station) = question.find_station() else { return write_prompt(question) };
    if needs_claim(question, kitchen) {
        return format!(
            "{} On the command line, that is `incidents claim`",
            describe_question(question, kitchen).to_english()
        );
    }
    if let Question::RobotInTheWay { robot, .. } = question
        && kitchen.is_position_disputed(robot)
    {
        return format!(
            "{robot} disagrees: its sensor says that it is not clear. If you confirm again, another arm may enter at once. {}",
            write_prompt(question)
        );
    }
    let precaution = match kitchen.find_clearance(station) {
        _ if is_about_whereabouts(question, kitchen) => return write_prompt(question),
        Clearance::Given => format!("No robot gets work at {station}."),
        Clearance::NeedsHold => "Hold the robots first.".to_owned(),
        Clearance::AwaitsRobots(robots) => format!("Wait first: {} may still be moving at {station}.", join(robots)),
        _ => return write_prompt(question),
    };
    format!("{precaution} {}", question.text())
}
