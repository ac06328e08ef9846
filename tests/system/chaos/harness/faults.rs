//! Injects and repairs faults, and records them in the history.

use std::time::Duration;

use brigade_check_history::{Answer, Ask, BrokerEvent, Fault, Need};
use brigade_host::clock::boottime_ms;
use brigade_testkit::patience::poll;
use rustix::process::Signal;

use super::{Devices, Party, TestKitchen};

/// Maximum number of writes in flight when controllers are killed.
const OPEN_WRITES: usize = 6;

impl TestKitchen {
    /// Kills the given controllers (SIGKILL) while they are processing writes. Returns the time of the kill.
    pub fn kill(&mut self, nodes: &[u64]) -> u64 {
        let leads = self.in_charge().is_some_and(|leader| nodes.contains(&leader));
        let writes = self.begin_writes(nodes);
        let at = self.recorder.fault(Fault::Kill, nodes, leads, "");
        for node in nodes {
            self.site.cluster.node(*node).kill();
            self.paused.retain(|paused| paused != node);
        }
        self.runtime.block_on(async {
            for write in writes {
                let _ = write.await;
            }
        });
        at
    }

    /// Sends new orders to the given nodes without waiting for the responses. These orders are also checked at the end of the test.
    fn begin_writes(&mut self, nodes: &[u64]) -> Vec<tokio::task::JoinHandle<Answer>> {
        let mut writes = Vec::new();
        for n in 0..OPEN_WRITES.min(2 * nodes.len()) {
            let order = format!("dinner-{}", self.placed.len());
            let ask = Ask::Place { order: order.clone(), items: vec!["quick".to_owned()] };
            self.placed.push(order);
            let (api, node) = (self.api.clone(), nodes[n % nodes.len()]);
            let (sent, began) = std::sync::mpsc::channel();
            writes.push(self.runtime.spawn(async move {
                let _ = sent.send(());
                api.call("harness", node, ask).await
            }));
            began.recv().expect("the task has started");
        }
        // The writes should still be in flight when this function returns, because a write completes only after a majority of the nodes
        // have synced it to disk.
        writes
    }

    /// Starts the given controllers.
    pub fn start(&mut self, nodes: &[u64]) {
        for node in nodes {
            self.launch(*node);
        }
        self.mark(Fault::Restart, nodes, "");
    }

    /// Upgrades a node as a service manager would. Sends SIGTERM, so that the node hands over leadership before it exits, and then starts
    /// the current release.
    pub fn upgrade(&mut self, node: u64) {
        self.stop(node);
        self.old.remove(&node);
        self.site.limit_rules(node, None);
        self.start(&[node]);
        self.wait_until_ready(&[node]);
    }

    /// Restarts a node with a binary that only supports rules versions up to `rules_max`, and waits for the node to exit. Returns the exit
    /// code and the last line of the log.
    pub fn downgrade(&mut self, node: u64, rules_max: u32) -> (i32, String) {
        self.stop(node);
        self.site.limit_rules(node, Some(rules_max));
        self.launch(node);
        let code = self.site.cluster.node(node).wait_for_exit().0;
        (code, self.read_log(node).lines().last().unwrap_or_default().to_owned())
    }

    /// Stops a node with SIGTERM, and waits until it has exited.
    fn stop(&mut self, node: u64) {
        if !self.site.cluster.list_started().contains(&node) {
            return;
        }
        let controller = self.site.cluster.node(node);
        controller.process().signal(Signal::TERM);
        let code = controller.wait_for_exit().0;
        assert_eq!(code, 0, "controller {node} did not exit with code 0");
    }

    /// Restarts controllers that exited with a transient error (such as a port in use), as a service manager would. Panics if the exit code
    /// indicates any other error.
    pub fn restart_failed_controllers(&mut self) {
        for node in self.site.cluster.list_started() {
            let controller = self.site.cluster.node(node);
            let Some(code) = controller.exit_code() else { continue };
            assert_eq!(code, 1, "controller {node} exited unexpectedly. End of its log:\n{}", controller.log_end());
            self.launch(node);
        }
    }

    /// Runs the kitchen for `span`, resolving incidents and restarting failed controllers.
    pub fn run_for(&mut self, span: Duration) {
        let until = std::time::Instant::now() + span;
        loop {
            self.restart_failed_controllers();
            self.decide_incidents();
            let left = until.saturating_duration_since(std::time::Instant::now());
            if left.is_zero() {
                return;
            }
            std::thread::sleep(left.min(Duration::from_millis(300)));
        }
    }

    /// Returns the IDs of the mosquitto brokers.
    pub fn mosquittos(&self) -> Vec<u64> {
        self.mosquittos.keys().copied().collect()
    }

