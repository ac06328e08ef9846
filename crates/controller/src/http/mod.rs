//! The HTTP API of a replica, for clients, operators, the backend and monitoring. Bodies are JSON, and errors are RFC 9457 problem
//! documents.
//!
//! The API reads the kitchen's state and proposes commands. It makes no decisions about pizzas and never communicates with devices. A follower
//! forwards writes to the leader (`forward`). Reads are linearizable by default (`answer`). The types in `views` define the JSON. The kitchen's
//! internal types are never serialized. `node.rs` starts the API with `Api::router` and `serve`.

pub mod access;
mod address;
mod answer;
mod audit;
mod backend;
mod backup;
mod changes;
mod cluster;
#[cfg(test)]
mod decoders;
mod describe;
mod devices;
mod edge;
mod event_filter;
mod events;
mod extract;
mod food_safety;
mod forward;
mod guest;
mod headline;
mod health;
mod history;
mod incidents;
mod ingredients;
mod kitchen;
mod labels;
mod list;
mod logs;
mod menu;
mod metrics;
mod order_changes;
mod orders;
mod origin;
mod overrides;
mod page;
mod pizzas;
pub mod problems;
mod quotes;
mod recent;
mod recipes;
mod requester;
mod shares;
mod tokens;
pub mod views;
mod webhooks;

use std::sync::{Arc, OnceLock};

use axum::body::Bytes;
use axum::{Router, middleware};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio_util::sync::CancellationToken;
use utoipa::OpenApi;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::leader::{self, backend_sync::ChangeLimits};
use brigade_net::tls::Dialer;
use brigade_replica::RaftNode;

use problems::{Kind, Problem};

pub use brigade_web::{Limits, serve, serve_with};

/// Kitchen name, site and software version, as reported by the API.
#[derive(Clone, Debug)]
pub struct ClusterInfo {
    pub kitchen: String,
    pub site: crate::config::SiteConfig,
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
    /// The dialer used to connect to the APIs of other replicas.
    pub dialer: Dialer,
    /// Authentication mode and rate limits.
    pub access: access::Options,
    /// Limits on what the backend may change in poll mode. None if the kitchen is not in poll mode, in which case the backend's polling
    /// requests are rejected.
    pub polled: Option<ChangeLimits>,
    /// Addresses that webhooks are allowed to target.
    pub webhooks: brigade_web::webhook::Options,
    /// Process-level metrics from the metrics recorder.
    pub more_metrics: Option<MoreMetrics>,
    /// Cancelled at shutdown to close event streams.
    pub stop: CancellationToken,
}

/// The API of one replica. Clones share their state.
#[derive(Clone)]
pub struct Api(Arc<Inner>);

struct Inner {
    sources: Sources,
    /// Receives the time of the backend's last poll.
    status: Arc<watch::Sender<leader::Status>>,
    /// Tracks how long the conditions in the headline have lasted.
    observer: parking_lot::Mutex<crate::headline::Observer>,
    /// The body of `/openapi.json`, which is built on the first request.
    description: OnceLock<Bytes>,
    /// HTTP client for requests to the leader.
    client: reqwest::Client,
    /// Rate limits for callers.
    gate: access::Gate,
    /// The time at which each token was last used, rounded down to the hour, as recorded by this replica.
    recorded_uses: access::RecordedUses,
    /// Semaphore that limits concurrent requests with bodies larger than 64 KiB.
    large_bodies: Arc<Semaphore>,
    /// The latest events, shared by all streams and polls.
    recent: recent::Recent,
    /// Recent forecasts for open orders.
    forecasts: crate::forecasts::Forecasts,
    /// Semaphore that limits the number of concurrent backups.
    backups: Arc<Semaphore>,
    /// Semaphore that limits the number of open event streams. A stream can stay open indefinitely.
    streams: Arc<Semaphore>,
    /// Number of open streams and long polls for each token.
    shares: brigade_web::shares::Shares,
}

/// Maximum number of open event streams per replica. This is enough for a kitchen's displays and scripts, even if another replica fails and
/// its clients reconnect here, doubling the number of streams. For the memory that a stream uses, see docs/develop/performance.md.
const STREAMS_MAX: usize = 2_048;

/// Maximum number of open API connections per replica: twice `STREAMS_MAX`, to leave room for other requests.
pub const CONNECTIONS_MAX: usize = 4_096;

impl Api {
    /// Builds the router with all routes.
    pub fn router(sources: Sources) -> Router {
        Self::router_with_status(sources, Arc::default())
    }

