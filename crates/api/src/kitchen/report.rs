//! The report on a kitchen's business days. Null means that a figure is unknown, or that there is nothing to measure.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Message;

/// The figures of one or more business days. An order counts on the day on which it was first closed, and a wasted pizza
/// on the day on which it was discarded.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct KitchenReport {
    /// Date of the first business day.
    pub first_day: String,
    /// Date of the last business day.
    pub last_day: String,
    /// Date of the current business day.
    pub today: String,
    /// The kitchen's time zone, such as `Europe/Rome`.
    pub time_zone: String,
    /// False if `archive_orders_max` has deleted orders that may belong to the period.
    pub is_complete: bool,
    /// Currency of all values. Null if no item had a price.
    pub currency: Option<String>,
    /// Sales in further currencies, which no value includes.
    #[serde(default)]
    pub other_currencies: Vec<OtherSales>,
    /// How the period went, in a few sentences.
    #[serde(default)]
    pub summary: Vec<ReportSentence>,
    /// The same weekdays a week earlier, up to the same time. Null if they had no orders, or if the period is longer than a week.
    #[serde(default)]
    pub week_before: Option<ReportVolume>,
    pub totals: ReportTotals,
    /// Each business day.
    pub days: Vec<ReportVolume>,
    /// The hours in which orders were closed or pizzas were wasted.
    pub hours: Vec<ReportVolume>,
    /// The dishes of the ready orders, most frequent first.
    pub dishes: Vec<DishSales>,
    /// Discarded pizzas that had been started, most frequent cause first.
    pub waste: Vec<WasteCause>,
    /// The latest 100 wasted pizzas, failed orders and late hand-outs, newest first.
    pub mishaps: Vec<Mishap>,
    pub devices: Vec<DeviceFigures>,
    /// Changes of leader, outages and stops, oldest first. Null for a period in which they were not recorded.
    pub interruptions: Option<Vec<Interruption>>,
    /// Devices that have become slower, or fail more often.
    pub findings: Vec<DeviceFinding>,
    /// The busiest kind of device in the busiest hour. Null if nothing was cooked.
    pub bottleneck: Option<BusiestDevices>,
}

/// A sentence for the kitchen's owner.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReportSentence {
    /// Beside the English values `time`, `value` and `cause`, it has `time_ms`, `amount` with `currency`, and `reason`.
    pub message: Message,
    /// The message in English.
    pub text: String,
}

/// The sales in one currency.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OtherSales {
    pub currency: String,
    pub items: u64,
    /// Value in the currency's minor unit.
    pub value: u64,
}

/// The figures of the whole period.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReportTotals {
    /// Orders that became ready.
    pub orders: u64,
    pub cancelled_orders: u64,
    /// Orders that failed, including ready ones that were written off.
    pub failed_orders: u64,
    /// Orders that were handed back to the main backend.
    pub returned_orders: u64,
    /// Pizzas that were packed.
    pub pizzas: u64,
    /// Value of the ready orders at the menu prices when they were placed, in the currency's minor unit.
    pub value: Option<u64>,
    /// Items that `value` omits, because they had no price in its currency.
    pub unpriced_items: u64,
    /// Ready orders that missed their promised time.
    pub late_orders: u64,
    /// Total lateness of these orders.
    pub late_ms: u64,
    /// Median of the ready orders' lateness. Negative if they were early.
    pub lateness_p50_ms: Option<i64>,
    /// 90th percentile of that lateness.
    pub lateness_p90_ms: Option<i64>,
    /// Mean time from arrival to ready, without the orders for later.
    pub ready_mean_ms: Option<u64>,
    /// Discarded pizzas that had been started.
    pub wasted_pizzas: u64,
    /// Their share of all packed and wasted pizzas, in thousandths.
    pub waste_permille: Option<u64>,
}

/// The output of a day or an hour.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReportVolume {
    /// The date of a business day, or the local start of an hour, such as `2026-07-28T18:00`.
    pub time: String,
    /// Orders that became ready.
    pub orders: u64,
    /// Pizzas that were packed.
    pub pizzas: u64,
    pub wasted_pizzas: u64,
    /// Value of the ready orders, in the currency's minor unit.
    pub value: Option<u64>,
}

