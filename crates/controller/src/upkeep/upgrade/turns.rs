//! The leader's part in restarts: gives one node at a time its turn, and ends that turn once the node is back and steady.
//!
//! A turn never ends while its node is away, or before its program has passed its `trial`. A program that does not work therefore reaches
//! only one node.

use serde::{Deserialize, Serialize};
use tracing::info;

use brigade_api::kitchen::upgrade::Restarts;
use brigade_host::clock::boottime_ms;
use brigade_kitchen::{Millis, NodeId, Reply};

use super::{Obstacle, Record};
use crate::headline::is_closed;
use crate::leader::request_handover;
use crate::upgrade_record::Turn;
use crate::upkeep::{Member, Upkeep};

/// Path of the route on the peer port.
pub(crate) const TURN_PATH: &str = "/upkeep/turn";

/// Time for which one process must stay healthy. A program that crashes soon after each start never gets this far.
const STEADY_MS: Millis = 20_000;
/// A turn that is not used within this time ends.
const UNUSED_MS: Millis = 600_000;
/// A member that lacks more log entries than this has not caught up.
const LAG_MAX: u64 = 100;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct TurnRequest {
    pub(super) node: NodeId,
    pub(super) process: Option<u64>,
    /// The release that the node wants to start. None if a script asks.
    pub(super) release: Option<String>,
}

/// The facts by which the leader judges a request.
#[derive(Clone, Debug)]
struct Scene {
    leader: NodeId,
    members: Vec<Standing>,
    voters: usize,
    /// True if the kitchen survives the loss of any one node right now.
    has_spare: bool,
    is_closed: bool,
    is_idle: bool,
}

#[derive(Clone, Debug)]
struct Standing {
    node: NodeId,
    is_steady: bool,
    has_installed: bool,
    /// True if the installed program has not passed its check.
    is_unproven: bool,
    release: Option<String>,
    /// The cure, if the node's release is too old.
    old_release: Option<String>,
}

/// Returns what the request must wait for.
fn find_obstacle(scene: &Scene, record: &Record, request: &TurnRequest) -> Option<String> {
    let others = || scene.members.iter().filter(|member| member.node != request.node);
    let goes_last = request.node == scene.leader && request.release.is_some();
    let is_behind = |other: &&Standing| other.has_installed || other.release != request.release;
    if let Some(turn) = record.turn.as_ref().filter(|turn| turn.node != request.node) {
        Some(format!("node {} has the turn, until it is back and steady, and has led with any new program", turn.node))
    } else if others().count() == scene.members.len() {
        Some(format!("node {} is not a member", request.node))
    } else if request.release.is_none() && scene.members.iter().any(|it| it.node == request.node && it.is_unproven) {
        Some(format!(
            "node {} would start a program that has not passed its check: see brigade ctl upgrade",
            request.node
        ))
    } else if let Some(why) = others().find_map(|other| other.old_release.clone()) {
        Some(why)
    } else if let Some(other) = others().find(|other| !other.is_steady) {
        Some(format!("node {} is down or behind, or has been healthy for less than 20 s", other.node))
    } else if record.turn.is_some() {
        // The node is on its way back from a program that does not work.
        None
    } else if let Some(other) = others().find(|other| other.is_unproven).filter(|_| request.release.is_some()) {
        Some(format!("the new program has not passed its check or its trial on node {}", other.node))
    } else if let Some(other) = others().find(is_behind).filter(|_| goes_last) {
        Some(format!("the leader goes last, and node {} does not run this program yet", other.node))
    } else if record.restarts == Some(Restarts::WhenClosed) && !scene.is_closed {
        Some("nodes restart only while the kitchen is closed, and has nothing to cook".to_owned())
    } else if scene.voters < 3 {
        (!scene.is_idle).then(|| "with fewer than three nodes, a restart waits until nothing is cooking".to_owned())
    } else {
        (!scene.has_spare).then(|| "no other node could take over: end any maintenance of a node".to_owned())
    }
}

impl Upkeep {
    /// Gives a script the turn for a node's machine.
    pub(crate) async fn grant_turn_to_script(&self, node: NodeId) -> Result<(), Obstacle> {
        // With an old report, a restart before the turn would count as the turn's own.
        self.collect_reports().await;
        let member = self.list_members().into_iter().find(|member| member.node == node);
        let process = member.and_then(|member| member.report.upgrade.process);
        self.grant_turn(TurnRequest { node, process, release: None }).await
    }

