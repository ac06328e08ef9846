//! Runs head office's requests through the API's own router. `access::relayed` lists the routes that they may use.

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderValue, Request, StatusCode};
use axum::response::{IntoResponse, Response};
use futures::future::join_all;
use serde_json::{Value, json};
use tower::ServiceExt;

use brigade_api::kitchen::order::OrderView;
use brigade_kitchen::text::clean_line;
use brigade_protocol::relay::{KitchenCall, OPERATOR, RelayedRequest, RelayedResponse};

use super::access::Caller;
use super::problems::{Kind, Problem};
use super::requester::{ACTOR_HEADER, REASON_HEADER};
use super::state::Api;
use super::views::guests::HasGuests;
use crate::leader::backend_sync::inbox::RESPONSE_BYTES_MAX;

/// With several, a long report does not hold up the other requests.
const WORKERS: usize = 4;
const NAME_CHARS_MAX: usize = 64;

/// Runs until the node stops.
pub(super) async fn serve(api: Api, router: Router) {
    let inbox = api.0.status.borrow().inbox.clone();
    let work = async || {
        loop {
            let (request, deadline) = inbox.take_request().await;
            if api.node().now() <= deadline {
                let (status, body) = run_request(&api, router.clone(), &request).await;
                let time_zone = api.read_stored().site.time_zone.clone();
                inbox.respond(RelayedResponse { id: request.id, status: status.as_u16(), body, time_zone });
            }
        }
    };
    api.sources().stop.run_until_cancelled(join_all([(); WORKERS].map(|()| work()))).await;
}

async fn run_request(api: &Api, router: Router, relayed: &RelayedRequest) -> (StatusCode, Value) {
    let Ok(response) = match build_request(api, relayed) {
        Ok(request) => router.oneshot(request).await,
        Err(problem) => Ok(problem.into_response()),
    };
    if let Some((status, body)) = read_json(response).await {
        return (status, hide_guest(&relayed.call, status, body));
    }
    let detail = "head office gets only JSON of up to 512 KiB: ask for less, or ask the kitchen itself";
    read_json(Problem::new(Kind::TooLarge, detail).into_response()).await.unwrap_or_default()
}

fn build_request(api: &Api, RelayedRequest { sender, call, .. }: &RelayedRequest) -> Result<Request<Body>, Problem> {
    if sender.role != OPERATOR {
        return Err(Problem::new(Kind::Forbidden, "only an operator at head office may send requests"));
    }
    let accepts_changes = api.read_stored().backend.as_ref().is_some_and(|it| it.change_limits().accept_configuration);
    if !call.is_read() && !accepts_changes {
        let detail = "this kitchen takes no changes from head office, because backend.accept_configuration is false";
        return Err(Problem::new(Kind::Forbidden, detail));
    }
    let name = format!("{:.NAME_CHARS_MAX$} at head office", clean_line(&sender.name).replace(':', " "));
    let mut request = Request::builder().method(&*call.method).uri(&call.path).extension(Caller::HeadOffice { name });
    for (header, text) in [(ACTOR_HEADER, &sender.actor), (REASON_HEADER, &sender.reason)] {
        request = request.header(header, clean_line(text).as_bytes());
    }
    let body = if call.body.is_null() { Body::empty() } else { call.body.to_string().into() };
    let request = request.header(CONTENT_TYPE, HeaderValue::from_static("application/json")).body(body);
    request.map_err(|error| Problem::new(Kind::Invalid, error))
}

async fn read_json(response: Response) -> Option<(StatusCode, Value)> {
    let status = response.status();
    let bytes = to_bytes(response.into_body(), RESPONSE_BYTES_MAX).await.ok()?;
    Some((status, serde_json::from_slice(&bytes).ok()?))
}

/// Reads hide the guest themselves, as they do for a viewer. A viewer can't change an order, so the responses to that don't.
fn hide_guest(call: &KitchenCall, status: StatusCode, body: Value) -> Value {
    if call.is_read() || !["/v1/orders/", "/v1/pizzas/"].iter().any(|prefix| call.path.starts_with(prefix)) {
        return body;
    }
    if status.is_success() {
        let mut order: Option<OrderView> = serde_json::from_value(body).ok();
        order.iter_mut().for_each(OrderView::hide_guests);
        return json!(order);
    }
    let may_name_guest = status == StatusCode::CONFLICT && call.path.contains("/collection");
    let detail = match may_name_guest {
        true => json!("the order is not ready, or the kitchen's staff must first answer a question about it"),
        false => body["detail"].clone(),
    };
    json!({ "type": body["type"], "title": body["title"], "status": body["status"], "detail": detail })
}
