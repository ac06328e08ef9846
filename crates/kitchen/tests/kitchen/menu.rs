//! Tests options, allergens, sold-out marks and stock.

use brigade_kitchen::menu::{Outlook, Urgency};
use brigade_kitchen::{Command, Directive, Gate, OrderStatus, PizzaState, Question, Refusal, Reply};
use serde_json::{Value, from_value, json};

use crate::line::{Line, quick};

fn put_dish(line: &mut Line, change: impl FnOnce(&mut Value)) -> Reply {
    let mut recipe = json!(quick("dish", Gate::None));
    recipe["uses"] = json!({ "cheese": 100 });
    recipe["allergens"] = json!(["milk"]);
    recipe["sizes"] = json!({ "large": { "title": "Large", "uses_pct": 150 } });
    recipe["options"] = json!({ "tuna": { "title": "Tuna", "uses": { "fish": 40 }, "allergens": ["fish"] } });
    recipe["params"] = json!({ "spiral": [0.25, null] });
    change(&mut recipe);
    line.request(Command::PutRecipe { recipe: from_value(recipe).unwrap() })
}

fn open_line() -> Line {
    let mut line = Line::new(2, 2, 2, 0);
    put_dish(&mut line, |_| {});
    line
}

fn change(line: &mut Line, change: Value) -> Reply {
    line.request(Command::ChangeMenu(from_value(change).unwrap()))
}

fn count_cheese(line: &mut Line, level: u64) {
    change(line, json!({ "count_stock": { "ingredient": "cheese", "level": level } }));
}

fn order_tuna(line: &mut Line, id: &str, quantity: f64) -> Reply {
    let item = json!({ "recipe": "dish", "size": "large", "options": [{ "id": "tuna", "quantity": quantity, "part": "left" }] });
    line.request(Command::PlaceOrder(from_value(json!({ "id": id, "items": [item], "priority": 0 })).unwrap()))
}

fn is_sold_out(reply: Reply) -> bool {
    assert!(matches!(reply, Reply::Placed { .. } | Reply::Refused(Refusal::SoldOut { .. })), "{reply:?}");
    matches!(reply, Reply::Refused(_))
}

fn forecast_cheese(line: &Line) -> Outlook {
    line.kitchen().forecast_stock().remove(0)
}

fn list_refills(line: &Line) -> Vec<(Option<String>, Urgency)> {
    let read = |question| match question {
        Question::Refill(refill) => (refill.device.map(String::from), refill.urgency),
        other => panic!("{other:?}"),
    };
    line.questions().into_iter().map(|incident| read(incident.question)).collect()
}

fn hold(line: &mut Line, held: bool) {
    line.request(Command::HoldZone { zone: String::new(), held, actor: "op".to_owned() });
}

