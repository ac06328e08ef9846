//! Starts one PostgreSQL server for this test binary, and creates a database for each test.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::postgres_server::Server;

static SHARED: LazyLock<Option<Server>> = LazyLock::new(|| Server::start(""));
static NEXT: AtomicU32 = AtomicU32::new(1);

/// Creates a database and returns its URL. Returns None if PostgreSQL is not installed; panics instead if BRIGADE_NEEDS_POSTGRES is set.
pub fn fresh() -> Option<String> {
    let (server, name) = (SHARED.as_ref()?, format!("t{}", NEXT.fetch_add(1, Ordering::Relaxed)));
    server.query(&format!("CREATE DATABASE {name}"));
    Some(format!("postgres:///{name}?host={}&port={}&user=postgres", server.dir.display(), server.port))
}
