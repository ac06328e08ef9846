//! Tests that an order in an ordinary form gives the same result as the clean one.

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::support::Kitchen;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ordinary_form_is_retry_of_clean_order() {
    let kitchen = Kitchen::open(1).await;
    let long = "葱".repeat(3_000);
    let pairs = [
        (json!({ "priority": 2.0 }), json!({ "priority": 2 })),
        (json!({ "guest_name": null, "note": null, "priority": null }), json!({})),
        (json!({ "note": "ring twice\r\nno nuts" }), json!({ "note": "ring twice no nuts" })),
        (json!({ "guest_name": "\u{200f}محمد" }), json!({ "guest_name": "محمد" })),
        (json!({ "items": [{ "recipe": "funghi", "note": null, "options": null }] }), json!({})),
        (
            json!({ "items": [{ "recipe": "funghi", "note": long.clone() + "\n" }] }),
            json!({ "items": [{ "recipe": "funghi", "note": long }] }),
        ),
    ];
    for (n, (form, clean)) in pairs.into_iter().enumerate() {
        for (mut body, status) in [(form, StatusCode::CREATED), (clean, StatusCode::OK)] {
            body.as_object_mut().unwrap().entry("items").or_insert(json!(["funghi"]));
            kitchen.put(&format!("/v1/orders/o{n}"), body).await.expect(status);
        }
    }
    assert!(ctl(&kitchen.url(1, ""), &["orders", "show", "o5"]).await.unwrap().contains(&long));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refusal_names_field_and_cause() {
    let kitchen = Kitchen::open(1).await;
    for (field, value, expected) in [
        ("ready_at", json!("2027-03-14 19:00"), "ready_at: the time has no zone"),
        ("note", json!("葱".repeat(3_001)), "note has 3001 characters"),
        ("guestName", json!("Ann"), "did you mean \"guest_name\"?"),
        ("items", json!(["funghi", { "recipe": "funghi", "note": 7 }]), "items[1].note: found the number 7"),
        ("items", Value::Null, "missing field `items`"),
        ("items", json!(vec!["funghi"; 101]), "101"),
    ] {
        let mut body = json!({ "items": ["funghi"] });
        body[field] = value;
        for answer in [kitchen.post("/v1/quotes", body.clone()).await, kitchen.put("/v1/orders/a", body).await] {
            let problem = answer.expect(StatusCode::UNPROCESSABLE_ENTITY);
            assert!(problem["detail"].as_str().unwrap().contains(expected), "{problem}");
        }
    }
    kitchen.get("/v1/food-safety?from=2027-03-14&to=2027-03-14").await.problem(400, "bad-query");
}
