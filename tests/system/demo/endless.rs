//! Tests the demo as `make demo` starts it.

use crate::demo::process::{Process, brigade, wait_for};
use crate::demo::running::RunningDemo;

#[test]
fn demo_explains_itself_announces_failover_and_keeps_cooking() {
    let dir = tempfile::tempdir().unwrap();
    let output = dir.path().join("output");
    let mut command =
        brigade(&["demo", "--random-ports", "--pizzas", "1", "--speed", "30", "--kill-leader-times", "1", "--keep"]);
    command.arg(dir.path().join("kitchen"));
    let _demo = RunningDemo(Process::start(command, &output));
    let find = |words: &str| Some(std::fs::read_to_string(&output).ok()?.split_once(words)?.1.to_owned());
    wait_for("the introduction", || find("Brigade controls kitchens"));
    wait_for("the announcement", || find(" took over in "));
    let page = wait_for("the address", || Some(find("  Open ")?.split_once(" in your browser")?.0.to_owned()));
    let ctl = |words: &[&str]| crate::demo::process::run(brigade(&[&["ctl", "--api", &page], words].concat())).stdout;
    // The orders end one by one, so that no single wait is long.
    for number in 0..=20 {
        let is_cooked = |text: &String| text.contains("ready") || text.contains("Ready");
        wait_for("an order to be cooked", || {
            Some(ctl(&["orders", "timeline", &format!("demo-{number}")])).filter(is_cooked)
        });
    }
    assert!(ctl(&["report", "--days", "2", "--json"]).contains("took charge"));
}
