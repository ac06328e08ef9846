//! Tests that routing takes the kitchens' menus into account.

use serde_json::{Value, from_value, json};

use super::support::{Line, Site, both};

async fn offer(line: &mut Line, funghi: Value) {
    line.kitchen.report.menu = from_value(json!({ "funghi": funghi })).unwrap();
    line.turn(0).await;
}

/// Returns the chosen kitchen, or the problem type if the order is rejected.
async fn route(site: &Site, id: &str, items: Value) -> String {
    let (_, body) = site.first.put(&format!("/v1/orders/{id}"), &json!({ "items": items })).await;
    body["kitchen"].as_str().or(body["type"].as_str()).unwrap().replace("urn:brigade:problem:", "")
}

both! {
    async fn sold_out_dish_goes_to_another_kitchen(site: Site) {
        let (mut k1, mut k2) = (site.first.register("k1").await, site.first.register("k2").await);
        let mark = json!({ "kind": "recipe", "id": "funghi", "marked": true });
        offer(&mut k1, json!({ "sold_out": mark, "allergens": ["milk"] })).await;
        offer(&mut k2, json!({ "left": 1, "allergens": ["soy"] })).await;
        assert_eq!(route(&site, "a", json!(["funghi", "funghi"])).await, "sold-out");
        assert_eq!(route(&site, "a", json!(["funghi"])).await, "k2");
        let funghi = &site.first.get("/v1/menu").await["items"][0];
        assert_eq!(json!([funghi["kitchens"], funghi["allergens"], funghi["sold_out"]]), json!([1, ["milk", "soy"], null]));
        offer(&mut k2, json!({ "sold_out": mark })).await;
        assert_eq!(route(&site, "b", json!(["funghi"])).await, "sold-out");
        assert_eq!(site.first.get("/v1/menu").await["sold_out"][0]["recipe"], "funghi");
    }

    async fn options_and_notes_go_only_to_kitchens_that_support_them(site: Site) {
        let (_old, mut new) = (site.first.register("k1").await, site.first.register("k2").await);
        let with = |field: &str, value: Value| json!([{ "recipe": "funghi", field: value }]);
        assert_eq!(route(&site, "a", with("note", json!("thin"))).await, "no-kitchen");
        offer(&mut new, json!({ "options": { "tuna": { "quantity_max": 2 } } })).await;
        assert_eq!(route(&site, "a", with("options", json!([{ "id": "gold" }]))).await, "unknown-option");
        assert_eq!(route(&site, "a", with("note", json!("x".repeat(1_000_000)))).await, "invalid");
        let tuna = with("options", json!([{ "id": "tuna", "quantity": 1.5, "part": "left" }]));
        assert_eq!(route(&site, "a", tuna.clone()).await, "k2");
        assert_eq!(json!(new.turn(0).await.assignments[0].items), tuna);
    }

    async fn order_and_quote_have_total_at_prices_of_their_kitchen(site: Site) {
        let mut line = site.first.register("k1").await;
        let price = |amount: u32| json!({ "amount": amount, "currency": "EUR" });
        let sizes = json!({ "small": { "discount": 200 }, "large": { "surcharge": 300 } });
        let options = json!({ "tuna": { "quantity_max": 2, "surcharge": 75 } });
        offer(&mut line, json!({ "price": price(900), "sizes": sizes, "options": options })).await;
        let large = json!({ "recipe": "funghi", "size": "large", "options": [{ "id": "tuna", "part": "left" }] });
        let (order, total) = (json!({ "items": [{ "recipe": "funghi", "size": "small" }, large] }), price(700 + 1_200 + 38));
        assert_eq!(site.first.post("/v1/quotes", &order).await.1["total"], total);
        assert_eq!(site.first.put("/v1/orders/a", &order).await.1["total"], total);
        assert_eq!(site.first.get("/v1/orders/a").await["total"], total);
        offer(&mut line, json!({ "sizes": sizes, "options": options })).await;
        assert_eq!(site.first.get("/v1/orders/a").await["total"], total, "a sale keeps its price");
        assert_eq!(site.first.put("/v1/orders/b", &order).await.1["total"], Value::Null);
    }

    async fn orders_with_long_notes_are_spread_over_several_responses(site: Site) {
        let mut line = site.first.register("k1").await;
        line.kitchen.report.limit_milli_per_hour = Some(1_000_000_000);
        offer(&mut line, json!({})).await;
        let items = json!(vec![json!({ "recipe": "funghi", "note": "x".repeat(500) }); 100]);
        let large = json!({ "recipe": "funghi", "size": "x".repeat(48), "note": "x".repeat(500) });
        assert_eq!(route(&site, "large", json!(vec![large; 100])).await, "invalid");
        for n in 0..12 {
            assert_eq!(route(&site, &format!("o{n}"), items.clone()).await, "k1");
        }
        assert_eq!([line.turn(0).await.assignments.len(), line.turn(0).await.assignments.len()], [9, 3]);
        line.turn(0).await;
        let fewer = json!({ "items": items.as_array().unwrap().split_at(1).1 });
        for n in 0..12 {
            assert_eq!(site.first.put(&format!("/v1/orders/o{n}/items"), &fewer).await.0.as_u16(), 202);
        }
        assert_eq!(line.turn(0).await.changes.len(), 4);
    }
}
