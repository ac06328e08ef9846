//! Tests that an order's options and notes reach a robot's script, and that hopper levels reach the API.

use brigade_protocol::{dish, item};
use serde_json::{Value, json};

use crate::robot::process::{Kitchen, Process, brigade, run, wait_for};

/// A deliberately unsafe script that evaluates the guest's notes.
const SCRIPT: &str = r#"[ "$1" = prep ] || exit 0
eval "echo $DEVICE_NOTE $DEVICE_ORDER_NOTE" >notes
echo '{"hoppers": {"cheese": 900.5, "ham": -3, "broken": null}}'
printf '["%s", %s, %s]' "$DEVICE_SIZE" "$DEVICE_OPTIONS" "$DEVICE_RECIPE_PARAMS" >params"#;

#[test]
fn largest_item_reaches_script_and_notes_cannot_inject_commands() {
    let ids: Vec<String> = (0..item::OPTIONS_MAX).map(|n| format!("o{n:047}")).collect();
    let (id, filler) = (&ids[0], "x".repeat(dish::PARAMS_BYTES_MAX - r#"{"a":"","b":0.25}"#.len()));
    let mut recipe = json!(brigade_kitchen::recipe::built_in_menu()[0]);
    recipe["id"] = json!(id);
    recipe["params"] = json!({ "a": filler, "b": 0.25 });
    recipe["sizes"] = json!({ id: { "title": "", "uses_pct": 100 } });
    recipe["options"] = ids.iter().map(|id| (id.clone(), json!({ "title": "" }))).collect();
    let menu = toml::to_string(&json!({ "menu": { "speed": 60, "recipes": [recipe] } })).unwrap();
    let kitchen = Kitchen::open_with(|node| node.more = menu).with_devices();
    for robot in kitchen.devices().iter().filter(|device| device["kind"] == "robot.before_oven") {
        assert_eq!(
            run(brigade(&["ctl", "--api", &kitchen.api(), "devices", "drain", robot["id"].as_str().unwrap()])).code(),
            0
        );
    }
    let dir = kitchen.dir.path();
    std::fs::write(dir.join("arm.sh"), SCRIPT).unwrap();
    let mut robot = brigade(&["robot", "--kind", "before-oven", "--broker", &kitchen.node.broker, "--simulated"]);
    robot.args(["--exec", "sh arm.sh"]).current_dir(dir).env("XDG_STATE_HOME", dir);
    let _robot = Process::start(robot, &dir.join("robot.log"));

    let note = format!("{:<1$}", "1/2 cheese, -onion; a $(b) `c` >d", item::NOTE_CHARS_MAX);
    let options: Value = ids.iter().map(|id| json!({ "id": id, "quantity": 1.5, "part": "right" })).collect();
    let order = json!({ "items": [{ "recipe": id, "size": id, "options": options, "note": note }], "note": note });
    wait_for("the order to be accepted", || kitchen.put("/v1/orders/a", order.to_string()).body["number"].as_u64());
    let read = |name: &str| std::fs::read_to_string(dir.join(name)).ok().filter(|text| !text.is_empty());
    let params: Value = wait_for("the parameters", || serde_json::from_str(&read("params")?).ok());
    assert_eq!(params, json!([id, options, recipe["params"]]));
    assert_eq!(
        wait_for("the notes", || read("notes")).trim(),
        ["1/2 cheese, -onion； a ＄（b） ｀c｀ ＞d …"; 2].join(" ")
    );
    let stock = wait_for("the hoppers", || {
        kitchen.get("/v1/ingredients").body["items"].as_array().filter(|all| !all.is_empty()).cloned()
    });
    assert_eq!(
        stock.iter().map(|i| json!([i["id"], i["level"]])).collect::<Value>(),
        json!([["cheese", 900], ["ham", 0]])
    );
}
