//! A claim determines which backend instance polls a kitchen. If an instance stops renewing its claim, another instance takes over the
//! claim. It would do no harm if two instances polled the same kitchen, because their exchanges are serialized by the lock on the kitchen's
//! row.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;

use crate::store::{Error, Store, id, int, number, text};

/// A row of the `claims` table.
#[derive(Clone, Debug)]
pub struct Claim {
    pub kitchen: Id,
    /// ID of the instance that polls the kitchen.
    pub instance: String,
    /// Incremented each time the claim is renewed.
    pub beat: u64,
}

fn claim_of(row: &AnyRow) -> Result<Claim, Error> {
    let kitchen = id(&text(row, "kitchen")?)?;
    Ok(Claim { kitchen, instance: text(row, "instance")?, beat: number(row, "beat")? })
}

impl Store {
    /// Returns all claims.
    pub async fn claims(&self) -> Result<Vec<Claim>, Error> {
        sqlx::query("SELECT * FROM claims").fetch_all(&self.read).await?.iter().map(claim_of).collect()
    }
}

/// Claims a kitchen for an instance. If the kitchen is already claimed, takes over the claim only if its renewal counter still equals
/// `seen_beat`. Returns false if another instance won the race.
pub async fn claim(
    connection: &mut AnyConnection,
    kitchen: &Id,
    instance: &str,
    seen_beat: Option<u64>,
) -> Result<bool, Error> {
    let done = match seen_beat {
        None => {
            let sql =
                "INSERT INTO claims (kitchen, instance, beat) VALUES ($1, $2, 1) ON CONFLICT (kitchen) DO NOTHING";
            sqlx::query(sql).bind(kitchen.as_str()).bind(instance).execute(connection).await?
        }
        Some(beat) => {
            let sql = "UPDATE claims SET instance = $1, beat = beat + 1 WHERE kitchen = $2 AND beat = $3";
            sqlx::query(sql).bind(instance).bind(kitchen.as_str()).bind(int(beat)).execute(connection).await?
        }
    };
    Ok(done.rows_affected() == 1)
}

/// Renews all claims that an instance holds, by incrementing their renewal counters (`beat`).
pub(crate) async fn renew_claims(connection: &mut AnyConnection, instance: &str) -> Result<(), Error> {
    sqlx::query("UPDATE claims SET beat = beat + 1 WHERE instance = $1").bind(instance).execute(connection).await?;
    Ok(())
}
