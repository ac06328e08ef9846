//! Tests accepted orders that no oven can bake any more.

use brigade_kitchen::menu::Unavailable;
use brigade_kitchen::{
    Command, Conveyor, Decision, DeviceKind, Gate, Item, Misfit, OrderStatus, PizzaState, Question, Recipe, Reply,
    Stranded,
};

use crate::line::{Line, quick};
use crate::orders_for_later::{HOUR, book};
use crate::safe_food::ends_ready;

fn find_stranded(line: &Line) -> Stranded {
    match &line.questions()[..] {
        [incident] if let Question::NoOven(stranded) = &incident.question => stranded.clone(),
        other => panic!("{other:?}"),
    }
}

fn set_belt(line: &mut Line, travel_ms: u64) {
    let device = line.device("belt");
    device.facts.conveyor = Some(Conveyor { travel_ms, spacing_ms: 8_000, exit_ms: 8_000 });
    let command = Command::RecordFacts { device: device.id.clone(), boot: device.boot, facts: device.facts.clone() };
    line.tenure(command);
    line.pass(1_000);
}

#[test]
fn slowed_belt_takes_dish_off_menu_and_names_stranded_orders() {
    let mut line = Line::new(1, 0, 2, 0);
    line.install("belt", DeviceKind::Oven, 4);
    set_belt(&mut line, 20_000);
    book(&mut line, "lunch", 2, HOUR);
    set_belt(&mut line, 25_000);
    let Stranded { cause, orders, .. } = find_stranded(&line);
    assert!(matches!(&cause, Misfit::Conveyor { oven, .. } if oven.as_str() == "belt"));
    assert_eq!(orders, ["lunch".parse().unwrap()]);
    let recipe = quick("plain", Gate::None);
    let offered = line.kitchen().check_available(&recipe, &Item::from(recipe.id.clone()), &Default::default());
    assert_eq!(offered, Err(Unavailable::NoOven(cause)));
    assert!(matches!(line.order("refused", &["plain"]), Reply::Refused(_)));
    set_belt(&mut line, 20_000);
    assert_eq!(line.questions(), []);
    line.assert_sound();
}

fn lower_ceiling_at(state: PizzaState) -> Line {
    let mut line = Line::new(1, 1, 2, 0);
    line.request(Command::PutRecipe { recipe: Recipe { window_ms: HOUR, ..quick("plain", Gate::None) } });
    line.order("o1", &["plain"; 3]);
    line.until_state(state);
    line.tenure(Command::LimitBakes { bake_ms_max: HOUR / 2 });
    line.pass(40_000);
    line
}

#[test]
fn lowered_ceiling_is_reported_until_recipe_is_corrected() {
    let mut line = lower_ceiling_at(PizzaState::Prepping);
    assert!(find_stranded(&line).cause.describe(&line.pizza().recipe).starts_with("window_ms of recipe plain"));
    assert_eq!(line.state(), Some(PizzaState::Prepped));
    assert_eq!(line.kitchen().explain_pizza(line.pizza().id).unwrap().reason, "no-oven");
    line.decide(line.questions()[0].id, Decision::Resolved);
    assert_eq!(find_stranded(&line).orders.len(), 1, "the cause remains, so the kitchen must ask again");
    line.request(Command::PutRecipe { recipe: quick("plain", Gate::None) });
    assert_eq!(line.questions(), []);
    ends_ready(&mut line);
}

#[test]
fn giving_up_fails_stranded_orders() {
    let mut line = lower_ceiling_at(PizzaState::Prepping);
    line.decide(line.questions()[0].id, Decision::GiveUp);
    assert_eq!((line.end_of("o1"), line.questions()), (Some(OrderStatus::Failed), vec![]));
    line.assert_sound();
}
