//! Defines a site's settings, which an operator or the backend can change at run time.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::message::{Denial, Violation};
use crate::recipe::SPAN_MS_MAX;
use crate::{DeviceId, Millis, Refusal, Rules, is_zero};

/// Policy for tolerating the loss of an after-oven robot. It limits how many pizzas are in the ovens at the same time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NMinusOne {
    /// No redundancy: a pizza can be loaded as soon as a robot has been reserved to unload it.
    Off,
    /// If any one robot is lost, the others can still empty the ovens in time. They may put pizzas on a shelf.
    Shelf,
    /// If any one robot is lost, the others can still empty the ovens in time and finish each pizza.
    Strict,
    /// Robots are assumed to fail at their observed rate, and `burn_price` determines how much spare capacity to keep.
    #[default]
    Priced,
}

/// Default for `burn_price`. It must never change, because stored settings omit the field when it has this value.
pub const BURN_PRICE: u32 = 10;
pub const BURN_PRICE_MAX: u32 = 1_000;

fn is_default_price(price: &u32) -> bool {
    *price == BURN_PRICE
}

/// Default for `overdue_ms`: two hours. Like `BURN_PRICE`, it must never change.
pub const OVERDUE_MS: Millis = 2 * 3_600_000;
pub const OVERDUE_MS_MAX: Millis = 30 * 24 * 3_600_000;
/// Default for `preheat_ms`: 45 minutes. Like `BURN_PRICE`, it must never change.
pub const PREHEAT_MS: Millis = 45 * 60_000;

fn is_default<const DEFAULT: Millis>(ms: &Millis) -> bool {
    *ms == DEFAULT
}

