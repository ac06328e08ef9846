//! Starts the loads and preparations chosen by the `planner` crate, and stores the planner's plan.
//!
//! The plan is part of the replicated state, so a new leader can continue to follow it. The plan is only advisory: it is checked against
//! the current state before each decision.
//!
//! Files:
//! - `survey`, `stations`, `times`, `layout`: translate pizzas, devices and recipes for the planner
//! - `quotes`: forecasts, and their calibration
//! - `reasons`: explanations based on the stored plan
//! - `shelf`: whether a robot has time to finish a pizza

mod layout;
mod quotes;
mod reasons;
mod shelf;
mod stations;
mod survey;
mod times;

// Entry points for other folders.
pub(super) use quotes::quote_from_futures;
pub(crate) use quotes::{forecast_order, sample_quote};
pub(super) use reasons::{explain_planned_load, explain_planned_prep, explain_planned_start};
pub(super) use shelf::{may_fetch, should_shelve};

use brigade_planner::{Decision, Load, Ms, decide, mix};
use serde::{Deserialize, Serialize};

use crate::orders::pizza::Exit;
use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};
use crate::{Action, Kitchen, Millis, Pizza, PizzaId, PizzaState, devices, menu, status, work};

use super::conveyor::adapt_recipe;
use super::load::Entry;
use super::{LOOK_AHEAD, access, conveyor, exits, load, prep, queue_key};
pub use quotes::Calibration;
use reasons::Reason;
use survey::Survey;

/// Number of queued pizzas in a plan. Up to 50% more may be added to avoid splitting the last order.
const PLANNED: usize = 20;
/// In a layout, each step takes more effort. A shorter plan that is searched well makes more pizzas.
const PLANNED_IN_LAYOUT: usize = 10;
/// Lower and upper limits on the search budget for one decision. The budget is measured in bookings. A booking is one attempt by the
/// planner to place a step on its timeline.
const EFFORT_MIN: u64 = 200;
const EFFORT_MAX: u64 = 5_000;
/// Maximum search budget that can accumulate. The budget refills by one booking every `EFFORT_MS`. The cap limits the search work during a
/// burst of log entries, so that applying the log does not slow down.
const EFFORT_SAVED_MAX: u64 = 4 * EFFORT_MAX;
const EFFORT_MS: Millis = 2;

/// The stored plan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Outlook {
    steps: Vec<PlannedStep>,
    /// Hash of the planner's inputs after the last decision. The next decision is due when the hash changes, or at `review_at`.
    situation: u64,
    review_at: Option<Millis>,
    /// Time at which the search budget will be full again, if no more of it is spent.
    effort_earned_at: Millis,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct PlannedStep {
    pizza: PizzaId,
    /// Planned start time of the pizza's next task.
    at: Millis,
    reason: Reason,
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    hold_until: Millis,
    /// Number of less urgent pizzas that were started before this one.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    overtaken: i64,
    /// See `brigade_planner::Step`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    avoid: Option<u16>,
}

/// The row that holds the plan. It exists only while there are pizzas to plan.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StoredOutlook {
    rows: Table<u8, Outlook>,
    calibration: Calibration,
}

owns_rows!(StoredOutlook, u8, Outlook);
keeps_in_meta!(StoredOutlook { calibration: calibration });

impl StoredOutlook {
    /// Compares the time at which an order was ready with its quote.
    pub(crate) fn calibrate(&mut self, order: &crate::Order, ready_at: Millis) {
        self.calibration.learn(order, ready_at);
    }

    pub(crate) fn clear(&mut self) {
        self.rows.clear();
    }

    fn current(&self) -> Option<&Outlook> {
        self.rows.get(&0)
    }

    fn replace(&mut self, outlook: Outlook) {
        self.rows.insert(0, outlook);
    }
}

/// Starts the loads and preparations that are due.
pub(crate) fn follow_outlook(kitchen: &mut Kitchen) {
    let ready: Vec<PizzaId> = load::ready_to_load(kitchen).iter().map(|pizza| pizza.id).collect();
    if (kitchen.pizzas.queue().is_empty() && !has_pizza_in_gripper(kitchen)) || !status::can_bake_and_finish(kitchen) {
        return kitchen.outlook.clear();
    }
    if !exits::has_trusted_robot(kitchen) {
        return;
    }
    let is_current = |outlook: &Outlook| {
        outlook.review_at.is_none_or(|at| at > kitchen.now()) && outlook.situation == hash_situation(kitchen, &ready)
    };
    if !kitchen.outlook.current().is_some_and(is_current) {
        renew_outlook(kitchen, &ready);
    }
    if let Some(at) = kitchen.outlook.current().and_then(|outlook| outlook.review_at) {
        super::replan_in(kitchen, at - kitchen.now());
    }
    if !ready.is_empty() || devices::has_layout(kitchen) {
        conveyor::replan_after_spacing(kitchen);
    }
}

