//! Tests how a kitchen applies the backend's responses, and how it reports its own state.

use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Command, Entry, Kitchen, OrderStatus};
use brigade_protocol::exchange::{Assignment, Configuration, ExchangeAnswer, Held, News, Progress};

use super::answer::{Plan, plan};
use super::request::{RequestContent, of, report};

/// A kitchen with the built-in menu and no devices.
struct Scene {
    kitchen: Kitchen,
    index: u64,
}

impl Scene {
    fn new() -> Self {
        let mut scene = Self { kitchen: Kitchen::default(), index: 0 };
        scene.apply(Command::TakeCharge { node: 1, incarnation: 1, gap_measured: true, kitchen: String::new() });
        for recipe in brigade_kitchen::recipe::built_in_menu() {
            scene.apply(Command::PutRecipe { recipe });
        }
        scene
    }

    fn apply(&mut self, command: Command) {
        self.index += 1;
        let of_client =
            matches!(command, Command::TakeCharge { .. } | Command::PutRecipe { .. } | Command::ChangeOrder { .. });
        let epoch = (!of_client).then(|| self.kitchen.epoch());
        let entry = Entry { at: 1_000 + self.index, wall: 1_700_000_000_000, epoch, asked: None, command };
        self.kitchen.apply(self.index, &entry, &InMemory::new());
    }

    fn follow(&mut self, plan: Plan) {
        plan.follow.into_iter().for_each(|answer| self.apply(Command::FollowBackend(answer)));
        plan.orders.into_iter().for_each(|order| self.apply(Command::TakeAssignment(order)));
    }
}

#[test]
fn each_restore_of_one_backup_begins_its_own_series() {
    let backup = Scene::new().kitchen;
    let restore = |index: u64| {
        let mut kitchen = backup.clone().restored(2, index).unwrap();
        let command = Command::TakeCharge { node: 1, incarnation: 2, gap_measured: false, kitchen: String::new() };
        let entry = Entry { at: 2_000, wall: 1_700_000_000_000 + index, epoch: None, asked: None, command };
        kitchen.apply(index + 1, &entry, &InMemory::new());
        of(&kitchen, 2_000, RequestContent::Held).series
    };
    assert_ne!(restore(1_000), restore(2_000));
}

fn assignment(order: &str, number: u64) -> Assignment {
    let items = vec!["margherita".parse().unwrap()];
    Assignment {
        order: order.parse().unwrap(),
        assignment: number,
        items,
        note: String::new(),
        priority: 0,
        promise_ms: 60_000,
        ticket: Default::default(),
        ready_wall: None,
        late_ms: None,
        is_restored: false,
        sale: Default::default(),
        receipt: String::new(),
    }
}

fn answer(assignments: Vec<Assignment>) -> ExchangeAnswer {
    ExchangeAnswer { v: 1, as_of: 1_000, lease_ms: 300_000, assignments, ..ExchangeAnswer::default() }
}

#[test]
fn plan_subtracts_margin_from_lease() {
    let scene = Scene::new();
    let plan = plan(&scene.kitchen, &answer(vec![assignment("o1", 1)]), 10_000);
    assert_eq!(plan.follow.map(|f| f.lease_until), Some(1_000 + 300_000 - 10_000));
    assert_eq!(plan.orders.len(), 1);
}

#[test]
fn plan_for_duplicate_response_is_empty() {
    let mut scene = Scene::new();
    let first = plan(&scene.kitchen, &answer(vec![assignment("o1", 1)]), 0);
    scene.follow(first);
    let again = plan(&scene.kitchen, &answer(vec![assignment("o1", 1)]), 0);
    assert_eq!(again, Plan::default(), "a duplicate answer changes nothing");
    let later = ExchangeAnswer { as_of: 2_000, ..answer(vec![]) };
    assert!(plan(&scene.kitchen, &later, 0).follow.is_some(), "a later answer renews the lease for the waiting order");
}

#[test]
fn plan_for_idle_kitchen_is_empty() {
    let mut scene = Scene::new();
    let first = plan(&scene.kitchen, &answer(vec![]), 0);
    assert!(first.follow.is_some(), "the kitchen learns about the backend from the first answer");
    scene.follow(first);
    assert_eq!(plan(&scene.kitchen, &ExchangeAnswer { as_of: 5_000, ..answer(vec![]) }, 0), Plan::default());
}

