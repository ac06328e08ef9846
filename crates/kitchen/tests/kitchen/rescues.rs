//! Tests the ending of a pizza that staff take out of an oven that no robot can unload.

use brigade_kitchen::{Decision, DiscardReason, Event, Job, OrderStatus, PizzaId, PizzaState, Question, TaskState};

use crate::food_safety::{field, lines};
use crate::line::Line;
use crate::stopped_robots::{await_job, end_running_task};
use crate::unattended::hold;

/// Returns a kitchen on hold, whose only pizza has reached this state.
fn strand_pizza(state: PizzaState) -> Line {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Baking);
    line.pass(3_000);
    hold(&mut line, true);
    line.until_state(state);
    line.pass(3_000);
    line
}

/// Takes the pizza out, and waits for the question about it.
fn take_out(line: &mut Line) -> (PizzaId, u64, Question) {
    let (pizza, slot) = (line.pizza().id, line.pizza().oven.clone().unwrap());
    line.world.take(&slot);
    line.device(slot.device.as_str()).forget(&slot);
    line.until("staff are asked", |line| !line.questions().is_empty());
    let incident = line.questions().remove(0);
    (pizza, incident.id, incident.question)
}

fn list_discards(line: &Line) -> Vec<DiscardReason> {
    let read = |event: &Event| if let Event::PizzaDiscarded { reason, .. } = event { Some(*reason) } else { None };
    line.events.iter().filter_map(read).collect()
}

fn list_questions(line: &Line) -> Vec<Question> {
    line.questions().into_iter().map(|incident| incident.question).collect()
}

#[test]
fn pizza_with_good_bake_can_be_packed_by_hand() {
    let mut line = strand_pizza(PizzaState::Baked);
    let (pizza, incident, question) = take_out(&mut line);
    assert!(matches!(question, Question::PizzaTakenOut { .. }), "{question:?}");
    line.pass(120_000);
    line.decide(incident, Decision::Good);
    assert_eq!((line.end_of("o1"), list_discards(&line)), (Some(OrderStatus::Ready), vec![]));
    let packed = line.archived(&"o1".parse().unwrap()).unwrap().pizzas.remove(0);
    assert_eq!((packed.id, packed.state), (pizza, PizzaState::Packed));
    let record = lines(&line).pop().unwrap();
    assert_eq!(["ended", "unload_device", "finish_device"].map(|column| field(&record, column)), ["PACKED", "", ""]);
    assert!(field(&record, "out_of_oven_s").parse::<f64>().is_ok_and(|s| (3.0..40.0).contains(&s)), "{record}");
    assert!(field(&record, "incidents").contains("taken-out-by-hand: Good by ada"), "{record}");
}

#[test]
fn pizza_that_staff_throw_away_is_remade() {
    let mut line = strand_pizza(PizzaState::Baked);
    let (_, incident, _) = take_out(&mut line);
    line.decide(incident, Decision::Bad);
    assert_eq!((list_discards(&line), list_questions(&line)), (vec![DiscardReason::JudgedBad], vec![]));
    hold(&mut line, false);
    line.until("the remake is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn pizza_that_left_before_its_bake_ended_can_only_be_thrown_away() {
    let mut line = strand_pizza(PizzaState::Baking);
    let (pizza, _, question) = take_out(&mut line);
    assert_eq!((question, list_discards(&line).len()), (Question::RemoveFromCounter { pizza }, 1));
}

#[test]
fn staff_are_told_to_throw_pizza_away_if_its_question_ends_otherwise() {
    let endings: [fn(&mut Line, u64); 3] = [
        |line, _| line.pass(301_000),
        |line, _| drop(line.cancel("o1")),
        |line, incident| {
            line.take_charge(false);
            line.decide(incident, Decision::Good);
        },
    ];
    for end in endings {
        let mut line = strand_pizza(PizzaState::Baked);
        let (pizza, incident, _) = take_out(&mut line);
        end(&mut line, incident);
        assert_eq!(list_questions(&line), [Question::RemoveFromCounter { pizza }]);
        assert_ne!(line.end_of("o1"), Some(OrderStatus::Ready));
    }
}

#[test]
fn robot_keeps_its_words_until_it_completes_step() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    let robot = await_job(&mut line, Job::Unload);
    let mut report = line.device(&robot).last.clone().unwrap();
    for task in &mut report.tasks {
        (task.state, task.detail) = (TaskState::Failed, "peel\nstuck".to_owned());
    }
    report.rev += 1;
    line.tenure(brigade_kitchen::Command::RecordReport { device: robot.parse().unwrap(), report });
    assert_eq!(line.known(&robot).complaint, "peel stuck");
    end_running_task(&mut line, &robot, TaskState::Failed);
    line.pass(5_000);
    line.answer_all();
    line.until("the order is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
    assert_eq!(line.known(&robot).complaint, "");
}
