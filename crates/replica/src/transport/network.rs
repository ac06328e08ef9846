//! HTTP client for requests to other replicas. It sends one request at a time to each peer, over persistent HTTP/1.1 connections.
//!
//! Timeouts grow while a peer is slow (see `timeout` and `elections`). Heartbeats and snapshots have their own connections, so that they
//! are never queued behind log entries. This module does not retry failed requests; openraft does.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use axum::http::header::{CONNECTION, UPGRADE};
use axum::http::request::Builder as RequestBuilder;
use futures::Stream;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use openraft::OptionalSend;
use openraft::alias::SnapshotOf;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout as RpcTimeout, Unreachable};
use openraft::network::{RPCOption, RPCTypes, RaftNetworkFactory, RaftNetworkV2, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use reqwest::{Body, Upgraded};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;
use tokio_util::io::ReaderStream;

use brigade_kitchen::{NodeId, Rules};
use brigade_net::tls::PeerHttp;

use super::beats;
use super::commits::merge_commits;
use super::messages::{AppendResponse, Ballot};
use super::timeout::AdaptiveTimeout;
use super::wire::{self, Refused};
use crate::codec;
use crate::contact::{Contacts, Greeting};
use crate::conversion::claim::{Answer, Claim};
use crate::elections::Elections;
use crate::membership::disks::Disks;
use crate::membership::peer_rules::{PeerRules, RELEASE};
use crate::membership::sideline::{Sidelines, Standing, Ticket};
use crate::options::Options;
use crate::replica::Replica;
use crate::snapshot::SnapshotFile;
use crate::types::{Peer, Types, Vote};

/// Time for opening the beats. It covers a handshake over the slowest supported link.
const OPEN_LIMIT: Duration = Duration::from_secs(5);

/// A factory for the clients that openraft uses, one for each peer. All clones share the same connections.
#[derive(Clone)]
pub(crate) struct Network {
    cluster: String,
    node: NodeId,
    entries_timeout: AdaptiveTimeout,
    heartbeat_timeout: AdaptiveTimeout,
    elections: Arc<Elections>,
    entries: PeerHttp,
    heartbeats: PeerHttp,
    snapshots: PeerHttp,
    beats: PeerHttp,
    /// For this crate's other requests.
    calls: PeerHttp,
    /// For the clients' requests that this node passes on.
    pub(crate) forwarding: PeerHttp,
    disks: Arc<Disks>,
    rules: Arc<PeerRules>,
    sidelines: Arc<Sidelines>,
    replica: Arc<Replica>,
    scheme: &'static str,
    contacts: Arc<Contacts>,
}

impl Network {
    /// Creates the HTTP clients of this node. Does not connect yet.
    pub(crate) fn new(
        options: &Options,
        disks: Arc<Disks>,
        rules: Arc<PeerRules>,
        sidelines: Arc<Sidelines>,
        replica: Arc<Replica>,
        contacts: Arc<Contacts>,
        elections: Arc<Elections>,
    ) -> Self {
        Self {
            cluster: options.cluster.clone(),
            node: options.node_id,
            entries_timeout: AdaptiveTimeout::for_entries(options),
            heartbeat_timeout: AdaptiveTimeout::for_heartbeats(options),
            elections,
            entries: PeerHttp::new(&options.dialer),
            heartbeats: PeerHttp::new(&options.dialer),
            snapshots: PeerHttp::new(&options.dialer),
            beats: PeerHttp::new(&options.dialer),
            calls: PeerHttp::new(&options.dialer),
            forwarding: PeerHttp::new(&options.dialer),
            disks,
            rules,
            sidelines,
            replica,
            scheme: options.dialer.scheme(),
            contacts,
        }
    }

    fn to(&self, target: NodeId, peer: &Peer, client: &PeerHttp) -> PeerClient {
        PeerClient {
            client: client.clone(),
            cluster: self.cluster.clone(),
            node: self.node,
            target,
            scheme: self.scheme,
            address: peer.peer.clone(),
            contacts: self.contacts.clone(),
            append_timeout: self.entries_timeout,
            elections: self.elections.clone(),
            disks: self.disks.clone(),
            rules: self.rules.clone(),
            sidelines: self.sidelines.clone(),
            replica: self.replica.clone(),
        }
    }

    pub(crate) fn contacts(&self) -> &Contacts {
        &self.contacts
    }

    pub(crate) fn elections(&self) -> &Elections {
        &self.elections
    }

    /// Opens or renews the connections that a failover needs between two followers. Their TLS handshakes would take longer than all the rest.
    pub(crate) fn prepare_failover(&self, follower: &Peer) {
        for pool in [&self.entries, &self.heartbeats, &self.beats, &self.forwarding] {
            pool.prepare_connection(format!("{}://{}/", self.scheme, follower.peer));
        }
    }

    /// Sends a greeting to a member, using only the given address.
    pub(crate) async fn greet(
        &self,
        target: NodeId,
        peer: &Peer,
        greeting: &Greeting,
        limit: Duration,
    ) -> Result<Greeting, PeerRequestError> {
        let client = self.to(target, peer, &self.calls);
        client.send(client.request_at(&peer.peer, wire::GREET), codec::encode(greeting).into(), limit).await
    }

    /// Returns true if a replica accepts a greeting. Unlike `greet`, this records nothing about the replica, not even its disk ID.
    pub(crate) async fn probe(&self, target: NodeId, peer: &Peer, greeting: &Greeting, limit: Duration) -> bool {
        let client = self.to(target, peer, &self.calls);
        let sent = client.client.send(client.request_at(&peer.peer, wire::GREET), codec::encode(greeting).into());
        let answered = async { sent.await.ok()?.error_for_status().ok()?.bytes().await.ok() };
        tokio::time::timeout(limit, answered).await.is_ok_and(|body| body.is_some())
    }

    /// Asks for the read index at one of the two paths for it. This node must apply the log up to that index before serving a read.
    pub(crate) async fn read_index(
        &self,
        target: NodeId,
        peer: &Peer,
        path: &str,
        limit: Duration,
    ) -> Result<u64, PeerRequestError> {
        self.to(target, peer, &self.calls).call(path, &(), limit).await
    }

    /// Asks a follower whether it is in prompt contact with a majority.
    pub(crate) async fn audition(
        &self,
        target: NodeId,
        peer: &Peer,
        limit: Duration,
    ) -> Result<bool, PeerRequestError> {
        self.to(target, peer, &self.calls).call(wire::AUDITION, &(), limit).await
    }

    /// Opens a connection that carries the peer's beats. The result is None if the peer is unreachable, or refuses.
    pub(super) fn open_beats(&self, target: NodeId, peer: &Peer) -> impl Future<Output = Option<Upgraded>> + use<> {
        let client = self.to(target, peer, &self.beats);
        let request = client.request(wire::BEATS).header(CONNECTION, "upgrade").header(UPGRADE, beats::PROTOCOL);
        let open = async move { client.client.send(request, Body::default()).await.ok()?.upgrade().await.ok() };
        async { tokio::time::timeout(OPEN_LIMIT, open).await.ok()? }
    }

    /// Returns true if the peer suspects `leader`. A peer that does not answer suspects nobody.
    pub(super) async fn ask_suspicion(&self, target: NodeId, peer: &Peer, leader: NodeId) -> bool {
        let limit = self.elections.measure_request_limit();
        self.to(target, peer, &self.calls).call(wire::SUSPICION, &leader, limit).await.unwrap_or(false)
    }

    /// Sends a leadership transfer that does not come from openraft.
    pub(crate) async fn send_transfer(
        &self,
        target: NodeId,
        peer: &Peer,
        request: TransferLeaderRequest<Types>,
    ) -> Result<TransferLeaderResponse<Types>, PeerRequestError> {
        let limit = self.elections.measure_request_limit();
        self.to(target, peer, &self.calls).call(wire::TRANSFER, &request, limit).await
    }

    /// Asks a member for a new ticket.
    pub(crate) async fn ask_standing(
        &self,
        target: NodeId,
        peer: &Peer,
        limit: Duration,
    ) -> Result<Standing, PeerRequestError> {
        self.to(target, peer, &self.calls).call(wire::STANDING, &(), limit).await
    }

    pub(crate) async fn send_claim(
        &self,
        target: NodeId,
        peer: &Peer,
        claim: Claim,
        limit: Duration,
    ) -> Result<Answer, PeerRequestError> {
        self.to(target, peer, &self.calls).call(wire::CLAIM, &claim, limit).await
    }

    /// Turns maintenance on or off for another node. Returns false if the ticket is void.
    pub(crate) async fn set_maintenance(
        &self,
        target: NodeId,
        peer: &Peer,
        on: bool,
        ticket: Ticket,
        limit: Duration,
    ) -> Result<bool, PeerRequestError> {
        self.to(target, peer, &self.calls).call(wire::TICKETED_MAINTENANCE, &(on, ticket), limit).await
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, target: NodeId, node: &Peer) -> PeerClient {
        self.to(target, node, &self.entries)
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &Peer) -> PeerClient {
        PeerClient { append_timeout: self.heartbeat_timeout, ..self.to(target, node, &self.heartbeats) }
    }

    async fn new_snapshot_client(&mut self, target: NodeId, node: &Peer) -> PeerClient {
        self.to(target, node, &self.snapshots)
    }
}

/// A client for requests to one peer.
pub(crate) struct PeerClient {
    client: PeerHttp,
    cluster: String,
    node: NodeId,
    target: NodeId,
    scheme: &'static str,
    /// Fallback address, used only if `contacts` has no route to the peer.
    address: String,
    contacts: Arc<Contacts>,
    append_timeout: AdaptiveTimeout,
    elections: Arc<Elections>,
    disks: Arc<Disks>,
    rules: Arc<PeerRules>,
    sidelines: Arc<Sidelines>,
    replica: Arc<Replica>,
}

/// Why a request did not get a usable response.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PeerRequestError {
    #[error("no response within {0:?}")]
    Late(Duration),
    #[error("{0}")]
    Refused(Refused),
    #[error("status {0}")]
    Status(StatusCode),
    #[error("{0}")]
    Failed(String),
}

