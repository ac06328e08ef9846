//! Shares what only one instance knows: that a kitchen has made contact, and its latest forecasts and quotes. Each instance writes one
//! bulletin a second for all its kitchens, and reads those of the others. A lost bulletin only leads to a poorer choice of kitchen.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use brigade_protocol::Id;
use brigade_protocol::report_update::ReportUpdate;

use super::Exchange;
use super::reports::to_json;
use crate::signals::Tail;
use crate::store::{self, Error};

const INTERVAL_MS: u64 = 1_000;
/// An instance writes at least this often, so that the others know that it exists.
const PRESENCE_MS: u64 = 5_000;
/// A chain up to this size always shares, so that an instance that has just started finds recent bulletins.
const SMALL_CHAIN: usize = 200;

/// The kitchens that have made contact since the last bulletin. The value is true if the report has changed.
#[derive(Default)]
pub(crate) struct Outbox(Mutex<BTreeMap<Id, bool>>);

/// A kitchen's exchange counter, its stamp, and its report if that has changed.
#[derive(Serialize, Deserialize)]
struct Item(u64, u64, Option<ReportUpdate>);

struct Board {
    instance: String,
    /// The bulletins that have been read, and the count of fresh starts that they belong to.
    tail: Option<(Tail, u64)>,
    written_ms: Option<u64>,
    /// When another instance's bulletin was last read.
    company_ms: Option<u64>,
}

impl Exchange {
    pub(super) fn announce(&self, kitchen: &Id, has_report: bool) {
        if self.core.options().is_postgres() && !self.core.options().serverless {
            *self.bulletins.0.lock().entry(kitchen.clone()).or_default() |= has_report;
        }
    }

    /// Runs until the future is dropped.
    pub(crate) async fn share_bulletins(&self) {
        if !self.core.options().is_postgres() {
            return std::future::pending().await;
        }
        let instance = format!("{:016x}", rand::random::<u64>());
        let mut board = Board { instance, tail: None, written_ms: None, company_ms: None };
        loop {
            self.core.note_pulse("bulletins");
            if let Err(error) = self.read_bulletins(&mut board).await.and(self.write_bulletin(&mut board).await) {
                tracing::debug!(%error, "Failed to exchange bulletins with other instances: {}", error.explain());
            }
            tokio::time::sleep(Duration::from_millis(INTERVAL_MS.min(self.core.options().unreachable_ms / 4))).await;
        }
    }

    async fn write_bulletin(&self, board: &mut Board) -> Result<(), Error> {
        let (mut heard, now) = (std::mem::take(&mut *self.bulletins.0.lock()), self.core.now());
        let has_company = board.company_ms.is_some_and(|ms| now.ms.saturating_sub(ms) < 3 * PRESENCE_MS);
        if !has_company && self.kitchens.directory().count() > SMALL_CHAIN {
            heard.clear();
        }
        if heard.is_empty() && board.written_ms.is_some_and(|ms| now.ms.saturating_sub(ms) < PRESENCE_MS) {
            return Ok(());
        }
        let describe = |(kitchen, has_report): (Id, bool)| {
            let directory = self.kitchens.directory();
            let row = directory.row(&kitchen)?;
            let update = row.report.as_ref().filter(|_| has_report).map(|report| report.to_update(&row.catalogue));
            Some((kitchen, Item(row.beat, row.stamp, update)))
        };
        let body = to_json(&heard.into_iter().filter_map(describe).collect::<BTreeMap<Id, Item>>());
        let instance = board.instance.clone();
        board.written_ms = Some(now.ms);
        self.core.store().write(move |c| Box::pin(store::add_bulletin(c, instance, body, now.wall))).await
    }

    async fn read_bulletins(&self, board: &mut Board) -> Result<(), Error> {
        let (starts, recent_wall) =
            (self.feed.count_fresh_starts(), self.core.now().wall.saturating_sub(self.core.options().unreachable_ms));
        if board.tail.as_ref().is_none_or(|(_, known)| *known != starts) {
            board.tail = Some((Tail::after(self.core.store().last_bulletin_before(recent_wall).await?), starts));
        }
        let Some((tail, _)) = &mut board.tail else { return Ok(()) };
        for (seq, wall, body) in self.core.store().bulletins(tail.low, &board.instance).await? {
            if tail.is_new(seq) && !body.is_empty() && wall > recent_wall {
                board.company_ms = Some(self.core.now().ms);
                // A later release may write another format.
                for (kitchen, item) in serde_json::from_str::<BTreeMap<Id, Item>>(&body).unwrap_or_default() {
                    self.follow_item(&kitchen, item).await?;
                }
            }
        }
        tail.advance(self.core.now().ms);
        Ok(())
    }

    async fn follow_item(&self, kitchen: &Id, Item(beat, stamp, update): Item) -> Result<(), Error> {
        if self.kitchens.directory().row(kitchen).is_none_or(|row| row.stamp < stamp) {
            self.kitchens.reload_kitchen(kitchen).await?;
        }
        let (mut directory, now) = (self.kitchens.directory(), self.core.now());
        let Some(row) = directory.row_mut(kitchen) else { return Ok(()) };
        let is_current = row.stamp == stamp && row.beat <= beat;
        if let Some((report, update)) = row.report.as_mut().zip(update).filter(|_| is_current) {
            report.apply_update(update);
        }
        let lease_ms = row.lease_ms;
        directory.note_contact(kitchen, now);
        directory.note_beat(kitchen, beat, lease_ms.max(self.core.options().lease_ms), now);
        Ok(())
    }
}
