//! Writes a history file for tests. It records the start of this process, its tenures, and the effect of each log entry
//! on its state. Nothing is recorded unless `history` is set in the configuration.

use std::io;
use std::path::Path;
use std::sync::Arc;

use tokio::sync::watch;

use crate::leader::Status;
use brigade_history::{Fact, ReplicaDeed, ReplicaFact, Writer};
use brigade_kitchen::NodeId;
use brigade_net::clock::boottime_ms;
use brigade_replica::{Digest, Observer};

/// Writes a controller's actions to a history file.
#[derive(Clone, Debug)]
pub struct Chronicle {
    node: NodeId,
    writer: Arc<Writer>,
}

impl Chronicle {
    /// Opens a history file for appending, and records that the process has started.
    pub fn open(path: &Path, node: NodeId) -> io::Result<Self> {
        let chronicle = Self { node, writer: Arc::new(Writer::append_to(path)?) };
        chronicle.write([ReplicaDeed::Began]);
        Ok(chronicle)
    }

    fn write(&self, deeds: impl IntoIterator<Item = ReplicaDeed>) {
        let (t_ms, replica) = (boottime_ms(), self.node);
        let facts: Vec<Fact> =
            deeds.into_iter().map(|deed| Fact::Replica(ReplicaFact { t_ms, replica, deed })).collect();
        self.writer.write(&facts);
    }

    /// Records when this node takes charge and when its tenure ends, until the sender of `status` is dropped. Tenures
    /// that begin and end between two reads of the status are not recorded.
    pub async fn follow(self, mut status: watch::Receiver<Status>) {
        let mut before = None;
        loop {
            let now = Some(status.borrow_and_update().clone()).filter(|s| s.in_charge).and_then(|s| s.epoch);
            if now != before {
                let ended = before.map(|epoch| ReplicaDeed::TenureEnded { epoch: epoch.0 });
                let began = now.map(|epoch| ReplicaDeed::TookCharge { epoch: epoch.0 });
                self.write(ended.into_iter().chain(began));
                before = now;
            }
            if status.changed().await.is_err() {
                return;
            }
        }
    }
}

impl Observer for Chronicle {
    fn applied(&self, digests: &[Digest]) {
        let deed = |d: &Digest| ReplicaDeed::Applied {
            index: d.index,
            digest: d.change,
            state: d.state,
            broken: d.broken.clone(),
        };
        self.write(digests.iter().map(deed));
    }

    fn installed(&self, index: u64, state: u32) {
        self.write([ReplicaDeed::Installed { index, state }]);
    }
}
