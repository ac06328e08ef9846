//! Shows and changes the settings that the kitchen stores for all its nodes. No response contains the backend's token.

use axum::extract::State;
use serde_json::json;

use brigade_api::kitchen::upkeep::{ConfigurationBody, ConfigurationView};
use brigade_kitchen::Kitchen;

use crate::config::stored::{TOKEN, list_keys, name_key};
use crate::http::answer::Answer;
use crate::http::extract::{Json, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;

/// `GET /v1/cluster/configuration`: returns the settings that the kitchen stores for all its nodes.
#[utoipa::path(
    get,
    path = "/v1/cluster/configuration",
    operation_id = "show_configuration",
    tag = "cluster",
    params(Plain),
    responses((status = 200, body = ConfigurationView)),
)]
pub(crate) async fn show(State(api): State<Api>, Query(q): Query<Plain>) -> Result<Answer<ConfigurationView>, Problem> {
    api.read(q.consistency, |kitchen, _| describe(&api, kitchen)).await
}

/// `PATCH /v1/cluster/configuration`: changes settings that the kitchen stores, without a restart.
///
/// The values are checked like those in a node's file, and are applied together or not at all.
#[utoipa::path(
    patch,
    path = "/v1/cluster/configuration",
    operation_id = "change_configuration",
    tag = "cluster",
    request_body = ConfigurationBody,
    responses((status = 200, body = ConfigurationView)),
    extensions(("x-problems" = json!([Kind::RulesTooOld]))),
)]
pub(crate) async fn change(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<ConfigurationBody>,
) -> Result<Answer<ConfigurationView>, Problem> {
    api.node().read_barrier().await?;
    let command = api.node().with_kitchen(|kitchen| api.sources().in_force.plan_change(kitchen, &body.values));
    api.write(requester.context_from_headers()?, command.map_err(|why| Problem::new(Kind::Invalid, why))?).await?;
    Ok(api.read_now(|kitchen, _| describe(&api, kitchen)))
}

fn describe(api: &Api, kitchen: &Kitchen) -> ConfigurationView {
    let stored = json!(*api.sources().in_force.refresh(kitchen));
    let show = |name: &str| {
        let value = name.split('.').fold(&stored, |table, part| &table[part]);
        (name.to_owned(), if name == TOKEN && !value.is_null() { json!("(hidden)") } else { value.clone() })
    };
    let mut view = ConfigurationView::default();
    view.values = list_keys().map(name_key).map(show).collect();
    view
}
