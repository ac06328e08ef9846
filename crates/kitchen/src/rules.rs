//! The rules version identifies the behaviour of `apply`, and is part of the replicated state. Each release supports the rules
//! versions of all earlier releases.
//!
//! During a rolling upgrade, replicas running different releases apply the same log. A release that adds a command or changes the
//! effect of an existing entry must therefore do so under a new rules version. The old version stays in force until a log entry
//! switches to the new one. The node in charge proposes that entry once every member is running a release that supports the new
//! version (`leader::rules`). From then on, a node running an older release must stop.
//!
//! Each constant names a feature, and each predicate names one change of behaviour. Other code calls the predicates instead of comparing
//! versions. `Command::since` returns the rules version that a command needs. To add a version, see docs/develop/rules-versions.md.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::access::Role;
use super::command::{Command, Directive};
use super::item::is_plain_order;
use super::orders::printing::{PrintStep, PrinterFault};
use super::webhooks::WebhookChange;
use super::{Decision, OrderChange};

/// Version of the state machine's behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Rules(pub u32);

impl Rules {
    /// Rules version of the first release.
    pub const FIRST: Self = Self(1);
    /// The version of the previous release.
    pub const OLDEST: Self = Self(11);
    /// Old orders and food-safety records can be deleted from the archive (`retention`).
    pub const RETENTION: Self = Self(2);
    /// Food is discarded if its safety is in doubt. This version also adds task times measured by devices, a limit on baking times,
    /// incidents for disputed oven slots, and the `shop` role.
    pub const SAFE_FOOD: Self = Self(3);
    /// A robot can be given its unload instruction in advance, to be carried out when the bake ends (`timed_unload`).
    pub const TIMED_UNLOADS: Self = Self(4);
    /// Each hold, maintenance period and local order has an owner. The audit log is divided into sections, and `.` and `..` are refused as
    /// IDs.
    pub const OWNED_HOLDS: Self = Self(4);
    /// A retired device returns to service only when an operator adopts it.
    pub const READOPTION: Self = Self(5);
    /// Each cluster has a random ID (`cluster`). Devices that ignore this cluster's messages are treated as down (`devices::control`).
    pub const CLUSTER_ID: Self = Self(5);
    /// Ovens can be conveyors (`devices::belt`).
    pub const CONVEYORS: Self = Self(5);
    /// Refusal messages are stored with their new wording instead of the wording of older releases (`legacy::sentences`).
    pub const PLAIN_REFUSALS: Self = Self(6);
    /// Items have options and notes, recipes have ingredients, and dishes can be sold out (`menu`).
    pub const MENU: Self = Self(6);
    /// A device is told when a person has emptied one of its lanes.
    pub const CLEARED_LANES: Self = Self(6);
    /// Orders can be scheduled for later, given a name, and changed (`orders::later`, `orders::identity`, `orders::changes`).
    pub const ORDER_CHANGES: Self = Self(6);
    /// Status changes are queued for webhooks (`webhooks`).
    pub const WEBHOOKS: Self = Self(6);
    /// Load and prep jobs are scheduled using a stored plan and randomly sampled scenarios (`schedule::outlook`).
    pub const FUTURES: Self = Self(6);
    /// If a task times out because of a hold, no failure is recorded against its device (`work::held`).
    pub const BLAMELESS_HOLDS: Self = Self(6);
    /// A pizza is remade if a camera's verdict was lost, because the verdict may have been a rejection (`work::steps`).
    pub const LOST_VERDICTS: Self = Self(7);
    /// The planner avoids finishing scheduled orders too early or too late (`schedule::outlook`).
    pub const TIMED_ORDERS: Self = Self(7);
    /// The state records whether a new kitchen's set-up is complete, so that any leader can finish it.
    pub const RESUMABLE_SETUP: Self = Self(8);
    /// A bake at the wrong temperature has failed, and an oven at the wrong temperature gets no pizza (`devices::temperature`).
    pub const BAKE_TEMPERATURES: Self = Self(8);
    /// A camera's observations count, as well as the results of its tasks (`work::observations`).
    pub const OBSERVATIONS: Self = Self(8);
    /// The time that passes during an outage of all nodes counts towards every open order (`orders::outage`).
    pub const OUTAGE_TIME: Self = Self(8);
    /// An order that is long overdue waits for a person's decision (`orders::overdue`).
    pub const OVERDUE_ORDERS: Self = Self(8);
    /// An incident reports the orders that no oven can bake (`orders::stranded`).
    pub const STRANDED_ORDERS: Self = Self(8);
    /// Sizes don't scale single pieces, and omitted toppings take no stock (`brigade_types::portions`).
    pub const EXACT_PORTIONS: Self = Self(8);
    /// A hold excuses a timeout only if it lasted long enough to explain it (`work::held`).
    pub const TIMED_HOLDS: Self = Self(8);
    /// Rows and events contain codes instead of sentences (`message`).
    pub const MESSAGE_CODES: Self = Self(8);
    /// Nodes, devices and people join by invitation (`enrolment`).
    pub const ENROLMENT: Self = Self(8);
    /// A kitchen has opening hours, and judges an order for later by the time at which it is due (`orders::opening`).
    pub const OPENING_HOURS: Self = Self(8);
    /// The time and the note of an order can be edited until it starts (`orders::editing`).
    pub const ORDER_EDITS: Self = Self(8);
    /// The kitchen keeps the recipes and settings that the backend has replaced (`backend::originals`).
    pub const ROLLBACKS: Self = Self(8);
    /// A backend order keeps the receipt of its assignment (`backend::assignments`).
    pub const RECEIPTS: Self = Self(8);
    /// A whole menu can be saved in one step. Dishes have categories, and sizes have their own times (`menu::edits`).
    pub const WHOLE_MENUS: Self = Self(8);
    /// Orders can have items that no device makes (`orders::sides`).
    pub const SIDES: Self = Self(8);
    /// Each order has a short daily number (`orders::numbering`).
    pub const DAILY_NUMBERS: Self = Self(8);
    /// Staff are asked about pizzas that have waited too long (`orders::holding`).
    pub const HOLDING_LIMITS: Self = Self(8);
    /// A pizza of a READY order can be remade or written off (`orders::reopening`).
    pub const REOPENED_ORDERS: Self = Self(8);
    /// Devices are cleaned after a set time in use (`devices::cleaning`).
    pub const CLEANING: Self = Self(8);
    /// Lines can have shared arms, stations, oven programs and robots with a limited reach (`devices::paths`).
    pub const LAYOUTS: Self = Self(8);
    /// A verdict can have a photo, and a camera can refer a pizza to a person (`work::gates`).
    pub const PHOTOS: Self = Self(8);
    /// The limit of a note counts characters instead of bytes (`brigade_types::item`).
    pub const LONG_NOTES: Self = Self(8);
    /// No field of a food-safety record starts a spreadsheet formula (`orders::food_safety`).
    pub const ESCAPED_RECORDS: Self = Self(8);
    /// A webhook's receiver can require headers, ask for a pause, and rely on two secrets during a rotation (`webhooks`).
    pub const WEBHOOK_ENDPOINTS: Self = Self(8);
    /// A device that needs a person counts as down (`devices::availability`).
    pub const AVAILABILITY: Self = Self(9);
    /// A sensor gets time to confirm a motion (`devices::sensors`).
    pub const LATE_SENSORS: Self = Self(9);
    /// Robots are kept out of a station while a person is asked to reach in (`people::locks`).
    pub const STATION_LOCKS: Self = Self(9);
    /// A question that stays unanswered is escalated to the backend (`people::reminders`).
    pub const ESCALATED_QUESTIONS: Self = Self(9);
    /// A hand-out after the holding limit takes a decision, and gets a food-safety record (`orders::late_hand_outs`).
    pub const LATE_HAND_OUTS: Self = Self(9);
    /// Staff are told when a dish no longer declares an allergen (`menu::allergens`).
    pub const REMOVED_ALLERGENS: Self = Self(9);
    /// A journal records prices, the causes of waste, downtime and takeovers (`journal`).
    pub const JOURNAL: Self = Self(9);
    /// A place stays taken until a robot that has stopped there is known to have left (`work::obstructions`, `work::homing`).
    pub const STOPPED_ROBOTS: Self = Self(10);
    /// An oven can admit one arm at a time (`schedule::access`).
    pub const OVEN_DOORS: Self = Self(10);
    /// A transfer names the recipe and the size of its pizza (`work::cargo`).
    pub const CARGO: Self = Self(10);
    /// The journal has the times in which no device had a lease (`journal::notes`).
    pub const STANDSTILLS: Self = Self(10);
    /// Orders name allergens to avoid (`orders::allergies`), and a dish's allergens have details and may be unconfirmed.
    pub const ALLERGIES: Self = Self(10);
    /// The attempts to send alerts are recorded (`webhooks::alerts`).
    pub const RECORDED_ALERTS: Self = Self(10);
    /// The kitchen keeps the settings that all its nodes need (`enrolment::settings`).
    pub const SHARED_SETTINGS: Self = Self(10);
    /// Staff say what became of a pizza that they took out of an oven (`work::rescues`), and a device's words about a failure are kept.
    pub const RESCUES: Self = Self(10);
    /// A day ends after closing (`orders::days`), a sale keeps its price, and each day's figures are counted (`journal::ledger`).
    pub const TRUE_FIGURES: Self = Self(10);
    /// The kitchen's clocks decide when a backend's order for later is due (`orders::later`).
    pub const OWN_DUE_TIMES: Self = Self(10);
    /// Closed orders are listed by status (`orders::status_index`).
    pub const STATUS_INDEX: Self = Self(10);
    /// A device is not blamed for a task that had already succeeded (`devices::blame`).
    pub const WITHDRAWN_BLAME: Self = Self(11);
    /// A statement records which allergens it covers, an allergy can belong to one dish, and notes are read (`orders::allergies`).
    pub const STATED_ALLERGENS: Self = Self(11);
    /// Robots clear the kitchen's own pizzas after a restart, and every probation ends (`devices::recall`, `devices::suspicion`).
    pub const UNATTENDED_RECOVERY: Self = Self(11);
    /// An arm is in the way while it starts up inside a place, or says that it is not clear (`work::positions`).
    pub const IDLE_ARMS: Self = Self(11);
    /// In a guarded cell, a station is locked only after a person's claim (`people::claims`).
    pub const GUARDED_CELLS: Self = Self(11);
    /// An order has a destination and a phone number (`brigade_types::handover`).
    pub const HANDOVERS: Self = Self(11);
    /// A label is queued for each packed pizza (`orders::printing`).
    pub const PRINTED_LABELS: Self = Self(11);
    /// A closed order's guest can be erased (`orders::guests`).
    pub const ERASED_GUESTS: Self = Self(11);
    /// An order leaves only once it has no doubt (`orders::doubts`).
    pub const DOUBTS: Self = Self(12);
    /// A precaution leaves a dish only by a request that names it (`menu::keeping`).
    pub const KEPT_PRECAUTIONS: Self = Self(12);
    /// A kitchen applies only what the backend has changed in a recipe (`backend::following`).
    pub const FOLLOWED_RECIPES: Self = Self(12);
    /// A hold with a reason updates its owner's hold, and replaces those that it names (`people::holds`).
    pub const SIGNED_HOLDS: Self = Self(12);
    /// The slots of an oven share one door, unless the settings say otherwise (`schedule::access`).
    pub const SHARED_DOORS: Self = Self(12);
    /// Outside a guarded cell, an arm waits for a person after its pairing and after each restart (`people::all_clear`).
    pub const ALL_CLEAR: Self = Self(12);
    /// A lock puts the robots on hold that are still moving in its station (`people::locks`).
    pub const STOPPING_LOCKS: Self = Self(12);
    /// Newest rules version that this release supports.
    pub const NEWEST: Self = Self(12);
}

