//! A kitchen's settings in the APIs. The kitchen takes all of them at once, and the main backend changes some of them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use utoipa::openapi::{ObjectBuilder, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

use brigade_api::kitchen::words::NMinusOneWord;
use brigade_kitchen::recipe::{NMinusOne, Settings};
use brigade_kitchen::{DeviceId, Millis};
use brigade_protocol::Id;

/// Returns the schema of the setting `shelves`, which maps device IDs to numbers of slots.
fn shelves() -> Schema {
    let slots = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(1)).maximum(Some(16));
    let shelves = ObjectBuilder::new().property_names(Some(Id::schema())).additional_properties(Some(slots));
    let what = "Number of slots on each shelf. After-oven robots can put pizzas on these shelves. At most 8 shelves.";
    shelves.max_properties(Some(8)).description(Some(what)).into()
}

fn get_default_burn_price() -> u32 {
    brigade_kitchen::recipe::BURN_PRICE
}

fn get_default_overdue_ms() -> Millis {
    brigade_kitchen::recipe::OVERDUE_MS
}

fn get_default_preheat_ms() -> Millis {
    brigade_kitchen::recipe::PREHEAT_MS
}

// Clients of earlier releases may reject unknown settings, so the newer settings appear only once they have been changed.
fn is_default_overdue_ms(ms: &Millis) -> bool {
    *ms == get_default_overdue_ms()
}

fn is_default_preheat_ms(ms: &Millis) -> bool {
    *ms == get_default_preheat_ms()
}

fn is_zero(ms: &Millis) -> bool {
    *ms == 0
}