fn finish(line: &mut Line, id: &str) {
    line.restore_third();
    line.until("the order is ready", |line| line.end_of(id) == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn marking_item_sold_out_blocks_only_new_orders_that_need_it() {
    let cases =
        [("recipe", "dish", true), ("option", "large", true), ("option", "tuna", false), ("ingredient", "fish", false)];
    for (kind, id, stops_pizza_without_tuna) in cases {
        let mut line = open_line();
        order_tuna(&mut line, "before", 1.0);
        change(&mut line, json!({ "mark_sold_out": { "article": { kind: id }, "mark": {} } }));
        assert!(is_sold_out(order_tuna(&mut line, "new", 1.0)) && !is_sold_out(order_tuna(&mut line, "before", 1.0)));
        assert_eq!(is_sold_out(order_tuna(&mut line, "without", 0.0)), stops_pizza_without_tuna);
        finish(&mut line, "before");
        change(&mut line, json!({ "mark_available": { "article": { kind: id } } }));
        assert!(!is_sold_out(order_tuna(&mut line, "new", 1.0)));
    }
}

#[test]
fn timed_sold_out_mark_expires_while_kitchen_is_idle() {
    let mut line = open_line();
    let mark = json!({ "until_wall": line.kitchen().wall() + 20_000 });
    change(&mut line, json!({ "mark_sold_out": { "article": { "recipe": "dish" }, "mark": mark } }));
    let admits = |due_in_ms| line.kitchen().admit_items(&["dish".parse().unwrap()], &[], due_in_ms).is_ok();
    assert_eq!([10_000, 30_000].map(admits), [false, true]);
    line.pass(21_000);
    assert_eq!(line.kitchen().marks().count(), 0);
}

#[test]
fn removing_recipe_preserves_its_version_and_lets_open_orders_finish() {
    let mut line = open_line();
    line.order("a", &["dish"; 3]);
    change(&mut line, json!({ "remove_recipe": { "recipe": "dish" } }));
    assert!(matches!(line.order("b", &["dish"]), Reply::Refused(Refusal::UnknownRecipe { .. })));
    finish(&mut line, "a");
    put_dish(&mut line, |_| {});
    assert_eq!(line.kitchen().recipe(&"dish".parse().unwrap()).unwrap().version, 2);
}

#[test]
fn dish_is_sold_out_as_soon_as_orders_reserve_the_stock() {
    let mut line = open_line();
    count_cheese(&mut line, 650);
    line.order("a", &["dish"; 2]);
    assert_eq!((list_refills(&line), forecast_cheese(&line).runs_out_in_ms), (vec![(None, Urgency::Low)], None));
    assert!(is_sold_out(line.order("b", &["dish"; 5])) && !is_sold_out(line.order("b", &["dish"; 4])));
    assert!(is_sold_out(line.order("c", &["dish"])));
    assert_eq!(list_refills(&line), [(None, Urgency::Out)]);
    line.cancel("b");
    assert!(!is_sold_out(line.order("c", &["dish"; 4])));
    let expected_at = line.now + forecast_cheese(&line).runs_out_in_ms.unwrap();
    line.until("the cheese is used up", |line| forecast_cheese(line).level == Some(50));
    assert!(line.now.abs_diff(expected_at) < 15_000, "{} instead of {expected_at}", line.now);
    finish(&mut line, "c");
}

#[test]
fn shortage_causes_backend_orders_to_be_returned_and_local_orders_to_wait() {
    let mut line = open_line();
    hold(&mut line, true);
    line.order("local", &["dish"; 2]);
    line.order("other", &["plain"]);
    line.assign("remote", &["dish"], 1);
    count_cheese(&mut line, 100);
    hold(&mut line, false);
    finish(&mut line, "other");
    line.pass(60_000);
    assert_eq!(
        (line.end_of("remote"), list_refills(&line)),
        (Some(OrderStatus::Returned), vec![(None, Urgency::Short)])
    );
    let waiting = line.kitchen().pizzas().find(|pizza| pizza.state == PizzaState::Queued).unwrap();
    assert_eq!(line.kitchen().explain_pizza(waiting.id).unwrap().reason, "no-ingredient");
    let delivery = json!({ "add_delivery": { "ingredient": "cheese", "delivery": "d1", "amount": 1_000 } });
    assert_eq!([change(&mut line, delivery.clone()), change(&mut line, delivery)], [Reply::Done, Reply::Unchanged]);
    finish(&mut line, "local");
    assert_eq!((forecast_cheese(&line).level, list_refills(&line)), (Some(900), vec![]));
}

#[test]
fn robot_with_empty_hopper_receives_no_pizzas_until_refilled() {
    let mut line = open_line();
    let fill = |line: &mut Line, id, level| line.device(id).hoppers = [("cheese".parse().unwrap(), level)].into();
    fill(&mut line, "b1", 99);
    fill(&mut line, "b2", 5_000);
    line.pass(1_000);
    line.order("a", &["dish"; 2]);
    finish(&mut line, "a");
    assert_eq!((line.known("b1").successes_total, list_refills(&line)), (0, vec![(Some("b1".into()), Urgency::Out)]));
    line.direct("b2", Directive::Drain);
    assert!(is_sold_out(line.order("b", &["dish"])));
    count_cheese(&mut line, 9_000);
    for (id, recipe) in [("b", "dish"), ("c", "dish"), ("d", "plain")] {
        line.assign(id, &[recipe], 1);
    }
    finish(&mut line, "d");
    fill(&mut line, "b1", 5_000);
    finish(&mut line, "b");
    assert_eq!(list_refills(&line), []);
}

#[test]
fn remake_keeps_options_and_uses_ingredients_again() {
    let mut line = open_line();
    count_cheese(&mut line, 5_000);
    order_tuna(&mut line, "a", 1.5);
    line.until_state(PizzaState::Baking);
    line.request(Command::RemakePizza { pizza: line.pizza().id, actor: "ann".into(), reason: "torn".into() });
    assert_eq!(json!(line.pizza().uses), json!({ "cheese": 150, "fish": 45 }));
    finish(&mut line, "a");
    assert_eq!(forecast_cheese(&line).level, Some(4_700));
}

#[test]
fn recipe_change_never_removes_allergens_from_started_pizza() {
    let mut line = open_line();
    order_tuna(&mut line, "a", 1.0);
    line.until_state(PizzaState::Baking);
    assert!(matches!(put_dish(&mut line, |recipe| recipe["options"] = json!({})), Reply::Refused(_)));
    put_dish(&mut line, |recipe| recipe["allergens"] = json!(["soy"]));
    finish(&mut line, "a");
    let archived = line.archived(&"a".parse().unwrap()).unwrap();
    assert_eq!(json!(archived.pizzas[0].allergens), json!(["fish", "milk", "soy"]));
}

#[test]
fn restore_keeps_pizza_options_and_reopens_stock_incident() {
    let mut line = open_line();
    hold(&mut line, true);
    order_tuna(&mut line, "a", 1.0);
    count_cheese(&mut line, 0);
    let restored = line.kitchen().clone().restored(2, 1_000_000).unwrap();
    let refills = restored.incidents().filter(|i| matches!(i.question, brigade_kitchen::Question::Refill(_)));
    assert_eq!((brigade_kitchen::state::invariants::check(&restored), refills.count()), (Ok(()), 1));
}

#[test]
fn leftovers_in_separate_hoppers_are_not_combined() {
    let mut line = open_line();
    hold(&mut line, true);
    line.assign("remote", &["dish"], 1);
    for id in ["b1", "b2"] {
        line.device(id).hoppers = [("cheese".parse().unwrap(), 60)].into();
    }
    line.pass(1_000);
    hold(&mut line, false);
    line.until("the order is returned", |line| line.end_of("remote") == Some(OrderStatus::Returned));
    assert!(is_sold_out(line.order("local", &["dish"])));
}

fn put_dish_with_pieces(line: &mut Line) {
    put_dish(line, |recipe| {
        recipe["uses"] = json!({ "dough": 1, "box": 1, "cheese": 100, "onion": 30 });
        recipe["sizes"]["party"] = json!({ "title": "Party", "uses_pct": 200 });
        recipe["options"]["cheese"] = json!({ "title": "Cheese", "uses": { "cheese": 50 } });
        recipe["options"]["red-onions"] = json!({ "title": "Onions", "uses": { "onion": 30 } });
    });
}

/// Orders an item, and returns the ingredients that it reserves.
fn reserve(line: &mut Line, item: Value) -> Value {
    line.request(Command::PlaceOrder(from_value(json!({ "id": "o1", "items": [item], "priority": 0 })).unwrap()));
    json!(line.kitchen().sum_reserved())
}

#[test]
fn size_scales_amounts_but_not_pieces_and_omitted_toppings_take_nothing() {
    let without = |id: &str, part: &str| json!([{ "id": id, "quantity": 0, "part": part }]);
    for (size, options, expected) in [
        ("large", json!([]), json!({ "dough": 1, "box": 1, "cheese": 150, "onion": 45 })),
        ("party", json!([]), json!({ "dough": 1, "box": 1, "cheese": 200, "onion": 60 })),
        ("large", without("cheese", "whole"), json!({ "dough": 1, "box": 1, "onion": 45 })),
        ("party", without("cheese", "left"), json!({ "dough": 1, "box": 1, "cheese": 100, "onion": 60 })),
        ("party", without("red-onions", "whole"), json!({ "dough": 1, "box": 1, "cheese": 200 })),
    ] {
        let mut line = Line::bare();
        put_dish_with_pieces(&mut line);
        assert_eq!(reserve(&mut line, json!({ "recipe": "dish", "size": size, "options": options })), expected);
        line.assert_sound();
    }
}

#[test]
fn size_can_state_exact_amounts() {
    let mut line = Line::bare();
    put_dish(&mut line, |recipe| {
        (recipe["uses"]["dough"], recipe["sizes"]["large"]["uses"]) = (json!(1), json!({ "dough": 2 }));
    });
    assert_eq!(reserve(&mut line, json!({ "recipe": "dish", "size": "large" })), json!({ "cheese": 150, "dough": 2 }));
}

#[test]
fn upgrade_recounts_ingredients_of_open_orders() {
    let mut line = Line::bare();
    put_dish_with_pieces(&mut line);
    assert_eq!(reserve(&mut line, json!({ "recipe": "dish", "size": "large" }))["dough"], 1);
    let scale = |pizza: &mut brigade_kitchen::Pizza| pizza.uses.extend([("dough".parse().unwrap(), 2)]);
    line.age_rows(brigade_kitchen::Rules(7), |state| crate::line::edit_table(state, b'p', scale));
    assert_eq!(json!(line.kitchen().sum_reserved())["dough"], 2);
    line.tenure(Command::RaiseRules { to: brigade_kitchen::Rules::NEWEST });
    assert_eq!(json!(line.kitchen().sum_reserved())["dough"], 1);
    line.assert_sound();
}
