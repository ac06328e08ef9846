//! Defines recipes and settings, which an operator or the backend can change at run time.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::dish::{Allergens, Amounts, FreeParams, Price, RecipeOption, RecipeSize, TemperatureRange};
use super::ids::{DeviceId, Millis, OptionId, RecipeId};
use super::is_zero;
use super::refusal::Refusal;
use super::rules::Rules;

/// Upper limit for each duration in a recipe: four hours, in milliseconds.
pub const SPAN_MS_MAX: Millis = 4 * 3_600_000;

/// Recipe for one kind of pizza. All times are in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recipe {
    /// Name, as used in orders.
    pub id: RecipeId,
    /// Version number. The kitchen increments it with each change.
    #[serde(default)]
    pub version: u32,
    /// Display name.
    pub title: String,
    /// Time that a before-oven robot needs to prepare the pizza, from the dough to the toppings.
    pub prep_ms: Millis,
    /// Time to put the pizza into the oven, or to take it out.
    pub transfer_ms: Millis,
    /// Time in the oven.
    pub bake_ms: Millis,
    /// How long a baked pizza may stay in the oven before it burns.
    pub window_ms: Millis,
    /// How long a prepared pizza may wait before its dough becomes stale.
    pub stale_ms: Millis,
    /// Time that an after-oven robot needs to slice and pack the pizza.
    pub finish_ms: Millis,
    /// Name of the oven program.
    pub oven_program: String,
    /// Camera inspections after each step.
    #[serde(default)]
    pub gates: Gates,
    /// Allergens in the pizza when no options are selected. This field and those below were added in rules version 6.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub allergens: Allergens,
    /// Ingredients of one pizza.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub uses: Amounts,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub sizes: BTreeMap<OptionId, RecipeSize>,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub options: BTreeMap<OptionId, RecipeOption>,
    /// Parameters for the devices' programs.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub params: FreeParams,
    /// Price for the menu. Since rules version 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<Price>,
    /// Oven temperatures at which the pizza may be baked. If None, any temperature from `dish::BAKE_C_MIN` is allowed. Since rules
    /// version 8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bake_temp_c: Option<TemperatureRange>,
    /// True if the recipe has been removed from the menu. A removed recipe is still stored, because open orders may need it and its version
    /// numbers must never be reused.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub is_removed: bool,
}

/// Camera inspections after each step. The pizza waits for the verdict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Gates {
    /// After preparation, before baking.
    #[serde(default)]
    pub prep: Gate,
    /// After baking, before slicing.
    #[serde(default)]
    pub bake: Gate,
    /// After packing.
    #[serde(default)]
    pub finish: Gate,
}

/// Whether a camera inspects a step, and what happens if there is no verdict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Gate {
    /// The step is not inspected.
    #[default]
    None,
    /// A camera inspects the step. Without a verdict, the pizza continues and is marked as unverified.
    Wanted,
    /// A camera inspects the step. Without a verdict, a manual inspection is required.
    Required,
}

impl Recipe {
    /// Rejects control characters and oversized `params`. `apply` does not call this method, because recipes in old Raft logs may contain
    /// control characters.
    pub fn check_texts(&self) -> Result<(), String> {
        crate::text::refuse_controls("title", &self.title)?;
        self.list_option_titles().try_for_each(|title| crate::text::refuse_controls("title", title))?;
        crate::dish::check_params(&self.params)?;
        crate::text::refuse_controls("oven_program", &self.oven_program)
    }

    /// Returns the same recipe with all times divided by `factor`.
    pub fn sped_up(&self, factor: u64) -> Self {
        let scale = |ms: Millis| (ms / factor.max(1)).max(1);
        Self {
            prep_ms: scale(self.prep_ms),
            transfer_ms: scale(self.transfer_ms),
            bake_ms: scale(self.bake_ms),
            window_ms: scale(self.window_ms),
            stale_ms: scale(self.stale_ms),
            finish_ms: scale(self.finish_ms),
            ..self.clone()
        }
    }

    /// Returns the time needed to make the pizza from start to finish, without any waiting time.
    pub fn work_ms(&self) -> Millis {
        self.prep_ms + 2 * self.transfer_ms + self.bake_ms + self.finish_ms
    }

    /// Rejects the recipe if one of its values is out of range.
    pub fn check(&self) -> Result<(), Refusal> {
        let spans = [
            ("prep_ms", self.prep_ms),
            ("transfer_ms", self.transfer_ms),
            ("bake_ms", self.bake_ms),
            ("window_ms", self.window_ms),
            ("stale_ms", self.stale_ms),
            ("finish_ms", self.finish_ms),
        ];
        for (name, span) in spans {
            if span == 0 || span > SPAN_MS_MAX {
                let what = format!("{name} of recipe {} is {span}: use 1 to {SPAN_MS_MAX} ms", self.id);
                return Err(Refusal::Invalid { what });
            }
        }
        if self.title.len() > 200 || self.oven_program.len() > 100 {
            let what =
                format!("title or oven_program of recipe {} is too long: use at most 200 and 100 bytes", self.id);
            return Err(Refusal::Invalid { what });
        }
        self.check_dish()
            .and_then(|()| self.check_temperatures())
            .map_err(|why| Refusal::Invalid { what: format!("recipe {} {why}", self.id) })
    }
}

