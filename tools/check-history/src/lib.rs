//! Checks the history of a test run. The history is recorded by clients, devices, brokers, replicas, the backend and the fault injector.
//!
//! `History` reads a file of JSON lines, and `judge` checks every invariant. The checks rely on observed actions, not on the kitchen's own
//! view of its state. A saved history can be checked again at any time.

mod check;
mod needs;
mod orders;
mod read;
#[cfg(test)]
mod testing;

pub use brigade_history::{
    Answer, Ask, BackendFact, BrokerEvent, BrokerFact, ClientFact, DeviceFact, Fact, Fault, FaultFact, MenuAsk,
    Outcome, ReplicaEvent, ReplicaFact, Step, Writer,
};
pub use check::{Judgement, Violation, judge};
pub use needs::Need;
pub use orders::{Call, calls};
pub use read::{BadLine, History, NumberedFact};
