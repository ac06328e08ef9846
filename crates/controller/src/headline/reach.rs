//! Words the state machine's `Clearance` for staff. Nothing here decides whether a person may reach into a station.

use brigade_kitchen::{Clearance, Kitchen, Question};
use brigade_web::Message;

use super::question::{join, write_prompt};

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
    let Some(station) = question.find_station() else { return write_prompt(question) };
    let precaution = match kitchen.find_clearance(station) {
        Clearance::Given => format!("No robot gets work at {station}."),
        Clearance::NeedsHold => "Hold the robots first.".to_owned(),
        Clearance::AwaitsRobots(robots) => format!("Wait first: {} may still be moving at {station}.", join(robots)),
        _ => return write_prompt(question),
    };
    format!("{precaution} {}", question.text())
}
