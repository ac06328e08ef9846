//! Tests guest links: a link shows a single order, and grants no other access.

use reqwest::StatusCode;
use serde_json::json;

use crate::http::doors::{ADMIN, add, closed};
use crate::http::support::{Answer, Kitchen, client, send};

async fn place(kitchen: &Kitchen, token: &str, id: &str) {
    let body = json!({ "items": ["margherita"], "display_number": "7", "guest_name": "Ann" });
    send(client().put(kitchen.url(1, &format!("/v1/orders/{id}"))).bearer_auth(token).json(&body))
        .await
        .expect(StatusCode::CREATED);
}

async fn request_link(kitchen: &Kitchen, token: &str, id: &str) -> Answer {
    let path = format!("/v1/orders/{id}/guest-link?base=https://pizza.example/");
    send(client().get(kitchen.url(1, &path)).bearer_auth(token)).await
}

async fn start_with_tokens() -> Kitchen {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let recipe =
        brigade_controller::http::views::recipe::build_recipe_body(&brigade_kitchen::recipe::built_in_menu()[0]);
    let put = client().put(kitchen.url(1, "/v1/recipes/margherita")).bearer_auth(ADMIN).json(&recipe);
    assert!(send(put).await.status.is_success());
    kitchen
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn link_shows_only_its_own_order_until_token_is_revoked() {
    let kitchen = start_with_tokens().await;
    let (shop, other) = (add(&kitchen, "shop", "shop").await, add(&kitchen, "other", "shop").await);
    place(&kitchen, &shop, "o1").await;
    place(&kitchen, &shop, "o2").await;
    request_link(&kitchen, &other, "o1").await.problem(404, "unknown-order");
    let link = request_link(&kitchen, &shop, "o1").await.expect(StatusCode::OK);
    let key = link["key"].as_str().unwrap();
    assert_eq!(link["url"], format!("https://pizza.example/guest.html#o1/{key}"));
    let path = format!("/guest/o1?key={key}");
    let seen = send(client().get(kitchen.url(1, &path)).header("host", "pizza.example")).await;
    assert!(!seen.text.contains("Ann") && !seen.text.contains("127.0.0.1"), "{}", seen.text);
    assert_eq!(seen.expect(StatusCode::OK)["stage"], "accepted");
    for forged in [format!("/guest/o2?key={key}"), path.replace("shop~", "other~"), path.replace("shop~", "~")] {
        kitchen.get(&forged).await.problem(404, "unknown-order");
    }
    send(client().get(kitchen.url(1, "/v1/orders/o1")).bearer_auth(key)).await.problem(401, "unauthenticated");
    send(client().delete(kitchen.url(1, "/v1/orders/o1")).bearer_auth(&shop)).await.expect(StatusCode::OK);
    assert_eq!(kitchen.get(&path).await.expect(StatusCode::OK)["stage"], "cancelled");
    assert!(send(client().delete(kitchen.url(1, "/v1/tokens/shop")).bearer_auth(ADMIN)).await.status.is_success());
    kitchen.get(&path).await.problem(404, "unknown-order");
}
