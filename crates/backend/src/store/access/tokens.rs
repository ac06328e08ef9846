//! Stores the hashes of bearer tokens, with their holders and lifetimes.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_host::clock::wall_ms;

use crate::store::changes::{REVOCATION, add_change};
use crate::store::{Error, Store, flag, int, number, text};

pub use brigade_api::backend::token::Role;

/// The `added_by` of the operator tokens in a database that was upgraded from release 0.1.0. No token's name contains a space.
pub(crate) const FIRST_RELEASE: &str = "release 0.1.0";

/// The holder of a token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    pub role: Role,
    /// Name of the client or operator, or ID of the kitchen.
    pub name: String,
}

impl Holder {
    /// Returns the name that is recorded as the owner when this holder places an order. A prefix is added to an operator's name, so that a
    /// client with the same name can't access the operator's orders.
    pub fn owner(&self) -> String {
        match self.role {
            Role::Client => self.name.clone(),
            Role::Kitchen | Role::Operator => format!("{}:{}", self.role.as_str(), self.name),
        }
    }

    /// Returns the owner whose orders this holder may access. None means all orders.
    pub fn scope(&self) -> Option<String> {
        (self.role != Role::Operator).then(|| self.owner())
    }
}

impl std::fmt::Display for Holder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.role.as_str(), self.name)
    }
}

/// A row of the `tokens` table.
#[derive(Clone, Debug)]
pub struct TokenRow {
    pub id: String,
    pub hash: String,
    pub holder: Holder,
    /// Wall-clock time when the token was added, in milliseconds since 1970.
    pub added_wall: u64,
    /// Name of the caller that added the token. Empty if the token was added by an earlier release.
    pub added_by: String,
    /// None if the token never expires.
    pub life_ms: Option<u64>,
    /// Time of the last use, in hours since 1970.
    pub used_hour: Option<u64>,
    /// The group of kitchens to which an operator's token is limited.
    pub group: Option<brigade_protocol::Id>,
    /// True for a token from a backup, which may have been revoked since. It grants nothing until it is kept.
    pub is_suspended: bool,
}

impl TokenRow {
    /// Returns true for an operator's token from release 0.1.0, in which every operator could issue tokens.
    pub(crate) fn is_founding_operator(&self) -> bool {
        self.holder.role == Role::Operator && self.added_by == FIRST_RELEASE
    }

    pub fn ends_wall(&self) -> Option<u64> {
        self.life_ms.map(|life_ms| self.added_wall + life_ms)
    }
}

fn token_of(row: &AnyRow) -> Result<TokenRow, Error> {
    let (id, hash, role) = (text(row, "id")?, text(row, "hash")?, text(row, "role")?);
    let role = Role::from_word(&role).ok_or_else(|| Error::Content(format!("a token's role is {role:?}")))?;
    Ok(TokenRow {
        // Earlier versions stored no ID, so derive one from the hash, as `token_in` does.
        id: if id.is_empty() { hash.chars().take(16).collect() } else { id },
        hash,
        holder: Holder { role, name: text(row, "name")? },
        added_wall: number(row, "created_wall")?,
        added_by: text(row, "added_by")?,
        life_ms: Some(number(row, "life_ms")?).filter(|ms| *ms > 0),
        used_hour: Some(number(row, "used_hour")?).filter(|hour| *hour > 0),
        group: crate::store::maybe_id(&text(row, "group_name")?)?,
        is_suspended: flag(row, "suspended")?,
    })
}

impl Store {
    /// Returns the token with this hash, even if it has expired.
    pub async fn token(&self, hash: &str) -> Result<Option<TokenRow>, Error> {
        let row =
            sqlx::query("SELECT * FROM token_states WHERE hash = $1").bind(hash).fetch_optional(&self.read).await?;
        row.as_ref().map(token_of).transpose()
    }

    pub(crate) async fn token_by_id(&self, id: &str) -> Result<Option<TokenRow>, Error> {
        self.read_with(id, |c, id| Box::pin(token_in(c, id))).await
    }

    /// Returns all tokens, oldest first.
    pub async fn tokens(&self) -> Result<Vec<TokenRow>, Error> {
        let rows = sqlx::query("SELECT * FROM token_states ORDER BY created_wall, id").fetch_all(&self.read).await?;
        rows.iter().map(token_of).collect()
    }
}

