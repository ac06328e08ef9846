//! Shared arms, oven programs, reach, stations and belts with several rows. The invariants check reach, order and programs after each entry.

use brigade_kitchen::DeviceKind::{AfterOven, BeforeOven, Both, Human, Oven};
use brigade_kitchen::{
    Command, Conveyor, DeviceKind, Directive, DiscardReason, Gate, Job, OrderStatus, PizzaState, Recipe, Reply,
};
use serde_json::{Value, json};

use crate::line::{Line, quick};

const ARM: &str = "prep load unload finish discard";

impl Line {
    pub fn place(&mut self, id: &str, kind: DeviceKind, lanes: u8, actions: &str, layout: Value) {
        self.install_with(id, kind, |facts| {
            facts.actions.retain(|fact| actions.split(' ').any(|name| name == fact.action.as_str()));
            (facts.lanes, facts.layout) = ((0..lanes).collect(), serde_json::from_value(layout).unwrap());
        });
        self.pass(500);
    }

    /// Adds a recipe that is named after its program.
    pub fn add_recipe_for(&mut self, program: &str) -> Reply {
        self.request(Command::PutRecipe {
            recipe: Recipe { oven_program: program.to_owned(), ..quick(program, Gate::None) },
        })
    }

    /// Waits for the order, and returns the reasons for its discards.
    fn await_order(&mut self) -> Vec<DiscardReason> {
        self.until("the order is ready", |line| line.end_of("o") == Some(OrderStatus::Ready));
        self.assert_sound();
        self.archived(&"o".parse().unwrap()).unwrap().order.discarded.iter().map(|pizza| pizza.reason).collect()
    }

    /// Returns the start and the end of a job for each pizza of the order, with its recipe.
    fn list_times(&self, job: Job) -> Vec<(u64, u64, String)> {
        let pizzas = self.archived(&"o".parse().unwrap()).unwrap().pizzas;
        let time = |pizza: &brigade_kitchen::Pizza| {
            let past = pizza.history.iter().find(|past| past.job == job).unwrap();
            (past.started_at.unwrap(), past.ended_at, pizza.recipe.to_string())
        };
        pizzas.iter().map(time).collect()
    }

    fn count_in(&self, state: PizzaState) -> usize {
        self.kitchen().pizzas().filter(|pizza| pizza.state == state).count()
    }
}

fn explain_refusal(reply: Reply) -> String {
    let Reply::Refused(refusal) = reply else { panic!("{reply:?} is not a refusal") };
    refusal.to_string()
}

#[test]
fn shared_arm_burns_nothing_although_a_preparation_outlasts_the_window() {
    for kind in [Both, Human] {
        let mut line = Line::new(0, 4, 0, 0);
        line.place("arm", kind, 1, ARM, json!({}));
        let recipe = Recipe { prep_ms: 14_000, bake_ms: 40_000, window_ms: 8_000, ..quick("slow", Gate::None) };
        line.request(Command::PutRecipe { recipe });
        line.order("o", &["slow"; 5]);
        line.until("several pizzas bake at once", |line| line.count_in(PizzaState::Baking) > 1);
        assert_eq!(line.await_order(), [], "{kind}");
    }
}

#[test]
fn arm_that_loses_its_oven_discards_the_raw_pizza_to_save_a_baked_one() {
    let mut line = Line::new(0, 2, 0, 0);
    line.place("arm", Both, 1, ARM, json!({}));
    line.order("o", &["plain"; 2]);
    line.until("the second pizza is begun", |line| {
        [PizzaState::Baking, PizzaState::Prepping].map(|s| line.count_in(s)) == [1, 1]
    });
    line.direct("oven2", Directive::Maintain);
    assert_eq!(line.await_order(), [DiscardReason::Stale]);
}

#[test]
fn absent_finisher_fills_the_shelf_but_burns_nothing() {
    let mut line = Line::new(0, 4, 0, 0);
    line.place("arm", Both, 1, "prep load unload shelve discard", json!({}));
    line.place("cook", Human, 1, "unload finish discard", json!({ "reach": ["pass"] }));
    assert!(explain_refusal(line.order("early", &["plain"])).contains("it needs a shelf"));
    line.configure(|settings| settings.shelves = [("pass".parse().unwrap(), 2)].into());
    line.order("o", &["plain"; 5]);
    line.until("two pizzas bake", |line| line.count_in(PizzaState::Baking) == 2);
    line.pass(8_000);
    line.direct("cook", Directive::Hold);
    line.pass(100_000);
    assert_eq!([PizzaState::Shelved, PizzaState::Queued].map(|state| line.count_in(state)), [2, 3]);
    line.direct("cook", Directive::Resume);
    assert_eq!(line.await_order(), []);
}

#[test]
fn deck_keeps_programs_apart_by_its_changeover() {
    for changeover_ms in [0, 15_000] {
        let mut line = Line::new(2, 0, 2, 0);
        line.place("deck", Oven, 2, "bake", json!({ "programs": ["hot", "mild"], "changeover_ms": changeover_ms }));
        line.add_recipe_for("mild");
        line.order("o", &["plain", "mild", "plain", "mild"]);
        assert_eq!(line.await_order(), []);
        let mut bakes = line.list_times(Job::Bake);
        bakes.sort();
        let changes: Vec<_> = bakes.windows(2).filter(|pair| pair[0].2 != pair[1].2).collect();
        assert!(changes.len() == 1 && changes[0][1].0 >= changes[0][0].1 + changeover_ms, "{bakes:?}");
    }
}

