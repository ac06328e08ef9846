//! Brings the database's schema up to date.

use sqlx::migrate::{Migration, MigrationType, Migrator};
use sqlx::{AnyConnection, AnyPool, AssertSqlSafe, SqlSafeStr};

use super::Error;
use super::access::tokens::FIRST_RELEASE;

/// Schema migrations, in order. Never edit a migration that has been released.
const MIGRATIONS: [(&str, &str); 14] = [
    ("the tables", include_str!("schema.sql")),
    ("access control", include_str!("access.sql")),
    ("changes to orders", include_str!("amendments.sql")),
    ("webhooks", include_str!("webhooks.sql")),
    ("areas, groups and rollouts", include_str!("chain.sql")),
    ("recovery, retention and scale", include_str!("scale.sql")),
    ("refused imports and webhook endpoints", include_str!("platforms.sql")),
    ("the menus of kitchens", include_str!("menus.sql")),
    ("log lines in batches", include_str!("batches.sql")),
    ("late edits and option groups", include_str!("late_edits.sql")),
    ("holds and the days of kitchens", include_str!("clocks.sql")),
    ("orders to finish upgrades", include_str!("upgrades.sql")),
    ("erasures and suspended tokens", include_str!("guests.sql")),
    ("requests to kitchens", include_str!("relay.sql")),
];

/// A statement of migration 2 that must not run, because it would lock out an operator who has no other token.
const DELETE_OPERATORS: &str = "DELETE FROM tokens WHERE role = 'operator' AND name = 'operator';";

/// Applies the missing migrations. The caller keeps other instances from migrating at the same time.
pub(super) async fn migrate(connection: &mut AnyConnection) -> Result<(), Error> {
    let (serial, counting, numbering) = match super::is_postgres(connection) {
        true => {
            ("BIGSERIAL PRIMARY KEY", include_str!("counting_postgres.sql"), include_str!("numbering_postgres.sql"))
        }
        false => ("INTEGER PRIMARY KEY AUTOINCREMENT", include_str!("counting_sqlite.sql"), ""),
    };
    let tokens_oid = if super::is_postgres(connection) { "'tokens'::regclass::oid" } else { "0" };
    let translate = |sql: &str| {
        let sql = sql.replace("{serial}", serial).replace("{counting}", counting);
        sql.replace("{numbering}", numbering).replace("{tokens_oid}", tokens_oid)
    };
    let migrations =
        (1..).zip(MIGRATIONS).map(|(version, (name, sql))| build_migration(version, name, &translate(sql)));
    let mut migrator = Migrator::with_migrations(migrations.collect::<Vec<_>>());
    migrator.set_locking(false).run_direct(None, connection, false).await.map_err(Error::Migrate)
}

/// Builds a migration with the checksum of its released text, which existing databases have recorded.
fn build_migration(version: i64, name: &'static str, released: &str) -> Migration {
    let to_sql = |text: &str| AssertSqlSafe(text.to_owned()).into_sql_str();
    let mark_operators = format!("UPDATE tokens SET added_by = '{FIRST_RELEASE}' WHERE role = 'operator';");
    Migration {
        sql: to_sql(&released.replace(DELETE_OPERATORS, &mark_operators)),
        ..Migration::new(version, name.into(), MigrationType::Simple, to_sql(released), false)
    }
}

/// Returns the schema version of a SQLite database, if it has one and `migrate` would change it.
pub(super) async fn find_outdated_schema(pool: &AnyPool) -> Result<Option<usize>, Error> {
    let table = sqlx::query("SELECT name FROM sqlite_master WHERE name = '_sqlx_migrations'");
    if table.fetch_optional(pool).await?.is_none() {
        return Ok(None);
    }
    let applied = sqlx::query("SELECT version FROM _sqlx_migrations").fetch_all(pool).await?.len();
    Ok((1..MIGRATIONS.len()).contains(&applied).then_some(applied))
}
