//! The replicated part of an upgrade: when nodes may restart, and whose turn it is.
//!
//! It must work before the kitchen switches its rules, and the older release must be able to carry it. It is therefore stored as the
//! settings of a node that can't exist, which rules version 10 keeps without interpreting them.

use serde::{Deserialize, Serialize};
use serde_json::json;

use brigade_api::kitchen::upgrade::Restarts;
use brigade_kitchen::enrolment::{EnrolmentChange, SharedSettings};
use brigade_kitchen::{Command, Kitchen, Millis, NodeId};

const OWNER: NodeId = NodeId::MAX;
const RESTARTS: &str = "upgrade.restarts";
const TURN: &str = "upgrade.turn";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Record {
    pub restarts: Option<Restarts>,
    pub turn: Option<Turn>,
}

/// The permission for one node to restart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Turn {
    pub node: NodeId,
    /// The process that got the turn.
    pub process: Option<u64>,
    /// The release that the node wants to start. None for a script's turn.
    pub release: Option<String>,
    /// The kitchen's time.
    pub since: Millis,
}

fn find_value<'k>(kitchen: &'k Kitchen, key: &str) -> Option<&'k String> {
    kitchen.enrolment().settings()?.nodes.get(&OWNER)?.get(key)
}

/// Returns the kitchen's settings without the turn, which no backup needs.
pub(crate) fn read_lasting_settings(kitchen: &Kitchen) -> Option<SharedSettings> {
    let mut settings = kitchen.enrolment().settings()?.clone();
    settings.nodes.entry(OWNER).and_modify(|record| drop(record.remove(TURN)));
    Some(settings)
}

impl Record {
    /// A word from a later release restarts nothing.
    pub(crate) fn read(kitchen: &Kitchen) -> Self {
        Self {
            restarts: find_value(kitchen, RESTARTS).map(|word| serde_json::from_str(word).unwrap_or(Restarts::ByHand)),
            turn: find_value(kitchen, TURN).and_then(|turn| serde_json::from_str(turn).ok()),
        }
    }

    /// Returns the command that stores the record.
    pub(crate) fn to_command(&self) -> Command {
        let values = [(RESTARTS, json!(self.restarts)), (TURN, json!(self.turn))].into_iter();
        let set = values.filter(|(_, value)| !value.is_null());
        let settings = set.map(|(key, value)| (key.to_owned(), value.to_string())).collect();
        Command::ChangeEnrolment(EnrolmentChange::NoteSettings { node: OWNER, settings })
    }
}