/// Defines one method for each change of behaviour. The method returns true from the given version on.
macro_rules! predicates {
    ($($(#[$doc:meta])+ $name:ident: $since:expr,)+) => {
        impl Rules {
            $($(#[$doc])+ pub fn $name(self) -> bool {
                self >= $since
            })+
        }
    };
}

// A number stands for a change that belongs to none of the features above.
predicates! {
    /// Old orders and food-safety records are deleted from the archive.
    limits_archive: Self::RETENTION,
    /// Orders are placed with the `shop` role instead of the `backend` role.
    has_shop_role: Self::SAFE_FOOD,
    /// An attempt begins and ends at the times that its device reports.
    uses_reported_times: Self::SAFE_FOOD,
    /// A pizza's window begins at the earliest possible end of its bake.
    starts_window_at_earliest_end: Self::SAFE_FOOD,
    /// A bake keeps the window that its oven was given, even if the recipe changes.
    records_bake_window: Self::SAFE_FOOD,
    /// If an oven does not report the end of a bake in time, the kitchen assumes that the bake has ended.
    ends_bakes_by_clock: Self::SAFE_FOOD,
    /// A pizza that no robot is unloading is discarded shortly before its window ends.
    discards_before_burning: Self::SAFE_FOOD,
    /// A pizza is discarded if its window ends while it is being unloaded.
    discards_late_unloads: Self::SAFE_FOOD,
    /// The kitchen records when each pizza left its oven.
    records_oven_exits: Self::SAFE_FOOD,
    /// Pizzas that can still be saved are unloaded before those that will burn.
    unloads_savable_pizzas_first: Self::SAFE_FOOD,
    /// An oven's OVERDUE report overrides the kitchen's clock.
    trusts_overdue_reports: Self::SAFE_FOOD,
    /// A pizza is discarded if its bake fails after the kitchen has assumed success.
    discards_after_late_bake_failure: Self::SAFE_FOOD,
    /// A camera's rejection counts even after the inspection has ended.
    accepts_late_rejections: Self::SAFE_FOOD,
    /// A packed pizza is released only once all its inspections have ended.
    awaits_open_inspections: Self::SAFE_FOOD,
    /// A slot is blocked if a robot and an oven disagree about it.
    disputes_slots: Self::SAFE_FOOD,
    /// A discarded pizza loses its heat, and is taken out of the oven at once.
    removes_discards_from_ovens: Self::SAFE_FOOD,
    /// A bake must fit its oven's limits and the kitchen's ceiling.
    limits_bakes: Self::SAFE_FOOD,
    /// A pizza is started only if an oven may bake it.
    starts_only_bakeable_pizzas: Self::SAFE_FOOD,
    /// A food-safety record says `unknown` for a time that was not measured.
    marks_unknown_times: Self::SAFE_FOOD,
    /// Closing an order cancels its open attempts, and adds them to its pizzas' histories.
    cancels_attempts_of_closed_orders: Self(3),
    /// A device's declared times are lower limits for its watchdog and for the first estimate of its speed.
    respects_declared_times: Self(3),
    /// A bake waits for its pizza until the loading robot's watchdog expires.
    lets_bakes_await_slow_loads: Self(3),
    /// After a takeover, the kitchen draws no conclusions from a device that has yet to report.
    awaits_reports_after_takeover: Self(3),
    /// After a takeover, devices get more time to report.
    extends_deadlines_after_takeover: Self(3),
    /// A rebooted device's attempts stay in doubt while the device reports STARTUP.
    awaits_startup: Self(3),
    /// Three incidents are stored in a new wording.
    rewords_incidents: Self(3),
    /// A robot is told in advance to unload a pizza when its bake ends.
    times_unloads: Self::TIMED_UNLOADS,
    /// A takeover cancels the unloads whose instructions have expired.
    cancels_expired_unloads: Self::TIMED_UNLOADS,
    /// An outage of unknown length also counts against a pizza that is missing.
    marks_missing_pizzas_unmeasured: Self(4),
    /// Each hold has an owner, and only an override ends another person's hold.
    records_hold_owners: Self::OWNED_HOLDS,
    /// Each local order belongs to the token that placed it.
    records_order_owners: Self::OWNED_HOLDS,
    /// Resuming a zone does not end the hold of an emergency stop.
    keeps_emergency_holds: Self(4),
    /// No robot reaches into an oven or a shelf that is on hold or in maintenance.
    keeps_robots_out_of_held_places: Self(4),
    /// A device in maintenance can't be drained.
    refuses_drain_in_maintenance: Self(4),
    /// A repeated `Drain` gets the reply `Unchanged`.
    ignores_repeated_drains: Self(4),
    /// `.` and `..` are refused as new IDs.
    refuses_dot_ids: Self(4),
    /// The audit log is divided into sections.
    divides_audit_log: Self(4),
    /// The audit log records the orders that the backend cancels or revokes.
    audits_backend_withdrawals: Self(4),
    /// A retired device returns to service only when an operator adopts it.
    requires_readoption: Self::READOPTION,
    /// Each cluster has a random ID.
    identifies_clusters: Self::CLUSTER_ID,
    /// A device that ignores this cluster is treated as lost.
    detects_uncontrolled_devices: Self::CLUSTER_ID,
    /// An oven can be a conveyor.
    accepts_conveyors: Self::CONVEYORS,
    /// Refusals are stored in a new wording.
    rewords_refusals: Self::PLAIN_REFUSALS,
    /// The kitchen tracks options, ingredients and hoppers.
    has_menu: Self::MENU,
    /// A device is told when a person has emptied one of its lanes.
    tells_devices_of_cleared_lanes: Self::CLEARED_LANES,
    /// Orders can be scheduled for later, given a name, and changed.
    changes_orders: Self::ORDER_CHANGES,
    /// A retry is compared with its order field by field, and only until shortly after the order's end.
    compares_retries_by_field: Self::ORDER_CHANGES,
    /// A cancellation that arrives before its order is kept.
    remembers_early_cancellations: Self::ORDER_CHANGES,
    /// An order records when it was collected.
    records_collection_times: Self::ORDER_CHANGES,
    /// The kitchen records when an outage of unknown length ended.
    records_outages: Self(6),
    /// `schedule::outlook` replaces `legacy::scheduler`.
    plans_with_futures: Self::FUTURES,
    /// Quotes and forecasts come from the stored plan.
    quotes_from_futures: Self::FUTURES,
    /// The kitchen learns how much task times vary, and how often robots fail.
    learns_variation: Self::FUTURES,
    /// A pizza is remade if the robot that unloaded it is lost or stuck.
    remakes_pizzas_on_lost_unloaders: Self(6),
    /// A timeout after a hold is not a failure of the device.
    excuses_held_timeouts: Self::BLAMELESS_HOLDS,
    /// A pizza is remade if a camera's verdict was lost.
    remakes_after_lost_verdicts: Self::LOST_VERDICTS,
    /// The planner avoids finishing a scheduled order too early or too late.
    plans_timed_orders: Self::TIMED_ORDERS,
    /// The state records whether a new kitchen's set-up is complete.
    records_setup: Self::RESUMABLE_SETUP,
    /// The temperatures that ovens report count.
    checks_temperatures: Self::BAKE_TEMPERATURES,
    /// A camera's observations count.
    accepts_observations: Self::OBSERVATIONS,
    /// An outage of all nodes counts towards every open order.
    counts_outages: Self::OUTAGE_TIME,
    /// An order that is long overdue waits for a decision.
    asks_about_overdue_orders: Self::OVERDUE_ORDERS,
    /// An incident reports the orders that no oven can bake.
    reports_stranded_orders: Self::STRANDED_ORDERS,
    /// Sizes don't scale single pieces, and omitted toppings take no stock.
    uses_exact_portions: Self::EXACT_PORTIONS,
    /// A hold excuses only the time that it lasted.
    times_holds: Self::TIMED_HOLDS,
    /// Rows and events contain a code and its values instead of a sentence.
    stores_codes: Self::MESSAGE_CODES,
    /// A `backend` token that could place orders keeps that right when the kitchen switches to this version.
    keeps_order_rights: Self(8),
    /// A draining kitchen accepts orders for later, unless they are due soon.
    judges_orders_by_due_time: Self::OPENING_HOURS,
    /// The time and the note of an order can be edited.
    edits_orders: Self::ORDER_EDITS,
    /// The kitchen keeps the values that the backend's configuration replaces.
    keeps_originals: Self::ROLLBACKS,
    /// A backend order keeps the receipt of its assignment.
    keeps_receipts: Self::RECEIPTS,
    /// Each new order gets a daily number.
    numbers_orders: Self::DAILY_NUMBERS,
    /// Remaking a pizza opens its READY order again.
    reopens_orders: Self::REOPENED_ORDERS,
    /// The settings can make devices due for cleaning.
    asks_for_cleaning: Self::CLEANING,
    /// The scheduler follows the layout that the devices declare.
    plans_paths: Self::LAYOUTS,
    /// An inspection names its recipe, and its verdict keeps the photo.
    records_photos: Self::PHOTOS,
    /// The end of a device's hold is sent until the device answers.
    repeats_resumes: Self(8),
    /// A webhook keeps the state of its receiver.
    tracks_endpoints: Self::WEBHOOK_ENDPOINTS,
    /// A note may be longer than the copy that devices get.
    accepts_long_notes: Self::LONG_NOTES,
    /// A field of a food-safety record that would start a formula begins with an apostrophe.
    escapes_records: Self::ESCAPED_RECORDS,
    /// A device that is on hold, or has no usable lane, counts as down.
    counts_usable_devices: Self::AVAILABILITY,
    /// No pizza is loaded for a robot that seems to be failing.
    doubts_robots: Self::AVAILABILITY,
    /// A lane's sensor gets time to confirm a motion.
    awaits_sensors: Self::LATE_SENSORS,
    /// A station is locked while a person is asked to reach in.
    locks_stations: Self::STATION_LOCKS,
    /// A person is asked to empty an oven only if no robot can.
    prefers_robots_for_removals: Self::STATION_LOCKS,
    /// The backend is told of a question that stays unanswered.
    escalates_questions: Self::ESCALATED_QUESTIONS,
    /// A pizza past its holding limit is handed out only by a decision, which is recorded.
    records_late_hand_outs: Self::LATE_HAND_OUTS,
    /// The removal of an allergen raises an incident, and gets an audit record.
    reports_removed_allergens: Self::REMOVED_ALLERGENS,
    /// A bake without a temperature of its own records that of the oven's chamber.
    records_chamber_temperatures: Self(9),
    /// The kitchen writes a journal for reports and timelines.
    keeps_journal: Self::JOURNAL,
    /// A pizza that was never started does not count as discarded.
    counts_started_discards: Self::JOURNAL,
    /// A webhook names the daily number of an order that has no number of its shop.
    sends_daily_numbers: Self(9),
    /// No arm is sent to a place in which another may have stopped.
    tracks_stopped_robots: Self::STOPPED_ROBOTS,
    /// The settings can limit an oven to one arm at a time.
    has_oven_doors: Self::OVEN_DOORS,
    /// A transfer says what it carries.
    describes_cargo: Self::CARGO,
    /// Standstills are recorded as the devices saw them.
    records_standstills: Self::STANDSTILLS,
    /// Orders have allergies, and an added allergen reaches the orders that are ready.
    knows_allergies: Self::ALLERGIES,
    /// A pizza that staff take out of an oven can be packed by hand.
    asks_about_rescues: Self::RESCUES,
    /// A device's explanation of its last failure is kept until it completes a task.
    keeps_complaints: Self::RESCUES,
    /// A new leader knows what each receiver of alerts has been told.
    records_alerts: Self::RECORDED_ALERTS,
    /// A new or restored node gets the settings of the earlier ones.
    shares_settings: Self::SHARED_SETTINGS,
    /// Days follow the opening hours, orders keep their prices and numbers, and the journal has each day's figures.
    keeps_figures: Self::TRUE_FIGURES,
    /// The time of a backend's order for later is read on the kitchen's clocks.
    reads_own_clocks: Self::OWN_DUE_TIMES,
    /// The archive lists closed orders by status.
    indexes_statuses: Self::STATUS_INDEX,
    /// A report of timely success withdraws the failure and the quarantine that its delay has caused.
    withdraws_blame: Self::WITHDRAWN_BLAME,
    /// An allergen without a statement is unknown, and consent covers only the conflicts that were shown.
    doubts_unstated: Self::STATED_ALLERGENS,
    /// A note that speaks of an allergy is read, and a note by staff is kept apart from it.
    reads_notes: Self::STATED_ALLERGENS,
    /// An added allergen reaches the dishes that have left the menu, and the guests who have been served.
    corrects_every_copy: Self::STATED_ALLERGENS,
    /// An object that a device can't name is the pizza that the kitchen's record has there.
    recalls_pizzas: Self::UNATTENDED_RECOVERY,
    /// A robot discards its pizza after a restart or a quarantine too, but only a limited number of times.
    limits_discards: Self::UNATTENDED_RECOVERY,
    /// A topping line is emptied after a failed task, because the order of its pizzas is in doubt.
    clears_lines_in_doubt: Self::UNATTENDED_RECOVERY,
    /// After a failed or cancelled task, the gripper gets time to show a pizza that no sensor sees.
    doubts_empty_grippers: Self::UNATTENDED_RECOVERY,
    /// A robot that has failed is benched only for its own trial pizza, and only for a while.
    ends_probations: Self::UNATTENDED_RECOVERY,
    /// After an outage of unknown length, a timed unload is not compared with the bake's planned end, which would blame the oven.
    doubts_undated_unloads: Self::UNATTENDED_RECOVERY,
    /// A silent or restarting robot gets time to return before a person is asked to empty an oven.
    awaits_returning_robots: Self::UNATTENDED_RECOVERY,
    /// A request that leaves its station in use, such as to clean up under a belt, keeps no robot from going home.
    homes_in_working_stations: Self::UNATTENDED_RECOVERY,
    /// The question about two devices with one ID closes once only one of them reports.
    forgets_silent_twins: Self::UNATTENDED_RECOVERY,
    /// A single task that took far too long does not change a machine's pace.
    ignores_single_overruns: Self::UNATTENDED_RECOVERY,
    /// A robot's time limit does not decide whether it gets timed unloads.
    times_unloads_by_recipe: Self::UNATTENDED_RECOVERY,
    /// An arm is in the way while it starts up inside a place, or says that it is not clear.
    tracks_idle_arms: Self::IDLE_ARMS,
    /// The settings can make locks wait for a person's claim.
    has_guarded_cells: Self::GUARDED_CELLS,
    /// An order keeps its destination and its guest's phone number.
    keeps_handovers: Self::HANDOVERS,
    /// The settings can name a printer for labels.
    prints_labels: Self::PRINTED_LABELS,
    /// Guests are erased on request, and after the retention.
    erases_guests: Self::ERASED_GUESTS,
    /// Unconfirmed bakes, unread notes and restores are doubts, and an order with a doubt about its food does not become READY.
    settles_doubts: Self::DOUBTS,
    /// A pizza whose recipe states no holding limit has the default one.
    limits_all_holding: Self::DOUBTS,
    /// An oven whose thermometer has gone silent gets no pizza.
    misses_temperatures: Self::DOUBTS,
    /// A recipe keeps each precaution whose removal its request does not name.
    keeps_precautions: Self::KEPT_PRECAUTIONS,
    /// The kitchen remembers the backend's recipes, and applies their changes.
    follows_recipes: Self::FOLLOWED_RECIPES,
    /// A person can add a name and a reason to a hold without ending it.
    signs_holds: Self::SIGNED_HOLDS,
    /// An oven has one door by default.
    assumes_one_door: Self::SHARED_DOORS,
    /// An arm with a new boot ID does not move until a person allows it.
    awaits_all_clear: Self::ALL_CLEAR,
    /// A lock also ends the motions that have begun.
    holds_robots_for_locks: Self::STOPPING_LOCKS,
    /// The end of a hold withdraws a request to empty an oven, instead of locking that oven.
    returns_removals_to_robots: Self::STOPPING_LOCKS,
    /// The retention spares an order that has been assigned again, or opened again.
    spares_repeated_orders: Self(12),
    /// A printer's fault can be a label that waits to be taken, or one that is too short.
    knows_label_faults: Self(12),
}

impl Rules {
    /// Rejects a note that this version does not allow.
    pub fn validate_note(self, note: &str) -> Result<(), brigade_types::Flaw> {
        if self.accepts_long_notes() {
            crate::item::validate_note(note)
        } else {
            crate::item::validate_short_note(note)
        }
    }
}

impl Default for Rules {
    fn default() -> Self {
        Self::FIRST
    }
}

impl fmt::Display for Rules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Command {
    /// Returns the oldest rules version that supports this command and the fields that it uses. Under an older version, the
    /// command must not enter the log.
    pub fn since(&self) -> Rules {
        match self {
            Self::ChangeOrder { change: OrderChange::Confirm(_), .. } => Rules::DOUBTS,
            Self::TakeAssignment(assigned) if assigned.is_restored => Rules::DOUBTS,
            Self::DecideIncident { decision: Decision::Keep | Decision::Remove, .. } => Rules::KEPT_PRECAUTIONS,
            Self::FollowRecipe(_) => Rules::FOLLOWED_RECIPES,
            Self::RecordPrinting(PrintStep::Judge(Some(PrinterFault::LabelWaits | PrinterFault::ShortLabel))) => {
                Rules(12)
            }
            Self::RecordFacts { facts, .. } if facts.home.is_some() || facts.aborts_transfers => Rules::STOPPED_ROBOTS,
            Self::PlaceOrder(crate::NewOrder { handover, .. })
            | Self::TakeAssignment(crate::AssignedOrder { handover, .. })
                if !handover.is_empty() =>
            {
                Rules::HANDOVERS
            }
            Self::ChangeGuests(_) => Rules::ERASED_GUESTS,
            Self::RecordPrinting(_) => Rules::PRINTED_LABELS,
            Self::PlaceOrder(new) if new.allergy.has_later_parts() || !new.shown_conflicts.is_empty() => {
                Rules::STATED_ALLERGENS
            }
            Self::TakeAssignment(new) if new.allergy.has_later_parts() => Rules::STATED_ALLERGENS,
            Self::ChangeOrder { change: OrderChange::Edit(edit) | OrderChange::BackendEdit { edit, .. }, .. }
                if edit.allergy.has_later_parts()
                    || !edit.shown_conflicts.is_empty()
                    || !edit.avoid_by_item.is_empty() =>
            {
                Rules::STATED_ALLERGENS
            }
            Self::PlaceOrder(new) if !new.allergy.is_empty() || new.consent.is_some() => Rules::ALLERGIES,
            Self::TakeAssignment(new) if !new.allergy.is_empty() => Rules::ALLERGIES,
            Self::ChangeOrder { change: OrderChange::Edit(edit) | OrderChange::BackendEdit { edit, .. }, .. }
                if !edit.allergy.is_empty() || edit.consent.is_some() =>
            {
                Rules::ALLERGIES
            }
            Self::NoteStandstill { .. } => Rules::STANDSTILLS,
            Self::ChangeWebhook(WebhookChange::RecordAlert(_)) => Rules::RECORDED_ALERTS,
            Self::ChangeEnrolment(crate::enrolment::EnrolmentChange::NoteSettings { .. }) => Rules::SHARED_SETTINGS,
            Self::RecordClearReport { .. } => Rules::STOPPED_ROBOTS,
            Self::RecordUnclearReport { .. } => Rules::IDLE_ARMS,
            Self::ClaimIncident { .. } => Rules::GUARDED_CELLS,
            Self::RecordFacts { facts, .. } if facts.declares_layout() => Rules::LAYOUTS,
            Self::RecordReport { report, .. } if report.tasks.iter().any(|task| task.photo.is_some()) => Rules::PHOTOS,
            Self::EditMenu(edit) => edit.since(),
            Self::SetBusinessDay(_) => Rules::DAILY_NUMBERS,
            Self::WriteOffPizza { .. } => Rules::REOPENED_ORDERS,
            Self::DecideIncident { decision: Decision::HandOut | Decision::Remake | Decision::WriteOff, .. } => {
                Rules::HOLDING_LIMITS
            }
            Self::ConfirmCleaning { .. } | Self::DecideIncident { decision: Decision::Cleaned, .. } => Rules::CLEANING,
            Self::ChangeEnrolment(_) => Rules::ENROLMENT,
            Self::NoteSetup { .. } => Rules::RESUMABLE_SETUP,
            Self::RecordObservation { .. } => Rules::OBSERVATIONS,
            Self::RecordReport { report, .. } if report.chamber_c.is_some() => Rules::BAKE_TEMPERATURES,
            Self::TakeAssignment(assigned) if assigned.late_ms > 0 => Rules::OVERDUE_ORDERS,
            Self::TakeAssignment(assigned) if !assigned.receipt.is_empty() => Rules::RECEIPTS,
            Self::PutHours { .. } | Self::LocalizeHours { .. } => Rules::OPENING_HOURS,
            Self::ChangeOriginals(_) => Rules::ROLLBACKS,
            Self::ChangeOrder { change: OrderChange::Edit(_) | OrderChange::BackendEdit { .. }, .. } => {
                Rules::ORDER_EDITS
            }
            Self::ChangeOrder { .. } => Rules::ORDER_CHANGES,
            Self::PlaceOrder(crate::NewOrder { ticket, ready_wall, .. })
            | Self::TakeAssignment(crate::AssignedOrder { ticket, ready_wall, .. })
                if ready_wall.is_some() || !ticket.is_empty() =>
            {
                Rules::ORDER_CHANGES
            }
            Self::Configure { settings } => settings.since(),
            Self::PutRecipe { recipe } => recipe.since(),
            Self::ChangeMenu(_) => Rules::MENU,
            Self::PlaceOrder(new) if !is_plain_order(&new.items, &new.note) => Rules::MENU,
            Self::TakeAssignment(new) if !is_plain_order(&new.items, &new.note) => Rules::MENU,
            Self::RecordReport { report, .. } if !report.hoppers.is_empty() => Rules::MENU,
            Self::LimitBakes { .. } | Self::DirectDevice { directive: Directive::HeatOff, .. } => Rules::SAFE_FOOD,
            Self::AddToken { new, .. } if new.role == Role::Shop => Rules::SAFE_FOOD,
            Self::NoteAuditSent { .. } => Rules::OWNED_HOLDS,
            Self::ChangeWebhook(WebhookChange::PutWithHeaders { .. } | WebhookChange::RecordFailure { .. }) => {
                Rules::WEBHOOK_ENDPOINTS
            }
            Self::ChangeWebhook(_) => Rules::WEBHOOKS,
            Self::IdentifyCluster { .. }
            | Self::NoteRival(_)
            | Self::RecordForeignReport { .. }
            | Self::NoteDeafDevice { .. }
            | Self::DecideIncident { decision: Decision::TakeOver, .. } => Rules::CLUSTER_ID,
            Self::RecordFacts { facts, .. } if facts.conveyor.is_some() => Rules::CONVEYORS,
            Self::PlaceOrder(_)
            | Self::CancelOrder { .. }
            | Self::CollectOrder { .. }
            | Self::Drain { .. }
            | Self::HoldZone { .. }
            | Self::DirectDevice { .. }
            | Self::DecideIncident { .. }
            | Self::RemakePizza { .. }
            | Self::AddToken { .. }
            | Self::RevokeToken { .. }
            | Self::NoteTokenUse { .. }
            | Self::NoteAct { .. }
            | Self::TakeCharge { .. }
            | Self::RaiseRules { .. }
            | Self::RecordFacts { .. }
            | Self::RecordReport { .. }
            | Self::JudgeDevice { .. }
            | Self::DeadlinesDue
            | Self::FollowBackend(_)
            | Self::TakeAssignment(_) => Rules::FIRST,
        }
    }
}
