//! The embedded MQTT broker. It supports MQTT 3.1.1 and 5 on one port. With `Access` and a TLS `Identity`, it is suitable for small sites.
//! Without `Access`, it accepts every client, which is safe only for demos and tests on loopback.
//!
//! The broker runs in its own thread and runtime, so that a busy controller does not slow it down. It stops when `stop` is called or when
//! it is dropped. Its data does not need to survive a restart.

mod access;
mod access_control;
mod client_id;
mod front;
mod login;
mod packet;
pub mod password;
mod rules;
#[doc(hidden)]
pub mod testing;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::Duration;

use mqtt5::broker::config::{BrokerConfig, RateLimitConfig, StorageBackend, StorageConfig};
use mqtt5::broker::{BrokerShutdownHandle, MqttBroker};
use tokio::sync::Notify;

use brigade_host::task::{self, Task};
use brigade_net::tls::{Acceptor, Identity};

pub use access::Access;
use access_control::AccessControl;

/// Maximum size of a packet from a client, in bytes.
const PACKET_BYTES_MAX: u32 = 256 << 10;

/// Timeout for broker startup and shutdown.
const START_STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// Options for the embedded broker.
#[derive(Clone, Debug)]
pub struct Options {
    /// Address on which the broker listens. Port 0 lets the system choose a port.
    pub address: SocketAddr,
    /// Directory for sessions and retained messages. If None, they are kept in memory.
    pub storage: Option<PathBuf>,
    /// Users and their permissions. If None, every client has access to all topics.
    pub access: Option<Access>,
    /// TLS certificate, which can be renewed while the broker is running. If None, TLS is off.
    pub identity: Option<Arc<Identity>>,
}

impl Options {
    /// Returns the default options for `address`: no access control, no TLS and in-memory storage.
    pub fn new(address: SocketAddr) -> Self {
        Self { address, storage: None, access: None, identity: None }
    }

    /// Like `new`, but listens on an ephemeral loopback port.
    pub fn loopback() -> Self {
        Self::new(SocketAddr::from(([127, 0, 0, 1], 0)))
    }
}

/// An error from the embedded broker.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The broker could not start.
    #[error("the embedded broker can't start at {address}: {why}")]
    Start { address: SocketAddr, why: String },
}

/// A running broker. Shuts down when dropped.
pub struct Broker {
    address: SocketAddr,
    scheme: &'static str,
    shutdown: Option<BrokerShutdownHandle>,
    stopped: Receiver<()>,
    reload: Arc<Notify>,
}

impl Broker {
    /// Starts a broker and waits until it accepts connections. Blocks for a few milliseconds.
    pub fn start(options: Options) -> Result<Self, Error> {
        let (started_sender, started) = channel();
        let (stopped_sender, stopped) = channel();
        let address = options.address;
        let scheme = if options.identity.is_some() { "mqtts" } else { "mqtt" };
        let failed = move |why: String| Error::Start { address, why };
        let thread = std::thread::Builder::new().name("mqtt-broker".to_owned());
        let reload = Arc::new(Notify::new());
        let reloads = reload.clone();
        let spawned = thread.spawn(move || serve(&options, reloads, &started_sender, stopped_sender));
        spawned.map_err(|error| failed(error.to_string()))?;
        match started.recv_timeout(START_STOP_TIMEOUT) {
            Ok(Ok((address, shutdown))) => Ok(Self { address, scheme, shutdown: Some(shutdown), stopped, reload }),
            Ok(Err(why)) => Err(failed(why)),
            Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {
                Err(failed("its thread did not respond".to_owned()))
            }
        }
    }

    /// Returns the address on which the broker listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the URL for clients: `mqtt://host:port` or `mqtts://host:port`.
    pub fn url(&self) -> String {
        format!("{}://{}", self.scheme, self.address)
    }

    /// Returns a function that makes the broker read its password and ACL files now, instead of within a few seconds.
    pub fn reloader(&self) -> impl Fn() + Send + Sync + use<> {
        let reload = self.reload.clone();
        move || reload.notify_one()
    }

    /// Stops the broker, closes its connections and frees the port. Blocks until this is done, for up to 5 s.
    pub fn stop(mut self) {
        self.shut_down();
    }

    fn shut_down(&mut self) {
        if let Some(shutdown) = self.shutdown.take() {
            shutdown.shutdown();
            let _ = self.stopped.recv_timeout(START_STOP_TIMEOUT);
        }
    }
}

