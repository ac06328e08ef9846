//! The state that all requests to one replica share. Nothing here knows a route or the middleware.

pub(crate) mod health;
pub(crate) mod neighbours;
pub(crate) mod observation;
mod past;
pub(crate) mod peers;
pub(crate) mod recent;
pub(crate) mod shares;

use std::sync::Arc;

use tokio::sync::{Semaphore, mpsc, watch};
use tokio_util::sync::CancellationToken;

use brigade_host::task::{Task, with_clone};
use brigade_net::tls::Dialer;
use brigade_replica::RaftNode;

use super::access;
use crate::config::{Config, InForce, StoredConfig};
use crate::leader;
use crate::upkeep::Upkeep;

/// Kitchen name and software version, as reported by the API.
#[derive(Clone, Debug)]
pub struct ClusterInfo {
    pub kitchen: String,
    pub version: String,
}

/// Renders additional metrics in the Prometheus text format. They are appended to the API's own metrics.
pub type MoreMetrics = Arc<dyn Fn() -> String + Send + Sync>;

/// Dependencies of the API handlers.
#[derive(Clone)]
pub struct Sources {
    pub node: RaftNode,
    /// Channel to the leader task, used to request a leadership transfer.
    pub handovers: mpsc::Sender<leader::HandOverRequest>,
    /// Status of the leader task, including its epoch, broker connections and counters.
    pub leader: watch::Receiver<leader::Status>,
    pub cluster: ClusterInfo,
    /// The dialer for the other replicas' API ports.
    pub dialer: Dialer,
    /// The dialer for their peer ports.
    pub peer_dialer: Dialer,
    /// Authentication mode and rate limits.
    pub access: access::Options,
    /// The settings that the kitchen stores.
    pub in_force: InForce,
    /// Process-level metrics from the metrics recorder.
    pub more_metrics: Option<MoreMetrics>,
    /// Cancelled at shutdown to close event streams.
    pub stop: CancellationToken,
}

/// The API of one replica. Clones share their state.
#[derive(Clone)]
pub struct Api(pub(super) Arc<Inner>);

pub(super) struct Inner {
    pub sources: Sources,
    /// The node's configuration, if the API is part of a whole node.
    pub config: Option<Arc<Config>>,
    /// The same for the node's backups and alerts.
    pub upkeep: Option<Arc<Upkeep>>,
    /// Receives the time of the backend's last poll.
    pub status: Arc<watch::Sender<leader::Status>>,
    /// Tracks how long the conditions in the headline have lasted.
    pub observer: parking_lot::Mutex<crate::headline::Observer>,
    /// Tracks how long each problem has lasted.
    pub problems: parking_lot::Mutex<brigade_web::webhook::Problems>,
    /// The conclusion from the other replicas' answers, while this one has no leader.
    pub elsewhere: parking_lot::Mutex<crate::headline::contact::Elsewhere>,
    /// HTTP client for requests to the other replicas.
    pub client: peers::Client,
    /// Rate limits for callers.
    pub gate: access::Gate,
    /// The time at which each token was last used, rounded down to the hour, as recorded by this replica.
    pub recorded_uses: access::RecordedUses,
    /// The memory for request bodies.
    pub budget: brigade_web::budget::Budget,
    /// The latest events, shared by all streams and polls.
    pub recent: recent::Recent,
    /// Recent forecasts for open orders.
    pub forecasts: crate::forecasts::Forecasts,
    /// Limits the readers of the history, and keeps the latest replay.
    past: past::Past,
    /// Semaphore that limits the number of concurrent backups.
    pub backups: Arc<Semaphore>,
    /// Semaphore that limits the number of open event streams. A stream can stay open indefinitely.
    pub streams: Arc<Semaphore>,
    /// Number of open streams and long polls for each token.
    pub shares: brigade_web::shares::Shares,
}

/// Maximum number of open event streams per replica. This is enough for a kitchen's displays and scripts, even if another replica fails and
/// its clients reconnect here, doubling the number of streams. For the memory that a stream uses, see docs/develop/performance.md.
pub(crate) const STREAMS_MAX: usize = 2_048;

/// Maximum number of open API connections per replica: twice `STREAMS_MAX`, to leave room for other requests.
pub const CONNECTIONS_MAX: usize = 4_096;

/// Maximum number of concurrent backups per replica. Each keeps a snapshot of the database open.
const BACKUPS_MAX: usize = 1;

impl Api {
    /// Creates the state, and starts to observe the replica.
    pub(super) fn start(
        sources: Sources,
        status: Arc<watch::Sender<leader::Status>>,
        (config, upkeep): (Option<Arc<Config>>, Option<Arc<Upkeep>>),
    ) -> Self {
        let api = Self(Arc::new(Inner {
            client: peers::Client::new(&sources.dialer),
            gate: access::Gate::new(sources.access.requests_per_s, sources.access.failures_per_min),
            sources,
            config,
            upkeep,
            status,
            observer: parking_lot::Mutex::default(),
            problems: parking_lot::Mutex::default(),
            elsewhere: parking_lot::Mutex::default(),
            recorded_uses: access::RecordedUses::default(),
            budget: brigade_web::budget::Budget::default(),
            backups: Arc::new(Semaphore::new(BACKUPS_MAX)),
            recent: recent::Recent::default(),
            past: past::Past::default(),
            forecasts: crate::forecasts::Forecasts::default(),
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
            shares: brigade_web::shares::Shares::new(shares::SHARE_MAX),
        }));
        Task::restartable("headline", with_clone(Arc::downgrade(&api.0), observation::keep_observing)).spawn();
        Task::restartable("neighbours", with_clone(Arc::downgrade(&api.0), neighbours::keep_asking)).spawn();
        api
    }

    pub(super) fn sources(&self) -> &Sources {
        &self.0.sources
    }

    pub(super) fn read_stored(&self) -> Arc<StoredConfig> {
        self.0.sources.in_force.get()
    }

    pub(super) fn node(&self) -> &RaftNode {
        &self.0.sources.node
    }
}
