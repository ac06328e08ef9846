//! Sends a single message. The sender does not follow redirects or use a proxy, because either would bypass the address check. It reads
//! a response's body only to learn whether, and why, an alert was refused.

use std::error::Error;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use reqwest::header::HeaderValue;
use reqwest::{Client, Response, StatusCode, redirect};

use brigade_host::clock::wall_ms;
use brigade_net::tls::{self, Dialer};
use brigade_types::text::escape_controls;
use brigade_types::webhook::{Endpoint, Retry, SendResult};

use super::alerts::is_urgent;
use super::headers::{convert_headers, read_retry_after};
use super::message::{format_body, identify_message, sign_message};
use super::services::Service;
use super::{Job, Options};

/// Timeout for one attempt, including the time to connect.
const TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum length of the result text. The limit is needed because results are stored, and an error message can include text from the
/// receiver's certificate.
const RESULT_CHARS_MAX: usize = 200;
/// Healthchecks answers with status 200 and this body if a check does not exist.
const UNKNOWN_CHECK: &str = "OK (not found)";
/// The longest wait for the body of a response, whose status has arrived already.
const BODY_TIMEOUT: Duration = Duration::from_secs(2);
const JITTER_PCT_MAX: u8 = 20;

pub struct Sender {
    route: Mutex<Arc<Route>>,
}

/// The options of a sender, and the client that follows them.
struct Route {
    options: Options,
    dialer: Option<Dialer>,
    /// Built on first use, so that a site without webhooks does not load the system's trust store.
    client: OnceLock<Client>,
}

impl Route {
    fn new(options: Options) -> Result<Arc<Self>, tls::Error> {
        let dialer = options.ca.as_deref().map(Dialer::trusting).transpose()?;
        Ok(Arc::new(Self { options, dialer, client: OnceLock::new() }))
    }

    fn build_client(&self) -> Client {
        let builder = self.dialer.clone().unwrap_or_else(Dialer::public).http().user_agent("brigade");
        let builder = builder.no_proxy().redirect(redirect::Policy::none()).dns_resolver(self.options.clone());
        builder.connect_timeout(TIMEOUT).timeout(TIMEOUT).build().expect("a client with fixed options can be built")
    }
}

impl Sender {
    /// Fails if the file in `options.ca` is unusable.
    pub fn new(options: Options) -> Result<Self, tls::Error> {
        Ok(Self { route: Mutex::new(Route::new(options)?) })
    }

    /// Replaces the options for later messages. Fails like `new`, and then changes nothing.
    pub fn set_options(&self, options: Options) -> Result<(), tls::Error> {
        let route = Route::new(options)?;
        *self.route.lock() = route;
        Ok(())
    }

    /// Sends a message as its receiver requires. Also returns when to try again, should the attempt have failed.
    pub async fn send_to_endpoint(&self, job: &Job, endpoint: &Endpoint) -> (SendResult, Retry) {
        let response = self.post_message(job, endpoint).await;
        let retry = Retry {
            jitter_pct: rand::random_range(0..=JITTER_PCT_MAX),
            after_ms: response
                .as_ref()
                .ok()
                .and_then(|response| read_retry_after(response.headers(), wall_ms()))
                .unwrap_or(0),
            is_gone: response.as_ref().is_ok_and(|response| response.status() == StatusCode::GONE),
        };
        let (is_delivered, text) = match response.map(|response| (response.status(), response)) {
            Ok((status, _)) if status.is_redirection() => (false, format!("{status}: register the final URL instead")),
            Ok((status, response)) if !status.is_server_error() && job.delivery.notice.is_alert() => {
                judge_body(response).await
            }
            Ok((status, _)) => (status.is_success(), status.to_string()),
            Err(error) => (false, describe_cause(&*error)),
        };
        (SendResult { wall: wall_ms(), is_delivered, text }, retry)
    }

    async fn post_message(
        &self,
        Job { webhook, delivery }: &Job,
        endpoint: &Endpoint,
    ) -> Result<Response, Box<dyn Error + Send + Sync>> {
        let id = &identify_message(delivery);
        // Check the URL again, because the address check in the client's DNS resolver does not run for literal IP addresses. The
        // configuration may also have changed since the webhook was registered.
        let route = self.route.lock().clone();
        let mut url = route.options.parse_target(&webhook.url)?;
        let service = Service::find(&url).ok().flatten().filter(|_| delivery.notice.is_alert());
        service.inspect(|service| service.complete_url(&mut url));
        let body = format_body(delivery, service)?;
        let timestamp_s = wall_ms() / 1_000;
        let old = endpoint.old_secret.iter().filter(|(_, until)| wall_ms() < *until).map(|(secret, _)| secret);
        let secrets = [&webhook.secret].into_iter().chain(old);
        let signatures: Vec<_> = secrets.map(|secret| sign_message(secret, id, timestamp_s, &body)).collect();
        let mut headers = convert_headers(&endpoint.headers)?;
        let has_priority = url.query_pairs().any(|(name, _)| ["priority", "prio", "p"].contains(&&*name));
        if is_urgent(&delivery.notice) && !has_priority && !headers.contains_key("priority") {
            // At its default priority, ntfy vibrates once. Other receivers ignore this header.
            headers.entry("x-priority").or_insert(HeaderValue::from_static("urgent"));
        }
        let request = route
            .client
            .get_or_init(|| route.build_client())
            .post(url)
            .headers(headers)
            .header("content-type", service.map_or("application/json", Service::name_content_type))
            .header("webhook-signature", signatures.join(" "))
            .header("webhook-id", id)
            .header("webhook-timestamp", timestamp_s);
        Ok(request.body(body).send().await.map_err(reqwest::Error::without_url)?)
    }
}

/// Returns whether an alert was taken, and the status. A refusal also has the start of the body, in which a service says what is wrong.
async fn judge_body(mut response: Response) -> (bool, String) {
    let start = tokio::time::timeout(BODY_TIMEOUT, response.chunk()).await.unwrap_or(Ok(None));
    let words = escape_controls(String::from_utf8_lossy(&start.ok().flatten().unwrap_or_default()).trim());
    if response.status().is_success() && words != UNKNOWN_CHECK {
        return (true, response.status().to_string());
    }
    let separator = if words.is_empty() { "" } else { ": " };
    (false, format!("{}{separator}{words:.RESULT_CHARS_MAX$}", response.status()))
}

/// Returns the innermost cause, such as "Connection refused".
fn describe_cause(error: &dyn Error) -> String {
    error
        .source()
        .map_or_else(|| escape_controls(&error.to_string()).chars().take(RESULT_CHARS_MAX).collect(), describe_cause)
}
