//! Tests the doubts that come from a guest's notes, from time and from a restore.

use brigade_kitchen::orders::doubts::{Confirmation, Doubt};
use brigade_kitchen::recipe::HOLDING_MS;
use brigade_kitchen::state::rows;
use brigade_kitchen::{
    Command, Decision, DeviceKind, Edit, Item, NewOrder, OrderChange, OrderStatus, Question, Reply, Rules,
};
use serde_json::json;

use crate::allergens::declare;
use crate::allergies::{collect, put};
use crate::line::Line;

/// Each note, the allergens that are recorded, and the doubts of a dish that has gluten and nuts.
const NOTES: &str = "
    Ring twice                                       |                | note_unread
    senza glutine                                    |                | note_unread
    sans fruits à coque                              |                | note_unread
    不要花生                                          |                | note_unread
    no celery                                        |                | note_unread
    NO NUTS please                                   |                | allergy_unread note_unread
    Nuts could kill my son                           |                | allergy_unread note_unread
    must be gluten-free                              |                | allergy_unread note_unread
    Bitte ohne Nüsse!                                |                | allergy_unread note_unread
    glutenfrei                                       |                | allergy_unread note_unread
    No allergies, thanks                             |                | allergy_unread note_unread
    Allergies: kiwi                                  |                | allergy_unread note_unread
    Allergies: egg, kiwi                             | eggs           | allergy_unread note_unread
    Peanut allergy: none please                      | peanuts        | allergy_unread note_unread
    Lactose intolerant: not allergic                 | milk           | allergy_unread note_unread
    shellfish allergy                                | crustaceans molluscs | allergy_unread note_unread
    Nut allergy: not severe                          | nuts           | allergy_conflict allergy_unread note_unread
    Nut allergy: no                                  | nuts           | allergy_conflict allergy_unread note_unread
    Coeliac: not an allergy                          | gluten         | allergy_conflict allergy_unread note_unread
    Wheat allergy                                    | gluten         | allergy_conflict allergy_unread note_unread
    I'm allergic to pine nuts!                       | nuts           | allergy_conflict allergy_unread note_unread
    Nussallergie, Laktose-Intoleranz                 | milk nuts      | allergy_conflict allergy_unread note_unread";

fn open_kitchen(rules: Rules) -> Line {
    let mut line = Line::under(rules);
    for (id, kind) in [("b1", DeviceKind::BeforeOven), ("oven1", DeviceKind::Oven), ("a1", DeviceKind::AfterOven)] {
        line.install(id, kind, 1);
    }
    put(&mut line, declare("pesto", &["gluten", "nuts"], &[]));
    line
}

fn place(line: &mut Line, note: &str, item_note: &str) {
    let item = Item { note: item_note.to_owned(), .."pesto".parse().unwrap() };
    line.request(Command::PlaceOrder(NewOrder {
        note: note.to_owned(),
        ..NewOrder::new("o1".parse().unwrap(), vec![item])
    }));
}

