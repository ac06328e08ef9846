//! The chapter of the script in which the kitchen recovers from restarts, and an idle arm is in the way.

use brigade_kitchen::{Command, Job, Rules};

use crate::line::Line;
use crate::recovery::{lose_loader_in_guarded_cell, report_unclear};
use crate::stopped_robots::await_job;

pub fn recover_from_restarts(line: &mut Line) {
    if !line.supports(Rules::UNATTENDED_RECOVERY) {
        return;
    }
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
}
