//! Tests that stock levels and the sold-out status of menu items survive failovers. The history checker validates every response.

use brigade_check_history::{Answer, Ask, MenuAsk, Need};
use reqwest::Method;
use serde_json::{Value, json};

use crate::chaos::harness::{Plan, TestKitchen};

const DISH: &str = "special";

pub fn build_request(id: &str, ask: &MenuAsk) -> (Method, String, Value) {
    let (article, stock) = (json!({ "kind": "recipe", "id": id }), format!("/v1/ingredients/{id}"));
    match ask {
        MenuAsk::MarkSoldOut => (Method::POST, "/v1/menu/sold-out".to_owned(), article),
        MenuAsk::MarkAvailable => (Method::POST, "/v1/menu/available".to_owned(), article),
        MenuAsk::Remove => (Method::DELETE, format!("/v1/recipes/{id}"), json!({})),
        MenuAsk::Count { level } => (Method::POST, stock + "/count", json!({ "level": level })),
        MenuAsk::ForgetCount => (Method::DELETE, stock + "/count", json!({})),
        MenuAsk::Deliver { id, amount } => (Method::POST, stock + "/deliveries", json!({ "id": id, "amount": amount })),
        MenuAsk::Show => (Method::GET, "/v1/menu".to_owned(), json!({})),
    }
}

pub fn read_answer(id: &str, ask: &MenuAsk, menu: &Value) -> Answer {
    let offer = menu["items"].as_array().into_iter().flatten().find(|offer| offer["recipe"] == id);
    let (status, number) = match offer {
        _ if *ask != MenuAsk::Show => return Answer::Done,
        None => ("REMOVED", 0),
        Some(offer) if offer["sold_out"]["marked"] == true => ("MARKED", 0),
        Some(offer) => offer["left"].as_u64().map_or(("UNLIMITED", 0), |left| ("COUNTED", left)),
    };
    Answer::Shown { number, status: status.to_owned(), items: Vec::new() }
}

fn call_until_answered(kitchen: &TestKitchen, ask: &Ask) {
    kitchen.wait_until("the call is answered", |k| {
        !matches!(k.call(k.leader(), ask.clone()), Answer::NotApplied { .. } | Answer::Unknown { .. })
    });
}

fn change_and_show(kitchen: &TestKitchen, change: MenuAsk) {
    for ask in [change, MenuAsk::Show] {
        call_until_answered(kitchen, &Ask::Menu { recipe: DISH.to_owned(), ask });
    }
}

#[test]
fn sold_out_changes_and_stock_deliveries_are_applied_exactly_once_across_failover() {
    let mut kitchen = TestKitchen::with_orders(&Plan::default(), 1);
    kitchen.wait_until("the recipe is added", |k| {
        let Some(mut recipe) = k.get("/v1/recipes/quick") else { return false };
        recipe.as_object_mut().unwrap().retain(|name, _| name != "id" && name != "version");
        recipe["uses"] = json!({ DISH: 1 });
        k.send(Method::PUT, 1, &format!("/v1/recipes/{DISH}"), &recipe).status / 100 == 2
    });
    let delivery = MenuAsk::Deliver { id: "d1".to_owned(), amount: 50 };
    change_and_show(&kitchen, delivery.clone());
    change_and_show(&kitchen, MenuAsk::MarkSoldOut);
    let leader = kitchen.leader();
    kitchen.kill(&[leader]);
    let changes =
        [delivery, MenuAsk::MarkAvailable, MenuAsk::Count { level: 0 }, MenuAsk::ForgetCount, MenuAsk::Remove];
    for (n, change) in changes.into_iter().enumerate() {
        change_and_show(&kitchen, change);
        call_until_answered(&kitchen, &Ask::Place { order: format!("special-{n}"), items: vec![DISH.to_owned()] });
    }
    kitchen.start(&[leader]);
    kitchen.finish_and_verify(&[Need::Kill]);
}
