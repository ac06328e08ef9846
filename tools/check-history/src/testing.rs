//! Helpers that build short histories for tests.

use super::{Answer, Ask, ClientFact, DeviceFact, Fact, Fault, FaultFact, History, ReplicaEvent, ReplicaFact, Step};

/// Builds a history from the given facts.
pub fn history(facts: impl IntoIterator<Item = Fact>) -> History {
    let lines: Vec<String> = facts.into_iter().map(|fact| serde_json::to_string(&fact).unwrap()).collect();
    History::read(&lines.join("\n")).unwrap()
}

/// Creates a fact about a device and a pizza. Pass an empty `pizza` if no pizza is involved.
pub fn did(t_ms: u64, device: &str, event: &str, pizza: &str) -> DeviceFact {
    let pizza = (!pizza.is_empty()).then(|| pizza.to_owned());
    DeviceFact { t_ms, pizza, ..DeviceFact::new(device, event) }
}

/// Adds an oven slot to a fact.
pub fn in_slot(fact: DeviceFact, oven: &str, slot: u8) -> Fact {
    Fact::Device(DeviceFact { oven: Some(oven.to_owned()), slot: Some(slot), ..fact })
}

/// Adds a task and an attempt number to a fact.
pub fn of_attempt(fact: DeviceFact, task: &str, att: u32) -> DeviceFact {
    DeviceFact { task: Some(task.to_owned()), att: Some(att), ..fact }
}

/// Creates a fact about a replica.
pub fn replica(t_ms: u64, replica: u64, deed: ReplicaEvent) -> Fact {
    Fact::Replica(ReplicaFact { t_ms, replica, deed })
}

/// Creates a fact that records a fault on node 1 while that node is in charge.
pub fn fault(t_ms: u64, fault: Fault) -> Fact {
    Fact::Fault(FaultFact { t_ms, fault, nodes: vec![1], in_charge: true, note: String::new() })
}

/// Creates the two facts of a call: the request at `from_ms` and the response at `to_ms`.
pub fn call(number: u64, from_ms: u64, to_ms: u64, ask: Ask, answer: Answer) -> [Fact; 2] {
    let half = |t_ms, step| Fact::Client(ClientFact { t_ms, client: "c".to_owned(), call: number, step });
    [half(from_ms, Step::Invoke { node: 1, ask }), half(to_ms, Step::Return { answer })]
}

/// Returns a request to place order `a` with the given item.
pub fn place(item: &str) -> Ask {
    Ask::Place { order: "a".to_owned(), items: vec![item.to_owned()] }
}

/// Returns a request to show order `a`.
pub fn show() -> Ask {
    Ask::Show { order: "a".to_owned(), stale: false }
}

/// Returns a request to cancel order `a`.
pub fn cancel() -> Ask {
    Ask::Cancel { order: "a".to_owned() }
}

/// Returns a request to mark order `a` as collected.
pub fn collect() -> Ask {
    Ask::Collect { order: "a".to_owned() }
}

/// Returns the response to an accepted order: status 201 if `created`, otherwise 200.
pub fn placed(created: bool) -> Answer {
    Answer::Placed { number: 5, created }
}

/// Returns the response to a query, with the given order status.
pub fn shown(status: &str) -> Answer {
    Answer::Shown { number: 5, status: status.to_owned(), items: Vec::new() }
}

/// Returns a response that rejects the request with the given problem.
pub fn refused(problem: &str, status: Option<&str>) -> Answer {
    Answer::Refused { problem: problem.to_owned(), status: status.map(str::to_owned) }
}

/// Returns the result of a call that may or may not have taken effect.
pub fn unknown() -> Answer {
    Answer::Unknown { why: "time".to_owned() }
}
