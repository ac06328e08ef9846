//! Tests the checks of recipes and settings, each kitchen's prices, and a change's way from a group to all kitchens and back.

use brigade_host::clock::wall_ms;
use brigade_protocol::exchange::Configuration;
use serde_json::{Value, from_value, json};

use super::chain::{berlin, in_hours, merge, munich, summarize};
use super::kitchen::id;
use super::support::{Instance, Line, Site, both, wait_for};

pub fn recipe(bake_ms: u64) -> Value {
    json!({
        "title": "Calzone", "prep_ms": 45_000, "transfer_ms": 8_000, "bake_ms": bake_ms, "window_ms": 60_000, "stale_ms": 900_000,
        "finish_ms": 30_000, "oven_program": "hot",
    })
}

/// Returns the configuration that the kitchen gets, and confirms it.
async fn receive(line: &mut Line) -> Option<Configuration> {
    let configuration = line.turn(0).await.configuration;
    line.turn(0).await;
    configuration
}

async fn receive_bake(line: &mut Line) -> Option<u64> {
    receive(line).await?.recipes.get(&id("calzone"))?["bake_ms"].as_u64()
}

async fn open_two(api: &Instance) -> (Line, Line) {
    (api.open_kitchen("k1", json!({ "groups": ["pilot"] })).await, api.open_kitchen("k2", json!({})).await)
}

