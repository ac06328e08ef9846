//! Keeps a data directory as an earlier release has left it. The copy shares its large files with the database, so it needs little room.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;

use rocksdb::checkpoint::Checkpoint;

use brigade_host::files;
use brigade_kitchen::{NodeId, Rules};

use crate::fatal::Fatal;
use crate::storage::identity;
use crate::storage::store::{Store, key};

/// The name has the log's last index, because a kitchen may return to the earlier release, and be upgraded again later.
pub(super) fn keep_copy(store: &Store, data_dir: &Path, rules: Rules, last_index: u64) -> io::Result<()> {
    let copy = data_dir.join(format!("rules{rules}-entry{last_index}"));
    // Going back moves the content out, and leaves the folder.
    if !copy.join(identity::FILE).try_exists()? {
        let unfinished = data_dir.join("unfinished-copy");
        if unfinished.try_exists()? {
            fs::remove_dir_all(&unfinished)?;
        }
        files::create_private_directory(&unfinished)?;
        let checkpoint = Checkpoint::new(&store.db).map_err(io::Error::other)?;
        checkpoint.create_checkpoint(unfinished.join("db")).map_err(io::Error::other)?;
        forget_peer_editions(&unfinished.join("db"))?;
        files::replace(&unfinished.join(identity::FILE), fs::read(data_dir.join(identity::FILE))?, files::PUBLIC)?;
        files::rename(&unfinished, &copy)?;
    }
    tracing::info!("The data has rules version {rules}, and must be converted. {} has a copy of it", copy.display());
    Ok(())
}

/// A node that is upgraded late has seen its peers' identity files from after their copies. It would reject those copies as old.
fn forget_peer_editions(db: &Path) -> io::Result<()> {
    Store::open(db, false, Fatal::default())?.put_meta_synced(key::PEER_EDITIONS, &BTreeMap::<NodeId, u64>::new())
}

/// Returns the last log index of a copy from before a conversion. None for any other entry of a data directory.
pub fn read_conversion_index(name: &str) -> Option<u64> {
    name.strip_prefix("rules")?.split_once("-entry")?.1.parse().ok()
}
