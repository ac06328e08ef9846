//! Shows the key that opens the sealed backups, and records that a rehearsal has used it.

use axum::extract::State;
use axum::http::header;
use axum::response::IntoResponse;

use brigade_api::kitchen::upkeep::{BackupsView, RecoveryKeyView};
use brigade_kitchen::Command;
use brigade_kitchen::enrolment::{EnrolmentChange, StoredKey};
use brigade_sealing::RecoveryKey;

use super::upkeep::describe_backups;
use crate::http::answer::Answer;
use crate::http::extract::Json;
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;
use crate::upkeep::backups::{find_recovery_key, wait_for_recovery_key};

/// `GET /v1/cluster/recovery-key`: returns the key that opens the kitchen's backups.
///
/// This request also works without a quorum.
#[utoipa::path(
    get,
    path = "/v1/cluster/recovery-key",
    operation_id = "show_recovery_key",
    tag = "cluster",
    responses((status = 200, body = RecoveryKeyView)),
)]
pub(crate) async fn show(State(api): State<Api>) -> impl IntoResponse {
    let key = wait_for_recovery_key(api.node()).await.map(|key| key.reveal());
    let view = api.read_now(|_, _| RecoveryKeyView { key });
    ([(header::CACHE_CONTROL, "no-store")], view)
}

/// `POST /v1/cluster/recovery-key/rehearsal`: records that a person has opened a backup with the key in the body.
///
/// `brigade ctl restore --rehearse` sends this request, and `brigade doctor` asks for it.
#[utoipa::path(
    post,
    path = "/v1/cluster/recovery-key/rehearsal",
    operation_id = "record_rehearsal",
    tag = "cluster",
    request_body = RecoveryKeyView,
    responses((status = 200, body = BackupsView)),
)]
pub(crate) async fn record_rehearsal(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<RecoveryKeyView>,
) -> Result<Answer<BackupsView>, Problem> {
    let own = api.node().with_kitchen(find_recovery_key);
    let key = body.key.as_deref().and_then(RecoveryKey::parse).filter(|key| own.as_ref() == Some(key));
    let key =
        key.ok_or_else(|| Problem::new(Kind::Invalid, "key is not this kitchen's: print the recovery sheet again"))?;
    let change = EnrolmentChange::ChangeRecoveryKey(StoredKey { text: key.reveal(), is_rehearsed: true });
    api.write(requester.context_from_headers()?, Command::ChangeEnrolment(change)).await?;
    let view = describe_backups(&api);
    Ok(api.read_now(|_, _| view))
}
