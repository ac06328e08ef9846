//! Tests that holds survive emergency stops, reboots and restores. See tests/light/http/holds.rs for tests in which one person tries to change
//! another person's hold.

use brigade_kitchen::people::holds::HOLDS_MAX;
use brigade_kitchen::{Command, Directive, HoldTarget, PizzaState, Refusal, Reply, Rules};

use crate::line::Line;
use crate::safe_food::{baking, discards, ends_ready};

fn set_hold(line: &mut Line, actor: &str, held: bool) -> Reply {
    line.request(Command::HoldZone { zone: String::new(), held, actor: actor.to_owned() })
}

fn is_held(line: &Line) -> bool {
    line.kitchen().held_zones().contains("")
}

fn hold_and_press_emergency_stop() -> Line {
    let mut line = Line::new(1, 1, 1, 0);
    set_hold(&mut line, "ann", true);
    line.device("b1").estop = true;
    line.pass(1_000);
    line
}

#[test]
fn robot_on_hold_is_stopping_until_its_task_has_ended() {
    let mut line = Line::new(1, 1, 1, 0);
    let list = |line: &Line| Vec::from_iter(line.kitchen().list_stopping_robots().map(ToString::to_string));
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Unloading);
    line.pass(100);
    assert!(list(&line).is_empty());
    set_hold(&mut line, "ann", true);
    assert_eq!(list(&line), ["a1"]);
    line.until("the robot stands still", |line| list(line).is_empty());
    assert!(is_held(&line));
}

#[test]
fn resolving_emergency_stop_preserves_manual_hold() {
    let mut line = hold_and_press_emergency_stop();
    line.answer_all();
    assert!(line.questions().is_empty() && is_held(&line));
    set_hold(&mut line, "ann", false);
    assert!(!is_held(&line));
    line.assert_sound();
}

#[test]
fn resume_does_not_release_emergency_stop_hold() {
    let mut line = hold_and_press_emergency_stop();
    assert_eq!(set_hold(&mut line, "ann", false), Reply::Done);
    assert!(matches!(set_hold(&mut line, "ann", false), Reply::Refused(_)) && is_held(&line));
    line.answer_all();
    assert!(!is_held(&line));
}

#[test]
fn hold_keeps_its_owner_across_reboot_failover_and_restore() {
    for directive in [Directive::Hold, Directive::Maintain] {
        let mut line = Line::new(1, 1, 1, 0);
        let device = line.known("b1").id.clone();
        line.request(Command::DirectDevice { device: device.clone(), directive, actor: "ann".to_owned() });
        line.order("o1", &["plain"]);
        line.reboot("b1", 10_000);
        line.take_charge(true);
        line.pass(30_000);
        assert_eq!(line.known("b1").successes_total, 0);
        assert!(matches!(line.direct("b1", Directive::Resume), Reply::Refused(Refusal::HeldByOther { .. })));
        line.assert_sound();
        let restored = line.kitchen().clone().restored(2, 10_000).unwrap();
        assert_eq!(restored.holds_on(&HoldTarget::Device(device))[0].owner, "ann");
    }
}

#[test]
fn hold_placed_before_upgrade_has_no_owner() {
    let mut line = Line::bare();
    set_hold(&mut line, "ann", true);
    line.age_rows(Rules(3), |state| state.retain(|key, _| key[0] != b'h'));
    line.tenure(Command::RaiseRules { to: Rules::NEWEST });
    assert!(is_held(&line));
    set_hold(&mut line, "bob", false);
    assert!(!is_held(&line));
}

#[test]
fn holds_beyond_limit_are_refused() {
    let mut line = Line::bare();
    let added = (0..2 * HOLDS_MAX).filter(|n| set_hold(&mut line, &n.to_string(), true) == Reply::Done).count();
    assert_eq!(added, HOLDS_MAX);
}

#[test]
fn held_oven_is_unloaded_only_after_resume() {
    let mut line = baking(1, 1, 1);
    line.direct("a1", Directive::Hold);
    line.until_state(PizzaState::Baked);
    line.direct("oven1", Directive::Hold);
    line.direct("a1", Directive::Resume);
    line.pass(15_000);
    assert_eq!(line.known("a1").successes_total, 0);
    line.direct("oven1", Directive::Resume);
    ends_ready(&mut line);
    assert_eq!(discards(&line), []);
}

#[test]
fn burnt_pizza_in_held_oven_requires_manual_removal() {
    let mut line = baking(1, 1, 1);
    line.direct("oven1", Directive::Hold);
    line.pass(120_000);
    assert_eq!(line.known("a1").successes_total, 0);
    assert!(!line.questions().is_empty());
    line.assert_sound();
}

#[test]
fn resume_alone_lets_robot_remove_pizza_that_burnt_during_hold() {
    let mut line = baking(1, 1, 1);
    set_hold(&mut line, "ann", true);
    line.pass(120_000);
    assert!(!line.questions().is_empty());
    set_hold(&mut line, "ann", false);
    ends_ready(&mut line);
    assert!(line.questions().is_empty());
}

#[test]
fn hold_on_oven_cancels_load_that_has_not_started() {
    let mut line = Line::new(1, 2, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Loading);
    line.direct("oven1", Directive::Hold);
    ends_ready(&mut line);
    assert_eq!((line.known("oven1").successes_total, discards(&line)), (0, vec![]));
}

#[test]
fn hold_excuses_timeout_only_if_it_lasted_long_enough() {
    // The robot would need 20 s, so its watchdog expires after 10 s with or without the hold.
    for (held_ms, failures) in [(200, 1), (6_000, 0)] {
        let mut line = Line::new(1, 1, 1, 0);
        line.device("b1").faults.slow_percent = 500;
        line.order("o1", &["plain"]);
        line.pass(1_000);
        set_hold(&mut line, "ann", true);
        line.pass(held_ms);
        set_hold(&mut line, "ann", false);
        line.until("the watchdog has expired", |l| !discards(l).is_empty());
        assert_eq!(line.known("b1").failures_total, failures, "a hold of {held_ms} ms");
    }
}

#[test]
fn resume_during_outage_reaches_device_afterwards() {
    let mut line = Line::new(1, 1, 1, 0);
    line.direct("b1", Directive::Hold);
    line.pass(1_000);
    line.device("b1").faults.cut = true;
    line.direct("b1", Directive::Resume);
    line.pass(120_000);
    assert!(line.device("b1").held);
    line.device("b1").faults.cut = false;
    line.pass(10_000);
    assert!(!line.device("b1").held && !line.known("b1").awaits_resume);
    line.assert_sound();
}
