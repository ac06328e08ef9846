//! Opens the data of releases whose rules this one lacks. No replica may ever apply an entry from before `Rules::OLDEST`.
//!
//! - `cut` removes such entries from the log of a replica whose rows are up to date, so that the others get a snapshot instead.
//! - `copy` keeps the directory of a replica whose rows are outdated. That replica then applies nothing, and never campaigns.
//! - `claim` lets a majority of such replicas choose the one with the newest log.
//! - `convert` migrates that replica's rows and the rest of its log. It is then elected, and sends the others its snapshot.
//!
//! A replica with outdated rows, or with none, takes part in Raft only with replicas whose log has been cut.

pub(crate) mod claim;
mod convert;
mod copy;
mod cut;

pub use copy::read_conversion_index;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use parking_lot::Mutex;

use brigade_host::task::Task;
use brigade_kitchen::{Kitchen, Rules};

use crate::error::Error;
use crate::node::{Inner, RaftNode};
use crate::options::Options;
use crate::snapshot::install::load_kitchen;
use crate::storage::log_store::last_log_id;
use crate::storage::store::{Store, key};

/// A replica's progress.
pub(crate) struct Conversion {
    /// True if the snapshot and the log have nothing from before `Rules::OLDEST`.
    is_cut: AtomicBool,
    /// Held while a claim is answered, so that only one is granted.
    answering: Mutex<()>,
}

impl Conversion {
    /// Copies the data directory if its rows are outdated.
    pub(crate) fn load(store: &Store, kitchen: &Kitchen, data_dir: &Path) -> io::Result<Self> {
        let last = last_log_id(store)?.1;
        if last.is_none() {
            store.put_meta_synced(key::LOG_RULES, &Rules::OLDEST)?;
        }
        let is_cut = !has_old_rows(kitchen) && store.meta(key::LOG_RULES)? >= Some(Rules::OLDEST);
        if let Some(last) = last.filter(|_| kitchen.is_outdated() && !is_cut) {
            copy::keep_copy(store, data_dir, kitchen.rules(), last.index)?;
        }
        Ok(Self { is_cut: AtomicBool::new(is_cut), answering: Mutex::default() })
    }

    pub(crate) fn is_cut(&self) -> bool {
        self.is_cut.load(Relaxed)
    }
}

fn has_old_rows(kitchen: &Kitchen) -> bool {
    kitchen.is_outdated() && kitchen.index() > 0
}

/// Converts a single node at once, because nothing else would keep it from electing itself. All other work continues in the background.
pub(crate) async fn start(inner: &Arc<Inner>) -> Result<(), Error> {
    let node = RaftNode::of(inner.clone());
    if node.replica().awaits_conversion() {
        let failed = |source| Error::Conversion { path: node.options().data_dir.clone(), source };
        if node.read_voters().await.map_err(failed)?.iter().flatten().eq([&node.node_id()]) {
            node.try_conversion(true).await.map_err(failed)?;
        }
    }
    if !node.replica().conversion.is_cut() {
        let inner = Arc::downgrade(inner);
        let work = move || {
            let inner = inner.clone();
            async move {
                convert::wait_for_conversion(&inner).await;
                cut::cut_log(&inner).await;
            }
        };
        Task::restartable("conversion", work).spawn();
    }
    Ok(())
}

/// Checks that this program could take over the data directory without a conversion. Changes nothing, and works while a replica runs.
pub fn check_data(options: &Options) -> Result<(), Error> {
    let path = options.data_dir.join("db");
    let unreadable = |source| Error::File { path: path.clone(), source };
    if !path.join("CURRENT").try_exists().map_err(unreadable)? {
        return Ok(());
    }
    let store = Store::peek_before_damage(&path).map_err(unreadable)?;
    let found = crate::storage::open::read_rules(&store).map_err(unreadable)?;
    if found > options.rules_max {
        return Err(Error::NewerRules { found, known: options.rules_max });
    }
    // The rows of two states are mixed until a snapshot has been installed.
    let is_installing = store.meta::<String>(key::INSTALLING).map_err(unreadable)?.is_some();
    if !is_installing && has_old_rows(&load_kitchen(&store).map_err(unreadable)?) {
        return Err(Error::NeedsConversion { found });
    }
    Ok(())
}
