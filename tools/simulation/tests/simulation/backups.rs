//! Backs up a simulated kitchen in the middle of a run, and verifies and restores that backup as the real commands do.

use brigade_kitchen::state::invariants;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Kitchen, Order};

/// One log entry in this many is backed up. It is a prime, so that the moments fall on every kind of entry.
pub const INTERVAL: u64 = 499;

pub fn check_backup(kitchen: &Kitchen, archive: &InMemory) -> Result<(), String> {
    let backup = Kitchen::from_rows(kitchen.rows()).map_err(|bad| bad.to_string())?;
    verify(&backup, archive)?;
    let restored = backup.restored(kitchen.epoch().incarnation() + 1, kitchen.index() + 1_000_000);
    let restored = restored.map_err(|bad| bad.to_string())?;
    verify(&restored, archive).map_err(|why| format!("after the restore: {why}"))?;
    match (describe_orders(kitchen), describe_orders(&restored)) {
        (before, after) if before != after => Err(format!("the restore has changed {before:?} into {after:?}")),
        _ if !kitchen.recipes().eq(restored.recipes()) => Err("the restore has changed the menu".to_owned()),
        _ => Ok(()),
    }
}

fn verify(kitchen: &Kitchen, archive: &InMemory) -> Result<(), String> {
    invariants::check(kitchen).and_then(|()| invariants::check_archive(kitchen, archive))
}

/// Returns the open orders without their progress, which begins again.
fn describe_orders(kitchen: &Kitchen) -> Vec<Order> {
    let describe = |order: &Order| Order {
        number: 0,
        status: brigade_kitchen::OrderStatus::Accepted,
        pizzas: Vec::new(),
        discarded: Vec::new(),
        delay: Default::default(),
        ..order.clone()
    };
    kitchen.orders().map(describe).collect()
}
