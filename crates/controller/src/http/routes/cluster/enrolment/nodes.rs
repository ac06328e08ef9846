//! Admits a node that has a code. The node becomes a voter later, once it runs (`enrolment::roster`).

use axum::extract::State;
use axum::response::Response;
use futures::future::join_all;

use brigade_api::kitchen::enrolment::{GrantedPeer, NodeGrant, NodeRequest};
use brigade_host::clock::wall_ms;
use brigade_kitchen::enrolment::{Member, NewMember, Newcomer, Purpose};
use brigade_kitchen::{Kitchen, NodeId};
use brigade_replica::Sideline;

use super::{conceal, derive_claim};
use crate::enrolment::keys::{NodeSecrets, Recipient, issue_files};
use crate::enrolment::logins::hash_password;
use crate::enrolment::timers::{ROUND_TRIP_MS_MAX, SYNC_MS_MAX, choose_timers, measure_round_trip_ms};
use crate::http::access::{Invited, hash};
use crate::http::extract::Json;
use crate::http::problems::{Kind, Problem};
use crate::http::routes::cluster::address::check_address;
use crate::http::state::Api;

/// `POST /v1/enrolment/node`: admits a node, and returns its ID, keys and settings.
///
/// Send the secret in the code as the bearer token. `brigade join` does this.
#[utoipa::path(
    post,
    path = "/v1/enrolment/node",
    operation_id = "admit_node",
    tag = "cluster",
    request_body = NodeRequest,
    responses((status = 200, body = NodeGrant)),
    extensions(("x-problems" = json!([Kind::CodeRefused, Kind::MembersUnchanged, Kind::ConfiguredByHand]))),
)]
pub(crate) async fn admit(
    State(api): State<Api>,
    invited: Invited,
    Json(request): Json<NodeRequest>,
) -> Result<Response, Problem> {
    api.find_keys()?;
    let (claim, secrets) = (derive_claim(&request.key, "node")?, NodeSecrets::derive(&request.key));
    let (peer, address) = (check_address("peer", request.peer.clone())?, check_address("api", request.api.clone())?);
    let broker = request.broker.clone().map(|broker| check_address("broker", broker)).transpose()?;
    // A dead code must not make the leader connect anywhere. The kitchen refuses it below, and records that.
    let (round_trip_ms, replaces) = match api.admits_node(&invited) {
        true => (measure_machine(&request).await?, choose_replaced(&api, &request).await?),
        false => (0, None),
    };
    let new = NewMember {
        node_min: api.node().find_free_id(),
        peer,
        api: address,
        broker: broker.map(|broker| format!("mqtts://{broker}")),
        password: hash_password(&secrets.broker_password),
        token: hash(&secrets.token),
        replaces,
        timers: choose_timers(round_trip_ms, request.sync_ms.min(SYNC_MS_MAX)),
    };
    api.redeem(invited, claim.clone(), Newcomer::Node(new)).await?;
    let member = api.node().with_kitchen(|kitchen| kitchen.enrolment().members().find(|m| m.claim == claim).cloned());
    let grant = write_grant(&api, &member.ok_or_else(Problem::outcome_unknown)?, secrets, round_trip_ms)?;
    Ok(conceal(api.read_now(|_, _| grant)))
}

impl Api {
    fn admits_node(&self, Invited(id): &Invited) -> bool {
        self.node().with_kitchen(|kitchen| {
            let invitation = kitchen.enrolment().invitation(id).filter(|known| known.new.purpose == Purpose::Node);
            invitation.is_some_and(|known| known.check_open(wall_ms()).is_ok())
        })
    }

    fn is_witness(&self, node: NodeId) -> bool {
        let is_recorded = |k: &Kitchen| k.enrolment().members().any(|m| m.node == node && m.is_witness());
        self.node().sideline_of(node) == Some(Sideline::Witness) || self.node().with_kitchen(is_recorded)
    }
}

fn refuse(detail: String) -> Problem {
    Problem::new(Kind::MembersUnchanged, detail)
}

