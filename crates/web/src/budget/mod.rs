//! The memory budget for the bodies of a server's requests. The controller and the main backend read every body through it.
//!
//! A body first arrives in the `lobby`. Once it is complete, its cost is known, and it takes that share of the budget until it is answered.
//! A client that never finishes a body therefore holds no share. The manual's 512 MB leave a node about 270 MiB for all of this.

mod lobby;

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, BodyDataStream, Bytes, HttpBody};
use futures::StreamExt;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use brigade_api::json::estimate_memory;

use lobby::{Lobby, Seat};

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;

/// A request of up to this cost needs no share, so an ordinary order never waits. The limit on connections bounds their sum.
const FREE_COST: usize = 16 * KIB;
/// The parts of the budget: the highest cost of a request in each, and its size. A request waits only for others of its own class.
const CLASSES: [(usize, usize); 3] = [(256 * KIB, 32 * MIB), (4 * MIB, 16 * MIB), (usize::MAX, 192 * MIB)];
/// Number of copies of a document that a handler may have at once, for example while it edits and converts one.
const COPIES: usize = 3;
/// Longest wait for a share.
const WAIT: Duration = Duration::from_secs(2);

/// The rest of a refused body is discarded, up to these limits. A client that is still sending might not see the response otherwise.
const DRAIN_BYTES_MAX: usize = 32 * MIB;
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);

/// One server's budget.
pub struct Budget {
    lobby: Lobby,
    /// The free bytes of each class.
    classes: [Arc<Semaphore>; CLASSES.len()],
    wait: Duration,
}

/// The limits of a route's body.
#[derive(Clone, Copy, Debug)]
pub struct Allowance {
    pub bytes_max: usize,
    /// True if the body is a whole menu. Its size then says little about its cost: it may be compressed, and its dishes share toppings.
    pub is_menu: bool,
}

/// A request's part of the budget. Keep it for as long as the body, or anything parsed from it, is in memory.
#[derive(Clone, Debug, Default)]
pub struct Share {
    _permit: Option<Arc<OwnedSemaphorePermit>>,
}

/// A body that keeps its share.
struct File {
    bytes: Vec<u8>,
    _share: Share,
}

impl AsRef<[u8]> for File {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Why a body was not accepted. No handler has seen it.
#[derive(Debug, thiserror::Error)]
pub enum BodyError {
    #[error("the body is larger than {bytes_max} bytes: send a smaller one")]
    TooLarge { bytes_max: usize },
    #[error("the request body is incomplete: {0}")]
    Incomplete(axum::Error),
    #[error(
        "too many large requests are in progress, and this one has changed nothing: try again, or send a smaller one"
    )]
    Busy,
}

impl Default for Budget {
    fn default() -> Self {
        Self { lobby: Lobby::default(), classes: CLASSES.map(|(_, bytes)| Arc::new(Semaphore::new(bytes))), wait: WAIT }
    }
}

impl Budget {
    /// Reads a body, and reserves the memory for handling it.
    pub async fn read(&self, body: Body, allowance: Allowance) -> Result<(Bytes, Share), BodyError> {
        let declared = usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX);
        let mut chunks = body.into_data_stream();
        let (bytes, seat) = match self.receive(&mut chunks, declared, allowance.bytes_max).await {
            Ok(received) => received,
            Err(error @ BodyError::Incomplete(_)) => return Err(error),
            Err(error) => {
                drop(timeout(DRAIN_TIMEOUT, drain(chunks)).await);
                return Err(error);
            }
        };
        let cost =
            if allowance.is_menu { usize::MAX } else { COPIES.saturating_mul(estimate_memory(&bytes) + bytes.len()) };
        let share = seat.run_until_evicted(self.reserve(cost)).await.flatten().ok_or(BodyError::Busy)?;
        // A conversion on another thread outlives a request that has timed out, and keeps its file.
        let bytes =
            if allowance.is_menu { Bytes::from_owner(File { bytes, _share: share.clone() }) } else { bytes.into() };
        Ok((bytes, share))
    }

    /// Allocates memory only for the bytes that arrive, and not for the declared length.
    async fn receive(
        &self,
        chunks: &mut BodyDataStream,
        declared: usize,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, Seat<'_>), BodyError> {
        let mut seat = self.lobby.enter();
        let mut bytes = Vec::new();
        while let Some(chunk) = seat.run_until_evicted(chunks.next()).await.ok_or(BodyError::Busy)? {
            let chunk = chunk.map_err(BodyError::Incomplete)?;
            if declared.max(bytes.len() + chunk.len()) > bytes_max {
                return Err(BodyError::TooLarge { bytes_max });
            }
            seat.grow_to(bytes.len() + chunk.len());
            bytes.extend_from_slice(&chunk);
        }
        Ok((bytes, seat))
    }

    /// A request that costs more than its class has gets all of it, and so runs alone.
    async fn reserve(&self, cost: usize) -> Option<Share> {
        if cost <= FREE_COST {
            return Some(Share::default());
        }
        let class = CLASSES.partition_point(|(cost_max, _)| *cost_max < cost);
        let bytes = u32::try_from(cost.min(CLASSES[class].1)).expect("each class is smaller than 4 GiB");
        let permit = timeout(self.wait, self.classes[class].clone().acquire_many_owned(bytes)).await.ok()?;
        Some(Share { _permit: Some(Arc::new(permit.expect("the semaphore is never closed"))) })
    }
}

