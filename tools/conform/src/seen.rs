//! Messages received from the device so far.

use brigade_host::clock;
use brigade_protocol::{
    Attempt, CommandResult, Conn, ConnState, Epoch, Facts, Heartbeat, InstructionId, Message, Millis, State, TaskState,
};

/// Maximum number of heartbeats to keep.
const BEATS_MAX: usize = 256;

/// A heartbeat and the time of its arrival.
#[derive(Clone, Debug)]
pub(super) struct Beat {
    pub(super) at: Millis,
    pub(super) heartbeat: Heartbeat,
}

/// Messages received from the device. A message is called "live" if the broker delivered it without the retain flag.
#[derive(Debug, Default)]
pub(super) struct Seen {
    pub(super) facts: Option<Facts>,
    pub(super) facts_live: u64,
    pub(super) state: Option<State>,
    pub(super) states_live: u64,
    pub(super) conn: Option<Conn>,
    /// Live `conn` messages, in order.
    pub(super) conns: Vec<Conn>,
    pub(super) heartbeats: Vec<Beat>,
}

impl Seen {
    pub(super) fn record(&mut self, message: Message, is_retained: bool) {
        match message {
            Message::Conn(conn) => {
                self.conns.extend((!is_retained).then(|| conn.clone()));
                self.conn = Some(conn);
            }
            Message::Facts(facts) => {
                self.facts_live += u64::from(!is_retained);
                self.facts = Some(facts);
            }
            Message::State(state) => {
                self.states_live += u64::from(!is_retained);
                self.state = Some(state);
            }
            Message::Heartbeat(heartbeat) if !is_retained => {
                self.heartbeats.push(Beat { at: clock::boottime_ms(), heartbeat });
                if self.heartbeats.len() > BEATS_MAX {
                    self.heartbeats.remove(0);
                }
            }
            Message::Heartbeat(_)
            | Message::Observation(_)
            | Message::Cmd(_)
            | Message::Lease(_)
            | Message::AllCmd(_)
            | Message::Leader(_) => {}
        }
    }

    /// Returns the current boot ID. It is taken from the latest heartbeat, because heartbeats are never retained.
    pub(super) fn boot(&self) -> u64 {
        self.heartbeats.last().map_or(0, |beat| beat.heartbeat.boot)
    }

    /// Returns the sequence number of the latest heartbeat.
    pub(super) fn seq(&self) -> u64 {
        self.heartbeats.last().map_or(0, |beat| beat.heartbeat.seq)
    }

    pub(super) fn is_online(&self) -> bool {
        self.conn.as_ref().is_some_and(|conn| conn.st == ConnState::Online)
    }

    pub(super) fn result(&self, id: InstructionId) -> Option<CommandResult> {
        self.state.as_ref()?.cmds.iter().find(|cmd| cmd.id == id).map(|cmd| cmd.res)
    }

    pub(super) fn task(&self, attempt: &Attempt) -> Option<TaskState> {
        self.state.as_ref()?.tasks.iter().find(|line| line.attempt == *attempt).map(|line| line.st)
    }

    /// Returns Some if the task is in the given state.
    pub(super) fn task_is(&self, attempt: &Attempt, st: TaskState) -> Option<()> {
        (self.task(attempt) == Some(st)).then_some(())
    }

    pub(super) fn has_fence(&self, epoch: Epoch) -> Option<()> {
        (self.state.as_ref()?.fence.epoch == epoch).then_some(())
    }

    /// Returns a summary for failure messages.
    pub(super) fn summary(&self) -> String {
        let Some(state) = &self.state else { return "no state".to_owned() };
        let task = |line: &brigade_protocol::TaskLine| format!("{} {:?} {}", line.attempt.id, line.st, line.code);
        let tasks: Vec<String> = state.tasks.iter().map(task).collect();
        let conn = self.conn.as_ref().map_or("no conn".to_owned(), |conn| format!("{:?} n={}", conn.st, conn.n));
        format!(
            "{conn}, rev {}, {:?}, fence {}, tasks [{}], holds {:?}",
            state.rev,
            state.cond,
            state.fence.epoch,
            tasks.iter().map(|task| task.trim_end()).collect::<Vec<_>>().join(", "),
            state.holds.iter().map(|hold| hold.pizza.as_ref().map_or("null", |p| p.as_str())).collect::<Vec<_>>()
        )
    }
}
