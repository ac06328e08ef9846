//! Changes a member's addresses. This is the only write that works without a leader, because wrong addresses may prevent an election.

use axum::extract::State;

use brigade_api::kitchen::membership::AddressBody;
use brigade_kitchen::{Act, AuditContext};
use brigade_replica::Peer;

use crate::http::answer::Answer;
use crate::http::extract::{Json, check_text};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::routes::cluster;
use crate::http::state::Api;
use crate::http::state::observation::cut_off;
use crate::http::views::cluster::ClusterView;

/// Maximum length of `host:port`, in characters. DNS limits a host name to 253.
const ADDRESS_LENGTH_MAX: usize = 259;

/// `POST /v1/cluster/address`: changes the addresses of a running replica.
///
/// The replica must already be reachable at its new peer address, and no longer at its old one. The request also works without a quorum. In
/// that case, the next leader updates the membership, and no audit record is written.
#[utoipa::path(
    post,
    path = "/v1/cluster/address",
    operation_id = "set_address",
    tag = "cluster",
    request_body = AddressBody,
    responses((status = 200, body = ClusterView)),
    extensions(("x-problems" = json!([Kind::MembersUnchanged]))),
)]
pub(crate) async fn set(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<AddressBody>,
) -> Result<Answer<ClusterView>, Problem> {
    let (node, new) =
        (body.node, Peer { peer: check_address("peer", body.peer)?, api: check_address("api", body.api)? });
    let asked = AuditContext { change: format!("node {node} moves"), ..requester.context_from_headers()? };
    if !api.node().is_leading() || cut_off(&api).await.is_some() {
        api.node().suggest_addresses(node, new.clone()).await?;
        tracing::warn!("{} set the address of node {node} to {new}, without a majority", asked.actor);
        return Ok(cluster::show(State(api)).await);
    }
    // Record the address change as a join in the audit log, so that replicas of any version can decode the record. The record's `change`
    // field shows that it is really an address change.
    let act = Act::Join { node, peer: new.peer.clone() };
    api.note(&asked, act.clone(), None).await?;
    let moved = api.node().set_addresses(node, new).await;
    cluster::changed(api, &asked, act, moved).await
}

/// Returns the address if it has the form `host:port`.
pub(crate) fn check_address(field: &'static str, address: String) -> Result<String, Problem> {
    let address = check_text(field, address, ADDRESS_LENGTH_MAX)?;
    match crate::address::is_host_and_port(&address) {
        true => Ok(address),
        false => Err(Problem::new(Kind::Invalid, format!("{field} is {address:?}: use host:port"))),
    }
}
