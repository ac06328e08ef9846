//! Handlers that read, preview, import, export and replace the whole menu.

use axum::extract::{DefaultBodyLimit, Request, State};
use axum::response::Response;
use tokio::sync::Mutex;
use utoipa_axum::router::OpenApiRouter;

use brigade_api::Message;
use brigade_api::menu::{MenuDocument, MenuDocumentBody, MenuDocumentView, MenuExportQuery, MenuPreview, SheetFile};
use brigade_api::menu_reading::{ImportPreview, ReadingQuery};
use brigade_kitchen::menu::{MenuEdit, MenuPart};
use brigade_kitchen::state::rows;
use brigade_kitchen::{AuditContext, Command, Kitchen, Refusal};
use brigade_menu::{FILE_BYTES_MAX, Menu, Review, collect_menu, describe_menu, export_menu, read_spreadsheet};
use brigade_web::menu::{convert, offer_file};
use brigade_web::routes;

use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Json, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;
use crate::offers::REPORTED_BYTES_MAX;

/// Size up to which recipes share a log entry. A larger recipe gets an entry of its own.
const PART_BYTES: usize = 56 << 10;
/// Number of removed recipes in one log entry.
const REMOVALS_MAX: usize = 1_000;

/// Documents are saved one at a time, because the kitchen keeps only one draft of a menu, and a version must hold until its save.
pub(super) static SAVING: Mutex<()> = Mutex::const_new(());

pub(crate) fn routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    let uploads =
        OpenApiRouter::new().routes(routes!(show, put)).routes(routes!(preview)).routes(routes!(preview_import));
    uploads.layer(DefaultBodyLimit::max(FILE_BYTES_MAX)).routes(routes!(export))
}

/// `GET /v1/menu/document`: returns the whole menu, with the sizes and options that its dishes share.
#[utoipa::path(
    get,
    path = "/v1/menu/document",
    operation_id = "show_menu_document",
    tag = "menu",
    params(Plain),
    responses((status = 200, body = MenuDocumentView)),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    Query(query): Query<Plain>,
) -> Result<Answer<MenuDocumentView>, Problem> {
    convert_menu(api, query.consistency, |(menu, revision)| describe_menu(&menu, revision)).await
}

/// `PUT /v1/menu/document`: replaces the whole menu. If one dish is refused, nothing changes.
///
/// Accepted orders are still made. The request is safe to repeat.
#[utoipa::path(
    put,
    path = "/v1/menu/document",
    operation_id = "put_menu",
    tag = "menu",
    request_body = MenuDocumentBody,
    responses((status = 200, body = MenuDocumentView)),
    extensions(("x-problems" = json!([Kind::VersionChanged, Kind::RulesTooOld]))),
)]
pub(crate) async fn put(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<MenuDocumentBody>,
) -> Result<Answer<MenuDocumentView>, Problem> {
    if body.group.is_some() || body.start_at.is_some() {
        return Err(Problem::new(Kind::Invalid, "only the main backend accepts group and start_at: remove them"));
    }
    let _saving = SAVING.lock().await;
    let Answer { body: (mut review, _, revision), .. } =
        review_menu(&api, |present| Review::new(present, body.menu)).await?;
    // A request that has already been carried out changes nothing, so its revision does not matter.
    if revision != body.revision && (!review.is_unchanged() || !review.errors.is_empty()) {
        return Err(Problem::from(Refusal::MenuChanged).with("revision", revision));
    }
    if let Some(why) = review.describe_errors() {
        return Err(Problem::new(Kind::Invalid, why));
    }
    review.remove_precautions(&body.remove_precautions).map_err(|why| Problem::new(Kind::Invalid, why))?;
    let sent = review.changed.clone();
    let (mut warnings, change) = (
        std::mem::take(&mut review.warnings),
        format!("{} saved, {} removed", review.changed.len(), review.removed.len()),
    );
    save_parts(
        &api,
        AuditContext { change, ..requester.context_from_headers()? },
        convert(|| split_change(review)).await,
        revision,
    )
    .await?;
    let saved = api.read_now(|kitchen, _| copy_menu(kitchen));
    let describe = move |(menu, revision): (Menu, u64)| {
        let pairs = sent.iter().filter_map(|recipe| Some((menu.get(&recipe.id)?, recipe)));
        warnings.splice(0..0, brigade_menu::warn_of_kept(pairs));
        MenuDocumentView { warnings, ..describe_menu(&menu, revision) }
    };
    Ok(convert(move || saved.map(describe)).await)
}

/// `POST /v1/menu/previews`: checks a whole menu and shows what it would change, without saving it.
#[utoipa::path(
    post,
    path = "/v1/menu/previews",
    operation_id = "preview_menu",
    tag = "menu",
    request_body = MenuDocument,
    responses((status = 200, body = MenuPreview)),
)]
pub(crate) async fn preview(
    State(api): State<Api>,
    Json(document): Json<MenuDocument>,
) -> Result<Answer<MenuPreview>, Problem> {
    Ok(build_preview(&api, |present| Review::new(present, document)).await?.map(|whole| whole.preview))
}

