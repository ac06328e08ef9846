//! `brigade ctl backup`, `verify` and `restore`: create, check and restore backups of a whole kitchen.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::{Value, json};

use brigade_api::rfc3339;
use brigade_controller::config::Config;
use brigade_controller::node;
use brigade_controller::node::backups::file_name;
use brigade_ctl::output::table::{pairs, table};
use brigade_ctl::output::time::{format_wall, time};
use brigade_ctl::{Failure, Out, Session, text};
use brigade_host::clock::wall_ms;
use brigade_host::files;
use brigade_kitchen::Token;
use brigade_replica::backup;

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
    /// Make the nodes back up and copy now, and wait; requires a root token.
    #[arg(long, conflicts_with_all = ["out", "data_dir"])]
    copy: bool,
}

#[derive(Clone, Debug, Args)]
pub struct Verify {
    /// Backup file.
    file: PathBuf,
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
}

const NEWER_RELEASE: &str = "the kitchen runs a newer release. The backup is complete and its checksums match, but only that release can \
    verify its content and restore it";

/// Writes a backup to a temporary file, and renames it into place once it is verified.
pub async fn back_up(session: &Session, what: Backup, out: Out<'_>) -> Result<(), Failure> {
    if what.copy {
        return super::backup_checks::back_up_and_copy(session, out).await;
    }
    let part = what.out.clone().unwrap_or_else(|| PathBuf::from("kitchen.backup")).with_added_extension("part");
    let file = |why| Failure::File { path: part.clone(), why };
    // Remove the partial file left by an earlier attempt.
    fs::remove_file(&part).or_else(unless_missing).map_err(file)?;
    let mut notes = match &what.data_dir {
        Some(dir) => back_up_directory(dir, &part, what.before_entry)?,
        None => {
            let written = session.client.download("/v1/cluster/backup", || backup::CopyFile::create(&part)).await?;
            written.sync_all().map_err(file)?;
            Vec::new()
        }
    };
    let (kitchen, mut said) = match backup::verify(&part) {
        Err(backup::Error::NewerRules { found, .. }) => {
            let kitchen = backup::verify_checksums(&part)?;
            notes.push(NEWER_RELEASE.to_owned());
            let bytes = fs::metadata(&part).map_err(file)?.len();
            (kitchen.clone(), json!({ "kitchen": kitchen, "rules": found, "bytes": bytes }))
        }
        verified => verified.map(|summary| (summary.kitchen.clone(), json!(summary)))?,
    };
    let path = what.out.unwrap_or_else(|| PathBuf::from(file_name(&kitchen, wall_ms())));
    files::rename(&part, &path).map_err(file)?;
    notes.iter().for_each(|note| eprintln!("brigade ctl: {note}"));
    said["file"] = json!(path);
    session.print(out, &said, show)
}

/// Verifies a backup and prints its summary.
pub fn verify(session: &Session, what: &Verify, out: Out<'_>) -> Result<(), Failure> {
    let mut said = json!(backup::verify(&what.file)?);
    said["file"] = json!(what.file);
    session.print(out, &said, show)
}

const MENU_NOTE: &str = "The menu is that of the backup. Add any allergen that was declared since.\n\
    No robot moves until each has reported that it is clear, or a person has confirmed that on the page.\n";

/// Restores a backup into an empty data directory.
pub fn restore(session: &Session, what: &Restore, out: Out<'_>) -> Result<(), Failure> {
    let Some(config) = &what.config else { return super::backup_checks::rehearse(session, &what.file, out) };
    let config = Config::load(config).map_err(|error| Failure::Node(error.to_string()))?;
    let restored = backup::restore(&what.file, &config.raft_options(), what.incarnation)?;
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
            "{} now contains the kitchen's state as of {} (incarnation {}). Start node {} now.\n{rest}{MENU_NOTE}{}",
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
fn warn_of_tokens(tokens: &[Token]) -> String {
    if tokens.is_empty() {
        return String::new();
    }
    let row = |token: &Token| {
        [text(&token.new.id), text(&token.new.name), text(token.new.role), time(&token.ends_wall().map(rfc3339))]
    };
    format!(
        "\nThese tokens are valid again, even if they were revoked after the backup:\n{}\
         As soon as the kitchen runs, revoke the unwanted ones: brigade ctl tokens revoke TOKEN\n",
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
