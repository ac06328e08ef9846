//! Handlers that test the receivers of alerts, and say how they have answered. `alerting` sends the alerts.

use axum::extract::State;

use brigade_api::kitchen::upkeep::{ReceiverView, ReceiversView};
use brigade_api::webhook::Webhooks;
use brigade_kitchen::webhooks::WebhookRow;
use brigade_web::webhook::Sender;
use brigade_web::webhook::api::build_webhook_view;

use crate::http::answer::{Answer, LEADER_WAIT};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::upkeep::alerts::{list_rows, test_here};

/// `POST /v1/alerts/test`: sends a test message to each webhook for alerts or heartbeats, and returns these webhooks.
///
/// Every node that may lead sends one. The request fails if there is no such webhook, if a receiver does not take a message, or if a node
/// does not respond.
#[utoipa::path(
    post,
    path = "/v1/alerts/test",
    operation_id = "test_alerts",
    tag = "webhooks",
    responses((status = 200, body = Webhooks)),
    extensions(("x-problems" = json!([Kind::UnknownWebhook, Kind::WebhookTarget]))),
)]
pub(crate) async fn test(State(api): State<Api>) -> Result<Answer<Webhooks>, Problem> {
    if list_rows(api.node()).is_empty() {
        // This node may not have applied the first webhook yet.
        let _ = tokio::time::timeout(LEADER_WAIT, api.node().read_barrier()).await;
    }
    if list_rows(api.node()).is_empty() {
        let detail = "no webhook receives alerts: add one with `brigade ctl webhooks put ID URL --alerts`";
        return Err(Problem::new(Kind::UnknownWebhook, detail));
    }
    let failures = match &api.0.upkeep {
        Some(upkeep) => upkeep.test_alerts().await,
        None => {
            let sender = Sender::new(api.read_stored().webhooks.clone()).map_err(Problem::storage)?;
            test_here(api.node(), &sender).await.err().into_iter().collect()
        }
    };
    if !failures.is_empty() {
        return Err(Problem::new(Kind::WebhookTarget, failures.join("; ")));
    }
    let describe =
        |row: &WebhookRow| build_webhook_view(&row.webhook, row.counts, None, &row.endpoint, api.node().now());
    let items = list_rows(api.node()).iter().map(describe).collect();
    Ok(api.read_now(|_, _| Webhooks { items }))
}

/// `GET /v1/alerts/receivers`: says how each receiver of alerts or heartbeats has answered, and whether this node may call it.
#[utoipa::path(
    get,
    path = "/v1/alerts/receivers",
    operation_id = "list_alert_receivers",
    tag = "webhooks",
    responses((status = 200, body = ReceiversView)),
)]
pub(crate) async fn list_receivers(State(api): State<Api>) -> Answer<ReceiversView> {
    let describe = async |row: WebhookRow| {
        let mut view = ReceiverView::default();
        view.refusal = api.read_stored().webhooks.check_target(&row.webhook.url).await.err().map(|why| why.to_string());
        view.id = row.webhook.id;
        view.confirmed = row.alerts.is_confirmed;
        view.failure = (row.alerts.failures > 0).then_some(row.alerts.failure);
        view
    };
    let mut view = ReceiversView::default();
    view.items = futures::future::join_all(list_rows(api.node()).into_iter().map(describe)).await;
    api.read_now(|_, _| view)
}
