//! Bearer tokens: generated here, shown once, and stored as SHA-256 hashes. A fast hash is sufficient, because a token has 256 random bits.

use serde::{Deserialize, Serialize};
use sqlx::AnyConnection;

use brigade_net::secret;

use super::{Error, Store, int, text};

/// Access rights of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// May access orders only.
    Client,
    /// May call the exchange endpoint for one kitchen.
    Kitchen,
    /// May access everything except the exchange endpoint.
    Operator,
}

impl Role {
    /// Returns the name used in the database and in error responses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Client => "client",
            Self::Kitchen => "kitchen",
            Self::Operator => "operator",
        }
    }

    fn from_word(word: &str) -> Option<Self> {
        [Self::Client, Self::Kitchen, Self::Operator].into_iter().find(|role| role.as_str() == word)
    }
}

/// The holder of a token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    pub role: Role,
    /// Name of the client or operator, or ID of the kitchen.
    pub name: String,
}

pub fn new_token() -> String {
    secret::draw("bg_")
}

impl Store {
    /// Returns the holder of a token, or None if the token is unknown.
    pub async fn holder(&self, token: &str) -> Result<Option<Holder>, Error> {
        let query = sqlx::query("SELECT role, name FROM tokens WHERE hash = $1").bind(secret::digest(token));
        let Some(row) = query.fetch_optional(&self.read).await? else { return Ok(None) };
        let role = text(&row, "role")?;
        let role = Role::from_word(&role).ok_or_else(|| Error::Content(format!("a token's role is {role:?}")))?;
        Ok(Some(Holder { role, name: text(&row, "name")? }))
    }
}

/// Stores the hash of a token. If the token already exists, its holder is left unchanged.
pub async fn add_token(connection: &mut AnyConnection, token: &str, holder: &Holder, wall: u64) -> Result<(), Error> {
    let sql =
        "INSERT INTO tokens (hash, role, name, created_wall) VALUES ($1, $2, $3, $4) ON CONFLICT (hash) DO NOTHING";
    let query =
        sqlx::query(sql).bind(secret::digest(token)).bind(holder.role.as_str()).bind(&holder.name).bind(int(wall));
    query.execute(connection).await?;
    Ok(())
}

/// Deletes all tokens of a holder. Returns the number of deleted tokens.
pub async fn remove_tokens(connection: &mut AnyConnection, holder: &Holder) -> Result<u64, Error> {
    let query = sqlx::query("DELETE FROM tokens WHERE role = $1 AND name = $2");
    let done = query.bind(holder.role.as_str()).bind(&holder.name).execute(connection).await?;
    Ok(done.rows_affected())
}
