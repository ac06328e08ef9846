//! Chapter of the script with requests that the kitchen refuses. The audit log stores the reason for each refusal.

use brigade_kitchen::{Directive, Gate};
use serde_json::{Value, json};

use crate::line::{Line, quick};

pub fn send_invalid_requests(line: &mut Line) {
    put_invalid_recipes(line);
    put_invalid_settings(line);
    place_invalid_orders(line);
    address_unknown_objects(line);
    for (name, life_ms) in [("a:b", 1_000), ("brief", 1)] {
        let new = json!({ "id": "bad", "name": name, "role": "viewer", "hash": "f".repeat(64), "life_ms": life_ms });
        line.send(json!({ "add_token": { "new": new, "first": false, "actor": "ann" } }));
    }
    line.send(json!({ "hold_zone": { "zone": "z".repeat(49), "held": true, "actor": "ann" } }));
    for directive in [Directive::Release, Directive::HeatOff] {
        line.send(json!({ "direct_device": { "device": "b1", "directive": directive, "actor": "ann" } }));
    }
}

/// Returns `valid` with the fields of `change`.
fn merge(mut valid: Value, change: Value) -> Value {
    valid.as_object_mut().expect("it is an object").extend(change.as_object().expect("it is an object").clone());
    valid
}

fn put_invalid_recipes(line: &mut Line) {
    let allergens: Vec<String> = (0..49).map(|n| format!("a{n}")).collect();
    for change in [
        json!({ "prep_ms": 0 }),
        json!({ "title": "t".repeat(201) }),
        json!({ "allergens": allergens }),
        json!({ "uses": { "dough": 0 } }),
        json!({ "price": { "amount": 1, "currency": "euro" } }),
        json!({ "sizes": { "tiny": { "title": "Tiny", "uses_pct": 0 } } }),
        json!({ "options": { "ham": { "title": "Ham", "quantity_max": 11 } } }),
        json!({ "options": { "ham": { "title": "t".repeat(101) } } }),
    ] {
        line.send(json!({ "put_recipe": { "recipe": merge(json!(quick("bad", Gate::None)), change) } }));
    }
}

fn put_invalid_settings(line: &mut Line) {
    for change in [json!({ "lease_ms": 0 }), json!({ "shelves": { "s1": 17 } }), json!({ "archive_orders_max": 1 })] {
        line.send(json!({ "configure": { "settings": merge(json!(line.kitchen().settings()), change) } }));
    }
}

fn place_invalid_orders(line: &mut Line) {
    let with_options = |ids: Vec<String>| {
        let options: Vec<Value> = ids.iter().map(|id| json!({ "id": id })).collect();
        json!({ "items": [{ "recipe": "plain", "options": options }] })
    };
    for change in [
        json!({ "items": [] }),
        json!({ "items": vec!["plain"; 101] }),
        json!({ "items": ["unknown"] }),
        json!({ "promise_ms": 86_400_001 }),
        json!({ "note": "n".repeat(3_001) }),
        json!({ "note": "bell\u{7}" }),
        json!({ "ticket": { "display_number": "1".repeat(17) } }),
        json!({ "ready_wall": 1 }),
        json!({ "ready_wall": u64::MAX }),
        with_options(vec!["ham".into()]),
        with_options(vec!["ham".into(); 2]),
        with_options((0..13).map(|n| format!("o{n}")).collect()),
    ] {
        let valid = json!({ "id": "bad", "items": ["plain"], "priority": 0, "promise_ms": null });
        line.send(json!({ "place_order": merge(valid, change) }));
    }
}

fn address_unknown_objects(line: &mut Line) {
    for command in [
        json!({ "collect_order": { "order": "unknown" } }),
        json!({ "remake_pizza": { "pizza": "1.0.0", "actor": "ann", "reason": "cold" } }),
        json!({ "direct_device": { "device": "unknown", "directive": "hold", "actor": "ann" } }),
        json!({ "decide_incident": { "incident": 999, "decision": { "decision": "good" }, "actor": "ann", "reason": "" } }),
        json!({ "change_menu": { "remove_recipe": { "recipe": "unknown" } } }),
        json!({ "change_webhook": { "remove": { "id": "unknown" } } }),
    ] {
        line.send(command);
    }
}
