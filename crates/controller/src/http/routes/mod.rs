//! The table of routes, and their handlers.

pub(crate) mod access;
mod cluster;
#[cfg(test)]
mod decoders;
mod describe;
mod devices;
mod health;
mod kitchen;
mod menu;
mod orders;
mod page;
pub(crate) mod reports;

use axum::Router;
use utoipa_axum::router::OpenApiRouter;

use brigade_web::routes;

use super::problems::{Kind, Problem};
use super::state::Api;

pub use describe::describe_api;

/// Returns the router for the API, the pages' files and unknown requests.
pub(crate) fn build_router() -> Router<Api> {
    let (router, _) = routes::<false>().split_for_parts();
    router.merge(page::files()).fallback(unknown_route).method_not_allowed_fallback(method_not_allowed)
}

fn routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .merge(order_routes::<IS_DESCRIBED>())
        .merge(device_routes::<IS_DESCRIBED>())
        .merge(kitchen_routes::<IS_DESCRIBED>())
        .merge(operator_routes::<IS_DESCRIBED>())
        .merge(cluster::enrolment::routes::<IS_DESCRIBED>())
        .merge(menu::document::routes::<IS_DESCRIBED>())
        .routes(routes!(page::index))
        .routes(routes!(health::livez))
        .routes(routes!(health::readyz))
        .routes(routes!(health::metrics::metrics))
        .routes(routes!(describe::openapi))
}

fn order_routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(orders::list::list, orders::create))
        .routes(routes!(orders::show, orders::place, orders::changes::edit, orders::withdraw))
        .routes(routes!(orders::history::show))
        .routes(routes!(orders::timeline::show))
        .routes(routes!(orders::timeline::find))
        .routes(routes!(orders::guest::issue_link))
        .routes(routes!(orders::guest::show))
        .routes(routes!(orders::cancel))
        .routes(routes!(orders::collection::collect))
        .routes(routes!(orders::erasure::erase))
        .routes(routes!(orders::changes::undo_collection))
        .routes(routes!(orders::changes::replace_items))
        .routes(routes!(orders::changes::cancel_pizza))
        .routes(routes!(orders::pizzas::show))
        .routes(routes!(orders::labels::show))
        .routes(routes!(orders::photos::list))
        .routes(routes!(orders::photos::show))
        .routes(routes!(orders::pizzas::remake))
        .routes(routes!(orders::pizzas::write_off))
        .routes(routes!(orders::quotes::explain_pizza))
        .routes(routes!(orders::quotes::quote))
}

fn device_routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(devices::list))
        .routes(routes!(devices::show))
        .routes(routes!(orders::quotes::explain_device))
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
        .routes(routes!(health::headline::show))
        .routes(routes!(health::problems::show))
        .routes(routes!(kitchen::drain))
        .routes(routes!(kitchen::undrain))
        .routes(routes!(kitchen::hold))
        .routes(routes!(kitchen::resume))
        .routes(routes!(menu::recipes::settings, menu::recipes::configure))
        .routes(routes!(menu::hours::show, menu::hours::put, menu::hours::remove))
        .routes(routes!(kitchen::statistics))
        .routes(routes!(reports::food_safety::production::show))
        .routes(routes!(reports::report::show))
        .routes(routes!(reports::report::replay))
        .routes(routes!(health::checklist::show))
        .routes(routes!(menu::recipes::list))
        .routes(routes!(menu::recipes::show, menu::recipes::put, menu::remove_recipe))
        .routes(routes!(menu::show))
        .routes(routes!(menu::allergies::list_conflicts))
        .routes(routes!(menu::allergies::list_recipients))
        .routes(routes!(menu::mark_sold_out))
        .routes(routes!(menu::mark_available))
        .routes(routes!(menu::ingredients::list))
        .routes(routes!(menu::ingredients::count_all))
        .routes(routes!(menu::ingredients::count, menu::ingredients::forget))
        .routes(routes!(menu::ingredients::deliver))
}

fn operator_routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(devices::incidents::list))
        .routes(routes!(devices::incidents::decide))
        .routes(routes!(devices::incidents::claim))
        .routes(routes!(devices::incidents::escalations))
        .routes(routes!(reports::food_safety::list))
        .routes(routes!(reports::events::events))
        .routes(routes!(reports::logs::list))
        .routes(routes!(cluster::backend::ask, cluster::backend::answer))
        .routes(routes!(access::audit::list))
        .routes(routes!(access::tokens::access))
        .routes(routes!(access::tokens::list, access::tokens::add))
        .routes(routes!(access::tokens::revoke))
        .routes(routes!(access::tokens::keep))
        .routes(routes!(access::webhooks::list))
        .routes(routes!(access::webhooks::put, access::webhooks::remove))
        .routes(routes!(access::webhooks::list_deliveries))
        .routes(routes!(access::webhooks::redeliver))
        .routes(routes!(health::alerts::test))
        .routes(routes!(health::alerts::list_receivers))
        .routes(routes!(cluster::show))
        .routes(routes!(cluster::upkeep::show_backups, cluster::upkeep::request_backups))
        .routes(routes!(cluster::configuration::show, cluster::configuration::change))
        .routes(routes!(cluster::recovery_key::show))
        .routes(routes!(cluster::recovery_key::record_rehearsal))
        .routes(routes!(cluster::upkeep::list_targets))
        .routes(routes!(cluster::transfer))
        .routes(routes!(cluster::join))
        .routes(routes!(cluster::leave))
        .routes(routes!(cluster::backup::back_up))
        .routes(routes!(cluster::replace))
        .routes(routes!(cluster::maintenance))
        .routes(routes!(cluster::address::set))
        .routes(routes!(cluster::upgrade::show))
        .routes(routes!(cluster::upgrade::set_restarts))
        .routes(routes!(cluster::upgrade::take_turn))
        .routes(routes!(cluster::upgrade::finish))
}

async fn unknown_route() -> Problem {
    Problem::new(Kind::UnknownRoute, "see /openapi.json for the routes")
}

async fn method_not_allowed() -> Problem {
    Problem::new(Kind::MethodNotAllowed, "the allow header lists the methods that this path supports")
}
