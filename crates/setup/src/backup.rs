//! `brigade ctl backup`, `verify` and `restore`: create, check and restore backups of a whole kitchen.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use tokio::time::timeout;

use brigade_api::kitchen::upkeep::RecoveryKeyView;
use brigade_api::rfc3339;
use brigade_controller::config::Config;
use brigade_controller::node;
use brigade_controller::node::backups::file_name;
use brigade_ctl::output::table::{pairs, table};
use brigade_ctl::output::time::{format_wall, time};
use brigade_ctl::{Failure, Out, Session, parse, text};
use brigade_host::clock::wall_ms;
use brigade_host::exit::format_error;
use brigade_host::files;
use brigade_kitchen::Token;
use brigade_replica::backup;
use brigade_sealing::RecoveryKey;

use crate::sealed::{KeyArgs, Opened, is_sealed_file};

#[derive(Clone, Debug, Args)]
pub struct Backup {
    /// Output file. [default: KITCHEN-TIME.backup in the current directory]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Back up a stopped node from this data directory, or from its parent.
    ///
    /// The backup includes the node's entire log. The directory is not modified.
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// Omit this log entry and all later ones.
    ///
    /// Use this if an entry crashes every node. Without this option, the backup fails and names that entry.
    #[arg(long, value_name = "INDEX", requires = "data_dir")]
    before_entry: Option<u64>,
    /// Accept the state of a node that can't reach a majority. It may lack the latest orders.
    #[arg(long, conflicts_with_all = ["data_dir", "copy", "show_key"])]
    stale: bool,
    /// Make the nodes back up and copy now, and wait; requires a root token.
    #[arg(long, conflicts_with_all = ["out", "data_dir"])]
    copy: bool,
    /// Print the recovery key instead; requires a root token.
    #[arg(long, conflicts_with_all = ["out", "data_dir", "copy"])]
    show_key: bool,
}

#[derive(Clone, Debug, Args)]
pub struct Verify {
    /// Backup file.
    file: PathBuf,
    #[command(flatten)]
    key: KeyArgs,
}

#[derive(Clone, Debug, Args)]
pub struct Restore {
    /// Backup file.
    file: PathBuf,
    /// Configuration file (TOML) of the node with the lowest ID.
    ///
    /// The node's data directory must be empty. The other nodes must also start with empty data directories.
    #[arg(long, value_name = "FILE", required_unless_present = "rehearse")]
    config: Option<PathBuf>,
    /// Restore into a scratch directory instead, and say what came back.
    #[arg(long, conflicts_with_all = ["config", "incarnation"])]
    rehearse: bool,
    /// Incarnation number of the restored kitchen. [default: the next number]
    ///
    /// Use a higher number if devices still obey another controller.
    #[arg(long, value_name = "N")]
    incarnation: Option<u32>,
    #[command(flatten)]
    key: KeyArgs,
}

/// How long a command that needs no kitchen waits for one.
pub(crate) const KITCHEN_PATIENCE: Duration = Duration::from_secs(5);
const SEALED: &str = "the backup is sealed, and useless without the recovery key from `brigade ctl backup --show-key`";
const NO_KEY: &str =
    "this kitchen has no recovery key, and its backups are plain, until you run `brigade ctl upgrade finish`";
const NO_MAJORITY: &str =
    "this node can't reach a majority, so its backup could lack orders. Use another node, or add --stale";
const NEWER_RELEASE: &str = "the kitchen runs a newer release. The backup is complete and its checksums match, but only that release can \
    verify its content and restore it";

