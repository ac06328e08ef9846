//! Test helpers that start a backend on a free port with its own database, and send requests to it.

use std::future::Future;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use brigade_backend::store::{AuditEntry, Holder, Role};
use brigade_backend::{Backend, NewToken, Options};
use brigade_net::tls::Dialer;
use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};
use brigade_web::{Limits, serve};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::kitchen::FakeKitchen;
use super::postgres;
use super::routes::described::Got;

/// The database that a test runs against.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    Sqlite,
    Postgres,
}

/// Defines a test that runs against both databases: `both! { async fn name(site: Site) { … } }`.
macro_rules! both {
    ($(async fn $name:ident($site:ident: Site) $body:block)*) => {
        $(
            mod $name {
                use super::*;
                async fn check(mut $site: Site) { let _ = &mut $site; $body }
                #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
                async fn sqlite() {
                    check(Site::open($crate::support::Kind::Sqlite).await.expect("SQLite is always available")).await;
                }
                #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
                async fn postgres() {
                    if let Some(site) = Site::open($crate::support::Kind::Postgres).await { check(site).await; }
                }
            }
        )*
    };
}
pub(crate) use both;

/// The wait of a long poll, in milliseconds. A poll that lasts this long has missed its wake-up.
pub const POLL_MS: u64 = 12_000;

/// Creates an HTTP client without TLS.
pub fn plain() -> reqwest::Client {
    Dialer::plain().http().build().expect("the client can be built")
}

/// A database with one backend instance.
pub struct Site {
    pub options: Options,
    pub first: Instance,
    _dir: tempfile::TempDir,
}

/// A running backend instance.
pub struct Instance {
    pub backend: Backend,
    pub url: String,
    pub operator: String,
    /// The root token (`operator_token` in the configuration).
    pub root: String,
    pub client: String,
    /// How far the instance's monotonic clock is ahead of the system's monotonic clock, in milliseconds.
    pub ahead_ms: Arc<AtomicU64>,
    stopped_at: Arc<OnceLock<[u64; 2]>>,
    stop: CancellationToken,
    http: reqwest::Client,
}

