//! The HTTP API of a replica, for clients, operators, the backend and monitoring. Bodies are JSON, and errors are RFC 9457 problem
//! documents.
//!
//! The API reads the kitchen's state and proposes commands. It makes no decisions about pizzas and never communicates with devices. A follower
//! forwards writes to the leader (`middleware::forward`). Reads are linearizable by default (`answer`). The types in `views` define the JSON.
//! The kitchen's internal types are never serialized. `node.rs` starts the API with `Api::router` and `serve`.
//!
//! There are three layers. `routes` may use `middleware`, and both may use `state` and the other modules, but never the reverse.

pub mod access;
mod alerting;
mod answer;
mod extract;
mod head_office;
mod middleware;
mod paths;
pub mod problems;
mod requester;
mod routes;
mod state;
pub mod views;

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn_with_state;
use tokio::sync::watch;

use brigade_host::task::{Task, with_clone};

use crate::config::Config;
use crate::leader;
use crate::upkeep::Upkeep;

pub use brigade_web::{Limits, serve, serve_with};
pub use routes::describe_api;
pub use state::{Api, CONNECTIONS_MAX, ClusterInfo, MoreMetrics, Sources};

impl Api {
    /// Builds the router with all routes.
    pub fn router(sources: Sources) -> Router {
        Self::router_with_status(sources, Arc::default(), None)
    }

    /// Like `router`, but records the backend's polls in `status`, which is the sender for `Sources::leader`. Without the parts of a
    /// `whole` node, the API admits no machines, and sends no alerts.
    pub(crate) fn router_with_status(
        sources: Sources,
        status: Arc<watch::Sender<leader::Status>>,
        whole: Option<(Arc<Config>, Arc<Upkeep>)>,
    ) -> Router {
        let api = Self::start(sources, status, whole.unzip());
        let edge = from_fn_with_state(api.clone(), middleware::edge::edge);
        let router = routes::build_router().layer(edge).with_state(api.clone());
        if let Some(upkeep) = api.0.upkeep.clone() {
            let parts = (api.clone(), router.clone());
            Task::restartable("head-office", with_clone(parts, |(api, router)| head_office::serve(api, router)))
                .spawn();
            Task::restartable("alerts", move || alerting::follow(api.clone(), upkeep.clone())).spawn();
        }
        router
    }
}
