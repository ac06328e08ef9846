//! Tells an oven's machine to change its program. The oven must accept no bake until the machine has confirmed the change.

use super::driver::Driver;
use super::message::Request;
use super::panel::{Panel, Problem};
use super::worker::RETRY_INTERVAL;

/// Never returns. After a failure, the oven reports STOPPED, so its session and the kitchen start the changeover again.
pub(super) async fn change_programs(panel: &Panel, driver: &Driver) {
    let mut wanted = panel.program.subscribe();
    while let Ok(Some(program)) = wanted.wait_for(Option::is_some).await.map(|program| program.clone()) {
        if let Err(failure) = driver.send_limited(&Request::for_program(&panel.id, &program)).await {
            panel.report_problem(Problem::SetProgram, &failure);
            tokio::time::sleep(RETRY_INTERVAL).await;
        } else {
            panel.clear_problem(Problem::SetProgram);
            panel.program.send_if_modified(|wanted| wanted.take_if(|wanted| *wanted == program).is_some());
        }
    }
}
