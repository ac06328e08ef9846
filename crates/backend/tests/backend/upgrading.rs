//! Tests migration from the first schema version, and the handling of SQLite files.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use brigade_backend::store::Store;
use brigade_backend::{Backend, Options};
use brigade_web::access::token::hash;
use brigade_web::{Limits, serve};
use serde_json::json;
use sqlx::migrate::{Migration, MigrationType, Migrator};
use sqlx::{AnyPool, AssertSqlSafe, SqlSafeStr};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::support::{Instance, Kind, column, create_database, plain};

/// Creates a database with the first schema version. Adds one order for each token, using the token as the order's ID.
async fn fill_old_database(url: &str, serial: &str) -> AnyPool {
    sqlx::any::install_default_drivers();
    let pool = AnyPool::connect(url).await.unwrap();
    let schema = AssertSqlSafe(include_str!("../../src/store/schema.sql").replace("{serial}", serial));
    let first = Migration::new(1, "the tables".into(), MigrationType::Simple, schema.into_sql_str(), false);
    Migrator::with_migrations(vec![first]).run(&pool).await.unwrap();
    for (key, role, name) in [("a", "client", "Shop A"), ("..", "client", "b"), ("c", "operator", "operator")] {
        let token = sqlx::query("INSERT INTO tokens VALUES ($1, $2, $3, 1)");
        token.bind(hash(key)).bind(role).bind(name).execute(&pool).await.unwrap();
        let order = sqlx::query("INSERT INTO orders VALUES ($1, $2, $3, 1, 'WAITING', '', 0, 0, '', '', 1, 1, 1)");
        order.bind(key).bind(r#"{"items":["margherita"]}"#).bind(name).execute(&pool).await.unwrap();
    }
    pool
}

async fn check_upgrade(api: &Instance) {
    let orders = async |token: &str| column(&api.read(token, "/v1/orders").await.1, "id");
    assert_eq!(orders("c").await.len(), 3, "an operator keeps their token");
    assert_eq!(orders("a").await, ["a"]);
    assert_eq!(orders("..").await, [".."]);
    assert_eq!(orders(&api.operator).await.len(), 3);
    assert!(orders(&api.add_client("t1", "operator").await).await.is_empty());
    let id = &hash("a")[..16];
    assert!(column(&api.get("/v1/tokens").await, "id").contains(&json!(id)));
    api.delete(&api.operator, &format!("/v1/tokens/{id}")).await;
    assert_eq!(api.read("a", "/v1/orders").await.0, 401);
    assert_eq!(orders(&api.add_client("t2", "Shop A").await).await, ["a"]);
}

fn read_modes(dir: &Path) -> Vec<u32> {
    dir.read_dir().unwrap().map(|file| file.unwrap().metadata().unwrap().permissions().mode() & 0o777).collect()
}

#[tokio::test]
async fn old_sqlite_database_is_migrated_and_made_private() {
    let dir = tempfile::tempdir().unwrap();
    let options = create_database(Kind::Sqlite, dir.path()).await.unwrap();
    fill_old_database(&format!("{}?mode=rwc", options.database), "INTEGER PRIMARY KEY AUTOINCREMENT")
        .await
        .close()
        .await;
    std::fs::set_permissions(dir.path().join("brigade.db"), PermissionsExt::from_mode(0o644)).unwrap();
    let api = Instance::start(options).await;
    check_upgrade(&api).await;
    assert_eq!(read_modes(dir.path()), [0o600; 4]);

    let backup =
        AnyPool::connect(&format!("sqlite://{}/brigade.db.schema-1.backup", dir.path().display())).await.unwrap();
    let count = async |sql: &'static str| sqlx::query(sql).fetch_all(&backup).await.unwrap().len();
    assert_eq!((count("SELECT version FROM _sqlx_migrations").await, count("SELECT id FROM orders").await), (1, 3));
}

async fn create_old_sqlite_database(dir: &Path) -> Options {
    let options = create_database(Kind::Sqlite, dir).await.unwrap();
    fill_old_database(&format!("{}?mode=rwc", options.database), "INTEGER PRIMARY KEY AUTOINCREMENT")
        .await
        .close()
        .await;
    options
}

#[tokio::test]
async fn failed_backup_prevents_migration() {
    let dir = tempfile::tempdir().unwrap();
    let options = create_old_sqlite_database(dir.path()).await;
    let obstacle = dir.path().join("brigade.db.schema-1.backup.partial");
    std::fs::create_dir(&obstacle).unwrap();
    let error = Store::open(&options).await.err().expect("the copy can't be written");
    assert!(error.to_string().contains("brigade.db.schema-1.backup"), "{error}");

    std::fs::remove_dir(&obstacle).unwrap();
    Store::open(&options).await.unwrap();
    assert!(dir.path().join("brigade.db.schema-1.backup").exists(), "the first attempt left schema 1 in place");
}

/// Returns the status with which a backend answers a request for a new token.
async fn try_to_issue_token(options: Options, token: &str) -> u16 {
    let router = Backend::open(options, CancellationToken::new()).await.unwrap().router();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let request = plain().post(format!("http://{}/v1/tokens", listener.local_addr().unwrap())).bearer_auth(token);
    let _server =
        AbortOnDropHandle::new(tokio::spawn(serve(listener, router, Limits::default(), CancellationToken::new())));
    let request = request.header("idempotency-key", "new").json(&json!({ "name": "ann", "role": "operator" }));
    request.send().await.unwrap().status().as_u16()
}

#[tokio::test]
async fn old_operator_token_is_root_until_one_is_configured() {
    let dir = tempfile::tempdir().unwrap();
    let options = create_old_sqlite_database(dir.path()).await;
    let with = |token: Option<&str>| Options { operator_token: token.map(str::to_owned), ..options.clone() };
    assert_eq!(try_to_issue_token(with(None), "c").await, 201);
    assert_eq!(try_to_issue_token(with(Some("another root token")), "c").await, 403);
    assert_eq!(try_to_issue_token(with(Some("c")), "a").await, 403);
    assert_eq!(
        try_to_issue_token(with(None), "c").await,
        401,
        "a token that was configured ends with its configuration"
    );
}

#[tokio::test]
async fn old_postgres_database_is_migrated() {
    let Some(options) = create_database(Kind::Postgres, Path::new("")).await else { return };
    fill_old_database(&options.database, "BIGSERIAL PRIMARY KEY").await.close().await;
    check_upgrade(&Instance::start(options).await).await;
}

#[tokio::test]
async fn new_sqlite_files_are_private() {
    let dir = tempfile::tempdir().unwrap();
    let _api = Instance::start(create_database(Kind::Sqlite, dir.path()).await.unwrap()).await;
    assert_eq!(read_modes(dir.path()), [0o600; 3]);
}

/// Checks the version of the bundled SQLite. Older versions can corrupt a database in WAL mode, but sqlx still accepts those versions.
#[tokio::test]
async fn bundled_sqlite_contains_wal_fix() {
    let pool = sqlx::SqlitePool::connect("sqlite::memory:").await.unwrap();
    let version: String = sqlx::query_scalar("SELECT sqlite_version()").fetch_one(&pool).await.unwrap();
    assert!(version.split('.').map(|part| part.parse::<u32>().unwrap()).ge([3, 51, 3]), "{version}");
}
