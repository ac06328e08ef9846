//! Reads a history. An incomplete last line is skipped, because the process that wrote it may have been killed. Any other invalid line is
//! an error.

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{BackendFact, BrokerFact, ClientFact, DeviceFact, Fact, FaultFact, ReplicaFact};

/// A line that can't be parsed.
#[derive(Debug, thiserror::Error)]
#[error("line {line} is not a valid fact: {why}")]
pub struct BadLine {
    /// Line number, starting at 1.
    pub line: usize,
    /// Description of the error.
    pub why: String,
}

/// A fact with its line number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NumberedFact<T> {
    /// Line number, starting at 1.
    pub line: usize,
    pub fact: T,
}

/// All facts recorded in a run, sorted by time. Facts with equal timestamps stay in file order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    facts: Vec<NumberedFact<Fact>>,
}

impl History {
    /// Parses the lines of a history.
    pub fn read(text: &str) -> Result<Self, BadLine> {
        let mut facts = Vec::new();
        for (at, line) in text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()) {
            match parse(line) {
                Ok(fact) => facts.push(NumberedFact { line: at + 1, fact }),
                Err(_) if !text.ends_with('\n') && at + 1 == text.lines().count() => {}
                Err(why) => return Err(BadLine { line: at + 1, why }),
            }
        }
        facts.sort_by_key(|numbered| numbered.fact.t_ms());
        Ok(Self { facts })
    }

    pub fn all(&self) -> impl Iterator<Item = &NumberedFact<Fact>> {
        self.facts.iter()
    }

    /// Returns the facts recorded by devices, with their line numbers.
    pub fn devices(&self) -> impl Iterator<Item = (usize, &DeviceFact)> {
        self.facts.iter().filter_map(|numbered| match &numbered.fact {
            Fact::Device(fact) => Some((numbered.line, fact)),
            Fact::Client(_) | Fact::Replica(_) | Fact::Broker(_) | Fact::Fault(_) | Fact::Backend(_) => None,
        })
    }

    /// Returns the facts recorded by clients, with their line numbers.
    pub fn clients(&self) -> impl Iterator<Item = (usize, &ClientFact)> {
        self.facts.iter().filter_map(|numbered| match &numbered.fact {
            Fact::Client(fact) => Some((numbered.line, fact)),
            Fact::Device(_) | Fact::Replica(_) | Fact::Broker(_) | Fact::Fault(_) | Fact::Backend(_) => None,
        })
    }

    /// Returns the facts recorded by controllers, with their line numbers.
    pub fn replicas(&self) -> impl Iterator<Item = (usize, &ReplicaFact)> {
        self.facts.iter().filter_map(|numbered| match &numbered.fact {
            Fact::Replica(fact) => Some((numbered.line, fact)),
            Fact::Device(_) | Fact::Client(_) | Fact::Broker(_) | Fact::Fault(_) | Fact::Backend(_) => None,
        })
    }

    /// Returns the facts recorded by the main backend, with their line numbers.
    pub fn backends(&self) -> impl Iterator<Item = (usize, &BackendFact)> {
        self.facts.iter().filter_map(|numbered| match &numbered.fact {
            Fact::Backend(fact) => Some((numbered.line, fact)),
            Fact::Device(_) | Fact::Client(_) | Fact::Replica(_) | Fact::Broker(_) | Fact::Fault(_) => None,
        })
    }

    /// Returns the injected faults, with their line numbers.
    pub fn faults(&self) -> impl Iterator<Item = (usize, &FaultFact)> {
        self.facts.iter().filter_map(|numbered| match &numbered.fact {
            Fact::Fault(fact) => Some((numbered.line, fact)),
            Fact::Device(_) | Fact::Client(_) | Fact::Replica(_) | Fact::Broker(_) | Fact::Backend(_) => None,
        })
    }
}

fn parse(line: &str) -> Result<Fact, String> {
    let value: Value = serde_json::from_str(line).map_err(|e| e.to_string())?;
    let is_by = |key: &str| value.get(key).is_some();
    match () {
        () if is_by("device") => of::<DeviceFact>(value).map(Fact::Device),
        () if is_by("client") => of::<ClientFact>(value).map(Fact::Client),
        () if is_by("replica") => of::<ReplicaFact>(value).map(Fact::Replica),
        () if is_by("broker") => of::<BrokerFact>(value).map(Fact::Broker),
        () if is_by("backend") => of::<BackendFact>(value).map(Fact::Backend),
        () if is_by("fault") => of::<FaultFact>(value).map(Fact::Fault),
        () => Err("expected one of the fields device, client, replica, broker, backend or fault".to_owned()),
    }
}

fn of<T: DeserializeOwned>(value: Value) -> Result<T, String> {
    serde_json::from_value(value).map_err(|e| e.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Answer, Ask, Fault, Outcome, ReplicaEvent, Step};

    #[test]
    fn facts_round_trip_through_history() {
        let ask = Ask::Place { order: "a".to_owned(), items: vec!["quick".to_owned()] };
        let call = |t_ms, step| Fact::Client(ClientFact { t_ms, client: "c".to_owned(), call: 7, step });
        let deed = ReplicaEvent::Applied { index: 9, digest: u32::MAX, state: None, broken: None };
        let fault = FaultFact { t_ms: 5, fault: Fault::Kill, nodes: vec![1], in_charge: true, note: String::new() };
        let outcome = Outcome { number: 3, order: Some("a".to_owned()), status: "READY".to_owned() };
        let series = "s1".to_owned();
        let exchange =
            BackendFact { t_ms: 5, backend: "b".to_owned(), series, first: 3, outcomes: vec![outcome], kept: true };
        let facts = vec![
            Fact::Device(DeviceFact { t_ms: 1, epoch: Some(u64::MAX), ..DeviceFact::new("robot1", "started") }),
            call(2, Step::Invoke { node: 1, ask }),
            call(3, Step::Return { answer: Answer::Unknown { why: "time".to_owned() } }),
            Fact::Replica(ReplicaFact { t_ms: 4, replica: 1, deed }),
            Fact::Backend(exchange),
            Fact::Fault(fault),
        ];
        let lines: Vec<String> = facts.iter().map(|f| serde_json::to_string(f).unwrap()).collect();
        let history = History::read(&lines.join("\n")).unwrap();
        assert_eq!(history.all().map(|numbered| numbered.fact.clone()).collect::<Vec<_>>(), facts);
    }

    #[test]
    fn only_an_incomplete_last_line_is_skipped() {
        let good = r#"{"t_ms":1,"device":"robot1","event":"booted"}"#;
        let history = History::read(&format!("{good}\n{{\"t_ms\":2,\"dev")).unwrap();
        assert_eq!(history.all().count(), 1);
        let error = History::read(&format!("{{\"t_ms\":2}}\n{good}\n")).unwrap_err();
        assert_eq!(error.line, 1);
    }
}
