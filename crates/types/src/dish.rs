//! The parts of a recipe that describe the food: ingredients, allergens, sizes and options.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::ids::{AllergenId, IngredientId};

pub use crate::size::{RecipeSize, Times};

/// Amounts of ingredients. The site chooses a unit for each ingredient, such as grams or pieces.
pub type Amounts = BTreeMap<IngredientId, u64>;
pub type Allergens = BTreeSet<AllergenId>;
/// A JSON object that is passed to devices without being interpreted.
pub type FreeParams = serde_json::Map<String, serde_json::Value>;

/// Maximum amount of a single ingredient. The limit ensures that the total over all open pizzas fits in 64 bits.
pub const AMOUNT_MAX: u64 = 1_000_000_000;
/// Period for which ingredients are reserved in advance. Pizzas that are due after this period are expected to use stock from future
/// deliveries.
pub const RESERVE_AHEAD_MS: crate::Millis = 86_400_000;
/// Maximum number of hoppers per device. The limit is needed because every device report is stored in the log.
pub const HOPPERS_MAX: usize = 48;
/// Maximum size of a recipe's `params` as JSON. An instruction must fit in 4,096 bytes, including options and notes.
pub const PARAMS_BYTES_MAX: usize = 1_024;
/// Maximum nesting depth of `params`. This is well below the limit of any decoder.
const PARAMS_DEPTH_MAX: usize = 8;

/// The base price of a pizza, before surcharges for size and options. Brigade only displays prices; it does not process payments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Price {
    /// Amount in the currency's minor unit, such as cents.
    pub amount: u32,
    /// ISO 4217 code, such as `EUR`.
    #[schema(pattern = "^[A-Z]{3}$")]
    pub currency: String,
}

impl Price {
    /// Returns true if the currency has the form of an ISO 4217 code.
    pub fn is_valid(&self) -> bool {
        self.currency.len() == 3 && self.currency.bytes().all(|byte| byte.is_ascii_uppercase())
    }
}

/// Returns the number of decimal places of a currency's minor unit, according to ISO 4217. assets/page/words.js has the same table.
pub fn count_minor_digits(currency: &str) -> u32 {
    let exceptions = [
        (0, "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF"),
        (3, "BHD IQD JOD KWD LYD OMR TND"),
        (4, "CLF UYW"),
    ];
    exceptions
        .into_iter()
        .find(|(_, codes)| codes.split(' ').any(|code| code == currency))
        .map_or(2, |(digits, _)| digits)
}

/// A bake below this temperature has failed, unless its recipe states a range.
pub const BAKE_C_MIN: i32 = 120;
/// Highest temperature that a recipe may state, in degrees Celsius.
pub const BAKE_C_MAX: i32 = 1_000;

/// The oven temperatures at which a recipe may be baked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TemperatureRange {
    /// Lowest temperature, in degrees Celsius.
    #[schema(minimum = 0, maximum = 1_000)]
    pub min: i32,
    /// Highest temperature, in degrees Celsius. Default: 1,000.
    #[serde(default = "default_bake_c_max")]
    #[schema(minimum = 0, maximum = 1_000)]
    pub max: i32,
}

impl Default for TemperatureRange {
    fn default() -> Self {
        Self { min: BAKE_C_MIN, max: BAKE_C_MAX }
    }
}

fn default_bake_c_max() -> i32 {
    BAKE_C_MAX
}

/// Whether the line makes a dish.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DishKind {
    #[default]
    Pizza,
    /// A drink or another dish that staff add when they hand the order out. It has no times, and no device handles it.
    Side,
}

impl DishKind {
    pub fn is_pizza(&self) -> bool {
        *self == Self::Pizza
    }
}

/// Adds the fields that a side may omit to a recipe in JSON. Unless the side lists ingredients, it is counted under its own ID.
pub fn complete_side(id: &str, fields: &mut serde_json::Map<String, serde_json::Value>) {
    if fields.get("kind").is_none_or(|kind| kind != "side") {
        return;
    }
    let others = [("oven_program", json!("")), ("uses", json!({ id: 1 }))];
    for (name, value) in Times::NAMES.map(|name| (name, json!(0))).into_iter().chain(others) {
        fields.entry(name).or_insert(value);
    }
}

/// Applies `clean_line` to the names in a recipe, size or option in JSON.
pub fn clean_titles(fields: &mut serde_json::Map<String, serde_json::Value>) {
    for (name, value) in fields {
        match (name.as_str(), value) {
            ("title" | "category", serde_json::Value::String(text)) => *text = crate::text::clean_line(text),
            ("sizes" | "options", serde_json::Value::Object(choices)) => {
                choices.values_mut().filter_map(|choice| choice.as_object_mut()).for_each(clean_titles);
            }
            _ => {}
        }
    }
}

/// A topping or another choice that a recipe offers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RecipeOption {
    /// Display name.
    #[schema(max_length = 100)]
    pub title: String,
    /// Ingredients used by one portion of this option on a whole pizza.
    #[serde(default)]
    #[schema(value_type = BTreeMap<IngredientId, u64>)]
    pub uses: Amounts,
    /// Allergens that the option adds.
    #[serde(default)]
    #[schema(value_type = Vec<AllergenId>)]
    pub allergens: Allergens,
    /// Maximum number of portions. If 0, guests can remove the topping, but not add it. Default: 2.
    #[serde(default = "default_quantity_max")]
    #[schema(maximum = 10)]
    pub quantity_max: u8,
    /// Amount that each portion adds to the recipe's price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surcharge: Option<u32>,
}

fn default_quantity_max() -> u8 {
    2
}

/// Rejects parameters that would not fit in an instruction.
pub fn check_params(params: &FreeParams) -> Result<(), String> {
    let params = serde_json::Value::Object(params.clone());
    if params.to_string().len() > PARAMS_BYTES_MAX || measure_depth(&params) > PARAMS_DEPTH_MAX {
        return Err(format!("params is too large: use at most {PARAMS_BYTES_MAX} bytes and {PARAMS_DEPTH_MAX} levels"));
    }
    Ok(())
}

fn measure_depth(value: &serde_json::Value) -> usize {
    let fields = value.as_object().into_iter().flat_map(FreeParams::values);
    fields.chain(value.as_array().into_iter().flatten()).map(|inner| 1 + measure_depth(inner)).max().unwrap_or(0)
}
