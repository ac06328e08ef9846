//! Endpoints for webhooks and their delivery logs. The routes and fields are the same as in the kitchen's API.

use axum::extract::State;
use axum::response::Response;
use axum::{Extension, Json as JsonBody};

use brigade_api::webhook::{RedeliveryBody, WebhookBody, WebhookDeliveries, WebhookView, Webhooks};
use brigade_host::clock::wall_ms;
use brigade_protocol::Id as IdText;
use brigade_types::webhook::{Secret, Webhook};
use brigade_web::access::token::respond_with_secret;
use brigade_web::webhook::alerts::{Alert, HEARTBEAT, describe_failures, list_failures};
use brigade_web::webhook::api::{DeliveryQuery, build_webhook, build_webhook_view, describe_change, describe_delivery};

use crate::store::{self, AuditEntry};
use crate::{Backend, check_new_id};

use crate::api::extract::{Id, Json, MaybeJson, Operator, Query};
use crate::api::problems::{Kind, Problem};

/// `GET /v1/webhooks`: lists the webhooks, without their secrets.
#[utoipa::path(
    get,
    path = "/v1/webhooks",
    operation_id = "list_webhooks",
    tag = "webhooks",
    responses((status = 200, body = Webhooks)),
)]
pub(crate) async fn list(State(backend): State<Backend>, Operator(_): Operator) -> Result<JsonBody<Webhooks>, Problem> {
    let mut items = Vec::new();
    for webhook in backend.store().list_webhooks().await? {
        items.push(describe_webhook(&backend, &webhook, None).await?);
    }
    Ok(JsonBody(Webhooks { items }))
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
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<IdText>,
    Json(body): Json<WebhookBody>,
) -> Result<Response, Problem> {
    if !operator.is_root() {
        return Err(Problem::new(
            Kind::Forbidden,
            "this request needs the root token, which is operator_token in the backend's configuration",
        ));
    }
    check_new_id(&id)?;
    if body.shop.as_deref() == Some(HEARTBEAT) {
        return Err(Problem::new(
            Kind::WebhookTarget,
            "only a kitchen sends heartbeats: let a monitor call /readyz instead",
        ));
    }
    let url =
        backend.options().webhooks.check_target(&body.url).await.map_err(|e| Problem::new(Kind::WebhookTarget, e))?;
    let webhook = build_webhook(&body, id.as_str(), &url).map_err(|why| Problem::new(Kind::Invalid, why))?;
    let (generated, entry) = (webhook.secret.clone(), entry.with_detail(describe_change(&body, &url)));
    backend
        .store()
        .write(move |c| Box::pin(store::put_webhook(c, webhook, body.rotate_secret, body.headers, entry)))
        .await?;
    let view = read_webhook(&backend, &id, Some(&generated)).await?;
    Ok(respond_with_secret(view.secret.is_some(), view))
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
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<IdText>,
) -> Result<JsonBody<WebhookView>, Problem> {
    let view = read_webhook(&backend, &id, None).await?;
    backend.store().write(move |c| Box::pin(store::remove_webhook(c, id.to_string(), entry))).await?;
    Ok(view)
}

/// `POST /v1/alerts/test`: sends a test message to each webhook for alerts, and returns these webhooks.
///
/// The request fails if there is no such webhook, or if a receiver does not take the message.
#[utoipa::path(
    post,
    path = "/v1/alerts/test",
    operation_id = "test_alerts",
    tag = "webhooks",
    responses((status = 200, body = Webhooks)),
    extensions(("x-problems" = json!([Kind::UnknownWebhook, Kind::WebhookTarget]))),
)]
pub(crate) async fn test_alerts(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<Webhooks>, Problem> {
    let receivers = crate::health::alerts::list_receivers(backend.store()).await?;
    if receivers.is_empty() {
        let detail = "no webhook receives alerts: add one with `brigade ctl webhooks put ID URL --alerts`";
        return Err(Problem::new(Kind::UnknownWebhook, detail));
    }
    let attempts = Alert::test("head office").try_once(&backend.webhook_sender, receivers.clone()).await;
    let failed = list_failures(&attempts);
    for attempt in attempts {
        backend.store().write(move |c| Box::pin(store::record_alert(c, attempt, false))).await?;
    }
    describe_failures(&failed).map_or(Ok(()), |why| Err(Problem::new(Kind::WebhookTarget, why)))?;
    let items =
        receivers.iter().map(|(webhook, endpoint)| build_webhook_view(webhook, [0; 3], None, endpoint, wall_ms()));
    Ok(JsonBody(Webhooks { items: items.collect() }))
}

/// `GET /v1/webhooks/{id}/deliveries`: returns the delivery log.
#[utoipa::path(
    get,
    path = "/v1/webhooks/{id}/deliveries",
    operation_id = "list_webhook_deliveries",
    tag = "webhooks",
    params(("id" = IdText, Path, description = "Webhook ID."), DeliveryQuery),
    responses((status = 200, body = WebhookDeliveries)),
    extensions(("x-problems" = json!([Kind::UnknownWebhook]))),
)]
pub(crate) async fn list_deliveries(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<IdText>,
    Query(query): Query<DeliveryQuery>,
) -> Result<JsonBody<WebhookDeliveries>, Problem> {
    let limit = query.check_limit()?;
    let webhook = find_webhook(&backend, &id).await?;
    let found = backend.store().list_deliveries(&webhook.id, &query, limit).await?;
    Ok(JsonBody(WebhookDeliveries { items: found.iter().map(|d| describe_delivery(d, wall_ms())).collect() }))
}

/// `POST /v1/webhooks/{id}/redelivery`: resends messages.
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
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<IdText>,
    MaybeJson(body): MaybeJson<RedeliveryBody>,
) -> Result<JsonBody<WebhookView>, Problem> {
    let webhook = find_webhook(&backend, &id).await?;
    if !backend.store().write(move |c| Box::pin(store::redeliver(c, webhook.id, body.number, entry))).await? {
        return Err(Problem::new(Kind::UnknownDelivery, "this webhook has no such delivery: see its delivery log"));
    }
    read_webhook(&backend, &id, None).await
}

async fn find_webhook(backend: &Backend, id: &IdText) -> Result<Webhook, Problem> {
    let unknown = || Problem::new(Kind::UnknownWebhook, format!("there is no webhook {id}: see /v1/webhooks"));
    backend.store().find_webhook(id.as_str()).await?.ok_or_else(unknown)
}

async fn read_webhook(
    backend: &Backend,
    id: &IdText,
    generated: Option<&Secret>,
) -> Result<JsonBody<WebhookView>, Problem> {
    let webhook = find_webhook(backend, id).await?;
    describe_webhook(backend, &webhook, generated).await.map(JsonBody)
}

async fn describe_webhook(
    backend: &Backend,
    webhook: &Webhook,
    generated: Option<&Secret>,
) -> Result<WebhookView, Problem> {
    let endpoint = backend.store().read_endpoint(webhook).await?.unwrap_or_default();
    Ok(build_webhook_view(
        webhook,
        backend.store().count_deliveries(&webhook.id).await?,
        generated,
        &endpoint,
        wall_ms(),
    ))
}
