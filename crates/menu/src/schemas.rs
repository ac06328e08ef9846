//! Describes the entries of menus, configurations and rollouts in OpenAPI. Rust holds them as plain JSON, so their schemas can't be derived.
//! They are made from the schemas of a kitchen's own recipes and settings.

use serde_json::{Map, Value, json};
use utoipa::{PartialSchema, ToSchema};

use brigade_api::kitchen::recipe::RecipeBody;
use brigade_api::menu_reading::Reading;
use brigade_protocol::Id;
use brigade_types::allergens::{AllergenDetails, Law};
use brigade_types::dish::{AMOUNT_MAX, DishKind, Times};

use crate::AllSettings;
use crate::coverage::{FREE_OF, LAW, OPTION_FREE_OF};
use crate::document::Shared;
use crate::statements::{DETAILS, OPTION_DETAILS, UNCONFIRMED};

/// Gives the entries their schemas, in the description of a kitchen's API or the main backend's.
pub fn describe_entries(description: &mut Value) {
    let draft = describe_draft(&description["components"]["schemas"]["MenuDocument"]);
    description["paths"]["/v1/menu/previews"]["post"]["requestBody"]["content"]["application/json"]["schema"] =
        refer_to("MenuDraft");
    // A preview reports an empty file like any other error in it.
    description["paths"]["/v1/menu/import-previews"]["post"]["requestBody"]["required"] = false.into();
    let schemas = &mut description["components"]["schemas"];
    schemas["MenuToSave"] = describe_menu_to_save(draft.clone());
    schemas["MenuPreview"]["properties"]["reading"] = refer_to("MenuReading");
    schemas["MenuReading"] = expand_schema::<Reading>();
    schemas["MenuDraft"] = draft;
    schemas["MenuDish"] = describe_dish();
    limit_surcharge(&mut schemas["RecipeSize"]);
    schemas["MenuDocumentBody"]["properties"]["menu"] = refer_to("MenuToSave");

    if schemas.get("RolloutBody").is_some() {
        describe_configurations(schemas);
    }
}

/// Describes the entries that only the main backend takes.
fn describe_configurations(schemas: &mut Value) {
    schemas["ChainRecipe"] = describe_recipe();
    schemas["SettingChanges"] = describe_setting_changes();
    for name in ["Document", "RolloutBody"] {
        let fields = &mut schemas[name]["properties"];
        fields["recipes"]["additionalProperties"] = json!({ "oneOf": [{ "type": "null" }, refer_to("ChainRecipe")] });
        fields["settings"] = json!({ "oneOf": [{ "type": "null" }, refer_to("SettingChanges")] });
    }
}

/// A preview takes any entries, because it is there to report their errors.
fn describe_draft(document: &Value) -> Value {
    let mut draft = document.clone();
    draft["description"] = "A menu that may have errors.".into();
    draft["required"] = json!(["dishes"]);
    for field in Shared::ALL.map(Shared::field) {
        draft["properties"][field]["type"] = json!(["object", "null"]);
    }
    for (_, entries) in draft["properties"].as_object_mut().into_iter().flatten() {
        entries["additionalProperties"] = json!({ "type": ["object", "null"] });
    }
    draft
}

fn describe_menu_to_save(mut menu: Value) -> Value {
    menu["description"] =
        "A menu to save. A shared size or option is checked as part of each dish that offers it.".into();
    let dishes = &mut menu["properties"]["dishes"];
    dishes["propertyNames"] = json!(Id::schema());
    dishes["additionalProperties"] = json!({ "oneOf": [{ "type": "null" }, refer_to("MenuDish")] });
    menu
}

fn describe_dish() -> Value {
    let mut dish = describe_recipe();
    dish["description"] =
        "A recipe whose sizes and options have only the fields that differ from the shared ones.".into();
    for field in Shared::ALL.map(Shared::field) {
        let choice = &mut dish["properties"][field]["additionalProperties"];
        remove_required(choice);
        for (_, own) in choice["properties"].as_object_mut().into_iter().flatten() {
            *own = json!({ "anyOf": [{ "type": "null" }, own] });
        }
    }
    dish
}