    /// Returns the name of the network type.
    pub fn network_name(&self) -> &'static str {
        self.net.name()
    }

    /// Waits until the given nodes are ready.
    pub fn wait_until_ready(&mut self, nodes: &[u64]) {
        let ready = poll(super::POLL_PAUSE, || {
            if nodes.iter().all(|node| self.get_from(*node, "/readyz").status == 200) {
                return Some(());
            }
            self.restart_failed_controllers();
            None
        });
        assert!(ready.is_some(), "nodes {nodes:?} are not ready");
    }

    /// Suspends a node (SIGSTOP). Returns the time of the fault.
    pub fn pause(&mut self, node: u64) -> u64 {
        let at = self.mark(Fault::Pause, &[node], "");
        self.site.cluster.nodes[&node].process().suspend();
        self.paused.push(node);
        at
    }

    /// Resumes a node (SIGCONT). Returns the time of the repair.
    pub fn resume(&mut self, node: u64) -> u64 {
        self.site.cluster.nodes[&node].process().signal(Signal::CONT);
        self.paused.retain(|paused| *paused != node);
        self.mark(Fault::Resume, &[node], "");
        boottime_ms()
    }

    /// Cuts each of the given links in one direction only. Returns the time of the fault.
    pub fn cut(&self, links: &[(Party, Party)]) -> u64 {
        let nodes: Vec<u64> = links.iter().filter_map(|(from, to)| node_of(*from).or(node_of(*to))).collect();
        let at = self.mark(Fault::Cut, &nodes, &format!("{}: {links:?}", self.net.name()));
        links.iter().for_each(|(from, to)| self.net.cut(*from, *to));
        at
    }

    /// Cuts each link in both directions. Returns the time of the fault.
    pub fn disconnect(&self, links: &[(Party, Party)]) -> u64 {
        let both: Vec<(Party, Party)> = links.iter().flat_map(|(a, b)| [(*a, *b), (*b, *a)]).collect();
        self.cut(&both)
    }

    /// Repairs all links.
    pub fn heal(&self) {
        self.net.heal();
        self.recorder.fault(Fault::Heal, &[], false, "");
    }

    /// Kills a mosquitto process (SIGKILL). Returns the time of the kill.
    pub fn kill_broker(&mut self, number: u64) -> u64 {
        self.mosquittos.get_mut(&number).expect("the plan includes this broker").kill();
        self.recorder.broker(&format!("mosquitto{number}"), BrokerEvent::Killed);
        boottime_ms()
    }

    /// Kills one node of the RabbitMQ cluster for good (SIGKILL).
    pub fn kill_rabbitmq_node(&mut self, number: u64) {
        self.rabbitmq.as_mut().and_then(|cluster| cluster.nodes.remove(&number)).expect("the plan includes this node");
        self.recorder.broker(&format!("rabbitmq{number}"), BrokerEvent::Killed);
    }

    /// Deletes the stored data of a mosquitto broker that has been killed.
    pub fn wipe_broker(&self, number: u64) {
        self.mosquittos[&number].wipe();
        self.recorder.broker(&format!("mosquitto{number}"), BrokerEvent::Wiped);
    }

    /// Restarts a mosquitto broker that has been killed.
    pub fn start_broker(&mut self, number: u64) {
        let Self { mosquittos, net, recorder, .. } = self;
        mosquittos.get_mut(&number).expect("the plan includes this broker").start_again(net);
        recorder.broker(&format!("mosquitto{number}"), BrokerEvent::Started);
    }

    /// Kills all devices (SIGKILL), even while they are holding pizzas, and restarts them.
    pub fn reboot_devices(&mut self) {
        assert!(matches!(self.devices, Devices::Process { .. }), "the devices must run in a separate process");
        self.devices = Devices::Off;
        self.recorder.fault(Fault::PowerCut, &[], false, "all devices");
        self.devices = self.devices_as_process();
    }

    /// Replays all recorded instructions, including those from previous tenures. Returns how many were replayed.
    pub fn replay_instructions(&self) -> usize {
        let count = self.runtime.block_on(self.replayer.replay());
        self.recorder.fault(Fault::Late, &[], false, &format!("{count} instructions published again"));
        count
    }

    /// Waits until a stale instruction (from a previous tenure) has been recorded, then replays all recorded instructions until a device
    /// has refused one. A single replay can be lost on a busy machine.
    pub fn replay_outdated_instructions(&self) {
        self.wait_until("an instruction from a previous tenure has been recorded", |d| d.replayer.has_outdated());
        self.wait_until("a device has refused a stale instruction", |d| {
            d.replay_instructions();
            Need::StaleCommand.is_met(&d.history())
        });
    }

    /// Disconnects a device from its broker, or reconnects it. The device keeps working in the meantime.
    pub fn set_silent(&self, device: &str, silent: bool) {
        let id = device.parse().expect("the device ID is valid");
        assert!(self.line().change_faults(&id, |faults| faults.silent = silent), "{device} does not exist");
        self.recorder.fault(Fault::Device, &[], false, &format!("{device} silent: {silent}"));
    }
}

impl TestKitchen {
    /// Starts a device that is switched off. This works only if the devices are running in the test's own process.
    pub fn start_device(&self, device: &str) {
        let _inside = self.runtime.enter();
        let is_dead = self.line().revive(&device.parse().expect("the device ID is valid"));
        assert!(is_dead, "{device} does not exist or is already running");
    }
}

fn node_of(party: Party) -> Option<u64> {
    match party {
        Party::Node(n) => Some(n),
        Party::Broker(_) | Party::Devices => None,
    }
}
