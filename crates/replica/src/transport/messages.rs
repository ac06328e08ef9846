//! The encoding of the response to an append request, and of a vote request. openraft's own types for these change between its versions,
//! but replicas of different releases must understand each other. Used by `network` and `server`.

use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult, ConflictHint, VoteRequest};
use serde::{Deserialize, Serialize};

use crate::types::{LogId, Types, Vote};

/// The response to an append request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AppendResponse {
    Success,
    PartialSuccess(Option<LogId>),
    Conflict,
    HigherVote(Vote),
    /// A conflict, with some IDs from the follower's log. They save a new leader the round trips of a bisection.
    HintedConflict(Vec<LogId>),
}

impl From<AppendResult<Types>> for AppendResponse {
    fn from(result: AppendResult<Types>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { log_id: _, hint }) => {
                hint.map_or(Self::Conflict, |hint| Self::HintedConflict(hint.log_ids))
            }
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }
}

impl AppendResponse {
    /// Returns the response for a leader of the previous release, which can't decode a hint.
    pub(crate) fn without_hint(self) -> Self {
        if matches!(self, Self::HintedConflict(_)) { Self::Conflict } else { self }
    }

    /// Returns None for a conflict with a request that names no previous entry, which no correct replica reports.
    pub(crate) fn into_result(self, request: &AppendEntriesRequest<Types>) -> Option<AppendResult<Types>> {
        Some(match self {
            Self::Success => Ok(request.last_log_id()),
            Self::PartialSuccess(last) => Ok(last),
            Self::Conflict => Err(AppendError::Conflict { log_id: request.prev_log_id?, hint: None }),
            Self::HintedConflict(ids) => {
                Err(AppendError::Conflict { log_id: request.prev_log_id?, hint: Some(ConflictHint::new(ids)) })
            }
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        })
    }
}

/// A request for a vote or a pre-vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Ballot {
    vote: Vote,
    last_log_id: Option<LogId>,
    /// True if a leader has asked the candidate to take over.
    #[serde(default)]
    leadership_transfer: bool,
    /// The vote of that leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    leadership_transfer_from: Option<Vote>,
}

impl From<VoteRequest<Types>> for Ballot {
    fn from(VoteRequest { vote, last_log_id, leadership_transfer_from }: VoteRequest<Types>) -> Self {
        Self { vote, last_log_id, leadership_transfer: leadership_transfer_from.is_some(), leadership_transfer_from }
    }
}

impl Ballot {
    /// `own` is the receiver's vote. A transfer that does not name its leader comes from the leader of the term before the candidate's.
    pub(crate) fn into_request(self, own: Vote) -> VoteRequest<Types> {
        let is_next_term = self.vote.leader_id.term.checked_sub(1) == Some(own.leader_id.term);
        let implied = (self.leadership_transfer && is_next_term).then_some(own);
        let leadership_transfer_from = self.leadership_transfer_from.or(implied);
        VoteRequest { vote: self.vote, last_log_id: self.last_log_id, leadership_transfer_from }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::codec::{decode, encode};

    fn write_vote(term: u64, node: u64, committed: bool) -> Value {
        json!({ "leader_id": { "term": term, "node_id": node }, "committed": committed })
    }

    #[test]
    fn append_response_has_released_encoding() {
        let higher = AppendResponse::HigherVote(Vote::new_committed(4, 2));
        let released = [json!("Success"), json!("Conflict"), json!({ "HigherVote": write_vote(4, 2, true) })];
        for (response, released) in [AppendResponse::Success, AppendResponse::Conflict, higher].iter().zip(released) {
            assert_eq!(decode::<Value>(&encode(response)).unwrap(), released);
            assert_eq!(decode::<AppendResponse>(&encode(&released)).unwrap(), *response);
        }
    }

    #[test]
    fn hint_is_kept_unless_leader_is_of_previous_release() {
        let log_id = LogId::new(Vote::new(4, 2).leader_id, 17);
        let hinted =
            AppendResponse::from(Err(AppendError::Conflict { log_id, hint: Some(ConflictHint::new(vec![log_id])) }));
        assert_eq!(decode::<AppendResponse>(&encode(&hinted)).unwrap(), AppendResponse::HintedConflict(vec![log_id]));
        assert_eq!(hinted.without_hint(), AppendResponse::Conflict);
    }

    #[test]
    fn transfer_from_older_release_overrides_only_lease_of_previous_term() {
        let released = json!({ "vote": write_vote(4, 2, false), "last_log_id": null, "leadership_transfer": true });
        let ballot: Ballot = decode(&encode(&released)).unwrap();
        let (previous, later) = (Vote::new_committed(3, 1), Vote::new_committed(4, 1));
        assert_eq!(ballot.into_request(previous).leadership_transfer_from, Some(previous));
        assert_eq!(ballot.into_request(later).leadership_transfer_from, None);
    }

    #[test]
    fn transfer_is_marked_for_older_release() {
        let leadership_transfer_from = Some(Vote::new_committed(3, 1));
        let ballot = Ballot::from(VoteRequest { vote: Vote::new(4, 2), last_log_id: None, leadership_transfer_from });
        assert_eq!(decode::<Value>(&encode(&ballot)).unwrap()["leadership_transfer"], true);
    }
}
