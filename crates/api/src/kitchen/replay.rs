//! The replay of a business day with other devices.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Message;

/// A day's ready orders, cooked again in a simulation with the devices' measured times.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DayReplay {
    /// Date of the business day.
    pub day: String,
    /// `running`: ask again. `done`: the results are present. `impossible`: see `message`.
    pub state: String,
    /// Why the day can't be replayed.
    pub message: Option<Message>,
    /// The message in English.
    pub text: Option<String>,
    /// Names the added device that would have helped most.
    #[serde(default)]
    pub advice: Option<super::report::ReportSentence>,
    /// Number of orders.
    pub orders: u64,
    /// The result of the real day.
    pub actual: Option<ReplayResult>,
    /// The replay with the same devices. Compare the variants with this result.
    pub unchanged: Option<ReplayResult>,
    /// How far the unchanged replay's `ready_mean_ms` is from the actual one, in thousandths. Negative if the replay is faster.
    pub deviation_permille: Option<i64>,
    /// One more and one fewer of each kind of device. A line that can't make pizzas is omitted.
    pub variants: Vec<ReplayVariant>,
}

/// The punctuality of one run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReplayResult {
    pub late_orders: u64,
    /// Total lateness of these orders.
    pub late_ms: u64,
    /// Mean time from arrival to ready, without the orders for later.
    pub ready_mean_ms: Option<u64>,
    /// Orders that the simulated kitchen refused or never finished. The other figures omit them.
    pub unfinished_orders: u64,
}

/// A replay with one device added or removed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReplayVariant {
    /// Kind of device, such as `oven`.
    pub kind: String,
    /// The device that was copied or removed.
    pub device: String,
    /// 1 for one more, or -1 for one fewer.
    pub change: i8,
    pub result: ReplayResult,
}
