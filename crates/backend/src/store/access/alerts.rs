//! Adds the attempts to send alerts to the delivery log. Each is a row that has ended, so no instance takes it for a queued message.

use sqlx::AnyConnection;

use brigade_types::webhook::{AlertLog, Delivery, DeliveryState, Notice};
use brigade_web::webhook::alerts::{ALERTS, Attempt};

use super::webhooks::{lock_webhook, save_endpoint};
use crate::store::{Error, Store, add_own_escalation, int, json, text, to_json};

impl Store {
    /// Returns what a receiver knows, from the last attempt of each topic.
    pub(crate) async fn read_alert_log(&self, webhook: &str) -> Result<AlertLog, Error> {
        let sql = "SELECT notice, result FROM deliveries WHERE seq IN \
                   (SELECT MAX(seq) FROM deliveries WHERE webhook = $1 AND shop = $2 GROUP BY order_id) ORDER BY seq";
        let mut log = AlertLog::default();
        for row in sqlx::query(sql).bind(webhook).bind(ALERTS).fetch_all(&self.read).await? {
            let notice: Notice = json(&text(&row, "notice")?, "an alert")?;
            if let Some(result) = json(&text(&row, "result")?, "an alert's result")? {
                log.record(&notice, &result);
            }
        }
        Ok(log)
    }
}

/// `escalates` is true if head office must be told that the receiver keeps failing.
pub(crate) async fn record_alert(
    connection: &mut AnyConnection,
    attempt: Attempt,
    escalates: bool,
) -> Result<(), Error> {
    let Attempt { receiver: (used, _), notice, result, retry, .. } = attempt;
    let Some((webhook, mut endpoint)) =
        lock_webhook(connection, &used.id).await?.filter(|(webhook, _)| webhook.url == used.url)
    else {
        return Ok(());
    };
    match result.is_delivered {
        true => endpoint.resume(),
        false => endpoint.postpone(&mut Delivery::default(), retry, result.wall),
    }
    save_endpoint(connection, &webhook.id, &endpoint).await?;
    let state = if result.is_delivered { DeliveryState::Delivered } else { DeliveryState::Failed };
    // The state can list thousands of kitchens, and a failure is repeated every minute.
    let notice = if result.is_delivered { notice } else { Notice { reference: String::new(), ..notice } };
    let sql = "INSERT INTO deliveries (webhook, shop, order_id, notice, state, attempts, queued_wall, due_wall, result) \
               VALUES ($1, $2, $3, $4, $5, 1, $6, $6, $7)";
    let query = sqlx::query(sql).bind(&webhook.id).bind(ALERTS).bind(&notice.order).bind(to_json(&notice));
    query.bind(state.as_str()).bind(int(result.wall)).bind(to_json(&result)).execute(&mut *connection).await?;
    if escalates {
        let detail = format!("Alerts don't reach {0}: see brigade ctl webhooks deliveries {0}.", webhook.id);
        add_own_escalation(connection, "alerts", &detail, result.wall).await?;
    }
    Ok(())
}
