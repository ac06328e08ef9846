//! Tests the stored plan, including its explanations and forecasts. The plan must survive a failover and an upgrade from rules version 5.

use brigade_kitchen::recipe::{BURN_PRICE_MAX, NMinusOne};
use brigade_kitchen::{Command, Gate, Kitchen, NewOrder, OrderStatus, PizzaState, Recipe, Reply, Settings};

use crate::line::{Line, quick};

fn list_reasons(kitchen: &Kitchen) -> Vec<&'static str> {
    kitchen.pizzas().filter_map(|pizza| kitchen.explain_pizza(pizza.id)).map(|why| why.reason).collect()
}

/// Returns a kitchen that has started an order with one short bake and one long bake.
fn start_uneven_order() -> Line {
    let mut line = Line::new(2, 2, 2, 0);
    line.request(Command::PutRecipe { recipe: Recipe { bake_ms: 60_000, ..quick("thick", Gate::None) } });
    line.order("o", &["plain", "thick"]);
    line.until("a pizza is baking", |l| l.kitchen().pizzas().any(|pizza| pizza.state == PizzaState::Baking));
    line
}

#[test]
fn short_bake_waits_for_rest_of_order_across_failover() {
    let mut line = start_uneven_order();
    assert_eq!(list_reasons(line.kitchen()), ["together", "baking"]);
    assert!(Kitchen::from_rows(line.kitchen().rows()).unwrap() == *line.kitchen());
    line.take_charge(true);
    line.until("it is ready", |l| l.end_of("o") == Some(OrderStatus::Ready));
    let pizzas = line.archived(&"o".parse().unwrap()).unwrap().pizzas;
    let spread_ms = pizzas[0].since.abs_diff(pizzas[1].since);
    assert!(spread_ms < 25_000, "{spread_ms}");
    line.assert_sound();
}

#[test]
fn batch_of_orders_is_planned_by_its_last_entry_or_by_next_leader() {
    for loses_last_entry in [false, true] {
        let mut line = Line::new(2, 2, 2, 0);
        for id in ["a", "b"] {
            let new = NewOrder::new(id.parse().unwrap(), vec!["plain".parse().unwrap()]);
            line.request(Command::PlaceOrder(NewOrder { is_followed: true, ..new }));
        }
        assert_eq!(Vec::from_iter(line.kitchen().pizzas().map(|pizza| pizza.state)), [PizzaState::Queued; 2]);
        if loses_last_entry {
            line.take_charge(true);
        } else {
            line.order("c", &["plain"]);
            assert!(line.kitchen().pizzas().any(|pizza| pizza.state == PizzaState::Prepping));
        }
        line.until("both are ready", |l| ["a", "b"].map(|id| l.end_of(id)) == [Some(OrderStatus::Ready); 2]);
        line.assert_sound();
    }
}

#[test]
fn calibration_counts_order_that_is_ready_by_forecast_time() {
    let mut line = start_uneven_order();
    let (from, quote) = (line.kitchen().now(), line.kitchen().forecast_order(&"o".parse().unwrap()).unwrap());
    line.until("it is ready", |l| l.end_of("o").is_some());
    assert!((quote.p50_ms * 9 / 10..=quote.p95_ms).contains(&(line.now - from)), "{quote:?}");
    let calibration = line.kitchen().meta().calibration;
    assert_eq!((calibration.kept, calibration.missed), (1, 0));
}

#[test]
fn explanation_for_overtaken_pizza_names_other_order_and_reason() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("first", &["plain"]);
    line.order("second", &["plain"]);
    line.configure(|s| s.promise_ms = 60_000);
    line.order("urgent", &["plain"]);
    let pizza = line.kitchen().order(&"second".parse().unwrap()).unwrap().pizzas[0];
    let why = line.kitchen().explain_pizza(pizza).unwrap();
    assert!(why.text.ends_with("Order urgent goes first because it is promised earlier"), "{why:?}");
}

#[test]
fn burn_price_requires_valid_value() {
    let priced = |burn_price| Settings { burn_price, n_minus_one: NMinusOne::Off, ..Settings::default() };
    for settings in [priced(0), priced(BURN_PRICE_MAX + 1)] {
        assert!(matches!(Line::bare().request(Command::Configure { settings }), Reply::Refused(_)));
    }
}
