//! `brigade health URL`: a health check for container images that do not include curl. It needs no credentials, and prints nothing on
//! success.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};

use tokio::time::timeout;

use brigade_ctl::{hint_for_connection, with_scheme};
use brigade_mqtt::{Client, Error, Event, Options};
use brigade_net::tls::Dialer;

/// Maximum number of characters printed from an error response.
const ERROR_CHARS_MAX: usize = 500;

#[derive(clap::Args)]
pub struct Args {
    /// URL to check: [http(s)://]host:port of a controller or backend, or mqtt(s)://host:port of a broker
    url: String,
    /// CA certificate (PEM) to trust for https and mqtts [default: system trust store]
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// Check liveness instead of readiness
    #[arg(long)]
    live: bool,
    /// Timeout in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 5)]
    limit: u64,
}

/// Checks the URL once. If the server is not healthy, the error contains its response.
pub async fn run(args: Args) -> Result<()> {
    if args.url.starts_with("mqtt") && args.url.contains("://") {
        return broker(&args).await;
    }
    let path = if args.live { "livez" } else { "readyz" };
    let url = format!("{}/{path}", with_scheme(&args.url));
    let dialer = Dialer::for_urls([url.as_str()], args.ca.as_deref())?;
    let client = dialer.http().timeout(Duration::from_secs(args.limit)).build()?;
    let answer = client.get(&url).send().await.map_err(|error| add_hint(&url, error))?;
    let status = answer.status();
    if status.is_success() {
        return Ok(());
    }
    let text: String = answer.text().await.unwrap_or_default().chars().take(ERROR_CHARS_MAX).collect();
    bail!("{url}: {status}: {}", text.trim())
}

fn add_hint(url: &str, error: reqwest::Error) -> anyhow::Error {
    let cause = anyhow!(error).root_cause().to_string();
    anyhow!(
        "{url}: {cause}; {}",
        hint_for_connection(&cause).unwrap_or("check the address, and that the server is running")
    )
}

/// Checks a broker's health. A rejected login is treated as success, because it proves that the broker speaks TLS and MQTT.
async fn broker(args: &Args) -> Result<()> {
    let dialer = Dialer::for_urls([args.url.as_str()], args.ca.as_deref())?;
    let client_id = format!("health-{}", std::process::id());
    let mut client = Client::connect(Options { dialer, ..Options::new(&args.url, client_id) })?;
    let answer = timeout(Duration::from_secs(args.limit), client.events.next()).await;
    match answer.with_context(|| format!("{}: no response", args.url))? {
        Some(Event::Connected { .. } | Event::Ended(Error::Refused { .. })) => Ok(()),
        Some(Event::Ended(why)) => bail!("{}: {why}", args.url),
        other => bail!("{}: {other:?}", args.url),
    }
}
