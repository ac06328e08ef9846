//! Handlers for webhooks and their delivery logs. `node::webhooks` sends the messages.

use std::cmp::Reverse;

use axum::extract::State;
use axum::response::Response;

use brigade_api::webhook::{RedeliveryBody, WebhookBody, WebhookDeliveries, WebhookView, Webhooks};
use brigade_kitchen::webhooks::{DeliveryState, Secret, WebhookChange, render_delivery};
use brigade_kitchen::{AuditContext, Command};
use brigade_protocol::Id as IdText;
use brigade_web::access::token::respond_with_secret;
use brigade_web::webhook::api::{DeliveryQuery, build_webhook, build_webhook_view, describe_change, describe_delivery};

use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Id, Json, MaybeJson, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;

/// `GET /v1/webhooks`: lists the webhooks, without their secrets.
#[utoipa::path(
    get,
    path = "/v1/webhooks",
    operation_id = "list_webhooks",
    tag = "webhooks",
    responses((status = 200, body = Webhooks)),
    extensions(("x-problems" = json!([Kind::NoQuorum, Kind::Stopping]))),
)]
pub(crate) async fn list(State(api): State<Api>) -> Result<Answer<Webhooks>, Problem> {
    let read = api.read(Consistency::Linearizable, |kitchen, now| {
        kitchen
            .webhooks()
            .values()
            .map(|row| build_webhook_view(&row.webhook, row.counts, None, &row.endpoint, now))
            .collect()
    });
    Ok(read.await?.map(|items| Webhooks { items }))
}

/// `PUT /v1/webhooks/{id}`: adds or changes a webhook.
///
/// Requires a root token, because a webhook stays active after the token that added it expires or is revoked.
#[utoipa::path(
    put,
    path = "/v1/webhooks/{id}",
    operation_id = "put_webhook",
    tag = "webhooks",
    params(("id" = IdText, Path, description = "Webhook ID.")),
    request_body = WebhookBody,
    responses(
        (status = 201, body = WebhookView, description = "A secret was generated. Only this response contains it."),
        (status = 200, body = WebhookView, description = "The webhook's secret is unchanged."),
    ),
    extensions(("x-problems" = json!([Kind::WebhookTarget, Kind::UnknownWebhook]))),
)]
pub(crate) async fn put(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<IdText>,
    Json(body): Json<WebhookBody>,
) -> Result<Response, Problem> {
    let url =
        api.read_stored().webhooks.check_target(&body.url).await.map_err(|e| Problem::new(Kind::WebhookTarget, e))?;
    let webhook = build_webhook(&body, id.as_str(), &url).map_err(|why| Problem::new(Kind::Invalid, why))?;
    let generated = webhook.secret.clone();
    let asked = AuditContext { change: describe_change(&body, &url), ..requester.context_from_headers()? };
    let change = match body.headers {
        Some(headers) => WebhookChange::PutWithHeaders { webhook, rotate_secret: body.rotate_secret, headers },
        None => WebhookChange::Put { webhook, rotate_secret: body.rotate_secret },
    };
    api.write(asked, Command::ChangeWebhook(change)).await?;
    let answer = read_webhook(&api, &id, Some(&generated))?;
    Ok(respond_with_secret(answer.body.secret.is_some(), answer))
}

/// `DELETE /v1/webhooks/{id}`: removes a webhook and its deliveries.
#[utoipa::path(
    delete,
    path = "/v1/webhooks/{id}",
    operation_id = "remove_webhook",
    tag = "webhooks",
    params(("id" = IdText, Path, description = "Webhook ID.")),
    responses((status = 200, body = WebhookView)),
    extensions(("x-problems" = json!([Kind::UnknownWebhook]))),
)]
pub(crate) async fn remove(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<IdText>,
) -> Result<Answer<WebhookView>, Problem> {
    let known = read_webhook(&api, &id, None);
    let change = WebhookChange::Remove { id: id.to_string() };
    api.write(requester.context_from_headers()?, Command::ChangeWebhook(change)).await?;
    known
}

/// `GET /v1/webhooks/{id}/deliveries`: returns the delivery log.
#[utoipa::path(
    get,
    path = "/v1/webhooks/{id}/deliveries",
    operation_id = "list_webhook_deliveries",
    tag = "webhooks",
    params(("id" = IdText, Path, description = "Webhook ID."), DeliveryQuery),
    responses((status = 200, body = WebhookDeliveries)),
    extensions(("x-problems" = json!([Kind::UnknownWebhook, Kind::NoQuorum, Kind::Stopping]))),
)]
pub(crate) async fn list_deliveries(
    State(api): State<Api>,
    Id(id): Id<IdText>,
    Query(query): Query<DeliveryQuery>,
) -> Result<Answer<WebhookDeliveries>, Problem> {
    let limit = query.check_limit()?;
    let read = api.read(Consistency::Linearizable, |kitchen, now| {
        kitchen.webhooks().find(id.as_str())?;
        let newest = |state| {
            kitchen.webhooks().list_deliveries(id.as_str(), state).rev().filter(|d| query.selects(d)).take(limit)
        };
        let mut found: Vec<_> = DeliveryState::ALL.into_iter().flat_map(newest).collect();
        found.sort_by_key(|delivery| Reverse(delivery.number));
        let items = found.into_iter().take(limit).map(|d| describe_delivery(&render_delivery(d), now)).collect();
        Ok(WebhookDeliveries { items })
    });
    read.await?.transpose()
}

/// `POST /v1/webhooks/{id}/redelivery`: resends webhook messages.
#[utoipa::path(
    post,
    path = "/v1/webhooks/{id}/redelivery",
    operation_id = "redeliver_webhook",
    tag = "webhooks",
    params(("id" = IdText, Path, description = "Webhook ID.")),
    request_body(content = Option<RedeliveryBody>),
    responses((status = 200, body = WebhookView)),
    extensions(("x-problems" = json!([Kind::UnknownWebhook, Kind::UnknownDelivery]))),
)]
pub(crate) async fn redeliver(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<IdText>,
    MaybeJson(body): MaybeJson<RedeliveryBody>,
) -> Result<Answer<WebhookView>, Problem> {
    let change = WebhookChange::Redeliver { id: id.to_string(), number: body.number };
    api.write(requester.context_from_headers()?, Command::ChangeWebhook(change)).await?;
    read_webhook(&api, &id, None)
}

fn read_webhook(api: &Api, id: &IdText, generated: Option<&Secret>) -> Result<Answer<WebhookView>, Problem> {
    let row = api.read_now(|kitchen, _| Ok(kitchen.webhooks().find(id.as_str())?.clone())).transpose()?;
    Ok(row.map(|row| build_webhook_view(&row.webhook, row.counts, generated, &row.endpoint, api.node().now())))
}
