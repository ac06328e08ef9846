//! Handlers for cluster status, membership changes and leadership transfer.

pub(crate) mod address;
pub(crate) mod backend;
pub(crate) mod backup;
pub(crate) mod configuration;
pub(crate) mod enrolment;
pub(crate) mod recovery_key;
pub(crate) mod upgrade;
pub(crate) mod upkeep;

use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use tokio::time::timeout;

use crate::leader::request_handover;
use brigade_api::kitchen::membership::{JoinBody, LeaveBody, MaintenanceBody, ReplaceBody, TransferBody};
use brigade_kitchen::enrolment::EnrolmentChange;
use brigade_kitchen::{Act, AuditContext, Command, Kitchen, NodeId};
use brigade_replica::{MemberError, Peer, Role, Status, TransferError};

use crate::http::answer::Answer;
use crate::http::extract::{Json, MaybeJson};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::cluster::{
    BrokerView, ClusterView, LogView, MemberView, TenureView, TransferView, describe_storage,
};
use address::check_address;

/// `GET /v1/cluster`: returns the state of the controller cluster, as seen by the replica that serves the request.
///
/// This request also works without a quorum.
#[utoipa::path(
    get,
    path = "/v1/cluster",
    operation_id = "show_cluster",
    tag = "cluster",
    responses((status = 200, body = ClusterView)),
)]
pub(crate) async fn show(State(api): State<Api>) -> Answer<ClusterView> {
    let (mut status, index) = (api.node().status(), api.node().applied_index());
    status.leader.take_if(|_| api.is_isolated());
    let options = api.node().options();
    let log = LogView { last: status.last_log, committed: status.committed, applied: index, snapshot: status.snapshot };
    let body = ClusterView {
        cluster: options.cluster.clone(),
        kitchen: api.sources().cluster.kitchen.clone(),
        version: api.sources().cluster.version.clone(),
        rules: api.node().with_kitchen(Kitchen::rules).0,
        seen_by: api.node().node_id(),
        leader: status.leader.as_ref().map(|l| l.node),
        term: status.term,
        members: status.voters.keys().chain(status.learners.keys()).map(|node| member(&api, &status, *node)).collect(),
        tolerates: api.node().tolerates(),
        log,
        quorum_age_ms: api.node().quorum_age_ms(),
        tenure: tenure(&api),
        storage: describe_storage(api.node().space()),
    };
    Answer { body, index, staleness: None, status: StatusCode::OK }
}

fn member(api: &Api, status: &Status, node: NodeId) -> MemberView {
    let leads = status.leader.as_ref().is_some_and(|l| l.node == node);
    let role = match () {
        () if node == api.node().node_id() => status.role,
        () if leads => Role::Leader,
        () if status.learners.contains_key(&node) => Role::Learner,
        () => Role::Follower,
    };
    let own = (node == api.node().node_id() && !status.matched.is_empty()).then_some(status.last_log).flatten();
    let stored = status.matched.get(&node).copied().flatten().or(own);
    MemberView {
        node,
        role: role_word(role).to_owned(),
        api: api.node().peers().remove(&node).map(|p| p.api),
        rules: api.node().watch_rules().borrow().get(&node).map(|rules| rules.0),
        version: api.node().find_release(node),
        peer: status.voters.get(&node).or(status.learners.get(&node)).cloned().unwrap_or_default(),
        stored,
        sideline: api.node().sideline_of(node).map(|sideline| sideline.as_str().to_owned()),
        lag: stored.and_then(|stored| Some(status.last_log?.saturating_sub(stored))),
    }
}

fn role_word(role: Role) -> &'static str {
    match role {
        Role::Learner => "learner",
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
        Role::Stopped => "stopped",
    }
}

fn tenure(api: &Api) -> TenureView {
    let leader = api.sources().leader.borrow().clone();
    let brokers = leader.brokers.into_iter().map(|b| BrokerView { url: b.url, connected: b.connected });
    TenureView {
        in_charge: leader.in_charge,
        epoch: leader.epoch.map(|e| e.0),
        tenures: leader.tenures,
        instructions_published: leader.instructions_published,
        leases_answered: leader.leases_answered,
        payloads_refused: leader.payloads_refused,
        brokers: brokers.collect(),
        storage_low: leader.storage_low,
    }
}

