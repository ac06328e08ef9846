//! Tests devices that fall due for cleaning.

use brigade_kitchen::{Decision, Event, OrderStatus, Question};

use crate::holding::list_records;
use crate::line::Line;

fn start_rush(robots: u8) -> Line {
    let mut line = Line::new(robots, 2, robots, 0);
    line.configure(|settings| (settings.robot_cleaning_ms, settings.oven_cleaning_ms) = (60_000, 90_000));
    line.order("o1", &["plain"; 16]);
    line
}

#[test]
fn devices_are_drained_one_at_a_time_and_no_pizza_is_lost() {
    let (mut line, mut cleaned) = (start_rush(2), std::collections::BTreeSet::new());
    for _ in 0..100 {
        line.pass(5_000);
        assert!(line.kitchen().devices().filter(|device| device.state_word() == "DRAINING").count() <= 1);
        for incident in line.questions() {
            let Question::Cleaning { device, is_drained: true } = &incident.question else { panic!("{incident:?}") };
            assert!(
                line.known(device.as_str()).lanes.values().all(|lane| lane.content.is_none() && lane.busy.is_empty())
            );
            cleaned.insert(device.clone());
            line.decide(incident.id, Decision::Cleaned);
        }
    }
    assert_eq!((cleaned.len(), line.end_of("o1")), (6, Some(OrderStatus::Ready)));
    assert!(!line.events.iter().any(|event| matches!(event, Event::PizzaDiscarded { .. })));
    assert_eq!(
        list_records(&line, &["format", "ended", "reason", "incidents"])[0],
        "3 CLEANED DUE cleaning: confirmed by ada (I looked)"
    );
    line.assert_sound();
}

#[test]
fn last_robot_of_its_stage_keeps_working_while_staff_are_asked() {
    let mut line = start_rush(1);
    line.configure(|settings| settings.oven_cleaning_ms = 0);
    line.pass(600_000);
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Ready));
    let is_undrained = |incident: &brigade_kitchen::Incident| {
        matches!(incident.question, Question::Cleaning { is_drained: false, .. })
    };
    assert_eq!(line.questions().iter().map(is_undrained).collect::<Vec<_>>(), [true, true]);
    line.configure(|settings| settings.robot_cleaning_ms = 0);
    assert_eq!(line.questions(), []);
    line.assert_sound();
}