async fn drain(mut chunks: BodyDataStream) {
    let mut bytes_left = DRAIN_BYTES_MAX;
    while let Some(Ok(chunk)) = chunks.next().await {
        let Some(left) = bytes_left.checked_sub(chunk.len()) else { return };
        bytes_left = left;
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use futures::stream::{self, FuturesUnordered};

    use super::*;

    const JSON: Allowance = Allowance { bytes_max: MIB, is_menu: false };
    const MENU: Allowance = Allowance { bytes_max: 8 * MIB, is_menu: true };

    fn open_budget() -> Budget {
        Budget { wait: Duration::ZERO, ..Budget::default() }
    }

    fn repeat_object(count: usize) -> Body {
        format!("[{}0]", r#"{"a":0},"#.repeat(count)).into()
    }

    /// Returns the shares of as many such requests as fit.
    async fn fill(budget: &Budget, objects: usize) -> Vec<Share> {
        let mut shares = Vec::new();
        loop {
            match budget.read(repeat_object(objects), JSON).await {
                Ok((_, share)) => shares.push(share),
                Err(BodyError::Busy) => return shares,
                Err(error) => panic!("{error}"),
            }
        }
    }

    #[tokio::test]
    async fn admitted_requests_fit_the_budget_and_return_their_shares() {
        for objects in [10, 100, 1_000, 8_000, 131_000] {
            let budget = open_budget();
            let shares = fill(&budget, objects).await;
            // Such an object takes about 700 bytes.
            assert!((1..=192 * MIB).contains(&(shares.len() * objects * 700)), "{} of {objects}", shares.len());
            drop(shares);
            assert!(budget.read(repeat_object(objects), JSON).await.is_ok());
        }
    }

    #[tokio::test]
    async fn request_does_not_wait_for_larger_ones() {
        let budget = open_budget();
        let mut shares = Vec::new();
        for objects in [131_000, 1_000, 100] {
            shares.extend(fill(&budget, objects).await);
            let smaller = tokio::task::unconstrained(budget.read(repeat_object(objects / 100), JSON));
            assert!(matches!(smaller.now_or_never(), Some(Ok(_))), "beside {objects}");
        }
    }

    #[tokio::test]
    async fn menu_runs_alone_however_small_its_file() {
        let budget = open_budget();
        let (first, _) = budget.read("PK".into(), MENU).await.unwrap();
        assert!(matches!(budget.read("PK".into(), MENU).await, Err(BodyError::Busy)));
        assert!(matches!(budget.read(repeat_object(8_000), JSON).await, Err(BodyError::Busy)));
        let budget = Budget { wait: Duration::from_secs(600), ..budget };
        let (second, ()) = tokio::join!(biased; budget.read("PK".into(), MENU), async { drop(first) });
        assert!(second.is_ok());
    }

    #[tokio::test]
    async fn unfinished_bodies_give_way_to_new_ones() {
        let budget = open_budget();
        let chunk = Bytes::from(vec![b' '; MIB]);
        let stall =
            || Body::from_stream(stream::iter([Ok::<_, std::io::Error>(chunk.clone())]).chain(stream::pending()));
        let mut stalled: FuturesUnordered<_> = (0..100).map(|_| budget.read(stall(), JSON)).collect();
        while stalled.len() > 32 {
            let refusal =
                timeout(Duration::from_secs(60), stalled.next()).await.expect("the oldest bodies are evicted");
            assert!(matches!(refusal, Some(Err(BodyError::Busy))));
        }
        assert!(budget.read(vec![b' '; 8 * MIB].into(), MENU).await.is_ok());
    }
}
