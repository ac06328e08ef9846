//! Tests a guest's allergy and a dish's confirmation through the kitchen's API and `ctl`.

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::support::Kitchen;

/// A side is READY at once, so these tests need no devices.
fn describe_cake(allergens: &[&str]) -> Value {
    json!({ "kind": "side", "title": "Cake", "allergens": allergens })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn conflict_stops_order_and_hand_out_until_it_is_accepted() {
    let kitchen = Kitchen::without_menu(1).await;
    kitchen.members[&kitchen.leader().await].node.take_charge(1).await.unwrap();
    let url = kitchen.url(1, "");
    kitchen.put("/v1/recipes/cake", describe_cake(&["nuts"])).await.expect(StatusCode::CREATED);
    let order = |avoided: &str| json!({ "items": ["cake"], "avoid_allergens": [avoided] });
    kitchen.put("/v1/orders/o1", order("Walnuts")).await.problem(409, "allergen-conflict");
    assert!(kitchen.put("/v1/orders/o1", order("nutz")).await.text.contains("unknown allergen"));
    kitchen.put("/v1/orders/o1", order("milk")).await.expect(StatusCode::CREATED);

    let mixed = ctl(&url, &["orders", "add", "o1", "cake", "--avoid", "nuts"]).await.unwrap_err().to_string();
    assert!(mixed.contains("NOT recorded"), "{mixed}");
    let edited = ctl(&url, &["orders", "edit", "o1", "--avoid", "nuts"]).await.unwrap();
    assert!(edited.contains("milk nuts") && edited.contains("cake contains nuts"), "{edited}");
    assert!(ctl(&url, &["orders", "collect", "o1"]).await.is_err());
    assert!(!ctl(&url, &["orders", "received", "cake"]).await.unwrap().contains("o1"));
    ctl(&url, &["orders", "edit", "o1", "--accept-allergen-conflicts"]).await.unwrap();
    assert!(ctl(&url, &["orders", "collect", "o1"]).await.unwrap().contains("cake contains nuts, by "));
    assert!(ctl(&url, &["orders", "timeline", "o1"]).await.unwrap().contains("accepted that Cake contains nuts"));

    kitchen.put("/v1/recipes/cake", describe_cake(&["nuts", "milk"])).await.expect(StatusCode::OK);
    let received = kitchen.get("/v1/recipes/cake/orders").await.expect(StatusCode::OK);
    assert_eq!(received["items"][0]["lines"][0]["allergens"], json!(["nuts"]));
    assert_eq!(received["items"][0]["allergy"]["conflicts"][0]["allergen"], "milk");
    assert_eq!(received["complete"], true);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn client_that_omits_flag_confirms_nothing() {
    let kitchen = Kitchen::without_menu(1).await;
    let url = kitchen.url(1, "");
    let mut cake = describe_cake(&["gluten"]);
    cake["allergens_unconfirmed"] = json!(true);
    kitchen.put("/v1/recipes/cake", cake.clone()).await.expect(StatusCode::CREATED);
    kitchen.put("/v1/recipes/cake", describe_cake(&["gluten"])).await.expect(StatusCode::OK);
    assert!(ctl(&url, &["menu", "show"]).await.unwrap().contains("ask staff"));
    assert!(kitchen.get("/v1/checklist").await.text.contains("allergens"));
    let conflicts = kitchen.get("/v1/menu/conflicts?avoid=soy").await.expect(StatusCode::OK);
    assert_eq!(conflicts["items"], json!([{ "recipe": "cake", "allergen": "soy", "cause": "unknown" }]));

    cake["allergens_unconfirmed"] = json!(false);
    cake["allergen_details"] = json!({ "contains": { "gluten": ["wheat"] }, "may_contain": { "nuts": [] } });
    // Wheat is narrower than gluten.
    cake["remove_precautions"] = json!(["allergens/gluten"]);
    let saved = kitchen.put("/v1/recipes/cake", cake).await.expect(StatusCode::OK);
    assert_eq!(saved["allergens"], json!(["gluten", "nuts"]));
    assert!(ctl(&url, &["menu", "show"]).await.unwrap().contains("gluten (wheat); may contain nuts"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn missing_list_is_unknown_also_in_copy_and_owner_is_asked_until_it_is_stated() {
    let kitchen = Kitchen::without_menu(1).await;
    let list_unknown = async || {
        let all = kitchen.get("/v1/menu/conflicts?avoid=nuts").await.expect(StatusCode::OK);
        json!(Vec::from_iter(all["items"].as_array().unwrap().iter().map(|own| own["recipe"].clone())))
    };
    kitchen.put("/v1/recipes/water", describe_cake(&[])).await.expect(StatusCode::CREATED);
    let mut read = kitchen
        .put("/v1/recipes/brownie", json!({ "kind": "side", "title": "Brownie" }))
        .await
        .expect(StatusCode::CREATED);
    read.as_object_mut().unwrap().retain(|name, _| name != "id" && name != "version");
    kitchen.put("/v1/recipes/copy", read).await.expect(StatusCode::CREATED);
    kitchen.put("/v1/recipes/brownie", describe_cake(&[])).await.expect(StatusCode::OK);
    assert_eq!(list_unknown().await, json!(["brownie", "copy"]));

    for id in ["water", "brownie", "copy"] {
        assert!(kitchen.get("/v1/checklist").await.text.contains("allergens"));
        let stated = json!({ "kind": "side", "title": id, "free_of": ["nuts"], "allergen_law": "us" });
        kitchen.put(&format!("/v1/recipes/{id}"), stated).await.expect(StatusCode::OK);
    }
    assert_eq!(list_unknown().await, json!([]));
    assert!(!kitchen.get("/v1/checklist").await.text.contains("allergens"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn family_needs_no_override_and_served_guest_is_warned() {
    let kitchen = Kitchen::without_menu(1).await;
    kitchen.members[&kitchen.leader().await].node.take_charge(1).await.unwrap();
    let url = kitchen.url(1, "");
    kitchen.put("/v1/recipes/plain", describe_cake(&["milk"])).await.expect(StatusCode::CREATED);
    kitchen.put("/v1/recipes/nutty", describe_cake(&["nuts"])).await.expect(StatusCode::CREATED);
    let order = |by_item: Value| json!({ "items": ["plain", "nutty"], "avoid_by_item": by_item });
    kitchen.put("/v1/orders/o1", order(json!([["nuts"]]))).await.problem(422, "invalid");
    kitchen.put("/v1/orders/o1", order(json!([[], ["nuts"]]))).await.problem(409, "allergen-conflict");
    kitchen.put("/v1/orders/o1", order(json!([["nuts"], []]))).await.expect(StatusCode::CREATED);
    let edited = ctl(&url, &["orders", "edit", "o1", "--staff-note", "regulars"]).await.unwrap();
    assert!(edited.contains("regulars") && edited.contains("dish 1: nuts"), "{edited}");
    ctl(&url, &["orders", "collect", "o1"]).await.unwrap();

    kitchen.put("/v1/recipes/plain", describe_cake(&["milk", "nuts"])).await.expect(StatusCode::OK);
    let incidents = kitchen.get("/v1/incidents?open=true").await.expect(StatusCode::OK);
    assert_eq!(
        json!([incidents["items"][0]["kind"], incidents["items"][0]["order"]]),
        json!(["allergen_served", "o1"])
    );
    let order = kitchen.get("/v1/orders/o1").await.expect(StatusCode::OK);
    assert_eq!(order["allergy"]["received"], json!([{ "recipe": "plain", "allergen": "nuts", "cause": "contains" }]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn note_and_word_that_differs_from_allergen_wait_for_person() {
    let kitchen = Kitchen::without_menu(1).await;
    kitchen.members[&kitchen.leader().await].node.take_charge(1).await.unwrap();
    kitchen.put("/v1/recipes/cake", describe_cake(&["milk"])).await.expect(StatusCode::CREATED);
    for (id, word, doubts) in [
        ("a", "nuts", json!(null)),
        ("b", "pine nuts", json!(["allergy_unread"])),
        ("c", "Wheat", json!(["allergy_unread"])),
    ] {
        let order =
            kitchen.put(&format!("/v1/orders/{id}"), json!({ "items": ["cake"], "avoid_allergens": [word] })).await;
        assert_eq!(order.expect(StatusCode::CREATED)["doubts"], doubts, "{word}");
    }

    kitchen.put("/v1/orders/d", json!({ "items": ["cake"], "note": "senza latte" })).await.expect(StatusCode::CREATED);
    kitchen.post("/v1/orders/d/collection", json!({})).await.problem(409, "order-state");
    kitchen
        .post("/v1/orders/d/collection", json!({ "read_notes": ["an older note"] }))
        .await
        .problem(409, "order-state");
    assert!(ctl(&kitchen.url(1, ""), &["orders", "collect", "d", "--yes"]).await.unwrap().contains("COLLECTED"));
    assert!(kitchen.get("/v1/audit").await.text.contains("confirm_notes"));
}
