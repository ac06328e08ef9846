//! API representation of recipes and settings. To update a recipe or the settings, a client reads the whole object, modifies it and writes
//! it back.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::openapi::{ObjectBuilder, RefOr, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

use brigade_api::menu::MenuFinding;
use brigade_kitchen::dish::{
    Allergens, Amounts, DishKind, FreeParams, Price, RecipeOption, RecipeSize, TemperatureRange,
};
use brigade_kitchen::ids::{AllergenId, IngredientId, OptionId};
use brigade_kitchen::recipe::{Gates, NMinusOne, Settings};
use brigade_kitchen::{DeviceId, Gate, Millis, Recipe, RecipeId};
use brigade_protocol::Id;

use super::words::NMinusOneWord;

brigade_api::define_recipe_view!();

brigade_api::define_recipe_bodies!();

impl PartialSchema for RecipeView {
    fn schema() -> RefOr<Schema> {
        brigade_api::kitchen::recipe::RecipeView::schema()
    }
}

impl ToSchema for RecipeView {
    fn name() -> Cow<'static, str> {
        Cow::Borrowed("RecipeView")
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        brigade_api::kitchen::recipe::RecipeView::schemas(schemas);
    }
}

impl RecipeView {
    pub fn of(recipe: &Recipe) -> Self {
        Self { id: recipe.id.to_string(), version: recipe.version, body: RecipeBody::of(recipe), warnings: Vec::new() }
    }
}

impl RecipeBody {
    /// Returns the writable fields of a recipe.
    pub fn of(recipe: &Recipe) -> Self {
        let gates = recipe.gates;
        Self {
            title: recipe.title.clone(),
            prep_ms: recipe.prep_ms,
            transfer_ms: recipe.transfer_ms,
            bake_ms: recipe.bake_ms,
            window_ms: recipe.window_ms,
            stale_ms: recipe.stale_ms,
            finish_ms: recipe.finish_ms,
            oven_program: recipe.oven_program.clone(),
            allergens: recipe.allergens.clone(),
            uses: recipe.uses.clone(),
            sizes: recipe.sizes.clone(),
            options: recipe.options.clone(),
            params: recipe.params.clone(),
            price: recipe.price.clone(),
            bake_temp_c: recipe.bake_temp_c,
            kind: Some(recipe.kind).filter(|kind| !kind.is_pizza()),
            category: recipe.category.clone(),
            holding_ms: recipe.holding_ms,
            gates: GatesBody { prep: gates.prep.into(), bake: gates.bake.into(), finish: gates.finish.into() },
        }
    }

    /// Converts the body into a recipe with this ID.
    pub fn named(self, id: RecipeId) -> Recipe {
        let gates = self.gates;
        Recipe {
            id,
            version: 0,
            title: self.title,
            prep_ms: self.prep_ms,
            transfer_ms: self.transfer_ms,
            bake_ms: self.bake_ms,
            window_ms: self.window_ms,
            stale_ms: self.stale_ms,
            finish_ms: self.finish_ms,
            oven_program: self.oven_program,
            allergens: self.allergens,
            uses: self.uses,
            sizes: self.sizes,
            options: self.options,
            params: self.params,
            price: self.price,
            bake_temp_c: self.bake_temp_c,
            kind: self.kind.unwrap_or_default(),
            category: self.category,
            holding_ms: self.holding_ms,
            is_removed: false,
            gates: Gates { prep: gates.prep.into(), bake: gates.bake.into(), finish: gates.finish.into() },
        }
    }
}

impl From<Gate> for GateBody {
    fn from(gate: Gate) -> Self {
        match gate {
            Gate::None => Self::None,
            Gate::Wanted => Self::Wanted,
            Gate::Required => Self::Required,
        }
    }
}

impl From<GateBody> for Gate {
    fn from(gate: GateBody) -> Self {
        match gate {
            GateBody::None => Self::None,
            GateBody::Wanted => Self::Wanted,
            GateBody::Required => Self::Required,
        }
    }
}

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
        /// The kitchen's settings. An update must include every setting except `burn_price`, `overdue_ms`, `preheat_ms` and the
        /// cleaning times, which are optional.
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
                Self { $($name: body.$name,)* }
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
    /// Number of closed orders to keep: at least 100, or 0 to keep all. Non-zero values require rules version 2.
    archive_orders_max: u32,
    /// Number of food-safety records to keep: at least 100, or 0 to keep all. Non-zero values require rules version 2.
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
    /// rate. `priced` requires rules version 6.
    #[schema(value_type = NMinusOneWord)]
    n_minus_one: NMinusOne,
    /// Cost of one burnt pizza, measured in pizzas of lost output. The kitchen gives up at most this much output to avoid burning one
    /// pizza. The `shelf` and `strict` policies always use the maximum value. Non-default values require rules version 6.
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
    /// its default of two hours. Other values require rules version 8.
    #[serde(default = "get_default_overdue_ms", skip_serializing_if = "is_default_overdue_ms")]
    #[schema(value_type = u64, maximum = 2_592_000_000_u64)]
    overdue_ms: Millis,
    /// How long an oven may stay too cold before an incident is raised, in milliseconds. Omitted while it has its default of 45 minutes.
    /// Other values require rules version 8.
    #[serde(default = "get_default_preheat_ms", skip_serializing_if = "is_default_preheat_ms")]
    #[schema(value_type = u64, minimum = 1, maximum = 86_400_000)]
    preheat_ms: Millis,
    /// Time in use after which a robot must be cleaned, in milliseconds. Omitted while it is 0, which never asks. Requires rules version 8.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[schema(value_type = u64, maximum = 2_592_000_000_u64)]
    robot_cleaning_ms: Millis,
    /// Like `robot_cleaning_ms`, for ovens.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[schema(value_type = u64, maximum = 2_592_000_000_u64)]
    oven_cleaning_ms: Millis,
}
