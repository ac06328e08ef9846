//! Interrupts the device's connection or power supply, and records the messages that the device sends afterwards.
//!
//! To interrupt the connection, the test bench connects to the broker using the device's own client ID. As MQTT requires, the broker then
//! disconnects the device and publishes its will message. This needs no manual step.

use super::bench::Bench;
use super::connections::{client_id, connect_as};
use super::hands::MANUAL_STEP_TIMEOUT_MS;
use super::{Stop, expect};
use brigade_mqtt::Publication;
use brigade_protocol::{Conn, ConnState, Mode, State};
use std::time::Duration;

/// The behaviour observed after a reboot.
#[derive(Clone, Debug)]
pub(super) struct Reboot {
    /// Boot ID before the reboot.
    pub(super) boot_before: u64,
    /// First state reported after the reboot.
    pub(super) state: State,
    /// Birth message after the reboot.
    pub(super) birth: Conn,
    /// True if OVERDUE was reported soon after the reboot.
    pub(super) is_overdue: bool,
    /// Whether the machine was stationary when the device reported ready. None if this can't be checked.
    pub(super) is_still: Option<Result<(), String>>,
}

/// The behaviour observed after a connection was cut.
#[derive(Clone, Debug)]
pub(super) struct Cut {
    /// Birth message of the connection that was cut.
    pub(super) before: Conn,
    /// Number of `conn` messages received before the connection was cut.
    pub(super) from: usize,
    /// Birth message of the next connection.
    pub(super) after: Conn,
}

impl Bench {
    /// Cuts the device's connection, publishes the messages in `kept` while the device is disconnected, and waits until it reconnects.
    pub(super) async fn cut(&mut self, kept: Vec<Publication>) -> Result<Cut, Stop> {
        if self.cannot_be_cut {
            return super::skip("the device's connection can't be cut: see C2");
        }
        let (boot, from) = (self.seen.boot(), self.seen.conns.len());
        let before = self.seen.conn.clone().unwrap_or(Conn { boot, n: 0, st: ConnState::Lost });
        self.disconnect_device(kept).await?;
        let is_born = |conn: &&Conn| conn.st == ConnState::Online;
        let id = client_id(&self.options.kitchen, &self.options.device);
        let expected = format!("conn ONLINE again, after the broker disconnected client {id}");
        // A device with several brokers may try the other brokers before it returns to this one, so allow time for that. The device
        // switches brokers only after its heartbeats go unanswered.
        let limit_ms = 8 * self.hb_ms() + 10_000;
        let born = self.wait_for(&expected, limit_ms, |seen| seen.conns[from..].iter().find(is_born).cloned()).await;
        self.cannot_be_cut = born.is_err() && self.seen.conns.len() == from;
        Ok(Cut { before, from, after: born? })
    }

    /// Forces the device off the broker by connecting with its client ID, then disconnects so that the device can reconnect.
    async fn disconnect_device(&mut self, kept: Vec<Publication>) -> Result<(), Stop> {
        let id = client_id(&self.options.kitchen, &self.options.device);
        let client = match connect_as(&self.options, id, &[]).await {
            Ok(client) => client,
            Err(error) => {
                return super::skip(format!(
                    "can't connect with the device's client ID to cut its connection: {error}"
                ));
            }
        };
        for publication in kept {
            // Wait for the acknowledgement, so that the broker has the message before the device reconnects.
            let _ = client.publisher.publish_acknowledged(publication).await;
        }
        client.close(Duration::from_millis(500)).await;
        Ok(())
    }

    /// Waits for the will message of a connection that was cut.
    pub(super) async fn will_of(&mut self, cut: &Cut) -> Result<Conn, Stop> {
        let from = cut.from;
        let is_will = |conn: &&Conn| conn.st == ConnState::Lost;
        self.wait_for("the will message, conn LOST", 2_000, |seen| seen.conns[from..].iter().find(is_will).cloned())
            .await
    }

