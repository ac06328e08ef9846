//! Tests that head office is told what a change takes from the recipes that kitchens really serve.

use reqwest::Method;
use serde_json::{Value, from_value, json};

use super::chain::merge;
use super::rollouts::recipe;
use super::support::{Instance, Line, Site, both};

fn satay() -> Value {
    let own = json!({
        "title": "Satay", "allergens": ["gluten", "peanuts"], "holding_ms": 600_000,
        "sizes": { "large": { "title": "Large", "uses_pct": 150 } },
        "options": { "sauce": { "title": "Sauce", "allergens": ["soy"] } },
    });
    merge(recipe(30_000), &own)
}

/// Opens a kitchen that serves a satay. An old one reports only what shops see.
async fn serve(api: &Instance, kitchen: &str, satay: Value, is_old: bool) -> Line {
    let mut line = api.open_kitchen(kitchen, json!({ "groups": [kitchen] })).await;
    line.kitchen.report.menu.insert("satay".parse().unwrap(), from_value(satay.clone()).unwrap());
    if !is_old {
        line.kitchen.report.statistics.insert("menu_revision".to_owned(), 2);
        let body = json!({ "revision": 2, "menu": { "dishes": { "satay": satay } } });
        let put = line.http.put(format!("{}/v1/kitchens/{kitchen}/menu", line.url)).bearer_auth(&line.token);
        assert_eq!(put.json(&body).send().await.unwrap().status(), 204);
    }
    line.turn(0).await;
    line
}

fn list_texts(warnings: &Value) -> Vec<&str> {
    let texts =
        warnings.as_array().into_iter().flatten().filter_map(|warning| warning.as_str().or(warning["text"].as_str()));
    texts.filter(|text| text.starts_with("Satay (")).collect()
}

both! {
    async fn every_path_names_what_goes_and_where(site: Site) {
        let api = &site.first;
        let _lines = [serve(api, "k1", satay(), false).await, serve(api, "k2", satay(), true).await];
        let retyped = merge(recipe(150_000), &json!({ "title": "Satay", "allergens": ["gluten"] }));
        let expected = [
            "Satay (k1, k2): the allergen peanuts is no longer declared.",
            "Satay (k1): the holding limit becomes longer.",
            "Satay (k2): the kitchen has not sent its times and limits. They are replaced, and its holding limit may go.",
            "Satay (k1, k2): the topping Sauce is no longer offered.",
            "Satay (k1): the kitchen's own value 30 s becomes 2.5 min (bake_ms).",
            "Satay (k1, k2): the size Large is no longer offered.",
        ];
        let (change, menu) = (json!({ "recipes": { "satay": retyped } }), json!({ "dishes": { "satay": retyped } }));
        assert_eq!(list_texts(&api.post("/v1/menu/previews", &menu).await.1["warnings"]), expected);
        assert_eq!(list_texts(&api.post("/v1/rollout-previews", &change).await.1["warnings"]), expected);
        assert_eq!(list_texts(&api.put("/v1/rollouts/r1", &change).await.1["warnings"]), expected);
        api.post("/v1/rollouts/r1/rollback", &json!({})).await;
        let own = api.put("/v1/kitchens/k2/configuration", &change).await.1;
        assert_eq!(list_texts(&own["warnings"])[0], "Satay (k2): the allergen peanuts is no longer declared.");
        let for_all = api.put("/v1/configuration", &change).await.1;
        assert_eq!(list_texts(&for_all["warnings"])[0], "Satay (k1): the allergen peanuts is no longer declared.");
    }

    async fn price_change_from_kitchens_menu_loses_nothing(site: Site) {
        let api = &site.first;
        let mut line = serve(api, "k1", satay(), false).await;
        let mut menu = api.get("/v1/kitchens/k1/menu").await["menu"].take();
        menu["dishes"]["satay"]["price"] = json!({ "amount": 1_290, "currency": "EUR" });
        let (status, saved) = api.put("/v1/menu/document", &json!({ "revision": 0, "menu": menu })).await;
        assert_eq!((status.as_u16(), &saved["warnings"]), (200, &json!([])), "{saved}");
        let sent = json!(line.turn(0).await.configuration.unwrap().recipes)["satay"].take();
        assert_eq!(json!([sent["allergens"], sent["holding_ms"], sent["options"]["sauce"]["allergens"]]), json!([["gluten", "peanuts"], 600_000, ["soy"]]));

        line.kitchen.report.statistics.insert("menu_revision".to_owned(), 4);
        line.turn(0).await;
        let (status, outdated) = api.call(&api.operator, Method::GET, "/v1/kitchens/k1/menu", None).await;
        assert_eq!(status, 404, "{outdated}");
    }

    async fn change_of_another_dish_spares_allergen_that_staff_have_added(site: Site) {
        let api = &site.first;
        api.put("/v1/configuration", &json!({ "recipes": { "satay": satay() } })).await;
        let _line = serve(api, "k1", merge(satay(), &json!({ "allergens": ["gluten", "peanuts", "sesame"] })), false).await;
        let (_, preview) = api.post("/v1/rollout-previews", &json!({ "settings": { "promise_ms": 1_500_000 } })).await;
        assert_eq!(list_texts(&preview["warnings"]), [""; 0]);
    }

    async fn release_and_rollback_are_compared_with_their_own_kitchens(site: Site) {
        let api = &site.first;
        let plain = merge(satay(), &json!({ "allergens": ["gluten"] }));
        api.put("/v1/configuration", &json!({ "recipes": { "satay": plain } })).await;
        let with_fish = merge(satay(), &json!({ "allergens": ["fish", "gluten"] }));
        let _lines = [serve(api, "k1", with_fish.clone(), false).await, serve(api, "k2", satay(), false).await];
        let (_, started) = api.put("/v1/rollouts/r1", &json!({ "recipes": { "satay": with_fish }, "group": "k1" })).await;
        assert_eq!(list_texts(&started["warnings"]), [""; 0]);
        let previews = api.get("/v1/rollouts/r1/previews").await;
        assert_eq!(list_texts(&previews["release"]), [""; 0], "k2 keeps its own peanuts");
        assert_eq!(list_texts(&previews["rollback"]), ["Satay (k1): the allergen fish is no longer declared."]);
        assert_eq!(api.post("/v1/rollouts/r1/rollback", &json!({})).await.1["warnings"], previews["rollback"]);
    }
}
