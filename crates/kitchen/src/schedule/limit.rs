//! Computes the theoretical limit for any schedule, as a baseline for the kitchen's actual performance.
//!
//! This module uses the lower bound for a hybrid flow shop. For each stage k with m_k executors, add up three values: the m_k smallest
//! heads (work before the stage), the stage's total busy time including transfers, and the m_k smallest tails (work after the stage).
//! Divide the sum by m_k. The bound is the largest of these per-stage results, or the duration of the longest single job if that is larger.
//! (Santos, Hunsucker and Deal, "Global lower bounds for flow shops with multiple processors", EJOR 80, 1995.)

pub use super::workload::Workload;
use crate::{Conveyor, Kitchen, Millis, Recipe, devices};

/// Number of waiting pizzas that are sampled to represent the whole queue.
const MIX_MAX: usize = 64;

/// Number of executors at each stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Line {
    /// Before-oven robots.
    pub before: u32,
    /// Oven slots.
    pub slots: u32,
    /// After-oven robots.
    pub after: u32,
}

/// A conveyor oven that is up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Belt {
    conveyor: Conveyor,
    lanes: u32,
}

impl Belt {
    /// Returns the number of slots that this belt contributes to `Line::slots`.
    fn count_slots(&self) -> u32 {
        self.conveyor.count_places().min(self.lanes)
    }

    /// Returns the belt's throughput in thousandths of a pizza per hour. Each pizza occupies one lane. It also blocks the belt's entrance
    /// for the time that loading takes, plus the spacing interval.
    fn compute_rate(&self, mix: &Mix) -> u64 {
        let entry_ms = mix.pizzas * self.conveyor.spacing_ms + mix.transfer_ms;
        let lane_ms = (mix.pizzas * self.conveyor.travel_ms + 2 * mix.transfer_ms) / u64::from(self.lanes.max(1));
        mix.pizzas * 3_600_000_000 / entry_ms.max(lane_ms).max(1)
    }
}

/// The stage that limits throughput.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bottleneck {
    /// Before-oven robots.
    Prep,
    /// Oven slots.
    Bake,
    /// After-oven robots.
    Finish,
    /// The processing time of the slowest pizza.
    LongestJob,
}

impl Bottleneck {
    /// Returns the display name.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Prep => "prep",
            Self::Bake => "ovens",
            Self::Finish => "finish",
            Self::LongestJob => "the longest pizza",
        }
    }
}

/// Steady-state throughput of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SteadyRate {
    /// Highest rate that any schedule can sustain, in thousandths of a pizza per hour.
    pub milli_per_hour: u64,
    /// Stage that limits the rate.
    pub bottleneck: Bottleneck,
    /// Throughput gained by adding one executor at the bottleneck, in thousandths of the current rate.
    pub gain_permille: u64,
}

/// Total work for a group of pizzas, at each stage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mix {
    pizzas: u64,
    prep_ms: Millis,
    bake_ms: Millis,
    finish_ms: Millis,
    transfer_ms: Millis,
    longest_ms: Millis,
}

impl Mix {
    /// Returns the number of pizzas.
    pub fn pizzas(&self) -> u64 {
        self.pizzas
    }

    /// Adds the pizzas from another mix.
    pub fn add(&mut self, others: Self) {
        self.pizzas += others.pizzas;
        self.prep_ms += others.prep_ms;
        self.bake_ms += others.bake_ms;
        self.finish_ms += others.finish_ms;
        self.transfer_ms += others.transfer_ms;
        self.longest_ms = self.longest_ms.max(others.longest_ms);
    }

    /// Returns the longest processing time of any pizza, or None if the mix is empty.
    pub fn longest_ms(&self) -> Option<Millis> {
        (self.pizzas > 0).then_some(self.longest_ms)
    }

    fn stages(&self, line: Line) -> [(u32, Millis, Bottleneck); 3] {
        [
            (line.before, self.prep_ms, Bottleneck::Prep),
            (line.slots, self.bake_ms, Bottleneck::Bake),
            (line.after, self.finish_ms, Bottleneck::Finish),
        ]
    }
}

impl<'r> Extend<&'r Recipe> for Mix {
    fn extend<I: IntoIterator<Item = &'r Recipe>>(&mut self, recipes: I) {
        for recipe in recipes.into_iter().filter(|recipe| recipe.kind.is_pizza()) {
            self.pizzas += 1;
            self.prep_ms += recipe.prep_ms + recipe.transfer_ms;
            self.bake_ms += recipe.bake_ms + 2 * recipe.transfer_ms;
            self.finish_ms += recipe.transfer_ms + recipe.finish_ms;
            self.transfer_ms += recipe.transfer_ms;
            self.longest_ms = self.longest_ms.max(recipe.work_ms());
        }
    }
}

