//! Checks the model with all guards enabled, and then with each guard disabled in turn. Disabling a guard must violate a property;
//! otherwise, the model does not exercise that guard.

use std::collections::BTreeSet;
use std::time::Instant;

use stateright::{Checker, Expectation, HasDiscoveries, Model};

use super::actions::Protocol;
use super::guards::{Bounds, Guards};
use super::properties::{EARLIER_BOOT, FENCED, LEASED, NO_CONCURRENT_ATTEMPTS, ONCE, OVER};

/// The smallest bounds that still exercise every guard. One device may reboot at any time.
const FULL: Bounds = Bounds { lease: 2, max: 1, margin: 2, delay: 3, orphan: 0, tenures: 2, reboots: 1 };
/// Bounds for tasks that have an `after` condition. Such a task may still start up to two time units after its lease has expired.
const AFTER: Bounds = Bounds { lease: 1, orphan: 2, reboots: 0, ..FULL };
/// Bounds for guards that do not involve reboots.
const SMALL: Bounds = Bounds { reboots: 0, ..FULL };
/// Bounds for guards that do not depend on durations.
const SHORT: Bounds = Bounds { lease: 1, margin: 1, ..SMALL };
/// Bounds for guards that involve neither reboots nor a second controller.
const ONE_TENURE: Bounds = Bounds { tenures: 1, ..SMALL };

/// Explores the full state space with all guards enabled, and checks all properties. Every event must be reachable, except those in
/// `impossible`, which these bounds rule out.
fn assert_all_hold(bounds: Bounds, impossible: &[&str]) {
    let begun = Instant::now();
    let checker = Protocol { guards: Guards::ALL, bounds }.checker().threads(1).spawn_bfs().join();
    println!("{} unique states, depth {}, {:?}", checker.unique_state_count(), checker.max_depth(), begun.elapsed());
    let found = checker.discoveries();
    for property in checker.model().properties() {
        match (property.expectation, found.get(property.name)) {
            (Expectation::Sometimes, path) => {
                let is_possible = !impossible.contains(&property.name);
                assert_eq!(path.is_some(), is_possible, "can this happen: {}", property.name);
            }
            (Expectation::Always | Expectation::Eventually, None) => {}
            (Expectation::Always | Expectation::Eventually, Some(path)) => {
                panic!("violated: {}, after {:#?}", property.name, path.clone().into_actions());
            }
        }
    }
}

/// Checks that the property is violated if one of the guards is switched off.
fn assert_violated(guards: Guards, bounds: Bounds, property: &'static str) {
    let begun = Instant::now();
    let wanted = HasDiscoveries::AnyOf(BTreeSet::from([property]));
    let checker = Protocol { guards, bounds }.checker().threads(1).finish_when(wanted).spawn_bfs().join();
    let path =
        checker.discovery(property).unwrap_or_else(|| panic!("no violation found with a guard disabled: {property}"));
    let actions = path.into_actions();
    println!("{} steps, {} states, {:?}: {actions:?}", actions.len(), checker.unique_state_count(), begun.elapsed());
}

#[test]
fn no_step_is_repeated_if_all_guards_are_enabled() {
    assert_all_hold(FULL, &[]);
}

#[test]
fn no_step_is_repeated_if_tasks_are_delayed() {
    assert_all_hold(AFTER, &[EARLIER_BOOT]);
}

#[test]
fn device_obeys_former_leader_if_epoch_check_is_disabled() {
    assert_violated(Guards { epoch_check: false, ..Guards::ALL }, SHORT, FENCED);
}

#[test]
fn device_repeats_attempt_if_boot_check_is_disabled() {
    assert_violated(Guards { boot_check: false, ..Guards::ALL }, FULL, ONCE);
}

#[test]
fn late_instruction_starts_task_if_start_lease_is_disabled() {
    assert_violated(Guards { start_lease: false, ..Guards::ALL }, ONE_TENURE, NO_CONCURRENT_ATTEMPTS);
    assert_violated(Guards { start_lease: false, ..Guards::ALL }, ONE_TENURE, LEASED);
}

#[test]
fn attempts_overlap_if_lease_period_starts_when_lease_arrives() {
    assert_violated(Guards { lease_from_sending: false, ..Guards::ALL }, ONE_TENURE, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempts_overlap_if_quorum_lease_is_disabled() {
    assert_violated(Guards { quorum_lease: false, ..Guards::ALL }, SHORT, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempts_overlap_if_slow_confirmation_counts_from_its_response() {
    assert_violated(Guards { covers_from_request: false, ..Guards::ALL }, SHORT, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempts_overlap_if_granted_leases_are_not_tracked() {
    assert_violated(Guards { names_remembered: false, ..Guards::ALL }, ONE_TENURE, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempts_overlap_if_lost_device_receives_lease() {
    assert_violated(Guards { withheld: false, ..Guards::ALL }, ONE_TENURE, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempts_overlap_if_lease_lists_overdue_attempt() {
    assert_violated(Guards { overdue_unnamed: false, ..Guards::ALL }, ONE_TENURE, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempts_overlap_if_step_is_reassigned_without_proof() {
    assert_violated(Guards { proof: false, ..Guards::ALL }, ONE_TENURE, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempts_overlap_if_leases_from_previous_tenure_are_ignored() {
    assert_violated(Guards { former_names: false, ..Guards::ALL }, SHORT, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempt_times_out_prematurely_without_margin() {
    assert_violated(Guards { margin: false, ..Guards::ALL }, SMALL, NO_CONCURRENT_ATTEMPTS);
    assert_violated(Guards { margin: false, ..Guards::ALL }, SMALL, OVER);
}

#[test]
fn attempt_times_out_prematurely_without_orphan_grace_period() {
    assert_violated(Guards { orphan: false, ..Guards::ALL }, AFTER, NO_CONCURRENT_ATTEMPTS);
}

#[test]
fn attempt_runs_twice_if_instruction_is_sent_before_commit() {
    assert_violated(Guards { commit_first: false, ..Guards::ALL }, SHORT, ONCE);
}
