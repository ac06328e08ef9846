//! Invariant checks, each a pure function of the history. A violation cites as few lines as possible.

mod acknowledged;
mod custodian;
mod ends;
mod entries;
mod executed;
mod linearizable;
mod menu;
mod outcomes;
mod refused;
mod replicas;
mod served;
mod specification;
mod started;

use serde::Serialize;

use super::History;

/// A violated invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Violation {
    /// Explanation, in one sentence.
    pub why: String,
    /// Line numbers of the facts that prove the violation.
    pub lines: Vec<usize>,
}

impl Violation {
    fn new(why: impl Into<String>, lines: impl IntoIterator<Item = usize>) -> Self {
        Self { why: why.into(), lines: lines.into_iter().collect() }
    }
}

/// Result of checking one invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Judgement {
    pub invariant: &'static str,
    /// Description of the invariant.
    pub says: &'static str,
    /// The violation, if there is one.
    pub violation: Option<Violation>,
}

type Check = fn(&History) -> Result<(), Violation>;

/// The name, description and function of each check. The invariants are numbered as in docs/develop/reliability.md.
const INVARIANTS: &[(&str, &str, Check)] = &[
    (
        "1-one-custodian",
        "a pizza is in at most one place, and a slot holds at most one pizza",
        custodian::one_custodian,
    ),
    (
        "2-executed-once",
        "no attempt is executed twice, and no step runs on two devices at the same time",
        executed::executed_once,
    ),
    ("3-ends-once", "every accepted order ends once and delivers each item once", ends::orders_end_once),
    (
        "4-entries-sound",
        "no pizza is loaded without a reserved exit, and the kitchen's state is valid",
        entries::invariants_hold,
    ),
    ("5-former-refused", "no device obeys a controller that has been replaced", refused::outdated_instructions_refused),
    ("5-leased-starts", "a task starts only if a lease from the highest epoch lists it", started::leased_starts),
    ("6-acknowledged-stays", "acknowledged changes stay visible", acknowledged::acknowledged_writes_persist),
    (
        "7-outcomes-in-order",
        "the backend receives every outcome, in order and without gaps",
        outcomes::outcomes_in_order,
    ),
    ("8-all-end", "every accepted order ends", ends::all_orders_end),
    ("9-replicas-agree", "replicas at the same index have the same state", replicas::replicas_agree),
    ("10-fit-to-eat", "no READY order contains a burnt, dropped or rejected pizza", served::nothing_unfit_is_served),
    ("linearizable-orders", "the order API is linearizable for each order", linearizable::linearizable_orders),
    ("linearizable-menu", "sold-out flags, stock and orders are linearizable for each recipe", menu::linearizable_menu),
];

/// Checks every invariant.
pub fn judge(history: &History) -> Vec<Judgement> {
    let judged = |(invariant, says, check): &(&'static str, &'static str, Check)| Judgement {
        invariant,
        says,
        violation: check(history).err(),
    };
    INVARIANTS.iter().map(judged).collect()
}
