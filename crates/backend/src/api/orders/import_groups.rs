//! Endpoints with which head office says what a platform's option group means. Each import reads the answers, so they apply at once.

use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json as JsonBody};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use brigade_api::{FieldError, Items, rfc3339};
use brigade_types::text::is_control;

use crate::Backend;
use crate::api::extract::{Json, Operator};
use crate::api::problems::Problem;
use crate::import::{Group, Mapping, Platform};
use crate::store::{self, AuditEntry, Connection, Error, GroupRow};

/// Maximum number of answers, because each import reads them all.
const ANSWERS_MAX: usize = 1_000;
const NAME_CHARS_MAX: usize = 200;

/// An answer about an option group.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "platform": "deliverect", "name": "Hold the", "meaning": "remove" })))]
pub(crate) struct ImportGroupBody {
    #[schema(inline)]
    platform: Platform,
    /// Name of the group, as in a refused import's `unknown_group`.
    #[schema(min_length = 1, max_length = 200)]
    name: String,
    /// Null withdraws the answer.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required)]
    meaning: Option<Group>,
}

/// An option group whose meaning head office has given.
#[derive(Serialize, ToSchema)]
pub(crate) struct ImportGroupView {
    /// Name of the platform.
    platform: &'static str,
    name: String,
    meaning: Group,
    answered_by: String,
    answered_at: String,
}

/// Returns a platform's configured mapping, with head office's answers about the groups that it does not list.
pub(crate) async fn read_mapping(backend: &Backend, platform: Platform) -> Result<Mapping, Error> {
    let mut mapping = backend.options().imports.get(&platform).cloned().unwrap_or_default();
    for row in backend.store().list_import_groups().await?.into_iter().filter(|row| row.platform == platform) {
        mapping.groups.entry(row.name).or_insert(row.meaning);
    }
    Ok(mapping)
}

/// `GET /v1/import-groups`: lists the answers about option groups that are in force, newest first.
#[utoipa::path(
    get,
    path = "/v1/import-groups",
    operation_id = "list_import_groups",
    tag = "orders",
    responses((status = 200, body = Items<ImportGroupView>)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<Items<ImportGroupView>>, Problem> {
    let mut rows = backend.store().list_import_groups().await?;
    rows.retain(|row| !is_configured(&backend, row.platform, &row.name));
    let describe = |GroupRow { platform, name, meaning, actor, wall }| ImportGroupView {
        platform: platform.as_str(),
        name,
        meaning,
        answered_by: actor,
        answered_at: rfc3339(wall),
    };
    Ok(JsonBody(Items { items: rows.into_iter().map(describe).collect() }))
}

/// `POST /v1/import-groups`: gives, corrects or withdraws the meaning of a platform's option group.
///
/// The answer applies to all later imports and retries from that platform. Orders that are already placed stay as they are.
#[utoipa::path(
    post,
    path = "/v1/import-groups",
    operation_id = "answer_import_group",
    tag = "orders",
    request_body = ImportGroupBody,
    responses((status = 204, description = "The answer is stored.")),
)]
pub(crate) async fn answer(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Json(mut body): Json<ImportGroupBody>,
) -> Result<StatusCode, Problem> {
    body.name = body.name.trim().to_owned();
    let mut others = backend.store().list_import_groups().await?;
    others.retain(|row| row.platform != body.platform || row.name != body.name);
    if let Some(why) = find_fault(&backend, &body, others.len()) {
        return Err(FieldError::new("name", why).into());
    }
    let wall = backend.core.now().wall;
    backend.store().write(move |c| Box::pin(store_answer(c, body, entry, wall))).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn find_fault(backend: &Backend, body: &ImportGroupBody, other_answers: usize) -> Option<String> {
    if !(1..=NAME_CHARS_MAX).contains(&body.name.chars().count()) || body.name.contains(is_control) {
        Some(format!("use one line of 1 to {NAME_CHARS_MAX} characters"))
    } else if is_configured(backend, body.platform, &body.name) {
        Some(format!("the configuration lists this group: change imports.{}.groups there", body.platform.as_str()))
    } else {
        (body.meaning.is_some() && other_answers >= ANSWERS_MAX)
            .then(|| format!("{ANSWERS_MAX} groups have an answer: withdraw one first"))
    }
}

fn is_configured(backend: &Backend, platform: Platform, name: &str) -> bool {
    backend.options().imports.get(&platform).is_some_and(|mapping| mapping.groups.contains_key(name))
}

async fn store_answer(
    connection: &mut Connection,
    body: ImportGroupBody,
    entry: AuditEntry,
    wall: u64,
) -> Result<(), Error> {
    let ImportGroupBody { platform, name, meaning } = body;
    let detail = format!("{} {name:?}: {}", platform.as_str(), json!(meaning).as_str().unwrap_or("withdrawn"));
    let actor = entry.actor.clone();
    match meaning {
        Some(meaning) => {
            store::put_import_group(connection, &GroupRow { platform, name, meaning, actor, wall }).await?
        }
        None => store::remove_import_group(connection, platform, &name).await?,
    }
    store::add_audit(connection, &entry.with_detail(detail)).await
}
