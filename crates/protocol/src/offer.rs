//! A recipe as shops see it. Kitchens report offers to the backend, and both publish them at `/v1/menu`.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::dish::{AMOUNT_MAX, Allergens, Amounts, DishKind, Price, RecipeOption, RecipeSize};
use brigade_types::ids::{AllergenId, IngredientId, OptionId};
use brigade_types::portions::Portions;

use crate::Id;

/// A recipe with its choices and its availability.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Offer {
    /// Display name.
    pub title: String,
    /// `side` for a dish that no device makes. Omitted for a pizza.
    #[serde(skip_serializing_if = "DishKind::is_pizza")]
    #[schema(value_type = Option<DishKind>, default = json!(null))]
    pub kind: DishKind,
    /// Heading under which the menu lists the dish. Omitted if there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub category: String,
    /// Base price, excluding surcharges for size and options. Omitted if the recipe has no price.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price: Option<Price>,
    /// Declared allergens of the base pizza, before any options are added. An empty list does not mean that the pizza is allergen-free.
    #[schema(value_type = Vec<AllergenId>)]
    pub allergens: Allergens,
    /// Present if the recipe can't be ordered now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sold_out: Option<SoldOut>,
    /// Number of pizzas that can be made from the remaining ingredients, assuming that no options are added. Omitted if there is no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left: Option<u64>,
    /// Sizes by ID.
    pub sizes: BTreeMap<OptionId, OptionOffer>,
    /// Options by ID.
    pub options: BTreeMap<OptionId, OptionOffer>,
}

/// A size or an option.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct OptionOffer {
    /// Display name.
    pub title: String,
    /// Extra charge for this size, or for each portion of this option. In a menu, it is negative for a size that costs less.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<i64>)]
    pub surcharge: Option<u32>,
    /// Replaces a negative surcharge in a kitchen's report, because earlier backends reject one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub discount: Option<u32>,
    /// Allergens that this size or option adds.
    #[schema(value_type = Vec<AllergenId>)]
    pub allergens: Allergens,
    /// Maximum number of portions.
    pub quantity_max: u8,
    /// Present if this size or option is currently unavailable for the recipe.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sold_out: Option<SoldOut>,
}

/// The reason why something is sold out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SoldOut {
    /// Type of the unavailable item: `recipe`, `option` or `ingredient`.
    pub kind: String,
    /// ID of the unavailable item.
    pub id: String,
    /// True if a person marked the item as sold out; false if its stock has run out, or no oven can bake it.
    pub marked: bool,
    /// Time at which the sold-out mark expires (RFC 3339, UTC), if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
    /// Present if no oven can bake the recipe. The text says why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_oven: Option<String>,
}

/// The ingredients that a kitchen counts. With them, the backend can tell whether several orders fit into the same stock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ReportedStock)]
pub struct Stock {
    /// Amount of each ingredient that no accepted order has reserved.
    #[schema(value_type = BTreeMap<IngredientId, u64>)]
    pub free: Amounts,
    /// The backend's orders whose ingredients are already deducted from `free`.
    #[schema(value_type = Vec<Id>)]
    pub counted: BTreeSet<Id>,
    /// The amounts that each recipe takes. Recipes that use no counted ingredient are omitted.
    pub recipes: BTreeMap<Id, Consumption>,
}

/// The amounts of counted ingredients that a recipe takes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Consumption {
    #[schema(value_type = BTreeMap<IngredientId, u64>)]
    pub uses: Amounts,
    pub sizes: BTreeMap<OptionId, RecipeSize>,
    pub options: BTreeMap<OptionId, RecipeOption>,
}

impl Stock {
    /// Returns the amounts of counted ingredients that an item takes.
    pub fn sum_ingredients(&self, item: &Item) -> Amounts {
        let sum = |Consumption { uses, sizes, options }: &Consumption| {
            Portions { uses, sizes, options }.sum_ingredients(item)
        };
        self.recipes.get(&Id::from(&item.recipe)).map(sum).unwrap_or_default()
    }

    /// Returns true if all amounts are in the ranges that a recipe allows, so that sums of them can't overflow.
    pub fn is_within_limits(&self) -> bool {
        self.recipes.values().all(|Consumption { uses, sizes, options }| {
            let lists = sizes.values().map(|size| &size.uses).chain(options.values().map(|option| &option.uses));
            let mut amounts = lists.chain([uses]).flat_map(Amounts::values);
            amounts.all(|amount| *amount <= AMOUNT_MAX) && sizes.values().all(|size| size.uses_pct <= 1_000)
        })
    }
}
