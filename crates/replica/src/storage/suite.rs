//! Runs openraft's storage test suite with RocksDB and snapshot files.

use std::thread::JoinHandle;

use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use parking_lot::Mutex;
use tempfile::TempDir;

use super::log_store::LogStore;
use super::open::open;
use super::state_machine::StateMachine;
use crate::fatal::Fatal;
use crate::options::Options;
use crate::types::{Peer, Types};

/// Builds the stores under test. It keeps the join handles of their sync threads, so that each database can be closed before the process
/// exits.
#[derive(Default)]
struct Builder(Mutex<Vec<JoinHandle<()>>>);

impl StoreBuilder<Types, LogStore, StateMachine, TempDir> for &Builder {
    async fn build(&self) -> Result<(TempDir, LogStore, StateMachine), StorageError<Types>> {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let options = Options::new("suite", 1, dir.path(), [(1, Peer::default())].into());
        let opened = open(&options, &Fatal::default()).expect("a new directory can be opened");
        self.0.lock().push(opened.writer);
        Ok((dir, opened.log, opened.state_machine))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rocksdb_store_passes_openraft_storage_tests() {
    let builder = Builder::default();
    Suite::test_all(&builder).await.expect("the suite passes");
    for writer in builder.0.into_inner() {
        writer.join().expect("a sync thread ends when its log is dropped");
    }
}
