//! The kitchen's order of work: the phases that every log entry passes through. Only `Kitchen::apply` and its twins call this.
//!
//! The order of the calls is part of the rules. If a call changes its place, replicas of different releases diverge, so such a change needs a
//! new rules version. `make long-logs` compares the effects of each entry with those of the last release.

use crate::message::Denial;
use crate::{
    Applied, Archive, Command, Entry, Kitchen, Reply, Scratch, backend, devices, journal, leadership, menu, migrate,
    orders, people, schedule, status, work,
};

/// Carries out an entry's command.
type Execute = fn(&mut Kitchen, &Entry, &dyn Archive) -> Result<Reply, Denial>;

pub(crate) fn run_phases(
    kitchen: &mut Kitchen,
    index: u64,
    entry: &Entry,
    archive: &dyn Archive,
    execute: Execute,
) -> Applied {
    let before = kitchen.clock;
    kitchen.scratch = Scratch::default();
    advance_time(kitchen, index, entry);
    let held_requests = work::list_held_requests(kitchen);
    let reply = execute_command(kitchen, entry, archive, execute);
    work::withdraw_requests(kitchen, held_requests);
    follow_changes(kitchen, entry, archive);
    tidy_archive(kitchen, archive);
    match &entry.command {
        Command::PlaceOrder(new) if new.is_followed && kitchen.rules().plans_once_per_batch() => await_batch(kitchen),
        _ => settle(kitchen),
    }
    orders::allergies::review_allergies(kitchen, archive);
    journal::record_entry(kitchen, entry, before, archive);
    let scratch = std::mem::take(&mut kitchen.scratch);
    Applied { reply, events: scratch.events, rows: Vec::new(), archive: scratch.archive }
}

/// Starts every step that can start now. All steps compete for the same robots and slots, so the more urgent phases come first.
fn settle(kitchen: &mut Kitchen) {
    kitchen.replan.clear();
    if kitchen.in_charge().is_some() {
        review_conditions(kitchen);
        clear_the_way(kitchen);
        locate_pizzas(kitchen);
        secure_stations(kitchen);
        move_pizzas_on(kitchen);
        start_new_work(kitchen);
        review_orders(kitchen);
        use_idle_devices(kitchen);
        tell_staff(kitchen);
    }
    status::refresh_status(kitchen);
}

/// Leaves the work to the batch's last entry. If that entry is lost, the next leader's first one does it. A backup may end here, so the
/// invariants must hold.
fn await_batch(kitchen: &mut Kitchen) {
    if kitchen.in_charge().is_some() {
        tell_staff(kitchen);
    }
    status::refresh_status(kitchen);
}

fn advance_time(kitchen: &mut Kitchen, index: u64, entry: &Entry) {
    let before = kitchen.clock;
    kitchen.clock.advance(index, entry);
    if kitchen.is_outdated() {
        return migrate::migrate_rows(kitchen, entry);
    }
    orders::guests::note_clock_step(kitchen, before);
    orders::count_outage(kitchen);
    orders::turn_day(kitchen);
}

/// The audit log records a person's request even if it is refused.
fn execute_command(kitchen: &mut Kitchen, entry: &Entry, archive: &dyn Archive, execute: Execute) -> Reply {
    let result = leadership::check_epoch(kitchen, entry).and_then(|()| execute(kitchen, entry, archive));
    if let Some(asked) = &entry.asked {
        people::record_request(kitchen, entry, asked, &result, archive);
    }
    result.unwrap_or_else(|denial| Reply::Refused(denial.into()))
}

/// Carries a change of the menu or the settings over to the orders and their labels.
fn follow_changes(kitchen: &mut Kitchen, entry: &Entry, archive: &dyn Archive) {
    menu::correct_removed_dishes(kitchen);
    menu::ask_about_precautions(kitchen, entry);
    menu::report_removed_allergens(kitchen, entry, archive);
    orders::allergies::spread_added_allergens(kitchen, archive);
    kitchen.printing.connect(!kitchen.settings().label_printer.is_empty());
}