fn has_pizza_in_gripper(kitchen: &Kitchen) -> bool {
    kitchen.pizzas.active().values().any(|state| matches!(state, PizzaState::Prepping | PizzaState::Prepped))
}

fn renew_outlook(kitchen: &mut Kitchen, ready: &[PizzaId]) {
    let (now, queued) = (kitchen.now(), list_next_pizzas(kitchen));
    let mut survey = Survey::for_decision(kitchen, ready);
    queued.iter().for_each(|pizza| survey.add_queued(pizza));
    survey.line.has_backlog =
        kitchen.pizzas.queue().iter().len() + kitchen.pizzas.unannounced().iter().len() > queued.len();
    let owed = kitchen.outlook.current().map_or(0, |outlook| outlook.effort_earned_at.saturating_sub(now) / EFFORT_MS);
    let effort = EFFORT_SAVED_MAX.saturating_sub(owed).clamp(EFFORT_MIN, EFFORT_MAX);
    let plan = survey.steps_in_stored_order();
    let decision = decide(std::mem::take(&mut survey.line), plan, effort, mix(kitchen.index(), now));

    let steps = list_steps(kitchen, &survey, &decision);
    let entries: Vec<Entry> = decision.loads.iter().filter_map(|load| build_entry(kitchen, &survey, load)).collect();
    let name = |(job, gripper): &(usize, usize)| (survey.jobs[*job].id, survey.grippers[*gripper].clone());
    let [preps, picks] = [&decision.preps, &decision.picks].map(|tasks| tasks.iter().map(name).collect::<Vec<_>>());
    let name_changeover = |(job, oven): &(usize, usize)| {
        Some((
            survey.ovens[*oven].device.id.clone(),
            kitchen.recipes.for_pizza(survey.jobs[*job])?.oven_program.parse().ok()?,
        ))
    };
    let changeovers: Vec<_> = decision.changeovers.iter().filter_map(name_changeover).collect();
    changeovers.into_iter().for_each(|(oven, program)| devices::begin_changeover(kitchen, &oven, program));
    picks.into_iter().for_each(|(pizza, gripper)| work::begin_pick(kitchen, pizza, gripper));
    let mut is_load_skipped = false;
    for entry in entries {
        // The previous entry may have given a robot the one pizza that it gets after a failure.
        match exits::is_exit_doubtful(kitchen, &entry.exit, None) {
            true => is_load_skipped = true,
            false => load::reserve(kitchen, entry),
        }
    }
    preps.iter().for_each(|(pizza, gripper)| prep::begin_prep(kitchen, *pizza, gripper.clone()));

    // The plan is out of date if a planned preparation was skipped. This can happen when another preparation has just used the same
    // ingredients.
    let is_outdated = is_load_skipped || preps.iter().any(|(pizza, _)| !kitchen.pizzas.active().contains_key(pizza));
    let review_at = is_outdated.then_some(now).or(decision.review_at.map(|ms| resolve_time(kitchen, ms)));
    let effort_earned_at = now + (owed + decision.effort).min(EFFORT_SAVED_MAX) * EFFORT_MS;
    kitchen.outlook.replace(Outlook { steps, situation: hash_situation(kitchen, ready), review_at, effort_earned_at });
}

/// Returns the most urgent pizzas that can be started.
fn list_next_pizzas(kitchen: &Kitchen) -> Vec<&Pizza> {
    let planned = if devices::has_layout(kitchen) { PLANNED_IN_LAYOUT } else { PLANNED };
    let count = planned.max(kitchen.status().prep.up as usize).min(LOOK_AHEAD);
    let mut waiting = prep::list_startable(kitchen);
    let mut next: Vec<&Pizza> = Vec::with_capacity(count + planned / 2);
    next.extend(waiting.by_ref().take(count));
    let last = next.last().map(|pizza| pizza.id.order);
    next.extend(waiting.by_ref().take(planned / 2).take_while(|pizza| Some(pizza.id.order) == last));
    // If an oven can't bake any of the selected pizzas, add some that it can bake, so that it does not sit idle.
    for oven in kitchen.devices.values().filter(|d| d.facts.can(Action::Bake)) {
        let suits =
            |pizza: &&Pizza| kitchen.recipes.for_pizza(pizza).is_some_and(|r| devices::may_bake(kitchen, oven, r));
        if next.len() >= count && !next.iter().any(suits) && kitchen.is_available(oven) {
            next.extend(prep::list_startable(kitchen).take(LOOK_AHEAD).filter(suits).take(2));
            next.sort_by_key(|pizza| queue_key(pizza));
        }
    }
    ration_ingredients(kitchen, &mut next);
    next
}

