//! Lists, adds and revokes invitations.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;

use brigade_api::kitchen::enrolment::{InvitationKind, InvitationView, InvitedView, NewInvitationBody};
use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;
use brigade_kitchen::enrolment::{EnrolmentChange, EnrolmentRefusal, Invitation, NewInvitation, Purpose};
use brigade_kitchen::{Command, Refusal, Reply, Role, TokenId};
use brigade_net::tls::pinning::compute_fingerprint;
use brigade_protocol::Id as IdText;
use brigade_web::invitation::{self, Code, Secret};
use brigade_web::qr;

use super::conceal;
use crate::http::access::hash;
use crate::http::answer::Answer;
use crate::http::extract::{Id, Json, Plain, Query, check_text, key_of};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;
use crate::http::views::Items;

const LIFE_MS: u64 = 3_600_000;
/// Maximum length of a link's base URL. A longer link would make the QR code too dense to scan.
const BASE_LENGTH_MAX: usize = 200;

/// `GET /v1/invitations`: lists the invitations, without their codes.
#[utoipa::path(
    get,
    path = "/v1/invitations",
    operation_id = "list_invitations",
    tag = "access",
    params(Plain),
    responses((status = 200, body = Items<InvitationView>)),
)]
pub(crate) async fn list(
    State(api): State<Api>,
    Query(q): Query<Plain>,
) -> Result<Answer<Items<InvitationView>>, Problem> {
    let read = api.read(q.consistency, |kitchen, _| kitchen.enrolment().invitations().map(describe).collect());
    Ok(read.await?.map(|items| Items { items }))
}

/// `POST /v1/invitations`: adds an invitation, and returns its code or sign-in link.
///
/// The code is returned only once, with status 201. Only a root token can add invitations.
#[utoipa::path(
    post,
    path = "/v1/invitations",
    operation_id = "add_invitation",
    tag = "access",
    request_body = NewInvitationBody,
    params(("Idempotency-Key" = IdText, Header, description = "Invitation ID, chosen by the caller.")),
    responses(
        (status = 201, body = InvitedView, description = "The invitation was added."),
        (status = 200, body = InvitedView, description = "The invitation already exists."),
    ),
    extensions(("x-problems" = json!([
        Kind::MissingIdempotencyKey, Kind::BadId, Kind::IdempotencyKeyReused, Kind::ConfiguredByHand,
    ]))),
)]
pub(crate) async fn add(
    State(api): State<Api>,
    requester: Requester,
    headers: HeaderMap,
    body: Result<Json<NewInvitationBody>, Problem>,
) -> Result<Response, Problem> {
    let (id, Json(body)): (TokenId, _) = (key_of(&headers, "invitation")?, body?);
    let (secret, purpose) = (Secret::draw(), read_purpose(&body)?);
    let code = write_code(&api, &body, secret)?;
    let (uses_max, life_ms) = (body.uses.unwrap_or(1), body.life_ms.unwrap_or(LIFE_MS));
    let new = NewInvitation { id: id.clone(), hash: hash(&secret.to_string()), purpose, uses_max, life_ms };
    let command = Command::ChangeEnrolment(EnrolmentChange::Invite(new));
    let code = (api.write(requester.context_from_headers()?, command).await? == Reply::Done).then_some(code);
    let (qr_size, qr_path) =
        code.as_deref().filter(|_| body.kind == InvitationKind::Person).and_then(qr::draw_code).unzip();
    let status = if code.is_some() { StatusCode::CREATED } else { StatusCode::OK };
    let answer = show(&api, &id)?.map(|invitation| InvitedView { code, qr_size, qr_path, invitation });
    Ok(conceal(Answer { status, ..answer }))
}

