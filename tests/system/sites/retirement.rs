//! Tests retired devices that reconnect.

use crate::sites::process::{Kitchen, wait_for};

const X1: &str = "/v1/devices/x1";

#[test]
fn retired_device_returns_to_service_after_adoption() {
    let kitchen = Kitchen::open();
    let _oven = kitchen.start_device("oven", "");
    kitchen.wait_for_field(X1, "state", "IDLE");
    kitchen.ctl(&["devices", "hold", "x1"]);
    kitchen.wait_for_field(X1, "condition", "HELD");
    kitchen.ctl(&["devices", "retire", "x1", "--yes"]);
    assert!(kitchen.post("/v1/devices/x1/resume", "{}").body.to_string().contains("adopt it first"));
    kitchen.ctl(&["devices", "adopt", "x1"]);
    kitchen.wait_for_field(X1, "state", "IDLE");
}

#[test]
fn different_device_kind_needs_adoption_to_reuse_retired_id() {
    let kitchen = Kitchen::open();
    let oven = kitchen.start_device("oven", "");
    kitchen.wait_for_field(X1, "state", "IDLE");
    drop(oven);
    let _camera = kitchen.start_device("camera", "");
    wait_for("the refusal", || kitchen.log_text().contains("retire it first").then_some(()));
    kitchen.ctl(&["devices", "retire", "x1", "--yes"]);
    kitchen.wait_for_field(X1, "kind", "camera");
    assert_eq!(kitchen.get(X1).body["state"], "RETIRED");
    kitchen.ctl(&["devices", "adopt", "x1"]);
    kitchen.wait_for_field(X1, "state", "IDLE");
}
