//! Tests ovens that are too cold or too hot.

use brigade_kitchen::dish::TemperatureRange;
use brigade_kitchen::recipe::PREHEAT_MS;
use brigade_kitchen::{Command, Decision, DiscardReason, Gate, Misfit, PizzaState, Question, Recipe, Reply};

use crate::line::{Line, quick};
use crate::safe_food::{baking, discards, ends_ready};

fn put_range(line: &mut Line, id: &str, min: i32, max: i32) -> Reply {
    let recipe = Recipe { bake_temp_c: Some(TemperatureRange { min, max }), ..quick(id, Gate::None) };
    line.request(Command::PutRecipe { recipe: crate::allergens::name_removals(line, recipe) })
}

fn set_chamber(line: &mut Line, oven: &str, celsius: i32) {
    line.device(oven).chamber_c = Some(celsius);
    line.pass(100);
}

#[test]
fn bake_outside_its_range_is_remade() {
    let (none, hot) = (None, Some((400, 450)));
    for (range, temp_dc, fault) in [
        (none, Some(210), Some("TOO_COLD")),
        (none, Some(1_199), Some("TOO_COLD")),
        (none, Some(1_200), None),
        (none, None, None),
        (hot, Some(3_990), Some("TOO_COLD")),
        (hot, Some(4_500), None),
        (hot, Some(4_501), Some("TOO_HOT")),
        (hot, None, None),
        (Some((60, 90)), Some(700), None),
    ] {
        let mut line = baking(1, 1, 1);
        range.into_iter().for_each(|(min, max)| assert_eq!(put_range(&mut line, "plain", min, max), Reply::Done));
        line.device("oven1").temp_dc = temp_dc;
        line.until("the bake has ended", |l| l.state() != Some(PizzaState::Baking));
        line.device("oven1").temp_dc = None;
        ends_ready(&mut line);
        assert_eq!(discards(&line), Vec::from_iter(fault.map(|_| DiscardReason::BakeFailed)), "{range:?} {temp_dc:?}");
        assert!(fault.is_none_or(|code| line.trace.iter().any(|entry| entry.contains(&format!("FAILED {code}")))));
    }
}

#[test]
fn pizza_is_remade_if_oven_goes_cold_and_reports_no_mean_temperature() {
    for is_cut_off in [false, true] {
        let mut line = baking(1, 2, 1);
        let oven = line.pizza().oven.clone().unwrap().device;
        set_chamber(&mut line, oven.as_str(), 21);
        line.device(oven.as_str()).faults.cut = is_cut_off;
        ends_ready(&mut line);
        assert_eq!(discards(&line), [DiscardReason::BakeFailed]);
    }
}

#[test]
fn record_has_chamber_temperature_if_bake_reports_none() {
    let mut line = baking(1, 1, 1);
    set_chamber(&mut line, "oven1", 410);
    ends_ready(&mut line);
    assert_eq!(crate::holding::list_records(&line, &["bake_temp_c"]), ["410.0"]);
}

#[test]
fn late_report_of_cold_bake_recalls_packed_pizza() {
    let mut line = baking(1, 1, 1);
    (line.device("oven1").temp_dc, line.device("oven1").faults.cut) = (Some(210), true);
    line.until_state(PizzaState::Packed);
    line.device("oven1").faults.cut = false;
    line.pass(1_000);
    assert_eq!((line.end_of("o1"), discards(&line)), (None, vec![DiscardReason::BakeFailed]));
    assert!(line.questions().iter().any(|incident| matches!(incident.question, Question::RemoveFromCounter { .. })));
}

#[test]
fn cold_oven_gets_no_pizza_until_it_has_heated_up() {
    let mut line = Line::new(1, 1, 2, 0);
    set_chamber(&mut line, "oven1", 21);
    line.order("o1", &["plain"]);
    line.pass(60_000);
    assert_eq!((line.known("oven1").state_word(), line.state()), ("PREHEATING", Some(PizzaState::Queued)));
    assert_eq!((line.kitchen().status().text().as_str(), line.questions().len()), ("OUT_OF_ORDER(bake)", 0));
    set_chamber(&mut line, "oven1", 120);
    ends_ready(&mut line);
    assert_eq!(discards(&line), []);
}

#[test]
fn lasting_preheating_raises_incident_that_closes_once_oven_is_hot() {
    let mut line = Line::new(1, 2, 2, 0);
    set_chamber(&mut line, "oven1", 21);
    for _ in 0..2 {
        line.pass(PREHEAT_MS - 1_000);
        assert_eq!(line.questions(), []);
        line.pass(1_000);
        let incident = line.questions().remove(0);
        assert_eq!(incident.question, Question::ColdOven { device: "oven1".parse().unwrap() });
        line.decide(incident.id, Decision::Resolved);
    }
    line.pass(PREHEAT_MS);
    assert_eq!(line.questions().len(), 1);
    set_chamber(&mut line, "oven1", 300);
    assert_eq!((line.questions(), line.known("oven1").state_word()), (vec![], "IDLE"));
    line.assert_sound();
}

#[test]
fn pizza_goes_only_into_oven_within_its_range() {
    let mut line = Line::new(2, 3, 2, 0);
    put_range(&mut line, "hot", 400, 450);
    [("oven1", 250), ("oven2", 430), ("oven3", 480)].into_iter().for_each(|(id, c)| set_chamber(&mut line, id, c));
    line.order("o1", &["hot"; 4]);
    ends_ready(&mut line);
    assert_eq!(["oven1", "oven2", "oven3"].map(|id| line.known(id).successes_total), [0, 4, 0]);
}

#[test]
fn order_without_oven_in_its_range_is_reported_and_delays_no_other() {
    let mut line = Line::new(1, 1, 2, 0);
    put_range(&mut line, "hot", 400, 450);
    set_chamber(&mut line, "oven1", 250);
    line.order("waiting", &["hot"]);
    line.order("o1", &["plain"]);
    ends_ready(&mut line);
    line.pass(300_000);
    let Question::NoOven(stranded) = line.questions().remove(0).question else { panic!("another incident") };
    assert_eq!(stranded.cause, Misfit::Temperature { min_c: 400, max_c: 450 });
    set_chamber(&mut line, "oven1", 420);
    line.until("the order is closed", |l| l.end_of("waiting").is_some());
    assert_eq!((line.questions(), discards(&line)), (vec![], vec![]));
}

#[test]
fn invalid_range_is_refused() {
    let mut line = Line::bare();
    for (min, max) in [(300, 200), (-1, 200), (200, 1_001), (i32::MIN, i32::MAX)] {
        assert!(matches!(put_range(&mut line, "odd", min, max), Reply::Refused(_)), "{min} to {max}");
    }
}
