//! Draws orders, edits, menu changes, decisions and restores. No order may be handed out against its allergy without a recorded decision.
//!
//! The judge keeps its own account of the menu, of each guest's allergy and of each box. It uses none of the kitchen's rules for conflicts.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::dish::DishKind;
use brigade_kitchen::{ArchivedOrder, Decision, Item, OrderStatus, PizzaId, PizzaState, Question, Recipe, Reply};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use serde_json::{Value, from_value, json};

use crate::allergens::declare;
use crate::allergies::{answer, ask, collect, edit, put, with_sauce};
use crate::line::Line;

const TAGS: [&str; 3] = ["nuts", "milk", "soy"];
/// The last dish is a side.
const DISHES: [&str; 3] = ["red", "white", "cake"];

type Tags = BTreeSet<&'static str>;

#[derive(Default)]
struct Judge {
    /// The allergens that each dish, and its topping, may have.
    menu: BTreeMap<String, [Tags; 2]>,
    guests: BTreeMap<String, Tags>,
    /// Every allergen that a pizza's recipe has declared since the pizza was started.
    boxes: BTreeMap<PizzaId, Tags>,
    unconfirmed: BTreeSet<String>,
    /// Orders for which a caller has asked to accept conflicts.
    decided: BTreeSet<String>,
    handed_out: BTreeSet<String>,
    overrides: usize,
}

fn draw_tags(n: usize) -> Vec<&'static str> {
    TAGS.get(n % 5).copied().into_iter().collect()
}

fn draw_item(n: usize) -> Value {
    if n % 2 == 1 { with_sauce(DISHES[n % 3]) } else { json!(DISHES[n % 3]) }
}

fn restore(line: &mut Line) {
    line.index += 1_000;
    let restored = line.kitchen().clone().restored(line.kitchen().incarnation() + 1, line.index).unwrap();
    for replica in [&mut line.main, &mut line.twin] {
        replica.written = restored.rows().into_iter().collect();
        replica.kitchen = restored.clone();
    }
    line.third = None;
    let incarnation = restored.incarnation();
    ask(line, json!({ "take_charge": { "node": 1, "incarnation": incarnation, "gap_measured": false } }));
}

impl Judge {
    fn change_menu(&mut self, line: &mut Line, dish: &str, [a, b, c]: [usize; 3]) {
        let own = [vec!["gluten"], draw_tags(a)].concat();
        let traces: BTreeMap<_, [&str; 0]> =
            draw_tags(a).into_iter().filter(|_| c % 2 == 1).map(|tag| (tag, [])).collect();
        let recipe = Recipe {
            kind: if dish == "cake" { DishKind::Side } else { DishKind::Pizza },
            allergens_unconfirmed: c % 7 == 1,
            allergen_details: from_value(json!({ "may_contain": traces })).unwrap(),
            ..declare(dish, &own, &draw_tags(b))
        };
        self.unconfirmed.remove(dish);
        self.unconfirmed.extend(recipe.allergens_unconfirmed.then(|| dish.to_owned()));
        self.menu.insert(dish.to_owned(), [own, draw_tags(b)].map(Tags::from_iter));
        put(line, recipe);
    }

    fn take_step(&mut self, line: &mut Line, [kind, n, a, b, c]: [usize; 5]) {
        let order = format!("o{}", n % 4);
        let consent = (c % 5 == 1).then(|| json!({ "actor": "ann", "reason": "" }));
        let mut body = json!({ "allergy": { "avoid": draw_tags(a) }, "consent": consent });
        match kind % 15 {
            kind @ 0..=4 => {
                if kind < 3 {
                    body["items"] = json!([draw_item(b), draw_item(c)]);
                }
                let reply = if self.guests.contains_key(&order) || kind >= 3 {
                    edit(line, &order, body)
                } else {
                    body["id"] = json!(order);
                    body["priority"] = json!(0);
                    ask(line, json!({ "place_order": body }))
                };
                if !matches!(reply, Reply::Refused(_)) {
                    self.decided.extend(consent.map(|_| order.clone()));
                    self.guests.entry(order).or_default().extend(draw_tags(a));
                }
            }
            5 | 6 => self.change_menu(line, DISHES[n % 3], [a, b, c]),
            7 | 8 => drop(collect(line, &order)),
            9 => drop(ask(line, json!({ "change_order": { "order": order, "change": "undo_collection" } }))),
            10 => self.answer_questions(line, [Decision::Remake, Decision::WriteOff, Decision::HandOut][a % 3].clone()),
            11 if a % 3 == 1 => restore(line),
            _ => line.pass(a as u64 * 100),
        }
    }