impl PeerClient {
    fn request(&self, path: &str) -> RequestBuilder {
        self.request_at(&self.find_address(), path)
    }

    fn find_address(&self) -> String {
        self.contacts.find_route(self.target).map_or_else(|| self.address.clone(), |route| route.peer)
    }

    fn request_at(&self, address: &str, path: &str) -> RequestBuilder {
        let request = RequestBuilder::new().method("POST").uri(format!("{}://{address}{path}", self.scheme));
        let request = request.header(wire::CLUSTER_HEADER, &self.cluster).header(wire::TO_HEADER, self.target);
        let request = request.header(wire::FROM_HEADER, self.node).header(wire::DISK_HEADER, self.disks.own_disk());
        let (edition, seen) = (self.disks.own_edition(), self.disks.edition_of(self.target));
        let request = request.header(wire::EDITION_HEADER, edition).header(wire::SEEN_HEADER, seen);
        let request = request.header(wire::LINEAGE_HEADER, self.disks.lineage());
        let mut request =
            request.header(wire::RULES_HEADER, self.rules.own_rules().0).header(wire::RELEASE_HEADER, RELEASE);
        if self.replica.conversion.is_cut() {
            request = request.header(wire::LOG_RULES_HEADER, Rules::OLDEST.0);
        }
        request.header(wire::SIDELINE_HEADER, self.sidelines.full_header_value())
    }

