//! Chapters of the script about whole menus, sides, holding limits and cleaning.

use brigade_kitchen::menu::{MenuEdit, MenuPart};
use brigade_kitchen::{Command, Decision, Gate, Recipe, Rules};
use serde_json::json;

use crate::holding::write_off;
use crate::line::{Line, quick};
use crate::menu_edits::{save, with_slow_size};
use crate::sides::cola;

pub fn serve_whole_orders(line: &mut Line) {
    let zone = json!({ "name": "Etc/GMT-1", "offsets": [{ "from_wall": 0, "seconds": 3_600 }] });
    line.send_in_tenure(json!({ "set_business_day": { "zone": zone, "starts_minute": 240 } }));
    let part = MenuPart { recipes: vec![cola(), with_slow_size("sized")], removed: Vec::new() };
    line.request(Command::EditMenu(MenuEdit::Stage { draft: 1, number: 0, part }));
    save(line, 1, vec![Recipe { holding_ms: Some(30_000), ..quick("fresh", Gate::None) }]);
    line.send(json!({ "edit_menu": { "count": [{ "ingredient": "cola", "level": 20, "low": 2, "unit": "cans" }] } }));
    let items = json!([{ "recipe": "sized", "size": "large" }, "fresh", "fresh", "cola"]);
    line.send(json!({ "place_order": { "id": "whole", "items": items, "priority": 0 } }));
    line.assign("thirsty", &["cola"], 1);
    line.until("a pizza has waited too long", |line| !line.questions().is_empty() && line.end_of("whole").is_some());
    line.decide(line.questions()[0].id, Decision::Remake);
    line.until("the order is ready again", |line| line.end_of("whole").is_some());
    write_off(line, "whole", 0);
    line.pass(40_000);
    line.send(json!({ "place_order": { "id": "-A1", "items": ["plain"], "note": "葱".repeat(170), "priority": 0 } }));
    line.until("the order with the long note is ready", |line| line.end_of("-A1").is_some());
}

pub fn clean_devices(line: &mut Line) {
    line.configure(|settings| (settings.robot_cleaning_ms, settings.oven_cleaning_ms) = (40_000, 50_000));
    line.order("messy", &["plain"; 8]);
    line.finish_work();
    line.send(json!({ "confirm_cleaning": { "device": "b1", "actor": "ann", "reason": "closing" } }));
    line.configure(|settings| (settings.robot_cleaning_ms, settings.oven_cleaning_ms) = (0, 0));
}

pub fn remove_allergens(line: &mut Line) {
    for (own, topping) in [(&["peanuts"][..], &["soy"][..]), (&[], &[]), (&["peanuts"], &["soy"])] {
        let recipe = crate::allergens::name_removals(line, crate::allergens::declare("satay", own, topping));
        line.request(brigade_kitchen::Command::PutRecipe { recipe });
    }
}

pub fn serve_allergic_guests(line: &mut Line) {
    use crate::allergens::declare;
    use crate::allergies::{answer, collect, edit, find_conflict, place, put, with_sauce};

    let allergen_details =
        serde_json::from_value(json!({ "contains": { "gluten": ["wheat"] }, "may_contain": { "soy": [] } })).unwrap();
    put(line, Recipe { allergen_details, ..declare("bianca", &["gluten"], &["nuts"]) });
    place(line, "refused", json!(["bianca"]), &["soy"]);
    place(line, "allergic", json!([with_sauce("bianca")]), &["milk"]);
    edit(line, "allergic", json!({ "allergy": { "avoid": ["nuts"] }, "note": "for the son" }));
    answer(line, find_conflict(line).unwrap(), Decision::Remake);
    line.until("the order is ready", |line| line.end_of("allergic").is_some());
    put(line, Recipe { allergens_unconfirmed: true, ..declare("bianca", &["gluten", "milk", "soy"], &["nuts"]) });
    collect(line, "allergic");
    line.finish_work();
    for incident in line.questions() {
        answer(
            line,
            incident.id,
            if find_conflict(line) == Some(incident.id) { Decision::HandOut } else { Decision::Resolved },
        );
    }
}

