//! The chapter of the script in which robots stop inside an oven.

use brigade_kitchen::{Job, Rules, TaskState};

use crate::line::Line;
use crate::stopped_robots::{await_job, end_running_task, report_clear};

pub fn stop_inside_ovens(line: &mut Line) {
    line.configure(|settings| settings.one_door_ovens = ["oven2".parse().unwrap()].into());
    line.order("in-the-way", &["plain"; 6]);
    let loader = await_job(line, Job::Load);
    end_running_task(line, &loader, TaskState::Failed);
    // The second failure is that of `home`.
    let unloader = await_job(line, Job::Unload);
    end_running_task(line, &unloader, TaskState::Failed);
    end_running_task(line, &unloader, TaskState::Failed);
    line.pass(5_000);
    report_clear(line, &unloader);
    line.finish_work();
    line.configure(|settings| settings.one_door_ovens.clear());
    if line.supports(Rules::SHARED_DOORS) {
        line.configure(|settings| settings.multi_door_ovens = ["oven2".parse().unwrap()].into());
    }
}
