//! Tests the all-clear with real processes, and that the headline hides no vital question behind it.

use brigade_testkit::process::{Kitchen, wait_for};
use serde_json::json;

#[test]
fn older_question_about_arms_does_not_hide_allergy_conflict() {
    let kitchen = Kitchen::open_with(|node| node.more = "settings.guarded_cell = false".to_owned());
    let _arm = kitchen.start_device("robot.before_oven", "");
    kitchen.wait_for_field("/v1/devices/x1", "state", "SUSPENDED");
    let put_cake = |allergens: &[&str]| {
        let cake = json!({ "kind": "side", "title": "Cake", "allergens": allergens });
        kitchen.put("/v1/recipes/cake", cake.to_string())
    };
    put_cake(&["gluten"]);
    let order = json!({ "items": ["cake"], "avoid_allergens": ["milk"], "accept_allergen_conflicts": true });
    assert_eq!(kitchen.put("/v1/orders/o1", order.to_string()).status, 201);
    put_cake(&["gluten", "milk"]);
    wait_for("both questions in the headline", || {
        let messages = kitchen.get("/v1/headline").body["messages"].to_string();
        (messages.contains("question.all_clear") && messages.contains("question.stop_order")).then_some(())
    });
    let questions = kitchen.get("/v1/incidents?open=true").body;
    let question = questions["items"].as_array().unwrap().iter().find(|it| it["kind"] == "all_clear").unwrap();
    kitchen.ctl(&["incidents", "decide", &question["id"].to_string(), "resolved", "--reason", "clear"]);
    kitchen.wait_for_field("/v1/devices/x1", "state", "IDLE");
}