/// Returns the round-trip time to the machine. Fails if the machine is unreachable or too slow.
async fn measure_machine(NodeRequest { peer, sync_ms, .. }: &NodeRequest) -> Result<u64, Problem> {
    let unreachable = |error| {
        refuse(format!(
            "the kitchen can't reach this machine at {peer} ({error}): open that port, or correct --address"
        ))
    };
    match measure_round_trip_ms(peer).await.map_err(unreachable)? {
        ms if ms > ROUND_TRIP_MS_MAX => {
            Err(refuse(format!("a round trip to this machine takes {ms} ms: use one within {ROUND_TRIP_MS_MAX} ms")))
        }
        _ if *sync_ms > SYNC_MS_MAX => {
            Err(refuse(format!("this machine's disk needs {sync_ms} ms for a sync: use one within {SYNC_MS_MAX} ms")))
        }
        ms => Ok(ms),
    }
}

/// Returns the voter whose place the new node takes. A fourth voter beside a dead one would not let the kitchen survive another failure.
async fn choose_replaced(api: &Api, request: &NodeRequest) -> Result<Option<NodeId>, Problem> {
    let (node, voters) = (api.node(), api.node().status().voters);
    let same_address = voters.iter().find(|(_, peer)| **peer == request.peer).map(|(id, _)| *id);
    let may_replace = |old: &NodeId| request.broker.is_some() || api.is_witness(*old);
    if let Some(old) = request.replace.or(same_address) {
        return match () {
            () if !voters.contains_key(&old) => Err(refuse(format!("node {old} is not a voter: see `ctl cluster`"))),
            () if !may_replace(&old) => Err(refuse(format!("a witness can't replace node {old}, which is not one"))),
            () => Ok(Some(old)),
        };
    }
    let candidates =
        node.peers().into_iter().filter(|(id, _)| voters.len() >= 3 && voters.contains_key(id) && may_replace(id));
    let silent = candidates.map(async |(id, at)| (!node.is_responding(id, &at).await).then_some(id));
    Ok(join_all(silent).await.into_iter().flatten().next())
}

fn write_grant(api: &Api, member: &Member, secrets: NodeSecrets, round_trip_ms: u64) -> Result<NodeGrant, Problem> {
    let ((config, dir), NewMember { peer, api: address, replaces, .. }) = (api.find_keys()?, &member.new);
    let (kitchen, is_witness) = (config.kitchen.as_str(), member.is_witness());
    let files =
        issue_files(dir, Recipient { kitchen, node: member.node, addresses: [peer, address], secrets, is_witness });
    let mut files = files.map_err(|error| Problem::storage(format!("{error:#}")))?;
    let settings = api.0.upkeep.as_ref().map(|upkeep| upkeep.list_kitchen_settings()).unwrap_or_default();
    files.insert(crate::config::shared::FILE.to_owned(), serde_json::json!(settings).to_string());
    let others = api.node().peers().into_iter();
    let others = others.filter(|(id, at)| *id != member.node && at.peer != *peer && at.api != *address);
    let nodes =
        others.map(|(node, at)| GrantedPeer { node, peer: at.peer, api: at.api, witness: api.is_witness(node) });
    let raft = config.raft.raised_to(api.node().with_kitchen(|k| k.enrolment().timers()).unwrap_or(member.new.timers));
    let stored = api.read_stored();
    Ok(NodeGrant {
        kitchen: kitchen.to_owned(),
        node: member.node,
        replaces: *replaces,
        nodes: nodes.collect(),
        brokers: api.list_brokers(),
        incarnation: config.incarnation,
        title: stored.site.title.clone(),
        time_zone: stored.site.time_zone.clone(),
        day_starts_at: stored.site.day_starts_at.clone(),
        bake_ms_max: stored.bake_ms_max,
        timers_ms: [raft.heartbeat_ms, raft.election_min_ms, raft.election_max_ms],
        round_trip_ms,
        files,
    })
}
