//! The kitchen's status, load and statistics.

use std::collections::BTreeMap;

use brigade_kitchen::schedule::limit::{Belt, Line, Mix, Workload, lower_bound, steady_rate_with_belts};
use brigade_kitchen::status::Capacity;
use brigade_kitchen::{HoldTarget, Kitchen, Millis, Recipe, RecipeId};

use super::hold::list_holds;
use super::time::{rfc3339, until};
use super::word;
use crate::http::state::ClusterInfo;
use crate::site::SiteConfig;

pub use brigade_api::kitchen::status::{
    BackendView, CapacityView, EndedView, InChargeView, KitchenView, LimitView, PromisesView, RateView, StatisticsView,
    UpOf,
};

/// Inputs for computing `limit` and `rate`. They are copied while the kitchen is locked, so that the computation can run without holding
/// the lock.
pub struct Backlog {
    queued: Vec<RecipeId>,
    recipes: BTreeMap<RecipeId, Recipe>,
    line: Line,
    belts: Vec<Belt>,
    /// For a line with a layout: the work of the queued pizzas, or of the menu if none are queued.
    workload: Option<Workload>,
    current_rate: u64,
}

impl Backlog {
    /// Copies the queued pizzas, the recipes and the capacity of the line.
    pub fn of(kitchen: &Kitchen, now: Millis) -> Self {
        let queued = kitchen.pizzas().filter(|p| p.is_in_queue()).map(|p| p.recipe.clone());
        let recipes = kitchen.recipes().map(|r| (r.id.clone(), r.clone()));
        let queued: Vec<RecipeId> = queued.collect();
        let pizzas = queued
            .iter()
            .filter_map(|id| kitchen.recipe(id))
            .chain(kitchen.recipes().take_while(|_| queued.is_empty()));
        Self {
            workload: kitchen.measure_workload(pizzas),
            queued,
            recipes: recipes.collect(),
            line: kitchen.line(),
            belts: kitchen.list_belts(),
            current_rate: kitchen.current_rate(now),
        }
    }

    fn pizzas(&self) -> Vec<Recipe> {
        self.queued.iter().filter_map(|id| self.recipes.get(id)).cloned().collect()
    }

    /// Returns the current and maximum rate. None if a stage has no capacity.
    pub fn rate(&self) -> Option<RateView> {
        let mut mix: Mix = self.queued.iter().filter_map(|id| self.recipes.get(id)).collect();
        if mix.pizzas() == 0 {
            mix = self.recipes.values().collect();
        }
        let limit = self
            .workload
            .as_ref()
            .map_or_else(|| steady_rate_with_belts(&mix, self.line, &self.belts), Workload::steady_rate)?;
        let per_hour = |milli: u64| milli as f64 / 1_000.0;
        Some(RateView {
            pizzas_per_hour: per_hour(self.current_rate),
            limit_per_hour: per_hour(limit.milli_per_hour),
            efficiency_percent: (self.current_rate * 1_000 / limit.milli_per_hour).min(1_000) as f64 / 10.0,
            bottleneck: limit.bottleneck.as_str().to_owned(),
            one_more_gives_percent: limit.gain_permille as f64 / 10.0,
        })
    }

    /// Returns the minimum time to make the queued pizzas. None if a stage has no capacity.
    pub fn limit(&self) -> Option<LimitView> {
        let pizzas = self.pizzas();
        let plain = lower_bound(&pizzas, self.line)?;
        let (lower_bound_ms, by) =
            self.workload.as_ref().filter(|_| !pizzas.is_empty()).map_or(plain, Workload::lower_bound);
        Some(LimitView { queued_pizzas: pizzas.len(), lower_bound_ms, bounded_by: by.as_str().to_owned() })
    }
}

/// Builds the view without `limit` and `rate`, which `Backlog` computes, and without `backend_problem`.
pub fn describe_kitchen(info: &ClusterInfo, site: &SiteConfig, kitchen: &Kitchen, now: Millis) -> KitchenView {
    let (meta, status) = (kitchen.meta(), kitchen.status());
    let up_of = |c: Capacity| UpOf { up: c.up, of: c.of };
    let back_at = meta.backend.pause_ends_at.filter(|_| !meta.held_zones.is_empty());
    let zones = meta.held_zones.iter().cloned().map(HoldTarget::Zone);
    let mut pizzas = BTreeMap::new();
    for pizza in kitchen.pizzas().filter(|pizza| !pizza.is_scheduled) {
        *pizzas.entry(word(&pizza.state)).or_insert(0) += 1;
    }
    KitchenView {
        kitchen: info.kitchen.clone(),
        title: site.title.as_ref().unwrap_or(&info.kitchen).clone(),
        time_zone: site.time_zone.clone(),
        day_starts_at: site.describe_day_start(kitchen),
        demo_url: site.demo_url.clone(),
        cluster_id: meta.cluster.id.map(String::from),
        status: status.text(),
        state: word(&status.state),
        devices_silent: kitchen.are_devices_silent(),
        capacity: CapacityView {
            prep: up_of(status.prep),
            bake: up_of(status.bake),
            finish: up_of(status.finish),
            inspect: up_of(status.inspect),
        },
        draining: meta.draining,
        held_zones: meta.held_zones.iter().cloned().collect(),
        back_at: back_at.map(|at| super::time::wall_of(at, kitchen.now(), kitchen.wall())),
        stopping: kitchen.list_stopping_robots().map(ToString::to_string).collect(),
        holds: zones.flat_map(|zone| list_holds(kitchen, &zone)).collect(),
        in_charge: kitchen.in_charge().map(|c| InChargeView {
            node: c.node,
            epoch: c.epoch.0,
            since_ms: until(now, c.since),
        }),
        open_orders: kitchen.active_orders().count(),
        open_pizzas: meta.open_pizzas,
        scheduled_orders: kitchen.scheduled_orders().count(),
        pizzas,
        limit: None,
        rate: None,
        open_incidents: kitchen.incidents().filter(|i| i.answer.is_none()).count(),
        instructions_open: kitchen.outbox().count(),
        feed_waiting: kitchen.feed().count(),
        backend: meta.backend.known.then(|| BackendView {
            lease_left_ms: meta.backend.lease_until.saturating_sub(now),
            configuration: meta.backend.configuration.version,
            configuration_refused: meta.backend.configuration.refused.clone(),
            outcomes_dropped: meta.backend.dropped,
        }),
        backend_problem: None,
        last_entry_at: rfc3339(meta.wall),
    }
}

pub(crate) fn describe_statistics(kitchen: &Kitchen) -> StatisticsView {
    let meta = kitchen.meta();
    let [ready, cancelled, failed, returned] = kitchen.count_endings();
    StatisticsView {
        orders_open: kitchen.active_orders().count(),
        orders_ended: EndedView { ready, cancelled, failed, returned },
        promises: PromisesView { kept: meta.promises[0], broken: meta.promises[1] },
        quotes: PromisesView { kept: meta.calibration.kept, broken: meta.calibration.missed },
        pizzas_packed: meta.packed,
        pizzas_discarded: meta.discarded,
        pizzas_open: meta.open_pizzas,
        incidents_raised: meta.incidents,
        escalations: kitchen.escalations().count(),
        steps_succeeded: kitchen.devices().map(|d| d.successes_total).sum(),
        steps_failed: kitchen.devices().map(|d| d.failures_total).sum(),
        feed_outcomes: meta.feed_last,
    }
}
