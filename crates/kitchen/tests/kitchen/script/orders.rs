//! Chapters of the script about orders and the menu.

use brigade_kitchen::recipe::KEPT_MIN;
use brigade_kitchen::{Decision, Gate, PizzaState, Role};
use serde_json::{Value, json};

use crate::line::{Line, quick};

fn place(line: &mut Line, id: &str, mut order: Value) {
    (order["id"], order["priority"]) = (json!(id), json!(0));
    line.send(json!({ "place_order": order }));
}

pub fn cook_dinner(line: &mut Line) {
    line.call_as("web", Role::Shop);
    line.order("dinner", &["plain", "seen", "strict", "plain", "seen", "plain"]);
    line.order("dinner", &["plain"]);
    line.order("unknown", &["calzone"]);
    place(line, "..", json!({ "items": ["plain"] }));
    line.order("empty", &[]);
    line.order("regretted", &["plain"]);
    line.call_as("app", Role::Shop);
    line.cancel("regretted");
    line.call_as("ann", Role::Operator);
    line.cancel("regretted");
    line.cancel("not-yet-placed");
    line.order("not-yet-placed", &["plain"]);
    line.send(json!({ "collect_order": { "order": "dinner" } }));
    line.configure(|settings| settings.open_pizzas_max = 6);
    line.order("too-many", &["plain"; 3]);
    line.configure(|settings| settings.open_pizzas_max = 1_000);
    for draining in [true, true, false] {
        line.order(&format!("while-draining-{}", line.index), &["plain"]);
        line.send(json!({ "drain": { "draining": draining } }));
    }
    line.finish_work();
    line.send(json!({ "collect_order": { "order": "dinner" } }));
    line.send(json!({ "change_order": { "order": "dinner", "change": "undo_collection" } }));
    line.cancel("dinner");
}

pub fn sell_out(line: &mut Line) {
    let mut recipe = json!(quick("dish", Gate::None));
    recipe["uses"] = json!({ "cheese": 100, "dough": 1 });
    recipe["allergens"] = json!(["milk"]);
    recipe["price"] = json!({ "amount": 950, "currency": "EUR" });
    recipe["sizes"] = json!({ "large": { "title": "Large", "uses_pct": 130 } });
    recipe["options"] = json!({
        "tuna": { "title": "Tuna", "uses": { "fish": 40 }, "allergens": ["fish"] },
        "cheese": { "title": "Cheese", "uses": { "cheese": 50 } },
    });
    if line.send(json!({ "put_recipe": { "recipe": recipe } })).is_none() {
        return;
    }
    let change = |line: &mut Line, change: Value| line.send(json!({ "change_menu": change }));
    change(line, json!({ "count_stock": { "ingredient": "cheese", "level": 400, "low": 100 } }));
    change(line, json!({ "count_stock": { "ingredient": "dough", "level": 20 } }));
    line.device("b1").hoppers = serde_json::from_value(json!({ "fish": 10 })).expect("valid amounts");
    let large = json!({ "recipe": "dish", "size": "large", "options": [{ "id": "tuna", "part": "left" }] });
    let bare = json!({ "recipe": "dish", "options": [{ "id": "cheese", "quantity": 0 }] });
    place(line, "custom", json!({ "items": [large, bare], "note": "ring twice" }));
    line.order("short", &["dish"; 3]);
    let until_wall = line.kitchen().wall() + 20_000;
    change(line, json!({ "mark_sold_out": { "article": { "option": "tuna" }, "mark": { "until_wall": until_wall } } }));
    change(line, json!({ "mark_sold_out": { "article": { "recipe": "dish" }, "mark": { "until_wall": null } } }));
    line.order("marked", &["dish"]);
    change(line, json!({ "mark_available": { "article": { "recipe": "dish" } } }));
    change(line, json!({ "add_delivery": { "ingredient": "cheese", "delivery": "monday", "amount": 500 } }));
    line.finish_work();
    line.device("b1").hoppers.clear();
    change(line, json!({ "forget_count": { "ingredient": "cheese" } }));
    change(line, json!({ "remove_recipe": { "recipe": "dish" } }));
}

pub fn change_orders(line: &mut Line) {
    line.order("changed", &["plain"; 4]);
    let items = json!({ "items": ["plain", "plain", "plain", "seen"], "previous": null });
    line.send(json!({ "change_order": { "order": "changed", "change": { "items": items } } }));
    line.until_state(PizzaState::Baking);
    let pizza = line.pizza().id;
    line.send(json!({ "remake_pizza": { "pizza": pizza, "actor": "ann", "reason": "wrong topping" } }));
    line.send(json!({ "change_order": { "order": "changed", "change": { "cancel_pizza": { "pizza": pizza } } } }));
}

pub fn cook_orders_for_later(line: &mut Line) {
    let wall = line.wall_offset + line.now;
    for (n, in_ms) in [120_000, 125_000, 150_000, 1].into_iter().enumerate() {
        place(line, &format!("later-{n}"), json!({ "items": ["plain", "seen", "plain"], "ready_wall": wall + in_ms }));
    }
    for n in 0..6 {
        line.pass(20_000);
        line.order(&format!("meanwhile-{n}"), &["plain"]);
    }
}