/// `DELETE /v1/invitations/{id}`: revokes an invitation.
///
/// The nodes, devices and people that have already used it keep their access.
#[utoipa::path(
    delete,
    path = "/v1/invitations/{id}",
    operation_id = "revoke_invitation",
    tag = "access",
    params(("id" = IdText, Path, description = "Invitation ID.")),
    responses((status = 200, body = InvitationView)),
    extensions(("x-problems" = json!([Kind::UnknownInvitation]))),
)]
pub(crate) async fn revoke(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<TokenId>,
) -> Result<Answer<InvitationView>, Problem> {
    let change = EnrolmentChange::RevokeInvitation { invitation: id.clone() };
    api.write(requester.context_from_headers()?, Command::ChangeEnrolment(change)).await?;
    show(&api, &id)
}

fn show(api: &Api, id: &TokenId) -> Result<Answer<InvitationView>, Problem> {
    let unknown = || Refusal::Enrolment { why: EnrolmentRefusal::UnknownInvitation { invitation: id.clone() } }.into();
    api.read_now(|kitchen, _| kitchen.enrolment().invitation(id).map(describe)).or(unknown)
}

fn read_purpose(body: &NewInvitationBody) -> Result<Purpose, Problem> {
    let role = Role::ALL.into_iter().find(|role| Some(role.as_str()) == body.role.as_deref());
    let is_plain = body.name.is_none() && body.role.is_none() && !body.root && body.base.is_none();
    match (body.kind, &body.name, role) {
        (InvitationKind::Node, ..) if is_plain => Ok(Purpose::Node),
        (InvitationKind::Device, ..) if is_plain => Ok(Purpose::Devices),
        (InvitationKind::Person, Some(name), Some(role)) => Ok(Purpose::Person {
            name: check_text("name", brigade_kitchen::text::clean_line(name.trim()), 48)?,
            role,
            is_root: body.root,
        }),
        (InvitationKind::Person, ..) => {
            Err(Problem::new(Kind::Invalid, "a person needs a name, and a role such as viewer, operator or admin"))
        }
        (InvitationKind::Node | InvitationKind::Device, ..) => {
            Err(Problem::new(Kind::Invalid, "name, role, root and base apply only to a person: omit them"))
        }
    }
}

/// Returns the code for a machine, or the sign-in link for a person.
fn write_code(api: &Api, body: &NewInvitationBody, secret: Secret) -> Result<String, Problem> {
    let (node, dialer) = (api.node(), &api.sources().dialer);
    let mut peers: Vec<_> = node.peers().into_iter().collect();
    peers.sort_by_key(|(id, _)| (*id != node.node_id(), node.sideline_of(*id).is_some()));
    let urls: Vec<String> = peers.iter().map(|(_, peer)| dialer.url(&peer.api)).collect();
    let kind = match body.kind {
        InvitationKind::Node => invitation::Kind::Node,
        InvitationKind::Device => invitation::Kind::Device,
        InvitationKind::Person => {
            let base = body.base.clone().or(urls.into_iter().next()).unwrap_or_default();
            // The secret is in the fragment, which browsers send to no server.
            return Ok(format!("{}/#code={secret}", check_text("base", base, BASE_LENGTH_MAX)?.trim_end_matches('/')));
        }
    };
    api.find_keys()?;
    let authority = api.read_authority().ok_or_else(|| Problem::storage("ca.pem can't be read"))?;
    Ok(Code { kind, secret, fingerprint: Some(compute_fingerprint(&authority)), urls }.to_string())
}

fn describe(invitation: &Invitation) -> InvitationView {
    let (kind, name) = match &invitation.new.purpose {
        Purpose::Node => ("node", None),
        Purpose::Devices => ("device", None),
        Purpose::Person { name, .. } => ("person", Some(name.clone())),
    };
    InvitationView {
        id: invitation.new.id.to_string(),
        kind: kind.to_owned(),
        name,
        used: invitation.claims.len() as u32,
        uses: invitation.new.uses_max,
        open: invitation.check_open(wall_ms()).is_ok(),
        revoked: invitation.is_revoked,
        added_by: invitation.added_by.clone(),
        ends_at: rfc3339(invitation.ends_wall()),
    }
}
