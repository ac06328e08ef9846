//! HTTP server for requests from other replicas. The caller binds the listener and serves the router.
//!
//! Every request contains the name of its cluster and the ID of its target node. If either is wrong, the server rejects
//! the request and returns the reason as JSON (`Refused`). The size of each body is limited, and a snapshot is written
//! to a file as it arrives. openraft makes all decisions.

use std::future::ready;
use std::io;

use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::{Json, Router};
use futures::StreamExt;
use openraft::raft::{VoteRequest, VoteResponse};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::AsyncWriteExt;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use brigade_kitchen::Rules;

use super::beats;
use super::messages::{AppendResponse, Ballot};
use super::wire::{self, Refused};
use crate::codec;
use crate::membership::peer_rules::RELEASE;
use crate::node::RaftNode;
use crate::snapshot::SnapshotFile;
use crate::types::{Types, Vote};

/// Returns the routes for requests from peers. Cancelling `stop` ends the beats.
pub fn router(node: RaftNode, stop: CancellationToken) -> Router {
    let interval = node.options().beat_interval();
    Router::new()
        .route(wire::APPEND, post(append))
        .route(wire::VOTE, post(vote))
        .route(wire::PRE_VOTE, post(pre_vote))
        .route(wire::TRANSFER, post(transfer))
        .route(wire::READ_INDEX, post(read_index))
        .route(wire::RELAYED_READ_INDEX, post(relay_read_index))
        .route(wire::STANDING, post(standing))
        .route(wire::TICKETED_MAINTENANCE, post(ticketed_maintenance))
        .route(wire::CLAIM, post(claim))
        .route(wire::GREET, post(greet))
        .route(wire::AUDITION, post(audition))
        .route(wire::SUSPICION, post(suspicion))
        .route(wire::BEATS, post(move |request| ready(beats::accept(request, interval, stop))))
        .layer(DefaultBodyLimit::max(wire::BODY_BYTES_MAX))
        .route(wire::SNAPSHOT, post(snapshot))
        .layer(middleware::from_fn_with_state(node.clone(), admit))
        .with_state(node)
}

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        let status = match self {
            Self::ForeignCluster { .. } | Self::WrongNode { .. } => StatusCode::FORBIDDEN,
            Self::OtherDisk { .. } | Self::OldCopy { .. } | Self::OtherLineage { .. } => StatusCode::FORBIDDEN,
            Self::OldRelease { .. } | Self::OldLog { .. } => StatusCode::FORBIDDEN,
            Self::BadBody { .. } => StatusCode::BAD_REQUEST,
            Self::BadSnapshot { .. } => StatusCode::UNPROCESSABLE_ENTITY,
            Self::NoReadIndex => StatusCode::CONFLICT,
            Self::Unwritten { .. } => StatusCode::INSUFFICIENT_STORAGE,
            Self::Stopped => StatusCode::SERVICE_UNAVAILABLE,
        };
        (status, Json(self)).into_response()
    }
}

/// Rejects requests that come from another cluster or are addressed to another node. After a fatal error, rejects all requests.
async fn admit(State(node): State<RaftNode>, request: Request, next: Next) -> Response {
    // Reject requests with an `Origin` header, which only browsers send. Otherwise, a web page could use DNS rebinding to reach a loopback
    // port that is not protected by TLS.
    if request.headers().contains_key(axum::http::header::ORIGIN) {
        return StatusCode::FORBIDDEN.into_response();
    }
    let from = number(request.headers(), wire::FROM_HEADER);
    let admitted = admitted(&node, request.uri().path(), request.headers());
    let is_ours = !matches!(
        admitted,
        Err(Refused::ForeignCluster { .. } | Refused::WrongNode { .. } | Refused::OtherLineage { .. })
    );
    let mut response = match admitted {
        Ok(()) => next.run(request).await,
        Err(refused) => refused.into_response(),
    };
    if let Ok(disk) = HeaderValue::from_str(node.disks().own_disk()) {
        response.headers_mut().insert(wire::DISK_HEADER, disk);
    }
    response.headers_mut().insert(wire::RULES_HEADER, HeaderValue::from(node.peer_rules().own_rules().0));
    response.headers_mut().insert(wire::RELEASE_HEADER, HeaderValue::from_static(RELEASE));
    // Read the version number of the identity file only after the request has been handled, because the handler may have updated the file.
    response.headers_mut().insert(wire::EDITION_HEADER, HeaderValue::from(node.disks().own_edition()));
    // Tell the sender the highest version of its identity file that we have seen, but only if the sender is in our cluster. Otherwise, a
    // sender from another cluster that has the same node ID as one of our peers would receive that peer's version number.
    let seen = if is_ours { node.disks().edition_of(from) } else { 0 };
    response.headers_mut().insert(wire::SEEN_HEADER, HeaderValue::from(seen));
    if let Ok(sideline) = HeaderValue::from_str(&node.sidelines().own_header_value()) {
        response.headers_mut().insert(wire::SIDELINE_HEADER, sideline);
    }
    response
}

