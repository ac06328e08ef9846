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
    let saved = kitchen.put("/v1/recipes/cake", cake).await.expect(StatusCode::OK);
    assert!(!kitchen.get("/v1/checklist").await.text.contains("allergens"));
    assert_eq!(saved["allergens"], json!(["gluten", "nuts"]));
    assert!(ctl(&url, &["menu", "show"]).await.unwrap().contains("gluten (wheat); may contain nuts"));
}
