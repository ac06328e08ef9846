//! `brigade ctl webhooks`: manages the webhooks of a kitchen or of the main backend. Both have the same routes.

use std::io;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use reqwest::{Method, Url};
use serde_json::{Value, json};

use brigade_api::webhook::{
    RedeliveryBody, WebhookBody, WebhookDeliveries, WebhookDelivery, WebhookView, Webhooks as WebhookList,
};
use brigade_kitchen::webhooks::Headers;
use brigade_web::webhook::alerts::{ALERTS, HEARTBEAT};
use brigade_web::webhook::{SERVICE_PREFIX, SERVICES};

use crate::confirm::Confirm;
use crate::orders::escape;
use crate::output::table::table;
use crate::{Failure, Out, Session, span, text};

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Webhooks {
    /// List webhooks with their numbers of pending and failed messages.
    #[default]
    List,
    /// Add or change a webhook; requires a root token.
    Put {
        /// Webhook ID of your choice.
        id: String,
        /// URL that receives the messages.
        url: String,
        /// Only send messages about orders placed with the named token.
        #[arg(long, value_name = "NAME")]
        shop: Option<String>,
        /// Send alerts about the kitchen's health, instead of orders.
        #[arg(long, conflicts_with_all = ["shop", "heartbeat"])]
        alerts: bool,
        /// Write alerts as this chat or push service requires them.
        #[arg(long, value_parser = SERVICES, conflicts_with_all = ["shop", "heartbeat"])]
        service: Option<String>,
        /// Send a message every minute, instead of orders.
        #[arg(long, conflicts_with = "shop")]
        heartbeat: bool,
        /// Replace the secret, and print the new one.
        #[arg(long)]
        rotate_secret: bool,
        /// File with one `Name: value` line per header that the receiver requires.
        #[arg(long, value_name = "FILE")]
        headers_file: Option<PathBuf>,
    },
    /// Remove a webhook, including its pending messages.
    Remove {
        /// Webhook ID.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Send a test alert from every node to every receiver.
    Test,
    /// Show the delivery log, newest first.
    Deliveries(Deliveries),
    /// Resend messages.
    Redeliver {
        /// Webhook ID.
        id: String,
        /// Delivery number. [default: all pending and failed deliveries]
        number: Option<u64>,
    },
}

#[derive(Clone, Debug, Args)]
pub struct Deliveries {
    /// Webhook ID.
    id: String,
    /// Show only deliveries in this state.
    #[arg(long, value_parser = ["pending", "delivered", "failed"])]
    state: Option<String>,
    /// Show only deliveries for this order.
    #[arg(long, value_name = "ID")]
    order: Option<String>,
    /// Show only deliveries with a number lower than this.
    #[arg(long, value_name = "NUMBER")]
    before: Option<u64>,
}

pub async fn run(session: &Session, action: Webhooks, out: Out<'_>) -> Result<(), Failure> {
    let (client, path) = (&session.client, |id: &str| format!("/v1/webhooks/{}", escape(id)));
    match action {
        Webhooks::List => {
            session.print(out, &client.get("/v1/webhooks").await?, |all: &WebhookList| format_webhooks(&all.items))
        }
        Webhooks::Put { id, url, shop, alerts, service, heartbeat, rotate_secret, headers_file } => {
            let alerts = alerts || service.is_some();
            let shop = shop.or(alerts.then_some(ALERTS).or(heartbeat.then_some(HEARTBEAT)).map(str::to_owned));
            let old = find_alert_webhook(session, &id).await?;
            let shop = shop.or(old.as_ref().and_then(|old| old.shop.clone()));
            let url = name_service(url, service, old.as_ref().filter(|old| old.shop == shop));
            let headers =
                headers_file.map(|path| read_headers(&path).map_err(|why| Failure::File { path, why })).transpose()?;
            let body = json!(WebhookBody { url, shop, rotate_secret, headers });
            session.print(out, &client.send(Method::PUT, &path(&id), body).await?, format_stored)
        }
        Webhooks::Remove { id, confirm } => {
            confirm.ask(&format!("remove webhook {id} and its pending messages"))?;
            let answer = client.send(Method::DELETE, &path(&id), json!({})).await?;
            session.print(out, &answer, |_: &Value| format!("Removed webhook {id}\n"))
        }
        Webhooks::Test => {
            let say = |webhook: &WebhookView| format!("Webhook {} has taken a test message\n", webhook.id);
            let answer = client.send(Method::POST, "/v1/alerts/test", json!({})).await?;
            session.print(out, &answer, |tested: &WebhookList| tested.items.iter().map(say).collect())
        }
        Webhooks::Deliveries(Deliveries { id, state, order, before }) => {
            let filters = [("state", state), ("order", order), ("before", before.map(|n| n.to_string()))];
            let query: Vec<_> =
                filters.into_iter().filter_map(|(name, v)| Some(format!("{name}={}", escape(&v?)))).collect();
            let answer = client.get(&format!("{}/deliveries?{}", path(&id), query.join("&"))).await?;
            session.print(out, &answer, format_deliveries)
        }
        Webhooks::Redeliver { id, number } => {
            let answer = client
                .send(Method::POST, &format!("{}/redelivery", path(&id)), json!(RedeliveryBody { number }))
                .await?;
            session.print(out, &answer, |_: &Value| format!("Queued. See `brigade ctl webhooks deliveries {id}`\n"))
        }
    }
}

/// Returns an existing webhook for alerts or heartbeats. A corrected URL must not turn it into one for orders.
async fn find_alert_webhook(session: &Session, id: &str) -> Result<Option<WebhookView>, Failure> {
    let all: WebhookList = crate::parse(&session.client.get("/v1/webhooks").await?)?;
    let is_for_alerts = |webhook: &WebhookView| matches!(webhook.shop.as_deref(), Some(ALERTS | HEARTBEAT));
    Ok(all.items.into_iter().find(|webhook| webhook.id == id).filter(is_for_alerts))
}

/// Puts the service into the URL. A corrected URL on the same host keeps its service, because Teams accepts a wrong body silently.
fn name_service(url: String, service: Option<String>, old: Option<&WebhookView>) -> String {
    let Ok(mut new) = Url::parse(&url) else { return url };
    let old = old
        .and_then(|old| Url::parse(&old.url).ok())
        .filter(|old| old.host() == new.host() && new.fragment().is_none());
    let kept = old.as_ref().and_then(|old| old.fragment()?.strip_prefix(SERVICE_PREFIX));
    let Some(service) = service.as_deref().or(kept) else { return url };
    new.set_fragment(Some(&format!("{SERVICE_PREFIX}{service}")));
    new.into()
}

/// The headers come from a file, because other users can see a command's arguments.
fn read_headers(path: &Path) -> io::Result<Headers> {
    let mut headers = Headers::default();
    for (line, number) in
        brigade_host::input::read_text(path)?.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty())
    {
        let refuse = |why| io::Error::new(io::ErrorKind::InvalidData, format!("line {number} {why}"));
        let (name, value) = line.split_once(':').ok_or_else(|| refuse("must have the form `Name: value`"))?;
        if headers.0.insert(name.trim().to_lowercase(), value.trim().to_owned()).is_some() {
            return Err(refuse("repeats a header"));
        }
    }
    Ok(headers)
}

