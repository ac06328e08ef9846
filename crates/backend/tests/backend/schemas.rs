//! Opens a database of every schema version, as the program of that version wrote it (tests/python/surface/database.py).

use std::collections::BTreeMap;
use std::io::Read;

use brigade_backend::store::Store;
use brigade_backend::{Backend, Options};
use brigade_web::{Limits, serve};
use serde_json::Value;
use sqlx::{AnyPool, AssertSqlSafe, Row};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::support::{Kind, column, create_database, plain};

/// The ends of the places in a response that depend on the current time, on a kitchen that is in contact, or on this test's requests.
const VOLATILE: [&str; 6] =
    [".promise_in_ms", ".promised_in_ms", ".ready_at_p50", ".ready_at_p95", "/k1.status", ".last_used"];

/// The tables that have rows only between instances, after a restore, or during a request.
const TRANSIENT: [&str; 3] = ["bulletins", "suspended_tokens", "relayed_requests"];

/// Schema 2 marks the orders of operators, whose names may equal those of clients.
const OPERATOR_MARK: &str = "operator:";

fn read_golden(schema: u32, file: &str) -> String {
    let path = brigade_testkit::repository().join(format!("tests/golden/schemas/{schema}/{file}.gz"));
    let mut text = String::new();
    flate2::read::GzDecoder::new(std::fs::File::open(path).unwrap()).read_to_string(&mut text).unwrap();
    text
}

fn list_recorded_schemas() -> Vec<u32> {
    let folders = brigade_testkit::repository().join("tests/golden/schemas").read_dir().unwrap();
    folders.map(|folder| folder.unwrap().file_name().to_str().unwrap().parse().unwrap()).collect()
}

/// Returns a query for each table that selects the table's present columns as text.
async fn list_queries(pool: &AnyPool, kind: Kind) -> BTreeMap<String, String> {
    let columns = match kind {
        Kind::Sqlite => {
            "SELECT t.name, c.name FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.type = 'table'"
        }
        Kind::Postgres => {
            "SELECT table_name::text, column_name::text FROM information_schema.columns WHERE table_schema = 'public'"
        }
    };
    let mut tables: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for row in sqlx::query(columns).fetch_all(pool).await.unwrap() {
        tables.entry(row.get(0)).or_default().push(format!("CAST(\"{}\" AS TEXT)", row.get::<String, _>(1)));
    }
    tables.retain(|table, _| table != "_sqlx_migrations" && table != "sqlite_sequence");
    tables
        .iter()
        .map(|(table, columns)| (table.clone(), format!("SELECT {} FROM {table}", columns.join(", "))))
        .collect()
}

async fn read_rows(pool: &AnyPool, queries: &BTreeMap<String, String>) -> BTreeMap<String, Vec<Vec<String>>> {
    let mut tables = BTreeMap::new();
    for (table, query) in queries {
        let rows = sqlx::query(AssertSqlSafe(query.clone())).fetch_all(pool).await.unwrap();
        let read = |row: &sqlx::any::AnyRow, n| row.get::<String, _>(n).trim_start_matches(OPERATOR_MARK).to_owned();
        let mut rows: Vec<Vec<String>> =
            rows.iter().map(|row| (0..row.len()).map(|n| read(row, n)).collect()).collect();
        // A database that began with batches has no single log lines.
        let is_unused = TRANSIENT.contains(&&**table) || (table == "logs" && queries.contains_key("log_batches"));
        assert!(!rows.is_empty() || is_unused, "table {table} is empty");
        rows.sort();
        tables.insert(table.clone(), rows);
    }
    tables
}

