//! Recipes. To update one, a client reads the whole recipe, modifies it and writes it back.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, Ref, RefOr, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

use brigade_protocol::Id;
use brigade_types::Millis;
use brigade_types::allergens::{AllergenDetails, Law};
use brigade_types::dish::{
    Allergens, Amounts, DishKind, FreeParams, Price, RecipeOption, RecipeSize, TemperatureRange, Times,
};
use brigade_types::ids::{AllergenId, IngredientId, OptionId};

use crate::menu::MenuFinding;

/// A recipe on the menu.
#[derive(Clone, Debug, Serialize)]
pub struct RecipeView {
    /// Recipe ID, as used in orders.
    pub id: String,
    /// Version of the recipe. It increases with each change.
    pub version: u32,
    /// The writable fields.
    #[serde(flatten)]
    pub body: RecipeBody,
    /// Likely mistakes in a recipe that was just saved.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<MenuFinding>,
}

/// A recipe to create or replace. Its ID is in the path. A pizza needs `oven_program` and all six times, each at least 1.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RecipeBody {
    /// Display name.
    #[schema(max_length = 200)]
    pub title: String,
    /// Time that a before-oven robot needs to prepare the pizza, including dough and toppings, in milliseconds.
    #[schema(value_type = u64, required = false, maximum = 14_400_000)]
    pub prep_ms: Millis,
    /// Time needed to put the pizza into the oven or take it out, in milliseconds.
    #[schema(value_type = u64, required = false, maximum = 14_400_000)]
    pub transfer_ms: Millis,
    /// Baking time, in milliseconds.
    #[schema(value_type = u64, required = false, maximum = 14_400_000)]
    pub bake_ms: Millis,
    /// How long a baked pizza may stay in the oven before it burns, in milliseconds.
    #[schema(value_type = u64, required = false, maximum = 14_400_000)]
    pub window_ms: Millis,
    /// How long a prepared pizza may wait before its dough is stale, in milliseconds.
    #[schema(value_type = u64, required = false, maximum = 14_400_000)]
    pub stale_ms: Millis,
    /// Time to slice and pack the pizza, in milliseconds.
    #[schema(value_type = u64, required = false, maximum = 14_400_000)]
    pub finish_ms: Millis,
    /// Name of the oven program.
    #[schema(max_length = 100, required = false)]
    pub oven_program: String,
    /// Steps after which a camera inspects the pizza. Default: none.
    #[serde(default)]
    pub gates: GatesBody,
    /// Allergens in the base pizza, excluding options. Each is a tag such as `gluten`.
    #[serde(default)]
    #[schema(value_type = Vec<AllergenId>, max_items = 48)]
    pub allergens: Allergens,
    /// Amount of each ingredient for one pizza, from 1 to 1,000,000,000. Choose one unit for each ingredient, such as grams.
    #[serde(default)]
    #[schema(value_type = BTreeMap<IngredientId, u64>)]
    pub uses: Amounts,
    /// Available sizes, keyed by ID (at most 48).
    #[serde(default)]
    pub sizes: BTreeMap<OptionId, RecipeSize>,
    /// Available options, keyed by ID (at most 48). List only options that all of the kitchen's robots support.
    #[serde(default)]
    pub options: BTreeMap<OptionId, RecipeOption>,
    /// An arbitrary JSON object, up to 1,024 bytes and 8 levels deep. Devices receive it as `recipe_params`.
    #[serde(default)]
    #[schema(value_type = Object)]
    pub params: FreeParams,
    /// Price shown on the menu.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<Price>,
    /// Oven temperatures at which the pizza may be baked. A bake outside this range has failed. Default: 120 °C or more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bake_temp_c: Option<TemperatureRange>,
    /// Default: `pizza`. A side that omits `uses` is counted under its own ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<DishKind>,
    /// Heading under which the menu lists the dish.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 60)]
    pub category: String,
    /// Maximum time from packing to hand-out, in milliseconds. After that, staff are asked to hand it out or remake it. Default: two hours.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u64>, minimum = 1, maximum = 86_400_000)]
    pub holding_ms: Option<Millis>,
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
    /// the law. Default: unchanged if `allergens` is, and otherwise the law's.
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
    pub remove_precautions: BTreeSet<String>,
}

/// Camera inspection settings for each step.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct GatesBody {
    /// Inspection after preparation.
    pub prep: GateBody,
    /// Inspection after baking.
    pub bake: GateBody,
    /// Inspection after packing.
    pub finish: GateBody,
}

/// Whether a camera inspects the pizza after a step.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum GateBody {
    /// No inspection.
    #[default]
    None,
    /// Optional inspection. If there is no result, work on the pizza continues, and the pizza is marked as unverified.
    Wanted,
    /// Required inspection. If the camera gives no result, a person must decide whether the pizza is good.
    Required,
}

/// The schema is written by hand. `RecipeBody` rejects unknown fields, so a derived schema would not allow `id` and `version`.
impl PartialSchema for RecipeView {
    fn schema() -> RefOr<Schema> {
        let RefOr::T(Schema::Object(mut body)) = RecipeBody::schema() else {
            unreachable!("a struct with named fields")
        };
        body.properties.retain(|name, _| name != "remove_precautions");
        let body = ObjectBuilder::from(body).additional_properties(None::<RefOr<Schema>>);
        let body = body.property("id", Id::schema()).required("id");
        let version = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0));
        let body = body
            .property("version", version.description(Some("Version of the recipe. It increases with each change.")))
            .required("version");
        let warnings = ArrayBuilder::new().items(Ref::from_schema_name(MenuFinding::name()));
        let body =
            body.property("warnings", warnings.description(Some("Likely mistakes in a recipe that was just saved.")));
        let body = Times::NAMES.into_iter().chain(["oven_program"]).fold(body, ObjectBuilder::required);
        body.description(Some("A recipe on the menu.")).into()
    }
}

impl ToSchema for RecipeView {
    fn name() -> Cow<'static, str> {
        Cow::Borrowed("RecipeView")
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        RecipeBody::schemas(schemas);
        schemas.push((MenuFinding::name().into_owned(), MenuFinding::schema()));
        MenuFinding::schemas(schemas);
    }
}
