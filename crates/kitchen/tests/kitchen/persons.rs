//! Tests manual incident resolution. An open incident must never block other orders. The number above each test refers to a row in the
//! failure catalogue (docs/develop/reliability.md).

use brigade_kitchen::{Decision, OrderStatus, PizzaState as S, Question, Refusal, Reply};

use crate::line::Line;

/// Returns a kitchen in which one pizza's location is unknown. Both the robot and the oven were marked lost while the pizza was being
/// loaded.
fn uncertain() -> Line {
    let mut line = Line::new(2, 2, 1, 0);
    line.order("o1", &["plain"]);
    line.until("the load is under way", |l| {
        l.kitchen().attempts().any(|a| a.id.task.job.as_str() == "load" && a.started_at.is_some())
    });
    line.device("b1").power_off();
    line.device("oven1").faults.cut = true;
    line.until_state(S::Uncertain);
    line
}

// 46
#[test]
fn uncertain_pizza_does_not_delay_other_orders() {
    let mut line = uncertain();
    assert!(matches!(line.questions()[0].question, Question::WhereIsPizza { .. }));
    line.order("o2", &["plain"]);
    line.until("the other order is ready", |l| l.end_of("o2") == Some(OrderStatus::Ready));
    line.until("the pizza is remade with no answer given", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

// 46
#[test]
fn resolving_incident_records_decision_and_actor() {
    let mut line = uncertain();
    let incident = line.questions()[0].id;
    assert!(matches!(line.decide(incident, Decision::Good), Reply::Refused(Refusal::Invalid { .. })));
    assert_eq!(line.decide(incident, Decision::PizzaGone), Reply::Done);
    let on_record =
        line.kitchen().incidents().find(|i| i.id == incident).expect("it is kept").answer.clone().expect("answered");
    assert_eq!(
        (brigade_kitchen::render_text(&on_record.decision).as_str(), on_record.actor.as_str()),
        ("PizzaGone", "ada")
    );
    let again = line.decide(incident, Decision::PizzaGone);
    assert_eq!(again, Reply::Refused(Refusal::UnknownIncident { incident }));
    line.until("it is remade", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

// 46
#[test]
fn pizza_found_in_idle_oven_is_remade() {
    let mut line = uncertain();
    let incident = line.questions()[0].id;
    let nowhere = brigade_kitchen::Place { device: "oven9".parse().expect("a valid ID"), lane: 0 };
    assert!(matches!(line.decide(incident, Decision::OnDevice { place: nowhere }), Reply::Refused(_)));
    let place = brigade_kitchen::Place { device: "oven1".parse().expect("a valid ID"), lane: 0 };
    assert_eq!(line.decide(incident, Decision::OnDevice { place }), Reply::Done);
    assert_ne!(line.state(), Some(S::Uncertain));
    line.until("it is remade", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn manually_rejected_pizza_is_remade() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["strict"]);
    line.until("a person is asked", |l| !l.questions().is_empty());
    let incident = line.questions()[0].id;
    assert_eq!(line.decide(incident, Decision::Bad), Reply::Done);
    assert_eq!(line.pizza().id.generation, 1);
    for _ in 0..6 {
        line.pass(20_000);
        line.answer_all();
    }
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Ready));
    line.assert_sound();
}
