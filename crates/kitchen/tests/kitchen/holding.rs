//! Tests pizzas that wait too long, and the remake or write-off of a pizza whose order is READY.

use brigade_kitchen::orders::food_safety;
use brigade_kitchen::orders::food_safety::{COLUMNS, KeptRecord};
use brigade_kitchen::state::rows;
use brigade_kitchen::{Command, Decision, Gate, OrderStatus, Question, Recipe, Reply};

use crate::line::{Line, quick};

pub fn write_off(line: &mut Line, order: &str, position: usize) -> Reply {
    let pizza = line.archived(&order.parse().unwrap()).unwrap().order.pizzas[position];
    line.request(Command::WriteOffPizza { pizza, actor: "ann".into(), reason: "dropped".into() })
}

/// Returns these columns of each food-safety record, joined by spaces.
pub fn list_records(line: &Line, columns: &[&str]) -> Vec<String> {
    let read = |number| {
        let record: KeptRecord = rows::decode(&line.main.archive[&food_safety::archive_key(number)]).unwrap();
        let fields = food_safety::text::fields(&record.line).unwrap();
        let find = |name: &&str| fields[COLUMNS.iter().position(|column| column == name).unwrap()].as_str();
        columns.iter().map(find).collect::<Vec<_>>().join(" ").trim().to_owned()
    };
    (1..=line.kitchen().meta().food.records).map(read).collect()
}

fn cook(items: &[&str]) -> Line {
    let mut line = Line::new(1, 2, 2, 0);
    line.request(Command::PutRecipe { recipe: Recipe { holding_ms: Some(60_000), ..quick("fresh", Gate::None) } });
    line.order("o1", items);
    wait_until_ready(&mut line);
    line
}

fn wait_until_ready(line: &mut Line) {
    line.until("the order is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
}

fn exceed_limit(line: &mut Line) -> u64 {
    line.pass(40_000);
    assert_eq!(line.questions(), []);
    line.pass(21_000);
    let [incident] = &line.questions()[..] else { panic!("{:?}", line.questions()) };
    assert!(matches!(&incident.question, Question::HoldingLimit { pizzas, .. } if pizzas.len() == 1));
    incident.id
}

#[test]
fn pizza_past_its_limit_is_remade_and_each_pizza_has_one_record() {
    let mut line = cook(&["fresh", "plain"]);
    let incident = exceed_limit(&mut line);
    line.decide(incident, Decision::Remake);
    assert_eq!(line.kitchen().orders().map(|order| order.status).collect::<Vec<_>>(), [OrderStatus::InProgress]);
    wait_until_ready(&mut line);
    assert_eq!(
        list_records(&line, &["recipe", "ended", "reason"]),
        ["fresh PACKED", "plain PACKED", "fresh DISCARDED STALE", "fresh PACKED"]
    );
    assert_eq!(line.kitchen().meta().ended, [1, 0, 0, 0]);
    exceed_limit(&mut line);
    line.assert_sound();
}

#[test]
fn handing_out_ends_question_and_watch() {
    let mut line = cook(&["fresh"]);
    let incident = exceed_limit(&mut line);
    line.decide(incident, Decision::HandOut);
    assert_eq!((line.end_of("o1"), line.questions()), (Some(OrderStatus::Collected), vec![]));
    let mut line = cook(&["fresh"]);
    line.request(Command::CollectOrder { order: "o1".parse().unwrap() });
    line.pass(100_000);
    assert_eq!(line.questions(), []);
    line.assert_sound();
}

#[test]
fn pizza_past_its_limit_leaves_only_by_decision_which_is_recorded() {
    let mut line = cook(&["fresh"]);
    let incident = exceed_limit(&mut line);
    let reply = line.request(Command::CollectOrder { order: "o1".parse().unwrap() });
    assert!(matches!(reply, Reply::Refused(_)), "{reply:?}");
    assert_eq!((line.end_of("o1"), line.questions().len()), (Some(OrderStatus::Ready), 1));
    line.decide(incident, Decision::HandOut);
    assert_eq!(list_records(&line, &["ended", "reason"]), ["PACKED", "HANDED_OUT PAST_HOLDING_LIMIT"]);
    let record = &list_records(&line, &["incidents", "ended_at"])[1];
    assert!(record.contains("held for 61") && record.contains("by ada 2023-"), "{record}");
    line.assert_sound();
}

#[test]
fn recipe_without_limit_raises_no_question() {
    let mut line = cook(&["plain"]);
    line.pass(200_000);
    assert_eq!(line.questions(), []);
}

#[test]
fn written_off_pizza_leaves_its_order_and_last_one_fails_it() {
    let mut line = cook(&["fresh", "plain"]);
    assert_eq!(write_off(&mut line, "o1", 0), Reply::Done);
    let order = line.archived(&"o1".parse().unwrap()).unwrap().order;
    assert_eq!((order.status, order.items.len()), (OrderStatus::Ready, 1));
    write_off(&mut line, "o1", 0);
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Failed));
    line.pass(100_000);
    assert!(line.questions().iter().all(|incident| matches!(incident.question, Question::RemoveFromCounter { .. })));
    line.assert_sound();
}
