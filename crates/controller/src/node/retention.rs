//! Finds the guests whose retention has ended, and the traces of erased guests, while this node leads. The state machine erases them.

use std::time::Duration;

use anyhow::{Error, Result};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};
use tracing::warn;

use brigade_kitchen::hours::DAY_MS;
use brigade_kitchen::orders::guests::{GuestChange, Sweep};
use brigade_kitchen::orders::order::{archive_number_key, number_of};
use brigade_kitchen::{Command, Kitchen, OrderId};
use brigade_replica::RaftNode;

use crate::archive::read_closed_order;
use crate::config::InForce;

const POLL: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_secs(60);
/// Number of orders or rows in one log entry, and the pause after it. A backlog of years must not delay the cooking.
const BATCH: usize = 20;
const PAUSE: Duration = Duration::from_millis(100);
/// Number of rows that a sweep reads at a time.
const PAGE: usize = 1_000;

pub(super) async fn run(node: RaftNode, in_force: InForce) {
    let mut last_pass = None;
    loop {
        sleep(POLL).await;
        let began = Instant::now();
        if !node.is_leading() {
            continue;
        }
        // Each erasure makes every node rewrite its files, so guests expire once a day, when the business day begins.
        let (day, epoch) = node.with_kitchen(|kitchen| (kitchen.find_day(kitchen.wall()), kitchen.epoch()));
        let pass = Some((find_keep_days(&node, &in_force), day, epoch));
        let work = async {
            if let Some((Some(days), ..)) = pass.filter(|_| last_pass != pass) {
                erase_expired(&node, days.saturating_mul(DAY_MS)).await?;
            }
            erase_traces(&node).await
        };
        match work.await {
            Ok(()) => last_pass = pass,
            Err(error) if node.is_leading() => {
                warn!(%error, "Failed to erase data about guests, so this is repeated in a minute: {error}");
                sleep(RETRY).await;
            }
            Err(_) => {}
        }
        sleep(crate::upkeep::erasures::find_rest(began)).await;
    }
}

/// The shorter of `guests_keep_days` and the backend's retention applies.
fn find_keep_days(node: &RaftNode, in_force: &InForce) -> Option<u64> {
    let own_days = in_force.get().guests_keep_days.unwrap_or(0);
    let chain_days = node.with_kitchen(|kitchen| kitchen.guest_retention().chain_keep_days);
    [own_days, chain_days].into_iter().filter(|days| *days > 0).min()
}

/// Erases the guests of the orders that have been closed for this long.
async fn erase_expired(node: &RaftNode, keep_ms: u64) -> Result<()> {
    let is_old = |at, wall| node.with_kitchen(|kitchen| kitchen.measure_certain_age(at, wall) > keep_ms);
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
                if !is_old(order.placed_at, order.placed_wall) {
                    has_more = false;
                    break;
                }
                let is_due = order.ended_at.zip(order.ended_wall).is_some_and(|(at, wall)| is_old(at, wall));
                if !is_due || node.with_kitchen(|kitchen| kitchen.needs_guest(order)) {
                    first_kept = first_kept.min(number);
                } else if closed.without_guest() != closed {
                    orders.push(id);
                }
            }
            after = number;
        }
        let upto = after.min(first_kept.saturating_sub(1));
        if !orders.is_empty() || upto > node.with_kitchen(|kitchen| kitchen.guest_retention().erased_upto) {
            propose(node, GuestChange::Expire { orders, upto }).await?;
            sleep(PAUSE).await;
        }
        tokio::task::yield_now().await;
    }
    Ok(())
}

/// Sweeps the archive if a guest has been erased since the last sweep.
async fn erase_traces(node: &RaftNode) -> Result<()> {
    let retention = node.with_kitchen(Kitchen::guest_retention);
    if retention.erased_index <= retention.swept_upto || !node.with_kitchen(|kitchen| kitchen.rules().erases_traces()) {
        return Ok(());
    }
    let sweep = node.with_kitchen(|kitchen| Sweep::begin(kitchen, &|key| read_row(node, key))).map_err(Error::msg)?;
    // An order leaves the state shortly before it reaches the archive.
    node.applied_watch().wait_for(|applied| *applied >= sweep.index()).await?;
    let reader = node.clone();
    for keys in spawn_blocking(move || list_traces(&reader, sweep)).await??.chunks(BATCH) {
        propose(node, GuestChange::EraseTraces { keys: keys.to_vec(), upto: None }).await?;
        sleep(PAUSE).await;
    }
    propose(node, GuestChange::EraseTraces { keys: Vec::new(), upto: Some(retention.erased_index) }).await
}

fn list_traces(node: &RaftNode, mut sweep: Sweep) -> Result<Vec<Vec<u8>>> {
    let mut keys = Vec::new();
    for prefix in sweep.list_prefixes() {
        let mut after = Some(prefix.to_vec());
        while let Some(last) = after.take() {
            let mut rows = node.archive_page(Some(&last), PAGE)?;
            rows.retain(|(key, _)| key.starts_with(prefix));
            after = rows.last().map(|(key, _)| key.clone());
            for (key, value) in rows {
                if sweep.has_trace(&key, &value, &|key| read_row(node, key)).map_err(Error::msg)? {
                    keys.push(key);
                }
            }
        }
    }
    Ok(keys)
}

fn read_row(node: &RaftNode, key: &[u8]) -> Result<Option<Vec<u8>>, String> {
    node.archive_get(key).map_err(|error| error.to_string())
}

async fn propose(node: &RaftNode, change: GuestChange) -> Result<()> {
    Ok(node.propose(Command::ChangeGuests(change), None).await.map(drop)?)
}