    /// Like `router`, but records the backend's polls in `status`, which is the sender for `Sources::leader`.
    pub(crate) fn router_with_status(sources: Sources, status: Arc<watch::Sender<leader::Status>>) -> Router {
        let (router, _) = routes().split_for_parts();
        let client = forward::client(&sources.dialer);
        let gate = access::Gate::new(sources.access.requests_per_s, sources.access.failures_per_min);
        let recorded_uses = access::RecordedUses::default();
        let streams = Arc::new(Semaphore::new(STREAMS_MAX));
        let backups = Arc::new(Semaphore::new(backup::BACKUPS_MAX));
        let large_bodies = Arc::new(Semaphore::new(forward::LARGE_BODIES_MAX));
        let api = Self(Arc::new(Inner {
            sources,
            status,
            observer: parking_lot::Mutex::default(),
            description: OnceLock::new(),
            client,
            gate,
            recorded_uses,
            large_bodies,
            backups,
            recent: recent::Recent::default(),
            forecasts: crate::forecasts::Forecasts::default(),
            streams,
            shares: brigade_web::shares::Shares::new(shares::SHARE_MAX),
        }));
        tokio::spawn(headline::keep_observing(Arc::downgrade(&api.0)));
        router
            .merge(page::files())
            .fallback(unknown_route)
            .method_not_allowed_fallback(method_not_allowed)
            .layer(middleware::from_fn_with_state(api.clone(), edge::edge))
            .with_state(api)
    }

    /// Returns the OpenAPI description. It is built lazily on the first request, because building it briefly uses several megabytes of
    /// memory.
    fn description(&self) -> Bytes {
        self.0.description.get_or_init(|| describe::text(routes().split_for_parts().1)).clone()
    }

    fn sources(&self) -> &Sources {
        &self.0.sources
    }

    fn node(&self) -> &RaftNode {
        &self.0.sources.node
    }
}

/// Returns all routes with their descriptions.
fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::with_openapi(describe::Description::openapi())
        .merge(order_routes())
        .merge(device_routes())
        .merge(kitchen_routes())
        .merge(operator_routes())
        .routes(routes!(page::index))
        .routes(routes!(health::livez))
        .routes(routes!(health::readyz))
        .routes(routes!(metrics::metrics))
        .routes(routes!(describe::openapi))
}

fn order_routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list::list, orders::create))
        .routes(routes!(orders::show, orders::place, orders::withdraw))
        .routes(routes!(history::show))
        .routes(routes!(guest::issue_link))
        .routes(routes!(guest::show))
        .routes(routes!(orders::cancel))
        .routes(routes!(orders::collect))
        .routes(routes!(order_changes::undo_collection))
        .routes(routes!(order_changes::replace_items))
        .routes(routes!(order_changes::cancel_pizza))
        .routes(routes!(pizzas::show))
        .routes(routes!(labels::show))
        .routes(routes!(pizzas::remake))
        .routes(routes!(quotes::explain_pizza))
        .routes(routes!(quotes::quote))
}

fn device_routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(devices::list))
        .routes(routes!(devices::show))
        .routes(routes!(quotes::explain_device))
        .routes(routes!(devices::adopt))
        .routes(routes!(devices::drain))
        .routes(routes!(devices::hold))
        .routes(routes!(devices::resume))
        .routes(routes!(devices::maintenance))
        .routes(routes!(devices::release))
        .routes(routes!(devices::retire))
        .routes(routes!(devices::heat_off))
}

fn kitchen_routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(kitchen::show))
        .routes(routes!(headline::show))
        .routes(routes!(kitchen::drain))
        .routes(routes!(kitchen::undrain))
        .routes(routes!(kitchen::hold))
        .routes(routes!(kitchen::resume))
        .routes(routes!(recipes::settings, recipes::configure))
        .routes(routes!(kitchen::statistics))
        .routes(routes!(food_safety::production::show))
        .routes(routes!(recipes::list))
        .routes(routes!(recipes::show, recipes::put, menu::remove_recipe))
        .routes(routes!(menu::show))
        .routes(routes!(menu::mark_sold_out))
        .routes(routes!(menu::mark_available))
        .routes(routes!(ingredients::list))
        .routes(routes!(ingredients::count, ingredients::forget))
        .routes(routes!(ingredients::deliver))
}

fn operator_routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(incidents::list))
        .routes(routes!(incidents::decide))
        .routes(routes!(incidents::escalations))
        .routes(routes!(food_safety::list))
        .routes(routes!(events::events))
        .routes(routes!(logs::list))
        .routes(routes!(backend::ask, backend::answer))
        .routes(routes!(audit::list))
        .routes(routes!(tokens::access))
        .routes(routes!(tokens::list, tokens::add))
        .routes(routes!(tokens::revoke))
        .routes(routes!(webhooks::list))
        .routes(routes!(webhooks::put, webhooks::remove))
        .routes(routes!(webhooks::list_deliveries))
        .routes(routes!(webhooks::redeliver))
        .routes(routes!(cluster::show))
        .routes(routes!(cluster::transfer))
        .routes(routes!(cluster::join))
        .routes(routes!(cluster::leave))
        .routes(routes!(backup::back_up))
        .routes(routes!(cluster::replace))
        .routes(routes!(cluster::maintenance))
        .routes(routes!(address::set))
}

async fn unknown_route() -> Problem {
    Problem::new(Kind::UnknownRoute, "see /openapi.json for the routes")
}

async fn method_not_allowed() -> Problem {
    Problem::new(Kind::MethodNotAllowed, "the allow header lists the methods that this path supports")
}
