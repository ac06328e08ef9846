//! The kitchen's settings for a node that joins it or restores it.
//!
//! `backup.copy_command` runs on the new machine, and a root token can admit a node that reports any command. It is therefore taken only
//! with `--keep-copy-command`, or if the code comes from a node whose own file has it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use anyhow::{Context, Result};

use brigade_api::kitchen::enrolment::NodeGrant;
use brigade_api::kitchen::upkeep::COPY_COMMAND;
use brigade_controller::config::Config;
use brigade_controller::config::declared::find_key;
use brigade_controller::config::shared::{POLLED, select_inherited};
use brigade_host::{files, secret};
use brigade_kitchen::Rules;
use brigade_kitchen::enrolment::NodeSettings;
use brigade_kitchen::text::escape_controls;
use brigade_web::invitation::{Code, Kind};

use super::home::{Home, Server};
use super::node_files::quote;

/// A code carries the command's hash as a further address, which earlier releases can't reach, and so skip.
const VOUCHER: &str = "copy://";

pub(super) const POLLED_ADVICE: &str = "The backend calls this kitchen. It needs each node's address in the kitchen's `urls`, and the kitchen's \
                                        present CA in the file that its key `ca` names: see docs/operate/backend.md.";

#[derive(clap::Args)]
pub(crate) struct Consent {
    /// Run the kitchen's backup.copy_command on this machine too
    #[arg(long)]
    keep_copy_command: bool,
}

/// The settings that have yet to be written, by dotted key.
#[derive(Clone, Default)]
pub(crate) struct Inherited {
    values: BTreeMap<String, toml::Value>,
    /// The kitchen's copy command, if it was not taken.
    declined: Option<toml::Value>,
    /// The keys that name a file of the old machine, because its content could not travel.
    pub missing_files: Vec<String>,
    is_polled: bool,
}

impl Inherited {
    /// Returns the settings with which a new kitchen begins.
    pub(crate) fn for_new_kitchen() -> Self {
        Self { values: [("guests_keep_days".to_owned(), 90.into())].into(), ..Self::default() }
    }

    /// Ignores the keys that are not shared, and writes the files that the others name. `voucher` is the hash in the code.
    pub(crate) fn adopt(settings: NodeSettings, home: &Home, consent: &Consent, voucher: Option<&str>) -> Result<Self> {
        let is_polled = settings.contains_key(POLLED);
        let known = select_inherited(settings, Rules::OLDEST).into_iter();
        let mut values: BTreeMap<String, toml::Value> =
            known.filter_map(|(key, json)| Some((key, serde_json::from_str(&json).ok()?))).collect();
        let mut missing_files = Vec::new();
        for (name, value) in &mut values {
            let Some(key) = find_key(name).filter(|key| key.is_file) else { continue };
            let (content, stem) = (value.as_str().unwrap_or_default(), name.replace(['.', '_'], "-"));
            let (path, mode) = match key.is_secret {
                true => (home.keys().join(stem), files::PRIVATE),
                false if content.contains("-----BEGIN") => (home.keys().join(format!("{stem}.pem")), files::PUBLIC),
                false => {
                    missing_files.push(name.clone());
                    continue;
                }
            };
            files::replace(&path, content, mode).with_context(|| format!("can't write {}", path.display()))?;
            *value = quote(path);
        }
        let is_vouched = values.get(COPY_COMMAND).and_then(toml::Value::as_str).map(hash_command).as_deref() == voucher;
        let declined = if consent.keep_copy_command || is_vouched { None } else { values.remove(COPY_COMMAND) };
        Ok(Self { values, declined, missing_files, is_polled })
    }

    /// Moves the settings for which a grant has fields into it.
    pub(crate) fn complete_grant(&mut self, grant: &mut NodeGrant) {
        let mut take_text = |key: &str| self.values.remove(key).and_then(|value| value.try_into::<String>().ok());
        grant.title = take_text("site.title").or(grant.title.take());
        grant.time_zone = take_text("site.time_zone").unwrap_or(grant.time_zone.clone());
        grant.day_starts_at = take_text("site.day_starts_at").unwrap_or(grant.day_starts_at.clone());
        grant.bake_ms_max =
            self.values.remove("bake_ms_max").and_then(|value| value.try_into().ok()).unwrap_or(grant.bake_ms_max);
    }

    /// Writes the lines of one section, without its heading. The top level has an empty name.
    pub(crate) fn write_lines(&self, text: &mut String, section: &str) -> std::fmt::Result {
        for (key, value) in &self.values {
            let (own, name) = key.split_once('.').unwrap_or(("", key));
            if own == section {
                writeln!(text, "{name} = {value}")?;
            }
        }
        Ok(())
    }

    /// Writes the sections that `text` does not have yet.
    pub(crate) fn write_sections(&self, text: &mut String) -> std::fmt::Result {
        let sections: BTreeSet<&str> = self.values.keys().filter_map(|key| Some(key.split_once('.')?.0)).collect();
        for section in sections {
            let heading = format!("\n[{section}]\n");
            if !text.contains(&heading) {
                text.push_str(&heading);
                self.write_lines(text, section)?;
            }
        }
        Ok(())
    }

    pub(crate) fn print(&self, home: &Home) {
        if !self.values.is_empty() {
            println!("Took the kitchen's settings: {}.", self.values.keys().cloned().collect::<Vec<_>>().join(", "));
        }
        if self.is_polled || self.values.get("backend.mode").and_then(toml::Value::as_str) == Some("poll") {
            println!("{POLLED_ADVICE}");
        }
        let show = |command: &toml::Value| escape_controls(&format!("copy_command = {command}"));
        if let Some(command) = self.values.get(COPY_COMMAND) {
            println!(
                "This node will run the following command. Install its programs and files, and check with `brigade ctl backup --copy`.\n\n    {}\n",
                show(command)
            );
        }
        if let Some(command) = &self.declined {
            eprintln!(
                "\nWarning: this node does not copy its backups. If you know this line, add it to [backup] in {}, and restart the node.\n\n    {}\n",
                home.config.display(),
                show(command)
            );
        }
    }
}

fn hash_command(command: &str) -> String {
    secret::digest(command)[..32].to_owned()
}

/// Returns a code for a new node that vouches for the copy command in the file of this machine's node, if it has one.
/// A voucher that the server has put there is dropped.
pub fn vouch_for_copy_command(code: &str) -> Option<String> {
    let read_command = || Config::read(&Home::find(Server::Node, None)?.config).ok()?.backup?.copy_command;
    let mut code = Code::parse_as(code, Kind::Node).ok()?;
    code.urls.retain(|url| !url.starts_with(VOUCHER));
    code.urls.extend(read_command().map(|command| format!("{VOUCHER}{}", hash_command(&command))));
    Some(code.to_string())
}

/// Removes the voucher from a code, and returns its hash.
pub(crate) fn take_voucher(code: &mut Code) -> Option<String> {
    let voucher = code.urls.pop_if(|url| url.starts_with(VOUCHER))?;
    Some(voucher[VOUCHER.len()..].to_owned())
}
