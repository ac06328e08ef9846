//! API representation of recipes. To update a recipe, a client reads the whole object, modifies it and writes it back.

use std::collections::BTreeSet;

use brigade_api::FieldError;
pub use brigade_api::kitchen::recipe::{GateBody, GatesBody, RecipeBody, RecipeView};
use brigade_kitchen::dish::{Allergens, RecipeOption};
use brigade_kitchen::ids::OptionId;
use brigade_kitchen::recipe::Gates;
use brigade_kitchen::{Gate, Recipe, RecipeId};
pub use brigade_menu::{AllSettings, SettingsBody};

pub fn describe_recipe(recipe: &Recipe) -> RecipeView {
    RecipeView {
        id: recipe.id.to_string(),
        version: recipe.version,
        body: build_recipe_body(recipe),
        warnings: Vec::new(),
    }
}

/// Returns the writable fields of a recipe.
pub fn build_recipe_body(recipe: &Recipe) -> RecipeBody {
    let gates = recipe.gates;
    // The null keeps a copy of this recipe from stating "none" with its empty list.
    let show_free_of = |own: Option<&Allergens>, is_empty: bool| (own.is_some() || is_empty).then(|| own.cloned());
    let show_topping = |(id, option): (&OptionId, &RecipeOption)| {
        Some((id.clone(), show_free_of(recipe.option_free_of.get(id), option.allergens.is_empty())?))
    };
    RecipeBody {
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
        gates: GatesBody {
            prep: describe_gate(gates.prep),
            bake: describe_gate(gates.bake),
            finish: describe_gate(gates.finish),
        },
    }
}

/// Converts the body into a recipe with this ID.
pub(crate) fn build_recipe(body: RecipeBody, id: RecipeId) -> Result<Recipe, FieldError> {
    let gates = body.gates;
    let precautions = body.remove_precautions.iter().map(|path| path.parse()).collect::<Result<_, String>>();
    Ok(Recipe {
        id,
        version: 0,
        title: body.title,
        prep_ms: body.prep_ms,
        transfer_ms: body.transfer_ms,
        bake_ms: body.bake_ms,
        window_ms: body.window_ms,
        stale_ms: body.stale_ms,
        finish_ms: body.finish_ms,
        oven_program: body.oven_program,
        allergens: body.allergens,
        uses: body.uses,
        sizes: body.sizes,
        options: body.options,
        params: body.params,
        price: body.price,
        bake_temp_c: body.bake_temp_c,
        kind: body.kind.unwrap_or_default(),
        category: body.category,
        holding_ms: body.holding_ms,
        is_removed: false,
        allergens_unconfirmed: body.allergens_unconfirmed.unwrap_or(false),
        allergen_details: body.allergen_details,
        option_allergen_details: body.option_allergen_details,
        free_of: body.free_of.flatten(),
        option_free_of: body.option_free_of.into_iter().filter_map(|(id, own)| Some((id, own?))).collect(),
        allergen_law: body.allergen_law,
        remove_precautions: precautions.map_err(|why| FieldError::new("remove_precautions", why))?,
        gates: Gates { prep: read_gate(gates.prep), bake: read_gate(gates.bake), finish: read_gate(gates.finish) },
    })
}

fn describe_gate(gate: Gate) -> GateBody {
    match gate {
        Gate::None => GateBody::None,
        Gate::Wanted => GateBody::Wanted,
        Gate::Required => GateBody::Required,
    }
}

fn read_gate(gate: GateBody) -> Gate {
    match gate {
        GateBody::None => Gate::None,
        GateBody::Wanted => Gate::Wanted,
        GateBody::Required => Gate::Required,
    }
}
