//! Interacts with a running demo as a visitor would, by pressing its buttons and killing replicas.

use std::time::{Duration, Instant};

use brigade_net::tls::Dialer;
use reqwest::Method;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::demo::process::{Process, brigade, wait_for};
use crate::demo::running::RunningDemo;

/// A running demo whose initial order is already closed. The demo is stopped on drop.
struct Demo {
    _process: RunningDemo,
    dir: tempfile::TempDir,
    runtime: tokio::runtime::Runtime,
    apis: Vec<String>,
    control: String,
}

/// Status, allowed origin and body of a response. The status is 0 if there was no response.
#[derive(Debug, Default)]
struct Answer(u16, Option<String>, Value);

impl Demo {
    fn open() -> Self {
        let (dir, runtime) = (tempfile::tempdir().unwrap(), tokio::runtime::Runtime::new().unwrap());
        let mut command = brigade(&["demo", "--random-ports", "--orders", "1", "--keep"]);
        command.arg(dir.path());
        let process = Process::start(command, &dir.path().join("output"));
        let mut demo = Self { _process: RunningDemo(process), dir, runtime, apis: Vec::new(), control: String::new() };
        demo.cancel_own_order();
        let find_apis = || Some(demo.read("output").split_once(" --api ")?.1.split_once(' ')?.0.to_owned());
        demo.apis = wait_for("the suggested commands", find_apis).split(',').map(str::to_owned).collect();
        demo.control = demo.get("/v1/kitchen")["demo_url"].as_str().expect("the kitchen has a demo_url").to_owned();
        demo
    }

    /// Cancels the demo's initial order, because cooking it takes a long time on a busy machine.
    fn cancel_own_order(&self) {
        let output = wait_for("the order", || Some(self.read("output")).filter(|text| text.contains("accepted 1")));
        let page = output.split_once("  Open ").and_then(|(_, rest)| rest.split_once(" in your browser"));
        let url = format!("{}/v1/orders/demo-0/cancellation", page.expect("the demo prints an address").0);
        let is_closed = || matches!(self.send(Method::POST, &url, &[], Some(&json!({}))).0, 200 | 409);
        wait_for("the cancellation", || is_closed().then_some(()));
    }

    fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.dir.path().join(file)).unwrap_or_default()
    }

    fn send(&self, method: Method, url: &str, headers: &[(&str, &str)], body: Option<&Value>) -> Answer {
        let client = Dialer::plain().http().timeout(Duration::from_secs(60)).build().unwrap();
        let request = headers.iter().fold(client.request(method, url), |request, (n, v)| request.header(*n, *v));
        let request = body.into_iter().fold(request, |request, body| request.json(body));
        self.runtime.block_on(async {
            let Ok(answer) = request.send().await else { return Answer::default() };
            let origin = answer.headers().get("access-control-allow-origin").map(|o| o.to_str().unwrap().to_owned());
            Answer(answer.status().as_u16(), origin, answer.json().await.unwrap_or_default())
        })
    }

    /// Retries a request until a replica accepts it.
    fn insist(&self, method: Method, path: &str, body: Option<&Value>) -> Value {
        let ask = |api| self.send(method.clone(), &format!("{api}{path}"), &[], body);
        wait_for(path, || self.apis.iter().map(ask).find(|answer| matches!(answer.0, 200..300))).2
    }

    fn get(&self, path: &str) -> Value {
        self.insist(Method::GET, path, None)
    }

    fn ask_control(&self, method: Method, path: &str, headers: &[(&str, &str)]) -> Answer {
        self.send(method, &format!("{}{path}", self.control), headers, None)
    }

    fn press(&self, button: &str) -> Answer {
        self.ask_control(Method::POST, &format!("/demo/{button}"), &[])
    }

    /// Presses a button repeatedly until the request succeeds, and returns that response. Then presses the button once more, and asserts
    /// that this request is refused unless the `busy` period has already elapsed.
    fn press_twice(&self, button: &str, busy: Duration) -> Value {
        let press = || Some((Instant::now(), self.press(button))).filter(|(_, answer)| answer.0 == 200);
        let (since, first) = wait_for(button, press);
        let second = self.press(button);
        let is_refused = second.0 == 409 && second.2["type"] == "urn:brigade:problem:not-recovered";
        assert!(is_refused || since.elapsed() >= busy, "{second:?}");
        first.2
    }

    /// Returns the process ID of a running replica.
    fn find_replica(&self, node: u64) -> Option<Pid> {
        let config = self.dir.path().join(format!("node{node}.toml")).to_string_lossy().into_owned();
        let has_config =
            |pid: &i32| std::fs::read_to_string(format!("/proc/{pid}/cmdline")).is_ok_and(|c| c.contains(&config));
        let pids =
            std::fs::read_dir("/proc").unwrap().filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
        pids.filter(has_config).find_map(Pid::from_raw)
    }

    fn wait_for_restart(&self, node: u64, old: Pid) -> Pid {
        wait_for("the replica to be restarted", || self.find_replica(node).filter(|pid| *pid != old))
    }

    fn count_events(&self, device: &str, event: &str) -> usize {
        let facts: Vec<Value> =
            self.read("record.jsonl").lines().filter_map(|l| serde_json::from_str(l).ok()).collect();
        facts.iter().filter(|fact| fact["device"] == device && fact["event"] == event).count()
    }
}

