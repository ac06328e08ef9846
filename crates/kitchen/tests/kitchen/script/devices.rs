//! Chapters of the script about devices that fail, return, or obey another cluster.

use brigade_kitchen::{Action, Conveyor, Decision, DeviceKind, Directive, Gate, PizzaState, Recipe, Report, Rules};
use serde_json::json;

use crate::line::{Line, quick};

pub fn burn_and_reject(line: &mut Line) {
    line.send_in_tenure(json!({ "limit_bakes": { "bake_ms_max": 300_000 } }));
    line.send(json!({ "put_recipe": { "recipe": Recipe { bake_ms: 400_000, ..quick("roast", Gate::None) } } }));
    line.order("burnt", &["plain"]);
    line.until_state(PizzaState::Baking);
    ["a1", "a2"].into_iter().for_each(|robot| line.device(robot).faults.cut = true);
    line.pass(70_000);
    ["a1", "a2"].into_iter().for_each(|robot| line.device(robot).faults.cut = false);
    line.finish_work();
    for verdicts in [(1, "FAIL"), (2, "UNSURE")] {
        line.device("cam1").faults.verdicts = verdicts;
        line.order(verdicts.1, &["strict"]);
        line.finish_work();
    }
    line.order("verdict-lost", &["seen"]);
    line.until("the camera inspects", |line| {
        line.kitchen().attempts().any(|a| a.id.task.job.action() == Action::Inspect && a.started_at.is_some())
    });
    line.reboot("cam1", 100);
    line.finish_work();
    line.device("b1").faults.fail = 3;
    line.order("jammed", &["plain"; 3]);
    line.until("a pizza bakes", |line| line.kitchen().pizzas().any(|pizza| pizza.state == PizzaState::Baking));
    for oven in ["oven1", "oven2"] {
        line.send(json!({ "direct_device": { "device": oven, "directive": "heat_off", "actor": "ann" } }));
    }
    line.direct("b1", Directive::Release);
}

pub fn survive_outages(line: &mut Line) {
    for (n, gap_measured) in [true, false].into_iter().enumerate() {
        let ready_wall = line.wall_offset + line.now + 900_000;
        let later =
            json!({ "id": format!("after-outage-{n}"), "items": ["plain"], "priority": 0, "ready_wall": ready_wall });
        line.send(json!({ "place_order": later }));
        line.order(&format!("outage-{n}"), &["plain"; 4]);
        line.pass(22_000);
        line.outage(30_000);
        line.wall_offset += if gap_measured { 0 } else { 600_000 };
        line.take_charge(gap_measured);
        line.finish_work();
    }
}

pub fn retire_and_adopt(line: &mut Line) {
    line.direct("b2", Directive::Retire);
    let device = line.device("b2");
    let announcement = json!({ "record_facts": { "device": device.id, "boot": device.boot, "facts": device.facts } });
    line.send_in_tenure(announcement);
    line.direct("b2", Directive::Adopt);
    line.order("readopted", &["plain"; 2]);
}

pub fn bake_on_conveyor(line: &mut Line) {
    let belt = Conveyor { travel_ms: 20_000, spacing_ms: 8_000, exit_ms: 8_000 };
    line.install_with("belt", DeviceKind::Oven, |facts| (facts.lanes, facts.conveyor) = (vec![0, 1, 2, 3], Some(belt)));
    ["oven1", "oven2"].into_iter().for_each(|oven| drop(line.direct(oven, Directive::Drain)));
    line.order("on-belt", &["plain"; 4]);
    line.finish_work();
    // No robot takes this pizza from the belt, so it falls off.
    line.order("fallen", &["plain"]);
    line.until_state(PizzaState::Baking);
    ["a1", "a2"].into_iter().for_each(|robot| drop(line.direct(robot, Directive::Hold)));
    line.pass(30_000);
    line.world.lanes.retain(|place, _| place.device.as_str() != "belt");
    line.pass(10_000);
    ["a1", "a2", "oven1", "oven2"].into_iter().for_each(|id| drop(line.direct(id, Directive::Resume)));
}

