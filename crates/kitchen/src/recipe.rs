//! Defines recipes, which an operator or the backend can change at run time.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::allergens::{AllergenDetails, Law};
use super::dish::{Allergens, Amounts, DishKind, FreeParams, Price, RecipeOption, RecipeSize, TemperatureRange, Times};
use super::ids::{Millis, OptionId, RecipeId};
use super::is_zero;
use super::refusal::Refusal;
use crate::menu::Precaution;
use crate::message::{Denial, Violation};

pub use super::settings::{
    BURN_PRICE, BURN_PRICE_MAX, KEPT_MIN, NMinusOne, OVERDUE_MS, OVERDUE_MS_MAX, PREHEAT_MS, Settings,
};

/// Upper limit for each duration in a recipe: four hours, in milliseconds.
pub const SPAN_MS_MAX: Millis = 4 * 3_600_000;

/// The holding limit of a pizza whose recipe states none: two hours.
pub const HOLDING_MS: Millis = 2 * 3_600_000;

/// Upper limit for `holding_ms`: one day.
pub const HOLDING_MS_MAX: Millis = 24 * 3_600_000;

/// Recipe for one kind of pizza, or for a side. All times are in milliseconds, and those of a side are ignored.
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
    /// Price for the menu.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<Price>,
    /// Oven temperatures at which the pizza may be baked. If None, any temperature from `dish::BAKE_C_MIN` is allowed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bake_temp_c: Option<TemperatureRange>,
    /// This field and the next two were added in rules version 8.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub kind: DishKind,
    /// Heading under which the menu lists the dish.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub category: String,
    /// Maximum time between packing and hand-out. If None, `HOLDING_MS` applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub holding_ms: Option<Millis>,
    /// True if the recipe has been removed from the menu. A removed recipe is still stored, because open orders may need it and its version
    /// numbers must never be reused.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub is_removed: bool,
    /// True until a person has confirmed imported allergens. This field and the next two were added in rules version 10.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub allergens_unconfirmed: bool,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub allergen_details: AllergenDetails,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub option_allergen_details: BTreeMap<OptionId, AllergenDetails>,
    /// The allergens that the plain dish is stated to be free of. If None, `allergens` is a written list, which covers the law's allergens
    /// unless it is empty. This field and the next two were added in rules version 11.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub free_of: Option<Allergens>,
    /// The same for each option.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub option_free_of: BTreeMap<OptionId, Allergens>,
    /// None until the owner has said. Lists then cover all 14 allergens, as in earlier releases.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub allergen_law: Option<Law>,
    /// The precautions of the present recipe that this one may lack. It belongs to a request, and is never stored. Since rules version 12.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub remove_precautions: BTreeSet<Precaution>,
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
        crate::text::refuse_controls("category", &self.category)?;
        self.check_allergen_kinds()?;
        crate::dish::check_params(&self.params)?;
        crate::text::refuse_controls("oven_program", &self.oven_program)
    }

    /// Returns the same recipe with all times divided by `factor`.
    pub fn sped_up(&self, factor: u64) -> Self {
        let scale = |ms: Millis| (ms / factor.max(1)).max(ms.min(1));
        let mut recipe = self.with_times(Times(self.list_times().map(|ms| Some(scale(ms)))));
        recipe.sizes.values_mut().for_each(|size| size.times.0 = size.times.0.map(|ms| ms.map(scale)));
        Self { holding_ms: self.holding_ms.map(scale), ..recipe }
    }

    /// Returns the times in the order of `Times::NAMES`.
    pub fn list_times(&self) -> [Millis; 6] {
        [self.prep_ms, self.transfer_ms, self.bake_ms, self.window_ms, self.stale_ms, self.finish_ms]
    }

    /// Returns the same recipe with some of its times replaced.
    pub fn with_times(&self, times: Times) -> Self {
        let own = self.list_times();
        let [prep_ms, transfer_ms, bake_ms, window_ms, stale_ms, finish_ms] =
            std::array::from_fn(|n| times.0[n].unwrap_or(own[n]));
        Self { prep_ms, transfer_ms, bake_ms, window_ms, stale_ms, finish_ms, ..self.clone() }
    }

    /// Returns, for each size with its own times, a recipe with those times. These recipes list no ingredients, sizes or options.
    pub(crate) fn list_timed_sizes(&self) -> BTreeMap<OptionId, Self> {
        let mut timed = self.sizes.iter().filter(|(_, size)| self.kind.is_pizza() && !size.times.is_empty()).peekable();
        if timed.peek().is_none() {
            return BTreeMap::new();
        }
        let bare = Self { uses: Amounts::new(), sizes: BTreeMap::new(), options: BTreeMap::new(), ..self.clone() };
        timed.map(|(id, size)| (id.clone(), bare.with_times(size.times))).collect()
    }

    /// Returns the time needed to make the pizza from start to finish, without any waiting time.
    pub fn work_ms(&self) -> Millis {
        self.prep_ms + 2 * self.transfer_ms + self.bake_ms + self.finish_ms
    }

    /// Rejects the recipe if one of its values is out of range.
    pub fn check(&self) -> Result<(), Refusal> {
        Ok(self.validate()?)
    }

    pub(crate) fn validate(&self) -> Result<(), Denial> {
        let check = |field: &dyn Fn() -> String, ms: Millis, min: Millis, max: Millis| match (min..=max).contains(&ms) {
            true => Ok(()),
            false => Err(Violation::RecipeTime { recipe: self.id.clone(), field: field(), ms, max }),
        };
        for (name, ms) in Times::NAMES.into_iter().zip(self.list_times()) {
            check(&|| name.to_owned(), ms, self.kind.is_pizza().into(), SPAN_MS_MAX)?;
        }
        for (id, size) in &self.sizes {
            for (name, ms) in Times::NAMES.into_iter().zip(size.times.0) {
                check(&|| format!("sizes.{id}.{name}"), ms.unwrap_or(1), 1, SPAN_MS_MAX)?;
            }
        }
        check(&|| "holding_ms".to_owned(), self.holding_ms.unwrap_or(1), 1, HOLDING_MS_MAX)?;
        if self.title.len() > 200 || self.oven_program.len() > 100 {
            return Err(Violation::LongRecipeText { recipe: self.id.clone() }.into());
        }
        self.check_dish()
            .and_then(|()| self.check_temperatures())
            .map_err(|flaw| Violation::Recipe { recipe: self.id.clone(), flaw }.into())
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
        kind: DishKind::Pizza,
        category: String::new(),
        holding_ms: None,
        is_removed: false,
        allergens_unconfirmed: false,
        allergen_details: Default::default(),
        option_allergen_details: Default::default(),
        free_of: None,
        option_free_of: Default::default(),
        allergen_law: None,
        remove_precautions: Default::default(),
    };
    vec![
        recipe("margherita", "Margherita", 45, 150, 30),
        recipe("marinara", "Marinara", 45, 150, 30),
        recipe("funghi", "Funghi", 60, 180, 35),
        recipe("diavola", "Diavola", 70, 200, 40),
        recipe("quattro-formaggi", "Quattro formaggi", 90, 240, 45),
    ]
}
