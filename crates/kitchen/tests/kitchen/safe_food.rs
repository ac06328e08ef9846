//! Tests that food is discarded if its safety is in doubt. This can happen when a report arrives late, a pizza is reported as overdue, or
//! the contents of a slot are disputed. Also tests the limit on baking times.

use brigade_kitchen::DeviceKind::{AfterOven, BeforeOven, Camera, Oven};
use brigade_kitchen::orders::food_safety::text::fields;
use brigade_kitchen::orders::food_safety::{COLUMNS, KeptRecord, archive_key};
use brigade_kitchen::recipe::Gate;
use brigade_kitchen::work::disputes::Claim;
use brigade_kitchen::{
    Action, Ages, Attempt, Command, Decision, Directive, DiscardReason, Mode, Op, OrderStatus, PizzaState as S,
    Question, Recipe, Refusal, Reply, Report,
};

use crate::line::{Line, quick};

/// Returns a kitchen with a single pizza in the oven.
pub fn baking(before: u8, ovens: u8, after: u8) -> Line {
    let mut line = Line::new(before, ovens, after, 0);
    line.order("o1", &["plain"]);
    line.until_state(S::Baking);
    line
}

pub fn discards(line: &Line) -> Vec<DiscardReason> {
    let id = "o1".parse().expect("a valid ID");
    let ended = line.archived(&id).map(|archived| archived.order.discarded);
    let open = || line.kitchen().order(&id).map(|order| order.discarded.clone());
    ended.or_else(open).unwrap_or_default().iter().map(|d| d.reason).collect()
}

