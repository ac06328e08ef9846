//! Tests that an order's allergy decides its kitchen, and stays with the order.

use serde_json::{Value, from_value, json};

use super::chain::{HOUR, merge, summarize};
use super::kitchen::id;
use super::support::{Instance, Line, Site, both, column};

pub const ORDER: &str = "/v1/orders/o1";

/// Gives the kitchen a menu. Its margherita has these allergens, and can have walnuts.
pub async fn declare(line: &mut Line, allergens: &[&str]) {
    let options = json!({ "walnuts": { "title": "Walnuts", "allergens": ["nuts"], "quantity_max": 1 }, "onions": { "quantity_max": 1 } });
    let menu = json!({ "margherita": { "title": "Margherita", "allergens": allergens, "options": options }, "funghi": { "allergens": ["milk"] } });
    line.kitchen.report.menu = from_value(menu).unwrap();
    line.turn(0).await;
}

pub async fn open(api: &Instance, name: &str, allergens: &[&str]) -> Line {
    let mut line = api.register(name).await;
    declare(&mut line, allergens).await;
    line
}

pub fn avoid(allergen: &str) -> Value {
    json!({ "avoid_allergens": [allergen] })
}

pub fn accept(fields: Value) -> Value {
    merge(fields, &json!({ "accept_allergen_conflicts": true }))
}

/// Returns the allergens that a kitchen has for the order.
pub fn list_kept(line: &Line) -> Vec<&str> {
    line.kitchen.allergies[&id("o1")].avoid.iter().map(|allergen| allergen.as_str()).collect()
}

fn order_walnuts() -> Value {
    json!({ "items": [{ "recipe": "margherita", "options": [{ "id": "walnuts" }] }] })
}

both! {
    async fn conflict_is_refused_until_accepted_and_then_recorded(site: Site) {
        let api = &site.first;
        let mut line = open(api, "k1", &["milk"]).await;
        let order = merge(order_walnuts(), &avoid("Walnuts"));
        let (status, problem) = api.put(ORDER, &order).await;
        assert_eq!(status, 409);
        assert!(problem["detail"].as_str().unwrap().contains("margherita + walnuts contains nuts"), "{problem}");
        assert_eq!(summarize(api.post("/v1/quotes", &order).await), "allergen-conflict");
        let allergy = api.put(ORDER, &accept(order)).await.1["allergy"].take();
        let conflict = json!({ "recipe": "margherita", "options": ["walnuts"], "allergen": "nuts", "cause": "contains" });
        assert_eq!(json!([allergy["avoid"], allergy["conflicts"], allergy["accepted"][0]["conflicts"]]), json!([["nuts"], [], [conflict]]));
        assert_eq!(column(&api.get("/v1/audit?action=place_order&outcome=done").await, "detail"), ["allergen conflicts accepted"]);
        line.turn(0).await;
        assert_eq!(line.kitchen.allergies[&id("o1")].accepted[0].actor, "ann");

        let link = api.get("/v1/orders/o1/guest-link").await;
        let ticket = api.get(&format!("/guest/o1?key={}", link["key"].as_str().unwrap())).await;
        let shown = json!([ticket["avoid_allergens"], ticket["lines"][0]["options"], ticket["lines"][0]["allergens"]]);
        assert_eq!(shown, json!([["nuts"], ["Walnuts"], ["milk", "nuts"]]));
    }

    async fn unconfirmed_or_undeclared_pizza_conflicts(site: Site) {
        let mut line = site.first.register("k1").await;
        for allergens in [&["milk", "ask-staff"][..], &["ask-staff"]] {
            declare(&mut line, allergens).await;
            assert_eq!(site.first.route("o1", &avoid("nuts")).await, "allergen-conflict");
        }
        assert!(site.first.route("o1", &avoid("garlic")).await.starts_with("invalid"));
    }

    async fn retry_with_further_allergen_differs(site: Site) {
        let _line = open(&site.first, "k1", &["milk"]).await;
        for (allergen, result) in [("nuts", "k1"), ("nuts", "k1"), ("soy", "idempotency-key-reused avoid_allergens")] {
            assert_eq!(site.first.route("o1", &avoid(allergen)).await, result);
        }
    }

    async fn added_item_with_conflict_needs_acceptance(site: Site) {
        let api = &site.first;
        let mut line = open(api, "k1", &["milk"]).await;
        api.route("o1", &accept(avoid("nuts"))).await;
        line.turn(0).await;
        assert_eq!(summarize(api.put("/v1/orders/o1/items", &order_walnuts()).await), "allergen-conflict");
        assert_eq!(api.patch(ORDER, &accept(order_walnuts())).await.0, 202);
        line.answer_changes(None).await;
        assert_eq!(line.kitchen.allergies[&id("o1")].accepted.len(), 1);
    }

    async fn kitchen_without_conflict_is_preferred_and_move_accepts_nothing(site: Site) {
        let api = &site.first;
        let mut nutty = open(api, "k1", &["nuts"]).await;
        let _plain = open(api, "k2", &["milk"]).await;
        assert_eq!(api.route("o1", &accept(avoid("nuts"))).await, "k2");
        api.expire_leases(&mut [&mut nutty]).await;
        nutty.turn(0).await;
        assert_eq!(list_kept(&nutty), ["nuts"]);
        let allergy = api.get(ORDER).await["allergy"].take();
        assert_eq!(json!([allergy["conflicts"][0]["cause"], allergy["accepted"]]), json!(["contains", []]));
    }

    async fn request_with_unknown_allergen_is_refused(site: Site) {
        let line = open(&site.first, "k1", &["milk"]).await;
        site.first.route("o1", &avoid("nuts")).await;
        let mut request = json!(line.kitchen.request());
        request["allergies"] = json!([{ "order": "o1", "assignment": 1, "allergy": { "avoid": ["garlic"] } }]);
        assert_eq!(line.try_send(&id("k1"), &request, 0).await.0, 422);
    }

    async fn allergy_is_erased_with_guest(site: Site) {
        let _line = open(&site.first, "k1", &["nuts"]).await;
        assert_eq!(site.first.route("o1", &accept(avoid("nuts"))).await, "k1");
        site.first.delete(&site.first.operator, ORDER).await;
        site.first.age_orders(48 * HOUR).await;
        site.options.guests_keep_days = Some(1);
        let api = site.another().await;
        api.backend.housekeeping.prune().await.unwrap();
        assert!(!format!("{:?}", api.backend.store().order(&id("o1")).await.unwrap().unwrap()).contains("nuts"));
    }
}
