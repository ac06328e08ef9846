//! Assigns waiting pizzas to idle robots. Each preparation is timed to end when an oven slot becomes free.

use super::choose::{NEW_ORDER_COST, cost};
use super::plan::{Passage, PassageRequest, Plan};
use super::{choose, line, load};
use crate::schedule::prep::{begin_prep, is_begun, prep_candidates, prep_ms};
use crate::schedule::queue_key;
use crate::{Action, Device, Kitchen, Millis, Pizza, PizzaId, PizzaState, Place, Recipe, menu, schedule, status};

/// Safety margin, in milliseconds: a pizza should be ready to load this long before its slot becomes free. Without this margin, a delayed
/// message could leave the slot empty.
const AHEAD_MS: Millis = 3_000;

/// The next pizza to start, with its reservations.
pub(super) struct Choice {
    pub pizza: PizzaId,
    robot: usize,
    pub slot: usize,
    passage: Passage,
    pub begin_in: Millis,
}

/// The preparations to be started now.
struct Preps {
    begin: Vec<(PizzaId, Place)>,
    /// Delay before replanning, if it is too early to start the next pizza.
    replan_in_ms: Option<Millis>,
}

/// Starts preparations on idle robots, so that each pizza is ready when its oven slot is free.
pub(crate) fn begin_preps(kitchen: &mut Kitchen) {
    let robots = idle_prep_robots(kitchen);
    if robots.is_empty() || kitchen.pizzas.queue().is_empty() || !status::can_bake_and_finish(kitchen) {
        return;
    }
    let preps = plan_preps(kitchen, robots);
    for (pizza, robot) in preps.begin {
        begin_prep(kitchen, pizza, robot);
    }
    if let Some(ms) = preps.replan_in_ms {
        schedule::replan_in(kitchen, ms);
    }
}

fn plan_preps(kitchen: &Kitchen, mut robots: Vec<Place>) -> Preps {
    let mut plan = line::build_plan(kitchen);
    book_prepared(kitchen, &mut plan);
    let mut waiting = prep_candidates(kitchen);
    let mut preps = Preps { begin: Vec::new(), replan_in_ms: idle_until_needed(kitchen, &plan, &waiting, &robots) };
    while preps.replan_in_ms.is_none() && !robots.is_empty() {
        let Some(choice) = next_choice(kitchen, &plan, &waiting, &robots) else { break };
        if choice.begin_in > 0 {
            preps.replan_in_ms = Some(choice.begin_in);
            break;
        }
        waiting.retain(|p| p.id != choice.pizza);
        let recipe = kitchen.pizzas.get(&choice.pizza).and_then(|p| kitchen.recipes.get(&p.recipe));
        plan.book(choice.slot, recipe.expect("only pizzas with a recipe are chosen"), &choice.passage);
        preps.begin.push((choice.pizza, robots.remove(choice.robot)));
    }
    preps
}

/// Reserves the next free oven slots for the pizzas that are being prepared or are waiting in grippers.
pub(super) fn book_prepared(kitchen: &Kitchen, plan: &mut Plan<'_>) {
    let mut ready: Vec<(Millis, &Pizza, &Recipe)> = Vec::new();
    for pizza in kitchen.pizzas.list_active() {
        let Some(recipe) = kitchen.recipes.get(&pizza.recipe) else { continue };
        match pizza.state {
            PizzaState::Prepped => ready.push((plan.now, pizza, recipe)),
            PizzaState::Prepping => {
                let robot = pizza.place().map(|p| &p.device);
                let prep_ms = robot.map_or(recipe.prep_ms, |r| prep_ms(kitchen, recipe, r).0);
                ready.push(((pizza.since + prep_ms).max(plan.now), pizza, recipe));
            }
            _ => {}
        }
    }
    ready.sort_by_key(|(at, pizza, _)| (*at, pizza.id));
    for (ready_at, pizza, recipe) in ready {
        let Some(slot) = plan.next_slot(|slot| slot.suits(recipe)) else { continue };
        let request = PassageRequest { recipe, ready_at, load_ms: load::load_ms(kitchen, pizza, recipe) };
        let Some(passage) = plan.passage(request, slot, 0) else { return };
        plan.book(slot, recipe, &passage);
    }
}

