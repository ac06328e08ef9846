//! Tests what a camera reports outside an inspection task.

use brigade_kitchen::{
    Command, Directive, DiscardReason, Job, Millis, Observation, PizzaId, PizzaState as S, Question, Reply, Verdict,
};

use crate::line::Line;
use crate::safe_food::{discards, ends_ready};

fn observe(line: &mut Line, pizza: PizzaId, job: Option<Job>, verdict: Verdict, ago_ms: Millis) -> Reply {
    let observation = Observation { pizza, job, verdict, ago_ms };
    line.tenure(Command::RecordObservation { device: "cam1".parse().unwrap(), observation })
}

fn cook_until(recipe: &str, state: S) -> (Line, PizzaId) {
    let mut line = Line::new(1, 1, 1, 1);
    line.order("o1", &[recipe]);
    line.until_state(state);
    let pizza = line.pizza().id;
    (line, pizza)
}

#[test]
fn rejected_pizza_is_remade_once_in_any_state() {
    for state in [S::Prepping, S::Loading, S::Baking, S::Unloading, S::Finishing] {
        let (mut line, pizza) = cook_until("plain", state);
        let replies = [(); 2].map(|()| observe(&mut line, pizza, None, Verdict::Fail, 0));
        assert_eq!(replies, [Reply::Done, Reply::Unchanged], "{state:?}");
        ends_ready(&mut line);
        assert_eq!(discards(&line), [DiscardReason::JudgedBad], "{state:?}");
    }
}

#[test]
fn rejection_stands_unless_running_inspection_passes_pizza() {
    for (verdicts, expected) in [((0, ""), vec![]), ((2, "UNSURE"), vec![DiscardReason::JudgedBad])] {
        let (mut line, pizza) = cook_until("seen", S::Prepped);
        line.device("cam1").faults.verdicts = verdicts;
        observe(&mut line, pizza, Some(Job::InspectPrep), Verdict::Fail, 0);
        ends_ready(&mut line);
        assert_eq!(discards(&line), expected);
    }
}

#[test]
fn passed_inspection_overrides_only_earlier_observation() {
    for (ago_ms, expected) in [(60_000, vec![]), (0, vec![DiscardReason::JudgedBad])] {
        let (mut line, pizza) = cook_until("seen", S::Baking);
        observe(&mut line, pizza, Some(Job::InspectPrep), Verdict::Fail, ago_ms);
        ends_ready(&mut line);
        assert_eq!(discards(&line), expected);
    }
}

#[test]
fn doubt_about_waiting_pizza_leads_to_inspection() {
    let (mut line, pizza) = cook_until("plain", S::Prepping);
    line.direct("oven1", Directive::Hold);
    line.until_state(S::Prepped);
    line.device("cam1").faults.verdicts = (1, "FAIL");
    observe(&mut line, pizza, None, Verdict::Unsure, 0);
    line.direct("oven1", Directive::Resume);
    ends_ready(&mut line);
    assert_eq!(discards(&line), [DiscardReason::JudgedBad]);
}

#[test]
fn rejection_after_order_is_ready_asks_once_to_remove_pizza() {
    let (mut line, pizza) = cook_until("plain", S::Baking);
    ends_ready(&mut line);
    observe(&mut line, pizza, None, Verdict::Fail, 0);
    assert_eq!(line.questions().remove(0).question, Question::RemoveFromCounter { pizza });
    line.answer_all();
    assert_eq!(observe(&mut line, pizza, None, Verdict::Fail, 0), Reply::Unchanged);
}

#[test]
fn observation_from_camera_out_of_service_is_ignored() {
    let (mut line, pizza) = cook_until("plain", S::Baking);
    line.direct("cam1", Directive::Maintain);
    assert_eq!(observe(&mut line, pizza, None, Verdict::Fail, 0), Reply::Unchanged);
}
