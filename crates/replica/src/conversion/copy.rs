//! Keeps a data directory as an earlier release has left it. The copy shares its large files with the database, so it needs little room.

use std::fs;
use std::io;
use std::path::Path;

use rocksdb::checkpoint::Checkpoint;

use brigade_kitchen::Rules;
use brigade_net::files;

use crate::storage::identity;
use crate::storage::store::Store;

/// The name has the log's last index, because a kitchen may return to the earlier release, and be upgraded again later.
pub(super) fn keep_copy(store: &Store, data_dir: &Path, rules: Rules, last_index: u64) -> io::Result<()> {
    let copy = data_dir.join(format!("rules{rules}-entry{last_index}"));
    if !copy.try_exists()? {
        let unfinished = data_dir.join("unfinished-copy");
        if unfinished.try_exists()? {
            fs::remove_dir_all(&unfinished)?;
        }
        files::create_private_directory(&unfinished)?;
        let checkpoint = Checkpoint::new(&store.db).map_err(io::Error::other)?;
        checkpoint.create_checkpoint(unfinished.join("db")).map_err(io::Error::other)?;
        files::replace(&unfinished.join(identity::FILE), fs::read(data_dir.join(identity::FILE))?, files::PUBLIC)?;
        files::rename(&unfinished, &copy)?;
    }
    tracing::info!("The data has rules version {rules}, and must be converted. {} has a copy of it", copy.display());
    Ok(())
}
