//! Finds the orders whose guests' data has outlived the retention, while this node leads. The state machine erases them.

use std::time::Duration;

use anyhow::Result;
use tokio::time::sleep;
use tracing::warn;

use brigade_kitchen::hours::DAY_MS;
use brigade_kitchen::orders::guests::GuestChange;
use brigade_kitchen::orders::order::{archive_number_key, number_of};
use brigade_kitchen::personal::erase_guest;
use brigade_kitchen::{Command, OrderId};
use brigade_replica::RaftNode;

use crate::archive::read_closed_order;
use crate::config::InForce;

const POLL: Duration = Duration::from_secs(2);
const HOUR_MS: u64 = 3_600_000;
/// Number of orders in one log entry, and the pause after it. A backlog of years must not delay the cooking.
const BATCH: usize = 20;
const PAUSE: Duration = Duration::from_millis(100);

/// The shorter of `guests_keep_days` and the backend's retention applies.
pub(super) async fn run(node: RaftNode, in_force: InForce) {
    let mut last_pass = None;
    loop {
        sleep(POLL).await;
        let chain_days = node.with_kitchen(|k| k.guest_retention().chain_keep_days);
        let days = [in_force.get().guests_keep_days, chain_days].into_iter().filter(|days| *days > 0).min();
        let Some(days) = days.filter(|_| node.is_leading()) else { continue };
        let wall = node.agreed_wall_ms();
        let pass = Some((days, wall / HOUR_MS, node.with_kitchen(|kitchen| kitchen.epoch())));
        if last_pass != pass {
            last_pass = pass;
            if let Err(error) = erase_expired(&node, wall.saturating_sub(days.saturating_mul(DAY_MS))).await {
                warn!(%error, "Failed to erase old data about guests, so this is repeated within an hour: {error}");
            }
        }
    }
}

/// Erases the guests of the orders that were closed before this time.
async fn erase_expired(node: &RaftNode, before_wall: u64) -> Result<()> {
    let mut after = node.with_kitchen(|kitchen| kitchen.guest_retention().erased_upto);
    // An order for later is closed long after those with higher numbers, so the next pass must begin before it.
    let mut first_kept =
        node.with_kitchen(|kitchen| kitchen.orders().map(|order| order.number).min().unwrap_or(u64::MAX));
    let mut has_more = true;
    while has_more {
        let rows = node.archive_page(Some(&archive_number_key(after)), BATCH)?;
        let rows: Vec<_> = rows.into_iter().map_while(|(key, id)| Some((number_of(&key)?, id))).collect();
        let mut orders = Vec::new();
        has_more = rows.len() == BATCH;
        for (number, id) in rows {
            let id = OrderId::try_from(String::from_utf8(id)?)?;
            if let Some(closed) = read_closed_order(node, &id).await?.filter(|closed| closed.order.number == number) {
                let order = &closed.order;
                if order.placed_wall >= before_wall {
                    has_more = false;
                    break;
                }
                if order.ended_wall >= Some(before_wall) || node.with_kitchen(|kitchen| kitchen.needs_guest(order)) {
                    first_kept = first_kept.min(number);
                } else if erase_guest(&closed)? != closed {
                    orders.push(id);
                }
            }
            after = number;
        }
        let upto = after.min(first_kept.saturating_sub(1));
        if !orders.is_empty() || upto > node.with_kitchen(|kitchen| kitchen.guest_retention().erased_upto) {
            node.propose(Command::ChangeGuests(GuestChange::Expire { orders, upto }), None).await?;
        }
        sleep(PAUSE).await;
    }
    Ok(())
}
