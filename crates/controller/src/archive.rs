//! Reads closed orders for the duties of a leader.

use anyhow::{Result, anyhow};

use brigade_kitchen::orders::order::archive_key;
use brigade_kitchen::{ArchivedOrder, Kitchen, OrderId};
use brigade_replica::RaftNode;

/// Sees every order that the state no longer has, even if it was closed a moment ago.
pub(crate) async fn read_closed_order(node: &RaftNode, id: &OrderId) -> Result<Option<ArchivedOrder>> {
    let index = node.with_kitchen(Kitchen::index);
    node.applied_watch().wait_for(|applied| *applied >= index).await?;
    let Some(row) = node.archive_get(&archive_key(id))? else { return Ok(None) };
    let mut closed = ArchivedOrder::read(&row).map_err(|why| anyhow!("order {id} can't be read: {why}"))?;
    node.with_kitchen(|kitchen| kitchen.update_allergens(&mut closed));
    Ok(Some(closed))
}
