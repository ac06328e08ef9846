//! Bootstraps a new kitchen's first admin token, without which the API would be unusable. The leader generates the token, writes it to a
//! file with owner-only permissions, and then proposes its hash.
//!
//! The file is written before the hash is proposed, so that no valid token is ever lost. If the leader crashes before it proposes the hash,
//! the token in the file is invalid, and the next leader generates another one. Several nodes may propose a first token, but the kitchen
//! accepts only one. A node deletes its token file if the token in it was not accepted.

use std::fs;
use std::io;
use std::path::Path;
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use brigade_host::files;
use brigade_kitchen::{Command, NewToken, Role, Token};
use brigade_replica::RaftNode;

use super::token;
use super::{CONFIGURED_ADMIN, Mode, Options};

/// Name of the token file in the data directory.
pub(crate) const FILE: &str = "admin-token";

/// Delay before retrying a failed proposal or file write.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Prefixes for the first token's `id` and `added_by` fields.
const ID_PREFIX: &str = "first-";
const AUTHOR_PREFIX: &str = "node-";

/// Returns true if this is the kitchen's first token, even if an earlier release created it. Tokens added through the API never match,
/// because their `added_by` field begins with `admin`.
pub(crate) fn is_first_token(token: &Token) -> bool {
    let is_generated = token.new.id.as_str().starts_with(ID_PREFIX) && token.added_by.starts_with(AUTHOR_PREFIX);
    is_generated && token.new.role == Role::Admin && token.new.name == CONFIGURED_ADMIN
}

/// Ensures that the kitchen has an admin token. Runs until the token exists or `stop` is cancelled.
pub async fn ensure_admin_token(node: RaftNode, options: Options, stop: CancellationToken) {
    let Some(dir) = options.first_token_dir.filter(|_| options.mode == Mode::Tokens && options.admin.is_none()) else {
        return;
    };
    let finished = stop.run_until_cancelled(add_admin_token_if_missing(&node, &dir)).await;
    if finished.is_some() {
        check_token_file(&node, &dir.join(FILE));
    }
}

/// Checks the token file, if there is one. If its token is valid, logs the file's path. Otherwise, deletes the file. A token is invalid if
/// it has been revoked, or if the leader crashed before proposing it.
fn check_token_file(node: &RaftNode, path: &Path) {
    let (Ok(text), shown) = (fs::read_to_string(path), path.display()) else { return };
    let hash = token::hash(text.trim());
    if node.with_kitchen(|kitchen| kitchen.tokens().any(|known| known.new.hash == hash && !known.is_suspended)) {
        info!(path = %shown, "The first admin token is in {shown}: store it in a safe place, then delete the file");
    } else if fs::remove_file(path).is_ok() {
        info!(path = %shown, "Deleted {shown}, because its token is not valid");
    }
}

async fn add_admin_token_if_missing(node: &RaftNode, dir: &Path) {
    let (mut status, mut applied) = (node.watch_status(), node.applied_watch());
    // Generate at most one token per process. A proposal whose outcome is unknown may still be applied later, so the file must keep the
    // token that was proposed.
    let mut generated = None;
    loop {
        // After the read barrier, this replica has applied all tokens that were added under earlier leaders.
        let leads = node.is_leading() && node.read_barrier().await.is_ok();
        if node.with_kitchen(|kitchen| kitchen.has_lasting_admin()) {
            return;
        }
        if leads && let Err(error) = add(node, dir, &mut generated).await {
            warn!(%error, "Failed to add the first admin token, will retry: {error}");
        }
        let changed = tokio::select! {
            changed = status.changed() => changed.is_ok(),
            changed = applied.changed() => changed.is_ok(),
            () = tokio::time::sleep(RETRY_PAUSE) => true,
        };
        if !changed {
            return;
        }
    }
}

/// Proposes the first token. The first call generates the token and writes its file.
async fn add(node: &RaftNode, dir: &Path, generated: &mut Option<NewToken>) -> io::Result<()> {
    let new = match generated {
        Some(new) => new,
        None => generated.insert(generate(dir).await?),
    };
    let actor = format!("{AUTHOR_PREFIX}{}", node.node_id());
    let proposed = node.propose(Command::AddToken { new: new.clone(), first: true, actor }, None).await;
    proposed.map(drop).map_err(io::Error::other)
}

/// Generates a token and writes it to its file. The token becomes valid only when its hash is added to the kitchen.
async fn generate(dir: &Path) -> io::Result<NewToken> {
    let (token, path) = (token::draw(), dir.join(FILE));
    let hash = token::hash(&token);
    tokio::task::spawn_blocking(move || files::replace(&path, format!("{token}\n"), files::PRIVATE))
        .await
        .map_err(io::Error::other)??;
    let id = format!("{ID_PREFIX}{:08x}", rand::random::<u32>()).parse().expect("the text is a valid ID");
    Ok(NewToken { id, name: CONFIGURED_ADMIN.to_owned(), role: Role::Admin, hash, life_ms: None })
}