/// Returns the menu for a new kitchen. The times come from a real kitchen, where it takes four to seven minutes to make a pizza in the
/// wood-fired style.
pub fn built_in_menu() -> Vec<Recipe> {
    let recipe = |id: &str, title: &str, prep_s: u64, bake_s: u64, finish_s: u64| Recipe {
        id: id.parse().expect("the built-in recipe IDs are valid"),
        version: 0,
        title: title.to_owned(),
        prep_ms: prep_s * 1_000,
        transfer_ms: 8_000,
        bake_ms: bake_s * 1_000,
        window_ms: 60_000,
        stale_ms: 900_000,
        finish_ms: finish_s * 1_000,
        oven_program: format!("{id}-320"),
        gates: Gates { prep: Gate::Wanted, bake: Gate::Wanted, finish: Gate::Wanted },
        allergens: Allergens::new(),
        uses: Amounts::new(),
        sizes: BTreeMap::new(),
        options: BTreeMap::new(),
        params: FreeParams::new(),
        price: None,
        bake_temp_c: None,
        is_removed: false,
    };
    vec![
        recipe("margherita", "Margherita", 45, 150, 30),
        recipe("marinara", "Marinara", 45, 150, 30),
        recipe("funghi", "Funghi", 60, 180, 35),
        recipe("diavola", "Diavola", 70, 200, 40),
        recipe("quattro-formaggi", "Quattro formaggi", 90, 240, 45),
    ]
}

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
    /// Robots are assumed to fail at their observed rate, and `burn_price` determines how much spare capacity to keep. Since rules version
    /// 6.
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
    /// Since rules version 6.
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
    /// Number of closed orders to keep. 0 keeps all. Since rules version 2.
    #[serde(skip_serializing_if = "is_zero")]
    pub archive_orders_max: u32,
    /// Number of food-safety records to keep. 0 keeps all. Since rules version 2.
    #[serde(skip_serializing_if = "is_zero")]
    pub food_safety_records_max: u32,
    /// An order that is overdue by more than this is not started until a person decides. 0 never asks. Since rules version 8.
    #[serde(skip_serializing_if = "is_default::<OVERDUE_MS>")]
    pub overdue_ms: Millis,
    /// An oven that is too cold for this long raises an incident. Since rules version 8.
    #[serde(skip_serializing_if = "is_default::<PREHEAT_MS>")]
    pub preheat_ms: Millis,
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
        }
    }
}

/// Minimum non-zero value for `archive_orders_max` and `food_safety_records_max`. It ensures that customers can still look up their recent
/// orders.
pub const KEPT_MIN: u32 = 100;

impl Settings {
    /// Returns the oldest rules version that supports these settings.
    pub fn since(&self) -> Rules {
        if (self.overdue_ms, self.preheat_ms) != (OVERDUE_MS, PREHEAT_MS) {
            return Rules::OVERDUE_ORDERS;
        }
        if self.n_minus_one == NMinusOne::Priced || self.burn_price != BURN_PRICE {
            return Rules::FUTURES;
        }
        let keeps_all = self.archive_orders_max == 0 && self.food_safety_records_max == 0;
        if keeps_all { Rules::FIRST } else { Rules::RETENTION }
    }

    /// Returns a copy of the settings that is valid under the given rules version. Unsupported settings are reset to their defaults for
    /// that version.
    pub fn under(&self, rules: Rules) -> Self {
        let mut settings = self.clone();
        if !rules.asks_about_overdue_orders() {
            (settings.overdue_ms, settings.preheat_ms) = (OVERDUE_MS, PREHEAT_MS);
        }
        if !rules.plans_with_futures() {
            settings.burn_price = BURN_PRICE;
            if self.n_minus_one == NMinusOne::Priced {
                settings.n_minus_one = NMinusOne::Strict;
            }
        }
        if !rules.limits_archive() {
            (settings.archive_orders_max, settings.food_safety_records_max) = (0, 0);
        }
        settings
    }

    /// Rejects the settings if one of their values is out of range.
    pub fn check(&self) -> Result<(), Refusal> {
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
        if self.overdue_ms > OVERDUE_MS_MAX {
            let what = format!("setting overdue_ms is {}: use 0 to {OVERDUE_MS_MAX}", self.overdue_ms);
            return Err(Refusal::Invalid { what });
        }
        if self.shelves.len() > 8 || self.shelves.values().any(|slots| !(1..=16).contains(slots)) {
            let what = "use at most 8 shelves, with 1 to 16 slots each".to_owned();
            return Err(Refusal::Invalid { what });
        }
        let kept = [
            ("archive_orders_max", self.archive_orders_max),
            ("food_safety_records_max", self.food_safety_records_max),
        ];
        for (name, value) in kept {
            if (1..KEPT_MIN).contains(&value) {
                let what = format!("setting {name} is {value}: use {KEPT_MIN} or more, or 0 to keep all");
                return Err(Refusal::Invalid { what });
            }
        }
        for (name, value, max) in counts {
            if value == 0 || value > max {
                return Err(Refusal::Invalid { what: format!("setting {name} is {value}: use 1 to {max}") });
            }
        }
        Ok(())
    }
}
