//! Tests the last resort, which asks only whether pizzas advance.

use brigade_kitchen::dish::TemperatureRange;
use brigade_kitchen::recipe::Gate;
use brigade_kitchen::{Command, Directive, Hindrance, Millis, PizzaState, Recipe, StandstillWatch};

use crate::line::{Line, quick};

/// Returns the time until the first alarm. `pass` lets one second go by.
fn watch(line: &mut Line, seconds: Millis, pass: impl Fn(&mut Line)) -> Option<Millis> {
    let mut watch = StandstillWatch::default();
    (0..seconds).find_map(|_| {
        pass(line);
        watch.observe(line.kitchen(), line.now)
    })
}

fn cook(line: &mut Line) {
    line.pass(1_000);
}

#[test]
fn waiting_order_raises_alarm_without_known_cause_until_pizza_advances() {
    let mut line = Line::new(1, 1, 1, 0);
    let mut watch = StandstillWatch::default();
    line.order("o1", &["plain"]);
    let began = line.now;
    let alarms = [0, 45_000, 45_001].map(|ms| watch.observe(line.kitchen(), began + ms));
    assert_eq!(alarms, [None, None, Some(45_001)]);
    line.until_state(PizzaState::Baking);
    assert_eq!(watch.observe(line.kitchen(), began + 46_000), None);
}

#[test]
fn running_step_explains_only_its_own_time() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until("the robot works", |line| line.kitchen().attempts().any(|attempt| attempt.started_at.is_some()));
    let max_ms = line.kitchen().attempts().find_map(|attempt| attempt.max_ms).unwrap();
    let waited_ms = watch(&mut line, 600, |line| line.now += 1_000).expect("an alarm");
    assert!((1..=1_000).contains(&(waited_ms - 45_000 - max_ms)), "{waited_ms} ms");
}

#[test]
fn idle_kitchen_rush_and_long_bake_raise_no_alarm() {
    let mut line = Line::new(1, 1, 1, 1);
    assert_eq!(watch(&mut line, 100, cook), None);
    line.request(Command::PutRecipe { recipe: Recipe { bake_ms: 400_000, ..quick("deep", Gate::None) } });
    line.order("o1", &["plain", "deep", "plain", "plain"]);
    assert_eq!(watch(&mut line, 900, cook), None);
    assert!(line.end_of("o1").is_some());
}

#[test]
fn warming_oven_raises_no_alarm() {
    let mut line = Line::new(1, 1, 1, 0);
    let bake_temp_c = Some(TemperatureRange { min: 400, max: 450 });
    line.request(Command::PutRecipe { recipe: Recipe { bake_temp_c, ..quick("hot", Gate::None) } });
    line.order("o1", &["hot", "hot"]);
    // The oven is too cold for every recipe, then only for this one, and then ready.
    for celsius in [20, 300, 420] {
        line.device("oven1").chamber_c = Some(celsius);
        assert_eq!(watch(&mut line, 150, cook), None, "{celsius} °C");
    }
    assert!(line.end_of("o1").is_some());
}

#[test]
fn hold_raises_no_alarm_while_it_lasts_or_afterwards() {
    for device in ["b1", "oven1", "a1"] {
        let mut line = Line::new(1, 1, 1, 0);
        line.order("o1", &["plain", "plain"]);
        line.until_state(PizzaState::Prepping);
        line.direct(device, Directive::Hold);
        assert_eq!(watch(&mut line, 200, cook), None, "{device}");
        line.direct(device, Directive::Resume);
        assert_eq!(watch(&mut line, 100, cook), None, "{device}");
    }
}

/// Lets a minute pass, and returns what the oldest hindered order waits for. No alarm may be raised meanwhile.
fn explain_minute(line: &mut Line, watch: &mut StandstillWatch) -> Option<(String, Hindrance)> {
    let mut wait = None;
    for _ in 0..60 {
        cook(line);
        assert_eq!(watch.observe(line.kitchen(), line.now), None);
        wait = watch.find_long_wait(line.kitchen(), line.now);
    }
    wait.map(|wait| (wait.order.to_string(), wait.hindrance))
}

#[test]
fn order_that_backend_does_not_acknowledge_is_explained_within_a_minute() {
    let mut line = Line::new(1, 1, 1, 0);
    let mut watch = StandstillWatch::default();
    line.backend_answers = false;
    for number in 1..=9 {
        line.assign(&format!("o{number}"), &["plain"], 1);
    }
    // The assignment lease ends after five of these minutes.
    for _ in 0..7 {
        assert_eq!(explain_minute(&mut line, &mut watch), Some(("o1".to_owned(), Hindrance::Backend)));
    }
    line.backend_answers = true;
    assert_eq!(explain_minute(&mut line, &mut watch), None);
}

#[test]
fn order_in_held_device_is_explained_within_a_minute() {
    let mut line = Line::new(1, 1, 1, 0);
    let mut watch = StandstillWatch::default();
    // The pizza must not burn within that minute.
    line.request(Command::PutRecipe { recipe: Recipe { window_ms: 400_000, ..quick("patient", Gate::None) } });
    line.order("o1", &["patient"]);
    line.until_state(PizzaState::Baking);
    line.direct("oven1", Directive::Hold);
    assert_eq!(explain_minute(&mut line, &mut watch), Some(("o1".to_owned(), Hindrance::Hold)));
}