pub fn ends_ready(line: &mut Line) {
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn pizza_burnt_during_outage_is_discarded() {
    // The pizza bakes for 20 s, and may then stay in the oven for 40 s. It burns during the outage, which lasts 70 s.
    let mut line = baking(1, 1, 1);
    line.outage(70_000);
    ends_ready(&mut line);
    assert_eq!(discards(&line), [DiscardReason::Burnt]);
}

#[test]
fn pizza_still_good_after_outage_is_served() {
    let mut line = baking(1, 1, 1);
    line.outage(45_000);
    ends_ready(&mut line);
    assert!(discards(&line).is_empty(), "{:?}", discards(&line));
}

#[test]
fn burn_check_uses_oven_timestamps_after_outage() {
    for (ended_ms, expected) in [(30_000, vec![]), (50_000, vec![DiscardReason::Burnt])] {
        let mut line = Line::new(1, 1, 1, 0);
        line.order("o1", &["plain"]);
        line.until_state(S::Loading);
        line.until("the robot is loading", |l| l.kitchen().attempts().any(|a| a.started_at.is_some()));
        // Only the oven knows when the bake started and ended.
        line.device("oven1").ages =
            Some(Ages { began_ms: Some(ended_ms + 20_000), ended_ms: Some(ended_ms), is_measured: true });
        line.outage(ended_ms + 22_000);
        ends_ready(&mut line);
        assert_eq!(discards(&line), expected, "ended {ended_ms} ms ago");
    }
}

#[test]
fn pizza_reported_overdue_is_discarded() {
    let mut line = baking(1, 1, 1);
    line.device("a1").faults.cut = true;
    line.until_state(S::Baked);
    let pizza = line.pizza().id;
    let report = line.device("oven1").last.clone().expect("it has reported");
    let report = Report { rev: report.rev + 1, errors: vec!["OVERDUE".to_owned()], overdue: vec![pizza], ..report };
    line.tenure(Command::RecordReport { device: "oven1".parse().expect("a valid ID"), report });
    assert_eq!(discards(&line), [DiscardReason::Burnt]);
}

#[test]
fn bake_times_are_recorded_as_unknown_if_reported_late() {
    let mut line = baking(1, 1, 1);
    line.device("oven1").ages = Some(Ages { began_ms: Some(40_000), ended_ms: Some(40_000), is_measured: false });
    line.outage(30_000);
    ends_ready(&mut line);
    let row = line.main.archive.get(&archive_key(1)).expect("a record");
    let record = fields(&KeptRecord::read(row).expect("it can be read").line).expect("a valid CSV line");
    let of = |column: &str| record[COLUMNS.iter().position(|c| *c == column).expect("a known column")].clone();
    assert_eq!(
        (of("bake_s"), of("out_of_oven_s"), of("bake_end")),
        ("unknown".into(), "unknown".into(), "unknown".into())
    );
}

#[test]
fn only_burnt_pizza_is_discarded_after_outage() {
    let mut line = Line::new(2, 2, 1, 0);
    let mut long = quick("long", Gate::None);
    long.bake_ms = 35_000;
    line.request(Command::PutRecipe { recipe: long });
    line.configure(|s| s.n_minus_one = brigade_kitchen::recipe::NMinusOne::Off);
    line.order("o1", &["plain", "long"]);
    line.until("both are baking", |l| l.kitchen().pizzas().all(|p| p.state == S::Baking));
    // The first pizza burns during the outage. The second one has a few seconds left.
    line.outage(65_000);
    ends_ready(&mut line);
    assert_eq!(discards(&line), [DiscardReason::Burnt], "only one of the two is burnt");
}

#[test]
fn late_fail_verdict_discards_pizza() {
    let mut line = Line::new(1, 1, 1, 1);
    line.configure(|s| s.verdict_wait_ms = 1_000);
    line.order("o1", &["seen"]);
    line.until("the finished pizza is being inspected", |l| {
        l.state() == Some(S::Finished) && l.kitchen().attempts().any(|a| a.started_at.is_some())
    });
    line.device("cam1").faults.verdicts = (1, "FAIL");
    // The camera sends heartbeats but no reports, and the kitchen stops waiting for a verdict.
    line.device("cam1").faults.mute = 60;
    ends_ready(&mut line);
    assert_eq!(discards(&line), [DiscardReason::JudgedBad]);
}

#[test]
fn pizza_is_remade_if_camera_is_lost_before_reporting_verdict() {
    for state in [S::Prepped, S::Unloaded, S::Finished] {
        let mut line = line_with_camera();
        line.order("o1", &["seen"]);
        line.until("it is being inspected", |l| {
            l.state() == Some(state) && l.kitchen().attempts().any(is_running_inspection)
        });
        line.reboot("cam1", 100);
        ends_ready(&mut line);
        assert_eq!(discards(&line), [DiscardReason::VerdictLost], "{state:?}");
    }
}

fn line_with_camera() -> Line {
    let mut line = Line::bare();
    let devices = [("b1", BeforeOven), ("oven1", Oven), ("oven2", Oven), ("a1", AfterOven), ("cam1", Camera)];
    devices.into_iter().for_each(|(id, kind)| line.install(id, kind, 1));
    line.pass(1_000);
    line
}

fn is_running_inspection(attempt: &Attempt) -> bool {
    attempt.id.task.job.action() == Action::Inspect && attempt.started_at.is_some()
}

/// The oven bakes the pizza for too long. Checking only the time since the bake ended would not reveal that the pizza is burnt.
#[test]
fn overlong_bake_is_detected_from_start_time() {
    let mut line = Line::new(1, 1, 1, 0);
    line.pass(100_000);
    line.order("o1", &["plain"]);
    line.until_state(S::Baking);
    line.device("oven1").ages = Some(Ages { began_ms: Some(65_000), ended_ms: Some(10_000), is_measured: true });
    line.outage(22_000);
    // Kitchen time stood still during the outage, so the bake appears to have just begun.
    line.take_charge(false);
    ends_ready(&mut line);
    assert_eq!(discards(&line), [DiscardReason::Burnt]);
}

#[test]
fn recipe_exceeding_max_bake_time_is_refused() {
    let mut line = Line::new(1, 1, 1, 0);
    let of = |bake_ms| Command::PutRecipe { recipe: Recipe { bake_ms, ..quick("hot", Gate::None) } };
    assert!(
        matches!(line.request(of(600_001)), Reply::Refused(Refusal::Invalid { what }) if what.contains("ovens declare"))
    );
    assert_eq!(line.request(of(600_000)), Reply::Done);
    line.tenure(Command::LimitBakes { bake_ms_max: 300_000 });
    assert!(matches!(line.request(of(300_001)), Reply::Refused(Refusal::Invalid { what }) if what.contains("ceiling")));
    // The existing recipe stays on the menu, but can't be ordered.
    assert!(matches!(line.order("o1", &["hot"]), Reply::Refused(Refusal::Invalid { .. })));
}

#[test]
fn cancelling_bake_cuts_heat_and_empties_slot() {
    let mut line = baking(1, 1, 1);
    let pizza = line.pizza().id;
    line.cancel("o1");
    assert!(line.kitchen().outbox().any(|i| i.op == Op::HeatOff(0)), "the oven is told to switch off the heat");
    assert_eq!(line.whereabouts(pizza), Some(crate::world::place(&"oven1".parse().unwrap(), 0)));
    line.until("the slot is empty", |l| l.world.lanes.is_empty());
    line.pass(1_000);
    assert!(line.questions().is_empty(), "{:?}", line.questions());
    line.assert_sound();
}

#[test]
fn operator_can_switch_off_oven() {
    let mut line = baking(1, 2, 1);
    assert!(matches!(line.direct("b1", Directive::HeatOff), Reply::Refused(Refusal::DeviceState { .. })));
    assert_eq!(line.direct("oven1", Directive::HeatOff), Reply::Done);
    line.pass(1_000);
    assert_eq!(discards(&line), [DiscardReason::BakeFailed]);
    ends_ready(&mut line);
}

#[test]
fn disputed_slot_is_blocked_until_manually_cleared() {
    let mut line = Line::new(1, 2, 1, 0);
    line.device("oven1").faults.blind = true;
    line.order("o1", &["plain"]);
    ends_ready(&mut line);
    assert_eq!(discards(&line), [DiscardReason::Lost]);
    let question = line.questions().remove(0);
    assert!(
        matches!(&question.question, Question::SlotDisputed { claim: Claim::PutIn, place, .. } if place.device.as_str() == "oven1")
    );
    assert!(question.question.text().starts_with("b1 put pizza"), "{}", question.question.text());
    line.order("o2", &["plain"; 3]);
    line.until("the next order is baked in the other oven", |l| l.end_of("o2") == Some(OrderStatus::Ready));
    assert_eq!(line.known("b1").failures_total, 0, "the robot is not blamed");
    line.device("oven1").faults.blind = false;
    line.world.take(&crate::world::place(&"oven1".parse().expect("a valid ID"), 0));
    line.decide(question.id, Decision::LaneClear);
    line.pass(1_000);
    assert!(line.questions().is_empty() && line.known("oven1").free_lane().is_some());
    line.assert_sound();
}

/// The oven's broker went down with the old leader, so the oven's bake report arrives several seconds late.
#[test]
fn late_oven_report_after_failover_does_not_cause_dispute() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(S::Loading);
    line.until("the robot is loading", |l| l.kitchen().attempts().any(|a| a.started_at.is_some()));
    line.device("oven1").faults.mute = u32::MAX;
    line.pass(2_500);
    assert_eq!(line.state(), Some(S::Loading), "the robot is done, but the oven has not reported");
    line.take_charge(true);
    line.pass(10_000);
    line.device("oven1").faults.mute = 0;
    ends_ready(&mut line);
    assert!(discards(&line).is_empty(), "{:?}", discards(&line));
}

