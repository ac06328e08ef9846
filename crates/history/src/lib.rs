//! The history of a run, as recorded by its participants: clients, devices, brokers, replicas, the backend and the fault injector.
//!
//! A history is a file of JSON lines. Each line is a fact: an event, with its time and the participant that recorded it.
//! `tools/check-history` checks histories against the system's invariants.

#![warn(unreachable_pub)]

mod device;
mod facts;
mod menu;
mod writer;

pub use device::DeviceFact;
pub use facts::{
    Answer, Ask, BackendFact, BrokerEvent, BrokerFact, ClientFact, Fact, Fault, FaultFact, Outcome, ReplicaEvent,
    ReplicaFact, Step,
};
pub use menu::MenuAsk;
pub use writer::Writer;
