//! Tests a conveyor oven in a real kitchen.

use crate::robot::process::{Kitchen, Process, brigade, wait_for};

const CELL: &str = "
[[device]]
id = 'arm'
kind = 'robot.before_oven'
exec = 'true'
[[device]]
id = 'arm2'
kind = 'robot.after_oven'
exec = 'true'
[[device]]
id = 'belt'
kind = 'oven'
lanes = [0, 1, 2]
conveyor = { travel_ms = 150000, spacing_ms = 120000, exit_ms = 60000 }
filled_by = ['arm']
emptied_by = ['arm2']
";

#[test]
fn conveyor_rate_limit_is_derived_from_spacing() {
    let kitchen = Kitchen::open();
    let (file, node) = (kitchen.dir.path().join("cell.toml"), &kitchen.node);
    std::fs::write(&file, format!("kitchen = '{}'\nbrokers = ['{}']{CELL}", node.kitchen, node.broker)).unwrap();
    let mut cell = brigade(&["robot", "--file"]);
    cell.arg(file).arg("--state-dir").arg(kitchen.dir.path());
    let _cell = Process::start(cell, &kitchen.dir.path().join("cell.log"));
    let limit = wait_for("the limit", || kitchen.get("/v1/kitchen").body["rate"]["limit_per_hour"].as_f64());
    assert!((28.0..30.0).contains(&limit), "expected one pizza every 120 s plus transfer time, got {limit}");
}
