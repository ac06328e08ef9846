//! Records the harness's own events in the history: client calls, faults, broker events, and outcomes sent to the backend.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

use brigade_check_history::{
    BackendFact, BrokerEvent, BrokerFact, ClientFact, Fact, Fault, FaultFact, Outcome, Step, Writer,
};
use brigade_host::clock::boottime_ms;

/// Writes facts to the history.
pub struct Recorder {
    writer: Writer,
    calls: AtomicU64,
}

impl Recorder {
    /// Creates the history.
    pub fn begin(path: &Path) -> Self {
        let writer = Writer::append_to(path).expect("the directory is writable");
        Self { writer, calls: AtomicU64::new(1) }
    }

    /// Returns a unique call ID.
    pub fn next_call(&self) -> u64 {
        self.calls.fetch_add(1, Ordering::Relaxed)
    }

    /// Records the start or end of a call.
    pub fn call(&self, client: &str, call: u64, step: Step) {
        let fact = ClientFact { t_ms: boottime_ms(), client: client.to_owned(), call, step };
        self.writer.write(&[Fact::Client(fact)]);
    }

    /// Records a fault or its repair. Returns the current time.
    pub fn fault(&self, fault: Fault, nodes: &[u64], in_charge: bool, note: &str) -> u64 {
        let t_ms = boottime_ms();
        let fact = FaultFact { t_ms, fault, nodes: nodes.to_vec(), in_charge, note: note.to_owned() };
        self.writer.write(&[Fact::Fault(fact)]);
        t_ms
    }

    /// Records outcomes that the backend received from a kitchen.
    pub fn exchange(&self, series: &str, first: u64, outcomes: &[Outcome], kept: bool) {
        let (backend, series, outcomes) = ("backend".to_owned(), series.to_owned(), outcomes.to_vec());
        let fact = BackendFact { t_ms: boottime_ms(), backend, series, first, outcomes, kept };
        self.writer.write(&[Fact::Backend(fact)]);
    }

    /// Records a broker event.
    pub fn broker(&self, broker: &str, did: BrokerEvent) {
        let fact = BrokerFact { t_ms: boottime_ms(), broker: broker.to_owned(), did };
        self.writer.write(&[Fact::Broker(fact)]);
    }
}
