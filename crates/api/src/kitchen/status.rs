//! The kitchen's status, load and statistics.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Millis;

use super::hold::HoldView;
use super::words::{BottleneckWord, KitchenStateWord};
use crate::fields::{Extensible, Keyword};

/// Current status and load of the kitchen.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct KitchenView {
    /// Name of the kitchen.
    pub kitchen: String,
    /// Display name. Unlike `kitchen`, it can change.
    #[serde(default)]
    #[schema(required = true)]
    pub title: String,
    /// Time zone of the business day, such as `America/Chicago`.
    #[serde(default)]
    #[schema(required = true)]
    pub time_zone: String,
    /// Local time at which a business day begins, such as `04:00`.
    #[serde(default)]
    #[schema(required = true)]
    pub day_starts_at: String,
    /// URL of the control API of `brigade demo`. Omitted in real kitchens.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub demo_url: Option<String>,
    /// Random ID that distinguishes this cluster from others with the same kitchen name. Null until a leader has chosen it.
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
    #[serde(default)]
    #[schema(required = true)]
    pub devices_silent: bool,
    /// Zones that are on hold. An empty name means the whole kitchen.
    pub held_zones: Vec<String>,
    /// The time at which staff expect the hold to end. Omitted unless they have said so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub back_at: Option<String>,
    /// The robots on hold that have not confirmed that they stand still. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub stopping: Vec<String>,
    /// People who have put a zone or the whole kitchen on hold. Always empty for callers with the `shop` role.
    #[serde(default)]
    #[schema(required = true)]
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
    #[schema(value_type = Option<BackendProblem>)]
    pub backend_problem: Option<Extensible<BackendProblem>>,
    /// Time of the last log entry that was applied (RFC 3339, UTC).
    pub last_entry_at: String,
}

/// Lower bound on the time to make all queued pizzas.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LimitView {
    /// Number of queued pizzas (not yet started).
    pub queued_pizzas: usize,
    /// Minimum time to make the queued pizzas, in milliseconds. No schedule can be faster.
    #[schema(value_type = u64)]
    pub lower_bound_ms: Millis,
    /// The factor that determines the lower bound. This is either the capacity of a stage, or the time needed to make the slowest pizza.
    #[schema(value_type = BottleneckWord)]
    pub bounded_by: Keyword,
}

/// Production rate, compared with the line's maximum.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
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
    pub bottleneck: Keyword,
    /// Percentage by which the maximum rate would rise if the bottleneck stage had one more device or oven slot.
    pub one_more_gives_percent: f64,
}

/// Totals since the kitchen was set up.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct StatisticsView {
    /// Number of open orders.
    pub orders_open: usize,
    /// Number of closed orders, by result.
    pub orders_ended: EndedView,
    /// Counts of on-time and late orders.
    pub promises: PromisesView,
    /// Counts of orders that were ready by the quoted time, and of those that were not. The quoted time is the 95th-percentile estimate
    /// that was made when the order arrived. These counts are based on a sample of at most one order per second.
    #[serde(default)]
    #[schema(required = true)]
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

/// State of the connection to the main backend.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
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
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, ToSchema)]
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
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct UpOf {
    /// Number of devices, oven slots or camera views that are in service, including busy ones.
    pub up: u32,
    /// Total number of devices, oven slots or camera views in this stage.
    pub of: u32,
}

/// The controller node that is in charge of the devices.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
pub struct InChargeView {
    /// Node ID.
    pub node: u64,
    /// Epoch in which the node took charge. The epoch increases each time any node takes charge.
    pub epoch: u64,
    /// Milliseconds since the node took charge.
    pub since_ms: i64,
}

/// Counts of on-time and late orders.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct PromisesView {
    /// Orders that were ready by the promised time.
    pub kept: u64,
    /// Orders that were ready later than promised.
    pub broken: u64,
}

/// Number of closed orders, by result.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, ToSchema)]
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

/// Why the main backend's orders are not being made. `rejected`: the backend refuses the kitchen's requests, for example because of its
/// token. `silent`: the exchanges have stopped. `lease_expired`: orders are waiting, but the backend has not renewed their lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum BackendProblem {
    Rejected,
    Silent,
    LeaseExpired,
}
