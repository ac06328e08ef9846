//! Tests the schedule and its explanations: quotes, promises, overtaking, and the capacity reserved in case a robot is lost.

use brigade_kitchen::recipe::NMinusOne;
use brigade_kitchen::{Action, Command, Gate, Kitchen, NewOrder, OrderStatus, PizzaState as S, Refusal, Reply};

use crate::line::{Line, quick};

fn ids(names: &[&str]) -> Vec<brigade_kitchen::RecipeId> {
    names.iter().map(|n| n.parse().expect("a valid ID")).collect()
}

fn reason_of(line: &Line, device: &str) -> &'static str {
    let why = line.kitchen().explain_device(&device.parse().expect("a valid ID")).expect("the device exists");
    why[0].reason
}

fn place(line: &mut Line, id: &str, items: &[&str], promise_ms: u64) -> Reply {
    let id = id.parse().expect("a valid ID");
    let new = NewOrder {
        allergy: Default::default(),
        consent: None,
        shown_conflicts: Default::default(),
        id,
        items: ids(items).into_iter().map(Into::into).collect(),
        note: String::new(),
        priority: 0,
        promise_ms: Some(promise_ms),
        ticket: Default::default(),
        ready_wall: None,
        handover: Default::default(),
        is_followed: false,
    };
    line.request(Command::PlaceOrder(new))
}

fn count_in_state(kitchen: &Kitchen, state: S) -> usize {
    kitchen.pizzas().filter(|p| p.state == state).count()
}

#[test]
fn quote_predicts_time_until_order_is_ready() {
    for others in [0, 3, 12] {
        let mut line = Line::new(2, 2, 2, 0);
        for n in 0..others {
            line.order(&format!("other{n}"), &["plain"]);
        }
        let before = line.kitchen().clone();
        let quote = line.kitchen().quote(&ids(&["plain", "plain"]), 0, None).expect("a quote exists");
        assert!(*line.kitchen() == before);
        assert!(quote.p50_ms <= quote.p95_ms);
        let placed_at = line.now;
        line.order("mine", &["plain", "plain"]);
        line.until("it is ready", |l| l.end_of("mine") == Some(OrderStatus::Ready));
        let took = line.now - placed_at;
        // The scheduler may let this order overtake an earlier order, so that this order's pizzas are made together. The quote can't always
        // predict that.
        let has_overtaken = line.kitchen().orders().next().is_some();
        let least = quote.p50_ms * if has_overtaken { 3 } else { 4 } / 5;
        let most = quote.p95_ms * 6 / 5 + 1_000;
        assert!((least..=most).contains(&took), "{others} orders ahead: took {took} ms, quoted {quote:?}");
    }
}

#[test]
fn quote_is_none_without_recipe_or_required_device() {
    let line = Line::new(1, 1, 1, 0);
    assert_eq!(line.kitchen().quote(&ids(&["hawaii"]), 0, None), None);
    assert_eq!(Line::new(1, 0, 1, 0).kitchen().quote(&ids(&["plain"]), 0, None), None);
    assert_eq!(Line::new(0, 1, 1, 0).kitchen().quote(&ids(&["plain"]), 0, None), None);
}

#[test]
fn quoted_time_is_shorter_for_higher_priority() {
    let mut line = Line::new(1, 1, 1, 0);
    for n in 0..20 {
        line.order(&format!("o{n}"), &["plain"]);
    }
    let quote = |priority| line.kitchen().quote(&ids(&["plain"]), priority, None).expect("a quote exists");
    assert!(quote(9).pizzas_ahead == 0 && quote(0).pizzas_ahead > 10);
    assert!(2 * quote(9).p50_ms < quote(0).p50_ms, "{:?} {:?}", quote(9), quote(0));
}

#[test]
fn unachievable_deadline_is_refused_with_estimate() {
    let mut line = Line::new(1, 1, 1, 0);
    line.configure(|s| s.admit_late_ms = 60_000);
    for n in 0..10 {
        line.order(&format!("o{n}"), &["plain"]);
    }
    let Reply::Refused(Refusal::TooMuchAhead { ready_in_ms, promise_ms }) = place(&mut line, "x", &["plain"], 30_000)
    else {
        panic!("the order was not refused, although ten pizzas that take 24 s each are ahead of it");
    };
    assert_eq!(promise_ms, 30_000);
    assert!((200_000..400_000).contains(&ready_in_ms), "{ready_in_ms}");
    assert!(matches!(place(&mut line, "y", &["plain"], ready_in_ms), Reply::Placed { .. }));
}

#[test]
fn on_time_and_late_orders_are_counted() {
    let mut line = Line::new(1, 1, 1, 0);
    place(&mut line, "soon", &["plain"], 1);
    place(&mut line, "later", &["plain"], 600_000);
    line.until("both are ready", |l| l.kitchen().orders().next().is_none());
    assert_eq!(line.kitchen().meta().promises, [1, 1]);
    assert!(line.kitchen().current_rate(line.now) > 0);
}