/// `POST /v1/menu/import-previews`: reads a CSV or xlsx file and shows what it would change, without saving it.
///
/// To import the file, send the preview's `revision` and `menu` to `PUT /v1/menu/document`. If the file has text that Brigade
/// does not understand, a warning quotes it, and the dishes have `allergens_unconfirmed`.
#[utoipa::path(
    post,
    path = "/v1/menu/import-previews",
    operation_id = "preview_menu_import",
    tag = "menu",
    params(ReadingQuery),
    request_body(content = inline(SheetFile), content_type = "application/octet-stream"),
    responses((status = 200, body = MenuPreview)),
)]
pub(crate) async fn preview_import(
    State(api): State<Api>,
    Query(query): Query<ReadingQuery>,
    request: Request,
) -> Result<Answer<ImportPreview>, Problem> {
    let (_, file) = brigade_web::extract::body(request, &()).await?;
    build_preview(&api, move |present| read_spreadsheet(present, &file, &query)).await
}

/// `GET /v1/menu/export`: returns the menu as a CSV or xlsx file.
#[utoipa::path(
    get,
    path = "/v1/menu/export",
    operation_id = "export_menu",
    tag = "menu",
    params(MenuExportQuery),
    responses((status = 200, description = "The file.", body = inline(SheetFile), content_type = "application/octet-stream")),
)]
pub(crate) async fn export(
    State(api): State<Api>,
    Query(MenuExportQuery { format }): Query<MenuExportQuery>,
) -> Result<Response, Problem> {
    let file = convert_menu(api, Consistency::Linearizable, move |(menu, _)| export_menu(&menu, format)).await?;
    Ok(offer_file(file.body, format))
}

/// Copies the menu only when the conversion has its turn, so that waiting reads hold no copy.
async fn convert_menu<T: Send + 'static>(
    api: Api,
    consistency: Consistency,
    work: impl FnOnce((Menu, u64)) -> T + Send + 'static,
) -> Result<Answer<T>, Problem> {
    let staleness = api.read(consistency, |_, _| ()).await?.staleness;
    Ok(convert(move || Answer { staleness, ..api.read_now(|kitchen, _| copy_menu(kitchen)).map(work) }).await)
}

fn copy_menu(kitchen: &Kitchen) -> (Menu, u64) {
    let mut menu = collect_menu(kitchen.recipes().cloned());
    menu.values_mut().for_each(|recipe| recipe.reconcile_allergens(None));
    (menu, kitchen.menu_revision())
}

/// Reviews a change, also against this kitchen's ovens and open orders. Also returns the present menu and its revision.
async fn review_menu(
    api: &Api,
    read: impl FnOnce(&Menu) -> Review + Send + 'static,
) -> Result<Answer<(Review, Menu, u64)>, Problem> {
    let (present, node) =
        (api.read(Consistency::Linearizable, |kitchen, _| copy_menu(kitchen)).await?, api.node().clone());
    let review = move |(menu, revision): (Menu, u64)| {
        let mut review = read(&menu);
        review.fit_allergens_to(&menu, node.with_kitchen(|kitchen| kitchen.rules()));
        review.check_each(|recipe| {
            node.with_kitchen(|kitchen| kitchen.check_recipe(recipe)).map_err(|why| why.to_string())
        });
        if review.measure_bytes() > REPORTED_BYTES_MAX {
            review.warnings.push(Message::new("warning.large_menu").into());
        }
        (review, menu, revision)
    };
    Ok(convert(move || present.map(review)).await)
}

async fn build_preview(
    api: &Api,
    read: impl FnOnce(&Menu) -> Review + Send + 'static,
) -> Result<Answer<ImportPreview>, Problem> {
    let reviewed = review_menu(api, read).await?;
    Ok(convert(move || reviewed.map(|(review, menu, revision)| review.into_import_preview(&menu, revision))).await)
}

/// Splits a change into parts that each fit in a log entry.
fn split_change(review: Review) -> Vec<MenuPart> {
    let mut parts: Vec<MenuPart> = review
        .removed
        .chunks(REMOVALS_MAX)
        .map(|ids| MenuPart { removed: ids.to_vec(), recipes: Vec::new() })
        .collect();
    let mut room = 0;
    for recipe in review.changed {
        let bytes = rows::encode(&recipe).len();
        if bytes > room {
            parts.push(MenuPart::default());
            room = PART_BYTES;
        }
        room = room.saturating_sub(bytes);
        parts.last_mut().expect("a part has been added").recipes.push(recipe);
    }
    parts
}

/// Stages the parts one by one, so that orders are accepted between them. Only the last entry changes the menu.
async fn save_parts(api: &Api, asked: AuditContext, mut parts: Vec<MenuPart>, revision: u64) -> Result<(), Problem> {
    let rules = api.node().with_kitchen(Kitchen::rules);
    parts.iter_mut().flat_map(|part| &mut part.recipes).for_each(|recipe| recipe.fit_allergens_to(rules));
    let (draft, last, staged) = (rand::random(), parts.pop().unwrap_or_default(), parts.len() as u32);
    for (part, number) in parts.into_iter().zip(0..) {
        api.write(asked.clone(), Command::EditMenu(MenuEdit::Stage { draft, number, part })).await?;
    }
    api.write(asked, Command::EditMenu(MenuEdit::Save { draft, staged, last, revision })).await.map(drop)
}
