//! Tests which device the journal blames for a wasted pizza, and that it keeps a device's words.

use brigade_kitchen::journal::{Note, Series};
use brigade_kitchen::{Command, PizzaState, Report, TaskState};

use crate::line::Line;
use crate::safe_food::{baking, ends_ready};

fn list_notes(line: &Line) -> Vec<Note> {
    let rows = line.main.archive.iter().filter(|(key, _)| Series::Notes.read_wall(key).is_some());
    rows.flat_map(|(_, value)| Note::read(value).unwrap()).collect()
}

/// Returns the culprit of each wasted pizza, or an empty text.
fn list_culprits(line: &Line) -> Vec<String> {
    let name = |note| match note {
        Note::Wasted { device, .. } => Some(device.map(|id| id.to_string()).unwrap_or_default()),
        _ => None,
    };
    list_notes(line).into_iter().filter_map(name).collect()
}

#[test]
fn no_robot_is_blamed_for_pizza_that_burnt_during_outage() {
    let mut line = baking(1, 1, 1);
    line.outage(70_000);
    ends_ready(&mut line);
    assert_eq!(list_culprits(&line), [""]);
}

#[test]
fn robot_that_broke_down_is_blamed_for_burnt_pizza() {
    let mut line = baking(1, 1, 1);
    line.device("a1").power_off();
    line.pass(90_000);
    assert_eq!(list_culprits(&line), ["a1"]);
    let counts = ["a1", "b1", "oven1"].map(|id| line.kitchen().count_waste_of(&id.parse().unwrap()));
    assert_eq!(counts, [1, 0, 0]);
}

#[test]
fn robot_is_blamed_for_its_rejected_topping_and_camera_is_not() {
    let mut line = Line::new(1, 1, 1, 1);
    line.device("cam1").faults.verdicts = (1, "FAIL");
    line.order("o1", &["seen"]);
    ends_ready(&mut line);
    assert_eq!(list_culprits(&line), ["b1"]);
}

#[test]
fn words_of_failed_device_are_kept_once_and_shortened() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Prepping);
    line.pass(1_000);
    let mut report = line.device("b1").sent.last().unwrap().clone();
    let task = report.tasks.last_mut().unwrap();
    (task.state, task.code, task.detail) = (TaskState::Failed, "JAMMED".to_owned(), "ö".repeat(300));
    for rev in [report.rev + 1, report.rev + 2] {
        line.tenure(Command::RecordReport { device: "b1".parse().unwrap(), report: Report { rev, ..report.clone() } });
    }
    let quote = |note| if let Note::Said { words, .. } = note { Some(words) } else { None };
    assert_eq!(list_notes(&line).into_iter().filter_map(quote).collect::<Vec<_>>(), ["ö".repeat(200)]);
}