/// Returns the earliest slot that can take one of the waiting pizzas.
fn next_slot_for(kitchen: &Kitchen, plan: &Plan<'_>, waiting: &[&Pizza]) -> Option<usize> {
    let recipes = || waiting.iter().filter_map(|pizza| kitchen.recipes.get(&pizza.recipe));
    plan.next_slot(|slot| slot.belt.is_none() || recipes().any(|recipe| slot.suits(recipe)))
}

pub(super) fn next_choice(kitchen: &Kitchen, plan: &Plan<'_>, waiting: &[&Pizza], robots: &[Place]) -> Option<Choice> {
    let slot = next_slot_for(kitchen, plan, waiting)?;
    let shortest = choose::shortest_exit(kitchen, plan, waiting.iter().copied());
    let most_urgent = queue_key(waiting.first()?).1;
    let mut passages: Vec<(&Recipe, usize, Passage, Millis)> = Vec::new();
    let mut best: Option<(u64, Choice)> = None;
    for pizza in waiting {
        let Some(robot) = menu::choose_prep_robot(kitchen, pizza, robots) else { continue };
        let Some(recipe) = kitchen.recipes.get(&pizza.recipe).filter(|r| plan.slots[slot].suits(r)) else { continue };
        // Pizzas with the same recipe and robot get the same `Passage`, so compute it only once for each combination.
        let known = passages.iter().find(|(r, n, ..)| std::ptr::eq(*r, recipe) && *n == robot);
        let (passage, begin_in) = match known {
            Some((.., passage, begin_in)) => (*passage, *begin_in),
            None => {
                let (mean_ms, p90_ms) = prep_ms(kitchen, recipe, &robots[robot].device);
                let request = PassageRequest { recipe, ready_at: plan.now + mean_ms, load_ms: recipe.transfer_ms };
                let passage = plan.passage(request, slot, shortest)?;
                let begin_in = passage.load_at.saturating_sub(plan.now + p90_ms + AHEAD_MS);
                passages.push((recipe, robot, passage, begin_in));
                (passage, begin_in)
            }
        };
        let slack_ms = (queue_key(pizza).1 - most_urgent).max(0) as u64;
        let together = if is_begun(kitchen, pizza) { 0 } else { NEW_ORDER_COST };
        let cost = cost(&passage, begin_in, slack_ms) + together;
        if best.as_ref().is_none_or(|(least, _)| cost < *least) {
            best = Some((cost, Choice { pizza: pizza.id, robot, slot, passage, begin_in }));
        }
    }
    best.map(|(_, choice)| choice)
}

/// Returns how long the robots can wait before starting a preparation. The wait leaves enough time to prepare even the slowest pizza
/// before the next slot is free. Returns None if a preparation may need to start now.
fn idle_until_needed(kitchen: &Kitchen, plan: &Plan<'_>, waiting: &[&Pizza], robots: &[Place]) -> Option<Millis> {
    let free_at = plan.slots[next_slot_for(kitchen, plan, waiting)?].free_at;
    let slowest = waiting.iter().filter_map(|p| kitchen.recipes.get(&p.recipe)).max_by_key(|r| r.prep_ms)?;
    let p90_ms = robots.iter().map(|r| prep_ms(kitchen, slowest, &r.device).1).max()?;
    Some(free_at.saturating_sub(plan.now + p90_ms + AHEAD_MS)).filter(|ms| *ms > 0)
}

fn idle_prep_robots(kitchen: &Kitchen) -> Vec<Place> {
    let idle = |d: &Device| {
        let able = schedule::may_begin(kitchen, d) && d.facts.can(Action::Prep);
        let lane = able.then(|| d.free_lane()).flatten()?;
        Some(Place { device: d.id.clone(), lane })
    };
    kitchen.devices.values().filter_map(idle).collect()
}
