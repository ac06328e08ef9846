//! Tests the details and the confirmation of allergens: in the menu that shops see, and in head office's recipes.

use reqwest::Method;
use serde_json::{Value, json};

use super::allergies::{ORDER, accept, avoid, declare, open};
use super::chain::merge;
use super::rollouts::recipe;
use super::support::{Instance, Line, Site, both};

fn describe_traces() -> Value {
    json!({ "contains": { "gluten": ["wheat"] }, "may_contain": { "nuts": [] } })
}

fn build_dish(more: Value) -> Value {
    merge(
        merge(recipe(30_000), &json!({ "allergens": ["gluten", "nuts"], "allergen_details": describe_traces() })),
        &more,
    )
}

async fn serve_traces(api: &Instance) -> Line {
    let mut line = open(api, "k1", &["gluten", "nuts"]).await;
    let toppings = json!({
        "options": { "walnuts": { "title": "Walnuts", "allergens": ["nuts"] } },
        "option_allergen_details": { "walnuts": { "contains": { "nuts": ["walnuts"] } } },
    });
    let body = json!({ "revision": 2, "menu": { "dishes": { "margherita": build_dish(toppings) } } });
    assert_eq!(api.call(&line.token, Method::PUT, "/v1/kitchens/k1/menu", Some(&body)).await.0, 204);
    line.kitchen.report.statistics.insert("menu_revision".to_owned(), 2);
    line.turn(0).await;
    line
}

fn pick_fields(dish: &Value) -> Value {
    json!([dish["allergens"], dish["allergen_details"], dish["allergens_unconfirmed"]])
}

both! {
    async fn merged_menu_is_as_cautious_as_each_kitchen(site: Site) {
        let api = &site.first;
        let read = async || api.get("/v1/menu").await["items"][1].take();
        let _line = serve_traces(api).await;
        assert_eq!(pick_fields(&read().await), json!([["gluten", "nuts"], describe_traces(), null]));
        assert_eq!(read().await["option_allergen_details"]["walnuts"]["contains"]["nuts"], json!(["walnuts"]));
        let mut other = open(api, "k2", &["gluten"]).await;
        assert_eq!(read().await["allergen_details"], json!({ "may_contain": { "nuts": [] } }));
        declare(&mut other, &["gluten", "nuts", "ask-staff"]).await;
        assert_eq!(pick_fields(&read().await), json!([["gluten", "nuts"], null, true]));
    }

    async fn acceptance_of_traces_ends_with_outdated_details(site: Site) {
        let api = &site.first;
        let mut line = serve_traces(api).await;
        api.route("o1", &accept(avoid("nuts"))).await;
        assert_eq!(api.get(ORDER).await["allergy"]["accepted"][0]["conflicts"][0]["cause"], "may_contain");
        line.kitchen.report.statistics.insert("menu_revision".to_owned(), 3);
        line.turn(0).await;
        assert_eq!(api.get(ORDER).await["allergy"]["conflicts"][0]["cause"], "contains");
    }

    async fn recipe_stays_unconfirmed_until_request_says_otherwise(site: Site) {
        let api = &site.first;
        let put = async |path: &str, more: Value| {
            let (status, body) = api.put(path, &json!({ "recipes": { "bianca": build_dish(more) } })).await;
            assert!(status.is_success(), "{body}");
            pick_fields(&api.get("/v1/configuration").await["recipes"]["bianca"])
        };
        put("/v1/configuration", json!({ "allergens_unconfirmed": true, "allergens": [] })).await;
        for path in ["/v1/configuration", "/v1/rollouts/r1", "/v1/rollouts/r1"] {
            assert_eq!(put(path, json!({})).await, json!([["gluten", "nuts"], describe_traces(), true]));
        }
        let confirmed = put("/v1/configuration", json!({ "allergens_unconfirmed": false, "allergens": ["gluten"] })).await;
        assert_eq!(confirmed, json!([["gluten"], { "contains": { "gluten": ["wheat"] } }, null]));
    }

    async fn kitchen_gets_recipe_with_details_and_confirmation(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.put("/v1/configuration", &json!({ "recipes": { "bianca": build_dish(json!({ "allergens_unconfirmed": true })) } })).await;
        let received = pick_fields(&json!(line.turn(0).await.configuration)["recipes"]["bianca"]);
        assert_eq!(received, json!([["gluten", "nuts"], describe_traces(), true]));
    }
}