    async fn call<B: Serialize, A: DeserializeOwned>(
        &self,
        path: &str,
        body: &B,
        limit: Duration,
    ) -> Result<A, PeerRequestError> {
        self.send(self.request(path), codec::encode(body).into(), limit).await
    }

    async fn rpc<B: Serialize, A: DeserializeOwned>(
        &self,
        path: &str,
        action: RPCTypes,
        body: &B,
        limit: Duration,
    ) -> Result<A, RPCError<Types>> {
        // A replica that can't apply its own log must not be elected.
        if self.replica.awaits_conversion() {
            return Err(Unreachable::new(&PeerRequestError::Failed("the data awaits its conversion".to_owned())).into());
        }
        let mut request = self.request(path).header(wire::CLOCK_HEADER, self.clock());
        if path == wire::TRANSFER && self.elections.has_abdicated(Instant::now()) {
            request = request.header(wire::ABDICATED_HEADER, "true");
        }
        if path == wire::APPEND {
            request = request.header(wire::HINTS_HEADER, "true");
        }
        let response = self.send(request, codec::encode(body).into(), limit).await;
        response.map_err(|why| match why {
            PeerRequestError::Late(timeout) => self.late(action, timeout).into(),
            PeerRequestError::Refused(_) | PeerRequestError::Status(_) | PeerRequestError::Failed(_) => {
                Unreachable::new(&why).into()
            }
        })
    }