/// Writes a backup to a temporary file, and renames it into place once it is verified.
pub async fn back_up(session: &Session, what: Backup, out: Out<'_>) -> Result<(), Failure> {
    if what.copy {
        return super::backup_checks::back_up_and_copy(session, out).await;
    }
    if what.show_key {
        let key = fetch_key(session).await?.ok_or_else(|| Failure::Node(NO_KEY.to_owned()))?.reveal();
        return session.print(out, &json!({ "key": key }), |_: &Value| format!("{key}\n"));
    }
    let part = what.out.clone().unwrap_or_else(|| PathBuf::from("kitchen.backup")).with_added_extension("part");
    let file = |why| Failure::File { path: part.clone(), why };
    // Remove the partial file left by an earlier attempt.
    fs::remove_file(&part).or_else(unless_missing).map_err(file)?;
    let mut notes = match &what.data_dir {
        Some(dir) => back_up_directory(dir, &part, what.before_entry)?,
        None => {
            let path = if what.stale { "/v1/cluster/backup?consistency=stale" } else { "/v1/cluster/backup" };
            let written =
                session.client.download(path, || backup::CopyFile::create(&part)).await.map_err(suggest_stale)?;
            written.sync_all().map_err(file)?;
            Vec::new()
        }
    };
    let mut said = check_new_backup(session, &part, &mut notes).await?;
    if what.stale {
        let since = said["wall"].as_u64().map_or("this node lost contact".to_owned(), format_wall);
        notes.push(format!("the backup may be out of date: it lacks any order or change since {since}"));
    }
    said["bytes"] = json!(fs::metadata(&part).map_err(file)?.len());
    let kitchen = said["kitchen"].as_str().unwrap_or("kitchen");
    let path = what.out.unwrap_or_else(|| PathBuf::from(file_name(kitchen, wall_ms())));
    files::rename(&part, &path).map_err(file)?;
    notes.iter().for_each(|note| eprintln!("brigade ctl: {note}"));
    said["file"] = json!(path);
    session.print(out, &said, show)
}

fn suggest_stale(failure: Failure) -> Failure {
    if failure.reports_no_leader() { Failure::Node(NO_MAJORITY.to_owned()) } else { failure }
}

/// Returns the backup's summary, as far as this program and this token can read it.
async fn check_new_backup(session: &Session, file: &Path, notes: &mut Vec<String>) -> Result<Value, Failure> {
    let mut key = None;
    if is_sealed_file(file) {
        notes.push(SEALED.to_owned());
        key = fetch_key(session).await.ok().flatten();
        if key.is_none() {
            notes.push(
                "it was not verified, because only a root token gets that key: run `brigade ctl verify`".to_owned(),
            );
            return Ok(json!({}));
        }
    }
    let plain = KeyArgs::default().open(file, key).map_err(explain)?;
    match backup::verify(&plain.path) {
        Err(backup::Error::NewerRules { found, .. }) => {
            notes.push(NEWER_RELEASE.to_owned());
            Ok(json!({ "kitchen": backup::verify_checksums(&plain.path)?, "rules": found }))
        }
        verified => Ok(json!(verified?)),
    }
}

async fn fetch_key(session: &Session) -> Result<Option<RecoveryKey>, Failure> {
    let RecoveryKeyView { key } = parse(&session.client.get("/v1/cluster/recovery-key").await?)?;
    Ok(key.as_deref().and_then(RecoveryKey::parse))
}

pub(crate) fn explain(error: anyhow::Error) -> Failure {
    Failure::Node(format_error(&error))
}

/// Verifies a backup and prints its summary. A root token gets the key of a sealed one from the kitchen.
pub async fn verify(session: &Session, what: &Verify, out: Out<'_>) -> Result<(), Failure> {
    let mut key = None;
    if is_sealed_file(&what.file) {
        key = timeout(KITCHEN_PATIENCE, fetch_key(session)).await.ok().and_then(Result::ok).flatten();
    }
    let mut said = json!(backup::verify(&what.key.open_kitchen(&what.file, key).map_err(explain)?.path)?);
    said["bytes"] =
        json!(fs::metadata(&what.file).map_err(|why| Failure::File { path: what.file.clone(), why })?.len());
    said["file"] = json!(what.file);
    session.print(out, &said, show)
}

/// Opens a backup, and restores it for the node with this configuration. Returns the plain backup too.
pub(crate) fn restore_node(
    (file, key): (&Path, &KeyArgs),
    config: &Config,
    incarnation: Option<u32>,
) -> anyhow::Result<(backup::Restored, Opened)> {
    let backup_dir = config.backup.as_ref().map(|backup| &*backup.dir);
    let known = backup::Predecessors::read(config.kitchen.as_str(), &config.data_dir, backup_dir);
    let plain = key.open_kitchen(file, known.recovery_keys.iter().filter_map(|key| RecoveryKey::parse(key)))?;
    Ok((backup::restore(&plain.path, &config.raft_options(), incarnation, &known.erasures)?, plain))
}

