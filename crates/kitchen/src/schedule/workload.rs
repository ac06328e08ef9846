//! Computes the limits of `limit` for a line with a layout, in which a device may work at several stages or reach only some ovens.
//!
//! Each step of a pizza has a pool of devices that can perform it. A pool must do all the work that no device outside it can do, so the
//! busiest pool limits the line. Changeovers are not counted, because a plan may need none.

use std::collections::{BTreeMap, BTreeSet};

use super::limit::{Bottleneck, SteadyRate};
use crate::devices::belt::measure_entry_pause;
use crate::devices::paths::{Crew, Paths};
use crate::{Action, Device, DeviceId, Millis, Recipe};

/// Devices, each with the number of pizzas on which it can work at once.
type Pool = BTreeSet<(DeviceId, u64)>;

/// The work that some pizzas cause on a line.
#[derive(Clone, Debug, Default)]
pub struct Workload {
    pools: BTreeMap<Pool, Work>,
    pizzas: u64,
    longest_ms: Millis,
}

#[derive(Clone, Copy, Debug)]
struct Work {
    stage: Bottleneck,
    total_ms: Millis,
    /// The least time that a pizza needs before and after this work.
    head_ms: Millis,
    tail_ms: Millis,
}

impl Work {
    fn merge(self, other: Self) -> Self {
        Self {
            stage: if other.total_ms > self.total_ms { other.stage } else { self.stage },
            total_ms: self.total_ms + other.total_ms,
            head_ms: self.head_ms.min(other.head_ms),
            tail_ms: self.tail_ms.min(other.tail_ms),
        }
    }
}

impl Workload {
    /// Adds up the pizzas that have a complete path.
    pub fn measure<'r>(paths: &Paths<'_>, pizzas: impl IntoIterator<Item = &'r Recipe>) -> Self {
        let mut kinds = BTreeMap::new();
        for recipe in pizzas.into_iter().filter(|recipe| recipe.kind.is_pizza()) {
            kinds.entry((recipe.list_times(), &recipe.oven_program)).or_insert((recipe, 0)).1 += 1;
        }
        let (ovens, mut workload) = (paths.list_ovens(), Self::default());
        for (recipe, count) in kinds.into_values() {
            let crew = paths.gather_crew(ovens.iter().copied().filter(|oven| oven.suits(recipe)).collect());
            if !crew.ovens.is_empty() {
                workload.add_pizzas(&crew, recipe, count);
            }
        }
        workload
    }

    fn add_pizzas(&mut self, crew: &Crew<'_>, recipe: &Recipe, count: u64) {
        let Recipe { prep_ms, transfer_ms, bake_ms, finish_ms, .. } = *recipe;
        let unless_able = |robots: &[&Device], action| {
            if robots.iter().any(|robot| robot.facts.can(action)) { 0 } else { transfer_ms }
        };
        let (pick_ms, pass_ms) =
            (unless_able(&crew.loaders, Action::Prep), unless_able(&crew.unloaders, Action::Finish));
        let (load_at, baked_at) = (prep_ms + pick_ms, prep_ms + pick_ms + transfer_ms + bake_ms);
        let passed_at = baked_at + transfer_ms + pass_ms;
        let end = passed_at + pass_ms + finish_ms;
        let steps = [
            (&crew.preparers, Bottleneck::Prep, 0, load_at),
            (&crew.loaders, Bottleneck::Prep, prep_ms, load_at + transfer_ms),
            (&crew.ovens, Bottleneck::Bake, load_at, baked_at + transfer_ms),
            (&crew.unloaders, Bottleneck::Finish, baked_at, passed_at),
            (&crew.finishers, Bottleneck::Finish, passed_at, end),
        ];
        for (devices, stage, from, until) in steps {
            let cycle_ms = devices.iter().map(|device| measure_cycle_ms(device, transfer_ms)).min().unwrap_or(0);
            let work =
                Work { stage, total_ms: count * cycle_ms.max(until - from), head_ms: from, tail_ms: end - until };
            let pool = devices.iter().map(|device| (device.id.clone(), count_places(device))).collect();
            self.pools.entry(pool).and_modify(|known| *known = known.merge(work)).or_insert(work);
        }
        self.pizzas += count;
        self.longest_ms = self.longest_ms.max(end);
    }

    /// Returns each pool, and the union of each two, with the work that only its devices can do.
    fn list_loads(&self) -> Vec<(Pool, Work)> {
        let unions: BTreeSet<Pool> = self.pools.keys().flat_map(|a| self.pools.keys().map(move |b| a | b)).collect();
        let sum = |union: &Pool| {
            self.pools.iter().filter(|(pool, _)| pool.is_subset(union)).map(|(_, work)| *work).reduce(Work::merge)
        };
        unions.into_iter().filter_map(|union| sum(&union).map(|work| (union, work))).collect()
    }

    /// Returns the highest rate that the line can sustain, or None if no pizza has a path.
    pub fn steady_rate(&self) -> Option<SteadyRate> {
        let loads = self.list_loads();
        let rate = |(pool, work): &(Pool, Work), more: u64| {
            (sum_places(pool) + more) * self.pizzas * 3_600_000_000 / work.total_ms.max(1)
        };
        let busiest = loads.iter().min_by_key(|load| (rate(load, 0), load.0.len()))?;
        let milli_per_hour = Some(rate(busiest, 0)).filter(|rate| *rate > 0)?;
        let wider = loads.iter().map(|load| rate(load, busiest.0.is_subset(&load.0).into())).min()?;
        Some(SteadyRate {
            milli_per_hour,
            bottleneck: busiest.1.stage,
            gain_permille: (wider - milli_per_hour) * 1_000 / milli_per_hour,
        })
    }

    /// Returns a lower bound on the time to make the pizzas, and the stage that determines it.
    pub fn lower_bound(&self) -> (Millis, Bottleneck) {
        let bound =
            |(pool, work): (Pool, Work)| (work.head_ms + work.total_ms / sum_places(&pool) + work.tail_ms, work.stage);
        let bounds = self.list_loads().into_iter().map(bound).filter(|(ms, _)| *ms > self.longest_ms);
        bounds.max_by_key(|(ms, _)| *ms).unwrap_or((self.longest_ms, Bottleneck::LongestJob))
    }
}

fn sum_places(pool: &Pool) -> u64 {
    pool.iter().map(|(_, places)| places).sum()
}

fn count_places(device: &Device) -> u64 {
    if device.facts.can(Action::Bake) || device.facts.is_station() { device.lanes.len() as u64 } else { 1 }
}

/// Returns the time in which a belt can start one pizza for each of its lanes, or 0 for a device without a belt.
fn measure_cycle_ms(device: &Device, transfer_ms: Millis) -> Millis {
    let layout = &device.facts.layout;
    let entry_ms =
        device.facts.conveyor.map_or(layout.interval_ms, |belt| measure_entry_pause(&device.facts, belt) + transfer_ms);
    entry_ms * count_places(device) / u64::from(layout.count_rows())
}
