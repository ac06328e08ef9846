//! Reads and writes webhooks. The `deliveries` module handles the messages that are sent to them.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_types::webhook::{DeliveryState, Endpoint, Headers, Webhook};

use crate::store::{AuditEntry, Error, Store, add_audit, json, number, text, to_json};

pub(crate) fn webhook_of(row: &AnyRow) -> Result<Webhook, Error> {
    let shop = Some(text(row, "shop")?).filter(|shop| !shop.is_empty());
    Ok(Webhook { id: text(row, "id")?, url: text(row, "url")?, shop, secret: json(&text(row, "secret")?, "a secret")? })
}

pub(crate) fn endpoint_of(row: &AnyRow) -> Result<Endpoint, Error> {
    json(&text(row, "endpoint")?, "an endpoint")
}

/// Locks a webhook until the transaction ends, and returns it.
pub(crate) async fn lock_webhook(
    connection: &mut AnyConnection,
    id: &str,
) -> Result<Option<(Webhook, Endpoint)>, Error> {
    let query = sqlx::query("UPDATE webhooks SET endpoint = endpoint WHERE id = $1 RETURNING *").bind(id);
    query.fetch_optional(connection).await?.map(|row| Ok((webhook_of(&row)?, endpoint_of(&row)?))).transpose()
}

pub(crate) async fn save_endpoint(connection: &mut AnyConnection, id: &str, endpoint: &Endpoint) -> Result<(), Error> {
    sqlx::query("UPDATE webhooks SET endpoint = $1 WHERE id = $2")
        .bind(to_json(endpoint))
        .bind(id)
        .execute(connection)
        .await?;
    Ok(())
}

impl Store {
    /// Returns None if the webhook has been changed or removed.
    pub(crate) async fn read_endpoint(&self, webhook: &Webhook) -> Result<Option<Endpoint>, Error> {
        match sqlx::query("SELECT * FROM webhooks WHERE id = $1").bind(&webhook.id).fetch_optional(&self.read).await? {
            Some(row) if webhook_of(&row)? == *webhook => endpoint_of(&row).map(Some),
            Some(_) | None => Ok(None),
        }
    }

    pub async fn list_webhooks(&self) -> Result<Vec<Webhook>, Error> {
        sqlx::query("SELECT * FROM webhooks ORDER BY id").fetch_all(&self.read).await?.iter().map(webhook_of).collect()
    }

    pub(crate) async fn find_webhook(&self, id: &str) -> Result<Option<Webhook>, Error> {
        let row = sqlx::query("SELECT * FROM webhooks WHERE id = $1").bind(id).fetch_optional(&self.read).await?;
        row.as_ref().map(webhook_of).transpose()
    }

    /// Returns the number of deliveries in each state, in the order of `DeliveryState::ALL`. Counting stops at 100,000.
    pub async fn count_deliveries(&self, id: &str) -> Result<[u64; 3], Error> {
        let sql = "SELECT CAST(COUNT(*) AS BIGINT) AS total FROM \
                   (SELECT 1 AS one FROM deliveries WHERE webhook = $1 AND state = $2 LIMIT 100000) AS counted";
        let mut counts = [0; 3];
        for state in DeliveryState::ALL {
            let row = sqlx::query(sql).bind(id).bind(state.as_str()).fetch_one(&self.read).await?;
            counts[state as usize] = number(&row, "total")?;
        }
        Ok(counts)
    }
}

/// Adds or changes a webhook. An existing one keeps its secret, unless `rotate_secret` is set.
/// If there are `headers`, they replace those that the receiver requires.
pub async fn put_webhook(
    connection: &mut AnyConnection,
    mut new: Webhook,
    rotate_secret: bool,
    headers: Option<Headers>,
    entry: AuditEntry,
) -> Result<(), Error> {
    let (before, endpoint) = lock_webhook(connection, &new.id).await?.unzip();
    new.secret = before.as_ref().filter(|_| !rotate_secret).map_or(new.secret, |before| before.secret.clone());
    let mut endpoint = endpoint.unwrap_or_default();
    endpoint.follow_change(before.as_ref(), &new, headers, brigade_host::clock::wall_ms());
    // Delete any deliveries left over from an earlier webhook with this ID. A delivery can be left over if an order changes while the
    // webhook is being removed.
    delete_orphans(connection, &new.id).await?;
    let shop = new.shop.unwrap_or_default();
    // If the webhook now belongs to a different shop, that shop must not receive deliveries that were meant for the previous one.
    let sql = "DELETE FROM deliveries WHERE webhook = $1 AND shop <> $2";
    sqlx::query(sql).bind(&new.id).bind(&shop).execute(&mut *connection).await?;
    let sql = "INSERT INTO webhooks (id, url, shop, secret) VALUES ($1, $2, $3, $4) ON CONFLICT (id) DO UPDATE \
               SET url = $2, shop = $3, secret = CASE WHEN $5 = 1 THEN $4 ELSE webhooks.secret END";
    let query = sqlx::query(sql).bind(&new.id).bind(new.url).bind(shop);
    query.bind(to_json(&new.secret)).bind(i64::from(rotate_secret)).execute(&mut *connection).await?;
    save_endpoint(connection, &new.id, &endpoint).await?;
    add_audit(connection, &entry).await
}

pub async fn remove_webhook(connection: &mut AnyConnection, id: String, entry: AuditEntry) -> Result<(), Error> {
    sqlx::query("DELETE FROM webhooks WHERE id = $1").bind(&id).execute(&mut *connection).await?;
    delete_orphans(connection, &id).await?;
    add_audit(connection, &entry).await
}

async fn delete_orphans(connection: &mut AnyConnection, id: &str) -> Result<(), Error> {
    let sql = "DELETE FROM deliveries WHERE webhook = $1 AND NOT EXISTS (SELECT 1 FROM webhooks WHERE id = $1)";
    sqlx::query(sql).bind(id).execute(connection).await?;
    Ok(())
}