    pub(crate) async fn grant_turn(&self, request: TurnRequest) -> Result<(), Obstacle> {
        let TurnRequest { node, process, release } = request.clone();
        let grant = |record: &mut Record| {
            find_obstacle(&self.describe_scene(), record, &request).map_or(Ok(()), |why| Err(Obstacle(why)))?;
            record.turn = Some(Turn { node, process, release, since: self.node.now() });
            Ok(())
        };
        self.change_record(grant).await.inspect(|()| info!("Node {node} has the turn to restart"))
    }

    /// Changes the record, on the leader. The epoch keeps a deposed leader from overwriting its successor's change.
    pub(crate) async fn change_record(
        &self,
        change: impl FnOnce(&mut Record) -> Result<(), Obstacle>,
    ) -> Result<(), Obstacle> {
        let unconfirmed = |why: &dyn std::fmt::Display| Obstacle(format!("the leader has not confirmed it: {why}"));
        let _changing = self.upgrade.changing.lock().await;
        self.node.read_barrier().await.map_err(|why| unconfirmed(&why))?;
        if !self.node.is_leading() {
            return Err(unconfirmed(&"another node leads"));
        }
        let (old, epoch) = self.node.with_kitchen(|kitchen| (Record::read(kitchen), kitchen.epoch()));
        let mut new = old.clone();
        change(&mut new)?;
        if new == old {
            return Ok(());
        }
        match self.node.propose(new.to_command(), Some(epoch)).await.map(|proposed| proposed.reply) {
            Ok(Reply::Refused(why)) => Err(unconfirmed(&why)),
            Ok(_) => Ok(()),
            Err(why) => Err(unconfirmed(&why)),
        }
    }

    fn describe_scene(&self) -> Scene {
        let describe = |Member { node, report, .. }| Standing {
            node,
            is_steady: self.is_steady(node),
            has_installed: report.upgrade.installed.is_some(),
            is_unproven: report.upgrade.installed.is_some_and(|program| program.release.is_none()),
            release: self.node.find_release(node),
            old_release: self.explain_old_release(node),
        };
        let wall = self.node.agreed_wall_ms();
        Scene {
            leader: self.node.node_id(),
            members: self.list_members().into_iter().map(describe).collect(),
            voters: self.node.status().voters.len(),
            has_spare: self.node.tolerates().is_some_and(|count| count > 0),
            is_closed: self.node.with_kitchen(|kitchen| is_closed(kitchen, wall)),
            is_idle: self.node.with_kitchen(|kitchen| kitchen.active_orders().next().is_none()),
        }
    }

    fn is_steady(&self, node: NodeId) -> bool {
        self.upgrade.healthy.lock().get(&node).is_some_and(|(_, since)| boottime_ms() >= since + STEADY_MS)
    }

    /// Notes which members are healthy, and ends a turn that is over. Call this after each round of reports.
    pub(in crate::upkeep) async fn follow_turn(&self) {
        self.note_health();
        let Some(turn) = self.node.with_kitchen(Record::read).turn.filter(|_| self.node.is_leading()) else { return };
        let process = self.upgrade.healthy.lock().get(&turn.node).map(|(process, _)| *process);
        let is_done = process != Some(turn.process) || self.node.now() > turn.since + UNUSED_MS;
        let is_back = is_done && self.is_steady(turn.node);
        if is_back && turn.release.is_some() && self.must_lead(turn.node) {
            self.start_trial(&turn).await;
        } else if is_back || !self.node.is_member(turn.node) {
            let end = |record: &mut Record| {
                record.turn.take_if(|present| *present == turn);
                Ok(())
            };
            if self.change_record(end).await.is_ok() {
                info!("The turn of node {} has ended", turn.node);
            }
        }
    }

    /// Returns true if the node's program has not passed its trial, and the node is able to lead.
    fn must_lead(&self, node: NodeId) -> bool {
        let member = self.list_members().into_iter().find(|member| member.node == node && !member.is_witness);
        let is_on_trial = member.is_some_and(|it| it.report.upgrade.build.is_some() && !it.report.upgrade.has_passed);
        is_on_trial && self.node.sideline_of(node).is_none() && self.node.status().voters.contains_key(&node)
    }

    /// Hands the leadership to the node that has the turn. The attempts end after `UNUSED_MS`, but the node keeps its turn.
    async fn start_trial(&self, turn: &Turn) {
        if turn.node != self.node.node_id() && self.node.now() <= turn.since + UNUSED_MS {
            info!("Node {} takes over for the trial of its new program", turn.node);
            drop(request_handover(&self.upgrade.handovers, Some(turn.node)).await);
        }
    }

