//! Connects the kitchen to its backend with a code. The connection is replicated, so no node needs a restart.

use std::time::Duration;

use axum::extract::State;
use serde_json::json;

use brigade_api::backend::kitchen::KitchenTokenView;
use brigade_api::kitchen::enrolment::{ConnectBody, ConnectionView};
use brigade_kitchen::Kitchen;
use brigade_kitchen::enrolment::BackendLink;
use brigade_web::invitation::{self, Code};

use crate::http::answer::Answer;
use crate::http::extract::{Json, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;

/// Time for the whole exchange with the backend. It must be shorter than the timeout for a forwarded request.
const BACKEND_TIMEOUT: Duration = Duration::from_secs(6);

/// `GET /v1/backend/connection`: returns the backend to which the kitchen connects.
#[utoipa::path(
    get,
    path = "/v1/backend/connection",
    operation_id = "show_backend",
    tag = "backend",
    params(Plain),
    responses((status = 200, body = ConnectionView)),
)]
pub(crate) async fn show(State(api): State<Api>, Query(q): Query<Plain>) -> Result<Answer<ConnectionView>, Problem> {
    api.read(q.consistency, |kitchen, _| describe(&api, kitchen)).await
}

/// `POST /v1/backend/connection`: connects the kitchen to the backend that has issued a code.
#[utoipa::path(
    post,
    path = "/v1/backend/connection",
    operation_id = "connect_backend",
    tag = "backend",
    request_body = ConnectBody,
    responses((status = 200, body = ConnectionView)),
    extensions(("x-problems" = json!([Kind::BackendRefused, Kind::ConfiguredByHand]))),
)]
pub(crate) async fn connect(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<ConnectBody>,
) -> Result<Answer<ConnectionView>, Problem> {
    let code = Code::parse_as(&body.code, invitation::Kind::Backend).map_err(|why| Problem::new(Kind::Invalid, why))?;
    // The code then belongs to this kitchen, so find every reason to refuse before using it.
    check_changeable(&api)?;
    let refused = |why: String| Problem::new(Kind::BackendRefused, why);
    let link = tokio::time::timeout(BACKEND_TIMEOUT, use_code(&code, &api.sources().cluster.kitchen)).await;
    let late = "the backend did not respond in time: check the network, and repeat the command";
    let link = link.map_err(|_| refused(late.to_owned()))?;
    store_link(&api, &requester, Some(link.map_err(|why| refused(why.to_string()))?)).await
}

/// `DELETE /v1/backend/connection`: stops taking orders from the backend.
///
/// The backend no longer learns the outcome of open orders, so drain the kitchen first.
#[utoipa::path(
    delete,
    path = "/v1/backend/connection",
    operation_id = "disconnect_backend",
    tag = "backend",
    responses((status = 200, body = ConnectionView)),
    extensions(("x-problems" = json!([Kind::ConfiguredByHand]))),
)]
pub(crate) async fn disconnect(
    State(api): State<Api>,
    requester: Requester,
) -> Result<Answer<ConnectionView>, Problem> {
    check_changeable(&api)?;
    store_link(&api, &requester, None).await
}

async fn use_code(code: &Code, kitchen: &str) -> Result<BackendLink, invitation::Error> {
    let (server, path) = (code.find_server().await?, format!("/v1/kitchens/{kitchen}/connection"));
    let KitchenTokenView { token, .. } = server.send(&path, &json!({}), Duration::ZERO).await?;
    Ok(BackendLink { urls: code.urls.clone(), token, ca: server.authority })
}

async fn store_link(api: &Api, by: &Requester, link: Option<BackendLink>) -> Result<Answer<ConnectionView>, Problem> {
    let command = api.node().with_kitchen(|kitchen| api.sources().in_force.plan_link(kitchen, link));
    api.write(by.context_from_headers()?, command).await?;
    Ok(api.read_now(|kitchen, _| describe(api, kitchen)))
}

fn check_changeable(api: &Api) -> Result<(), Problem> {
    let detail = "finish the upgrade, or remove [backend] from every node's configuration first";
    match api.node().with_kitchen(|kitchen| api.sources().in_force.is_backend_in_files(kitchen)) {
        true => Err(Problem::new(Kind::ConfiguredByHand, detail)),
        false => Ok(()),
    }
}

fn describe(api: &Api, kitchen: &Kitchen) -> ConnectionView {
    let in_force = &api.sources().in_force;
    let stored = in_force.refresh(kitchen);
    ConnectionView {
        urls: stored.find_link().map(|link| link.urls).unwrap_or_default(),
        configured: stored.find_polling_backend().is_some() || in_force.is_backend_in_files(kitchen),
    }
}