    /// Returns this node's kitchen time, formatted as a header value. Returns an empty string if the cluster's clock may not have run
    /// continuously.
    fn clock(&self) -> String {
        let anchor = self.replica.anchor();
        if anchor.measured { anchor.now().to_string() } else { String::new() }
    }

    async fn send<A: DeserializeOwned>(
        &self,
        request: RequestBuilder,
        body: Body,
        limit: Duration,
    ) -> Result<A, PeerRequestError> {
        brigade_host::task::expect_wait(limit);
        tokio::time::timeout(limit, self.exchange(request, body)).await.unwrap_or_else(|_| {
            // The timeout has closed the request's connection.
            self.client.prepare_connection(format!("{}://{}/", self.scheme, self.find_address()));
            Err(PeerRequestError::Late(limit))
        })
    }

    /// Sends a request and decodes the response. Rejects the response if the peer's disk ID has changed.
    async fn exchange<A: DeserializeOwned>(&self, request: RequestBuilder, body: Body) -> Result<A, PeerRequestError> {
        let revision = self.sidelines.revision_of(self.target);
        let response = self.client.send(request, body).await.map_err(failed)?;
        let status = response.status();
        let says = |name| response.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let (disk, edition) = (says(wire::DISK_HEADER).to_owned(), says(wire::EDITION_HEADER).parse().unwrap_or(0));
        self.disks
            .check_seen_edition(says(wire::SEEN_HEADER).parse().unwrap_or(0))
            .map_err(PeerRequestError::Refused)?;
        let [rules, release] = [wire::RULES_HEADER, wire::RELEASE_HEADER]
            .map(|name| Some(response.headers().get(name)?.to_str().ok()?.to_owned()));
        let sideline = says(wire::SIDELINE_HEADER).to_owned();
        let body = response.bytes().await.map_err(failed)?;
        if !status.is_success() {
            let refused = serde_json::from_slice(&body).map(PeerRequestError::Refused);
            return Err(refused.unwrap_or(PeerRequestError::Status(status)));
        }
        self.disks.check_response(self.target, &disk, edition).map_err(PeerRequestError::Refused)?;
        self.rules.admit(self.target, rules.as_deref(), release.as_deref()).map_err(PeerRequestError::Refused)?;
        self.sidelines.record_status(self.target, revision, &sideline);
        codec::decode(&body).map_err(|e| PeerRequestError::Failed(e.to_string()))
    }

