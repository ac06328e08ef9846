//! Writes a history file for tests. The file records the start of this process, each of its tenures, and how each log entry changed the
//! state. Nothing is recorded unless `history` is set in the configuration.

use std::io;
use std::path::Path;
use std::sync::Arc;

use tokio::sync::watch;

use crate::leader::Status;
use brigade_history::{Fact, ReplicaEvent, ReplicaFact, Writer};
use brigade_host::clock::boottime_ms;
use brigade_kitchen::NodeId;
use brigade_replica::{Digest, Observer};

/// Writes a controller's actions to a history file.
#[derive(Clone, Debug)]
pub(crate) struct HistoryRecorder {
    node: NodeId,
    writer: Arc<Writer>,
}

impl HistoryRecorder {
    /// Opens a history file for appending, and records that the process has started.
    pub(crate) fn open(path: &Path, node: NodeId) -> io::Result<Self> {
        let chronicle = Self { node, writer: Arc::new(Writer::append_to(path)?) };
        chronicle.write([ReplicaEvent::Began]);
        Ok(chronicle)
    }

    fn write(&self, deeds: impl IntoIterator<Item = ReplicaEvent>) {
        let (t_ms, replica) = (boottime_ms(), self.node);
        let facts: Vec<Fact> =
            deeds.into_iter().map(|deed| Fact::Replica(ReplicaFact { t_ms, replica, deed })).collect();
        self.writer.write(&facts);
    }

    /// Records the start and end of each of this node's tenures. Runs until the sender of `status` is dropped. A tenure is not recorded if
    /// it both begins and ends between two reads of the status.
    pub(crate) async fn follow(self, mut status: watch::Receiver<Status>) {
        let mut before = None;
        loop {
            let now = Some(status.borrow_and_update().clone()).filter(|s| s.in_charge).and_then(|s| s.epoch);
            if now != before {
                let ended = before.map(|epoch| ReplicaEvent::TenureEnded { epoch: epoch.0 });
                let began = now.map(|epoch| ReplicaEvent::TookCharge { epoch: epoch.0 });
                self.write(ended.into_iter().chain(began));
                before = now;
            }
            if status.changed().await.is_err() {
                return;
            }
        }
    }
}

impl Observer for HistoryRecorder {
    fn applied(&self, digests: &[Digest]) {
        let deed = |d: &Digest| ReplicaEvent::Applied {
            index: d.index,
            digest: d.change,
            state: d.state,
            broken: d.broken.clone(),
        };
        self.write(digests.iter().map(deed));
    }

    fn installed(&self, index: u64, state: u32) {
        self.write([ReplicaEvent::Installed { index, state }]);
    }
}
