//! A node's part in restarts: notices a newly installed program, checks it, and asks the leader for its turn.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use brigade_api::kitchen::upgrade::Restarts;
use brigade_host::clock::boottime_ms;
use brigade_host::program::{Program, Stamp};
use brigade_kitchen::{Kitchen, Millis, Rules};

use super::{Installed, Obstacle, Record, TURN_PATH, TurnRequest};
use crate::upkeep::{ASK_EVERY, ASK_TIMEOUT, Upkeep};

/// Time for the package manager to finish, and for the other nodes to notice their own packages.
const QUIET_MS: Millis = 10_000;
/// A refused program is checked again after this time, because its cause may have been mended.
const RECHECK_MS: Millis = 30_000;

/// Watches the file of this process's program.
pub(crate) struct Watcher {
    pub program: Program,
    /// The configuration file, which the new program must accept.
    config: PathBuf,
    is_due: AtomicBool,
}

impl Watcher {
    pub(crate) fn new(program: Program, config: PathBuf) -> Self {
        Self { program, config, is_due: AtomicBool::new(false) }
    }

    /// Returns true if the node has stopped in order to start the new program.
    pub(crate) fn is_due(&self) -> bool {
        self.is_due.load(Relaxed)
    }

    /// Cancels `restart` once this node has its turn.
    pub(crate) async fn run(self: Arc<Self>, upkeep: Arc<Upkeep>, restart: CancellationToken) {
        let trial = async {
            upkeep.run_trial(&self.program).await;
            std::future::pending().await
        };
        tokio::select! {
            biased;
            () = trial => {}
            () = self.watch(&upkeep) => restart.cancel(),
        }
    }

    async fn watch(&self, upkeep: &Upkeep) {
        let mut handled = None;
        // After a failed trial, the node starts beside the failed program, and must say so at once.
        let at_start = self.program.find_replacement();
        loop {
            sleep(ASK_EVERY).await;
            let Some(stamp) = self.program.find_replacement().filter(|stamp| handled != Some(*stamp)) else { continue };
            let quiet_ms = if at_start == Some(stamp) { 0 } else { QUIET_MS };
            if self.wait_for_turn(upkeep, stamp, quiet_ms).await {
                info!("This node restarts with its new program");
                return self.is_due.store(true, Relaxed);
            }
            upkeep.upgrade.report.lock().installed = None;
            handled = self.program.find_replacement().filter(|present| *present == stamp);
        }
    }

    /// Returns false if the file is the running program, or is replaced again.
    async fn wait_for_turn(&self, upkeep: &Upkeep, stamp: Stamp, quiet_ms: Millis) -> bool {
        let program = self.program.clone();
        if matches!(tokio::task::spawn_blocking(move || program.has_same_bytes()).await, Ok(Ok(true))) {
            return false;
        }
        let found_at = boottime_ms();
        let mut check_at = found_at + quiet_ms;
        let mut state = Installed { waits_for: "the program is being checked".to_owned(), ..Installed::default() };
        while self.program.find_replacement() == Some(stamp) {
            if state.release.is_none() && boottime_ms() >= check_at {
                self.check_program(upkeep, &mut state).await;
                check_at = boottime_ms() + RECHECK_MS;
            }
            if let Some(release) = state.release.clone() {
                match upkeep.ask_for_turn(release).await {
                    // The configuration and the rules may have changed during the wait.
                    Ok(()) => match self.check_program(upkeep, &mut state).await {
                        true => return self.program.find_replacement() == Some(stamp),
                        false => check_at = boottime_ms() + RECHECK_MS,
                    },
                    Err(Obstacle(why)) => state.waits_for = why,
                }
            }
            state.waited_ms = boottime_ms() - found_at;
            upkeep.upgrade.report.lock().installed = Some(state.clone());
            sleep(ASK_EVERY).await;
        }
        false
    }

    /// Records the result in `state`, and returns true if the program can run this node.
    async fn check_program(&self, upkeep: &Upkeep, state: &mut Installed) -> bool {
        let result = self.try_program(upkeep.node.with_kitchen(Kitchen::rules)).await;
        if let Err(why) = &result {
            state.waits_for = format!("the new program is refused, because {why}");
            if !state.is_refused {
                warn!("This node keeps its present program: {}", state.waits_for);
            }
        }
        state.is_refused = result.is_err();
        state.release = result.ok();
        !state.is_refused
    }

    /// Returns the program's release.
    async fn try_program(&self, needed: Rules) -> Result<String, String> {
        let version = self.program.try_out(&["--version".as_ref()]).await?;
        let (release, rules) = parse_version(&version).ok_or("it does not state its rules version")?;
        if rules < needed {
            return Err(format!("release {release} can't open the data of a kitchen with rules version {needed}"));
        }
        let words = ["controller".as_ref(), "--check".as_ref(), "--config".as_ref(), self.config.as_os_str()];
        self.program.try_out(&words).await.map(|_| release.to_owned())
    }
}

/// Reads a text such as `brigade 0.6.0 (rules version 11)`.
fn parse_version(text: &str) -> Option<(&str, Rules)> {
    let (release, rest) = text.strip_prefix("brigade ")?.split_once(" (rules version ")?;
    Some((release, Rules(rest.split_once(')')?.0.parse().ok()?)))
}

impl Upkeep {
    async fn ask_for_turn(&self, release: String) -> Result<(), Obstacle> {
        let node = self.node.node_id();
        let request = TurnRequest { node, process: self.upgrade.report.lock().process, release: Some(release) };
        let Record { turn, restarts } = self.node.with_kitchen(Record::read);
        if restarts.is_none_or(|restarts| restarts == Restarts::ByHand) {
            return Err(Obstacle("nodes are restarted by hand".to_owned()));
        }
        let has_restarted = turn.is_some_and(|turn| turn.node == node && turn.process != request.process);
        let leader = self.node.leader().map(|leader| leader.node);
        if leader == Some(node) {
            return self.grant_turn(request).await;
        }
        let body = serde_json::json!(request).to_string();
        let mut answers = self.ask_others("POST", TURN_PATH, body, ASK_TIMEOUT, |id| Some(id) == leader).await;
        match answers.pop().and_then(|(_, answer)| answer) {
            Some(answer) => answer,
            // A program that can't reach the others still has its turn, and only another program can end it.
            None if has_restarted && !self.node.list_missing_members().is_empty() => Ok(()),
            None => Err(Obstacle("no leader answers".to_owned())),
        }
    }
}
