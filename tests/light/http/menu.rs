//! Tests options, notes, sold-out marks and stock through the API and `brigade ctl`.

use brigade_controller::http::access::Options;
use brigade_kitchen::Rules;
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::support::Kitchen;

fn build_dish() -> Value {
    let mut recipe = crate::http::audit::body("PUT", "/v1/recipes/{id}", &Value::Null);
    recipe["uses"] = json!({ "cheese": 100 });
    recipe["allergens"] = json!(["milk"]);
    recipe["sizes"] = json!({ "large": { "title": "Large", "uses_pct": 150 } });
    recipe["options"] = json!({ "tuna": { "title": "Tuna", "allergens": ["fish"] }, "basil": { "title": "Basil" } });
    recipe
}

async fn open_kitchen() -> Kitchen {
    let kitchen = Kitchen::without_menu(1).await;
    kitchen.put("/v1/recipes/dish", build_dish()).await.expect(StatusCode::CREATED);
    kitchen
}

async fn run_ctl(kitchen: &Kitchen, line: &str) -> String {
    ctl(&kitchen.members[&1].api, &line.split(' ').collect::<Vec<_>>()).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn order_with_options_and_notes_is_stored_and_idempotent() {
    let kitchen = open_kitchen().await;
    run_ctl(&kitchen, "orders place --id a --note ring dish,size=large,tuna/left=1.5,basil=0,note=hot,thin").await;
    let options = json!([{ "id": "basil", "quantity": 0.0 }, { "id": "tuna", "quantity": 1.5, "part": "left" }]);
    let items = json!([{ "recipe": "dish", "size": "large", "options": options, "note": "hot,thin" }]);
    let order = kitchen.put("/v1/orders/a", json!({ "items": items, "note": "ring" })).await.expect(StatusCode::OK);
    let pizza = &order["pizzas"][0];
    assert_eq!(pizza["extras"], "large, no basil, 1.5 x tuna (left half)");
    assert_eq!(
        json!([order["note"], pizza["note"], pizza["allergens"]]),
        json!(["ring", "hot,thin", ["fish", "milk"]])
    );
    kitchen.put("/v1/orders/a", json!({ "items": items })).await.problem(422, "idempotency-key-reused");
    assert!(run_ctl(&kitchen, "orders show a").await.contains("fish milk"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_items_are_refused_without_creating_order() {
    let kitchen = open_kitchen().await;
    let with = |field: &str, value: Value| json!({ "items": [{ "recipe": "dish", field: value }] });
    let tuna = |quantity: f64| with("options", json!([{ "id": "tuna", "quantity": quantity }]));
    let unknown = vec![with("size", json!("tuna")), with("options", json!([{ "id": "gold" }]))];
    let mut invalid = Vec::from([-1.0, 0.3, 2.5, 1e30].map(tuna));
    invalid.push(with("options", json!([{ "id": "tuna" }, { "id": "tuna", "part": "left" }])));
    invalid.push(json!({ "items": vec!["dish"; 10_000] }));
    for note in ["x".repeat(1_000_000), "\"".repeat(3_001), "a\0b".to_owned(), "\u{1b}".to_owned()] {
        invalid.extend([with("note", json!(note)), json!({ "items": ["dish"], "note": note })]);
    }
    for (problem, orders) in
        [("unknown-option", unknown), ("invalid", invalid), ("unknown-field", vec![with("notes", json!(""))])]
    {
        for order in orders {
            kitchen.put("/v1/orders/a", order.clone()).await.problem(422, problem);
            kitchen.post("/v1/quotes", order).await.problem(422, problem);
        }
    }
    kitchen.get("/v1/orders/a").await.problem(404, "unknown-order");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_menu_changes_are_refused_and_change_nothing() {
    let kitchen = open_kitchen().await;
    run_ctl(&kitchen, "ingredients deliver cheese 500 --id d1").await;
    let before = kitchen.get("/v1/menu").await.text;
    let mark =
        |until: &str| ("menu/sold-out", json!({ "kind": "recipe", "id": "dish", "until": until }), 422, "invalid");
    let cases = [
        ("menu/sold-out", json!({ "kind": "option", "id": "dish" }), 404, "not-on-menu"),
        ("ingredients/chese/count", json!({ "level": 1 }), 404, "not-on-menu"),
        ("ingredients/cheese/count", json!({ "level": u64::MAX }), 422, "invalid"),
        ("ingredients/cheese/deliveries", json!({ "id": "d2", "amount": u64::MAX }), 422, "invalid"),
        ("ingredients/cheese/deliveries", json!({ "id": "d1", "amount": 7 }), 422, "idempotency-key-reused"),
    ];
    for (path, body, status, problem) in cases.into_iter().chain(["2020-01-01", "9999-01-01", "soon"].map(mark)) {
        kitchen.post(&format!("/v1/{path}"), body).await.problem(status, problem);
    }
    let deep = (0..20).fold(json!(1), |inner, _| json!({ "a": inner }));
    let fields = [
        ("params", deep),
        ("params", json!({ "a": "x".repeat(1_024) })),
        ("uses", json!({ "a": 0 })),
        ("options", json!({ "a": { "title": "\u{1b}" } })),
    ];
    for (field, value) in fields {
        let mut recipe = build_dish();
        recipe[field] = value;
        kitchen.put("/v1/recipes/dish", recipe).await.problem(422, "invalid");
    }
    assert_eq!(kitchen.get("/v1/menu").await.text, before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn menu_and_ordering_reflect_sold_out_marks_stock_and_recipe_removal() {
    let kitchen = open_kitchen().await;
    let order = || kitchen.put("/v1/orders/a", json!({ "items": ["dish"] }));
    assert!(run_ctl(&kitchen, "menu sold-out recipe dish").await.contains("sold out (recipe dish)"));
    assert_eq!(order().await.problem(409, "sold-out")["sold_out"], "recipe dish");
    run_ctl(&kitchen, "menu available recipe dish").await;
    run_ctl(&kitchen, "ingredients count cheese 120").await;
    assert!(run_ctl(&kitchen, "menu show").await.contains("large (sold out)"));
    run_ctl(&kitchen, "recipes remove dish --yes").await;
    order().await.problem(422, "unknown-recipe");
    kitchen.put("/v1/recipes/dish", build_dish()).await.expect(StatusCode::CREATED);
    order().await.expect(StatusCode::CREATED);
    assert_eq!(kitchen.get("/v1/ingredients").await.expect(StatusCode::OK)["items"][0]["reserved"], 100);
    assert_eq!(kitchen.get("/v1/menu").await.expect(StatusCode::OK)["items"][0]["sold_out"]["id"], "cheese");
    run_ctl(&kitchen, "ingredients forget cheese --yes").await;
    assert!(!run_ctl(&kitchen, "menu show").await.contains("sold out"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backend_can_assign_order_with_options_and_remove_recipes() {
    let kitchen = open_kitchen().await;
    let items = json!([{ "recipe": "dish", "size": "large" }]);
    let order =
        json!({ "order": "a", "assignment": 1, "items": items, "note": "ring", "priority": 0, "promise_ms": 60_000 });
    let removal = json!({ "version": 1, "recipes": { "dish": null, "other": null } });
    for (field, value) in [("assignments", json!([order])), ("configuration", removal)] {
        let answer = json!({ "v": 1, "as_of": 0, "lease_ms": 1_000, "acknowledged": 0, field: value });
        assert!(kitchen.put("/v1/backend/exchange", answer).await.status.is_success());
    }
    let order = kitchen.get("/v1/orders/a").await.expect(StatusCode::OK);
    assert_eq!(json!([order["items"], order["note"]]), json!([items, "ring"]));
    kitchen.get("/v1/recipes/dish").await.problem(404, "no-such-recipe");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_fields_are_refused_under_older_rules_version() {
    let kitchen = Kitchen::under(Rules::OLDEST, 1, Options::open()).await;
    let mut settings = kitchen.get("/v1/kitchen/settings").await.expect(StatusCode::OK);
    settings["guard_declared"] = json!(true);
    kitchen.put("/v1/kitchen/settings", settings).await.problem(409, "rules-too-old");
}
