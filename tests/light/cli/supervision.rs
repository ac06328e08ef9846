//! Tests that output never stops a program, and that no task fails alone. `chaos::simulated::breakage` tries every task of a node.

use std::fs::File;
use std::io::pipe;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::{Command, Stdio};

use brigade_testkit::process::{Kitchen, Process, brigade, free_address, wait_for};

fn restart(kitchen: &mut Kitchen, change: impl FnOnce(&mut Command)) {
    kitchen.process.kill();
    let mut command = brigade(&["controller", "--config", kitchen.dir.path().join("node.toml").to_str().unwrap()]);
    command.stderr(File::options().append(true).open(&kitchen.log).unwrap());
    change(&mut command);
    kitchen.process = Process::spawn(&mut command);
    wait_for("the node to be ready", || (kitchen.get("/readyz").status == 200).then_some(()));
}

fn wait_until_counted(kitchen: &Kitchen, metric: &str) {
    wait_for(metric, || {
        let page = kitchen.get("/metrics").body;
        page.as_str()?.lines().find_map(|line| line.strip_prefix(metric)?.trim().parse::<u64>().ok()).filter(|n| *n > 0)
    });
}

fn open_closed_pipe() -> Stdio {
    pipe().unwrap().1.into()
}

fn open_full_disk() -> Stdio {
    File::options().write(true).open("/dev/full").unwrap().into()
}

#[test]
fn node_with_closed_full_or_unread_log_cooks_and_counts_lost_lines() {
    let mut kitchen = Kitchen::open().with_devices();
    let (_unread, writer) = pipe().unwrap();
    // Only a flood of lines fills the pipe and the queue.
    let logs = [(open_closed_pipe(), "info"), (open_full_disk(), "info"), (writer.into(), "info,openraft=debug")];
    for (number, (log, filter)) in logs.into_iter().enumerate() {
        restart(&mut kitchen, |command| _ = command.stderr(log).env("RUST_LOG", filter));
        let order = format!("order{number}");
        kitchen.order(&order);
        kitchen.wait_until_ready(&order);
        wait_until_counted(&kitchen, "brigade_log_lines_dropped_total");
    }
    kitchen.process.signal(rustix::process::Signal::TERM);
    assert_eq!(wait_for("the node to stop", || kitchen.process.exit_code()), 0);
}

#[test]
fn command_ends_quietly_if_its_reader_has_gone_but_fails_on_full_disk() {
    let kitchen = Kitchen::open();
    let config = kitchen.dir.path().join("node.toml");
    let api = kitchen.api();
    for words in
        [&["ctl", "--api", &api, "status"][..], &["controller", "--check", "--config", config.to_str().unwrap()]]
    {
        let closed = brigade(words).stdout(open_closed_pipe()).output().unwrap();
        assert_eq!((closed.status.code(), String::from_utf8_lossy(&closed.stderr)), (Some(0), "".into()), "{words:?}");
        let full = brigade(words).stdout(open_full_disk()).stderr(open_closed_pipe()).status().unwrap();
        assert_eq!(full.code(), Some(1), "{words:?}");
    }
}

#[test]
fn node_outlives_panic_of_request_or_minor_task_but_not_of_essential_one() {
    let mut kitchen = Kitchen::open();
    let [faults, socket] = ["fault", "notify"].map(|name| kitchen.dir.path().join(name));
    let systemd = UnixDatagram::bind(&socket).unwrap();
    systemd.set_nonblocking(true).unwrap();
    restart(&mut kitchen, |command| _ = command.env("TASK_FAULT_FILE", &faults).env("NOTIFY_SOCKET", &socket));

    std::fs::write(&faults, "panic /v1/kitchen").unwrap();
    wait_for("the request to fail", || (kitchen.get("/v1/kitchen").status == 0).then_some(()));
    std::fs::write(&faults, "panic webhooks").unwrap();
    wait_until_counted(&kitchen, "brigade_task_restarts_total{task=\"webhooks\"}");
    assert_eq!(kitchen.get("/livez").status, 200);
    for expected in ["WATCHDOG_USEC=30000000\n", "WATCHDOG=1\n"] {
        let mut message = [0; 64];
        let length = wait_for("a message to systemd", || systemd.recv(&mut message).ok());
        assert_eq!(String::from_utf8_lossy(&message[..length]), expected);
    }

    std::fs::write(&faults, "panic dispatch").unwrap();
    assert_eq!(wait_for("the node to exit", || kitchen.process.exit_code()), 1);
    assert!(kitchen.log_text().contains("the task dispatch has panicked"), "{}", kitchen.log_end());
}

#[test]
fn backend_and_adapter_exit_if_essential_task_panics() {
    let kitchen = Kitchen::open();
    let locate = |name: &str| kitchen.dir.path().join(name).to_str().unwrap().to_owned();
    let database = format!("sqlite:{}", locate("backend.db"));
    let backend = ["backend", "--listen", &free_address(), "--database", &database];
    let mut adapter = vec!["robot", "--kind", "before-oven", "--exec", "true", "--broker", &kitchen.node.broker];
    let state = locate("state");
    adapter.extend(["--kitchen", &kitchen.node.kitchen, "--state-dir", &state]);
    for (words, task) in [(&backend[..], "backend"), (&backend, "database-writer"), (&adapter, "devices")] {
        let faults = locate(task);
        std::fs::write(&faults, format!("panic {task}")).unwrap();
        let mut command = brigade(words);
        command.env("TASK_FAULT_FILE", &faults);
        let log = Path::new(&faults).with_extension("log");
        let mut process = Process::start(command, &log);
        assert_ne!(wait_for("the process to exit", || process.exit_code()), 0);
        let said = std::fs::read_to_string(log).unwrap();
        assert!(said.contains(&format!("the task {task} has panicked")), "{said}");
    }
}