fn admitted(node: &RaftNode, path: &str, headers: &HeaderMap) -> Result<(), Refused> {
    let (cluster, id) = (&node.options().cluster, node.options().node_id);
    let says = |name| headers.get(name).and_then(|value| value.to_str().ok());
    if says(wire::CLUSTER_HEADER) != Some(cluster.as_str()) {
        return Err(Refused::ForeignCluster { cluster: cluster.clone() });
    }
    if says(wire::TO_HEADER).and_then(|to| to.parse().ok()) != Some(id) {
        return Err(Refused::WrongNode { node: id });
    }
    if node.fatal_reason().is_some() {
        return Err(Refused::Stopped);
    }
    let from = says(wire::FROM_HEADER).and_then(|from| from.parse().ok()).zip(says(wire::DISK_HEADER));
    let (from, disk) =
        from.ok_or_else(|| Refused::BadBody { why: "the request does not identify its sender".to_owned() })?;
    // An empty replica can't tell whether the sender of a greeting still has a log from before a restore. The empty replica must therefore
    // not adopt the sender's lineage, or record anything else about the sender.
    if path == wire::GREET && node.disks().is_blank() {
        return Ok(());
    }
    node.disks().admit_lineage(from, says(wire::LINEAGE_HEADER).unwrap_or_default())?;
    node.disks().check_seen_edition(number(headers, wire::SEEN_HEADER))?;
    node.disks().check_request(from, disk, number(headers, wire::EDITION_HEADER))?;
    node.peer_rules().admit(from, says(wire::RULES_HEADER), says(wire::RELEASE_HEADER))?;
    let is_raft = [wire::APPEND, wire::VOTE, wire::PRE_VOTE, wire::TRANSFER, wire::SNAPSHOT].contains(&path);
    let is_cut = number(headers, wire::LOG_RULES_HEADER) >= Rules::OLDEST.0.into();
    if is_raft && !is_cut && node.kitchen().is_outdated() {
        return Err(node.peer_rules().report_once(from, Refused::OldLog { node: from }));
    }
    Ok(())
}

/// Parses a numeric header. Returns 0 if it is missing or invalid.
fn number(headers: &HeaderMap, name: &str) -> u64 {
    headers.get(name).and_then(|value| value.to_str().ok()?.parse().ok()).unwrap_or(0)
}

fn body<T: DeserializeOwned>(bytes: &Bytes) -> Result<T, Refused> {
    codec::decode(bytes).map_err(|e| Refused::BadBody { why: e.to_string() })
}

fn encoded<T: Serialize, E>(result: Result<T, E>) -> Result<Vec<u8>, Refused> {
    result.map(|response| codec::encode(&response)).map_err(|_| Refused::Stopped)
}

async fn append(State(node): State<RaftNode>, headers: HeaderMap, bytes: Bytes) -> Result<Vec<u8>, Refused> {
    let time = headers.get(wire::CLOCK_HEADER).and_then(|time| time.to_str().ok());
    let response = node.raft().append_entries(body(&bytes)?).await.map(AppendResponse::from);
    let is_accepted = !matches!(response, Err(_) | Ok(AppendResponse::HigherVote(_)));
    if is_accepted {
        node.network().elections().note_leader(Instant::now());
        // A former leader may not know of the latest maintenance.
        let said = headers.get(wire::SIDELINE_HEADER).and_then(|said| said.to_str().ok());
        node.sidelines().replace_statuses(said.unwrap_or_default());
    }
    if let Some(at) = time.and_then(|time| time.parse().ok()).filter(|_| is_accepted) {
        node.replica().follow_leader_time(at);
    }
    let takes_hints = headers.contains_key(wire::HINTS_HEADER);
    encoded(response.map(|response| if takes_hints { response } else { response.without_hint() }))
}

async fn vote(State(node): State<RaftNode>, bytes: Bytes) -> Result<Vec<u8>, Refused> {
    encoded(node.raft().vote(read_ballot(&node, &bytes)?).await)
}

fn read_ballot(node: &RaftNode, bytes: &Bytes) -> Result<VoteRequest<Types>, Refused> {
    Ok(body::<Ballot>(bytes)?.into_request(node.metrics().vote))
}

