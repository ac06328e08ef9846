//! Measures this machine's raw performance: disk, loopback, broker and process startup. These are the baselines for the other results.

use std::io::Write;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use axum::Router;
use axum::http::StatusCode;
use axum::routing::any;
use serde::Serialize;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;
use tokio::time::timeout;

use super::Distribution;
use super::broker::Broker;
use super::http1::Connection;
use brigade_mqtt::{Client, Event, Options, Publication, Qos};

/// Number of samples for each baseline measurement.
const SAMPLES: usize = 1_000;
/// Number of samples for process startup time.
const STARTS: usize = 20;
/// Payload for the disk writes and network messages. It is about as large as the log entry for an order.
const BYTES: [u8; 256] = [b'7'; 256];
/// Timeout for one message. The benchmark fails if the timeout is exceeded.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Baseline measurements for this machine.
#[derive(Debug, Serialize)]
pub(super) struct Figures {
    /// Time to append and sync 256 bytes (fdatasync) in the temporary directory, where all benchmarked systems store their data.
    pub(super) fdatasync_ms: Distribution,
    /// Time for a round trip of 256 bytes over one TCP connection on loopback.
    pub(super) tcp_ms: Distribution,
    /// Round-trip time of an HTTP request to a no-op server over a persistent connection.
    pub(super) http_ms: Distribution,
    /// Name of the broker program.
    pub(super) broker: &'static str,
    /// Time taken to deliver a message from one client to another. Both clients use QoS 1, the level used for instructions.
    pub(super) mqtt_ms: Distribution,
    /// Time to run `brigade --version`.
    pub(super) process_ms: Distribution,
}

impl Figures {
    /// Merges two sets of baselines, keeping the faster result for each measurement. The slower result is assumed to have been skewed by
    /// background load.
    pub(super) fn merge_fastest(self, other: Self) -> Self {
        let faster = |a: Distribution, b: Distribution| if b.p50 < a.p50 { b } else { a };
        Self {
            fdatasync_ms: faster(self.fdatasync_ms, other.fdatasync_ms),
            tcp_ms: faster(self.tcp_ms, other.tcp_ms),
            http_ms: faster(self.http_ms, other.http_ms),
            broker: self.broker,
            mqtt_ms: faster(self.mqtt_ms, other.mqtt_ms),
            process_ms: faster(self.process_ms, other.process_ms),
        }
    }
}

/// Measures all baselines.
pub(super) async fn measure() -> Result<Figures> {
    let dir = tempfile::tempdir()?;
    Ok(Figures {
        fdatasync_ms: fdatasync_ms(dir.path())?,
        tcp_ms: tcp_ms().await?,
        http_ms: http_ms().await?,
        broker: Broker::program_name(),
        mqtt_ms: mqtt_ms(dir.path()).await?,
        process_ms: process_ms().await?,
    })
}

fn ms(began: Instant) -> f64 {
    began.elapsed().as_secs_f64() * 1_000.0
}

fn fdatasync_ms(dir: &Path) -> Result<Distribution> {
    let mut file = tempfile::tempfile_in(dir)?;
    let mut values = Vec::with_capacity(SAMPLES);
    for _ in 0..SAMPLES {
        let began = Instant::now();
        file.write_all(&BYTES)?;
        file.sync_data()?;
        values.push(ms(began));
    }
    Ok(Distribution::of(values))
}

async fn tcp_ms() -> Result<Distribution> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut client = TcpStream::connect(listener.local_addr()?).await?;
    let (mut server, _) = listener.accept().await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let echo = tokio::spawn(async move {
        let mut bytes = BYTES;
        while server.read_exact(&mut bytes).await.is_ok() && server.write_all(&bytes).await.is_ok() {}
    });
    let (mut values, mut bytes) = (Vec::with_capacity(SAMPLES), BYTES);
    for _ in 0..SAMPLES {
        let began = Instant::now();
        client.write_all(&BYTES).await?;
        client.read_exact(&mut bytes).await?;
        values.push(ms(began));
    }
    drop(client);
    echo.await?;
    Ok(Distribution::of(values))
}

async fn http_ms() -> Result<Distribution> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let router = Router::new().fallback(any(|| std::future::ready(StatusCode::NO_CONTENT)));
    let server = tokio::spawn(axum::serve(listener, router).into_future());
    let mut connection = Connection::open(address).await?;
    let mut values = Vec::with_capacity(SAMPLES);
    for _ in 0..SAMPLES {
        let began = Instant::now();
        let response = connection.send("PUT", "/", "").await?;
        values.push(ms(began));
        if !response.is_success() {
            bail!("the test server responded with {}", response.status);
        }
    }
    server.abort();
    Ok(Distribution::of(values))
}

async fn mqtt_ms(dir: &Path) -> Result<Distribution> {
    let broker = Broker::start(dir).await?;
    let mut options = Options::new(broker.url(), "bench-hears");
    options.subscriptions = vec![("bench".to_owned(), Qos::AtLeastOnce)];
    let mut receiver = Client::connect(options)?;
    let mut sender = Client::connect(Options::new(broker.url(), "bench-says"))?;
    wait_for_event(&mut sender, |event| matches!(event, Event::Connected { .. })).await?;
    wait_for_event(&mut receiver, |event| matches!(event, Event::Subscribed)).await?;
    let mut values = Vec::with_capacity(SAMPLES);
    for _ in 0..SAMPLES {
        let began = Instant::now();
        sender.publisher.publish(Publication::new("bench", BYTES.to_vec(), Qos::AtLeastOnce))?;
        wait_for_event(&mut receiver, |event| matches!(event, Event::Message(_))).await?;
        values.push(ms(began));
    }
    Ok(Distribution::of(values))
}

/// Waits for an event that satisfies `is_it`.
async fn wait_for_event(client: &mut Client, is_it: impl Fn(&Event) -> bool) -> Result<()> {
    loop {
        let next = timeout(TIMEOUT, client.events.next()).await.context("the broker did not respond")?;
        match next.context("the connection to the broker ended")? {
            event if is_it(&event) => return Ok(()),
            Event::Ended(error) => return Err(error.into()),
            Event::Connected { .. } | Event::Subscribed | Event::Message(_) => {}
        }
    }
}

async fn process_ms() -> Result<Distribution> {
    let program = crate::program()?;
    let mut values = Vec::with_capacity(STARTS);
    for _ in 0..STARTS {
        let began = Instant::now();
        let mut command = Command::new(&program);
        command.arg("--version").stdin(Stdio::null()).stdout(Stdio::null()).kill_on_drop(true);
        command.status().await?;
        values.push(ms(began));
    }
    Ok(Distribution::of(values))
}