    /// Records which entries a peer has acknowledged. Returns an error if the peer reports that it is missing an entry that it acknowledged
    /// earlier.
    fn check_acknowledgement(
        &self,
        request: &AppendEntriesRequest<Types>,
        response: &AppendResult<Types>,
    ) -> Result<(), Refused> {
        let (term, previous) = (request.vote.leader_id.term, request.prev_log_id.map(|id| id.index));
        let acknowledged = match response {
            Ok(last) => last.map(|id| id.index),
            Err(AppendError::Conflict { .. }) => {
                return previous.map_or(Ok(()), |index| self.disks.check_missing_entry(self.target, term, index));
            }
            Err(AppendError::HigherVote(_)) => None,
        };
        if let Some(index) = acknowledged {
            self.disks.acknowledge(self.target, term, index);
        }
        Ok(())
    }

    fn late(&self, action: RPCTypes, timeout: Duration) -> RpcTimeout<Types> {
        RpcTimeout { action, id: self.node, target: self.target, timeout }
    }

    async fn send_snapshot(
        &self,
        vote: Vote,
        snapshot: SnapshotFile,
        limit: Duration,
    ) -> Result<SnapshotResponse<Types>, PeerRequestError> {
        let failed = |e: &dyn std::fmt::Display| PeerRequestError::Failed(e.to_string());
        let file = snapshot.into_file().map_err(|e| failed(&e))?;
        let vote = serde_json::to_string(&vote).map_err(|e| failed(&e))?;
        let content = ReaderStream::with_capacity(tokio::fs::File::from_std(file), 256 * 1024);
        let body = Body::wrap_stream(content);
        let request = self.request(wire::SNAPSHOT).header(wire::VOTE_HEADER, vote);
        self.send(request, body, limit).await
    }
}

/// Converts an error, keeping only its root cause, such as "Connection refused".
fn failed(error: impl std::error::Error) -> PeerRequestError {
    let cause = std::iter::successors(error.source(), |cause| cause.source()).last();
    PeerRequestError::Failed(cause.map_or_else(|| error.to_string(), ToString::to_string))
}

impl RaftNetworkV2<Types> for PeerClient {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let began = Instant::now();
        if self.elections.has_abdicated(began) {
            return Err(Unreachable::new(&PeerRequestError::Failed("this leader has abdicated".to_owned())).into());
        }
        let response = self.rpc(wire::APPEND, RPCTypes::AppendEntries, &request, self.append_timeout.get()).await;
        self.append_timeout.note_duration(began.elapsed());
        let response: AppendResponse = response?;
        let invalid = || Unreachable::new(&PeerRequestError::Failed("a conflict with no entry".to_owned()));
        let response = response.into_result(&request).ok_or_else(invalid)?;
        self.check_acknowledgement(&request, &response)
            .map_err(|refused| Unreachable::new(&PeerRequestError::Refused(refused)))?;
        Ok(response)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<Types>, RPCError<Types>>>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        stream_append_sequential(self, merge_commits(requests), option)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.rpc(wire::VOTE, RPCTypes::Vote, &Ballot::from(request), self.elections.measure_request_limit()).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        if !self.elections.may_campaign(Instant::now()) {
            return Err(Unreachable::new(&PeerRequestError::Failed("it is too early to campaign".to_owned())).into());
        }
        self.rpc(wire::PRE_VOTE, RPCTypes::Vote, &Ballot::from(request), self.elections.measure_request_limit()).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        self.rpc(wire::TRANSFER, RPCTypes::TransferLeader, &request, self.elections.measure_request_limit()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<Types, SnapshotFile>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        tokio::select! {
            closed = cancel => Err(closed.into()),
            sent = self.send_snapshot(vote, snapshot.snapshot, option.soft_ttl()) => sent.map_err(|why| match why {
                PeerRequestError::Late(timeout) => self.late(RPCTypes::InstallSnapshot, timeout).into(),
                PeerRequestError::Refused(Refused::BadSnapshot { .. }) => NetworkError::new(&why).into(),
                PeerRequestError::Refused(_) | PeerRequestError::Status(_) | PeerRequestError::Failed(_) => Unreachable::new(&why).into(),
            }),
        }
    }
}
