//! Tests sides: items that have stock and allergens, but never meet a device.

use brigade_kitchen::backend::configuration::read_recipe;
use brigade_kitchen::{Command, Gate, MenuChange, OrderStatus, Recipe, Refusal, Reply};
use serde_json::json;

use crate::line::{Line, quick};

pub fn cola() -> Recipe {
    read_recipe("cola", &json!({ "title": "Cola", "kind": "side", "allergens": ["sulphites"] })).unwrap()
}

fn stock_cola(mut line: Line, level: u64) -> Line {
    line.request(Command::PutRecipe { recipe: cola() });
    line.request(Command::ChangeMenu(MenuChange::CountStock {
        ingredient: "cola".parse().unwrap(),
        level,
        low: Some(0),
    }));
    line
}

fn count_cola(line: &Line) -> (Option<u64>, u64) {
    line.kitchen().forecast_stock().iter().map(|stock| (stock.level, stock.reserved)).next().unwrap()
}

#[test]
fn side_stays_with_its_order_and_takes_stock_once_the_order_is_ready() {
    let mut line = stock_cola(Line::new(1, 1, 2, 0), 3);
    line.order("o1", &["cola", "plain", "cola"]);
    assert_eq!((line.kitchen().pizzas().count(), count_cola(&line)), (1, (Some(3), 2)));
    assert!(matches!(line.order("o2", &["cola", "cola"]), Reply::Refused(Refusal::SoldOut { .. })));
    assert!(matches!(line.order("o1", &["cola", "plain", "cola"]), Reply::Placed { created: false, .. }));
    line.until("the order is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
    let order = line.archived(&"o1".parse().unwrap()).unwrap().order;
    assert_eq!(
        (json!(order.list_items()), json!(order.sides[0].allergens)),
        (json!(["plain", "cola", "cola"]), json!(["sulphites"]))
    );
    assert_eq!(count_cola(&line), (Some(1), 0));
    line.assert_sound();
}

#[test]
fn order_of_sides_is_ready_at_once_even_without_devices() {
    let mut line = stock_cola(Line::bare(), 3);
    line.order("o1", &["cola"]);
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn backend_order_of_sides_waits_until_backend_has_cleared_it() {
    let mut line = stock_cola(Line::new(1, 1, 2, 0), 3);
    line.backend_answers = false;
    line.assign("o1", &["cola"], 1);
    line.pass(5_000);
    assert_eq!(line.end_of("o1"), None);
    line.answer_for_backend();
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn changed_or_cancelled_order_frees_its_sides() {
    let mut line = stock_cola(Line::bare(), 3);
    line.order("o1", &["plain", "cola", "cola"]);
    let change = json!({ "change_order": { "order": "o1", "change": { "items": { "items": ["plain", "cola"], "previous": null } } } });
    assert_eq!(line.request(serde_json::from_value(change).unwrap()), Reply::Done);
    assert_eq!(count_cola(&line), (Some(3), 1));
    assert!(matches!(line.request(Command::PutRecipe { recipe: quick("cola", Gate::None) }), Reply::Refused(_)));
    line.cancel("o1");
    assert_eq!(count_cola(&line), (Some(3), 0));
    line.assert_sound();
}