/// A site's settings. All times are in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// If true, a new device is adopted as soon as it announces itself. Otherwise, an operator must adopt it.
    pub adopt_at_once: bool,
    /// If a device fails this many times within `failure_window_ms`, it is quarantined and the backend is notified.
    pub failures_max: u32,
    /// Period over which failures are counted for `failures_max`.
    pub failure_window_ms: Millis,
    /// Duration of the first quarantine. It doubles with each further quarantine, up to 32 times this value.
    pub quarantine_ms: Millis,
    /// Duration of a start lease. A lease is granted in response to a heartbeat, and is measured from the time the device sent that
    /// heartbeat.
    pub lease_ms: Millis,
    /// Grace period after a device's last lease expires. During this period, the device may still start a task that has an `after`
    /// condition.
    pub orphan_ms: Millis,
    /// Maximum election timeout of the replicas. It also serves as a safety margin. When the kitchen relies on a timeout to conclude that
    /// an attempt has ended, it waits this much longer.
    pub election_max_ms: Millis,
    /// A task expires if its device does not start it within this time.
    pub start_within_ms: Millis,
    /// Grace period after a task's watchdog timeout. A device that has not reported the end of the task by then is considered
    /// stuck.
    pub stuck_grace_ms: Millis,
    /// How long a pizza waits for a verdict if a camera is available.
    pub verdict_wait_ms: Millis,
    /// How long to wait for a person to locate a missing pizza before remaking it.
    pub uncertain_ms: Millis,
    /// Policy for tolerating the loss of an after-oven robot.
    pub n_minus_one: NMinusOne,
    /// Cost of a burnt pizza, expressed as lost output: the number of pizzas that the kitchen is willing to give up to avoid burning one.
    #[serde(skip_serializing_if = "is_default_price")]
    pub burn_price: u32,
    /// Shelves that the after-oven robots can use, with the number of slots on each.
    pub shelves: BTreeMap<DeviceId, u8>,
    /// Limit on reordering. To keep the ovens busy, a pizza may overtake a more urgent one if their due times differ by no more than this.
    pub overtake_ms: Millis,
    /// Default lead time promised for an order, measured from when it is accepted.
    pub promise_ms: Millis,
    /// Maximum expected lateness. An order that would miss its promised time by more than this is refused.
    pub admit_late_ms: Millis,
    /// Maximum number of pizzas in an order.
    pub pizzas_per_order_max: u32,
    /// Maximum number of open pizzas.
    pub open_pizzas_max: u32,
    /// Maximum number of times an item is made before an operator is asked whether to try again.
    pub remakes_max: u16,
    /// If the kitchen is out of order for this long, it returns its unstarted backend orders to the backend.
    pub return_after_ms: Millis,
    /// Number of closed orders to keep. 0 keeps all.
    #[serde(skip_serializing_if = "is_zero")]
    pub archive_orders_max: u32,
    /// Number of food-safety records to keep. 0 keeps all.
    #[serde(skip_serializing_if = "is_zero")]
    pub food_safety_records_max: u32,
    /// An order that is overdue by more than this is not started until a person decides. 0 never asks.
    #[serde(skip_serializing_if = "is_default::<OVERDUE_MS>")]
    pub overdue_ms: Millis,
    /// An oven that is too cold for this long raises an incident.
    #[serde(skip_serializing_if = "is_default::<PREHEAT_MS>")]
    pub preheat_ms: Millis,
    /// Time in use after which a robot must be cleaned. 0 never asks.
    #[serde(skip_serializing_if = "is_zero")]
    pub robot_cleaning_ms: Millis,
    /// The same for ovens.
    #[serde(skip_serializing_if = "is_zero")]
    pub oven_cleaning_ms: Millis,
    /// Ovens that admit one arm at a time, even if they are conveyors, or in `multi_door_ovens`.
    #[serde(skip_serializing_if = "is_zero")]
    pub one_door_ovens: BTreeSet<DeviceId>,
    /// Ovens in which each slot has its own door, so that several arms may work there at once. Since rules version 12.
    #[serde(skip_serializing_if = "is_zero")]
    pub multi_door_ovens: BTreeSet<DeviceId>,
    /// True if a fence keeps people out. Arms then need no all-clear, a person must claim an incident before they are told to reach in,
    /// and robots may settle it until then.
    #[serde(skip_serializing_if = "is_zero")]
    pub guarded_cell: bool,
    /// True once the owner has said whether the cell is guarded. It only ends the page's question. Since rules version 12.
    #[serde(skip_serializing_if = "is_zero")]
    pub guard_declared: bool,
    /// Host of the printer for labels, with an optional port. Empty for none.
    #[serde(skip_serializing_if = "is_zero")]
    pub label_printer: String,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            adopt_at_once: true,
            failures_max: 3,
            failure_window_ms: 600_000,
            quarantine_ms: 60_000,
            lease_ms: 3_000,
            orphan_ms: 10_000,
            election_max_ms: 300,
            start_within_ms: 10_000,
            stuck_grace_ms: 5_000,
            verdict_wait_ms: 10_000,
            uncertain_ms: 30_000,
            n_minus_one: NMinusOne::Priced,
            burn_price: BURN_PRICE,
            shelves: BTreeMap::new(),
            overtake_ms: 300_000,
            promise_ms: 1_800_000,
            admit_late_ms: 14_400_000,
            pizzas_per_order_max: 100,
            open_pizzas_max: 20_000,
            remakes_max: 10,
            return_after_ms: 10_000,
            archive_orders_max: 0,
            food_safety_records_max: 0,
            overdue_ms: OVERDUE_MS,
            preheat_ms: PREHEAT_MS,
            robot_cleaning_ms: 0,
            oven_cleaning_ms: 0,
            one_door_ovens: BTreeSet::new(),
            multi_door_ovens: BTreeSet::new(),
            guarded_cell: false,
            guard_declared: false,
            label_printer: String::new(),
        }
    }
}

/// Returns true for a name, an IPv4 address, or an IPv6 address in brackets, each with an optional port.
fn is_address(text: &str) -> bool {
    let host = match text.rsplit_once(':') {
        Some((host, port)) if port.parse::<u16>().is_ok_and(|port| port > 0) => host,
        _ => text,
    };
    let bracketed = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let (name, signs) = bracketed.map_or((host, ".-_"), |address| (address, ".:"));
    (1..=253).contains(&name.len()) && name.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
}

/// Minimum non-zero value for `archive_orders_max` and `food_safety_records_max`. It ensures that customers can still look up their recent
/// orders.
pub const KEPT_MIN: u32 = 100;

