//! Endpoint that shows shops what they can order.

pub(crate) mod document;
pub(crate) mod kitchen_menus;
pub(crate) mod rollouts;
pub(crate) mod settings;

use axum::Json as JsonBody;
use axum::extract::State;
use serde::Deserialize;
use utoipa::IntoParams;

use brigade_protocol as protocol;

use super::extract::{Client, Query};
use super::problems::{Kind, Problem};
use crate::Backend;
use crate::orders::new_order::Place;
use brigade_api::backend::menu::MenuView;

/// Query parameters `?kitchen=ID` or `?lat=52.52&lon=13.4`. Others are ignored.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct MenuQuery {
    /// Show this kitchen's menu, with its own prices and opening hours.
    kitchen: Option<protocol::Id>,
    /// Latitude of the guest. With `lon`, only kitchens that deliver there count.
    #[param(minimum = -90, maximum = 90)]
    lat: Option<f64>,
    /// Longitude of the guest.
    #[param(minimum = -180, maximum = 180)]
    lon: Option<f64>,
}

/// `GET /v1/menu`: lists the recipes that can be ordered from one kitchen, at one place, or anywhere.
#[utoipa::path(
    get,
    path = "/v1/menu",
    operation_id = "show_menu",
    tag = "orders",
    params(MenuQuery),
    responses((status = 200, body = MenuView)),
    extensions(("x-problems" = json!([Kind::NoSuchKitchen]))),
)]
pub(crate) async fn show(
    State(backend): State<Backend>,
    Client(_): Client,
    Query(query): Query<MenuQuery>,
) -> Result<JsonBody<MenuView>, Problem> {
    let place = query.lat.zip(query.lon).map(|(lat, lon)| Place { lat, lon });
    let fault = (query.lat.is_some() != query.lon.is_some()).then(|| "give both lat and lon, or neither".to_owned());
    if let Some(fault) = fault.or_else(|| place?.fault()) {
        return Err(Problem::new(Kind::BadQuery, fault));
    }
    backend.routing.load_details().await;
    Ok(JsonBody(match &query.kitchen {
        Some(kitchen) => backend.routing.show_menu_of(kitchen)?,
        None => backend.routing.show_menu_at(place),
    }))
}
