//! The kitchen's status, load and statistics.

use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::limit::{Belt, Line, Mix, lower_bound, steady_rate_with_belts};
use brigade_kitchen::status::Capacity;
use brigade_kitchen::{HoldTarget, Kitchen, Millis, Recipe, RecipeId};

use super::hold::HoldView;
use super::time::{rfc3339, until};
use super::word;
use super::words::{BottleneckWord, KitchenStateWord};
use crate::http::state::ClusterInfo;

/// Current status and load of the kitchen.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct KitchenView {
    /// Name of the kitchen.
    pub kitchen: String,
    /// Display name. Unlike `kitchen`, it can change.
    pub title: String,
    /// Time zone of the business day, such as `America/Chicago`.
    pub time_zone: String,
    /// Local time at which a business day begins, such as `04:00`.
    pub day_starts_at: String,
    /// URL of the control API of `brigade demo`. Omitted in real kitchens.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub demo_url: Option<String>,
    /// Random ID that distinguishes this cluster from others with the same kitchen name. Null before rules version 5.
    pub cluster_id: Option<String>,
    /// Human-readable status: the kitchen's state, followed in parentheses by any stages that have a problem.
    pub status: String,
    /// Machine-readable status keyword.
    #[schema(value_type = KitchenStateWord)]
    pub state: String,
    /// Available and total capacity of each production stage, counted in devices, oven slots or camera views.
    pub capacity: CapacityView,
    /// Whether the kitchen is draining: it finishes its orders and accepts no new ones.
    pub draining: bool,
    /// Whether all devices have stopped sending heartbeats. If so, check the brokers and empty the ovens by hand.
    pub devices_silent: bool,
    /// Zones that are on hold. An empty name means the whole kitchen.
    pub held_zones: Vec<String>,
    /// People who have put a zone or the whole kitchen on hold. Always empty for callers with the `shop` role.
    pub holds: Vec<HoldView>,
    /// Controller node that is in charge of the devices. Null if there is none, or if this replica has no contact with a majority.
    pub in_charge: Option<InChargeView>,
    /// Number of open orders.
    pub open_orders: usize,
    /// Number of pizzas that are not packed yet.
    pub open_pizzas: u32,
    /// Number of scheduled orders that are not yet due to start. They are excluded from the other counts.
    pub scheduled_orders: usize,
    /// Number of pizzas in each state.
    pub pizzas: BTreeMap<String, u32>,
    /// Lower bound on the time to make all queued pizzas. Null if a stage has no available device.
    pub limit: Option<LimitView>,
    /// Current production rate, compared with the maximum. Null if a stage has no available device.
    pub rate: Option<RateView>,
    /// Number of unresolved incidents.
    pub open_incidents: usize,
    /// Number of instructions that devices have not yet confirmed in a report.
    pub instructions_open: usize,
    /// Number of outcomes awaiting acknowledgement by the main backend.
    pub feed_waiting: usize,
    /// State of the connection to the main backend. Null if the kitchen has never been connected to a backend.
    pub backend: Option<BackendView>,
    /// Why the main backend's orders are not being made. Missing if there is no such problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backend_problem: Option<crate::leader::BackendProblem>,
    /// Time of the last log entry that was applied (RFC 3339, UTC).
    pub last_entry_at: String,
}

/// State of the connection to the main backend.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct BackendView {
    /// Time left on the assignment lease, in milliseconds, or 0 if it has expired. The kitchen starts backend orders only while the lease is valid.
    /// The lease is renewed only while such an order is waiting.
    pub lease_left_ms: u64,
    /// Version of the backend's configuration that the kitchen uses.
    pub configuration: u64,
    /// Why part of the backend's configuration was refused. Null if all of it was accepted.
    pub configuration_refused: Option<String>,
    /// Number of status changes and escalations that were dropped because the outgoing queue to the backend was full. If this number grows,
    /// check the connection.
    pub outcomes_dropped: u64,
}

/// Available and total capacity for each stage.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct CapacityView {
    /// Before-oven robots, which prepare pizzas.
    pub prep: UpOf,
    /// Oven slots.
    pub bake: UpOf,
    /// After-oven robots, which slice and pack.
    pub finish: UpOf,
    /// Camera views, which inspect pizzas.
    pub inspect: UpOf,
}

/// Available and total capacity of one stage.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct UpOf {
    /// Number of devices, oven slots or camera views that are in service, including busy ones.
    pub up: u32,
    /// Total number of devices, oven slots or camera views in this stage.
    pub of: u32,
}

/// The controller node that is in charge of the devices.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct InChargeView {
    /// Node ID.
    pub node: u64,
    /// Epoch in which the node took charge. The epoch increases each time any node takes charge.
    pub epoch: u64,
    /// Milliseconds since the node took charge.
    pub since_ms: i64,
}

/// Lower bound on the time to make all queued pizzas.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct LimitView {
    /// Number of queued pizzas (not yet started).
    pub queued_pizzas: usize,
    /// Minimum time to make the queued pizzas, in milliseconds. No schedule can be faster.
    #[schema(value_type = u64)]
    pub lower_bound_ms: Millis,
    /// The factor that determines the lower bound. This is either the capacity of a stage, or the time needed to make the slowest pizza.
    #[schema(value_type = BottleneckWord)]
    pub bounded_by: &'static str,
}