#[test]
fn request_contains_held_orders_and_outcomes() {
    let mut scene = Scene::new();
    let taken = plan(&scene.kitchen, &answer(vec![assignment("o1", 4)]), 0);
    scene.follow(taken);
    let request = of(&scene.kitchen, 2_000, RequestContent::Outcomes);
    assert_eq!(request.held, [Held { order: "o1".parse().unwrap(), assignment: 4 }]);
    assert_eq!((request.first, request.as_of), (1, 2_000));
    let accepted = |n: &News| matches!(n, News::Order { status: Progress::Accepted, assignment: 4, .. });
    assert!(accepted(&request.outcomes[0].news));
    assert!(of(&scene.kitchen, 2_000, RequestContent::Held).outcomes.is_empty());
    assert_eq!(scene.kitchen.orders().next().map(|o| o.status), Some(OrderStatus::Accepted));
}

#[test]
fn report_lists_order_that_has_no_forecast() {
    let mut scene = Scene::new();
    scene.follow(plan(&scene.kitchen, &answer(vec![assignment("o1", 4)]), 0));
    let report = super::request::report_with_forecasts(&scene.kitchen, 2_000, &Default::default());
    assert_eq!(report.forecasts, [("o1".parse().unwrap(), Default::default())].into());
}

#[test]
fn kitchen_without_devices_is_reported_as_out_of_order() {
    let report = report(&Scene::new().kitchen);
    assert_eq!(report.state, "OUT_OF_ORDER");
    assert!(report.status.starts_with("OUT_OF_ORDER(") && report.quotes.is_empty());
}

#[test]
fn plan_reports_invalid_configuration_as_error() {
    let scene = Scene::new();
    let recipes = [
        (
            "calzone".parse().unwrap(),
            serde_json::json!({"title": "Calzone", "prep_ms": 1, "transfer_ms": 1, "bake_ms": 1, "window_ms": 1, "stale_ms": 1, "finish_ms": 1, "oven_program": "hot"}),
        ),
        ("wrong".parse().unwrap(), serde_json::json!({"titel": "x"})),
    ];
    let settings = [("promise_ms".to_owned(), serde_json::json!(600_000))];
    let configuration =
        Configuration { version: 3, recipes: recipes.into(), settings: settings.into(), ..Configuration::default() };
    let answer = ExchangeAnswer { configuration: Some(configuration), ..answer(vec![]) };
    let plan = plan(&scene.kitchen, &answer, 0);
    let fine: Vec<(&str, bool)> = plan.configuration.iter().map(|(name, c)| (name.as_str(), c.is_ok())).collect();
    assert_eq!(fine, [("originals", true), ("recipe calzone", true), ("recipe wrong", false), ("settings", true)]);
    assert_eq!(plan.follow.and_then(|f| f.configuration).map(|c| c.version), Some(3));
}

#[test]
fn kitchen_learns_its_applied_recipes_once_after_switch_of_rules() {
    use brigade_kitchen::backend::following::Occasion;

    let mut scene = Scene::new();
    let recipes = [("cola".parse().unwrap(), serde_json::json!({ "kind": "side", "title": "Cola" }))];
    let configuration = Configuration { version: 3, recipes: recipes.into(), ..Configuration::default() };
    let answer = ExchangeAnswer { configuration: Some(configuration), ..answer(vec![]) };
    scene.follow(plan(&scene.kitchen, &answer, 0));
    scene.apply(Command::RaiseRules { to: brigade_kitchen::Rules::NEWEST });
    assert_eq!(of(&scene.kitchen, 2_000, RequestContent::Held).configuration, 2);
    let baseline = plan(&scene.kitchen, &answer, 0);
    assert!(
        matches!(&baseline.configuration[..], [(_, Ok(Command::FollowRecipe(sent)))] if sent.occasion == Occasion::Baseline)
    );
    scene.follow(baseline);
    assert_eq!(of(&scene.kitchen, 2_000, RequestContent::Held).configuration, 3);
    assert!(plan(&scene.kitchen, &answer, 0).configuration.is_empty());
}

#[test]
fn large_outcomes_are_split_across_requests() {
    let mut scene = Scene::new();
    scene.apply(Command::RaiseRules { to: brigade_kitchen::Rules::NEWEST });
    let item = serde_json::json!({ "recipe": "margherita", "note": "x".repeat(500) });
    let order = Assignment { items: vec![serde_json::from_value(item).unwrap(); 10], ..assignment("o1", 1) };
    let items = order.items.clone();
    scene.follow(plan(&scene.kitchen, &answer(vec![order]), 0));
    for number in 1..=120 {
        let change =
            brigade_kitchen::OrderChange::BackendItems { assignment: 1, number, items: items.clone(), revision: None };
        scene.apply(Command::ChangeOrder { order: "o1".parse().unwrap(), change });
    }
    let sent = of(&scene.kitchen, 2_000, RequestContent::Outcomes).outcomes.len();
    assert!((1..scene.kitchen.feed().count()).contains(&sent));
}