pub(crate) const ERASURES_NOTE: &str =
    "On a new machine, erase again each guest who has asked for that since the backup.";
const MENU_NOTE: &str = "The menu is that of the backup. Add any allergen that was declared since.\n\
    No robot moves until each has reported that it is clear, or a person has confirmed that on the page.\n";

/// Restores a backup into an empty data directory.
pub async fn restore(session: &Session, what: &Restore, out: Out<'_>) -> Result<(), Failure> {
    let Some(config) = &what.config else {
        return super::backup_checks::rehearse(session, &what.file, &what.key, out).await;
    };
    let config = Config::load(config).map_err(|error| Failure::Node(error.to_string()))?;
    let (restored, _) = restore_node((&what.file, &what.key), &config, what.incarnation)
        .map_err(|error| error.downcast::<backup::Error>().map_or_else(explain, Failure::from))?;
    let others: Vec<u64> = config.nodes.iter().map(|n| n.id).filter(|id| *id != config.node).collect();
    let tokens: Vec<Value> = restored.tokens.iter().map(describe_token).collect();
    let said = json!({ "node": config.node, "data_dir": config.data_dir, "incarnation": restored.incarnation,
        "index": restored.index, "others": others, "copy": restored.copy, "tokens": tokens });
    session.print(out, &said, |_: &Value| {
        let rest = match others.len() {
            0 => String::new(),
            _ => format!(
                "On nodes {}, move the old data out of the data directories, leaving them empty. Then start those nodes too.\n",
                text(&others)
            ),
        };
        format!(
            "{} now contains the kitchen's state as of {} (incarnation {}). Start node {} now.\n{rest}{MENU_NOTE}{ERASURES_NOTE}\n{}",
            config.data_dir.display(),
            format_wall(restored.copy.wall),
            restored.incarnation,
            config.node,
            warn_of_tokens(&restored.tokens)
        )
    })
}

fn describe_token(token: &Token) -> Value {
    json!({ "id": token.new.id, "name": token.new.name, "role": token.new.role, "ends_at": token.ends_wall().map(rfc3339) })
}

/// A backup can't know which tokens were revoked after it was taken, so the operator must check them all.
pub(crate) fn warn_of_tokens(tokens: &[Token]) -> String {
    if tokens.is_empty() {
        return String::new();
    }
    let row = |token: &Token| {
        [text(&token.new.id), text(&token.new.name), text(token.new.role), time(&token.ends_wall().map(rfc3339))]
    };
    format!(
        "\nThese tokens are suspended, because some may have been revoked after the backup:\n{}\
         Once the kitchen runs, revoke the unwanted ones with `brigade ctl tokens revoke TOKEN`. Then run `brigade ctl tokens keep --all`.\n",
        table(["TOKEN", "NAME", "ROLE", "EXPIRES"], tokens.iter().map(row))
    )
}

fn back_up_directory(dir: &Path, to: &Path, end: Option<u64>) -> Result<Vec<String>, Failure> {
    // `init` and `join` keep the data in a subdirectory.
    let nested = dir.join("data");
    let dir = if nested.join("identity.json").exists() { &nested } else { dir };
    if !dir.join("identity.json").exists() {
        return Err(Failure::Node(format!(
            "{} is not a replica's data directory: identity.json is missing",
            dir.display()
        )));
    }
    // Lock the directory, so that no replica can write to it during the backup. This fails if a replica is using it.
    let _claimed = node::claim(dir).map_err(|error| Failure::Node(error.to_string()))?;
    Ok(backup::of_directory(dir, to, end)?)
}

fn unless_missing(error: io::Error) -> io::Result<()> {
    if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) }
}

fn show(said: &Value) -> String {
    let wall = said["wall"].as_u64().map_or("-".to_owned(), format_wall);
    pairs(&[
        ("file", text(&said["file"])),
        ("kitchen", text(&said["kitchen"])),
        ("as of", format!("{wall}, entry {}", text(&said["index"]))),
        ("incarnation", text(&said["incarnation"])),
        ("rules", text(&said["rules"])),
        ("open orders", text(&said["open_orders"])),
        ("archived orders", text(&said["archived_orders"])),
        ("food-safety records", text(&said["food_safety_records"])),
        ("audit records", text(&said["audit_records"])),
        ("bytes", text(&said["bytes"])),
    ])
}
