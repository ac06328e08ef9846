//! Decides which load and prep tasks to start now. The plan determines when each task is due. After simulating random scenarios
//! (`futures`), the planner may delay a load, but it never starts one earlier than planned.

use crate::exits::expect_services;
use crate::futures::find_delay;
use crate::search::{improve_plan, sort_by_urgency};
use crate::time::SeededRng;
use crate::timeline::{Passage, Timeline};
use crate::{Line, Ms, Stay, Step, Time};

/// Effort budget for the scenarios that are simulated for one load task. Within a decision, the first load task gets the full budget, and
/// each later one gets half as much as the one before.
const SAMPLING_EFFORT: usize = 16_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Decision {
    pub loads: Vec<Load>,
    /// The prep tasks that should start now, as (job, gripper) pairs.
    pub preps: Vec<(usize, usize)>,
    /// The pizzas that should be picked from their stations now, as (job, gripper) pairs.
    pub picks: Vec<(usize, usize)>,
    /// The ovens that should change to a job's program now, as (job, oven) pairs.
    pub changeovers: Vec<(usize, usize)>,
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
    /// The oven must change its program first.
    Program,
    /// The shelf through which the pizza reaches its finisher is full.
    Shelf,
    /// A shared arm must stay free for its unloads.
    Arm,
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
    let is_changing = line.layout.iter().flat_map(|layout| &layout.decks).any(|deck| deck.ready_at > 0);
    let is_idle = line.stays.is_empty() && !is_changing && line.jobs.iter().all(|job| job.ready_at == 0);
    let fallback = is_idle.then(|| (line.clone(), sort_by_urgency(&line, &plan)));
    let decision = follow_improved_plan(line, plan, effort, seed);
    match fallback.filter(|_| decision.starts_nothing()) {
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
        if !line.blocks_arm(&line.jobs[step.job])
            && let Some((ms, wait)) = find_delay(&line, &stay, sampling, &mut dice)
        {
            (line.jobs[step.job].ready_at, delays[step.job]) = (ms, Some(wait));
            decision.review_by(ms);
        } else {
            decision.loads.push(start_load(&mut line, step.job, &passage, stay));
            plan.retain(|other| other.job != step.job);
        }
        decision.effort += improve_plan(&line, &mut plan, (effort - decision.effort) / 2, &mut dice);
        sampling /= 2;
    }
    while let Some((step, gripper, ms)) = find_arm_in_reserve(&line, &plan, sampling, &mut dice) {
        (line.grippers[gripper].free_at, delays[step.job]) = (ms, Some(Wait::Reserve));
        decision.review_by(ms);
    }
    for (step, passage) in book_plan(&line, &plan) {
        decision.add_step(&line, step, &passage, delays[step.job].unwrap_or(passage.wait));
    }
    decision
}

/// Finds a shared arm that should delay its next pizza, in case another robot fails. Returns the step, the gripper and the delay. This is
/// decided before the arm takes the pizza, because the arm can't wait with it.
fn find_arm_in_reserve(line: &Line, plan: &[Step], effort: usize, dice: &mut SeededRng) -> Option<(Step, usize, Ms)> {
    let layout = line.layout.as_ref().filter(|_| !line.stays.is_empty())?;
    book_plan(line, plan).into_iter().find_map(|(step, passage)| {
        let starts = passage.prep_at == 0 && !line.blocks_arm(&line.jobs[step.job]);
        let arm = layout.hands[passage.gripper].robot.filter(|_| starts)?;
        let stay = build_stay(line, step.job, &passage);
        // Without a second robot at this oven, no delay would help.
        stay.barred.list_others(line.robots.len()).nth(1)?;
        let mut busy = line.clone();
        busy.robots[arm] = Time::exact(passage.load_at);
        let (ms, wait) = find_delay(&busy, &Stay { bake: stay.bake.delay(passage.load_at), ..stay }, effort, dice)?;
        (wait == Wait::Reserve).then_some((step, passage.gripper, ms))
    })
}

impl Decision {
    fn starts_nothing(&self) -> bool {
        self.loads.is_empty() && self.preps.is_empty() && self.picks.is_empty() && self.changeovers.is_empty()
    }

    /// Adds a step to the decision. If the device for this step is still busy, `review_at` is not updated, because the device's next report
    /// triggers a new decision anyway.
    fn add_step(&mut self, line: &Line, step: Step, passage: &Passage, wait: Wait) {
        let job = &line.jobs[step.job];
        let is_held = job.gripper == Some(passage.gripper);
        match is_held {
            false if passage.prep_at == 0 && job.gripper.is_some() => self.picks.push((step.job, passage.gripper)),
            false if passage.prep_at == 0 => self.preps.push((step.job, passage.gripper)),
            false if passage.gripper_at == 0 => self.review_by(passage.prep_at),
            true if job.ready_at == 0 && line.slots[passage.slot].free_at == 0 => self.review_by(passage.load_at),
            false | true => {}
        }
        if passage.changes_program {
            self.changeovers.push((step.job, line.slots[passage.slot].oven));
        }
        self.plan.push((step, if is_held { passage.load_at } else { passage.prep_at }, wait));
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
    let barred = line.layout.as_ref().map(|layout| layout.decks[slot.oven].barred).unwrap_or_default();
    let slot = slot.belt.is_none().then_some(passage.slot);
    Stay { recipe: job.recipe, order: job.order, slot, bake: bake.delay(prep.load_ms), barred, robot: passage.robot }
}

/// Updates `line` as if a robot had started loading the job's pizza. Returns the load task.
fn start_load(line: &mut Line, job: usize, passage: &Passage, stay: Stay) -> Load {
    let service = expect_services(line, Some(&stay))[line.stays.len()];
    let load_ms = line.recipes[stay.recipe].preps[passage.gripper].map_or(1, |prep| prep.load_ms);
    let slot = &mut line.slots[passage.slot];
    slot.free_at = load_ms + slot.belt.map_or(0, |belt| belt.spacing_ms);
    if let Some(layout) = &mut line.layout {
        let deck = &mut layout.decks[slot.oven];
        (deck.program, deck.empty_at) = (Some(layout.programs[stay.recipe]), deck.empty_at.max(service.unloaded_at));
    }
    if let Some(door) = line.find_door(passage.slot) {
        line.occupy_door(door, load_ms);
    }
    line.grippers[passage.gripper].free_at = load_ms;
    line.jobs[job].gripper = None;
    line.stays.push(stay);
    let bake_end = stay.bake.release(stay.bake.end.mean);
    Load { job, slot: passage.slot, bake_end, robot: service.robot, exit_from: service.from, exit_until: service.until }
}