pub fn serve_family(line: &mut Line) {
    use crate::allergens::declare;
    use crate::allergies::{answer, collect, edit, place, put, with_sauce};

    let allergen_law = serde_json::from_value(json!("us")).unwrap();
    put(line, Recipe { allergen_law, ..declare("special", &["gluten"], &["milk"]) });
    put(line, declare("genovese", &["gluten", "nuts"], &["milk"]));
    place(line, "unknown", json!(["special"]), &["molluscs"]);
    let items = json!([with_sauce("special"), "genovese"]);
    place(line, "family", items.clone(), &[]);
    let allergy = json!({ "staff_notes": ["regulars"] });
    edit(
        line,
        "family",
        json!({ "items": items, "avoid_by_item": [["nuts"], []], "allergy": allergy, "note": "Allergies: kiwi, soy" }),
    );
    line.until("the order is ready", |line| line.end_of("family").is_some());
    let answer_all =
        |line: &mut Line| line.questions().iter().for_each(|open| drop(answer(line, open.id, Decision::Resolved)));
    collect(line, "family");
    answer_all(line);
    collect(line, "family");
    line.send(json!({ "change_menu": { "remove_recipe": { "recipe": "special" } } }));
    put(line, declare("genovese", &["gluten", "nuts"], &["milk", "nuts"]));
    answer_all(line);
}

pub fn label_and_erase(line: &mut Line) {
    use crate::guests::{change_guests, cook_for_guest};
    use crate::printing::{list_labels, record};
    use brigade_kitchen::orders::printing::{PrintStep, PrinterFault};

    crate::allergies::put(line, crate::allergens::declare("bianca", &["gluten"], &[]));
    line.configure(|settings| settings.label_printer = "printer".into());
    for id in ["asks", "expires"] {
        cook_for_guest(line, id);
        let label = list_labels(line).remove(0);
        let fault = PrintStep::Judge(Some(PrinterFault::PaperOut));
        for step in [PrintStep::Begin(label.clone()), fault, PrintStep::End(label.pizza)] {
            record(line, step);
        }
        change_guests(line, json!({ "erase": { "order": id } }));
        crate::allergies::collect(line, id);
    }
    line.configure(|settings| settings.label_printer.clear());
    change_guests(line, json!({ "erase": { "order": "asks" } }));
    change_guests(line, json!({ "erase_for_backend": { "order": "thirsty" } }));
    change_guests(line, json!({ "follow_chain": { "keep_days": 30 } }));
    change_guests(line, json!({ "expire": { "orders": ["family", "allergic", "expires"], "upto": 3 } }));
    if line.supports(Rules::ERASURES) {
        crate::guests::sweep(line);
    }
}

pub fn correct_guest(line: &mut Line) {
    let order = json!({ "id": "misheard", "items": ["plain"], "priority": 0, "ticket": { "guest_name": "Ann" } });
    line.send(json!({ "place_order": order }));
    // The second correction is refused, because its writer has not seen the first.
    for (name, table) in [("Anne", "7"), ("Anna", "8")] {
        let destination = json!({ "destination": "table", "table": table });
        let edit = json!({
            "contact": { "guest_name": name, "phone": "0171 234", "destination": destination },
            "previous": { "note": "", "contact": { "guest_name": "Ann" } },
        });
        line.send(json!({ "change_order": { "order": "misheard", "change": { "edit": edit } } }));
    }
}

pub fn settle_doubts(line: &mut Line) {
    use crate::precautions::send;
    use brigade_kitchen::backend::following::Occasion;
    if !line.supports(Rules::DOUBTS) {
        return;
    }
    send(line, Some(json!({ "allergens": ["gluten"] })), Occasion::Change);
    send(line, Some(json!({ "allergens": ["gluten", "nuts"], "holding_ms": 600_000 })), Occasion::Change);
    send(line, Some(json!({ "allergens": ["gluten"] })), Occasion::Rollback);
    line.decide(line.questions()[0].id, brigade_kitchen::Decision::Remove);
    line.send(json!({ "place_order": { "id": "doubted", "items": ["dish"], "note": "senza noci", "priority": 0 } }));
    line.until_state(brigade_kitchen::PizzaState::Baking);
    let oven = line.pizza().oven.clone().unwrap().device;
    for celsius in [Some(320), None] {
        line.device(oven.as_str()).chamber_c = celsius;
        line.pass(1_000);
    }
    line.pass(60_000);
    line.finish_work();
    crate::allergies::collect(line, "doubted");
    crate::doubts::confirm(line, "doubted", &["senza noci"], false);
    crate::allergies::collect(line, "doubted");
}