    /// Only the leader knows who has caught up, so the time starts again with each leader.
    fn note_health(&self) {
        let status = self.node.status();
        let stalled = self.node.list_stalls().into_iter().filter(|stall| !stall.is_over).map(|stall| stall.node);
        let unwell: Vec<NodeId> = self.node.list_missing_members().into_iter().chain(stalled).collect();
        let has_caught_up = |node: NodeId| {
            let stored = status.matched.get(&node).copied().flatten();
            node == self.node.node_id() || stored.zip(status.last_log).is_some_and(|(own, last)| own + LAG_MAX >= last)
        };
        let is_healthy = |member: &Member| {
            self.node.is_leading()
                && member.is_responding
                && !unwell.contains(&member.node)
                && has_caught_up(member.node)
        };
        let members = self.list_members();
        let mut healthy = self.upgrade.healthy.lock();
        let known = std::mem::take(&mut *healthy);
        for Member { node, report, .. } in members.into_iter().filter(is_healthy) {
            let same = known.get(&node).filter(|(process, _)| *process == report.upgrade.process);
            healthy.insert(node, same.copied().unwrap_or((report.upgrade.process, boottime_ms())));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = "0.6.0";
    const NEW: &str = "0.7.0";

    /// Node 1 leads, and all three have the new program installed.
    fn open_kitchen() -> (Scene, Record) {
        let stand = |node| Standing {
            node,
            is_steady: true,
            has_installed: true,
            is_unproven: false,
            release: Some(OLD.to_owned()),
            old_release: None,
        };
        let members = [1, 2, 3].map(stand).into();
        let scene = Scene { leader: 1, members, voters: 3, has_spare: true, is_closed: false, is_idle: false };
        (scene, Record { restarts: Some(Restarts::AnyTime), turn: None })
    }

    fn list_admitted(scene: &Scene, record: &Record, release: Option<&str>) -> Vec<NodeId> {
        let ask = |node| TurnRequest { node, process: Some(0), release: release.map(str::to_owned) };
        (1..=4).filter(|node| find_obstacle(scene, record, &ask(*node)).is_none()).collect()
    }

    #[test]
    fn leader_waits_until_all_others_run_its_new_program() {
        let (mut scene, record) = open_kitchen();
        assert_eq!(list_admitted(&scene, &record, Some(NEW)), [2, 3]);
        assert_eq!(list_admitted(&scene, &record, None), [1, 2, 3], "a reboot has no order");
        scene.members[1..].iter_mut().for_each(|member| member.has_installed = false);
        assert_eq!(list_admitted(&scene, &record, Some(NEW)), [2, 3], "the others have yet to get the package");
        scene.members[1..].iter_mut().for_each(|member| member.release = Some(NEW.to_owned()));
        assert_eq!(list_admitted(&scene, &record, Some(NEW)), [1, 2, 3]);
    }

    #[test]
    fn refused_program_reaches_no_node_by_reboot_or_by_turn() {
        let (mut scene, record) = open_kitchen();
        scene.members[1].is_unproven = true;
        assert_eq!(list_admitted(&scene, &record, None), [1, 3]);
        assert_eq!(list_admitted(&scene, &record, Some(NEW)), [2], "no other node may try that program");
    }

    #[test]
    fn only_the_holder_or_the_unsteady_node_may_restart() {
        let (mut scene, mut record) = open_kitchen();
        record.turn = Some(Turn { node: 2, process: None, release: None, since: 0 });
        assert_eq!(list_admitted(&scene, &record, None), [2]);
        record.turn = None;
        scene.members[2].is_steady = false;
        assert_eq!(list_admitted(&scene, &record, None), [3]);
    }

    #[test]
    fn restart_waits_for_closing_for_a_spare_and_for_a_pause_in_a_small_kitchen() {
        let (scene, record) = open_kitchen();
        let when_closed = Record { restarts: Some(Restarts::WhenClosed), turn: None };
        let count = |scene: Scene, record| list_admitted(&scene, record, None).len();
        assert_eq!(count(scene.clone(), &when_closed), 0);
        assert_eq!(count(Scene { is_closed: true, ..scene.clone() }, &when_closed), 3);
        assert_eq!(count(Scene { has_spare: false, is_idle: true, ..scene.clone() }, &record), 0);
        let small = Scene { members: scene.members[..2].to_vec(), voters: 2, has_spare: false, ..scene };
        assert_eq!(count(small.clone(), &record), 0);
        assert_eq!(count(Scene { is_idle: true, ..small }, &record), 2);
    }

    #[test]
    fn refused_node_is_named_as_too_old_and_not_as_down() {
        let (mut scene, record) = open_kitchen();
        scene.members[2].is_steady = false;
        scene.members[2].old_release = Some("node 3 is too old".to_owned());
        let ask = |node| find_obstacle(&scene, &record, &TurnRequest { node, process: None, release: None });
        assert_eq!(ask(2).as_deref(), Some("node 3 is too old"));
        assert_eq!(ask(3), None);
    }
}