async fn pre_vote(State(node): State<RaftNode>, bytes: Bytes) -> Result<Vec<u8>, Refused> {
    let request = read_ballot(&node, &bytes)?;
    if node.network().elections().is_leader_alive(Instant::now()) {
        return Ok(codec::encode(&VoteResponse::<Types>::new(node.metrics().vote, None, false)));
    }
    let (candidate, asked) = (request.vote.leader_id.node_id, request.last_log_id);
    let response = node.raft().pre_vote(request).await;
    if response.as_ref().is_ok_and(|response| !response.vote_granted && response.last_log_id > asked) {
        node.notify_candidate_rejected();
        node.stand_in_for(candidate).await;
    }
    encoded(response)
}

async fn suspicion(State(node): State<RaftNode>, bytes: Bytes) -> Result<Vec<u8>, Refused> {
    Ok(codec::encode(&node.suspects(body(&bytes)?)))
}

async fn transfer(State(node): State<RaftNode>, headers: HeaderMap, bytes: Bytes) -> Result<Vec<u8>, Refused> {
    encoded(node.receive_transfer(body(&bytes)?, headers.contains_key(wire::ABDICATED_HEADER)).await)
}

async fn read_index(State(node): State<RaftNode>) -> Result<Vec<u8>, Refused> {
    let index = node.read_index().await.map_err(|_| Refused::NoReadIndex)?;
    Ok(codec::encode(&index))
}

async fn relay_read_index(State(node): State<RaftNode>) -> Result<Vec<u8>, Refused> {
    let index = node.find_read_index(None).await.map_err(|_| Refused::NoReadIndex)?;
    Ok(codec::encode(&index))
}

async fn greet(State(node): State<RaftNode>, headers: HeaderMap, bytes: Bytes) -> Result<Vec<u8>, Refused> {
    Ok(codec::encode(&node.answer_greeting(number(&headers, wire::FROM_HEADER), body(&bytes)?)))
}

async fn claim(State(node): State<RaftNode>, bytes: Bytes) -> Result<Vec<u8>, Refused> {
    encoded(node.answer_claim(body(&bytes)?).await)
}

async fn audition(State(node): State<RaftNode>, headers: HeaderMap) -> Vec<u8> {
    codec::encode(&node.audition(number(&headers, wire::FROM_HEADER)).await)
}

async fn standing(State(node): State<RaftNode>) -> Result<Vec<u8>, Refused> {
    if node.is_stopped() {
        return Err(Refused::Stopped);
    }
    Ok(codec::encode(&node.sidelines().renew_ticket()))
}

async fn ticketed_maintenance(State(node): State<RaftNode>, bytes: Bytes) -> Result<Vec<u8>, Refused> {
    let (on, ticket) = body(&bytes)?;
    let written = node.set_own_maintenance(on, ticket).await;
    Ok(codec::encode(&written.map_err(|e| Refused::Unwritten { why: e.to_string() })?))
}

async fn snapshot(State(node): State<RaftNode>, headers: HeaderMap, content: Body) -> Result<Vec<u8>, Refused> {
    let vote = headers.get(wire::VOTE_HEADER).and_then(|vote| serde_json::from_slice::<Vote>(vote.as_bytes()).ok());
    let vote = vote.ok_or_else(|| Refused::BadBody { why: format!("header {} is missing", wire::VOTE_HEADER) })?;
    let refused = |e: io::Error| Refused::BadSnapshot { why: e.to_string() };
    let file = receive(&node, content).await.map_err(refused)?;
    let shelf = node.shelf();
    let check = tokio::task::spawn_blocking(move || shelf.check_content(file.path()).map(|meta| (meta, file))).await;
    let (meta, snapshot) = check.unwrap_or_else(|e| Err(io::Error::other(e))).map_err(refused)?;
    encoded(node.raft().install_full_snapshot(vote, openraft::Snapshot { meta, snapshot }).await)
}

/// Writes the body to a file and syncs it, because a snapshot must survive a crash during its installation.
async fn receive(node: &RaftNode, content: Body) -> io::Result<SnapshotFile> {
    let snapshot = node.shelf().temporary()?;
    let mut file = tokio::fs::File::create(snapshot.path()).await?;
    let mut bytes_left = node.options().snapshot_bytes_max;
    let mut chunks = content.into_data_stream();
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(io::Error::other)?;
        let left = bytes_left.checked_sub(chunk.len() as u64);
        bytes_left = left.ok_or_else(|| io::Error::other("it is larger than this replica accepts"))?;
        file.write_all(&chunk).await?;
    }
    file.flush().await?;
    file.sync_all().await?;
    Ok(snapshot)
}