/// `POST /v1/cluster/transfer`: transfers leadership to another replica.
#[utoipa::path(
    post,
    path = "/v1/cluster/transfer",
    operation_id = "transfer_leadership",
    tag = "cluster",
    request_body = Option<TransferBody>,
    responses((status = 200, body = TransferView)),
    extensions(("x-problems" = json!([Kind::NoSuchVoter, Kind::NobodyElse]))),
)]
pub(crate) async fn transfer(
    State(api): State<Api>,
    requester: Requester,
    MaybeJson(body): MaybeJson<TransferBody>,
) -> Result<Answer<TransferView>, Problem> {
    let said = Word { actor: body.actor, reason: body.reason };
    let asked = requester.audit_context(&said)?;
    if body.to == Some(api.node().node_id()) {
        return Ok(api.read_now(|_, _| TransferView { leader: api.node().node_id() }));
    }
    api.note(&asked, Act::Transfer { to: body.to }, None).await?;
    let leader = match request_handover(&api.sources().handovers, body.to).await {
        Ok(leader) => leader,
        Err(TransferError::Stopped) => return Err(TransferError::Stopped.into()),
        Err(error) => return Err(api.note_refusal(&asked, Act::Transfer { to: body.to }, error).await),
    };
    Ok(api.read_now(|_, _| TransferView { leader }))
}

/// Maximum length of an error message in the audit log, in characters.
const REFUSAL_LENGTH_MAX: usize = 500;

/// Maximum time that one request waits for a new replica to catch up. After that, the client must retry. This time must be shorter than the
/// timeout that a follower applies to forwarded requests.
const JOIN_WAIT: Duration = Duration::from_secs(5);

/// `POST /v1/cluster/join`: adds a new replica.
///
/// The replica first copies the log as a learner and then becomes a voter. Retry until the request returns 200.
#[utoipa::path(
    post,
    path = "/v1/cluster/join",
    operation_id = "join_cluster",
    tag = "cluster",
    request_body = JoinBody,
    responses((status = 200, body = ClusterView)),
    extensions(("x-problems" = json!([Kind::MembersUnchanged, Kind::QuorumAtRisk, Kind::CatchingUp]))),
)]
pub(crate) async fn join(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<JoinBody>,
) -> Result<Answer<ClusterView>, Problem> {
    let JoinBody { node, peer, api: address } = body;
    let (peer, address) = (check_address("peer", peer)?, check_address("api", address)?);
    let (asked, act) = (requester.context_from_headers()?, Act::Join { node, peer: peer.clone() });
    // The client retries until the replica has caught up, so record only the first request in the audit log.
    if !api.node().is_member(node) {
        api.note(&asked, act.clone(), None).await?;
    }
    let joining = api.node().join(node, Peer { peer: peer.clone(), api: address });
    let Ok(joined) = timeout(JOIN_WAIT, joining).await else { return Err(catching_up(node, &peer)) };
    changed(api, &asked, act, joined).await
}

/// Returns the cluster's state after a membership change. If the change failed, records the error in the audit log and returns the error
/// instead.
pub(in crate::http) async fn changed(
    api: Api,
    asked: &AuditContext,
    act: Act,
    result: Result<(), MemberError>,
) -> Result<Answer<ClusterView>, Problem> {
    match result {
        Ok(()) => Ok(show(State(api)).await),
        Err(error) => Err(api.note_refusal(asked, act, error).await),
    }
}

/// `POST /v1/cluster/leave`: removes a replica from the cluster.
///
/// The request is idempotent.
#[utoipa::path(
    post,
    path = "/v1/cluster/leave",
    operation_id = "leave_cluster",
    tag = "cluster",
    request_body = LeaveBody,
    responses((status = 200, body = ClusterView)),
    extensions(("x-problems" = json!([Kind::MembersUnchanged, Kind::NobodyElse, Kind::QuorumAtRisk]))),
)]
pub(crate) async fn leave(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<LeaveBody>,
) -> Result<Answer<ClusterView>, Problem> {
    let (asked, act) = (requester.context_from_headers()?, Act::Leave { node: body.node });
    api.note(&asked, act.clone(), None).await?;
    let left = api.node().leave(body.node).await;
    // A node that was admitted with a code has a token and a broker password, even if it never became a member.
    if left.is_ok() && api.node().with_kitchen(|kitchen| kitchen.enrolment().members().any(|m| m.node == body.node)) {
        let forget = Command::ChangeEnrolment(EnrolmentChange::ForgetNode { node: body.node });
        let unconfirmed = |_| {
            Problem::new(
                Kind::OutcomeUnknown,
                "the node has left, but its credentials may still be valid: repeat the request",
            )
        };
        api.write(asked.clone(), forget).await.map_err(unconfirmed)?;
    }
    changed(api, &asked, act, left).await
}

