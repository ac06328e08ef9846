//! Concludes whether the kitchen is under control, for a replica without a leader. `http::state::neighbours` asks the other replicas.

use std::collections::BTreeSet;

use brigade_kitchen::NodeId;

/// The conclusion from the other replicas' answers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Elsewhere {
    /// The replicas that have not answered may be running the kitchen.
    #[default]
    Unknown,
    /// This replica, at this API address, has contact with a leader.
    Controlled { node: NodeId, address: String },
    /// This replica has contact with a leader, but reports that the devices stand still.
    Standstill { node: NodeId },
    /// At least half of the voters lack a leader, so no majority can have one.
    Uncontrolled,
}

/// One replica's answer to the question whether it has contact with a leader.
#[derive(Clone, Debug)]
pub(crate) struct Answer {
    pub node: NodeId,
    pub address: String,
    pub has_contact: bool,
    pub is_standing_still: bool,
    pub is_witness: bool,
}

impl Elsewhere {
    /// Draws the conclusion for the replica `own`. A refused connection proves nothing, because a firewall can refuse one too.
    pub(crate) fn conclude(own: NodeId, voters: &BTreeSet<NodeId>, answers: Vec<Answer>) -> Self {
        let is_leaderless = |node: &NodeId| *node == own || answers.iter().any(|a| a.node == *node && !a.has_contact);
        let undecided = voters.iter().filter(|node| !is_leaderless(node)).count();
        // A witness stands outside the kitchen, so staff may be unable to reach it.
        match answers.iter().filter(|answer| answer.has_contact).min_by_key(|answer| answer.is_witness) {
            Some(answer) if answer.is_standing_still => Self::Standstill { node: answer.node },
            Some(answer) => Self::Controlled { node: answer.node, address: answer.address.clone() },
            None if !voters.is_empty() && 2 * undecided <= voters.len() => Self::Uncontrolled,
            None => Self::Unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conclude(voters: u64, answers: &[(NodeId, bool)]) -> Elsewhere {
        let answer = |&(node, has_contact)| Answer {
            node,
            address: format!("box{node}"),
            has_contact,
            is_standing_still: node == 5,
            is_witness: node == 2,
        };
        Elsewhere::conclude(1, &(1..=voters).collect(), answers.iter().map(answer).collect())
    }

    #[test]
    fn kitchen_counts_as_uncontrolled_only_if_no_majority_is_possible() {
        assert_eq!(conclude(3, &[]), Elsewhere::Unknown);
        assert_eq!(conclude(3, &[(3, false)]), Elsewhere::Uncontrolled);
        assert_eq!(conclude(5, &[(3, false)]), Elsewhere::Unknown);
        assert_eq!(conclude(5, &[(3, false), (4, false)]), Elsewhere::Uncontrolled);
        assert_eq!(conclude(2, &[]), Elsewhere::Uncontrolled);
        assert_eq!(conclude(0, &[]), Elsewhere::Unknown, "a new node knows no members yet");
    }

    #[test]
    fn leader_elsewhere_is_not_control_during_standstill() {
        assert_eq!(conclude(5, &[(5, true)]), Elsewhere::Standstill { node: 5 });
    }

    #[test]
    fn box_with_contact_is_preferred_to_witness() {
        let controlled = |node| Elsewhere::Controlled { node, address: format!("box{node}") };
        assert_eq!(conclude(3, &[(2, true), (3, true)]), controlled(3));
        assert_eq!(conclude(3, &[(2, true), (3, false)]), controlled(2));
    }
}