fn format_webhooks(webhooks: &[WebhookView]) -> String {
    let row = |w: &WebhookView| {
        [
            text(&w.id),
            text(&w.url),
            text(&w.shop),
            text(w.pending),
            text(w.delivered),
            text(w.failed),
            match w.paused_for_ms {
                _ if w.disabled => "disabled".to_owned(),
                Some(ms) => format!("paused for {}", crate::span(ms)),
                None => "enabled".to_owned(),
            },
        ]
    };
    table(["WEBHOOK", "URL", "SHOP", "PENDING", "DELIVERED", "FAILED", "STATE"], webhooks.iter().map(row))
}

fn format_stored(webhook: &WebhookView) -> String {
    let table = format_webhooks(std::slice::from_ref(webhook));
    match &webhook.secret {
        Some(secret) => format!("{table}secret  {secret}\nStore it now: it can't be shown again.\n"),
        None => format!("{table}The secret is unchanged. If it is lost, use --rotate-secret.\n"),
    }
}

fn format_deliveries(log: &WebhookDeliveries) -> String {
    let row = |d: &WebhookDelivery| {
        // An alert has a topic in place of an order.
        let order = text(Some(&d.message.data.id).filter(|id| !id.starts_with('#')));
        let status = text(&d.message.data.status);
        [text(d.number), order, status, text(&d.state), text(d.attempts), span(d.due_in_ms), text(&d.result)]
    };
    table(["NUMBER", "ORDER", "STATUS", "STATE", "ATTEMPTS", "DUE IN", "LAST RESULT"], log.items.iter().map(row))
}
