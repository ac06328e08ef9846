//! API representation of recipes. To update a recipe, a client reads the whole object, modifies it and writes it back.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use brigade_api::menu::MenuFinding;
use brigade_kitchen::allergens::{AllergenDetails, Law};
use brigade_kitchen::dish::{
    Allergens, Amounts, DishKind, FreeParams, Price, RecipeOption, RecipeSize, TemperatureRange,
};
use brigade_kitchen::ids::{AllergenId, IngredientId, OptionId};
use brigade_kitchen::menu::Precaution;
use brigade_kitchen::recipe::Gates;
use brigade_kitchen::{Gate, Millis, Recipe, RecipeId};
pub use brigade_menu::{AllSettings, SettingsBody};

brigade_api::define_recipe_view!();

brigade_api::define_recipe_bodies! {
    /// True if no person has confirmed the allergens, so that they may be wrong. Send false to confirm them. Default: unchanged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allergens_unconfirmed: Option<bool>,
    /// The kinds of the allergens, and those that the dish only may contain.
    #[serde(default, skip_serializing_if = "AllergenDetails::is_empty")]
    pub allergen_details: AllergenDetails,
    /// The same details for the options, keyed by ID.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub option_allergen_details: BTreeMap<OptionId, AllergenDetails>,
    /// The allergens that the plain dish is free of. Any other that it does not list is unknown. If null, a list that is not empty covers
    /// the law. Default: unchanged if `allergens` is, and otherwise the law's. This field and the next two require rules version 11.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<AllergenId>>)]
    pub free_of: Option<Option<Allergens>>,
    /// The same for the options, keyed by ID.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<OptionId, Option<Vec<AllergenId>>>)]
    pub option_free_of: BTreeMap<OptionId, Option<Allergens>>,
    /// The law whose allergens a list covers. Default: the menu's. If the menu has none, a list covers all 14.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(inline)]
    pub allergen_law: Option<Law>,
    /// The precautions that the recipe may lose: `allergens/TAG`, `options/ID/allergens/TAG`, `holding_ms` or `bake_temp_c`. It keeps any
    /// other, and staff are asked about that.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    #[schema(value_type = Vec<String>, required = false)]
    pub remove_precautions: BTreeSet<Precaution>,
}

impl PartialSchema for RecipeView {
    fn schema() -> RefOr<Schema> {
        let mut schema = brigade_api::kitchen::recipe::RecipeView::schema();
        if let (RefOr::T(Schema::Object(view)), RefOr::T(Schema::Object(body))) = (&mut schema, RecipeBody::schema()) {
            view.properties.extend(body.properties.into_iter().filter(|(name, _)| name != "remove_precautions"));
        }
        schema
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
        // The null keeps a copy of this recipe from stating "none" with its empty list.
        let show_free_of = |own: Option<&Allergens>, is_empty: bool| (own.is_some() || is_empty).then(|| own.cloned());
        let show_topping = |(id, option): (&OptionId, &RecipeOption)| {
            Some((id.clone(), show_free_of(recipe.option_free_of.get(id), option.allergens.is_empty())?))
        };
        Self {
            title: recipe.title.clone(),
            prep_ms: recipe.prep_ms,
            transfer_ms: recipe.transfer_ms,
            bake_ms: recipe.bake_ms,
            window_ms: recipe.window_ms,
            stale_ms: recipe.stale_ms,
            finish_ms: recipe.finish_ms,
            oven_program: recipe.oven_program.clone(),
            allergens: recipe.state_allergens().allergens,
            uses: recipe.uses.clone(),
            sizes: recipe.sizes.clone(),
            options: recipe.options.clone(),
            params: recipe.params.clone(),
            price: recipe.price.clone(),
            bake_temp_c: recipe.bake_temp_c,
            kind: Some(recipe.kind).filter(|kind| !kind.is_pizza()),
            category: recipe.category.clone(),
            holding_ms: recipe.holding_ms,
            allergens_unconfirmed: recipe.state_allergens().is_unconfirmed.then_some(true),
            allergen_details: recipe.allergen_details.clone(),
            option_allergen_details: recipe.option_allergen_details.clone(),
            free_of: show_free_of(recipe.free_of.as_ref(), recipe.allergens.is_empty() && !recipe.kind.is_pizza()),
            option_free_of: recipe.options.iter().filter_map(show_topping).collect(),
            allergen_law: recipe.allergen_law,
            remove_precautions: BTreeSet::new(),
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
            allergens_unconfirmed: self.allergens_unconfirmed.unwrap_or(false),
            allergen_details: self.allergen_details,
            option_allergen_details: self.option_allergen_details,
            free_of: self.free_of.flatten(),
            option_free_of: self.option_free_of.into_iter().filter_map(|(id, own)| Some((id, own?))).collect(),
            allergen_law: self.allergen_law,
            remove_precautions: self.remove_precautions,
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