impl Drop for Instance {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

/// Returns the options for an empty database. None if PostgreSQL is not installed.
pub async fn create_database(kind: Kind, dir: &std::path::Path) -> Option<Options> {
    let database = match kind {
        Kind::Sqlite => format!("sqlite://{}", dir.join("brigade.db").display()),
        Kind::Postgres => tokio::task::spawn_blocking(postgres::fresh).await.unwrap()?,
    };
    // Raise the rate limit, because `wait_for` polls in a tight loop.
    Some(Options { database, requests_per_s: 1_000_000, ..Options::default() })
}

/// Returns the value of `field` for each item on a page.
pub fn column(page: &Value, field: &str) -> Vec<Value> {
    page["items"].as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

impl Site {
    pub async fn open(kind: Kind) -> Option<Self> {
        let dir = tempfile::tempdir().unwrap();
        let options = create_database(kind, dir.path()).await?;
        let first = Instance::start(options.clone()).await;
        Some(Self { options, first, _dir: dir })
    }

    /// Opens a site on a given database.
    pub async fn on(database: String, options: Options) -> Self {
        let options = Options { database, requests_per_s: 1_000_000, ..options };
        Self { first: Instance::start(options.clone()).await, options, _dir: tempfile::tempdir().unwrap() }
    }

    pub fn path(&self, name: &str) -> std::path::PathBuf {
        self._dir.path().join(name)
    }

    /// Starts another backend instance that shares the same database.
    pub async fn another(&self) -> Instance {
        Instance::start_with_clock(self.options.clone(), self.first.stopped_at.clone()).await
    }
}

/// Returns the monotonic time and the wall-clock time.
fn read_clocks() -> [u64; 2] {
    [brigade_host::clock::boottime_ms(), brigade_host::clock::wall_ms()]
}

impl Instance {
    /// Runs a statement in the instance's database.
    pub async fn execute(&self, sql: &'static str) {
        self.backend
            .store()
            .write(move |c| Box::pin(async move { Ok(sqlx::raw_sql(sql).execute(c).await?) }))
            .await
            .unwrap();
    }

    pub async fn count_beats(&self, kitchen: &str) -> u64 {
        self.backend.store().kitchen(&kitchen.parse().unwrap()).await.unwrap().unwrap().beat
    }

    pub async fn start(options: Options) -> Self {
        Self::start_with_clock(options, Arc::default()).await
    }

    /// From now on, only `ahead_ms` moves a clock of this site's instances. A test can then stop just short of a limit.
    pub fn stop_clock(&self) {
        self.stopped_at.get_or_init(read_clocks);
    }

    /// Lets as much time pass as a kitchen must be silent before its restored copy may call.
    pub fn wait_out_old_cluster(&self) {
        self.ahead_ms.fetch_add(Options::default().unreachable_ms, Ordering::Relaxed);
    }

    async fn start_with_clock(mut options: Options, stopped_at: Arc<OnceLock<[u64; 2]>>) -> Self {
        let root = options.operator_token.get_or_insert_with(|| "r".repeat(40)).clone();
        let (stop, ahead_ms) = (CancellationToken::new(), Arc::new(AtomicU64::new(0)));
        let (ahead, stopped) = (ahead_ms.clone(), stopped_at.clone());
        let read = move || stopped.get().copied().unwrap_or_else(read_clocks);
        let wall_clock = Arc::new({
            let read = read.clone();
            move || read()[1]
        });
        let clock = Arc::new(move || read()[0] + ahead.load(Ordering::Relaxed));
        let backend = Backend::open_with_clocks(options, clock, wall_clock, stop.clone()).await.unwrap();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(serve(listener, backend.router(), Limits::default(), stop.clone()));
        tokio::spawn(backend.clone().run(Dialer::plain(), stop.clone()));
        let token = |role, name: &str| {
            backend.tokens.issue_token(
                NewToken::new(Holder { role, name: name.to_owned() }, None),
                None,
                AuditEntry::default(),
            )
        };
        let operator = token(Role::Operator, "ann").await.unwrap().1.unwrap();
        let client = token(Role::Client, "shop").await.unwrap().1.unwrap();
        Self {
            backend,
            url,
            operator,
            root,
            client,
            ahead_ms,
            stopped_at,
            stop,
            http: Dialer::plain().http().build().expect("the client can be built"),
        }
    }

    pub async fn call(&self, token: &str, method: Method, path: &str, body: Option<&Value>) -> (StatusCode, Value) {
        let mut request = self.http.request(method, format!("{}{path}", self.url)).bearer_auth(token);
        if let Some(body) = body {
            request = request.json(body);
        }
        self.send(request).await
    }

    /// Sends a POST request with an idempotency key.
    pub async fn create(&self, token: &str, path: &str, key: &str, body: &Value) -> (StatusCode, Value) {
        let request = self.http.post(format!("{}{path}", self.url)).bearer_auth(token);
        self.send(request.header("idempotency-key", key).json(body)).await
    }

    /// Adds a client token, and returns its secret.
    pub async fn add_client(&self, id: &str, name: &str) -> String {
        let (status, body) =
            self.create(&self.root, "/v1/tokens", id, &json!({ "name": name, "role": "client" })).await;
        assert_eq!(status, StatusCode::CREATED, "{body}");
        body["token"].as_str().unwrap().to_owned()
    }

    pub async fn read(&self, token: &str, path: &str) -> (StatusCode, Value) {
        self.call(token, Method::GET, path, None).await
    }

    pub async fn delete(&self, token: &str, path: &str) -> (StatusCode, Value) {
        self.call(token, Method::DELETE, path, None).await
    }

    /// Opens an order's event stream. Reads fail if the stream is still open after 30 s.
    pub async fn follow(&self, token: &str, order: &str) -> reqwest::Response {
        let request = self.http.get(format!("{}/v1/orders/{order}/events", self.url)).bearer_auth(token);
        request.timeout(Duration::from_secs(30)).send().await.unwrap()
    }

    async fn send(&self, request: reqwest::RequestBuilder) -> (StatusCode, Value) {
        let request = request.build().unwrap();
        let (method, path) = (request.method().to_string(), request.url().path().to_owned());
        let response = self.http.execute(request).await.unwrap();
        let (status, headers) = (response.status(), response.headers().clone());
        let text = response.text().await.unwrap();
        crate::routes::check_response(&method, &path, &Got { status: status.as_u16(), headers: &headers, text: &text });
        (status, serde_json::from_str(&text).unwrap_or(Value::String(text)))
    }

    pub async fn get(&self, path: &str) -> Value {
        let (status, body) = self.call(&self.operator, Method::GET, path, None).await;
        assert_eq!(status, StatusCode::OK, "{path}: {body}");
        body
    }

    /// Returns the token to use for a request to `path`. Routes that can issue kitchen tokens need the root token. All other routes use the
    /// operator's token.
    fn token_for(&self, path: &str) -> &str {
        let issues = path.starts_with("/v1/kitchens/") && !path.ends_with("/configuration");
        if issues { &self.root } else { &self.operator }
    }

    pub async fn put(&self, path: &str, body: &Value) -> (StatusCode, Value) {
        self.call(self.token_for(path), Method::PUT, path, Some(body)).await
    }

    pub async fn post(&self, path: &str, body: &Value) -> (StatusCode, Value) {
        self.call(self.token_for(path), Method::POST, path, Some(body)).await
    }

    /// Places an order for one margherita.
    pub async fn place(&self, order: &str) -> (StatusCode, Value) {
        let body = json!({ "items": ["margherita"] });
        self.call(&self.client, Method::PUT, &format!("/v1/orders/{order}"), Some(&body)).await
    }

    pub async fn status(&self, order: &str) -> String {
        self.get(&format!("/v1/orders/{order}")).await["status"].as_str().unwrap().to_owned()
    }

    /// Registers a kitchen and sends its first report.
    pub async fn register(&self, name: &str) -> Line {
        let (status, body) = self.put(&format!("/v1/kitchens/{name}"), &json!({})).await;
        assert_eq!(status, StatusCode::CREATED, "{body}");
        let mut line = Line {
            kitchen: FakeKitchen::new(name),
            token: body["token"].as_str().unwrap().to_owned(),
            url: self.url.clone(),
            http: self.http.clone(),
        };
        line.turn(0).await;
        line
    }
}

/// A kitchen and its connection to a backend instance.
pub struct Line {
    pub kitchen: FakeKitchen,
    pub token: String,
    pub url: String,
    pub http: reqwest::Client,
}

impl Line {
    /// Works and exchanges until the kitchen has nothing left to do.
    pub async fn finish(&mut self) {
        self.turn(0).await;
        while !self.kitchen.held.is_empty() || !self.kitchen.feed.is_empty() {
            self.kitchen.work();
            self.turn(0).await;
        }
    }

    /// Performs one exchange with the backend.
    pub async fn turn(&mut self, wait_ms: u64) -> ExchangeAnswer {
        let answer = self.send(&self.kitchen.request(), wait_ms).await;
        self.kitchen.receive(&answer);
        answer
    }

    /// Fetches the pending changes, and reports that they are carried out or refused.
    pub async fn answer_changes(&mut self, refusal: Option<&str>) {
        let answer = self.turn(0).await;
        assert!(!answer.changes.is_empty(), "no change is pending");
        self.kitchen.answer_changes(&answer, refusal);
        self.turn(0).await;
    }

    /// Sends a request to the backend and returns the response. The simulated kitchen does not see the response.
    pub async fn send(&self, request: &ExchangeRequest, wait_ms: u64) -> ExchangeAnswer {
        let (status, body) = self.try_send(&self.kitchen.id, &serde_json::to_value(request).unwrap(), wait_ms).await;
        assert_eq!(status, StatusCode::OK, "{body}");
        serde_json::from_value(body).unwrap()
    }

    pub async fn try_send(&self, kitchen: &Id, request: &Value, wait_ms: u64) -> (StatusCode, Value) {
        let url = format!("{}/v1/kitchens/{kitchen}/exchange?wait_ms={wait_ms}", self.url);
        let response = self.http.post(url).bearer_auth(&self.token).json(request).send().await.unwrap();
        (response.status(), response.json().await.unwrap())
    }
}

/// Checks `condition` repeatedly until it returns true. Panics after 20 s.
pub async fn wait_for<F: Future<Output = bool>>(what: &str, mut condition: impl FnMut() -> F) {
    let until = Instant::now() + Duration::from_secs(20);
    while !condition().await {
        assert!(Instant::now() < until, "timed out waiting for {what}");
        tokio::task::yield_now().await;
    }
}