#[test]
fn started_order_is_completed_before_next_one() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("first", &["plain", "plain", "plain"]);
    line.order("second", &["plain"]);
    line.until("the second order is ready", |l| l.end_of("second").is_some());
    let first = line.archived(&"first".parse().expect("a valid ID")).expect("it is ready too");
    let second = line.archived(&"second".parse().expect("a valid ID")).expect("it is ready");
    assert!(first.order.ended_at < second.order.ended_at);
}

#[test]
fn orders_due_much_later_do_not_overtake_urgent_order() {
    let mut line = Line::new(1, 1, 1, 0);
    line.configure(|s| s.overtake_ms = 10_000);
    line.order("now", &["plain"]);
    line.until_state(S::Prepping);
    place(&mut line, "soon", &["plain"], 60_000);
    for n in 0..5 {
        place(&mut line, &format!("late{n}"), &["plain"], 600_000);
    }
    line.until("another order has started", |l| {
        l.kitchen().orders().any(|o| o.id.as_str() != "now" && o.status == OrderStatus::InProgress)
    });
    let begun: Vec<&str> = line
        .kitchen()
        .orders()
        .filter(|o| o.status == OrderStatus::InProgress && o.id.as_str() != "now")
        .map(|o| o.id.as_str())
        .collect();
    assert_eq!(begun, ["soon"]);
}

/// Adds a recipe whose finishing step takes longer than a baked pizza may stay in the oven.
fn add_slow_finish_recipe(line: &mut Line) {
    let mut recipe = quick("slow", Gate::None);
    (recipe.window_ms, recipe.finish_ms, recipe.stale_ms) = (10_000, 30_000, 600_000);
    line.request(Command::PutRecipe { recipe });
}

#[test]
fn strict_policy_prevents_burnt_pizzas_after_robot_is_lost() {
    let mut most = Vec::new();
    for policy in [NMinusOne::Off, NMinusOne::Strict] {
        let mut line = Line::new(4, 4, 2, 0);
        line.configure(|s| s.n_minus_one = policy);
        add_slow_finish_recipe(&mut line);
        line.order("o", &["slow"; 12]);
        let mut baking = 0;
        for _ in 0..150 {
            line.pass(1_000);
            baking = baking.max(count_in_state(line.kitchen(), S::Baking));
        }
        most.push(baking);
        if policy == NMinusOne::Strict {
            line.device("a1").power_off();
            line.pass(500_000);
            let order = line.archived(&"o".parse().expect("a valid ID")).expect("the order is archived").order;
            let burnt = order.discarded.iter().filter(|d| d.reason == brigade_kitchen::DiscardReason::Burnt).count();
            assert_eq!(burnt, 0, "{:?}", order.discarded);
        }
        line.assert_sound();
    }
    assert!(most[0] > most[1], "off {}, strict {}", most[0], most[1]);
}

#[test]
fn explanation_gives_reason_for_each_device() {
    let mut line = Line::new(2, 1, 1, 0);
    assert_eq!(
        [reason_of(&line, "b1"), reason_of(&line, "oven1"), reason_of(&line, "a1")],
        ["nothing-waits", "nothing-waits", "nothing-bakes"]
    );
    line.order("o", &["plain"; 4]);
    line.pass(100);
    assert_eq!(reason_of(&line, "b1"), "working");
    assert_eq!(reason_of(&line, "oven1"), "awaits-prep");
    line.until_state(S::Baking);
    line.pass(1_000);
    assert_eq!(reason_of(&line, "a1"), "awaits-bake");
    assert_eq!(reason_of(&line, "oven1"), "working");
    let waiting = line.kitchen().pizzas().find(|p| p.state == S::Queued).expect("one of the four is queued").id;
    assert_eq!(line.kitchen().explain_pizza(waiting).expect("the pizza is open").reason, "queued");
    line.device("a1").power_off();
    line.pass(6_000);
    assert_eq!(reason_of(&line, "a1"), "unavailable");
    line.assert_sound();
}

#[test]
fn explanation_predicts_when_waiting_robot_will_start() {
    let mut line = Line::new(3, 1, 1, 0);
    line.order("o", &["plain"; 5]);
    line.until_state(S::Baking);
    line.pass(500);
    let whys: Vec<_> = ["b1", "b2", "b3"]
        .iter()
        .flat_map(|b| line.kitchen().explain_device(&b.parse().expect("a valid ID")))
        .flatten()
        .collect();
    let waits = whys.iter().find(|w| w.reason == "just-in-time").expect("a slot is free in 20 s, and a prep takes 4 s");
    assert!(waits.changes_in_ms.is_some_and(|ms| (5_000..40_000).contains(&ms)), "{waits:?}");
    let begun_in = waits.changes_in_ms.expect("just checked");
    line.pass(begun_in + 200);
    let prepping = line.kitchen().attempts().filter(|a| a.id.task.job.action() == Action::Prep).count();
    assert!(prepping > 0, "a robot starts at the announced time");
}
