//! The HTTP API for clients, kitchens, operators and monitoring. Bodies are JSON, and errors are RFC 9457 problem documents.
//! `/openapi.json` describes the API.
//!
//! Each route is registered together with its OpenAPI description, so the two always match. The server sends
//! tests/golden/backend_openapi.json, and a test fails if that file is outdated. Handlers only translate between HTTP and the backend.

pub(crate) mod access;
mod body;
mod describe;
mod edge;
mod extract;
mod health;
mod kitchens;
mod menu;
mod orders;
mod page;
pub mod problems;
pub(crate) mod reports;
mod schemas;
mod views;

use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::RawQuery;
use axum::{Router, middleware};
use utoipa_axum::router::OpenApiRouter;

use brigade_web::{routes, select_description};

use super::Backend;
use problems::{Kind, Problem};

pub use access::tokens::describe_tokens;
pub use describe::describe_api;

static DOCUMENT: &[u8] = include_bytes!("../../../../tests/golden/backend_openapi.json");

impl Backend {
    /// Builds the router with all routes.
    pub fn router(&self) -> Router {
        let (router, outline) = routes::<false>().split_for_parts();
        let actions = Arc::new(access::requester::Actions::read(DOCUMENT, &outline));
        router
            .route_layer(middleware::from_fn_with_state((self.clone(), actions), access::guard::guard))
            .route(
                "/openapi.json",
                axum::routing::get(|RawQuery(query)| {
                    health::openapi(select_description(Bytes::from_static(DOCUMENT), query.as_deref()))
                }),
            )
            .merge(page::files())
            .fallback(unknown_route)
            .method_not_allowed_fallback(method_not_allowed)
            .layer(middleware::from_fn(edge::edge))
            .with_state(self.clone())
    }
}

fn routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Backend> {
    OpenApiRouter::new()
        .routes(routes!(orders::place, orders::show, orders::items::edit, orders::withdraw))
        .routes(routes!(orders::create, orders::list::list))
        .routes(routes!(orders::list::export))
        .routes(routes!(orders::cancel))
        .routes(routes!(orders::items::replace_items))
        .routes(routes!(orders::history))
        .routes(routes!(orders::guest::issue_link))
        .routes(routes!(orders::guest::show))
        .routes(routes!(orders::decide))
        .routes(routes!(orders::erasure::erase))
        .routes(routes!(orders::follow::events))
        .routes(routes!(orders::quote))
        .routes(routes!(orders::imports::import))
        .routes(routes!(orders::imports::export))
        .routes(routes!(orders::refused_imports::list))
        .routes(routes!(orders::refused_imports::show, orders::refused_imports::remove))
        .routes(routes!(orders::refused_imports::retry))
        .routes(routes!(orders::refused_imports::erase))
        .routes(routes!(orders::import_groups::list, orders::import_groups::answer))
        .routes(routes!(menu::show))
        .merge(menu::document::routes::<IS_DESCRIBED>())
        .routes(routes!(reports::overview::show))
        .routes(routes!(health::health_reports::list))
        .routes(routes!(kitchens::upgrades::finish))
        .routes(routes!(kitchens::list))
        .routes(routes!(kitchens::put, kitchens::change, kitchens::show, kitchens::retire))
        .routes(routes!(kitchens::renew_token))
        .routes(routes!(kitchens::connect))
        .routes(routes!(kitchens::exchange::exchange))
        .routes(routes!(kitchens::requests::relay))
        .routes(routes!(menu::kitchen_menus::show, menu::kitchen_menus::put))
        .routes(routes!(menu::settings::show, menu::settings::put))
        .routes(routes!(menu::settings::show_for, menu::settings::put_for))
        .routes(routes!(menu::rollouts::preview))
        .routes(routes!(menu::rollouts::list))
        .routes(routes!(menu::rollouts::put, menu::rollouts::show))
        .routes(routes!(menu::rollouts::preview_steps))
        .routes(routes!(menu::rollouts::release))
        .routes(routes!(menu::rollouts::roll_back))
        .routes(routes!(reports::logs::list))
        .routes(routes!(kitchens::escalations::list))
        .routes(routes!(kitchens::escalations::acknowledge))
        .routes(routes!(reports::overview::statistics))
        .routes(routes!(access::tokens::list, access::tokens::add))
        .routes(routes!(access::tokens::revoke))
        .routes(routes!(access::tokens::keep))
        .routes(routes!(access::webhooks::list))
        .routes(routes!(access::webhooks::put, access::webhooks::remove))
        .routes(routes!(access::webhooks::list_deliveries))
        .routes(routes!(access::webhooks::redeliver))
        .routes(routes!(access::webhooks::test_alerts))
        .routes(routes!(access::audit::list))
        .routes(routes!(health::tick))
        .routes(routes!(health::livez))
        .routes(routes!(health::readyz))
        .routes(routes!(health::metrics))
        .routes(routes!(page::page))
}

async fn unknown_route() -> Problem {
    Problem::new(Kind::UnknownRoute, "see /openapi.json for the routes")
}

async fn method_not_allowed() -> Problem {
    Problem::new(Kind::MethodNotAllowed, "the allow header lists the methods that this path supports")
}