    fn answer_questions(&mut self, line: &mut Line, decision: Decision) {
        for incident in line.questions() {
            if let Question::AllergyConflict { order, .. } = incident.question {
                self.decided.extend((decision == Decision::HandOut).then(|| order.to_string()));
                answer(line, incident.id, decision.clone());
            }
        }
    }

    fn list_declared(&self, item: &Item) -> Tags {
        self.menu[item.recipe.as_str()][..=item.options.len()].iter().flatten().copied().collect()
    }

    fn observe(&mut self, line: &Line) {
        let closed: Vec<_> = self.guests.keys().filter_map(|id| line.archived(&id.parse().unwrap())).collect();
        let ready =
            closed.iter().filter(|closed| closed.order.status == OrderStatus::Ready).flat_map(|ready| &ready.pizzas);
        for pizza in line.kitchen().pizzas().chain(ready) {
            let declared = self.list_declared(&pizza.item());
            let tags = self.boxes.entry(pizza.id).or_default();
            if pizza.state == PizzaState::Queued { tags.clear() } else { tags.extend(declared) }
        }
        let before = std::mem::take(&mut self.handed_out);
        for closed in closed.iter().filter(|closed| closed.order.status == OrderStatus::Collected) {
            self.handed_out.insert(closed.order.id.to_string());
            if !before.contains(closed.order.id.as_str()) {
                self.check_hand_out(closed);
            }
        }
    }

    fn check_hand_out(&mut self, ArchivedOrder { order, .. }: &ArchivedOrder) {
        for (n, item) in order.list_items().iter().enumerate() {
            let mut possible = self.list_declared(item);
            possible.extend(order.pizzas.get(n).and_then(|id| self.boxes.get(id)).into_iter().flatten());
            possible.extend(TAGS.iter().filter(|_| self.unconfirmed.contains(item.recipe.as_str())));
            for tag in possible.intersection(&self.guests[order.id.as_str()]) {
                let mut accepted = order.allergy.accepted.iter().flat_map(|decision| &decision.conflicts);
                let is_recorded =
                    accepted.any(|conflict| conflict.recipe == item.recipe && conflict.allergen.as_str() == *tag);
                assert!(
                    is_recorded && self.decided.contains(order.id.as_str()),
                    "{} left with {tag} in {item}",
                    order.id
                );
                self.overrides += 1;
            }
        }
    }
}

#[test]
fn no_order_leaves_against_its_allergy_without_recorded_decision() {
    let overrides = std::cell::Cell::new(0);
    let cases = std::env::var("PROPTEST_CASES").map_or(60, |cases| cases.parse().unwrap());
    let mut runner = TestRunner::new(ProptestConfig {
        failure_persistence: None,
        max_shrink_iters: 50,
        ..ProptestConfig::with_cases(cases)
    });
    let result = runner.run(&prop::collection::vec(prop::array::uniform5(0..210_usize), 60), |steps| {
        let mut line = Line::new(1, 2, 2, 0);
        let mut judge = Judge::default();
        DISHES.into_iter().for_each(|dish| judge.change_menu(&mut line, dish, [4, 0, 0]));
        for step in steps {
            judge.take_step(&mut line, step);
            judge.observe(&line);
        }
        prop_assert_eq!(line.faults.first(), None);
        overrides.set(overrides.get() + judge.overrides);
        Ok(())
    });
    result.unwrap();
    assert!(overrides.get() > 0, "some cases must reach a hand-out with a conflict");
}
