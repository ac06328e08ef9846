//! The chapter of the script in which the kitchen recovers from restarts, and an idle arm is in the way.

use brigade_kitchen::{Command, Directive, Job, Mode, Rules};
use serde_json::json;

use crate::line::Line;
use crate::recovery::{lose_loader_in_guarded_cell, report_unclear};
use crate::stopped_robots::await_job;

pub fn recover_from_restarts(line: &mut Line) {
    line.order("restarted", &["plain"]);
    let oven = await_job(line, Job::Bake);
    line.reboot(&oven, 3_000);
    line.finish_work();
    line.pass(10_000);
    report_unclear(line, "a1");
    line.answer_all();
    line.finish_work();
    let (robot, incident) = lose_loader_in_guarded_cell(line);
    line.request(Command::ClaimIncident { incident });
    line.power_on(&robot);
    line.finish_work();
    line.configure(|settings| settings.guarded_cell = false);
    if line.supports(Rules::ALL_CLEAR) {
        wait_for_people(line);
    }
}

fn wait_for_people(line: &mut Line) {
    line.configure(|settings| settings.guard_declared = true);
    line.gives_all_clear = false;
    ["b1", "b2"].into_iter().for_each(|arm| line.reboot(arm, 3_000));
    line.pass(70_000);
    line.gives_all_clear = true;
    line.give_all_clear();
    line.pass(10_000);
    line.direct("oven1", Directive::Drain);
    crate::locks::lock_oven_around_robot(line, "oven2");
    line.device("oven2").mode = Mode::Automatic;
    line.direct("oven1", Directive::Resume);
    line.answer_all();
    line.finish_work();
}

pub fn bring_back_ready_order(line: &mut Line) {
    let sale =
        json!({ "daily_number": 700, "prices": [{ "item": "plain", "price": { "amount": 900, "currency": "EUR" } }] });
    let order = json!({
        "id": "lost", "assignment": 1, "items": ["plain"], "priority": 0, "promise_ms": 0, "sale": sale, "ready_age_ms": 60_000,
    });
    line.send_in_tenure(json!({ "take_assignment": order }));
}

pub fn announce_pause(line: &mut Line) {
    if line.supports(Rules::PAUSES) {
        let hold = |held| Command::HoldZone { zone: String::new(), held, actor: "op".to_owned() };
        line.request(hold(true));
        line.request(Command::AnnouncePause { duration_ms: 300_000 });
        line.request(hold(false));
    }
}