/// Production rate, compared with the line's maximum.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct RateView {
    /// Current rate, measured over the last few pizzas.
    pub pizzas_per_hour: f64,
    /// Maximum rate that the line can sustain for the current mix of queued pizzas. If no pizzas are queued, an even mix of all recipes on
    /// the menu is assumed.
    pub limit_per_hour: f64,
    /// Current rate as a percentage of the maximum.
    pub efficiency_percent: f64,
    /// Stage that limits the maximum rate.
    #[schema(value_type = BottleneckWord)]
    pub bottleneck: &'static str,
    /// Percentage by which the maximum rate would rise if the bottleneck stage had one more device or oven slot.
    pub one_more_gives_percent: f64,
}

/// Inputs for computing `limit` and `rate`. They are copied while the kitchen is locked, so that the computation can run without holding
/// the lock.
pub struct Backlog {
    queued: Vec<RecipeId>,
    recipes: BTreeMap<RecipeId, Recipe>,
    line: Line,
    belts: Vec<Belt>,
    current_rate: u64,
}

impl Backlog {
    /// Copies the queued pizzas, the recipes and the capacity of the line.
    pub fn of(kitchen: &Kitchen, now: Millis) -> Self {
        let queued = kitchen.pizzas().filter(|p| p.is_in_queue()).map(|p| p.recipe.clone());
        let recipes = kitchen.recipes().map(|r| (r.id.clone(), r.clone()));
        Self {
            queued: queued.collect(),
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
        let limit = steady_rate_with_belts(&mix, self.line, &self.belts)?;
        let per_hour = |milli: u64| milli as f64 / 1_000.0;
        Some(RateView {
            pizzas_per_hour: per_hour(self.current_rate),
            limit_per_hour: per_hour(limit.milli_per_hour),
            efficiency_percent: (self.current_rate * 1_000 / limit.milli_per_hour) as f64 / 10.0,
            bottleneck: limit.bottleneck.as_str(),
            one_more_gives_percent: limit.gain_permille as f64 / 10.0,
        })
    }

    /// Returns the minimum time to make the queued pizzas. None if a stage has no capacity.
    pub fn limit(&self) -> Option<LimitView> {
        let pizzas = self.pizzas();
        let (lower_bound_ms, by) = lower_bound(&pizzas, self.line)?;
        Some(LimitView { queued_pizzas: pizzas.len(), lower_bound_ms, bounded_by: by.as_str() })
    }
}

impl KitchenView {
    /// Builds the view without `limit` and `rate`, which `Backlog` computes, and without `backend_problem`.
    pub fn of(info: &ClusterInfo, kitchen: &Kitchen, now: Millis) -> Self {
        let (meta, status) = (kitchen.meta(), kitchen.status());
        let up_of = |c: Capacity| UpOf { up: c.up, of: c.of };
        let zones = meta.held_zones.iter().cloned().map(HoldTarget::Zone);
        let mut pizzas = BTreeMap::new();
        for pizza in kitchen.pizzas().filter(|pizza| !pizza.is_scheduled) {
            *pizzas.entry(word(&pizza.state)).or_insert(0) += 1;
        }
        Self {
            kitchen: info.kitchen.clone(),
            title: info.site.title.as_ref().unwrap_or(&info.kitchen).clone(),
            time_zone: info.site.time_zone.clone(),
            day_starts_at: info.site.day_starts_at.clone(),
            demo_url: info.site.demo_url.clone(),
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
            holds: zones.flat_map(|zone| HoldView::list(kitchen, &zone)).collect(),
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
}

/// Totals since the kitchen was set up.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct StatisticsView {
    /// Number of open orders.
    pub orders_open: usize,
    /// Number of closed orders, by result.
    pub orders_ended: EndedView,
    /// Counts of on-time and late orders.
    pub promises: PromisesView,
    /// Counts of orders that were ready by the quoted time, and of those that were not. The quoted time is the 95th-percentile estimate
    /// that was made when the order arrived. These counts are based on a sample of at most one order per second.
    pub quotes: PromisesView,
    /// Number of pizzas packed.
    pub pizzas_packed: u64,
    /// Number of pizzas discarded.
    pub pizzas_discarded: u64,
    /// Number of pizzas that are not packed yet.
    pub pizzas_open: u32,
    /// Number of incidents raised.
    pub incidents_raised: u64,
    /// Number of recorded escalations. An escalation is recorded when a device has failed too often.
    pub escalations: usize,
    /// Number of steps that succeeded, across all devices.
    pub steps_succeeded: u64,
    /// Number of failures, across all devices.
    pub steps_failed: u64,
    /// Number of outcomes recorded for the main backend so far.
    pub feed_outcomes: u64,
}

/// Counts of on-time and late orders.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct PromisesView {
    /// Orders that were ready by the promised time.
    pub kept: u64,
    /// Orders that were ready later than promised.
    pub broken: u64,
}

/// Number of closed orders, by result.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub struct EndedView {
    /// Orders that were completed, whether or not they were collected.
    pub ready: u64,
    /// Orders that were cancelled.
    pub cancelled: u64,
    /// Orders that could not be completed.
    pub failed: u64,
    /// Orders that were returned to the main backend.
    pub returned: u64,
}

impl StatisticsView {
    pub fn of(kitchen: &Kitchen) -> Self {
        let meta = kitchen.meta();
        let [ready, cancelled, failed, returned] = meta.ended;
        Self {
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
}