#[test]
fn lost_path_takes_its_devices_and_dishes_out_of_service() {
    let mut line = Line::bare();
    for program in ["hot", "mild"] {
        line.place(program, Oven, 1, "bake", json!({ "programs": [program] }));
        line.place(&format!("b-{program}"), BeforeOven, 1, "prep load discard", json!({ "reach": [program] }));
        line.place(&format!("a-{program}"), AfterOven, 1, "unload finish discard", json!({ "reach": [program] }));
    }
    line.add_recipe_for("mild");
    assert!(explain_refusal(line.add_recipe_for("grill")).contains("which no oven lists"));
    line.order("o", &["plain", "mild", "plain", "mild"]);
    assert_eq!(line.await_order(), []);

    line.direct("a-mild", Directive::Maintain);
    assert!(line.kitchen().status().text().starts_with("DEGRADED(prep 1/2, bake 1/2, finish 1/2"));
    assert!(explain_refusal(line.order("late", &["mild"])).contains("no device reaches mild to unload it"));
    assert_eq!(
        ["plain", "mild"].map(|id| line.kitchen().quote(&[id.parse().unwrap()], 0, None).is_some()),
        [true, false]
    );
    assert_eq!(line.kitchen().explain_device(&"b-mild".parse().unwrap()).unwrap()[0].reason, "no-path");
    // One slot, and 24 s for each pizza.
    assert_eq!(line.kitchen().current_limit().unwrap().milli_per_hour, 150_000);
}

fn build_topping_line() -> Line {
    let mut line = Line::new(0, 4, 2, 0);
    line.place("toppings", BeforeOven, 4, "prep discard", json!({ "interval_ms": 3_000 }));
    line.place("cook", Human, 1, "unload load discard", json!({}));
    line.request(Command::PutRecipe { recipe: Recipe { prep_ms: 15_000, ..quick("rich", Gate::None) } });
    line
}

#[test]
fn topping_line_keeps_its_interval_and_order() {
    let mut line = build_topping_line();
    line.order("o", &["rich", "plain", "rich", "plain", "rich", "rich"]);
    line.until("several pizzas are in progress", |line| line.count_in(PizzaState::Prepping) > 1);
    assert_eq!(line.await_order(), []);
    let mut times: Vec<_> = line
        .list_times(Job::Prep)
        .into_iter()
        .zip(line.list_times(Job::Pick))
        .map(|(prep, pick)| (prep.0, pick.0))
        .collect();
    times.sort();
    assert!(times.windows(2).all(|pair| pair[1].0 >= pair[0].0 + 3_000 && pair[1].1 > pair[0].1), "{times:?}");
}

/// Row 77 of the failure catalogue. The line still lists the pizza, so the kitchen can't know whether it is there.
#[test]
fn topping_line_is_emptied_after_failed_task() {
    let mut line = build_topping_line();
    line.order("o", &["rich"; 4]);
    line.until("the first pizza is about to fail", |line| line.count_in(PizzaState::Prepping) == 3);
    line.device("toppings").faults.fail = 1;
    line.until("the line is stopped", |line| line.count_in(PizzaState::Prepping) == 0);
    line.until("the line starts again", |line| line.count_in(PizzaState::Prepping) > 0);
    assert!(line.known("toppings").lanes.values().filter(|lane| !lane.is_free()).count() <= 1);
    assert_eq!(line.questions(), []);
    assert_eq!(line.await_order(), [DiscardReason::Dropped, DiscardReason::Lost, DiscardReason::Lost]);
}

#[test]
fn cancelling_an_order_cancels_its_pick() {
    let mut line = Line::new(0, 1, 1, 0);
    line.place("station", BeforeOven, 1, "prep discard", json!({}));
    line.place("arm", Both, 1, "unload load discard", json!({}));
    line.order("cancelled", &["plain"]);
    line.until("the pizza is picked", |line| line.kitchen().attempts().any(|attempt| attempt.id.task.job == Job::Pick));
    line.cancel("cancelled");
    assert!(line.kitchen().attempts().all(|attempt| attempt.cancel.is_some()));
    line.order("o", &["plain"]);
    assert_eq!(line.await_order(), []);
}

#[test]
fn overlap_and_rows_each_make_a_belt_faster() {
    let spans = [json!({}), json!({ "overlap_ms": 1_000 }), json!({ "rows": 2 })].map(|layout| {
        let mut line = Line::new(2, 0, 3, 0);
        line.install_with("belt", Oven, |facts| {
            facts.conveyor = Some(Conveyor { travel_ms: 20_000, spacing_ms: 10_000, exit_ms: 10_000 });
            (facts.lanes, facts.layout) = ((0..8).collect(), serde_json::from_value(layout).unwrap());
        });
        line.order("o", &["plain"; 8]);
        assert_eq!(line.await_order(), []);
        line.now
    });
    assert!(spans[0] > spans[1] && spans[1] > spans[2], "{spans:?}");
}

#[test]
fn impossible_layout_refuses_the_device() {
    for (kind, lanes, layout) in [
        (Both, 2, json!({})),
        (Both, 1, json!({ "reach": [] })),
        (Both, 1, json!({ "interval_ms": 1 })),
        (Oven, 2, json!({ "rows": 2 })),
        (Oven, 1, json!({ "programs": ["a", "b"], "changeover_ms": u64::MAX })),
    ] {
        let mut line = Line::bare();
        line.install_with("odd", kind, |facts| {
            (facts.lanes, facts.layout) = ((0..lanes).collect(), serde_json::from_value(layout.clone()).unwrap())
        });
        assert_eq!(line.kitchen().devices().count(), 0, "{kind} {layout}");
    }
}
