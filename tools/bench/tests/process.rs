//! Tests the output and plots of `brigade-bench`, and checks that stopping it leaves no processes behind. The tests run only the `bare`
//! benchmark, which takes a few seconds. They don't check the measured values.

use std::path::Path;
use std::process::{Child, Command, Stdio};

use brigade_testkit::patience;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use patience::wait_for;

fn bench(args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_brigade-bench"));
    command.args(args).stdin(Stdio::null());
    command
}

#[test]
fn bench_prints_and_plots_only_measured_figures() {
    let plots = tempfile::tempdir().unwrap();
    let output = bench(&["bare", "--span", "1", "--json", "--svg"]).arg(plots.path()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let figures: Value = serde_json::from_slice(&output.stdout).expect("the output is one JSON object");
    assert!(figures.pointer("/raw/fdatasync_ms/p50").and_then(Value::as_f64) > Some(0.0), "{figures}");
    let steps = figures.pointer("/bare/steps").and_then(Value::as_array).expect("the bare log was measured");
    let clients: Vec<_> = steps.iter().filter_map(|step| step["clients"].as_u64()).collect();
    assert_eq!(clients, [1, 16, 64, 256]);
    let rows = figures["rows"].as_array().expect("there is a table");
    let is_beside = |row: &&Value| row["section"] == "bare log" && row["of"] == "fdatasync" && row["ratio"].is_number();
    assert_eq!(rows.iter().filter(is_beside).count(), 4, "{figures}");
    let drawn = std::fs::read_to_string(plots.path().join("intake.svg")).expect("the plot was written");
    assert!(drawn.contains("bare log") && drawn.trim_end().ends_with("</svg>"), "{drawn}");
    assert!(!plots.path().join("failover.svg").exists(), "figures that were not measured are not plotted");
}

/// Returns the command line of a process, or an empty string if it has exited.
fn command_of(pid: u32) -> String {
    let command = std::fs::read(Path::new("/proc").join(pid.to_string()).join("cmdline"));
    String::from_utf8_lossy(&command.unwrap_or_default()).into_owned()
}

/// Returns the PIDs of the replicas that `parent` spawned for the `bare` benchmark.
fn replicas_of(parent: u32) -> Vec<u32> {
    let is_child = |pid: &u32| {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
        let fields: Vec<&str> = stat.rsplit(')').next().unwrap_or_default().split_whitespace().collect();
        fields.get(1) == Some(&parent.to_string().as_str()) && command_of(*pid).contains("bare-replica")
    };
    let processes = std::fs::read_dir("/proc").unwrap();
    let pids = processes.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    pids.filter(is_child).collect()
}

/// A process that is killed if the test fails.
struct KilledOnDrop(Child);

impl Drop for KilledOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn stopped_bench_leaves_no_processes() {
    let mut command = bench(&["bare", "--span", "600"]);
    let mut bench = KilledOnDrop(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
    let pid = bench.0.id();
    let started = wait_for("the three replicas of the bare log", || Some(replicas_of(pid)).filter(|r| r.len() == 3));
    kill_process(Pid::from_raw(pid as i32).unwrap(), Signal::TERM).unwrap();
    let status = wait_for("brigade-bench to exit", || bench.0.try_wait().unwrap());
    assert!(!status.success(), "a stopped run must not succeed");
    wait_for("its replicas to exit", || started.iter().all(|pid| command_of(*pid).is_empty()).then_some(()));
}
