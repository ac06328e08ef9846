//! Authenticates each request, checks the caller's role (`access`), and passes the request on to `forward`.

use std::net::IpAddr;

use axum::extract::{MatchedPath, Request};
use axum::http::header::AUTHORIZATION;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use brigade_host::clock::{boottime_ms, wall_ms};
use brigade_kitchen::Role;
use brigade_web::{Peer, bearer};

use super::forward;
use crate::http::access::{Caller, Mode, Who, is_relayed, who};
use crate::http::paths;
use crate::http::problems::{Kind, Problem};
use crate::http::state::observation::cut_off;
use crate::http::state::{Api, shares};

/// Checks a request's token before the request is handled or forwarded to the leader. Runs for every route.
pub(crate) async fn guard(api: &Api, mut request: Request, next: Next) -> Response {
    // Mark the Authorization header as sensitive, so that debug output does not show the token.
    request
        .headers_mut()
        .iter_mut()
        .filter(|(name, _)| *name == AUTHORIZATION)
        .for_each(|(_, v)| v.set_sensitive(true));
    match admit(api, &request) {
        Ok(caller) => {
            shares::assign_connection(&request, &caller);
            request.extensions_mut().insert(caller.clone());
            // Head office has no token with which another node could admit it.
            let is_own = matches!(caller, Caller::HeadOffice { .. });
            let is_handled_here = is_handled_here(api, request.uri().path());
            let mut response = match is_handled_here.await || is_own {
                true => Box::pin(super::body::handle_here(api, request, next)).await.into_response(),
                false => forward::to_leader(api, request, next).await,
            };
            // Attach the caller to the response, because the `edge` middleware adds the cluster headers only for known callers.
            response.extensions_mut().insert(caller);
            response
        }
        Err(problem) => problem.into_response(),
    }
}

fn admit(api: &Api, request: &Request) -> Result<Caller, Problem> {
    let options = &api.sources().access;
    let path = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    if let Some(caller @ Caller::HeadOffice { .. }) = request.extensions().get() {
        let detail = "head office can't send this request: ask the kitchen's staff. See docs/operate/head-office.md";
        let is_listed = path.is_some_and(|path| is_relayed(request.method(), path));
        return if is_listed { Ok(caller.clone()) } else { Err(Problem::new(Kind::Forbidden, detail)) };
    }
    if options.mode == Mode::Open {
        return Ok(Caller::Unrestricted);
    }
    let authenticate = || api.0.gate.admit(api.identify(request.headers()), peer(request), boottime_ms(), wall_ms());
    // A token is optional for `/readyz`. If the token is valid, the response includes the headline (a summary of the kitchen's state). An
    // invalid token is recorded as a failed login, but the probe is still answered.
    if path == Some("/readyz") && bearer(request.headers()).is_some() {
        return Ok(authenticate().unwrap_or(Caller::Unknown));
    }
    // Check the secret before the body is read and forwarded, and count a wrong one as a failed login.
    if request.method() == axum::http::Method::POST && path.is_some_and(|path| path.starts_with(paths::ENROLMENT)) {
        api.0.gate.admit(api.find_invitation(request.headers()), peer(request), boottime_ms(), wall_ms())?;
        return Ok(Caller::Unknown);
    }
    if path.is_some_and(|path| brigade_web::page::is_public(path) || who(request.method(), path) == Who::Anyone) {
        return Ok(Caller::Unknown);
    }
    let caller = authenticate()?;
    api.note_use(&caller, request.headers());
    // Skip the role check for an unknown path, because the request will fail anyway.
    let allowed = path.is_none_or(|path| caller.is_permitted_by(who(request.method(), path)));
    if allowed { Ok(caller) } else { Err(forbidden(request, &caller)) }
}

fn peer(request: &Request) -> Option<IpAddr> {
    request.extensions().get::<Peer>().map(|peer| peer.0.ip())
}

/// Builds the 403 error for a caller whose role lacks permission. Logs the request, because it may be an attack.
fn forbidden(request: &Request, caller: &Caller) -> Problem {
    let (name, role) = (caller.name().unwrap_or_default(), caller.role().map_or("none", Role::as_str));
    let (method, path) = (request.method(), request.uri().path());
    tracing::warn!(name, role, %method, path, "Rejected {method} {path} from {name}: the role {role} does not allow it");
    let wanted = request.extensions().get::<MatchedPath>().map(|path| who(method, path.as_str()));
    if wanted == Some(Who::Root) {
        return Problem::needs_root().with("role", role);
    }
    let detail = format!(
        "the token of {name} has the role {role}, but the request needs one of these roles: {}",
        wanted.map(Who::words).unwrap_or_default()
    );
    Problem::new(Kind::Forbidden, detail).with("role", role)
}

/// Returns true if this replica must handle a request instead of forwarding it.
async fn is_handled_here(api: &Api, path: &str) -> bool {
    path == paths::ALERT_TEST || (path == paths::ADDRESS && Box::pin(cut_off(api)).await.is_some())
}