/// The sales of one dish, in all sizes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DishSales {
    pub recipe: String,
    pub title: String,
    pub count: u64,
    /// Value in the currency's minor unit, with sizes and toppings.
    pub value: Option<u64>,
}

/// The pizzas that were wasted for one reason and by one device.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct WasteCause {
    /// Reason for the discard, such as `BURNT` or `DROPPED`.
    pub reason: String,
    /// The device that caused it. Null if none did, or if that was not recorded.
    pub device: Option<String>,
    /// False if the kitchen did not record whether a device was the cause.
    pub is_cause_known: bool,
    pub pizzas: u64,
}

/// A wasted pizza, a failed order, or a pizza that was handed out after its holding limit.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Mishap {
    /// Time (RFC 3339, UTC).
    pub at: String,
    /// Order ID.
    pub order: String,
    /// The kitchen's short number for the order.
    pub daily_number: Option<u32>,
    /// Name of the dish. Null for a failed order.
    pub dish: Option<String>,
    /// Reason for the discard, `FAILED` for an order, or `PAST_HOLDING_LIMIT` for a hand-out.
    pub reason: String,
    /// The device that caused it.
    pub device: Option<String>,
    /// The explanation of a device or a person. Treat it as untrusted input.
    pub words: Option<String>,
}

/// One device's work. Its times cover the opening hours, or else each day from the first order to the last.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DeviceFigures {
    pub id: String,
    /// Kind of device, such as `robot.before_oven`. Null if the kitchen no longer knows the device.
    pub kind: Option<String>,
    /// Time with at least one step running.
    pub working_ms: u64,
    /// Time in which it could have worked, but had no step.
    pub waiting_ms: Option<u64>,
    /// Time in which it could take no work.
    pub down_ms: Option<u64>,
    /// Steps that succeeded.
    pub steps: u64,
    /// Failures that were counted against it.
    pub failures: Option<u64>,
    /// Pizzas whose loss it caused.
    pub wasted_pizzas: Option<u64>,
    pub step_times: Vec<StepTime>,
}

/// How long a device took for one kind of step.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct StepTime {
    /// The step, such as `prep` or `unload`.
    pub step: String,
    /// Number of measured steps.
    pub count: u64,
    pub median_ms: u64,
    /// The medians on the same weekdays, one to four weeks before the period began.
    pub earlier_medians_ms: Vec<Option<u64>>,
}

/// A time in which the kitchen did not work normally, and what happened to the orders of that time.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Interruption {
    /// `failover` for a change of leader, `outage` if all nodes had stopped, `standstill` if the devices got no leases for another
    /// reason, or `stop` if the devices could not cook.
    pub kind: String,
    pub message: Message,
    /// The message in English.
    pub text: String,
    /// Start (RFC 3339, UTC).
    pub at: String,
    /// The time from the devices' last lease to their next. For a failover that they did not notice, it is the time without a log
    /// entry, or null if no order was open. Closed time without open orders is left out.
    pub duration_ms: Option<u64>,
    /// Orders that were open.
    pub orders: u64,
    /// Those among them that became late.
    pub late_orders: u64,
    /// Their total lateness.
    pub late_ms: u64,
    /// Pizzas that were wasted during it or within a minute after it. Each counts for only one interruption.
    /// For a failover, only those that no device caused.
    pub wasted_pizzas: u64,
}

/// A device that needs attention.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DeviceFinding {
    pub device: String,
    /// `slower` or `fails_more`.
    pub kind: String,
    /// The step that has become slower.
    pub step: Option<String>,
    pub message: Message,
    /// The message in English.
    pub text: String,
}

/// The devices that had the least time to spare.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BusiestDevices {
    /// Kind of device, such as `oven`.
    pub kind: String,
    pub devices: Vec<String>,
    /// Local start of the hour, such as `2026-07-28T18:00`.
    pub hour: String,
    /// Share of their available time in which they worked.
    pub busy_percent: u64,
}
