//! Adds the constraints to the OpenAPI description that attributes on Rust types can't express.

use serde_json::{Value, json};

use crate::kitchens::area::REACH_M_MAX;

pub(super) fn add_constraints(description: &mut Value) {
    brigade_menu::describe_entries(description);
    let schemas = &mut description["components"]["schemas"];
    let has_entry =
        |field: &str| json!({ "required": [field], "properties": { field: { "type": "object", "minProperties": 1 } } });
    let rollout = &mut schemas["RolloutBody"];
    rollout["if"] = has_entry("recipes");
    rollout["else"] = has_entry("settings");

    schemas["RolloutView"]["properties"]["warnings"] = json!({
        "description": "In the response to a start, a release or a rollback: likely mistakes, and what the kitchens lose.",
        "type": "array",
        "items": { "$ref": "#/components/schemas/MenuFinding" },
    });

    let token = &mut schemas["NewTokenBody"];
    token["if"] = json!({ "required": ["group"], "properties": { "group": { "type": "string" } } });
    token["then"] = json!({ "properties": { "role": { "const": "operator" } } });

    let area = &mut schemas["KitchenChanges"]["properties"]["area"];
    *area = json!({ "description": area["description"], "oneOf": [{ "type": "null" }, describe_circle(), describe_geojson()] });

    // The export shares its parameters with the list.
    let parameters = description["paths"]["/v1/exports/orders"]["get"]["parameters"].as_array_mut();
    for limit in parameters.into_iter().flatten().filter(|parameter| parameter["name"] == "limit") {
        limit["description"] = "Ignored.".into();
        limit["schema"] = json!({ "type": "integer", "minimum": 0, "maximum": u64::MAX });
    }
}

fn describe_circle() -> Value {
    json!({
        "type": "object",
        "required": ["radius_m"],
        "properties": { "radius_m": { "type": "integer", "minimum": 1, "maximum": REACH_M_MAX } },
        "additionalProperties": false,
    })
}

fn describe_geojson() -> Value {
    let kinds = ["Polygon", "MultiPolygon", "GeometryCollection", "Feature", "FeatureCollection"];
    json!({ "type": "object", "required": ["type"], "properties": { "type": { "type": "string", "enum": kinds } } })
}
