//! Reads the numbers of closed orders from the smallest list in the archive that has all the orders of a filter.

use brigade_kitchen::OrderStatus;
use brigade_kitchen::orders::order::{archive_number_key, number_of};
use brigade_kitchen::orders::status_index::{read_number, status_key};

use crate::http::problems::Problem;
use crate::http::state::Api;
use crate::http::views::order::StatusFilter;

const CLOSED: [OrderStatus; 5] =
    [OrderStatus::Ready, OrderStatus::Collected, OrderStatus::Cancelled, OrderStatus::Failed, OrderStatus::Returned];

/// A list of closed orders, sorted by number.
#[derive(Clone, Copy)]
pub(crate) enum Index {
    All,
    Of(OrderStatus),
}

impl Index {
    pub(crate) fn choose(filter: StatusFilter, has_status_index: bool) -> Vec<Self> {
        match filter {
            StatusFilter::One(status) if has_status_index => vec![Self::Of(status)],
            StatusFilter::Classic(word) if has_status_index => {
                CLOSED.into_iter().filter(|status| status.classic() == word).map(Self::Of).collect()
            }
            _ => vec![Self::All],
        }
    }

    fn key(self, number: u64) -> Vec<u8> {
        match self {
            Self::All => archive_number_key(number),
            Self::Of(status) => status_key(status, number),
        }
    }

    fn read_number(self, key: &[u8]) -> Option<u64> {
        match self {
            Self::All => number_of(key),
            Self::Of(status) => read_number(status, key),
        }
    }
}

/// Returns the number and the ID of the next `limit` orders after `cursor`.
pub(crate) fn list_numbers(
    api: &Api,
    indexes: &[Index],
    cursor: Option<u64>,
    is_newest_first: bool,
    limit: usize,
) -> Result<Vec<(u64, Vec<u8>)>, Problem> {
    let mut found = Vec::new();
    for index in indexes {
        let rows = match is_newest_first {
            true => api.node().archive_page_back(Some(&index.key(cursor.unwrap_or(u64::MAX))), limit),
            false => api.node().archive_page(Some(&index.key(cursor.unwrap_or(0))), limit),
        };
        found.extend(
            rows.map_err(Problem::storage)?.into_iter().map_while(|(key, id)| Some((index.read_number(&key)?, id))),
        );
    }
    found.sort_unstable_by_key(|(number, _)| if is_newest_first { u64::MAX - number } else { *number });
    found.truncate(limit);
    Ok(found)
}
