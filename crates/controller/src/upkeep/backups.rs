//! Gives `brigade_host::backups` the data of a replica. Every node with `[backup]` in its configuration takes its own backups.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use serde_json::json;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use brigade_host::backups::{Contents, Plan, Room, Source, Status};
use brigade_kitchen::enrolment::{EnrolmentChange, StoredKey};
use brigade_kitchen::{Command, Kitchen, Rules};
use brigade_replica::RaftNode;
use brigade_replica::backup::{CopyFile, read_index, read_state, verify};
use brigade_sealing::RecoveryKey;

use crate::config::backups::Options;
use crate::config::{Config, StoredConfig};
use crate::upgrade_record::read_lasting_settings;

const KEY_POLL: Duration = Duration::from_millis(50);
const KEY_PATIENCE: Duration = Duration::from_secs(10);

/// Runs until this future is dropped. A new value in `request` causes a backup.
pub(crate) async fn run(node: RaftNode, options: &Options, request: Arc<AtomicU64>, status: &watch::Sender<Status>) {
    let owner = node.clone();
    let runtime = Handle::current();
    let seal = move |plain: &Path, sealed: &Path| {
        let key = runtime.block_on(async { timeout(KEY_PATIENCE, wait_for_recovery_key(&owner)).await });
        match key.map_err(|_| io::Error::other("the kitchen needs a leader to create its recovery key"))? {
            Some(key) => key.seal_file(plain, sealed),
            None => std::fs::copy(plain, sealed).map(drop),
        }
    };
    plan_backups(&node, options).run(Replica { node, request }, Arc::new(seal), status).await;
}

/// Returns None as long as the kitchen could go back to the previous release, which can't open a sealed backup.
pub(crate) fn find_recovery_key(kitchen: &Kitchen) -> Option<RecoveryKey> {
    RecoveryKey::parse(&kitchen.enrolment().recovery_key()?.text)
}

/// Like `find_recovery_key`, but waits out the moment between the switch of the rules and the key, so that no backup leaves it plain.
pub(crate) async fn wait_for_recovery_key(node: &RaftNode) -> Option<RecoveryKey> {
    while node.with_kitchen(lacks_key) {
        create_recovery_key(node).await;
        sleep(KEY_POLL).await;
    }
    node.with_kitchen(find_recovery_key)
}

fn lacks_key(kitchen: &Kitchen) -> bool {
    kitchen.rules() >= Rules::SEALED_BACKUPS && kitchen.enrolment().recovery_key().is_none()
}

/// Proposes a key if this node leads a kitchen that lacks one. After a failure, the next call tries again.
pub(super) async fn create_recovery_key(node: &RaftNode) {
    if node.is_leading() && node.with_kitchen(lacks_key) {
        let key = StoredKey { text: RecoveryKey::draw().reveal(), is_rehearsed: false };
        drop(node.propose(Command::ChangeEnrolment(EnrolmentChange::ChangeRecoveryKey(key)), None).await);
    }
}

/// Takes a backup that is not rotated. A node without a working `backup.dir` keeps it in its data directory.
pub(super) async fn keep_backup(node: RaftNode, config: &Config, rules: Rules) -> io::Result<PathBuf> {
    let beside_data = Options { dir: config.data_dir.clone(), every_h: 0, keep: 0, copy_command: None };
    let plans = [config.backup.as_ref().unwrap_or(&beside_data), &beside_data].map(|it| plan_backups(&node, it));
    let write = move |plan: Plan| {
        plan.keep_backup(Replica { node: node.clone(), request: Arc::default() }, &format!("-rules{rules}"))
    };
    let [usual, fallback] = plans;
    tokio::task::spawn_blocking(move || write(usual).or_else(|_| write(fallback))).await?
}

fn plan_backups(node: &RaftNode, options: &Options) -> Plan {
    let copies = options.locate(&node.options().cluster, node.node_id());
    let mut plan = Plan::new(copies, node.options().data_dir.clone(), options.every_h, options.keep);
    plan.free_min_bytes = node.options().free_min_bytes;
    plan.copy_command.clone_from(&options.copy_command);
    plan
}

/// Returns the parts of a kitchen that are too laborious or too dangerous to lose for a day.
pub(crate) fn describe_contents(kitchen: &Kitchen) -> Contents {
    let enrolment = kitchen.enrolment();
    let tokens: Vec<_> = kitchen.tokens().map(|token| &token.new).collect();
    let webhooks: Vec<_> = kitchen.webhooks().values().map(|row| (&row.webhook, &row.endpoint.headers)).collect();
    let pairings: Vec<_> = enrolment.pairings().collect();
    let backend = StoredConfig::read(kitchen).ok().and_then(|stored| stored.find_link());
    Contents::new(kitchen.meta().packed)
        .with_part("menu", &kitchen.menu_revision().to_string())
        .with_part("access", &json!([tokens, webhooks, pairings, backend]).to_string())
        .with_part("erasures", &kitchen.guest_retention().requests.to_string())
        .with_part(
            "settings",
            &json!([kitchen.settings(), kitchen.hours(), read_lasting_settings(kitchen)]).to_string(),
        )
}

struct Replica {
    node: RaftNode,
    request: Arc<AtomicU64>,
}

impl Source for Replica {
    /// A replica without a leader may be cut off, and a new one may not have received the kitchen yet.
    fn describe_present(&self) -> io::Result<Option<Contents>> {
        let is_set_up =
            |k: &Kitchen| !k.meta().is_setting_up && (k.is_configured() || k.known_recipes().next().is_some());
        Ok(self.node.leader().and_then(|_| self.node.with_kitchen(|k| is_set_up(k).then(|| describe_contents(k)))))
    }

    fn describe_backup(&self, path: &Path) -> io::Result<Contents> {
        Ok(describe_contents(&read_state(path)?))
    }

    fn read_position(&self) -> u64 {
        self.node.applied_index().max(self.node.with_kitchen(Kitchen::index))
    }

    fn read_backup_position(&self, path: &Path) -> io::Result<u64> {
        read_index(path).or_else(|error| if error.kind() == io::ErrorKind::InvalidData { Ok(0) } else { Err(error) })
    }

    fn read_request(&self) -> u64 {
        self.request.load(Relaxed)
    }

    fn estimate_bytes(&self) -> u64 {
        0
    }

    fn write_backup(&self, path: &Path, room: &mut Room<'_>) -> io::Result<()> {
        self.node.back_up(room.guard(CopyFile::create(path)?))?.into_inner().sync_all()
    }

    fn verify_backup(&self, path: &Path) -> io::Result<()> {
        verify(path).map(drop).map_err(io::Error::other)
    }
}