pub fn meet_rival(line: &mut Line) {
    if line.send_in_tenure(json!({ "identify_cluster": { "id": brigade_kitchen::ClusterId(1) } })).is_none() {
        return;
    }
    let rival = json!({ "id": brigade_kitchen::ClusterId(2), "node": 1, "claim": 1 });
    line.device("cam1").faults.cut = true;
    line.take_charge(true);
    line.send_in_tenure(json!({ "note_deaf_device": { "device": "cam1" } }));
    for device in ["b1", "b2", "a1", "a2", "oven1"] {
        let report = line.device(device).sent.last().expect("it has reported").clone();
        let report = Report { rev: report.rev + 1, ..report };
        let foreign = json!({ "device": device, "report": report, "cluster": rival["id"] });
        line.send_in_tenure(json!({ "record_foreign_report": foreign }));
        line.send_in_tenure(json!({ "note_rival": rival }));
    }
    let incident = line.questions().pop().expect("the rival is reported");
    line.decide(incident.id, Decision::TakeOver);
    line.take_charge(true);
}

pub fn heat_up(line: &mut Line) {
    let mut recipe = json!(quick("hot", Gate::None));
    recipe["bake_temp_c"] = json!({ "min": 400, "max": 450 });
    if line.send(json!({ "put_recipe": { "recipe": recipe } })).is_none() {
        return;
    }
    line.configure(|settings| settings.preheat_ms = 60_000);
    (line.device("oven1").chamber_c, line.device("oven2").chamber_c) = (Some(21), Some(250));
    line.device("oven2").temp_dc = Some(900);
    line.pass(1_000);
    line.order("lukewarm", &["plain", "hot"]);
    line.pass(35_000);
    line.device("oven2").temp_dc = Some(2_500);
    line.pass(300_000);
    line.device("oven1").chamber_c = Some(420);
    line.pass(1_000);
    line.finish_work();
    (line.device("oven1").chamber_c, line.device("oven2").chamber_c) = (None, None);
    if line.supports(Rules::DOUBTS) {
        line.pass(35_000);
        let silent = line
            .questions()
            .into_iter()
            .filter(|own| matches!(own.question, brigade_kitchen::Question::NoTemperature { .. }));
        silent.for_each(|own| drop(line.decide(own.id, Decision::Good)));
    }
}

pub fn observe_defects(line: &mut Line) {
    line.order("observed", &["seen"]);
    for (state, verdict) in
        [(PizzaState::Prepped, "FAIL"), (PizzaState::Baking, "UNSURE"), (PizzaState::Unloading, "FAIL")]
    {
        line.until_state(state);
        let observation = json!({ "pizza": line.pizza().id, "job": null, "verdict": verdict, "ago_ms": 100 });
        line.send_in_tenure(json!({ "record_observation": { "device": "cam1", "observation": observation } }));
    }
}

pub fn use_layout(line: &mut Line) {
    line.add_recipe_for("mild");
    line.place("toppings", DeviceKind::BeforeOven, 3, "prep discard", json!({ "interval_ms": 3_000 }));
    line.place("arm", DeviceKind::Both, 1, "unload load finish discard", json!({ "reach": ["toppings", "deck"] }));
    line.place("deck", DeviceKind::Oven, 2, "bake", json!({ "programs": ["hot", "mild"], "changeover_ms": 9_000 }));
    ["b1", "b2"].into_iter().for_each(|robot| drop(line.direct(robot, Directive::Drain)));
    line.pass(1_000);
    line.order("laid-out", &["plain", "mild", "plain", "mild"]);
    line.finish_work();
    ["b1", "b2"].into_iter().for_each(|robot| drop(line.direct(robot, Directive::Resume)));
    ["toppings", "arm", "deck"].into_iter().for_each(|id| drop(line.direct(id, Directive::Retire)));
}

pub fn refer_with_photo(line: &mut Line) {
    line.device("cam1").photo = Some(crate::photos::take_photo(true));
    line.device("cam1").faults.verdicts = (1, "UNSURE");
    line.order("doubtful", &["seen"]);
    line.finish_work();
    line.device("cam1").photo = None;
}
