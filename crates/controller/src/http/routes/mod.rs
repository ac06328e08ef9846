//! The table of routes, and their handlers.

mod address;
mod alerts;
mod allergies;
mod audit;
mod backend;
mod backup;
mod changes;
mod checklist;
mod cluster;
mod collection;
mod day_schemas;
#[cfg(test)]
mod decoders;
mod describe;
mod device_metrics;
mod devices;
mod enrolment;
mod erasure;
mod event_filter;
mod events;
mod files;
mod food_safety;
mod guest;
mod headline;
mod health;
mod health_report;
mod history;
mod hours;
mod incidents;
mod ingredients;
mod kitchen;
mod labels;
mod list;
mod logs;
mod menu;
mod menu_document;
mod metrics;
mod order_changes;
mod order_index;
mod orders;
mod overrides;
mod page;
mod photos;
mod pizzas;
mod quotes;
mod recipes;
mod report;
mod timeline;
mod tokens;
mod upgrade;
mod upkeep;
mod webhooks;

use axum::Router;
use utoipa_axum::router::OpenApiRouter;

use brigade_web::routes;

use super::problems::{Kind, Problem};
use super::state::Api;

pub use describe::describe_api;

/// Returns the router for the API, the pages' files and unknown requests.
pub fn build_router() -> Router<Api> {
    let (router, _) = routes::<false>().split_for_parts();
    router.merge(page::files()).fallback(unknown_route).method_not_allowed_fallback(method_not_allowed)
}

fn routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .merge(order_routes::<IS_DESCRIBED>())
        .merge(device_routes::<IS_DESCRIBED>())
        .merge(kitchen_routes::<IS_DESCRIBED>())
        .merge(operator_routes::<IS_DESCRIBED>())
        .merge(enrolment::routes::<IS_DESCRIBED>())
        .merge(menu_document::routes::<IS_DESCRIBED>())
        .routes(routes!(page::index))
        .routes(routes!(health::livez))
        .routes(routes!(health::readyz))
        .routes(routes!(metrics::metrics))
        .routes(routes!(describe::openapi))
}

fn order_routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list::list, orders::create))
        .routes(routes!(orders::show, orders::place, order_changes::edit, orders::withdraw))
        .routes(routes!(history::show))
        .routes(routes!(timeline::show))
        .routes(routes!(timeline::find))
        .routes(routes!(guest::issue_link))
        .routes(routes!(guest::show))
        .routes(routes!(orders::cancel))
        .routes(routes!(collection::collect))
        .routes(routes!(erasure::erase))
        .routes(routes!(order_changes::undo_collection))
        .routes(routes!(order_changes::replace_items))
        .routes(routes!(order_changes::cancel_pizza))
        .routes(routes!(pizzas::show))
        .routes(routes!(labels::show))
        .routes(routes!(photos::list))
        .routes(routes!(photos::show))
        .routes(routes!(pizzas::remake))
        .routes(routes!(pizzas::write_off))
        .routes(routes!(quotes::explain_pizza))
        .routes(routes!(quotes::quote))
}

fn device_routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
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
        .routes(routes!(devices::confirm_cleaning))
}

fn kitchen_routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(kitchen::show))
        .routes(routes!(headline::show))
        .routes(routes!(health_report::show))
        .routes(routes!(kitchen::drain))
        .routes(routes!(kitchen::undrain))
        .routes(routes!(kitchen::hold))
        .routes(routes!(kitchen::resume))
        .routes(routes!(recipes::settings, recipes::configure))
        .routes(routes!(hours::show, hours::put, hours::remove))
        .routes(routes!(kitchen::statistics))
        .routes(routes!(food_safety::production::show))
        .routes(routes!(report::show))
        .routes(routes!(report::replay))
        .routes(routes!(checklist::show))
        .routes(routes!(recipes::list))
        .routes(routes!(recipes::show, recipes::put, menu::remove_recipe))
        .routes(routes!(menu::show))
        .routes(routes!(allergies::list_conflicts))
        .routes(routes!(allergies::list_recipients))
        .routes(routes!(menu::mark_sold_out))
        .routes(routes!(menu::mark_available))
        .routes(routes!(ingredients::list))
        .routes(routes!(ingredients::count_all))
        .routes(routes!(ingredients::count, ingredients::forget))
        .routes(routes!(ingredients::deliver))
}

fn operator_routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(incidents::list))
        .routes(routes!(incidents::decide))
        .routes(routes!(incidents::claim))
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
        .routes(routes!(alerts::test))
        .routes(routes!(alerts::list_receivers))
        .routes(routes!(cluster::show))
        .routes(routes!(upkeep::show_backups, upkeep::request_backups))
        .routes(routes!(upkeep::list_targets))
        .routes(routes!(cluster::transfer))
        .routes(routes!(cluster::join))
        .routes(routes!(cluster::leave))
        .routes(routes!(backup::back_up))
        .routes(routes!(cluster::replace))
        .routes(routes!(cluster::maintenance))
        .routes(routes!(address::set))
        .routes(routes!(upgrade::show))
        .routes(routes!(upgrade::set_restarts))
        .routes(routes!(upgrade::take_turn))
        .routes(routes!(upgrade::finish))
}

async fn unknown_route() -> Problem {
    Problem::new(Kind::UnknownRoute, "see /openapi.json for the routes")
}

async fn method_not_allowed() -> Problem {
    Problem::new(Kind::MethodNotAllowed, "the allow header lists the methods that this path supports")
}