/// Reads the token with this ID within a transaction.
pub(crate) async fn token_in(connection: &mut AnyConnection, id: &str) -> Result<Option<TokenRow>, Error> {
    let sql = "SELECT * FROM token_states WHERE id = $1 OR (id = '' AND substr(hash, 1, 16) = $1)";
    sqlx::query(sql).bind(id).fetch_optional(connection).await?.as_ref().map(token_of).transpose()
}

/// Stores a token. Returns false if its ID or hash already exists.
pub async fn add_token(connection: &mut AnyConnection, new: &TokenRow) -> Result<bool, Error> {
    list_restored_tokens(connection).await?;
    let sql = "INSERT INTO tokens (id, hash, role, name, created_wall, added_by, life_ms, group_name) \
               VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT DO NOTHING";
    let query = sqlx::query(sql).bind(&new.id).bind(&new.hash).bind(new.holder.role.as_str()).bind(&new.holder.name);
    let query = query.bind(int(new.added_wall)).bind(&new.added_by).bind(int(new.life_ms.unwrap_or(0)));
    let is_added =
        query.bind(crate::store::orders::word(&new.group)).execute(&mut *connection).await?.rows_affected() == 1;
    if is_added {
        // A kitchen's token from a file may be the same as one that was suspended and then replaced.
        sqlx::query("DELETE FROM suspended_tokens WHERE hash = $1").bind(&new.hash).execute(connection).await?;
    }
    Ok(is_added)
}

/// Lists the tokens that `pg_restore` has brought, so that each can be kept by itself, and a new one is not taken for one of them.
async fn list_restored_tokens(connection: &mut AnyConnection) -> Result<(), Error> {
    let sql = "UPDATE tokens_origin SET table_oid = (SELECT table_oid FROM tokens_table) WHERE table_oid <> (SELECT table_oid FROM tokens_table)";
    if sqlx::query(sql).execute(&mut *connection).await?.rows_affected() > 0 {
        suspend_tokens(connection).await?;
    }
    Ok(())
}

pub(crate) async fn suspend_tokens(connection: &mut AnyConnection) -> Result<(), Error> {
    let sql =
        "INSERT INTO suspended_tokens SELECT hash FROM tokens WHERE hash NOT IN (SELECT hash FROM suspended_tokens)";
    Ok(sqlx::query(sql).execute(connection).await.map(drop)?)
}

/// Ends a token's suspension.
pub(crate) async fn keep_token(connection: &mut AnyConnection, hash: &str) -> Result<(), Error> {
    list_restored_tokens(connection).await?;
    sqlx::query("DELETE FROM suspended_tokens WHERE hash = $1").bind(hash).execute(&mut *connection).await?;
    add_change(connection, REVOCATION, "", wall_ms()).await
}

pub async fn record_use(connection: &mut AnyConnection, hash: &str, hour: u64) -> Result<(), Error> {
    let sql = "UPDATE tokens SET used_hour = $1 WHERE hash = $2 AND used_hour < $1";
    sqlx::query(sql).bind(int(hour)).bind(hash).execute(connection).await?;
    Ok(())
}

/// Deletes a token, and notifies all instances.
pub(crate) async fn remove_token(connection: &mut AnyConnection, hash: &str) -> Result<(), Error> {
    sqlx::query("DELETE FROM tokens WHERE hash = $1").bind(hash).execute(&mut *connection).await?;
    add_change(connection, REVOCATION, "", wall_ms()).await
}

/// Gives a token to another holder. Returns false if `from` no longer has it.
pub(crate) async fn pass_token(
    connection: &mut AnyConnection,
    id: &str,
    from: &Holder,
    to: &Holder,
) -> Result<bool, Error> {
    let query = sqlx::query("UPDATE tokens SET name = $1 WHERE id = $2 AND name = $3");
    Ok(query.bind(&to.name).bind(id).bind(&from.name).execute(connection).await?.rows_affected() == 1)
}

/// Deletes all tokens of a holder, and notifies all instances.
pub(crate) async fn remove_tokens(connection: &mut AnyConnection, holder: &Holder) -> Result<(), Error> {
    let query = sqlx::query("DELETE FROM tokens WHERE role = $1 AND name = $2");
    let done = query.bind(holder.role.as_str()).bind(&holder.name).execute(&mut *connection).await?;
    if done.rows_affected() == 0 { Ok(()) } else { add_change(connection, REVOCATION, &holder.name, wall_ms()).await }
}