fn tidy_archive(kitchen: &mut Kitchen, archive: &dyn Archive) {
    orders::status_index::index_older_orders(kitchen, archive);
    orders::apply_retention_limits(kitchen, archive);
}

/// Draws the conclusions from the time that has passed, and from the devices' latest reports.
fn review_conditions(kitchen: &mut Kitchen) {
    people::review_all_clear(kitchen);
    devices::review_temperatures(kitchen);
    devices::review_thermometers(kitchen);
    orders::ask_if_overdue_is_due(kitchen);
    work::time_holds(kitchen);
    devices::repeat_resumes(kitchen);
    devices::forget_pauses(kitchen);
    devices::review_twins(kitchen);
    devices::review_sensors(kitchen);
    devices::review_recalled_pizzas(kitchen);
}

fn clear_the_way(kitchen: &mut Kitchen) {
    // A device that has just been cleaned is locked until here, and the next one needs it as a stand-in.
    people::review_locks(kitchen);
    // A stopped robot leaves first, before any new question could keep it in its place.
    work::review_obstructions(kitchen);
    devices::review_cleaning(kitchen);
}

/// Discards missing pizzas and handles inspections. All later steps depend on where each pizza is.
fn locate_pizzas(kitchen: &mut Kitchen) {
    devices::remake_missing_pizzas(kitchen);
    devices::report_fallen_pizzas(kitchen);
    work::pass_gates(kitchen);
}

/// Locks the stations that a person is asked to reach into, and calls back the robots that have been sent to such places.
fn secure_stations(kitchen: &mut Kitchen) {
    people::review_locks(kitchen);
    schedule::cancel_off_limits_transfers(kitchen);
    work::recall_stopped_robots(kitchen);
}

/// Starts the next step of the pizzas that already have an oven.
fn move_pizzas_on(kitchen: &mut Kitchen) {
    // Replace lost exit reservations before loading anything, because no pizza may go into an oven without a reservation.
    schedule::renew_exits(kitchen);
    schedule::open_loads(kitchen);
    // After-oven robots first finish or shelve the pizzas they are holding. Free robots then unload the ovens, which takes priority
    // over fetching pizzas from the shelves.
    schedule::finish_unloaded(kitchen);
    schedule::unload_baked(kitchen);
    // No person is asked to do what a robot can, so a busy robot must get to its discarded pizzas before it starts new work.
    devices::clear_lanes(kitchen);
    schedule::fetch_shelved(kitchen);
}

/// Uses the remaining slots and robots, first for prepared pizzas and then for waiting ones.
fn start_new_work(kitchen: &mut Kitchen) {
    schedule::follow_outlook(kitchen);
    schedule::free_blocked_arms(kitchen);
}

fn review_orders(kitchen: &mut Kitchen) {
    // Announce upcoming orders to the backend only after the scheduler has started as many orders as it can.
    backend::announce_starts(kitchen);
    orders::finish_orders_without_pizzas(kitchen);
    orders::doubts::review_waiting_orders(kitchen);
    orders::ask_about_held_pizzas(kitchen);
}

/// Clears lanes, tests the devices that return to service, and lets the robots that are still idle wait for the end of a bake.
fn use_idle_devices(kitchen: &mut Kitchen) {
    devices::clear_lanes(kitchen);
    work::review_removals(kitchen);
    secure_stations(kitchen);
    devices::test_returned_devices(kitchen);
    devices::time_probations(kitchen);
    schedule::schedule_timed_unloads(kitchen);
}

/// Reports what the kitchen can't mend by itself.
fn tell_staff(kitchen: &mut Kitchen) {
    menu::expire_marks(kitchen);
    menu::review_stock(kitchen);
    orders::report_stranded_orders(kitchen);
    people::escalate_questions(kitchen);
}
