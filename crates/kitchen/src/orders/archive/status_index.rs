//! Lists the closed orders by status, so that a filtered list reads only the orders that it returns.
//!
//! The index lacks no order, but may have a row too many, so a reader checks each order's status. The orders from before the upgrade are
//! added a few at a time.

use serde::{Deserialize, Serialize};

use crate::orders::order::archived_order;
use crate::orders::order::{archive_number_key, number_of};
use crate::state::table::{Table, owns_rows};
use crate::{Archive, Kitchen, Order, OrderId, OrderStatus, Row};

/// Maximum number of older orders that one log entry adds. More would delay the entry.
const ADDED_MAX: usize = 4;

/// Has a row while older orders are being added.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Backlog {
    rows: Table<u8, Numbers>,
}

/// The order numbers that the index may lack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Numbers {
    after: u64,
    before: u64,
}

owns_rows!(Backlog, u8, Numbers);

/// Returns the archive key of an order's row. The value is the order's ID. The keys of one status sort in order of arrival.
pub fn status_key(status: OrderStatus, number: u64) -> Vec<u8> {
    [b"s/", status.as_str().as_bytes(), b"/", &number.to_be_bytes()].concat()
}

/// Returns the order number in a key of this status, or None for any other key.
pub fn read_number(status: OrderStatus, key: &[u8]) -> Option<u64> {
    let number = u64::from_be_bytes(*key.last_chunk()?);
    (key == status_key(status, number)).then_some(number)
}

impl Kitchen {
    /// Returns true if the index has every closed order.
    pub fn has_status_index(&self) -> bool {
        self.index_backlog.is_empty()
    }
}

pub(crate) fn begin_index(kitchen: &mut Kitchen) {
    if kitchen.has_had_orders() {
        kitchen.index_backlog.rows.insert(0, Numbers { after: 0, before: kitchen.index() });
    }
}

/// Lists an order under its present status, if that is a closed one.
pub(in crate::orders) fn move_order(kitchen: &mut Kitchen, order: &Order, from: Option<OrderStatus>) {
    from.into_iter().for_each(|status| remove_order(kitchen, status, order.number));
    if !order.status.is_open() {
        let value = Some(order.id.as_str().as_bytes().to_vec());
        kitchen.scratch.archive.push(Row { key: status_key(order.status, order.number), value });
    }
}

pub(super) fn remove_order(kitchen: &mut Kitchen, status: OrderStatus, number: u64) {
    kitchen.scratch.archive.push(Row { key: status_key(status, number), value: None });
}

pub(crate) fn index_older_orders(kitchen: &mut Kitchen, archive: &dyn Archive) {
    for _ in 0..ADDED_MAX {
        let Some(Numbers { after, before }) = kitchen.index_backlog.get(&0).copied() else { return };
        let next = archive.next(&archive_number_key(after)).and_then(|(key, id)| Some((number_of(&key)?, id)));
        let Some((number, id)) = next.filter(|(number, _)| *number < before) else {
            kitchen.index_backlog.rows.remove(&0);
            return;
        };
        let id = String::from_utf8(id).ok().and_then(|id| OrderId::try_from(id).ok());
        if let Some(archived) = id.and_then(|id| archived_order(archive, &id)) {
            move_order(kitchen, &archived.order, None);
        }
        kitchen.index_backlog.rows.insert(0, Numbers { after: number, before });
    }
}