impl<'r> FromIterator<&'r Recipe> for Mix {
    fn from_iter<I: IntoIterator<Item = &'r Recipe>>(recipes: I) -> Self {
        let mut mix = Self::default();
        mix.extend(recipes);
        mix
    }
}

/// Returns the steady-state throughput for a mix of pizzas. The slowest stage determines the result. The throughput of a stage is its
/// number of executors divided by the mean time per pizza. Returns None if there are no pizzas or if a stage has no executors.
pub fn steady_rate(mix: &Mix, line: Line) -> Option<SteadyRate> {
    steady_rate_with_belts(mix, line, &[])
}

/// Like `steady_rate`, for a line in which some of the slots belong to `belts`.
pub fn steady_rate_with_belts(mix: &Mix, mut line: Line, belts: &[Belt]) -> Option<SteadyRate> {
    line.slots = line.slots.saturating_sub(belts.iter().map(Belt::count_slots).sum());
    let belt_rate: u64 = belts.iter().map(|belt| belt.compute_rate(mix)).sum();
    let rate = |line: Line| {
        let of = |(m, work, stage): (u32, Millis, Bottleneck)| {
            let on_belts = if stage == Bottleneck::Bake { belt_rate } else { 0 };
            (work > 0).then(|| (u64::from(m) * mix.pizzas * 3_600_000_000 / work + on_belts, stage))
        };
        mix.stages(line).into_iter().filter_map(of).min_by_key(|(rate, _)| *rate)
    };
    let (milli_per_hour, bottleneck) = rate(line).filter(|(rate, _)| *rate > 0)?;
    let mut wider = line;
    match bottleneck {
        Bottleneck::Prep => wider.before += 1,
        Bottleneck::Bake | Bottleneck::LongestJob => wider.slots += 1,
        Bottleneck::Finish => wider.after += 1,
    }
    let (more, _) = rate(wider)?;
    Some(SteadyRate { milli_per_hour, bottleneck, gain_permille: (more - milli_per_hour) * 1_000 / milli_per_hour })
}

/// A pizza's times at one stage: work before the stage (head), time in the stage, and work after the stage (tail).
type Job = (Millis, Millis, Millis);

/// Returns a lower bound on the time needed to make these pizzas, in milliseconds. Also returns the stage that determines the bound.
/// Returns None if a stage has no executors.
pub fn lower_bound(pizzas: &[Recipe], line: Line) -> Option<(Millis, Bottleneck)> {
    if line.before == 0 || line.slots == 0 || line.after == 0 {
        return None;
    }
    let occupy_before = |r: &Recipe| r.prep_ms + r.transfer_ms;
    let occupy_slot = |r: &Recipe| r.bake_ms + 2 * r.transfer_ms;
    let occupy_after = |r: &Recipe| r.transfer_ms + r.finish_ms;
    let stages: [(u32, Vec<Job>, Bottleneck); 3] = [
        (
            line.before,
            pizzas.iter().map(|r| (0, occupy_before(r), r.bake_ms + occupy_after(r))).collect(),
            Bottleneck::Prep,
        ),
        (line.slots, pizzas.iter().map(|r| (r.prep_ms, occupy_slot(r), r.finish_ms)).collect(), Bottleneck::Bake),
        (
            line.after,
            pizzas.iter().map(|r| (occupy_before(r) + r.bake_ms, occupy_after(r), 0)).collect(),
            Bottleneck::Finish,
        ),
    ];
    let longest = pizzas.iter().map(Recipe::work_ms).max().unwrap_or(0);
    let bounds = stages.into_iter().map(|(machines, jobs, name)| (stage_bound(machines, &jobs), name));
    bounds.chain([(longest, Bottleneck::LongestJob)]).max_by_key(|(bound, _)| *bound)
}

/// Returns the lower bound for one stage.
fn stage_bound(machines: u32, jobs: &[Job]) -> Millis {
    let machines = (machines as usize).min(jobs.len().max(1));
    let smallest = |pick: fn(&Job) -> Millis| {
        let mut all: Vec<Millis> = jobs.iter().map(pick).collect();
        all.sort_unstable();
        all.into_iter().take(machines).sum::<Millis>()
    };
    let work: Millis = jobs.iter().map(|j| j.1).sum();
    (smallest(|j| j.0) + work + smallest(|j| j.2)) / machines as Millis
}

