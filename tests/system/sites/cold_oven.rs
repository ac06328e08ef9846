//! Tests what staff and shops see of an oven that is cold, or that can't bake a dish.

use serde_json::json;

use crate::sites::process::{Kitchen, wait_for};

#[test]
fn cold_oven_is_shown_as_preheating_and_then_raises_incident() {
    let kitchen = Kitchen::open();
    let _oven = kitchen.start_device_with("oven", "", "faults = { cold = true }");
    kitchen.wait_for_field("/v1/devices/x1", "state", "PREHEATING");
    assert_eq!(kitchen.get("/v1/devices/x1").body["temperature_c"], 21);
    let mut settings = kitchen.get("/v1/kitchen/settings").body;
    settings["preheat_ms"] = json!(1);
    assert_eq!(kitchen.put("/v1/kitchen/settings", settings.to_string()).status, 200);
    let incident = wait_for("the incident", || kitchen.get("/v1/incidents").body["items"].get(0).cloned());
    assert_eq!((&incident["kind"], &incident["device"]), (&json!("cold_oven"), &json!("x1")));
}

#[test]
fn dish_that_no_oven_can_bake_is_not_offered_and_its_order_is_named() {
    let kitchen = Kitchen::open();
    kitchen.order("stranded");
    let belt = "conveyor = { travel_ms = 165000, spacing_ms = 45000, exit_ms = 30000 }";
    let _belt = kitchen.start_device_with("oven", "", belt);
    let incident = wait_for("the incident", || kitchen.get("/v1/incidents").body["items"].get(0).cloned());
    assert_eq!((&incident["device"], &incident["orders"]), (&json!("x1"), &json!(["stranded"])));
    let menu = kitchen.get("/v1/menu").body;
    for offer in menu["items"].as_array().expect("the menu has items") {
        let refusal = kitchen.put("/v1/orders/refused", json!({ "items": [offer["recipe"]] }).to_string());
        assert_eq!((refusal.status, &refusal.body["detail"]), (422, &offer["sold_out"]["no_oven"]));
    }
}