both! {
    async fn change_goes_to_group_then_to_all_and_one_action_takes_it_back(site: Site) {
        let (api, (mut pilot, mut other)) = (&site.first, open_two(&site.first).await);
        api.put("/v1/configuration", &json!({ "recipes": { "calzone": recipe(150_000) } })).await;
        assert_eq!([receive_bake(&mut pilot).await, receive_bake(&mut other).await], [Some(150_000); 2]);
        let change = json!({ "recipes": { "calzone": recipe(160_000) }, "settings": { "promise_ms": 1_500_000 }, "group": "pilot" });
        let (_, preview) = api.post("/v1/rollout-previews", &change).await;
        let differences = json!([
            { "field": "recipes.calzone.bake_ms", "before": 150_000, "after": 160_000 },
            { "field": "settings.promise_ms", "before": null, "after": 1_500_000 },
        ]);
        assert_eq!(preview, json!({ "differences": differences, "kitchens": 1, "warnings": [] }));
        assert_eq!([api.put("/v1/rollouts/r1", &change).await.0, api.put("/v1/rollouts/r1", &change).await.0], [201, 200]);
        assert_eq!(summarize(api.put("/v1/rollouts/r2", &change).await), "rollout-state");
        assert_eq!(summarize(api.post("/v1/rollouts/r1/release", &json!({})).await), "rollout-state", "nobody runs it yet");
        assert_eq!([receive_bake(&mut pilot).await, receive_bake(&mut other).await], [Some(160_000), None]);

        assert_eq!(api.post("/v1/rollouts/r1/release", &json!({})).await.1["state"], "released");
        assert_eq!(receive_bake(&mut other).await, Some(160_000));
        let progress = api.get("/v1/rollouts/r1").await["progress"].take();
        assert_eq!(json!([progress["running"], progress["behind"][0]["id"]]), json!([1, "k1"]));

        assert_eq!(api.post("/v1/rollouts/r1/rollback", &json!({})).await.1["state"], "rolled_back");
        for line in [&mut pilot, &mut other] {
            let Configuration { recipes, settings, restore_settings, rolled_back_recipes, .. } = receive(line).await.unwrap();
            assert_eq!(rolled_back_recipes, [id("calzone")]);
            assert_eq!(json!([recipes, settings, restore_settings]), json!([{ "calzone": recipe(150_000) }, {}, ["promise_ms"]]));
        }
        api.put("/v1/rollouts/r3", &json!({ "recipes": { "calzone": recipe(170_000) } })).await;
        assert_eq!(receive(&mut other).await.unwrap().rolled_back_recipes, []);
    }

    async fn scheduled_steps_happen_by_themselves_but_not_after_a_rejection(site: Site) {
        let (api, (mut pilot, mut other)) = (&site.first, open_two(&site.first).await);
        let [start_at, release_at] = [1_000, 1_001].map(|ms| brigade_api::rfc3339(wall_ms() + ms));
        let change = json!({ "recipes": { "calzone": recipe(160_000) }, "group": "pilot", "start_at": start_at, "release_at": release_at });
        api.put("/v1/rollouts/r1", &change).await;
        api.put("/v1/rollouts/r2", &json!({ "settings": { "promise_ms": 1_500_000 }, "start_at": in_hours(5) })).await;
        let is_in = async |state: &str| api.get("/v1/rollouts/r1").await["state"] == state;
        wait_for("the trial", || is_in("trial")).await;
        // The instance reads the new version just after the step is committed.
        api.backend.keeper.round().await.unwrap();
        assert!(pilot.turn(0).await.configuration.unwrap().settings.is_empty());
        let mut request = pilot.kitchen.request();
        request.configuration_refused = Some("no oven can bake it".to_owned());
        pilot.send(&request, 0).await;
        api.backend.keeper.round().await.unwrap();
        assert!(api.get("/v1/rollouts/r1").await["held"].as_str().unwrap().contains("no oven"));
        assert_eq!(receive_bake(&mut other).await, None);
        pilot.turn(0).await;
        wait_for("the release", || is_in("released")).await;
        assert_eq!(api.get("/v1/rollouts/r2").await["state"], "scheduled");
    }

    async fn invalid_change_names_its_field_and_reaches_no_kitchen(site: Site) {
        let (api, (mut pilot, _other)) = (&site.first, open_two(&site.first).await);
        let with = |more: Value| json!({ "recipes": { "calzone": merge(recipe(150_000), &more) } });
        let many = Value::from_iter((0..501).map(|n| (format!("r{n}"), recipe(150_000))));
        for (change, field) in [
            (with(json!({ "bake_ms": 0 })), "recipes.calzone.bake_ms"),
            (with(json!({ "bake_ms": "long" })), "recipes.calzone.bake_ms"),
            (with(json!({ "price": { "amount": 1, "currency": "euro" } })), "recipes.calzone.price.currency"),
            (json!({ "recipes": { "calzone": 7 } }), "recipes.calzone"),
            (json!({ "settings": { "lease_ms": 0 } }), "settings.lease_ms"),
            (json!({ "settings": { "promis_ms": 1 } }), "settings.promis_ms"),
            (json!({ "recipes": many }), "recipes"),
        ] {
            for path in ["/v1/rollouts/r1", "/v1/configuration", "/v1/kitchens/k1/configuration"] {
                assert_eq!(summarize(api.put(path, &change).await), format!("invalid {field}"), "{path}");
            }
        }
        let misspelt = merge(with(json!({})), &json!({ "group": "pilots" }));
        assert_eq!(summarize(api.put("/v1/rollouts/r1", &misspelt).await), "invalid group");
        assert_eq!((receive(&mut pilot).await, api.get("/v1/rollouts").await), (None, json!({ "items": [] })));
    }

    async fn whole_number_with_fraction_reaches_kitchens_without_it(site: Site) {
        let (api, (mut line, _other)) = (&site.first, open_two(&site.first).await);
        for (path, bake_ms) in [("/v1/configuration", 150_000), ("/v1/rollouts/r1", 160_000)] {
            let calzone = merge(recipe(0), &json!({ "bake_ms": bake_ms as f64 }));
            api.put(path, &json!({ "recipes": { "calzone": calzone }, "settings": { "remakes_max": 2.0 } })).await;
            assert_eq!(receive_bake(&mut line).await, Some(bake_ms), "{path}");
        }
    }

    async fn kitchen_keeps_its_own_prices_and_never_gets_two_currencies(site: Site) {
        let (api, (mut prague, _other)) = (&site.first, open_two(&site.first).await);
        let priced = |bake_ms| merge(recipe(bake_ms), &json!({ "price": { "amount": 950, "currency": "EUR" } }));
        api.put("/v1/configuration", &json!({ "recipes": { "calzone": priced(150_000) } })).await;
        let crowns = json!({ "amount": 23_900, "currency": "CZK" });
        assert_eq!(api.put("/v1/kitchens/k1/configuration", &json!({ "prices": { "calzone": crowns } })).await.0, 200);
        api.put("/v1/rollouts/r1", &json!({ "recipes": { "calzone": priced(160_000) } })).await;
        let sent = &receive(&mut prague).await.unwrap().recipes[&id("calzone")];
        assert_eq!((&sent["bake_ms"], &sent["price"]), (&json!(160_000), &crowns));
        let second = api.put("/v1/rollouts/r2", &json!({ "recipes": { "bianca": priced(150_000) } })).await;
        assert_eq!(summarize(second), "invalid recipes.bianca.price.currency");
    }

    async fn menu_has_prices_only_if_its_kitchens_share_a_currency(site: Site) {
        let api = &site.first;
        for (name, place, amount, currency) in [("k1", berlin(), 950, "EUR"), ("k2", munich(), 23_900, "CZK")] {
            let mut line = api.open_kitchen(name, json!({ "place": place })).await;
            line.kitchen.report.menu = from_value(json!({ "funghi": { "price": { "amount": amount, "currency": currency } } })).unwrap();
            line.turn(0).await;
        }
        for (query, expected) in [("", json!([null, null])), ("kitchen=k2", json!(["CZK", 23_900])), ("lat=52.5&lon=13.4", json!(["EUR", 950]))] {
            let menu = api.get(&format!("/v1/menu?{query}")).await;
            assert_eq!(json!([menu["currency"], menu["items"][0]["price"]["amount"]]), expected, "{query}");
        }
    }
}
