//! Refuses to save a document over a change that its writer has not seen. For the opening hours and the settings, which store no number.

use serde::{Deserialize, Serialize};
use tokio::sync::MutexGuard;
use utoipa::IntoParams;

use brigade_kitchen::Kitchen;

use crate::http::extract::Consistency;
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;

#[derive(Clone, Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Precondition {
    /// The version that you have read. The request is refused if that is no longer the present one.
    #[param(value_type = Option<String>, max_length = 64)]
    version: Option<String>,
}

/// Returns a version that depends only on the content.
pub(super) fn name_version(document: &impl Serialize) -> String {
    format!("{:.16}", brigade_host::secret::digest(&serde_json::json!(document).to_string()))
}

impl Precondition {
    /// Returns a guard that keeps other saves out. A request that has already been carried out passes, so that it can be repeated.
    pub(super) async fn check(
        &self,
        api: &Api,
        read_version: impl FnOnce(&Kitchen) -> String,
        new_version: &str,
    ) -> Result<MutexGuard<'static, ()>, Problem> {
        let saving = super::document::SAVING.lock().await;
        let Some(version) = &self.version else { return Ok(saving) };
        let present = api.read(Consistency::Linearizable, |kitchen, _| read_version(kitchen)).await?.body;
        if present == version.trim_matches('"') || present == new_version {
            return Ok(saving);
        }
        Err(Problem::new(Kind::VersionChanged, "someone else has changed this: read it again, then repeat your change"))
    }
}