impl std::fmt::Debug for Broker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Broker({})", self.address)
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        self.shut_down();
    }
}

type Started = Result<(SocketAddr, BrokerShutdownHandle), String>;

/// Main function of the broker's thread. `stopped` is dropped last, which signals that the port is free.
fn serve(options: &Options, reload: Arc<Notify>, started: &Sender<Started>, stopped: Sender<()>) {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = match runtime {
        Ok(runtime) => runtime,
        Err(error) => return drop(started.send(Err(error.to_string()))),
    };
    runtime.block_on(async {
        if let Err(why) = run(options, reload, started).await {
            let _ = started.send(Err(why));
        }
    });
    runtime.shutdown_timeout(START_STOP_TIMEOUT);
    drop(stopped);
}

/// Runs the broker until it is shut down. Returns an error if it could not start.
async fn run(options: &Options, reload: Arc<Notify>, started: &Sender<Started>) -> Result<(), String> {
    let broker = MqttBroker::with_config(config(options)).await.map_err(|error| error.to_string())?;
    let mut broker = guarded(broker, options, reload)?;
    let inside = broker.local_addr().unwrap_or(options.address);
    let address = if has_front(options) { spawn_front(options, inside)? } else { inside };
    let shutdown = broker.shutdown_handle();
    let mut ready = broker.ready_receiver();
    let run = broker.run();
    tokio::pin!(run);
    tokio::select! {
        ended = &mut run => return Err(ended.err().map_or("it stopped immediately".to_owned(), |error| error.to_string())),
        _ = ready.wait_for(|is_ready| *is_ready) => {}
    }
    let _ = started.send(Ok((address, shutdown)));
    let run = async {
        tokio::select! {
            ended = run => ended,
            never = task::keep_turning() => never,
        }
    };
    if let Err(error) = Task::essential("broker", run).await {
        task::fail(&format!("the embedded broker has failed: {error}"));
    }
    Ok(())
}

/// Adds authentication and access control to the broker if `options.access` is set.
fn guarded(broker: MqttBroker, options: &Options, reload: Arc<Notify>) -> Result<MqttBroker, String> {
    let Some(access) = &options.access else { return Ok(broker) };
    let access_control = Arc::new(AccessControl::new(access.clone())?);
    Task::essential("broker-access", access_control.clone().follow(broker.router(), reload)).spawn();
    Ok(broker.with_auth_provider(access_control))
}

/// Returns true if the broker runs behind the `front` proxy. The proxy is needed only if TLS or passwords are enabled.
fn has_front(options: &Options) -> bool {
    options.identity.is_some() || options.access.is_some()
}

/// Starts a listener on the configured address. The listener forwards connections to the broker at `inside`.
fn spawn_front(options: &Options, inside: SocketAddr) -> Result<SocketAddr, String> {
    let listener = brigade_net::listener::bind(options.address).map_err(|error| error.to_string())?;
    let address = listener.local_addr().map_err(|error| error.to_string())?;
    let acceptor = options.identity.clone().map(Acceptor::for_mqtt);
    Task::essential("broker-front", front::serve(listener, acceptor, inside)).spawn();
    Ok(address)
}

fn config(options: &Options) -> BrokerConfig {
    let storage = match &options.storage {
        Some(path) => StorageConfig::new().with_backend(StorageBackend::File).with_base_dir(path.clone()),
        None => StorageConfig::new().with_backend(StorageBackend::Memory),
    };
    // If `front` listens on the configured address, the broker listens only on loopback.
    let address = if has_front(options) { SocketAddr::from((Ipv4Addr::LOCALHOST, 0)) } else { options.address };
    let mut config = BrokerConfig::new()
        .with_bind_address(address)
        .with_max_packet_size(PACKET_BYTES_MAX as usize)
        .with_storage(storage)
        .with_sys_topics_enabled(false);
    // Allowing anonymous clients here is safe, because `guarded` installs the access control before the broker accepts any connection.
    config.auth_config.allow_anonymous = true;
    // All clients have the same address if they connect over loopback or through `front`. A per-address limit on failed logins could
    // therefore lock out every client.
    config.auth_config.rate_limit = RateLimitConfig { enabled: false, ..RateLimitConfig::default() };
    config
}
