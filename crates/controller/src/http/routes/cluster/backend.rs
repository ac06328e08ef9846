//! Serves the backend exchange in poll mode. The main backend reads the kitchen's report with GET and sends its response with PUT. The
//! leader handles both requests; any other replica forwards them to the leader. The messages are the same as in pull mode, and are
//! processed in the same way.

use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use serde::Deserialize;
use tokio::time::{Instant, timeout_at};
use utoipa::IntoParams;

use crate::config::BackendConfig;
use crate::leader::backend_sync::answer::{Error as AnswerError, follow_answer};
use crate::leader::backend_sync::request::{self, RequestContent};
use crate::leader::backend_sync::{ChangeLimits, contact, lines, overview, recall};
use brigade_protocol::exchange::{EXCHANGE_VERSION, ExchangeAnswer, ExchangeRequest, Report};

use crate::http::access::Caller;
use crate::http::extract::{Json, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;
use crate::http::state::observation::observe;

/// Maximum long-poll duration, in milliseconds. It must be shorter than the timeout for forwarded requests.
const WAIT_MS_MAX: u64 = 6_000;

impl From<AnswerError> for Problem {
    fn from(error: AnswerError) -> Self {
        match error {
            AnswerError::FromTheFuture { .. } | AnswerError::Ahead { .. } => Self::new(Kind::Invalid, error),
            AnswerError::Log(error) => error.into(),
        }
    }
}

/// Returns the limits on what the backend may change. Fails with `not-polled` if the kitchen is not in poll mode.
fn change_limits(api: &Api) -> Result<ChangeLimits, Problem> {
    let refusal = || Problem::new(Kind::NotPolled, "run `brigade ctl config set backend.mode=poll` in the kitchen");
    api.read_stored().find_polling_backend().map(BackendConfig::change_limits).ok_or_else(refusal)
}

/// Query parameters, such as `?wait_ms=5000`.
#[derive(Clone, Copy, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Wait {
    /// Maximum time to wait if the kitchen has no outcomes to report, in milliseconds. Capped at 6000.
    #[serde(default)]
    wait_ms: u64,
}

/// `GET /v1/backend/exchange`: returns the kitchen's report for the main backend, in poll mode.
#[utoipa::path(
    get,
    path = "/v1/backend/exchange",
    operation_id = "read_exchange_request",
    tag = "backend",
    params(Wait),
    responses((status = 200, body = ExchangeRequest, description = "The kitchen's report. See docs/orders/exchange.md.")),
    extensions(("x-problems" = json!([
        Kind::NotPolled, Kind::TooLarge, Kind::NoLeader, Kind::NoQuorum, Kind::OutcomeUnknown, Kind::Stopping,
    ]))),
)]
pub(crate) async fn ask(
    State(api): State<Api>,
    caller: Caller,
    Query(wait): Query<Wait>,
) -> Result<axum::Json<ExchangeRequest>, Problem> {
    change_limits(&api)?;
    let _share = crate::http::state::shares::take(&api.0.shares, &caller)?;
    let until = Instant::now() + Duration::from_millis(wait.wait_ms.min(WAIT_MS_MAX));
    let mut applied = api.node().applied_watch();
    let inbox = api.0.status.borrow().inbox.clone();
    let recall = recall::find_pending(&api.0.status.borrow());
    while recall.is_none() && api.node().with_kitchen(|k| k.feed().next().is_none()) {
        // Check again after each change. An error means that the replica is stopping.
        tokio::select! {
            changed = timeout_at(until, applied.changed()) => if !matches!(changed, Ok(Ok(()))) { break },
            () = inbox.wait_for_response() => break,
        }
    }
    // If another leader has been elected in the meantime, this replica must not respond on behalf of the kitchen.
    api.node().read_barrier().await?;
    let now = api.node().now();
    let (logs, recalled) = (lines(api.node()).await, recall::answer(api.node(), recall).await);
    let replica = observe(&api, false);
    let headline = crate::http::routes::health::headline::read(&api, replica.clone()).body;
    let mut asked = api.node().with_kitchen(|kitchen| {
        let overview = Some(overview::describe_kitchen(kitchen, headline));
        let report = Report { overview, ..request::report_with_forecasts(kitchen, now, &api.0.forecasts) };
        let mut request = request::build_with_guests(kitchen, now, RequestContent::Outcomes);
        request.report = Some(request::admit_standstill(report, kitchen, &replica));
        request.logs = logs;
        request.days = request::list_past_days(kitchen);
        request
    });
    asked.health.clone_from(&api.0.status.borrow().health);
    asked.wall = Some(api.node().agreed_wall_ms());
    asked.inbox = Some(inbox.id());
    inbox.add_responses(&mut asked);
    if let Some(recalled) = recalled {
        recalled.add_to(&mut asked);
    }
    Ok(axum::Json(asked))
}

/// `PUT /v1/backend/exchange`: receives the main backend's response, in poll mode.
#[utoipa::path(
    put,
    path = "/v1/backend/exchange",
    operation_id = "put_exchange_answer",
    tag = "backend",
    request_body = ExchangeAnswer,
    responses((status = 204, description = "The kitchen has processed the answer.")),
    extensions(("x-problems" = json!([Kind::NotPolled]))),
)]
pub(crate) async fn answer(
    State(api): State<Api>,
    requester: Requester,
    Json(answer): Json<ExchangeAnswer>,
) -> Result<StatusCode, Problem> {
    if answer.v != EXCHANGE_VERSION {
        let detail = format!("v is {}: this release supports version {EXCHANGE_VERSION}", answer.v);
        return Err(Problem::new(Kind::Invalid, detail));
    }
    let (epoch, recall) = (api.node().with_kitchen(brigade_kitchen::Kitchen::epoch), answer.recall);
    let ordered_rules = answer.ordered_rules;
    let limits = change_limits(&api)?;
    api.0.status.borrow().inbox.accept(&answer, api.node().now());
    follow_answer(api.node(), epoch, limits, &requester.context_from_headers()?, answer).await?;
    api.0.status.send_modify(|status| {
        contact::note_answer(status, recall);
        contact::note_order(status, ordered_rules);
    });
    Ok(StatusCode::NO_CONTENT)
}
