//! Database errors.

use std::io::ErrorKind;

use sqlx::migrate::MigrateError;

/// Why a database operation failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The database can't be opened.
    #[error("the database can't be opened")]
    Open(#[source] sqlx::Error),
    /// The PostgreSQL server has no TLS, or a certificate that is not trusted for its name.
    #[error(
        "the database server can't be verified. It needs TLS with a certificate for the host in the URL, and sslrootcert must name its \
         CA. See docs/operate/backend.md"
    )]
    Unverified(#[source] sqlx::Error),
    /// The backend can't start, because the CA file for webhooks is unusable.
    #[error("the file specified by webhooks.ca can't be used")]
    WebhookAuthority(#[source] brigade_net::tls::Error),
    /// The schema can't be migrated.
    #[error("{}", explain_migration(.0))]
    Migrate(#[source] MigrateError),
    /// The SQLite file can't be copied before a migration. The database is unchanged.
    #[error("the database was not upgraded, because it can't be copied to {}. Make room for that file", path.display())]
    Backup { path: std::path::PathBuf, source: sqlx::Error },
    /// The database did not respond, or rejected a statement.
    #[error("the database operation failed")]
    Database(#[from] sqlx::Error),
    /// The transaction that contained this write was not committed.
    #[error("the transaction was not committed: {0}")]
    Commit(String),
    /// A row contains a value that this program never writes.
    #[error("the database contains an invalid value: {0}")]
    Content(String),
    /// Every attempt conflicted with a concurrent write to the same row.
    #[error("other writers kept changing the same row: try again")]
    Contention,
}

fn explain_migration(error: &MigrateError) -> &'static str {
    match error {
        MigrateError::VersionMissing(_) => {
            "a later release has upgraded this database. Install that release again, or restore a backup from before the upgrade"
        }
        _ => "the database schema can't be migrated",
    }
}

impl Error {
    /// Returns true if a later release has upgraded the database, so that another start can't help.
    pub fn is_schema_newer(&self) -> bool {
        matches!(self, Self::Migrate(MigrateError::VersionMissing(_)))
    }

    /// Returns the message together with its cause.
    pub(crate) fn explain(&self) -> String {
        std::error::Error::source(self).map_or_else(|| self.to_string(), |cause| format!("{self}: {cause}"))
    }

    pub(super) fn open(error: sqlx::Error) -> Self {
        // rustls reports a refused certificate as invalid data.
        let is_refused = matches!(&error, sqlx::Error::Io(cause) if cause.kind() == ErrorKind::InvalidData);
        if is_refused || matches!(error, sqlx::Error::Tls(_)) { Self::Unverified(error) } else { Self::Open(error) }
    }
}
