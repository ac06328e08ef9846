//! Tests that no raw pizza leaves the kitchen, and that a good one costs no question.

use brigade_kitchen::report::TaskState;
use brigade_kitchen::{Command, Decision, DiscardReason, Job, OrderStatus, PizzaState, Question, Reply, Verdict};

use crate::allergies::collect;
use crate::holding::list_records;
use crate::line::Line;
use crate::safe_food::{discards, ends_ready};

/// A fault of the oven, and its end after 30 s.
type Fault = (&'static str, fn(&mut Line), fn(&mut Line));

const LINK: Fault =
    ("link", |line| line.device("oven1").faults.cut = true, |line| line.device("oven1").faults.cut = false);
const FAULTS: [Fault; 6] = [
    ("power", |line| line.device("oven1").power_off(), |_| {}),
    ("power, for a while", |line| line.device("oven1").power_off(), |line| line.power_on("oven1")),
    LINK,
    ("link and heat", cut_link_and_heat, |_| {}),
    ("link and heat, and then only heat", cut_link_and_heat, LINK.2),
    ("thermometer and heat", cut_thermometer_and_heat, |_| {}),
];

fn cut_link_and_heat(line: &mut Line) {
    let oven = line.device("oven1");
    oven.faults.cut = true;
    oven.faults.heatless = true;
    oven.chamber_c = Some(21);
}

fn cut_thermometer_and_heat(line: &mut Line) {
    line.device("oven1").chamber_c = None;
    line.device("oven1").faults.heatless = true;
}

/// Returns a kitchen that has just begun to bake a pizza in `oven1`. It has a spare oven.
fn begin_bake(recipe: &str, cameras: u8) -> Line {
    let mut line = Line::new(1, 1, 1, cameras);
    line.device("oven1").chamber_c = Some(320);
    line.order("o1", &[recipe]);
    line.until_state(PizzaState::Baking);
    line.install("oven2", brigade_kitchen::DeviceKind::Oven, 1);
    line
}

fn await_question(line: &mut Line) -> u64 {
    let find =
        |line: &Line| line.questions().into_iter().find(|own| matches!(own.question, Question::BakeUnconfirmed { .. }));
    line.until("staff are asked about the bake", |line| find(line).is_some());
    find(line).unwrap().id
}

#[test]
fn no_raw_pizza_leaves_whenever_its_oven_fails() {
    for (name, begin, end) in FAULTS {
        let mut raw = 0;
        for after_ms in (0..=22_000).step_by(1_000) {
            let mut line = begin_bake("plain", 0);
            let first = line.pizza().id;
            line.pass(after_ms);
            begin(&mut line);
            line.pass(30_000);
            end(&mut line);
            line.pass(300_000);
            line.until("the order is ready", |line| line.end_of("o1").is_some());
            assert_eq!(collect(&mut line, "o1"), Reply::Done, "{name} after {after_ms} ms");
            let served = line.archived(&"o1".parse().unwrap()).unwrap().order.pizzas[0];
            assert!(line.world.baked.contains(&served), "{name} after {after_ms} ms\n{}", line.tail(80));
            raw += usize::from(!line.world.baked.contains(&first));
            line.assert_sound();
        }
        assert_eq!(raw > 15, name != "link", "{name} left {raw} pizzas raw");
    }
}

#[test]
fn failover_or_30_s_without_link_costs_no_question_and_no_pizza() {
    let failover: Fault = (
        "failover",
        |line| {
            line.outage(2_000);
            line.take_charge(true)
        },
        |_| {},
    );
    for (name, begin, end) in [LINK, failover] {
        for after_ms in (0..=22_000).step_by(1_000) {
            let mut line = begin_bake("plain", 0);
            line.pass(after_ms);
            begin(&mut line);
            line.pass(30_000);
            end(&mut line);
            ends_ready(&mut line);
            assert_eq!((discards(&line), line.count_questions()), (vec![], 0), "{name} after {after_ms} ms");
        }
    }
}

#[test]
fn late_report_closes_the_question() {
    let mut line = begin_bake("plain", 0);
    LINK.1(&mut line);
    await_question(&mut line);
    assert!(matches!(collect(&mut line, "o1"), Reply::Refused(why) if why.to_string().contains("bake_unconfirmed")));
    LINK.2(&mut line);
    ends_ready(&mut line);
    assert_eq!((discards(&line), line.questions()), (vec![], vec![]));
    assert!(list_records(&line, &["incidents"])[0].contains("the oven has confirmed the bake"));
}

#[test]
fn camera_confirms_bake_of_silent_oven() {
    let mut line = begin_bake("seen", 1);
    LINK.1(&mut line);
    ends_ready(&mut line);
    let pizza = line.archived(&"o1".parse().unwrap()).unwrap().pizzas.remove(0);
    assert!(pizza.judgements.iter().any(|own| own.job == Job::InspectBake && own.verdict == Some(Verdict::Pass)));
    assert_eq!((discards(&line), line.count_questions()), (vec![], 0));
}

#[test]
fn late_report_of_failure_overrules_camera() {
    let mut line = begin_bake("seen", 1);
    LINK.1(&mut line);
    let bake = line.kitchen().attempts().find(|own| own.id.task.job == Job::Bake).unwrap().id;
    ends_ready(&mut line);
    let oven = line.device("oven1");
    let mut report = oven.sent.last().unwrap().clone();
    report.rev += 100;
    report.tasks.iter_mut().filter(|task| task.attempt == bake).for_each(|task| task.state = TaskState::Failed);
    line.tenure(Command::RecordReport { device: "oven1".parse().unwrap(), report });
    assert!(matches!(&line.questions()[..], [own] if matches!(own.question, Question::RemoveFromCounter { .. })));
    assert!(matches!(collect(&mut line, "o1"), Reply::Refused(_)));
}

#[test]
fn decision_about_bake_is_followed_and_recorded() {
    for (decision, discarded, recorded) in
        [(Decision::Good, vec![], "Good by ada"), (Decision::Bad, vec![DiscardReason::BakeFailed], "Bad by ada")]
    {
        let mut line = begin_bake("plain", 0);
        line.device("oven1").power_off();
        let question = await_question(&mut line);
        line.decide(question, decision);
        ends_ready(&mut line);
        assert_eq!((discards(&line), line.questions()), (discarded, vec![]));
        assert!(list_records(&line, &["incidents"])[0].contains(&format!("bake-unconfirmed: {recorded}")));
    }
}

#[test]
fn question_about_bake_ends_with_its_order() {
    let mut line = begin_bake("plain", 0);
    line.device("oven1").power_off();
    await_question(&mut line);
    line.cancel("o1");
    assert_eq!(line.questions(), []);
}

#[test]
fn oven_without_its_thermometer_bakes_again_once_it_reports_or_staff_allow_it() {
    for is_repaired in [true, false] {
        let mut line = Line::new(1, 1, 1, 0);
        for celsius in [Some(320), None] {
            line.device("oven1").chamber_c = celsius;
            line.pass(1_000);
        }
        line.order("o1", &["plain"]);
        line.until("staff are asked", |line| !line.questions().is_empty());
        let [question] = line.questions().try_into().unwrap();
        assert!(matches!(question.question, Question::NoTemperature { .. }));
        assert!(line.kitchen().pizzas().all(|pizza| pizza.oven.is_none()));
        if is_repaired {
            line.device("oven1").chamber_c = Some(320);
        } else {
            line.decide(question.id, Decision::Good);
        }
        ends_ready(&mut line);
        assert_eq!(line.questions(), []);
    }
}

#[test]
fn pizza_rejected_after_its_order_is_ready_stays_and_is_remade() {
    let mut line = Line::new(1, 1, 1, 1);
    line.order("o1", &["plain"]);
    let pizza = line.pizza().id;
    ends_ready(&mut line);
    let observation = brigade_kitchen::Observation { pizza, job: None, verdict: Verdict::Fail, ago_ms: 0 };
    line.tenure(Command::RecordObservation { device: "cam1".parse().unwrap(), observation });
    assert!(matches!(collect(&mut line, "o1"), Reply::Refused(_)));
    line.answer_all();
    line.until("it is ready again", |line| line.end_of("o1") == Some(OrderStatus::Ready));
    assert_eq!((discards(&line), collect(&mut line, "o1")), (vec![DiscardReason::JudgedBad], Reply::Done));
}
