//! Tests how the kitchen handles conveyor ovens. These tests drop pizzas off the belt manually; `tools/simulation` simulates a moving belt.

use brigade_kitchen::status::KitchenState;
use brigade_kitchen::{
    Command, CommandResult, Conveyor, DeviceKind, Directive, DiscardReason, Event, Facts, Gate, Job, OrderStatus,
    PizzaState as S, Question, Recipe, Reply,
};

use crate::line::{Line, quick};
use crate::model::ModelDevice;
use crate::safe_food::{discards, ends_ready};

const BELT: Conveyor = Conveyor { travel_ms: 20_000, spacing_ms: 8_000, exit_ms: 8_000 };

fn install_belt(line: &mut Line, id: &str, belt: Conveyor) {
    line.install_with(id, DeviceKind::Oven, |facts| (facts.lanes, facts.conveyor) = (vec![0, 1, 2, 3], Some(belt)));
    line.pass(1_000);
}

/// Returns a kitchen with one conveyor, and two robots at each end of it.
fn kitchen() -> Line {
    let mut line = Line::new(2, 0, 2, 0);
    install_belt(&mut line, "belt", BELT);
    line
}

fn with_pizza_on_belt(pizzas: usize) -> Line {
    let mut line = kitchen();
    line.order("o1", &vec!["plain"; pizzas]);
    line.until_state(S::Baking);
    line
}

fn declare(kind: DeviceKind, belt: Conveyor) -> Command {
    let device = ModelDevice::new("belt", kind, 4, 1);
    Command::RecordFacts { device: device.id, boot: 1, facts: Facts { conveyor: Some(belt), ..device.facts } }
}

fn put_slow_recipe(line: &mut Line, bake_ms: u64) -> Reply {
    line.request(Command::PutRecipe { recipe: Recipe { bake_ms, ..quick("slow", Gate::None) } })
}

fn hold_kitchen(line: &mut Line, held: bool) {
    line.request(Command::HoldZone { zone: String::new(), held, actor: "op".to_owned() });
}

fn count_opened(line: &Line, job: Job) -> usize {
    line.events.iter().filter(|e| matches!(e, Event::AttemptOpened { attempt, .. } if attempt.task.job == job)).count()
}

fn is_explained_by(line: &Line, reason: &str) -> bool {
    line.kitchen().pizzas().filter_map(|p| line.kitchen().explain_pizza(p.id)).any(|why| why.reason == reason)
}

#[test]
fn pizzas_enter_belt_one_at_a_time_and_are_ready_at_quoted_time() {
    let mut line = kitchen();
    let quote = line.kitchen().quote(&vec!["plain".parse().unwrap(); 6], 0, None).unwrap();
    let began_at = line.now;
    line.order("o1", &["plain"; 6]);
    line.until("a pizza waits for room", |l| is_explained_by(l, "spacing"));
    ends_ready(&mut line);
    // The first pizza takes 31 s, or 30 s if the belt starts carrying it halfway through loading. Each additional pizza adds the time for
    // one transfer, plus the belt's minimum interval between pizzas.
    assert_eq!((quote.p50_ms / 1_000, (line.now - began_at) / 1_000, discards(&line)), (81, 80, vec![]));
    assert_eq!(line.count_questions(), 0);
}

#[test]
fn person_can_unload_belt_instead_of_robot() {
    let mut line = Line::new(1, 0, 0, 0);
    install_belt(&mut line, "belt", BELT);
    line.order("o1", &["plain"; 3]);
    line.pass(30_000);
    assert_eq!(count_opened(&line, Job::Load), 0);
    line.install_with("ada", DeviceKind::Human, |facts| facts.actions.retain(|a| a.action != Job::Prep.action()));
    ends_ready(&mut line);
    assert_eq!(discards(&line), []);
}

#[test]
fn recipe_is_refused_if_no_belt_can_bake_it() {
    let mut line = Line::new(1, 0, 1, 0);
    put_slow_recipe(&mut line, 21_001);
    install_belt(&mut line, "belt", BELT);
    let Reply::Refused(why) = line.order("o1", &["slow"]) else { panic!("the order was accepted") };
    assert!(why.to_string().contains("within 5% of 20000"), "{why}");
    assert_eq!(put_slow_recipe(&mut line, 21_000), Reply::Done);
    let recipe = Recipe { transfer_ms: 3_000, ..quick("clumsy", Gate::None) };
    assert!(matches!(line.request(Command::PutRecipe { recipe }), Reply::Refused(_)));
}

#[test]
fn pizza_whose_belt_is_unavailable_does_not_delay_others() {
    let mut line = kitchen();
    install_belt(&mut line, "slow-belt", Conveyor { travel_ms: 30_000, ..BELT });
    put_slow_recipe(&mut line, 30_000);
    line.direct("slow-belt", Directive::Hold);
    line.order("first", &["slow"; 2]);
    assert!(line.kitchen().quote(&["plain".parse().unwrap()], 0, None).is_some());
    line.order("o1", &["plain"]);
    ends_ready(&mut line);
    assert!(is_explained_by(&line, "no-oven"));
    line.direct("slow-belt", Directive::Resume);
    line.until("the first order is ready", |l| l.end_of("first") == Some(OrderStatus::Ready));
    assert_eq!((line.known("belt").successes_total, line.known("slow-belt").successes_total), (1, 2));
}

