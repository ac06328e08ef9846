//! Finds out from the devices' record what the jams have cost, and whether the kitchen made that worse.

use std::collections::BTreeSet;
use std::ops::Range;

use serde::Serialize;

use brigade_history::DeviceFact;
use brigade_protocol::DeviceId;

/// A load that starts this soon after a jam was on its way already: the robot's report must first reach the leader.
const REPORT_MS: u64 = 500;

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Damage {
    /// Number of times that a robot jammed.
    pub jams: usize,
    /// Number of burnt pizzas that were in an oven, or on their way in, when a robot jammed.
    pub burnt_in_jams: usize,
    /// Number of pizzas that were loaded while every robot that unloads was jammed.
    pub loaded_during_jams: usize,
}

/// A robot's jam, which lasts until a person empties its gripper.
struct Jam<'r> {
    robot: &'r str,
    from_ms: u64,
    until_ms: u64,
}

impl Damage {
    pub(crate) fn assess(facts: &[DeviceFact], unloaders: &[DeviceId]) -> Self {
        let jams = list_jams(facts);
        let loads: Vec<&DeviceFact> =
            facts.iter().filter(|fact| fact.event == "started" && fact.op.as_deref() == Some("load")).collect();
        let was_caught = |burn: &&DeviceFact| {
            let load = loads.iter().rfind(|load| load.pizza == burn.pizza);
            load.is_some_and(|load| {
                jams.iter().any(|jam| load.t_ms <= jam.from_ms + REPORT_MS && jam.from_ms <= burn.t_ms)
            })
        };
        let caught: BTreeSet<_> =
            facts.iter().filter(|fact| fact.event == "burnt").filter(was_caught).map(|f| &f.pizza).collect();
        let is_jammed = |robot: &DeviceId, at: u64| {
            jams.iter().any(|jam| jam.robot == robot.as_str() && jam.from_ms + REPORT_MS < at && at < jam.until_ms)
        };
        let is_reckless =
            |load: &&&DeviceFact| !unloaders.is_empty() && unloaders.iter().all(|robot| is_jammed(robot, load.t_ms));
        Self {
            jams: jams.len(),
            burnt_in_jams: caught.len(),
            loaded_during_jams: loads.iter().filter(is_reckless).count(),
        }
    }
}

/// Counts the burnt pizzas that were in an oven, or on their way in, during an outage.
pub(crate) fn count_burnt_in_outages(facts: &[DeviceFact], outages: &[Range<u64>]) -> usize {
    let was_caught = |burn: &&DeviceFact| {
        let is_load = |fact: &&DeviceFact| {
            fact.event == "started" && fact.op.as_deref() == Some("load") && fact.pizza == burn.pizza
        };
        let load_ms = facts.iter().rfind(is_load).map_or(burn.t_ms, |load| load.t_ms);
        outages.iter().any(|outage| outage.start <= burn.t_ms && load_ms <= outage.end)
    };
    facts
        .iter()
        .filter(|fact| fact.event == "burnt")
        .filter(was_caught)
        .map(|fact| &fact.pizza)
        .collect::<BTreeSet<_>>()
        .len()
}

fn list_jams(facts: &[DeviceFact]) -> Vec<Jam<'_>> {
    let is_jam = |fact: &&DeviceFact| fact.event == "failed" && fact.code.as_deref() == Some("JAMMED");
    let find_end = |jam: &DeviceFact| {
        let ends = |fact: &&DeviceFact| {
            fact.device == jam.device && fact.t_ms > jam.t_ms && ["cleared", "started"].contains(&fact.event.as_str())
        };
        facts.iter().find(ends).map_or(u64::MAX, |fact| fact.t_ms)
    };
    facts
        .iter()
        .filter(is_jam)
        .map(|jam| Jam { robot: &jam.device, from_ms: jam.t_ms, until_ms: find_end(jam) })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::local::Record;

    #[test]
    fn only_pizza_that_was_loaded_before_jam_may_burn() {
        let record = Record::of(
            r#"
            {"t_ms":100,"device":"robot1","event":"started","op":"load","pizza":"1.0.0"}
            {"t_ms":200,"device":"oven1","event":"burnt","pizza":"1.0.0"}
            {"t_ms":900,"device":"robot1","event":"started","op":"load","pizza":"2.0.0"}
            {"t_ms":1000,"device":"robot3","event":"failed","code":"JAMMED","pizza":"1.0.1"}
            {"t_ms":3000,"device":"robot1","event":"started","op":"load","pizza":"3.0.0"}
            {"t_ms":4000,"device":"oven1","event":"burnt","pizza":"2.0.0"}
            {"t_ms":5000,"device":"oven2","event":"burnt","pizza":"3.0.0"}
            {"t_ms":6000,"device":"robot3","event":"cleared","pizza":"1.0.1"}
            {"t_ms":7000,"device":"robot1","event":"started","op":"load","pizza":"4.0.0"}"#,
        );
        let assess = |robots: &[&str]| {
            Damage::assess(record.facts(), &robots.iter().map(|id| id.parse().unwrap()).collect::<Vec<_>>())
        };
        assert_eq!(assess(&["robot3"]), Damage { jams: 1, burnt_in_jams: 1, loaded_during_jams: 1 });
        assert_eq!(assess(&["robot3", "robot4"]).loaded_during_jams, 0);
        let count = |outage: Range<u64>| count_burnt_in_outages(record.facts(), std::slice::from_ref(&outage));
        assert_eq!([count(950..1_500), count(0..9_000), count(5_001..9_000)], [1, 3, 0]);
    }
}