impl Settings {
    /// Returns the oldest rules version that supports these settings.
    pub fn since(&self) -> Rules {
        if self.guard_declared {
            return Rules::ALL_CLEAR;
        }
        if !self.multi_door_ovens.is_empty() {
            return Rules::SHARED_DOORS;
        }
        Rules::OLDEST
    }

    /// Returns a copy of the settings that is valid under the given rules version. Unsupported settings are reset to their defaults for
    /// that version.
    pub fn under(&self, rules: Rules) -> Self {
        let mut settings = self.clone();
        settings.guard_declared &= rules.awaits_all_clear();
        if !rules.assumes_one_door() {
            settings.multi_door_ovens.clear();
        }

        settings
    }

    /// Rejects the settings if one of their values is out of range.
    pub fn check(&self) -> Result<(), Refusal> {
        Ok(self.validate()?)
    }

    pub(crate) fn validate(&self) -> Result<(), Denial> {
        let counts = [
            ("failures_max", u64::from(self.failures_max), 1_000),
            ("failure_window_ms", self.failure_window_ms, SPAN_MS_MAX),
            ("quarantine_ms", self.quarantine_ms, SPAN_MS_MAX),
            ("lease_ms", self.lease_ms, 60_000),
            ("orphan_ms", self.orphan_ms, 600_000),
            ("election_max_ms", self.election_max_ms, 60_000),
            ("start_within_ms", self.start_within_ms, 600_000),
            ("stuck_grace_ms", self.stuck_grace_ms, 600_000),
            ("verdict_wait_ms", self.verdict_wait_ms, 600_000),
            ("uncertain_ms", self.uncertain_ms, SPAN_MS_MAX),
            ("burn_price", u64::from(self.burn_price), u64::from(BURN_PRICE_MAX)),
            ("overtake_ms", self.overtake_ms, 24 * 3_600_000),
            ("promise_ms", self.promise_ms, 24 * 3_600_000),
            ("admit_late_ms", self.admit_late_ms, 30 * 24 * 3_600_000),
            ("pizzas_per_order_max", u64::from(self.pizzas_per_order_max), 1_000),
            ("open_pizzas_max", u64::from(self.open_pizzas_max), 1_000_000),
            ("return_after_ms", self.return_after_ms, SPAN_MS_MAX),
            ("remakes_max", u64::from(self.remakes_max), 1_000),
            ("preheat_ms", self.preheat_ms, 24 * 3_600_000),
        ];
        let optional = [
            ("overdue_ms", self.overdue_ms),
            ("robot_cleaning_ms", self.robot_cleaning_ms),
            ("oven_cleaning_ms", self.oven_cleaning_ms),
        ];
        if let Some((name, value)) = optional.into_iter().find(|(_, value)| *value > OVERDUE_MS_MAX) {
            return Err(Violation::Setting { name: name.to_owned(), value, min: 0, max: OVERDUE_MS_MAX }.into());
        }
        if self.shelves.len() > 8 || self.shelves.values().any(|slots| !(1..=16).contains(slots)) {
            return Err(Violation::Shelves.into());
        }
        if !self.label_printer.is_empty() && !is_address(&self.label_printer) {
            return Err(Violation::Printer.into());
        }
        for (name, ovens) in [("one_door_ovens", &self.one_door_ovens), ("multi_door_ovens", &self.multi_door_ovens)] {
            if let value @ 1_001.. = ovens.len() as u64 {
                return Err(Violation::Setting { name: name.to_owned(), value, min: 0, max: 1_000 }.into());
            }
        }
        let kept = [
            ("archive_orders_max", self.archive_orders_max),
            ("food_safety_records_max", self.food_safety_records_max),
        ];
        for (name, value) in kept {
            if (1..KEPT_MIN).contains(&value) {
                return Err(Violation::RetentionSetting { name: name.to_owned(), value, min: KEPT_MIN }.into());
            }
        }
        for (name, value, max) in counts {
            if value == 0 || value > max {
                return Err(Violation::Setting { name: name.to_owned(), value, min: 1, max }.into());
            }
        }
        Ok(())
    }
}