macro_rules! settings {
    ($($(#[$about:meta])* $name:ident: $type:ty,)*) => {
        /// The kitchen's settings. An update must include every setting except `burn_price`, `overdue_ms`, `preheat_ms`,
        /// the two lists of ovens, the two about the guard, `label_printer` and the cleaning times, which are optional.
        #[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        #[schema(as = SettingsBody)]
        #[non_exhaustive]
        pub struct AllSettings {
            $($(#[$about])* pub $name: $type,)*
            /// Ovens that admit one arm at a time, even if they are conveyors, or in `multi_door_ovens`. Omitted while the list is empty.
            /// An update without this setting keeps the list, so send `[]` to clear it.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Vec<Id>, max_items = 1_000, required = false)]
            pub one_door_ovens: Option<BTreeSet<DeviceId>>,
            /// Ovens in which each slot has its own door, so that several arms may work there at once. It is omitted and kept like
            /// `one_door_ovens`. Requires rules version 12.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Vec<Id>, max_items = 1_000, required = false)]
            pub multi_door_ovens: Option<BTreeSet<DeviceId>>,
            /// True if a fence keeps people out. Arms then need no all-clear, and staff must claim an incident before they reach in. Omitted
            /// while false. An update without this setting keeps it.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(value_type = bool, required = false)]
            pub guarded_cell: Option<bool>,
            /// True once the owner has said whether the cell is guarded, which ends that step of the checklist. It is omitted and kept like
            /// `guarded_cell`. Requires rules version 12.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(value_type = bool, required = false)]
            pub guard_declared: Option<bool>,
            /// Host of a ZPL printer that prints each packed pizza's label, with an optional port. Omitted while there is none. An update
            /// without this setting keeps it, so send an empty text to remove it.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(value_type = String, max_length = 259, required = false)]
            pub label_printer: Option<String>,
        }

        impl From<&Settings> for AllSettings {
            fn from(settings: &Settings) -> Self {
                let one_door_ovens = Some(settings.one_door_ovens.clone()).filter(|ovens| !ovens.is_empty());
                let multi_door_ovens = Some(settings.multi_door_ovens.clone()).filter(|ovens| !ovens.is_empty());
                let guarded_cell = settings.guarded_cell.then_some(true);
                let guard_declared = settings.guard_declared.then_some(true);
                let label_printer = Some(settings.label_printer.clone()).filter(|host| !host.is_empty());
                Self { $($name: settings.$name.clone(),)* one_door_ovens, multi_door_ovens, label_printer, guarded_cell, guard_declared }
            }
        }

        impl AllSettings {
            /// Returns the settings that replace `current`. A client that does not know `one_door_ovens` must not open an oven to two arms.
            pub fn replace(self, current: &Settings) -> Settings {
                let one_door_ovens = self.one_door_ovens.unwrap_or_else(|| current.one_door_ovens.clone());
                let multi_door_ovens = self.multi_door_ovens.unwrap_or_else(|| current.multi_door_ovens.clone());
                let guarded_cell = self.guarded_cell.unwrap_or(current.guarded_cell);
                let guard_declared = self.guard_declared.unwrap_or(current.guard_declared);
                let label_printer = self.label_printer.unwrap_or_else(|| current.label_printer.clone());
                Settings { $($name: self.$name,)* one_door_ovens, multi_door_ovens, label_printer, guarded_cell, guard_declared }
            }
        }

        /// The settings of release 0.4.0. Programs build this type, so later settings are only in `AllSettings`.
        #[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        pub struct SettingsBody { $($(#[$about])* pub $name: $type,)* }

        impl From<&Settings> for SettingsBody {
            fn from(settings: &Settings) -> Self {
                Self { $($name: settings.$name.clone(),)* }
            }
        }

        impl From<SettingsBody> for Settings {
            fn from(body: SettingsBody) -> Self {
                Self { $($name: body.$name,)* ..Self::default() }
            }
        }
    };
}

settings! {
    /// Whether new devices join the kitchen automatically. Otherwise an operator must adopt them.
    adopt_at_once: bool,
    /// Failure threshold. A device that fails this many times within `failure_window_ms` is quarantined and reported to the main backend.
    #[schema(minimum = 1, maximum = 1_000)]
    failures_max: u32,
    /// Time window for `failures_max`, in milliseconds.
    #[schema(value_type = u64, minimum = 1, maximum = 14_400_000)]
    failure_window_ms: Millis,
    /// Length of a device's first quarantine, in milliseconds. The length doubles with each further quarantine, up to 32 times the initial
    /// value.
    #[schema(value_type = u64, minimum = 1, maximum = 14_400_000)]
    quarantine_ms: Millis,
    /// How long a kitchen that is out of order waits before it returns unstarted orders to the backend, in milliseconds.
    #[schema(value_type = u64, minimum = 1, maximum = 14_400_000)]
    return_after_ms: Millis,
    /// Number of closed orders to keep: at least 100, or 0 to keep all.
    archive_orders_max: u32,
    /// Number of food-safety records to keep: at least 100, or 0 to keep all.
    food_safety_records_max: u32,
    /// Length of a start lease, in milliseconds. Without a valid lease, devices start no new tasks.
    #[schema(value_type = u64, minimum = 1, maximum = 60_000)]
    lease_ms: Millis,
    /// Grace period after a device's last start lease expires, in milliseconds. If an accepted task was waiting for a condition, the device
    /// may still start it during this period.
    #[schema(value_type = u64, minimum = 1, maximum = 600_000)]
    orphan_ms: Millis,
    /// Maximum Raft election timeout used by the replicas, in milliseconds.
    #[schema(value_type = u64, minimum = 1, maximum = 60_000)]
    election_max_ms: Millis,
    /// Time within which a device must start executing an instruction, in milliseconds. After that, the instruction expires.
    #[schema(value_type = u64, minimum = 1, maximum = 600_000)]
    start_within_ms: Millis,
    /// Grace period after a task's time limit, in milliseconds. A device is considered stuck if it has not reported the end of the task
    /// when this period expires.
    #[schema(value_type = u64, minimum = 1, maximum = 600_000)]
    stuck_grace_ms: Millis,
    /// Maximum time that a pizza waits for a camera's inspection result, in milliseconds.
    #[schema(value_type = u64, minimum = 1, maximum = 600_000)]
    verdict_wait_ms: Millis,
    /// How long staff have to find a missing pizza before it is remade, in milliseconds.
    #[schema(value_type = u64, minimum = 1, maximum = 14_400_000)]
    uncertain_ms: Millis,
    /// How much spare capacity to reserve in case an after-oven robot fails. `off` reserves none. `shelf` reserves enough to take all
    /// pizzas out of the ovens in time, putting them on a shelf if necessary. `strict` reserves enough to pack them as well. `priced`
    /// weighs the cost of burnt pizzas (`burn_price`) against the output that is lost by reserving capacity, based on the observed failure
    /// rate.
    #[schema(value_type = NMinusOneWord)]
    n_minus_one: NMinusOne,
    /// Cost of one burnt pizza, measured in pizzas of lost output. The kitchen gives up at most this much output to avoid burning one
    /// pizza. The `shelf` and `strict` policies always use the maximum value.
    #[serde(default = "get_default_burn_price")]
    #[schema(minimum = 1, maximum = 1_000)]
    burn_price: u32,
    /// Shelves where after-oven robots can put pizzas, with the number of slots on each (1 to 16). There can be at most 8 shelves.
    #[schema(schema_with = shelves)]
    shelves: BTreeMap<DeviceId, u8>,
    /// Reordering window, in milliseconds. A pizza may overtake a more urgent one of the same priority if their due times differ by no more
    /// than this.
    #[schema(value_type = u64, minimum = 1, maximum = 86_400_000)]
    overtake_ms: Millis,
    /// Default time from placing an order to its promised completion, in milliseconds.
    #[schema(value_type = u64, minimum = 1, maximum = 86_400_000)]
    promise_ms: Millis,
    /// Maximum acceptable lateness, in milliseconds. New orders are refused if they are expected to miss their promised
    /// time by more than this.
    #[schema(value_type = u64, minimum = 1, maximum = 2_592_000_000_u64)]
    admit_late_ms: Millis,
    /// Maximum number of pizzas in one order.
    #[schema(minimum = 1, maximum = 1_000)]
    pizzas_per_order_max: u32,
    /// Maximum number of open pizzas in the kitchen.
    #[schema(minimum = 1, maximum = 1_000_000)]
    open_pizzas_max: u32,
    /// Maximum number of times an item is remade before an operator must decide whether to continue.
    #[schema(minimum = 1, maximum = 1_000)]
    remakes_max: u16,
    /// How late an order may be before staff must confirm that it is still wanted, in milliseconds. 0 never asks. Omitted while it has
    /// its default of two hours.
    #[serde(default = "get_default_overdue_ms", skip_serializing_if = "is_default_overdue_ms")]
    #[schema(value_type = u64, maximum = 2_592_000_000_u64)]
    overdue_ms: Millis,
    /// How long an oven may stay too cold before an incident is raised, in milliseconds. Omitted while it has its default of 45 minutes.
    #[serde(default = "get_default_preheat_ms", skip_serializing_if = "is_default_preheat_ms")]
    #[schema(value_type = u64, minimum = 1, maximum = 86_400_000)]
    preheat_ms: Millis,
    /// Time in use after which a robot must be cleaned, in milliseconds. Omitted while it is 0, which never asks.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[schema(value_type = u64, maximum = 2_592_000_000_u64)]
    robot_cleaning_ms: Millis,
    /// Like `robot_cleaning_ms`, for ovens.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[schema(value_type = u64, maximum = 2_592_000_000_u64)]
    oven_cleaning_ms: Millis,
}