fn cook(line: &mut Line) {
    line.until("the order is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
}

fn list_doubts(line: &Line) -> String {
    let (kitchen, id) = (line.kitchen(), "o1".parse().unwrap());
    let doubts = match kitchen.order(&id) {
        Some(order) => kitchen.list_doubts(order, kitchen.pizzas(), line.now),
        None => line.archived(&id).map(|own| kitchen.list_doubts(&own.order, &own.pizzas, line.now)).unwrap(),
    };
    Vec::from_iter(doubts.iter().map(Doubt::as_str)).join(" ")
}

pub fn confirm(line: &mut Line, id: &str, notes: &[&str], has_asked: bool) -> Reply {
    let confirmation = Confirmation { words: notes.iter().map(|note| (*note).to_owned()).collect(), has_asked };
    line.request(Command::ChangeOrder { order: id.parse().unwrap(), change: OrderChange::Confirm(confirmation) })
}

/// Replaces the kitchen with one that is restored from a backup of its present state.
pub fn restore(line: &mut Line) {
    line.index += 1_000;
    let incarnation = line.kitchen().epoch().incarnation() + 1;
    line.main.kitchen = line.kitchen().clone().restored(incarnation, line.index).unwrap();
    line.main.written = rows::InMemory::from_iter(line.kitchen().rows());
    line.twin = line.main.clone();
    line.request(Command::TakeCharge { node: 1, incarnation, gap_measured: false, kitchen: "naples".to_owned() });
}

#[test]
fn every_note_waits_for_a_person() {
    for row in NOTES.trim().lines() {
        let [note, avoided, doubts] = Vec::from_iter(row.split('|').map(str::trim))[..] else { panic!("{row}") };
        for (of_order, of_item) in [(note, ""), ("", note)] {
            let mut line = open_kitchen(Rules::NEWEST);
            place(&mut line, of_order, of_item);
            let allergy = &line.kitchen().orders().next().unwrap().allergy;
            let recorded = Vec::from_iter(allergy.avoid.iter().map(ToString::to_string)).join(" ");
            assert_eq!([recorded, list_doubts(&line)], [avoided, doubts], "{note}");
            assert_eq!(line.questions().len(), doubts.split(' ').count() - 1, "{note}");
            line.pass(60_000);
            assert!(matches!(collect(&mut line, "o1"), Reply::Refused(_)), "{note}");
            confirm(&mut line, "o1", &[note], false);
            let unread =
                line.questions().into_iter().find(|own| matches!(own.question, Question::AllergyUnread { .. }));
            if let Some(question) = unread {
                assert!(matches!(collect(&mut line, "o1"), Reply::Refused(_)), "{note}");
                line.decide(question.id, Decision::Resolved);
            }
            assert_eq!(collect(&mut line, "o1") == Reply::Done, !doubts.contains("allergy_conflict"), "{note}");
            line.assert_sound();
        }
    }
}

#[test]
fn order_without_note_has_no_doubt() {
    let mut line = open_kitchen(Rules::NEWEST);
    place(&mut line, "", "");
    cook(&mut line);
    assert_eq!((collect(&mut line, "o1"), line.count_questions()), (Reply::Done, 0));
}

#[test]
fn confirmation_covers_only_the_note_that_was_read() {
    let mut line = open_kitchen(Rules::NEWEST);
    place(&mut line, "Ring twice", "");
    cook(&mut line);
    let change = OrderChange::Edit(Edit { note: Some("senza noci".to_owned()), ..Edit::default() });
    line.request(Command::ChangeOrder { order: "o1".parse().unwrap(), change });
    confirm(&mut line, "o1", &["Ring twice"], true);
    assert_eq!(list_doubts(&line), "note_unread");
}

#[test]
fn order_with_conflict_is_not_ready_until_staff_decide() {
    let mut line = open_kitchen(Rules::NEWEST);
    place(&mut line, "", "");
    let edit = serde_json::from_value(json!({ "edit": { "allergy": { "avoid": ["nuts"] } } })).unwrap();
    line.request(Command::ChangeOrder { order: "o1".parse().unwrap(), change: edit });
    line.pass(120_000);
    assert_eq!(line.end_of("o1"), None);
    line.decide(line.questions()[0].id, Decision::HandOut);
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Ready), "its guest has yet to be called");
}

#[test]
fn pizza_without_limit_of_its_own_keeps_two_hours() {
    let mut line = open_kitchen(Rules::NEWEST);
    place(&mut line, "", "");
    cook(&mut line);
    line.now += HOLDING_MS - 60_000;
    assert_eq!(list_doubts(&line), "");
    line.now += 60_000;
    line.tenure(Command::DeadlinesDue);
    assert_eq!((list_doubts(&line), line.questions()), ("holding_limit".to_owned(), vec![]));
    assert!(matches!(collect(&mut line, "o1"), Reply::Refused(_)));
    let [question] = line.questions().try_into().unwrap();
    assert!(matches!(question.question, Question::HoldingLimit { .. }));
    line.decide(question.id, Decision::HandOut);
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Collected));
}

#[test]
fn each_restore_asks_for_allergies_of_waiting_orders() {
    for (is_ready, rules) in [(false, Rules::NEWEST), (true, Rules::NEWEST), (true, Rules(11))] {
        let mut line = open_kitchen(rules);
        place(&mut line, "", "");
        if is_ready {
            cook(&mut line);
        }
        for _ in 0..2 {
            restore(&mut line);
            line.tenure(Command::RaiseRules { to: Rules::NEWEST });
            assert_eq!(list_doubts(&line), "any_allergy");
            confirm(&mut line, "o1", &[], true);
            assert_eq!(list_doubts(&line), "");
        }
        line.order("later", &["pesto"]);
        let later = line.kitchen().order(&"later".parse().unwrap()).unwrap();
        assert_eq!(line.kitchen().list_doubts(later, [], line.now), []);
    }
}

#[test]
fn guest_with_allergy_waits_until_restored_menu_is_checked() {
    let mut line = open_kitchen(Rules::NEWEST);
    restore(&mut line);
    let mut new = NewOrder::new("o1".parse().unwrap(), vec!["pesto".parse().unwrap()]);
    new.allergy.avoid.insert("fish".parse().unwrap());
    line.request(Command::PlaceOrder(new));
    assert_eq!(list_doubts(&line), "menu_restored");
    line.answer_all();
    assert_eq!(list_doubts(&line), "");
}