    /// Puts a pizza into a slot or gripper if possible, then power-cycles the device. The result is cached, so all checks share one reboot.
    pub(super) async fn reboot(&mut self) -> Result<Reboot, Stop> {
        if let Some(reboot) = &self.reboot {
            return Ok(reboot.clone());
        }
        if matches!(self.hands.power_cycle, super::Hand::Missing) {
            return super::skip(
                "this check needs a manual step: pass --power-cycle COMMAND, or run this command in a terminal",
            );
        }
        self.load_device().await?;
        self.wait_for_motion().await?;
        let (boot_before, from, states) = (self.seen.boot(), self.seen.conns.len(), self.seen.states_live);
        self.perform_manual_step(|hands| &mut hands.power_cycle, "power-cycle").await?;
        let reboot = self.wait_for_reboot(boot_before, from, states).await?;
        self.reboot = Some(reboot.clone());
        Ok(reboot)
    }

    /// Waits for the first messages after the reboot.
    async fn wait_for_reboot(&mut self, boot_before: u64, from: usize, states: u64) -> Result<Reboot, Stop> {
        let limit_ms = self.limit_ms() + 2 * MANUAL_STEP_TIMEOUT_MS;
        let expected = "conn ONLINE after the power cycle";
        let is_online = |conn: &&Conn| conn.st == ConnState::Online;
        let birth =
            self.wait_for(expected, limit_ms, |seen| seen.conns[from..].iter().find(is_online).cloned()).await?;
        let (limit_ms, boot) = (self.limit_ms(), birth.boot);
        let of_boot = move |seen: &super::seen::Seen| {
            let state = seen.state.clone().filter(|_| seen.states_live > states);
            state.filter(|state| state.boot == boot && seen.boot() == boot)
        };
        let state = self.wait_for("state and a heartbeat with the new boot", limit_ms, of_boot).await?;
        let is_still = self.check_standstill().await?;
        let overdue = |seen: &super::seen::Seen| {
            let state = seen.state.as_ref()?;
            state.errors.iter().any(|fault| fault.code == "OVERDUE").then_some(())
        };
        let is_overdue = self.is_oven() && self.wait_for("OVERDUE", limit_ms / 2, overdue).await.is_ok();
        Ok(Reboot { boot_before, state, birth, is_overdue, is_still })
    }

    /// Gives the machine time to start moving, so that a check of its stopping behaviour is meaningful.
    pub(super) async fn wait_for_motion(&mut self) -> Result<(), Stop> {
        let (lane, deadline) = (self.lane(), brigade_host::clock::boottime_ms() + super::work::LONG_MS / 2);
        while brigade_host::clock::boottime_ms() < deadline
            && self.hands.still.is_automated()
            && self.hands.still.work("still", lane).await.is_ok()
        {
            self.run_for(20).await?;
        }
        Ok(())
    }

    /// Waits until the device reports ready, then checks that the machine is stationary.
    async fn check_standstill(&mut self) -> Result<Option<Result<(), String>>, Stop> {
        if matches!(self.hands.still, super::Hand::Missing) {
            return Ok(None);
        }
        let is_ready = |seen: &super::seen::Seen| (seen.state.as_ref()?.mode != Mode::Startup).then_some(());
        self.wait_for("a mode other than STARTUP", MANUAL_STEP_TIMEOUT_MS, is_ready).await?;
        let lane = self.lane();
        Ok(Some(self.hands.still.work("still", lane).await))
    }

    /// Loads a pizza, if possible, so that the device holds one when it reboots.
    async fn load_device(&mut self) -> Result<(), Stop> {
        let task = self.task(super::work::LONG_MS);
        match self.action() {
            brigade_protocol::Action::Bake => {
                let has_hand = self.require_loading().is_ok();
                if has_hand {
                    self.run_task(&task).await?;
                }
                Ok(())
            }
            brigade_protocol::Action::Prep => {
                self.run_task(&task).await?;
                let holds = |seen: &super::seen::Seen| (!seen.state.as_ref()?.holds.is_empty()).then_some(());
                self.wait_for("the pizza in the gripper", self.limit_ms(), holds).await
            }
            // Start a task so that the robot is moving when its adapter restarts. Otherwise, rule 1.4 can't be checked.
            brigade_protocol::Action::Discard => self.run_task(&task).await.map(drop),
            _ => Ok(()),
        }
    }

    /// Checks that the boot ID is the same as before the connection was cut.
    pub(super) fn expect_same_boot(&self, cut: &Cut) -> Result<(), Stop> {
        let is_same = cut.after.boot == cut.before.boot;
        expect(is_same, || {
            (format!("boot {:016x}, because the power stayed on", cut.before.boot), format!("{:016x}", cut.after.boot))
        })
    }
}