/// Removes a pizza from the list if making it could leave too little of an ingredient for more urgent pizzas.
fn ration_ingredients(kitchen: &Kitchen, pizzas: &mut Vec<&Pizza>) {
    let mut claimed = std::collections::BTreeMap::new();
    pizzas.retain(|pizza| {
        pizza.uses.iter().all(|(id, amount)| {
            let is_first = !claimed.contains_key(id);
            let sum_in_use = || menu::list_preparations(kitchen).filter_map(|other| other.uses.get(id)).sum::<u64>();
            let total = claimed.entry(id.clone()).or_insert_with(sum_in_use);
            *total += amount;
            is_first || menu::find_level(kitchen, id).is_none_or(|level| *total <= level)
        })
    });
}

/// Hashes all state that determines whether a task can start. Most device reports leave the hash unchanged.
fn hash_situation(kitchen: &Kitchen, ready: &[PizzaId]) -> u64 {
    let hash_id = |id: PizzaId| mix(id.order, u64::from(id.item) << 16 | u64::from(id.generation));
    let active = kitchen.pizzas.active().iter().map(|(id, state)| {
        mix(hash_id(*id), 2 * *state as u64 + u64::from(*state == PizzaState::Prepped && ready.contains(id)))
    });
    let queued = list_next_pizzas(kitchen).into_iter().map(|pizza| hash_id(pizza.id));
    let devices = kitchen.devices.values().filter(|d| d.facts.kind != crate::DeviceKind::Camera).map(|d| {
        let flags = [
            kitchen.is_available(d),
            super::may_begin(kitchen, d),
            d.keeps_refusing(),
            conveyor::find_entry_wait(kitchen, d).is_none(),
        ];
        d.lanes
            .values()
            .map(|lane| lane.is_free())
            .chain(flags)
            .chain(devices::is_doubtful(kitchen, d, None).then_some(true))
            .map(u64::from)
            .chain(d.hoppers.values().copied())
            .chain(d.chamber_c.map(|celsius| celsius as u64))
            .fold(0, mix)
    });
    let stopped = kitchen
        .obstructions
        .iter()
        .map(|(gripper, it)| mix(hash_id(it.pizza), work::is_leaving(kitchen, gripper, it).into()));
    let doors =
        access::list_one_door_ovens(kitchen).map(|oven| access::measure_until_door_is_free(kitchen, oven).min(1));
    active
        .chain(queued)
        .chain(devices)
        .chain(stopped)
        .chain(doors)
        .chain(layout::list_layout_state(kitchen))
        .fold(0, mix)
}

fn list_steps(kitchen: &Kitchen, survey: &Survey<'_>, decision: &Decision) -> Vec<PlannedStep> {
    let steps = decision.plan.iter().map(|(step, at, wait)| {
        let pizza = survey.jobs[step.job].id;
        let overtakes = |job: usize| job > step.job && survey.jobs[job].id.order != pizza.order;
        let overtaken = decision.preps.iter().filter(|(job, _)| overtakes(*job)).count() as i64;
        PlannedStep {
            pizza,
            at: resolve_time(kitchen, *at),
            reason: (*wait).into(),
            avoid: step.avoid,
            hold_until: if step.hold_until > 0 { resolve_time(kitchen, step.hold_until) } else { 0 },
            overtaken: overtaken + find_planned_step(kitchen, pizza).map_or(0, |before| before.overtaken),
        }
    });
    steps.collect()
}

fn build_entry(kitchen: &Kitchen, survey: &Survey<'_>, load: &Load) -> Option<Entry> {
    let (pizza, slot) = (survey.jobs[load.job].clone(), survey.slots[load.slot].clone());
    let recipe = adapt_recipe(kitchen.recipes.for_pizza(&pizza)?, kitchen.devices.conveyor(&slot.device)).into_owned();
    let (from, until) = (resolve_time(kitchen, load.exit_from), resolve_time(kitchen, load.exit_until));
    let exit = Exit { device: survey.robots[load.robot].device.id.clone(), from, until };
    Some(Entry { pizza, recipe, slot, exit, bake_end: resolve_time(kitchen, load.bake_end) })
}

fn list_planned_steps(kitchen: &Kitchen) -> &[PlannedStep] {
    kitchen.outlook.current().map_or(&[], |outlook| &outlook.steps)
}

fn find_planned_step(kitchen: &Kitchen, pizza: PizzaId) -> Option<&PlannedStep> {
    list_planned_steps(kitchen).iter().find(|step| step.pizza == pizza)
}

/// Converts planner time to kitchen time.
fn resolve_time(kitchen: &Kitchen, ms: Ms) -> Millis {
    kitchen.now().saturating_add_signed(ms)
}

/// Converts kitchen time to planner time.
fn measure_until(kitchen: &Kitchen, at: Millis) -> Ms {
    at as Ms - kitchen.now() as Ms
}