#[test]
fn slow_robot_within_declared_limits_completes_order() {
    let mut line = Line::new(0, 1, 1, 0);
    line.install_with("b1", brigade_kitchen::DeviceKind::BeforeOven, |facts| {
        for action in facts.actions.iter_mut().filter(|a| a.action == Action::Load) {
            (action.typ_ms, action.max_ms) = (18_000, 30_000);
        }
    });
    // This robot takes 18 s to load a pizza, instead of the 2 s specified in the recipe.
    line.device("b1").faults.slow_percent = 900;
    line.configure(|s| s.failures_max = 1);
    line.pass(1_000);
    let mut recipe = quick("plain", Gate::None);
    recipe.prep_ms = 200;
    line.request(Command::PutRecipe { recipe });
    line.order("o1", &["plain"]);
    ends_ready(&mut line);
    assert!(discards(&line).is_empty(), "{:?}", discards(&line));
}

#[test]
fn reboot_into_startup_mode_does_not_end_attempt() {
    let mut line = Line::new(2, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until("b1 is working", |l| l.kitchen().attempts().any(|a| a.started_at.is_some()));
    let attempt = line.kitchen().attempts().next().expect("just seen").id;
    line.device("b1").mode = Mode::Startup;
    line.reboot("b1", 100);
    line.pass(1_000);
    assert!(line.kitchen().attempt(attempt).is_some(), "the robot may still be moving");
    line.device("b1").mode = Mode::Automatic;
    line.pass(1_000);
    assert!(line.kitchen().attempt(attempt).is_none(), "a robot that has left STARTUP has stopped moving");
    ends_ready(&mut line);
}