#[test]
fn pizza_that_falls_off_belt_during_hold_is_remade_and_reported() {
    let mut line = with_pizza_on_belt(1);
    let slot = line.pizza().oven.clone().unwrap();
    line.pass(2_000);
    hold_kitchen(&mut line, true);
    line.pass(26_000);
    assert_eq!(discards(&line), [DiscardReason::Dropped]);
    line.world.take(&slot);
    hold_kitchen(&mut line, false);
    ends_ready(&mut line);
    let questions: Vec<_> = line.questions().into_iter().map(|incident| incident.question).collect();
    assert_eq!((questions, count_opened(&line, Job::Discard)), (vec![Question::PizzaFell { device: slot.device }], 0));
}

#[test]
fn pizza_is_not_unloaded_if_previous_pizza_is_stuck_at_exit() {
    let mut line = with_pizza_on_belt(2);
    line.pass(15_000);
    hold_kitchen(&mut line, true);
    line.pass(13_000);
    hold_kitchen(&mut line, false);
    line.pass(30_000);
    assert_eq!((count_opened(&line, Job::Load), count_opened(&line, Job::Unload)), (2, 0));
    line.answer_all();
    ends_ready(&mut line);
}

#[test]
fn late_bake_start_does_not_extend_belt_unload_deadline() {
    let mut line = kitchen();
    line.device("belt").faults.unleased = true;
    line.order("o1", &["plain"]);
    line.until("the load begins", |l| count_opened(l, Job::Load) == 1);
    let falls_at = line.now + BELT.travel_ms + BELT.exit_ms;
    line.pass(4_000);
    line.device("belt").faults.unleased = false;
    line.until_state(S::Unloading);
    assert!(line.pizza().burn_at.is_some_and(|at| at <= falls_at));
}

#[test]
fn cancelled_pizza_is_discarded_at_belt_exit_without_cutting_heat() {
    let mut line = with_pizza_on_belt(1);
    line.cancel("o1");
    line.pass(19_000);
    assert_eq!((count_opened(&line, Job::Discard), line.questions().len()), (0, 0));
    line.pass(5_000);
    assert_eq!((line.world.lanes.len(), line.questions().len(), line.known("belt").successes_total), (0, 0, 1));
    line.assert_sound();
}

#[test]
fn belt_with_interrupted_bake_is_not_used_until_cleared() {
    let faults: [fn(&mut Line); 4] = [
        |line| line.device("belt").faults.fail = 1,
        |line| line.reboot("belt", 1_000),
        |line| drop(line.direct("belt", Directive::HeatOff)),
        |line| drop(line.tenure(declare(DeviceKind::Oven, Conveyor { travel_ms: 20_500, ..BELT }))),
    ];
    for (n, fault) in faults.iter().enumerate() {
        let mut line = with_pizza_on_belt(1);
        fault(&mut line);
        line.pass(40_000);
        let opened = [Job::Load, Job::Unload, Job::Discard].map(|job| count_opened(&line, job));
        assert_eq!((opened, discards(&line)), ([1, 0, 0], vec![DiscardReason::BakeFailed]), "fault {n}");
        line.answer_all();
        ends_ready(&mut line);
    }
}

#[test]
fn pizza_on_belt_survives_failover_but_not_unmeasured_downtime() {
    for (is_measured, expected) in [(true, vec![]), (false, vec![DiscardReason::Stale])] {
        let mut line = with_pizza_on_belt(1);
        line.outage(5_000);
        line.take_charge(is_measured);
        ends_ready(&mut line);
        assert_eq!(discards(&line), expected);
    }
}

#[test]
fn conveyor_is_refused_if_invalid() {
    for (kind, belt) in [
        (DeviceKind::Camera, BELT),
        (DeviceKind::Oven, Conveyor { exit_ms: 0, ..BELT }),
        (DeviceKind::Oven, Conveyor { exit_ms: 8_001, ..BELT }),
        (DeviceKind::Oven, Conveyor { travel_ms: u64::MAX, ..BELT }),
    ] {
        assert!(matches!(Line::bare().tenure(declare(kind, belt)), Reply::Refused(_)), "{kind} {belt:?}");
    }
}

#[test]
fn robot_whose_pizza_fell_off_belt_gets_no_other_for_five_minutes() {
    let mut line = Line::new(1, 0, 1, 0);
    install_belt(&mut line, "belt", BELT);
    line.order("o1", &["plain"]);
    // The second pizza falls while the question about the first is still open.
    for falls in 1..=2 {
        line.until_state(S::Baking);
        let slot = line.pizza().oven.clone().unwrap();
        line.device("a1").faults.refuse = Some((1_000, Some(CommandResult::RejectedBusy)));
        line.until("the pizza is given up", |line| discards(line) == [DiscardReason::Dropped].repeat(falls));
        line.world.take(&slot);
        line.pass(290_000);
        assert_eq!((count_opened(&line, Job::Load), line.kitchen().status().state), (falls, KitchenState::OutOfOrder));
    }
    line.device("a1").faults.refuse = None;
    ends_ready(&mut line);
}
