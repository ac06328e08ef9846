//! Serves the headline, which `crate::headline` computes.

use axum::extract::State;

use crate::headline::{Headline, ReplicaFacts, build_headline_with_neighbours};
use crate::http::answer::Answer;
use crate::http::state::Api;
use crate::http::state::observation::{cut_off, observe};

/// `GET /v1/headline`: summarizes the kitchen's status in one sentence.
///
/// The replica responds from its local state, even without a quorum. A replica that is cut off asks the others, and names one that still
/// has a leader. An election is only a warning.
#[utoipa::path(
    get,
    path = "/v1/headline",
    operation_id = "show_headline",
    tag = "kitchen",
    responses((status = 200, body = Headline)),
)]
pub(crate) async fn show(State(api): State<Api>) -> Answer<Headline> {
    read(&api, observe(&api, cut_off(&api).await.is_some()))
}

pub(crate) fn read(api: &Api, replica: ReplicaFacts) -> Answer<Headline> {
    let (known, site) = ((replica, api.find_elsewhere()), &api.read_stored().site);
    api.read_now(|kitchen, now| build_headline_with_neighbours(kitchen, now, known, &api.0.forecasts, site))
}