/// Lists the places where `now` lacks or contradicts a value of `then`.
fn find_losses(place: &str, then: &Value, now: &Value) -> Vec<String> {
    match (then, now) {
        _ if VOLATILE.iter().any(|end| place.ends_with(end)) => Vec::new(),
        (Value::Object(fields), Value::Object(_)) => {
            fields.iter().flat_map(|(name, value)| find_losses(&format!("{place}.{name}"), value, &now[name])).collect()
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            old.iter().zip(new).flat_map(|(old, new)| find_losses(&format!("{place}[]"), old, new)).collect()
        }
        (Value::String(old), Value::String(new)) if new.strip_prefix(OPERATOR_MARK) == Some(old) => Vec::new(),
        _ if then == now => Vec::new(),
        _ => vec![format!("{place} was {then}, but is {now}")],
    }
}

/// Checks that the API shows what the old program showed, to the holders of the old tokens.
async fn check_responses(options: Options, recorded: &Value) -> Vec<String> {
    let router = Backend::open(options, CancellationToken::new()).await.unwrap().router();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let _server =
        AbortOnDropHandle::new(tokio::spawn(serve(listener, router, Limits::default(), CancellationToken::new())));
    let read = async |role: &str, path: &str| -> Value {
        let request = plain().get(format!("{url}{path}")).bearer_auth(recorded["tokens"][role].as_str().unwrap());
        request.send().await.unwrap().error_for_status().unwrap().json().await.unwrap()
    };
    let mut losses = Vec::new();
    for (path, then) in recorded["responses"].as_object().unwrap() {
        losses.extend(find_losses(path, then, &read("operator", path).await));
    }
    assert_eq!(column(&read("client", "/v1/orders").await, "id"), ["open", "cancelled", "ready"]);
    losses
}

async fn check_schema(kind: Kind, name: &str, schema: u32) -> Vec<String> {
    let dir = tempfile::tempdir().unwrap();
    let Some(options) = create_database(kind, dir.path()).await else { return Vec::new() };
    sqlx::any::install_default_drivers();
    let url = if options.is_postgres() { options.database.clone() } else { format!("{}?mode=rwc", options.database) };
    let pool = AnyPool::connect(&url).await.unwrap();
    sqlx::raw_sql(AssertSqlSafe(read_golden(schema, &format!("{name}.sql")))).execute(&pool).await.unwrap();
    let queries = list_queries(&pool, kind).await;
    // Loading a dump counts as a restore, which would suspend the tokens. An upgrade keeps the tables in place.
    if queries.contains_key("tokens_origin") {
        sqlx::raw_sql("UPDATE tokens_origin SET table_oid = (SELECT table_oid FROM tokens_table)")
            .execute(&pool)
            .await
            .unwrap();
    }
    let before = read_rows(&pool, &queries).await;
    pool.close().await;

    Store::open(&options).await.unwrap();
    let pool = AnyPool::connect(&url).await.unwrap();
    for (table, rows) in read_rows(&pool, &queries).await {
        assert_eq!(rows, before[&table], "the migration from schema {schema} changed the rows of {table}");
    }
    let recorded = serde_json::from_str(&read_golden(schema, &format!("{name}.json"))).unwrap();
    let mut losses = check_responses(options, &recorded).await;
    // Since schema 6, an instance answers most exchanges from memory, so it shows a later contact than it has stored.
    losses.retain(|loss| schema < 6 || !loss.starts_with("/v1/kitchens/k1.last_contact_at "));
    losses.into_iter().map(|loss| format!("schema {schema}: {loss}")).collect()
}

async fn check_all_schemas(kind: Kind, name: &str) {
    let mut losses = Vec::new();
    for schema in list_recorded_schemas() {
        losses.extend(check_schema(kind, name, schema).await);
    }
    assert!(losses.is_empty(), "{}", losses.join("\n"));
}

#[tokio::test]
async fn sqlite_database_of_every_schema_keeps_all_rows() {
    check_all_schemas(Kind::Sqlite, "sqlite").await;
}

#[tokio::test]
async fn postgres_database_of_every_schema_keeps_all_rows() {
    check_all_schemas(Kind::Postgres, "postgres").await;
}
