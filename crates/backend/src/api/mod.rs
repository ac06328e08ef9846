//! The HTTP API for clients, kitchens, operators and monitoring. Bodies are JSON, and errors are RFC 9457 problem documents.
//! `/openapi.json` describes the API.
//!
//! Each route is registered together with its OpenAPI description, so the two always match. The server sends
//! tests/golden/backend_openapi.json, and a test fails if that file is outdated. Handlers only translate between HTTP and the backend.

mod audit;
mod describe;
mod edge;
mod erasure;
mod escalations;
mod exchange;
mod extract;
mod follow;
mod groups;
mod guard;
mod guest;
mod health;
mod health_reports;
mod import_groups;
mod imports;
mod items;
mod kitchen_menus;
mod kitchens;
mod list;
mod logs;
mod menu;
mod menu_document;
mod orders;
mod overview;
mod page;
mod priced;
pub mod problems;
mod refused_imports;
mod requester;
mod rollouts;
mod schemas;
mod settings;
mod signatures;
mod tokens;
mod upgrades;
mod views;
mod webhooks;

use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::RawQuery;
use axum::{Router, middleware};
use utoipa_axum::router::OpenApiRouter;

use brigade_web::{routes, select_description};

use super::Backend;
use problems::{Kind, Problem};

pub use describe::describe_api;
pub use tokens::describe_tokens;

/// Maximum size of a request body, in bytes. This is enough for a kitchen's `exchange` request with the maximum number of outcomes and log
/// lines, unless those entries are unusually long.
const BODY_MAX: usize = 2 << 20;

static DOCUMENT: &[u8] = include_bytes!("../../../../tests/golden/backend_openapi.json");

impl Backend {
    /// Builds the router with all routes.
    pub fn router(&self) -> Router {
        let (router, outline) = routes::<false>().split_for_parts();
        let actions = Arc::new(requester::Actions::read(DOCUMENT, &outline));
        router
            .route_layer(middleware::from_fn_with_state((self.clone(), actions), guard::guard))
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
        .routes(routes!(orders::place, orders::show, items::edit, orders::withdraw))
        .routes(routes!(orders::create, list::list))
        .routes(routes!(list::export))
        .routes(routes!(orders::cancel))
        .routes(routes!(items::replace_items))
        .routes(routes!(orders::history))
        .routes(routes!(guest::issue_link))
        .routes(routes!(guest::show))
        .routes(routes!(orders::decide))
        .routes(routes!(erasure::erase))
        .routes(routes!(follow::events))
        .routes(routes!(orders::quote))
        .routes(routes!(imports::import))
        .routes(routes!(imports::export))
        .routes(routes!(refused_imports::list))
        .routes(routes!(refused_imports::show, refused_imports::remove))
        .routes(routes!(refused_imports::retry))
        .routes(routes!(import_groups::list, import_groups::answer))
        .routes(routes!(menu::show))
        .merge(menu_document::routes::<IS_DESCRIBED>())
        .routes(routes!(overview::show))
        .routes(routes!(health_reports::list))
        .routes(routes!(upgrades::finish))
        .routes(routes!(kitchens::list))
        .routes(routes!(kitchens::put, kitchens::change, kitchens::show, kitchens::retire))
        .routes(routes!(kitchens::renew_token))
        .routes(routes!(kitchens::connect))
        .routes(routes!(exchange::exchange))
        .routes(routes!(kitchen_menus::show, kitchen_menus::put))
        .routes(routes!(settings::show, settings::put))
        .routes(routes!(settings::show_for, settings::put_for))
        .routes(routes!(rollouts::preview))
        .routes(routes!(rollouts::list))
        .routes(routes!(rollouts::put, rollouts::show))
        .routes(routes!(rollouts::preview_steps))
        .routes(routes!(rollouts::release))
        .routes(routes!(rollouts::roll_back))
        .routes(routes!(logs::list))
        .routes(routes!(escalations::list))
        .routes(routes!(escalations::acknowledge))
        .routes(routes!(overview::statistics))
        .routes(routes!(tokens::list, tokens::add))
        .routes(routes!(tokens::revoke))
        .routes(routes!(webhooks::list))
        .routes(routes!(webhooks::put, webhooks::remove))
        .routes(routes!(webhooks::list_deliveries))
        .routes(routes!(webhooks::redeliver))
        .routes(routes!(webhooks::test_alerts))
        .routes(routes!(audit::list))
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
