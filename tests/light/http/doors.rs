//! Tests access to every route with every role. The `RULES` table must list every route, and the API must enforce those rules.

use std::collections::{BTreeMap, BTreeSet};

use axum::Router;
use axum::body::Body;
use axum::http::header::{ALLOW, AUTHORIZATION, WWW_AUTHENTICATE};
use axum::http::{Method, Request, StatusCode};
use axum::response::Response;
use brigade_controller::http::access::{Options, Who, hash, list_rules, who};
use brigade_controller::http::{Api, Sources};
use brigade_kitchen::Role;
use serde_json::json;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use crate::http::support::{Kitchen, send, sources};

pub const ADMIN: &str = "an-admins-token-of-the-configuration";

pub fn closed() -> Options {
    // Raise the rate limit, because these tests deliberately cause many authentication failures.
    Options { admin: Some(hash(ADMIN)), failures_per_min: 100_000, ..Options::default() }
}

/// A single replica's API with authentication enabled. Requests go directly to the router, and event streams end immediately.
struct ClosedApi {
    kitchen: Kitchen,
    router: Router,
}

impl ClosedApi {
    async fn open() -> Self {
        let kitchen = Kitchen::with_access(1, closed()).await;
        let stop = CancellationToken::new();
        stop.cancel();
        let access = closed();
        let router = Api::router(Sources { access, ..sources(&kitchen.members[&1].node, &stop) });
        Self { kitchen, router }
    }

    async fn request(&self, method: &str, path: &str, token: Option<&str>) -> Response {
        let request = Request::builder().method(method).uri(path.replace("{id}", "1.0.0"));
        let request = match token {
            Some(token) => request.header(AUTHORIZATION, format!("Bearer {token}")),
            None => request,
        };
        self.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap()
    }

    /// Returns every path in the router, from its debug output.
    fn paths(&self) -> BTreeSet<String> {
        let text = format!("{:?}", self.router);
        let paths: BTreeSet<String> =
            text.split('"').filter(|part| part.starts_with('/') && !part.contains('*')).map(str::to_owned).collect();
        assert!(
            paths.len() > 40 && paths.contains("/v1/cluster/join"),
            "the router's debug output has changed: {text}"
        );
        paths
    }

    /// Returns the method and path of every route. The methods come from the `Allow` header of a 405 response.
    async fn routes(&self) -> BTreeSet<(String, String)> {
        let mut routes = BTreeSet::new();
        for path in self.paths() {
            let answer = self.request("TRACE", &path, Some(ADMIN)).await;
            assert_eq!(answer.status(), StatusCode::METHOD_NOT_ALLOWED, "{path}");
            let allowed = answer.headers()[ALLOW].to_str().unwrap().to_owned();
            routes.extend(allowed.split(',').map(|method| (method.trim().to_owned(), path.clone())));
        }
        routes
    }

    /// Adds a token for each role. Returns the tokens by role.
    async fn tokens(&self) -> BTreeMap<&'static str, String> {
        let mut tokens = BTreeMap::new();
        for role in Role::ALL {
            tokens.insert(role.as_str(), add(&self.kitchen, role.as_str(), role.as_str()).await);
        }
        tokens
    }
}

/// Creates a token and returns it. The request is authenticated with the configured admin token.
pub async fn add(kitchen: &Kitchen, name: &str, role: &str) -> String {
    let request = crate::http::support::client().post(kitchen.url(1, "/v1/tokens")).bearer_auth(ADMIN);
    let request = request.header("idempotency-key", name).json(&json!({ "name": name, "role": role }));
    let added = send(request).await.expect(StatusCode::CREATED);
    added["token"].as_str().expect("the response contains the token").to_owned()
}

fn is_page(path: &str) -> bool {
    path == "/"
        || [".html", ".css", ".js", ".svg", ".webmanifest", "/en.json", "/de.json", "/added.json"]
            .iter()
            .any(|end| path.ends_with(end))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn access_rules_match_router() {
    let api = ClosedApi::open().await;
    let of_router: BTreeSet<_> = api.routes().await.into_iter().filter(|(method, _)| method != "HEAD").collect();
    let of_table: BTreeSet<_> = list_rules().map(|(m, p, _)| ((*m).to_owned(), (*p).to_owned())).collect();
    let missing: Vec<_> = of_router.difference(&of_table).filter(|(_, path)| !is_page(path)).collect();
    assert!(missing.is_empty(), "the access rules do not contain {missing:?}, so only admins can use these routes");
    // Skip `/openapi.json`, which is the only route that does not appear in the router's debug output.
    let more: Vec<_> = of_table.difference(&of_router).filter(|(_, path)| path != "/openapi.json").collect();
    assert!(more.is_empty(), "these routes do not exist: {more:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_routes_require_token_except_health_checks_web_pages_and_guest_links() {
    let api = ClosedApi::open().await;
    let mut open = BTreeSet::new();
    for (method, path) in api.routes().await {
        let answer = api.request(&method, &path, None).await;
        if answer.status() == StatusCode::UNAUTHORIZED {
            assert!(answer.headers()[WWW_AUTHENTICATE].to_str().unwrap().starts_with("Bearer"), "{method} {path}");
        } else {
            open.insert(path);
        }
    }
    open.retain(|path| !is_page(path) && path != "/openapi.json");
    assert_eq!(
        open.into_iter().collect::<Vec<_>>(),
        ["/ca.pem", "/device-ca.pem", "/guest/{id}", "/livez", "/readyz", "/v1/devices/{id}/pairing"]
    );
    for (method, path) in
        [("GET", "/v1/nothing"), ("POST", "/v1/orders/"), ("PATCH", "/v1/orders"), ("OPTIONS", "/v1/tokens")]
    {
        assert_eq!(api.request(method, path, None).await.status(), StatusCode::UNAUTHORIZED, "{method} {path}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_role_can_use_exactly_the_permitted_routes() {
    let api = ClosedApi::open().await;
    let tokens = api.tokens().await;
    let (mut allowed, mut denied) = (0, 0);
    for (method, path) in api.routes().await {
        let rule = if is_page(&path) { Who::Anyone } else { who(&method.parse::<Method>().unwrap(), &path) };
        for role in Role::ALL {
            let answer = api.request(&method, &path, Some(&tokens[role.as_str()])).await;
            // No token can take the place of an invitation's code.
            let needs_code = path.starts_with("/v1/enrolment/");
            assert_eq!(answer.status() == StatusCode::UNAUTHORIZED, needs_code, "{role}: {method} {path}");
            let is_allowed = answer.status() != StatusCode::FORBIDDEN;
            assert_eq!(is_allowed, rule.has(role), "{role}: {method} {path}: {}", answer.status());
            *if is_allowed { &mut allowed } else { &mut denied } += 1;
        }
    }
    assert!(allowed > 100 && denied > 50, "too few cases: {allowed} allowed, {denied} denied");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn authenticated_caller_gets_404_for_unknown_route() {
    let api = ClosedApi::open().await;
    let tokens = api.tokens().await;
    assert_eq!(api.request("GET", "/v1/nothing", Some(&tokens["backend"])).await.status(), StatusCode::NOT_FOUND);
}
