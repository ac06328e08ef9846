//! Serves pizza box labels, which are rendered by the `label` crate.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tokio::sync::Semaphore;
use utoipa::{IntoParams, ToSchema};

use crate::label::{Bitmap, Label, Stock, build_label};
use brigade_api::languages::Translation;
use brigade_kitchen::{ArchivedOrder, PizzaId};

use super::pizzas::{find_closed_order, find_open_order, unknown};
use crate::http::access::Caller;
use crate::http::extract::{Consistency, Id, PizzaPath, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;

/// Labels are rendered one at a time, so that a flood of requests can't starve the leader of CPU time.
static DRAWING: Semaphore = Semaphore::const_new(1);

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct LabelQuery {
    /// File format. Default: `png`.
    #[param(inline)]
    format: LabelFormat,
    /// Width and height, from `50x25` to `110x210` in millimetres, or like `4x6in`. Default: `site.label_size`, or `100x75`.
    size: Option<String>,
    /// Resolution: 203, 300 or 600. Default: `site.label_dpi`, or 203.
    #[param(minimum = 203, maximum = 600)]
    dpi: Option<u16>,
    /// Language: `en`, `de`, `es`, `fr`, `it`, or one of `site.language_files`. Default: `site.language`, or `en`.
    language: Option<String>,
    /// Return only this label of several. Default: all, which a PNG shows one below the other.
    #[param(minimum = 1)]
    page: Option<usize>,
    /// Consistency level for the read. Use `stale` to get a label even without a quorum. Default: `linearizable`.
    #[param(inline)]
    consistency: Consistency,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum LabelFormat {
    #[default]
    Png,
    Zpl,
}

/// `GET /v1/pizzas/{id}/label`: returns the label for a pizza's box.
///
/// Text that does not fit at the smallest font size continues on further labels, which `brigade-pages` counts. The QR code
/// contains the order ID and the pizza ID, separated by a slash. Discarded pizzas have no label.
#[utoipa::path(
    get,
    path = "/v1/pizzas/{id}/label",
    operation_id = "show_label",
    tag = "orders",
    params(PizzaPath, LabelQuery),
    responses((
        status = 200,
        description = "The label, as PNG or ZPL.",
        headers(("brigade-pages" = String, description = "Number of labels for this box.")),
        content((Vec<u8> = "image/png"), (String = "text/plain")),
    )),
    extensions(("x-problems" = json!([Kind::UnknownPizza, Kind::Storage]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<PizzaId>,
    Query(query): Query<LabelQuery>,
) -> Result<Response, Problem> {
    let site = &api.read_stored().site;
    let stock = Stock::new(query.size.as_deref().or(site.label_size.as_deref()), query.dpi.or(site.label_dpi));
    let stock = stock.map_err(|why| Problem::new(Kind::BadQuery, why))?;
    let language = query.language.as_deref().map_or_else(|| Some(site.find_translation()), Translation::find);
    let hint = "language is unknown: use en, de, es, fr, it, or one of site.language_files";
    let language = language.ok_or_else(|| Problem::new(Kind::BadQuery, hint))?;
    let label = find_label(&api, &caller, id, query.consistency, &language).await?.ok_or_else(|| unknown(id))?;
    let permit = DRAWING.acquire().await;
    let drawn = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        encode_label(label.draw_in(stock, &language), &query)
    });
    drawn.await.map_err(|_| Problem::new(Kind::Stopping, "use another replica"))?
}

fn encode_label(all: Bitmap, query: &LabelQuery) -> Result<Response, Problem> {
    let pages = all.count_pages();
    let select = |page| {
        all.select_page(page).ok_or_else(|| Problem::new(Kind::BadQuery, format!("page is {page}: use 1 to {pages}")))
    };
    let bitmap = query.page.map(select).transpose()?.unwrap_or(all);
    let (media, file) = match query.format {
        LabelFormat::Png => ("image/png", bitmap.encode_png()),
        LabelFormat::Zpl => ("text/plain", bitmap.encode_zpl().into_bytes()),
    };
    Ok(([(header::CONTENT_TYPE, media), (header::CACHE_CONTROL, "no-store")], [("brigade-pages", pages)], file)
        .into_response())
}

async fn find_label(
    api: &Api,
    caller: &Caller,
    id: PizzaId,
    consistency: Consistency,
    language: &Translation,
) -> Result<Option<Label>, Problem> {
    let open = api
        .read(consistency, |k, now| build_label(k, language, find_open_order(caller, id, k)?, k.pizza(id)?, now))
        .await?;
    if open.body.is_some() {
        return Ok(open.body);
    }
    api.wait_until_written(open.index).await?;
    let closed = find_closed_order(api, id)?.filter(|closed| caller.may_see(&closed.order));
    let now = api.node().now();
    Ok(closed.and_then(|ArchivedOrder { order, pizzas }| {
        api.node().with_kitchen(|kitchen| {
            build_label(kitchen, language, &order, pizzas.iter().find(|pizza| pizza.id == id)?, now)
        })
    }))
}