/// Returns the current throughput in thousandths of a pizza per hour. It is the average over the period from the oldest timestamp in
/// `packed_at` until `now`. The value falls whenever no pizzas are being packed, even if the kitchen is simply idle.
pub(crate) fn current_rate(kitchen: &Kitchen, now: Millis) -> u64 {
    let at = kitchen.pizzas.packed_at();
    let Some(first) = at.first().filter(|_| at.len() > 1) else { return 0 };
    let span = now.max(kitchen.now()) - first;
    (at.len() as u64 - 1) * 3_600_000_000 / span.max(1)
}

/// Returns the steady-state throughput for the pizzas at the head of the queue. If the queue is empty, assumes one pizza of
/// each recipe.
pub(crate) fn current_limit(kitchen: &Kitchen) -> Option<SteadyRate> {
    let waiting = kitchen.pizzas.values().filter(|p| p.is_in_queue()).take(MIX_MAX);
    let mut pizzas: Vec<&Recipe> =
        waiting.filter_map(|p| kitchen.recipes.for_pizza(p)).filter(|recipe| recipe.kind.is_pizza()).collect();
    if pizzas.is_empty() {
        pizzas = kitchen.recipes().collect();
    }
    match measure_workload(kitchen, pizzas.iter().copied()) {
        Some(workload) => workload.steady_rate(),
        None => steady_rate_with_belts(&pizzas.into_iter().collect(), line(kitchen), &list_belts(kitchen)),
    }
}

/// Returns the work that these pizzas would cause for the devices that are up, or None for a plain line.
pub(crate) fn measure_workload<'r>(
    kitchen: &Kitchen,
    pizzas: impl IntoIterator<Item = &'r Recipe>,
) -> Option<Workload> {
    devices::find_available_paths(kitchen).map(|paths| Workload::measure(&paths, pizzas))
}

/// Returns the conveyor ovens that are up.
pub(crate) fn list_belts(kitchen: &Kitchen) -> Vec<Belt> {
    let up = kitchen.devices.values().filter(|device| kitchen.is_available(device));
    up.filter_map(|oven| Some(Belt { conveyor: oven.facts.conveyor?, lanes: oven.lanes.len() as u32 })).collect()
}

/// Returns the number of executors that are up at each stage.
pub(crate) fn line(kitchen: &Kitchen) -> Line {
    let status = kitchen.status();
    Line { before: status.prep.up, slots: status.bake.up, after: status.finish.up }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recipe::built_in_menu;

    #[test]
    fn lower_bound_for_one_pizza_is_its_work_time() {
        let pizza = built_in_menu().remove(0);
        let line = Line { before: 2, slots: 4, after: 2 };
        let (bound, by) = lower_bound(std::slice::from_ref(&pizza), line).unwrap();
        assert_eq!((bound, by), (pizza.work_ms(), Bottleneck::LongestJob));
    }

    #[test]
    fn steady_rate_reports_bottleneck_and_gain_from_extra_executor() {
        let mix = built_in_menu().iter().collect();
        let rate = |before, slots, after| steady_rate(&mix, Line { before, slots, after }).unwrap();
        let ovens = rate(4, 2, 4);
        assert_eq!((ovens.bottleneck, ovens.gain_permille), (Bottleneck::Bake, 500));
        // Two slots, 200 s per pizza: 36 pizzas per hour.
        assert_eq!(ovens.milli_per_hour, 36_000);
        let robots = rate(1, 10, 4);
        assert_eq!((robots.bottleneck, robots.gain_permille), (Bottleneck::Prep, 1_000));
        assert_eq!(steady_rate(&Mix::default(), Line { before: 1, slots: 1, after: 1 }), None);
        assert_eq!(steady_rate(&mix, Line { before: 1, slots: 0, after: 1 }), None);
    }

    #[test]
    fn lower_bound_for_many_pizzas_is_set_by_bottleneck() {
        let pizzas = vec![built_in_menu().remove(0); 100];
        let (bound, by) = lower_bound(&pizzas, Line { before: 4, slots: 2, after: 4 }).unwrap();
        assert_eq!(by, Bottleneck::Bake);
        assert!(bound >= 100 * (150_000 + 16_000) / 2);
        assert_eq!(lower_bound(&pizzas, Line { before: 0, slots: 2, after: 4 }), None);
    }
}