fn describe_recipe() -> Value {
    let mut recipe = expand_schema::<RecipeBody>();
    recipe["description"] = "A recipe, as in a kitchen's API. A pizza needs `oven_program` and all six times.".into();
    recipe["properties"].as_object_mut().map(|fields| fields.remove("remove_precautions"));
    // A recipe can be sent as a kitchen has returned it.
    recipe["properties"]["id"] = json!({ "description": "Ignored." });
    recipe["properties"]["version"] = json!({ "description": "Ignored." });
    recipe["properties"]["kind"] = json!(DishKind::schema());
    recipe["properties"][UNCONFIRMED] =
        json!({ "type": "boolean", "description": "True until a person has checked the allergens." });
    recipe["properties"][DETAILS] = expand_schema::<AllergenDetails>();
    recipe["properties"][OPTION_DETAILS] = json!({
        "type": "object",
        "description": "The details of each option's allergens.",
        "propertyNames": Id::schema(),
        "additionalProperties": expand_schema::<AllergenDetails>(),
    });
    describe_coverage(&mut recipe["properties"]);
    limit_surcharge(&mut recipe["properties"]["sizes"]["additionalProperties"]);
    for owner in ["", "/properties/sizes/additionalProperties", "/properties/options/additionalProperties"] {
        if let Some(amount) = recipe.pointer_mut(&format!("{owner}/properties/uses/additionalProperties")) {
            *amount = json!({ "type": "integer", "format": "int64", "minimum": 1, "maximum": AMOUNT_MAX });
        }
    }
    let times: Map<_, _> = Times::NAMES.into_iter().map(|name| (name.to_owned(), json!({ "minimum": 1 }))).collect();
    let required: Vec<&str> = Times::NAMES.into_iter().chain(["oven_program"]).collect();
    recipe["if"] = json!({ "required": ["kind"], "properties": { "kind": { "const": "side" } } });
    recipe["else"] = json!({ "required": required, "properties": times });
    recipe
}

fn describe_coverage(fields: &mut Value) {
    let free_of = json!({
        "type": ["array", "null"],
        "description": "The allergens that a person has stated to be absent. Any other that `allergens` lacks is unknown. \
                        With null, a list that is not empty covers the allergens of the law.",
        "items": { "type": "string", "enum": Law::Eu.list_allergens() },
    });
    fields[OPTION_FREE_OF] = json!({
        "type": "object",
        "description": "The `free_of` of each option.",
        "propertyNames": Id::schema(),
        "additionalProperties": free_of,
    });
    fields[FREE_OF] = free_of;
    fields[LAW] = expand_schema::<Law>();
}

fn limit_surcharge(size: &mut Value) {
    let surcharge = &mut size["properties"]["surcharge"];
    (surcharge["minimum"], surcharge["maximum"]) = ((-i64::from(u32::MAX)).into(), u32::MAX.into());
}

fn describe_setting_changes() -> Value {
    let mut settings = expand_schema::<AllSettings>();
    settings["description"] = "The settings to change, as in a kitchen's API.".into();
    remove_required(&mut settings);
    for name in ["archive_orders_max", "food_safety_records_max"] {
        settings["properties"][name]["not"] = json!({ "minimum": 1, "maximum": 99 });
    }
    settings
}

fn remove_required(schema: &mut Value) {
    if let Some(keywords) = schema.as_object_mut() {
        keywords.remove("required");
    }
}

fn refer_to(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

/// Returns a type's schema with its references inlined. An entry can't refer to a request's schemas, because those allow more nulls.
fn expand_schema<T: ToSchema>() -> Value {
    let mut named = Vec::new();
    T::schemas(&mut named);
    let mut schema = json!(T::schema());
    replace_references(&mut schema, &named.into_iter().map(|(name, schema)| (name, json!(schema))).collect());
    schema
}

fn replace_references(schema: &mut Value, named: &Map<String, Value>) {
    let name = schema.get("$ref").and_then(Value::as_str).and_then(|target| target.rsplit('/').next());
    if let Some(target) = name.and_then(|name| named.get(name)) {
        let reference = std::mem::replace(schema, target.clone());
        if let Some(default) = reference.get("default") {
            schema["default"] = default.clone();
        }
    }
    match schema {
        Value::Object(keywords) => keywords.values_mut().for_each(|inner| replace_references(inner, named)),
        Value::Array(forms) => forms.iter_mut().for_each(|inner| replace_references(inner, named)),
        _ => {}
    }
}
