//! Tests the tokens of release 0.1.0, in which shops placed their orders with the `backend` role.

use brigade_kitchen::Rules;
use brigade_kitchen::recipe::built_in_menu;
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::site::{Site, User};

async fn order(user: &User, id: &str) -> StatusCode {
    let items = json!({ "items": [built_in_menu()[0].id] });
    user.ask("PUT", &format!("/v1/orders/{id}"), items).await.status
}

async fn keep_tokens(site: &Site) {
    for token in site.root.read("/v1/tokens").await["items"].as_array().unwrap() {
        let path = format!("/v1/tokens/{}/keep", token["id"].as_str().unwrap());
        site.root.post(&path, json!({})).await.expect(StatusCode::OK);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backend_token_from_before_shop_role_keeps_placing_orders() {
    let site = Site::open().await;
    let (mut old, mut viewer) = (site.add_user("old", "backend").await, site.add_user("wall", "viewer").await);
    let site = site.restore_as_old(Rules(2), &mut [&mut old, &mut viewer]).await;
    keep_tokens(&site).await;
    assert_eq!(order(&old, "after-upgrade").await, StatusCode::CREATED);
    old.post("/v1/orders/after-upgrade/cancellation", json!({})).await.expect(StatusCode::OK);
    old.ask("GET", "/v1/devices", Value::Null).await.problem(403, "forbidden");
    assert_eq!(order(&viewer, "viewer").await, StatusCode::FORBIDDEN);
    assert_eq!(order(&site.add_user("new", "backend").await, "new").await, StatusCode::FORBIDDEN);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backend_token_from_after_shop_role_gains_no_rights() {
    let site = Site::open().await;
    let mut backend = site.add_user("head-office", "backend").await;
    let site = site.restore_as_old(Rules(7), &mut [&mut backend]).await;
    keep_tokens(&site).await;
    assert_eq!(order(&backend, "a").await, StatusCode::FORBIDDEN);
}