pub fn keep_hours(line: &mut Line) {
    let wall = line.wall_offset + line.now;
    let tomorrow = json!({ "day": wall / 86_400_000 + 1, "periods": [{ "opens": 660, "closes": 1_500 }] });
    let zone = |seconds: i32| json!({ "name": "Europe/Rome", "offsets": [{ "from_wall": 0, "seconds": seconds }] });
    let hours =
        json!({ "week": vec![json!([]); 7], "exceptions": [tomorrow], "last_order_ms": 1_800_000, "zone": zone(0) });
    if line.send(json!({ "put_hours": { "hours": hours } })).is_none() {
        return;
    }
    line.send_in_tenure(json!({ "localize_hours": { "zone": zone(3_600) } }));
    line.order("while-closed", &["plain"]);
    let noon = wall.next_multiple_of(86_400_000) + 43_200_000;
    line.send(json!({ "drain": { "draining": true } }));
    place(line, "for-lunch", json!({ "items": ["plain"], "ready_wall": noon }));
    line.send(json!({ "drain": { "draining": false } }));
    let edit = |line: &mut Line, edit: Value| {
        line.send(json!({ "change_order": { "order": "for-lunch", "change": { "edit": edit } } }))
    };
    edit(line, json!({ "note": "thin", "items": ["seen", "plain"], "time": { "ready_wall": noon + 3_600_000 } }));
    edit(line, json!({ "time": {} }));
    line.send(json!({ "put_hours": { "hours": null } }));
    edit(line, json!({ "time": {} }));
}

pub fn roll_back(line: &mut Line) {
    let parts =
        json!([{ "recipe": "plain" }, { "recipe": "special" }, { "setting": "promise_ms" }, { "recipe": "seen" }]);
    if line.send(json!({ "change_originals": { "keep": parts } })).is_none() {
        return;
    }
    for id in ["plain", "special"] {
        line.send(json!({ "put_recipe": { "recipe": quick(id, Gate::Wanted) } }));
    }
    line.configure(|settings| settings.promise_ms = 1_500_000);
    line.send(json!({ "change_originals": { "forget": [parts[3]] } }));
    for part in parts.as_array().expect("it is a list") {
        line.send(json!({ "change_originals": { "restore": part } }));
    }
}

pub fn follow_backend(line: &mut Line) {
    // The backend's clock is 59 minutes ahead.
    let ready_wall = line.kitchen().meta().wall + 3_600_000;
    line.send_in_tenure(json!({ "take_assignment": {
            "id": "early", "assignment": 1, "items": ["plain"], "priority": 0, "promise_ms": 60_000, "ready_wall": ready_wall,
        } }));
    line.cancel("early");
    for id in ["assigned", "revoked", "withdrawn"] {
        line.assign(id, &["plain", "plain"], 1);
    }
    line.assign("refused", &["calzone"], 1);
    let change = json!({ "backend_items": { "assignment": 1, "number": 1, "items": ["plain"], "revision": null } });
    line.send(json!({ "change_order": { "order": "withdrawn", "change": change } }));
    line.send_in_tenure(json!({ "follow_backend": {
        "lease_until": line.now + 300_000, "acknowledged": 0, "logged": 7, "revoked": [["revoked", 1]],
        "cancelled": [["withdrawn", 1, "the guest left"]], "configuration": { "version": 2, "refused": null },
    } }));
}

pub fn fill_archive(line: &mut Line) {
    line.configure(|settings| (settings.archive_orders_max, settings.food_safety_records_max) = (KEPT_MIN, KEPT_MIN));
    line.send(json!({ "hold_zone": { "zone": "", "held": true, "actor": "ann" } }));
    for id in (0..KEPT_MIN).map(|n| format!("filler-{n}")) {
        line.order(&id, &["plain"]);
        line.cancel(&id);
    }
    line.send(json!({ "hold_zone": { "zone": "", "held": false, "actor": "ann" } }));
}

pub fn sleep_through_night(line: &mut Line) {
    let ready_wall = line.wall_offset + line.now + 3_600_000;
    place(line, "missed", json!({ "items": ["plain"], "ready_wall": ready_wall }));
    line.order("half-made", &["plain"; 6]);
    line.until("a pizza is packed", |line| line.kitchen().pizzas().any(|pizza| pizza.state == PizzaState::Packed));
    line.wall_offset += 12 * 3_600_000;
    line.take_charge(false);
    line.pass(60_000);
    let late = json!({ "id": "late", "assignment": 1, "items": ["plain"], "priority": 0, "promise_ms": 0, "late_ms": 9_000_000, "receipt": "r1" });
    line.send_in_tenure(json!({ "take_assignment": late }));
    if let Some(incident) = line.questions().pop() {
        line.decide(incident.id, Decision::GiveUp);
    }
}

pub fn strand_order(line: &mut Line) {
    line.order("stranded", &["plain"; 4]);
    line.send_in_tenure(json!({ "limit_bakes": { "bake_ms_max": 30_000 } }));
    line.pass(10_000);
    line.answer_all();
    line.send_in_tenure(json!({ "limit_bakes": { "bake_ms_max": 300_000 } }));
}