/// Runs all checks against a single demo, because starting one is expensive.
#[test]
fn running_demo_recovers_from_faults_injected_through_control_api() {
    let demo = Demo::open();
    assert_only_own_pages_are_allowed(&demo);
    let boot = demo.get("/v1/devices/robot2")["boot"].take();
    assert_eq!(demo.press_twice("break-robot", Duration::from_secs(15)), json!({ "device": "robot2" }));
    assert_killed_replicas_return(&demo);
    wait_for("the robot to return", || {
        let robot = demo.get("/v1/devices/robot2");
        (robot["boot"] != boot && robot["up"] == true).then_some(())
    });
    assert_eq!((demo.count_events("robot2", "unpowered"), demo.count_events("robot2", "booted")), (1, 2));
    let counts = demo.ask_control(Method::GET, "/demo", &[]).2;
    assert_eq!([&counts["speed"], &counts["lost"], &counts["made_twice"]], [20, 0, 0], "{counts}");
    assert_eq!(counts["leaders_killed"], demo.read("output").matches("Killed node").count(), "{counts}");
    wait_for("the button to work again", || (demo.press("break-robot").0 == 200).then_some(()));
}

#[test]
fn demo_cooks_again_after_power_cut_without_any_answer() {
    let demo = Demo::open();
    demo.insist(Method::PUT, "/v1/orders/cut", Some(&json!({ "items": vec!["margherita"; 6] })));
    let has_baked = || (1..=4).any(|oven| demo.count_events(&format!("oven{oven}"), "started") > 0);
    wait_for("a bake", || has_baked().then_some(()));
    demo.press_twice("power-cut", Duration::from_secs(3));
    wait_for("the order", || (demo.get("/v1/orders/cut")["status"] == "READY").then_some(()));
    assert_eq!((demo.count_events("oven1", "unpowered"), demo.count_events("oven1", "booted")), (1, 2));
    assert!(!demo.read("record.jsonl").contains("cleared"), "a lane was emptied by hand");
}

fn assert_only_own_pages_are_allowed(demo: &Demo) {
    for foreign in [("origin", "http://127.0.0.1:1"), ("origin", "null"), ("host", "evil.example")] {
        let answer = demo.ask_control(Method::POST, "/demo/kill-leader", &[foreign]);
        assert_eq!((answer.0, answer.1), (403, None), "{foreign:?}");
    }
    for (method, status) in [(Method::GET, 200), (Method::OPTIONS, 204)] {
        let answer = demo.ask_control(method, "/demo", &[("origin", &demo.apis[2])]);
        assert_eq!((answer.0, answer.1.as_ref()), (status, Some(&demo.apis[2])));
    }
    assert_eq!(demo.ask_control(Method::GET, "/demo", &[]).2["leaders_killed"], 0);
}

fn assert_killed_replicas_return(demo: &Demo) {
    let mut pid = demo.find_replica(3).expect("the replica is running");
    for signal in [Signal::TERM, Signal::KILL] {
        kill_process(pid, signal).unwrap();
        pid = demo.wait_for_restart(3, pid);
    }
    let pids = [1, 2, 3].map(|node| demo.find_replica(node).expect("the replica is running"));
    let killed = demo.press_twice("kill-leader", Duration::from_secs(1))["replica"].as_u64().unwrap();
    demo.wait_for_restart(killed, pids[killed as usize - 1]);
}
