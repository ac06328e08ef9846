//! Tests a new kitchen whose three nodes don't start together.

use brigade_kitchen::Rules;
use brigade_testkit::process::wait_for;
use serde_json::json;

use super::site::describe_kitchen;

const CONFIG: &str = r#"
[settings]
archive_orders_max = 100
[[menu.recipes]]
id = "margherita"
title = "Margherita"
prep_ms = 800
transfer_ms = 200
bake_ms = 3000
window_ms = 20000
stale_ms = 60000
finish_ms = 600
oven_program = "hot"
allergens = ["milk"]
price = { amount = 950, currency = "EUR" }
"#;

#[test]
fn kitchen_founded_by_two_of_three_nodes_has_newest_rules_and_whole_configuration() {
    let mut kitchen = describe_kitchen(CONFIG);
    kitchen.start(&[1, 2]);
    kitchen.wait_until_ready(&[1, 2]);
    kitchen.order(1, "first");
    assert_eq!(kitchen.get(kitchen.leader(), "/v1/cluster").body["rules"], Rules::NEWEST.0);
    let first = kitchen.leader();
    kitchen.node(first).kill();
    kitchen.start(&[first, 3]);
    kitchen.wait_until_ready(&[1, 2, 3]);
    assert_eq!(kitchen.get(3, "/v1/recipes/margherita").body["price"]["amount"], 950);
    let settings = kitchen.get(3, "/v1/kitchen/settings").body;
    assert_eq!((&settings["archive_orders_max"], &settings["n_minus_one"]), (&json!(100), &json!("priced")));
    let roast = json!({ "title": "Roast", "prep_ms": 800, "transfer_ms": 200, "bake_ms": 14_400_000, "window_ms": 20_000,
        "stale_ms": 60_000, "finish_ms": 600, "oven_program": "hot" });
    let status = wait_for("an answer", || {
        Some(kitchen.put(3, "/v1/recipes/roast", roast.clone()).status).filter(|s| (200..500).contains(s))
    });
    assert_eq!(status, 422, "a bake of four hours must be refused");
}

#[test]
fn setting_that_waits_for_pinned_founder_is_applied_at_the_switch() {
    let mut kitchen = describe_kitchen(&CONFIG.replace("[settings]", "[settings]\nmulti_door_ovens = [\"oven1\"]"));
    let pin = ("BRIGADE_RULES_MAX".to_owned(), Rules::OLDEST.to_string().into());
    kitchen.nodes.values_mut().for_each(|node| node.environment.push(pin.clone()));
    kitchen.start(&[1, 2, 3]);
    kitchen.wait_until_ready(&[1, 2, 3]);
    kitchen.order(1, "first");
    let settings = kitchen.get(1, "/v1/kitchen/settings").body;
    assert_eq!(settings["archive_orders_max"], 100);
    assert_ne!(settings["multi_door_ovens"], json!(["oven1"]));
    for node in kitchen.nodes.values_mut() {
        node.kill();
        node.environment.clear();
    }
    kitchen.start(&[1, 2, 3]);
    wait_for("the switch", || (kitchen.post(1, "/v1/upgrade/finish", json!({})).status == 200).then_some(()));
    wait_for("the configured setting", || {
        (kitchen.get(1, "/v1/kitchen/settings").body["multi_door_ovens"] == json!(["oven1"])).then_some(())
    });
}
