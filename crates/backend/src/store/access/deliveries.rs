//! The queue and delivery log for webhook messages. Each message is queued in the same transaction as the status change that it reports.
//!
//! Any backend instance can send messages. To claim a message, an instance postpones the message's next delivery attempt, so that other
//! instances skip the message. If the claiming instance dies, another instance sends the message once it is due again.

use sqlx::any::AnyRow;
use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_host::clock::wall_ms;
use brigade_types::webhook::{Delivery, DeliveryState, Endpoint, Retry, SendResult};
use brigade_web::webhook::api::DeliveryQuery;
use brigade_web::webhook::{IN_FLIGHT_MAX, Job, Queue};

use super::webhooks::{endpoint_of, lock_webhook, save_endpoint, webhook_of};
use crate::store::{AuditEntry, Error, Store, add_audit, int, json, number, text, to_json};

/// Duration of a claim: twice the timeout for a delivery attempt.
const CLAIM_MS: u64 = 30_000;
/// Maximum time for which a delivery stays pending.
const PENDING_MS_MAX: u64 = 72 * 3_600_000;

fn delivery_of(row: &AnyRow) -> Result<Delivery, Error> {
    Ok(Delivery {
        number: number(row, "seq")?,
        notice: json(&text(row, "notice")?, "a notice")?,
        state: json(&to_json(&text(row, "state")?), "a delivery's state")?,
        attempts: number(row, "attempts")? as u32,
        failures: number(row, "failures")? as u32,
        due_at: number(row, "due_wall")?,
        last: json(&text(row, "result")?, "a delivery's result")?,
    })
}

/// Requeues one delivery, or all pending and failed deliveries. Returns false if the delivery number is unknown.
pub async fn redeliver(
    connection: &mut AnyConnection,
    id: String,
    number: Option<u64>,
    entry: AuditEntry,
) -> Result<bool, Error> {
    let sql = "UPDATE deliveries SET state = 'pending', failures = 0, due_wall = 0, queued_wall = $3 \
               WHERE webhook = $1 AND (seq = $2 OR ($2 < 0 AND state <> 'delivered')) AND shop <> '#alerts'";
    let locked = lock_webhook(connection, &id).await?;
    let query = sqlx::query(sql).bind(&id).bind(number.map_or(-1, int)).bind(int(wall_ms()));
    let done = query.execute(&mut *connection).await?;
    if number.is_some() && done.rows_affected() == 0 {
        return Ok(false);
    }
    if let Some((_, mut endpoint)) = locked {
        endpoint.resume();
        save_endpoint(connection, &id, &endpoint).await?;
    }
    add_audit(connection, &entry.with_detail(number.map(|n| format!("delivery {n}")).unwrap_or_default())).await?;
    Ok(true)
}

/// Marks deliveries as failed if they have been pending for too long. A limit on the number of attempts is not enough. If a receiver hangs,
/// most deliveries to it are attempted so rarely that they don't reach the limit.
pub async fn expire_deliveries(connection: &mut AnyConnection, wall: u64) -> Result<(), Error> {
    let result = SendResult { wall, is_delivered: false, text: "not delivered within three days".to_owned() };
    let sql = "UPDATE deliveries SET state = 'failed', due_wall = $1, result = $2 \
               WHERE state = 'pending' AND queued_wall < $3";
    let query = sqlx::query(sql).bind(int(wall)).bind(to_json(&result));
    query.bind(int(wall.saturating_sub(PENDING_MS_MAX))).execute(connection).await?;
    Ok(())
}

/// Deletes deliveries that ended before the given time.
pub(crate) async fn prune_deliveries(connection: &mut AnyConnection, before_wall: u64) -> Result<(), Error> {
    let sql = "DELETE FROM deliveries WHERE state <> 'pending' AND due_wall < $1";
    sqlx::query(sql).bind(int(before_wall)).execute(connection).await?;
    Ok(())
}

impl Store {
    /// Returns a page of a webhook's deliveries, newest first.
    pub async fn list_deliveries(
        &self,
        id: &str,
        filter: &DeliveryQuery,
        limit: usize,
    ) -> Result<Vec<Delivery>, Error> {
        // One query per state lets the database read an index in order.
        let order = if filter.order.is_some() { "order_id = $3" } else { "$3 = ''" };
        let select = |state: DeliveryState| {
            let state = state.as_str();
            format!(
                "SELECT * FROM (SELECT * FROM deliveries WHERE webhook = $1 AND state = '{state}' AND $2 IN ('', '{state}') AND {order} \
                 AND seq < $4 ORDER BY seq DESC LIMIT $5) AS part"
            )
        };
        let sql = format!("{} ORDER BY seq DESC LIMIT $5", DeliveryState::ALL.map(select).join(" UNION ALL "));
        let query = sqlx::query(AssertSqlSafe(sql)).bind(id).bind(filter.state.map_or("", DeliveryState::as_str));
        let query = query.bind(filter.order.as_ref().map_or("", |order| order.as_str()));
        let query = query.bind(filter.before.map_or(i64::MAX, int)).bind(int(limit as u64));
        query.fetch_all(&self.read).await?.iter().map(delivery_of).collect()
    }

