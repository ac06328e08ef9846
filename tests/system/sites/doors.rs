//! Tests the settings for doors, and `guarded_cell` through the API.

use brigade_testkit::process::Kitchen;
use serde_json::json;

const PATH: &str = "/v1/kitchen/settings";

#[test]
fn door_needs_known_oven_and_survives_client_that_does_not_know_it() {
    let kitchen = Kitchen::open();
    let _oven = kitchen.start_device("oven", "");
    kitchen.wait_for_field("/v1/devices/x1", "state", "IDLE");
    let released = kitchen.get(PATH).body;
    for name in ["one_door_ovens", "multi_door_ovens"] {
        let put = |ovens: &[&str]| {
            let mut settings = released.clone();
            settings[name] = json!(ovens);
            kitchen.put(PATH, settings.to_string())
        };
        assert_eq!(put(&["x2"]).status, 404);
        assert_eq!(put(&["x1"]).status, 200);
        assert_eq!(kitchen.put(PATH, released.to_string()).body[name], json!(["x1"]));
        assert_eq!(put(&[]).body, released);
    }
}

#[test]
fn guarded_cell_survives_client_that_does_not_know_it() {
    let kitchen = Kitchen::open_with(|node| node.more = "settings.guarded_cell = false".to_owned());
    let released = kitchen.get(PATH).body;
    let put = |is_guarded: bool| {
        let mut settings = released.clone();
        settings["guarded_cell"] = json!(is_guarded);
        kitchen.put(PATH, settings.to_string())
    };
    assert_eq!(put(true).status, 200);
    assert_eq!(kitchen.put(PATH, released.to_string()).body["guarded_cell"], true);
    assert_eq!(put(false).body, released);
}
