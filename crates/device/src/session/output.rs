//! Outputs of a session: actions for the caller to carry out, and notices to log or display.

use brigade_protocol::{Attempt, CommandResult, Epoch, InstructionId, Lane, Message, Millis, ProgramId, TaskStart};

/// An action that the caller must carry out. The order of the outputs matters.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Publish this message on the device's topic. Use the QoS and retain flag that are defined for the message's `Leaf`.
    Publish(Message),
    /// Start this task immediately, because its start lease may be about to expire.
    Start(TaskStart),
    /// Stop this task safely.
    Stop(Attempt),
    /// Robot: stop this task, because it has not paused within a second of a hold.
    StopForHold(Attempt),
    /// Pause all pausable work if true, or resume it if false.
    Hold(bool),
    /// Oven: the pizza in this slot is overdue; call `Device::on_overdue`.
    Overdue(Lane),
    /// Oven: switch off the heat in this slot, because the bake has ended.
    HeatOff(Lane),
    /// Oven: begin to change to this program.
    SetProgram(ProgramId),
    /// A person has emptied this lane. After handling this output, call `Session::observe`, which publishes the lane's new state.
    LaneCleared(Lane),
    /// Run a self-test.
    Selftest,
    /// Brokers announced by the controller in charge.
    Brokers(Vec<String>),
    /// Heartbeats get no leases, or only expired ones: connect to the next broker after a random delay of 0 to 1 s.
    NextBroker,
    /// A decision to log or display.
    Notice(Notice),
}

/// A decision by the session about an instruction or a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// An instruction was received.
    Instructed {
        id: InstructionId,
        /// Epoch of the tenure in which the instruction was sent.
        epoch: Epoch,
        /// Name of the operation, such as `task.start`.
        op: String,
        /// Attempt that the instruction refers to, if any.
        attempt: Option<Attempt>,
    },
    /// An instruction was refused.
    Refused {
        id: InstructionId,
        /// Reason for the refusal.
        result: CommandResult,
        /// Attempt that the instruction refers to, if any.
        attempt: Option<Attempt>,
    },
    /// A message with a higher epoch arrived. Leases with lower epochs are no longer valid.
    Fenced {
        /// The new highest epoch.
        epoch: Epoch,
    },
    /// A start lease arrived. This notice is emitted in only two cases: the lease lists at least one instruction, or it omits a task that
    /// is waiting to start.
    Leased {
        /// Epoch of the tenure in which the lease was granted.
        epoch: Epoch,
        /// Expiry time of the lease.
        until: Millis,
        /// Instructions that the device is allowed to start.
        open: Vec<InstructionId>,
    },
    /// A task expired because no lease for it arrived in time.
    Expired { attempt: Attempt },
}