    async fn update_delivery(&self, new: Delivery, attempts: u32, due_wall: Option<u64>) -> Result<bool, Error> {
        self.write(move |c| Box::pin(replace_delivery(c, new, attempts, due_wall))).await
    }
}

/// Replaces a delivery using compare-and-set. Returns false on a conflict.
async fn replace_delivery(
    connection: &mut AnyConnection,
    new: Delivery,
    attempts: u32,
    due_wall: Option<u64>,
) -> Result<bool, Error> {
    let sql = "UPDATE deliveries SET state = $1, attempts = $2, failures = $3, due_wall = $4, result = $5 \
                   WHERE seq = $6 AND attempts = $7 AND $8 IN (-1, due_wall)";
    let query = sqlx::query(sql).bind(new.state.as_str()).bind(i64::from(new.attempts)).bind(i64::from(new.failures));
    let query = query.bind(int(new.due_at)).bind(to_json(&new.last)).bind(int(new.number));
    let query = query.bind(i64::from(attempts)).bind(due_wall.map_or(-1, int));
    Ok(query.execute(connection).await?.rows_affected() == 1)
}

async fn save_failure(
    connection: &mut AnyConnection,
    Job { webhook, mut delivery }: Job,
    result: SendResult,
    retry: Retry,
) -> Result<(), Error> {
    let (attempts, wall) = (delivery.attempts, wall_ms());
    delivery.record_attempt(result, wall);
    if let Some((_, mut endpoint)) =
        lock_webhook(connection, &webhook.id).await?.filter(|(stored, _)| *stored == webhook)
    {
        endpoint.postpone(&mut delivery, retry, wall);
        save_endpoint(connection, &webhook.id, &endpoint).await?;
    }
    replace_delivery(connection, delivery, attempts, None).await.map(drop)
}

impl Queue for Store {
    type Error = Error;

    async fn list_due(&self) -> Result<Vec<Job>, Error> {
        let busy = "SELECT * FROM webhooks WHERE EXISTS (SELECT 1 FROM deliveries WHERE webhook = webhooks.id AND state = 'pending')";
        // Select only deliveries for the webhook's current shop. Deliveries for a previous shop may exist, because the webhook's shop can
        // change while a delivery is being queued, or between these two queries.
        let due = "SELECT * FROM deliveries d WHERE webhook = $1 AND state = 'pending' AND due_wall <= $2 AND NOT EXISTS \
                   (SELECT 1 FROM deliveries WHERE webhook = $1 AND order_id = d.order_id AND state = 'pending' AND seq < d.seq \
                   AND shop = $4) AND shop = $4 ORDER BY seq LIMIT $3";
        let mut jobs = Vec::new();
        for row in sqlx::query(busy).fetch_all(&self.read).await? {
            if !endpoint_of(&row)?.takes_messages(wall_ms()) {
                continue;
            }
            let webhook = webhook_of(&row)?;
            let query = sqlx::query(due).bind(&webhook.id).bind(int(wall_ms())).bind(IN_FLIGHT_MAX as i64);
            let query = query.bind(webhook.shop.clone().unwrap_or_default());
            for row in query.fetch_all(&self.read).await? {
                jobs.push(Job { webhook: webhook.clone(), delivery: delivery_of(&row)? });
            }
        }
        Ok(jobs)
    }

    async fn claim_job(&self, Job { delivery, .. }: &Job) -> Result<bool, Error> {
        let claimed = Delivery { due_at: wall_ms() + CLAIM_MS, ..delivery.clone() };
        self.update_delivery(claimed, delivery.attempts, Some(delivery.due_at)).await
    }

    async fn find_endpoint(&self, job: &Job) -> Result<Option<Endpoint>, Error> {
        self.read_endpoint(&job.webhook).await
    }

    async fn record_failure(&self, job: &Job, result: SendResult, retry: Retry) -> Result<(), Error> {
        let job = job.clone();
        self.write(move |c| Box::pin(save_failure(c, job, result, retry))).await
    }

    async fn record_result(&self, job: &Job, result: SendResult) -> Result<(), Error> {
        let mut delivery = job.delivery.clone();
        delivery.record_attempt(result, wall_ms());
        self.update_delivery(delivery, job.delivery.attempts, None).await.map(drop)
    }
}
