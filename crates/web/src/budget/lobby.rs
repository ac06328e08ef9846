//! Limits the bodies that are still arriving, or that wait for their share of the budget.
//!
//! A new body never waits for room. The oldest ones are evicted instead, so clients that stop sending can't lock others out.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::{KIB, MIB};

const BYTES_MAX: usize = 32 * MIB;
/// A body of up to this size is not counted. The limit on connections bounds their sum.
const FREE_BYTES: usize = 8 * KIB;

#[derive(Default)]
pub(super) struct Lobby(Mutex<Table>);

#[derive(Default)]
struct Table {
    /// The size of each counted body and the signal for its eviction, oldest first.
    seats: BTreeMap<u64, (usize, CancellationToken)>,
    bytes: usize,
    entered: u64,
}

/// One body's place. Dropping it frees that place.
pub(super) struct Seat<'a> {
    lobby: &'a Lobby,
    /// None while the body is not counted.
    ticket: Option<(u64, CancellationToken)>,
}

impl Lobby {
    pub(super) fn enter(&self) -> Seat<'_> {
        Seat { lobby: self, ticket: None }
    }
}

impl Table {
    fn remove(&mut self, number: u64) {
        self.bytes -= self.seats.remove(&number).map_or(0, |(bytes, _)| bytes);
    }
}

impl Seat<'_> {
    /// Records the body's new size, and makes room for it.
    pub(super) fn grow_to(&mut self, bytes: usize) {
        if bytes <= FREE_BYTES {
            return;
        }
        let mut table = self.lobby.0.lock();
        let (number, eviction) = self.ticket.get_or_insert_with(|| {
            table.entered += 1;
            (table.entered, CancellationToken::new())
        });
        table.remove(*number);
        table.seats.insert(*number, (bytes, eviction.clone()));
        table.bytes += bytes;
        while table.bytes > BYTES_MAX
            && let Some((_, (freed, oldest))) = table.seats.pop_first()
        {
            table.bytes -= freed;
            oldest.cancel();
        }
    }

    /// Returns None if the body is evicted first.
    pub(super) async fn run_until_evicted<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        match &self.ticket {
            Some((_, eviction)) => eviction.run_until_cancelled(future).await,
            None => Some(future.await),
        }
    }
}

impl Drop for Seat<'_> {
    fn drop(&mut self) {
        if let Some((number, _)) = self.ticket {
            self.lobby.0.lock().remove(number);
        }
    }
}