/// `POST /v1/cluster/replace`: replaces a replica with a new one.
///
/// The new replica first copies the log as a learner. A single membership change then promotes it to voter and removes the old replica.
/// Retry until the request returns 200.
#[utoipa::path(
    post,
    path = "/v1/cluster/replace",
    operation_id = "replace_replica",
    tag = "cluster",
    request_body = ReplaceBody,
    responses((status = 200, body = ClusterView)),
    extensions(("x-problems" = json!([Kind::MembersUnchanged, Kind::NobodyElse, Kind::QuorumAtRisk, Kind::CatchingUp]))),
)]
pub(crate) async fn replace(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<ReplaceBody>,
) -> Result<Answer<ClusterView>, Problem> {
    let ReplaceBody { node, with, peer, api: address } = body;
    let (peer, address) = (check_address("peer", peer)?, check_address("api", address)?);
    let (asked, act) = (requester.context_from_headers()?, Act::Leave { node });
    if !api.node().is_member(with) {
        api.note(&asked, Act::Join { node: with, peer: peer.clone() }, None).await?;
        api.note(&asked, act.clone(), None).await?;
    }
    let replacing = api.node().replace(node, with, Peer { peer: peer.clone(), api: address });
    let Ok(replaced) = timeout(JOIN_WAIT, replacing).await else { return Err(catching_up(with, &peer)) };
    changed(api, &asked, act, replaced).await
}

/// `POST /v1/cluster/maintenance`: puts a replica into maintenance mode, or takes it out again.
///
/// A replica in maintenance mode hands over leadership and can't be in charge of the devices. It still votes and stores the log.
/// Maintenance mode persists across restarts. The request is idempotent.
#[utoipa::path(
    post,
    path = "/v1/cluster/maintenance",
    operation_id = "set_maintenance",
    tag = "cluster",
    request_body = MaintenanceBody,
    responses((status = 200, body = ClusterView)),
    extensions(("x-problems" = json!([Kind::MembersUnchanged, Kind::NobodyElse]))),
)]
pub(crate) async fn maintenance(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<MaintenanceBody>,
) -> Result<Answer<ClusterView>, Problem> {
    let MaintenanceBody { node, on, actor, reason } = body;
    let said = Word { actor, reason };
    // Record the request in the audit log as a leadership transfer, so that replicas of any version can decode the record. The `change`
    // field shows that it was a maintenance request.
    let change = format!("maintenance of node {node} {}", if on { "begins" } else { "ends" });
    let (asked, act) = (AuditContext { change, ..requester.audit_context(&said)? }, Act::Transfer { to: None });
    api.note(&asked, act.clone(), None).await?;
    match api.node().set_maintenance(node, on).await {
        Ok(()) => Ok(show(State(api)).await),
        Err(error) => Err(api.note_refusal(&asked, act, error).await),
    }
}

fn catching_up(node: NodeId, peer: &str) -> Problem {
    let detail = format!(
        "node {node} has not caught up yet, or does not respond at {peer}: repeat the request until it succeeds"
    );
    Problem::new(Kind::CatchingUp, detail)
}

impl Api {
    /// Records a cluster change in the audit log. Call this before making the change, and don't make the change if this call fails.
    pub(in crate::http) async fn note(
        &self,
        asked: &AuditContext,
        act: Act,
        refused: Option<String>,
    ) -> Result<(), Problem> {
        self.write(asked.clone(), Command::NoteAct { act, refused }).await.map(drop)
    }

    /// Records a failed cluster change in the audit log (best effort), and converts the error into a `Problem` response. A change with an
    /// unknown outcome keeps only its first record.
    async fn note_refusal<E: ToString + Into<Problem>>(&self, asked: &AuditContext, act: Act, error: E) -> Problem {
        let refused = Some(error.to_string().chars().take(REFUSAL_LENGTH_MAX).collect());
        let answer: Problem = error.into();
        if answer.kind() == Kind::OutcomeUnknown {
            return answer;
        }
        if let Err(problem) = self.note(asked, act, refused).await {
            tracing::warn!(?problem, actor = asked.actor, "Failed to record a refusal in the audit log: {problem:?}");
        }
        answer
    }
}
