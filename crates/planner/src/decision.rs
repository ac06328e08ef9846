//! Decides which load and prep tasks to start now. The plan determines when each task is due. After simulating random scenarios
//! (`futures`), the planner may delay a load, but it never starts one earlier than planned.

use crate::exits::expect_services;
use crate::futures::find_delay;
use crate::search::{improve_plan, sort_by_urgency};
use crate::time::SeededRng;
use crate::timeline::{Passage, Timeline};
use crate::{Line, Ms, Stay, Step};

/// Effort budget for the scenarios that are simulated for one load task. Within a decision, the first load task gets the full budget, and
/// each later one gets half as much as the one before.
const SAMPLING_EFFORT: usize = 16_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Decision {
    pub loads: Vec<Load>,
    /// The prep tasks that should start now, as (job, gripper) pairs.
    pub preps: Vec<(usize, usize)>,
    /// Jobs that are not being loaded now, each with the start time of its next task and the reason for the wait.
    pub plan: Vec<(Step, Ms, Wait)>,
    /// Time of the next decision, unless something happens earlier.
    pub review_at: Option<Ms>,
    /// Effort spent on improving the plan.
    pub effort: u64,
}

/// A load task that should start now, together with the reservation for unloading the pizza later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Load {
    pub job: usize,
    pub slot: usize,
    pub bake_end: Ms,
    pub robot: usize,
    pub exit_from: Ms,
    pub exit_until: Ms,
}

/// The reason why a pizza is not loaded earlier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    Slot,
    /// No robot would be free to unload the pizza.
    Exit,
    /// The pizza would be ready long before the rest of its order.
    Together,
    /// A pizza could burn because of variations in timing.
    Risk,
    /// A pizza could burn if a robot failed.
    Reserve,
}

impl Wait {
    pub(crate) fn classify(lacks_exit: bool, is_held: bool) -> Self {
        match (lacks_exit, is_held) {
            (_, true) => Self::Together,
            (true, false) => Self::Exit,
            (false, false) => Self::Slot,
        }
    }
}

/// Improves the previous plan, and returns the tasks that are due. `effort` limits the search, and is roughly the number of plan steps that
/// it may evaluate.
pub fn decide(line: Line, plan: Vec<Step>, effort: u64, seed: u64) -> Decision {
    // If the line is idle and the plan starts nothing, the plan may be waiting for a device that will never become free. In that case, fall
    // back to a plan that is simply sorted by urgency.
    let is_idle = line.stays.is_empty() && line.jobs.iter().all(|job| job.ready_at == 0);
    let fallback = is_idle.then(|| (line.clone(), sort_by_urgency(&line, &plan)));
    let decision = follow_improved_plan(line, plan, effort, seed);
    match fallback.filter(|_| decision.loads.is_empty() && decision.preps.is_empty()) {
        Some((line, plan)) => Decision { effort: decision.effort, ..follow_improved_plan(line, plan, 0, seed) },
        None => decision,
    }
}

fn follow_improved_plan(mut line: Line, mut plan: Vec<Step>, effort: u64, seed: u64) -> Decision {
    let (mut decision, mut dice) = (Decision::default(), SeededRng(seed));
    if line.robots.is_empty() {
        return decision;
    }
    // Sort the pizzas in the ovens by the time at which they are expected to finish baking. Every simulated scenario has to sort them
    // again, which is faster if they are already nearly in order.
    line.stays.sort_by_key(|stay| stay.bake.end.mean);
    decision.effort = improve_plan(&line, &mut plan, effort * 3 / 4, &mut dice);
    let (mut delays, mut sampling) = (vec![None; line.jobs.len()], SAMPLING_EFFORT);
    while let Some((step, passage)) = book_plan(&line, &plan).into_iter().find(|(_, passage)| passage.load_at == 0) {
        let stay = build_stay(&line, step.job, &passage);
        if let Some((ms, wait)) = find_delay(&line, &stay, sampling, &mut dice) {
            (line.jobs[step.job].ready_at, delays[step.job]) = (ms, Some(wait));
            decision.review_by(ms);
        } else {
            decision.loads.push(start_load(&mut line, step.job, &passage, stay));
            plan.retain(|other| other.job != step.job);
        }
        decision.effort += improve_plan(&line, &mut plan, (effort - decision.effort) / 2, &mut dice);
        sampling /= 2;
    }
    for (step, passage) in book_plan(&line, &plan) {
        decision.add_step(&line, step, &passage, delays[step.job].unwrap_or(passage.wait));
    }
    decision
}

impl Decision {
    /// Adds a step to the decision. If the device for this step is still busy, `review_at` is not updated, because the device's next report
    /// triggers a new decision anyway.
    fn add_step(&mut self, line: &Line, step: Step, passage: &Passage, wait: Wait) {
        let job = &line.jobs[step.job];
        match job.gripper {
            None if passage.prep_at == 0 => self.preps.push((step.job, passage.gripper)),
            None if passage.gripper_at == 0 => self.review_by(passage.prep_at),
            Some(_) if job.ready_at == 0 && line.slots[passage.slot].free_at == 0 => self.review_by(passage.load_at),
            None | Some(_) => {}
        }
        self.plan.push((step, job.gripper.map_or(passage.prep_at, |_| passage.load_at), wait));
    }

    fn review_by(&mut self, at: Ms) {
        self.review_at = Some(self.review_at.map_or(at, |before| before.min(at)));
    }
}

fn book_plan(line: &Line, plan: &[Step]) -> Vec<(Step, Passage)> {
    let mut timeline = Timeline::new(line);
    plan.iter().filter_map(|step| Some((*step, timeline.book_step(step)?))).collect()
}

fn build_stay(line: &Line, job: usize, passage: &Passage) -> Stay {
    let (job, slot) = (&line.jobs[job], &line.slots[passage.slot]);
    let recipe = &line.recipes[job.recipe];
    let (prep, bake) = recipe.preps[passage.gripper].zip(recipe.bakes[slot.oven]).expect("booked devices are suitable");
    let slot = slot.belt.is_none().then_some(passage.slot);
    Stay { recipe: job.recipe, order: job.order, slot, bake: bake.delay(prep.load_ms) }
}

/// Updates `line` as if a robot had started loading the job's pizza. Returns the load task.
fn start_load(line: &mut Line, job: usize, passage: &Passage, stay: Stay) -> Load {
    let service = expect_services(line, Some(&stay))[line.stays.len()];
    let load_ms = line.recipes[stay.recipe].preps[passage.gripper].map_or(1, |prep| prep.load_ms);
    let slot = &mut line.slots[passage.slot];
    slot.free_at = load_ms + slot.belt.map_or(0, |belt| belt.spacing_ms);
    line.grippers[passage.gripper].free_at = load_ms;
    line.jobs[job].gripper = None;
    line.stays.push(stay);
    let bake_end = stay.bake.release(stay.bake.end.mean);
    Load { job, slot: passage.slot, bake_end, robot: service.robot, exit_from: service.from, exit_until: service.until }
}
