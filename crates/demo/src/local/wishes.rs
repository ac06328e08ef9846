//! Adds prices, options and allergens to the demo's recipes. Also builds the demo's orders, some of which use these options.

use serde_json::{Value, json};

/// The currency of the sample menu, unless a replayed file has another.
pub(crate) const CURRENCY: &str = "EUR";

/// Adds a price, ingredients, allergens and options to a recipe returned by `GET /v1/recipes/{id}`. Returns the result as a request body.
pub(crate) fn add_options(mut recipe: Value, currency: &str) -> Value {
    recipe.as_object_mut().map(|fields| (fields.remove("id"), fields.remove("version")));
    let amount = if recipe["title"].as_str().is_some_and(|title| title.starts_with("Mar")) { 850 } else { 1_100 };
    recipe["price"] = json!({ "amount": amount, "currency": currency });
    recipe["allergens"] = json!(["gluten", "milk"]);
    recipe["allergen_law"] = json!("eu");
    recipe["uses"] = json!({ "dough": 250, "mozzarella": 100 });
    recipe["sizes"] = json!({ "large": { "title": "Large", "uses_pct": 150, "surcharge": 300 } });
    recipe["options"] = json!({
        "anchovies": { "title": "Anchovies", "uses": { "anchovies": 30 }, "allergens": ["fish"], "surcharge": 150 },
        "cheese": { "title": "Extra cheese", "uses": { "mozzarella": 50 }, "allergens": ["milk"], "surcharge": 100 },
    });
    recipe["params"] = json!({ "slices": 8 });
    recipe
}

/// Returns the body of order number `n`. Every third order has a size, options and notes.
pub(crate) fn build_order(n: u32, recipes: &[String]) -> Value {
    let mut order = json!({ "items": recipes });
    if n % 3 == 1 {
        let options = json!([{ "id": "anchovies", "part": "left" }, { "id": "cheese", "quantity": 2 }]);
        order["items"][0] = json!({ "recipe": recipes[0], "size": "large", "options": options, "note": "no basil" });
        order["note"] = "with napkins, please".into();
    }
    order
}
