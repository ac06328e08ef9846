//! Access to a kitchen's archive and present state.

use std::io;
use std::ops::Bound::{Excluded, Unbounded};

use brigade_kitchen::orders::order::archive_key;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{ArchivedOrder, Kitchen, OrderId, RecipeId};

use crate::Error;

/// Number of rows that are read at a time.
const PAGE: usize = 256;

/// A key and its value.
pub(crate) type Row = (Vec<u8>, Vec<u8>);

/// One replica's data.
pub trait Source {
    /// Returns the value of a row in the archive.
    fn read_row(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>>;

    /// Returns at most `limit` rows after this key, in order.
    fn list_rows_after(&self, key: &[u8], limit: usize) -> io::Result<Vec<Row>>;

    /// Returns the last row before this key.
    fn find_row_before(&self, key: &[u8]) -> io::Result<Option<Row>>;

    /// Calls `read` once. No entry is applied meanwhile, so it must be quick.
    fn visit_kitchen(&self, read: &mut dyn FnMut(&Kitchen));
}

/// A simulated kitchen and its archive.
impl Source for (&Kitchen, &InMemory) {
    fn read_row(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(self.1.get(key).cloned())
    }

    fn list_rows_after(&self, key: &[u8], limit: usize) -> io::Result<Vec<Row>> {
        let rows = self.1.range::<[u8], _>((Excluded(key), Unbounded));
        Ok(rows.take(limit).map(|(key, value)| (key.clone(), value.clone())).collect())
    }

    fn find_row_before(&self, key: &[u8]) -> io::Result<Option<Row>> {
        let mut rows = self.1.range::<[u8], _>((Unbounded, Excluded(key)));
        Ok(rows.next_back().map(|(key, value)| (key.clone(), value.clone())))
    }

    fn visit_kitchen(&self, read: &mut dyn FnMut(&Kitchen)) {
        read(self.0);
    }
}

impl dyn Source + '_ {
    pub(crate) fn read_kitchen<T>(&self, mut read: impl FnMut(&Kitchen) -> T) -> T {
        let mut result = None;
        self.visit_kitchen(&mut |kitchen| result = Some(read(kitchen)));
        result.expect("`visit_kitchen` calls its function")
    }

    /// Passes the rows after `key` to `visit`, until it returns false.
    pub(crate) fn scan(
        &self,
        mut key: Vec<u8>,
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, Error>,
    ) -> Result<(), Error> {
        loop {
            let rows = self.list_rows_after(&key, PAGE)?;
            let is_last_page = rows.len() < PAGE;
            for (next, value) in rows {
                if !visit(&next, &value)? {
                    return Ok(());
                }
                key = next;
            }
            if is_last_page {
                return Ok(());
            }
        }
    }

    /// Returns a closed order. An order that was returned to the backend and came back has the same ID, but another number.
    pub(crate) fn read_order(&self, id: &OrderId, number: u64) -> Result<Option<ArchivedOrder>, Error> {
        let archived = self.read_row(&archive_key(id))?.map(|bytes| ArchivedOrder::read(&bytes));
        Ok(archived.transpose().map_err(Error::Row)?.filter(|archived| archived.order.number == number))
    }

    /// Returns an order, whether it is open or closed.
    pub(crate) fn read_any_order(&self, id: &OrderId) -> Result<Option<ArchivedOrder>, Error> {
        let open = self.read_kitchen(|kitchen| {
            let order = kitchen.order(id)?.clone();
            let pizzas = order.pizzas.iter().filter_map(|pizza| kitchen.pizza(*pizza)).cloned().collect();
            Some(ArchivedOrder { order, pizzas })
        });
        if open.is_some() {
            return Ok(open);
        }
        self.read_row(&archive_key(id))?.map(|bytes| ArchivedOrder::read(&bytes)).transpose().map_err(Error::Row)
    }

    /// Returns a dish's present name, or else its ID.
    pub(crate) fn name_dish(&self, id: &RecipeId) -> String {
        let title = self.read_kitchen(|kitchen| kitchen.known_recipe(id).map(|recipe| recipe.title.clone()));
        title.filter(|title| !title.is_empty()).unwrap_or_else(|| id.to_string())
    }
}
