//! `brigade recovery-sheet`: prints what is needed to replace this machine's kitchen or backend after a fire. It changes nothing.

use std::fmt::Write as _;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use brigade_api::kitchen::upkeep::BackupsView;
use brigade_api::kitchen::upkeep::COPY_COMMAND;
use brigade_backend::recovery::key::KeyDirectory;
use brigade_backend::recovery::machine::find_keys;
use brigade_controller::config::Config;
use brigade_host::backup_copies::list_rclone_configurations;
use brigade_kitchen::text::escape_controls;

use super::home::{Home, Server};
use super::local_node::LocalNode;
use crate::backend::file as backend_file;

const BLANK: &str = "________________________________";

#[derive(clap::Args)]
pub struct Args {
    /// Directory that was given to `init` or `join` [env: BRIGADE_DIR]
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

pub async fn run(args: Args) -> Result<()> {
    let [node, backend] = [Server::Node, Server::Backend].map(|server| Home::find(server, args.dir.as_deref()));
    ensure!(
        node.is_some() || backend.is_some(),
        "this machine has no node or backend: run this as root, or specify --dir"
    );
    let mut text = format!(
        "BRIGADE RECOVERY SHEET, {}\nIt has secrets. Keep it locked, in another building.\n\nRelease: {}, or any later one. Its package is kept at: {BLANK}\n",
        jiff::Timestamp::now().strftime("%Y-%m-%d"),
        env!("CARGO_PKG_VERSION")
    );
    if let Some(home) = node {
        describe_kitchen(&mut text, &Config::read(&home.config)?).await?;
    }
    if let Some(home) = backend {
        describe_backend(&mut text, &home)?;
    }
    text.lines().for_each(|line| println!("{}", escape_controls(line)));
    Ok(())
}

async fn describe_kitchen(text: &mut String, config: &Config) -> Result<()> {
    let node = LocalNode::of(config)
        .context("this node was installed by hand: keep a copy of its configuration and keys instead, and the key from `brigade ctl backup --show-key`")?;
    let ask = async |path: &str| {
        node.get::<Value>(&format!("{}{path}", node.urls[0]))
            .await
            .context("the sheet needs a running kitchen: run `brigade doctor`")
    };
    let backups: BackupsView = serde_json::from_value(ask("/v1/cluster/backups").await?)?;
    let kitchen = &config.kitchen;
    let zone = ask("/v1/kitchen").await?["time_zone"].take();
    writeln!(text, "\nKITCHEN {kitchen}, time zone {}", zone.as_str().unwrap_or_default())?;
    match ask("/v1/cluster/recovery-key").await?["key"].as_str() {
        Some(key) => writeln!(text, "\nRecovery key: {key}")?,
        None => writeln!(
            text,
            "\nWARNING: print this sheet again after `brigade ctl upgrade finish`, which creates the recovery key."
        )?,
    }
    let own = config.backup.as_ref().and_then(|backup| backup.copy_command.as_deref());
    describe_copies(text, own)?;
    for other in backups.nodes.iter().filter(|other| own.is_none() && other.settings.contains_key(COPY_COMMAND)) {
        writeln!(text, "Node {} does copy them. Print this sheet there.", other.node)?;
    }
    let devices = ask("/v1/devices").await?;
    writeln!(text, "\nDevices. Write down the options with which each was paired:")?;
    for device in devices["items"].as_array().into_iter().flatten() {
        let field = |name: &str| device[name].as_str().unwrap_or_default();
        writeln!(text, "    {} ({}): {BLANK}", field("id"), field("kind"))?;
    }
    let keep = if own.is_some() { " --keep-copy-command" } else { "" };
    Ok(write!(
        text,
        "\nAfter a fire, install Brigade on three machines, and fetch the newest copy as kitchen.backup.\n\
         1. brigade ctl restore kitchen.backup --rehearse, and check its date. Then: brigade init {kitchen} --restore kitchen.backup{keep}\n\
         \x20  Both ask for the recovery key. It is also the passphrase for: age --decrypt kitchen.backup\n\
         2. On the two other machines: brigade join TOKEN{keep}\n\
         3. Move each arm out of the ovens. Pair each device, with a code from: brigade ctl invite device\n\
         4. Sign in with the link from step 1, and install the new CA on each screen.\n\
         5. Check the menu's allergens, and answer the kitchen's questions.\n\
         6. Check brigade ctl tokens list, and revoke the unwanted ones. Then: brigade ctl tokens keep --all\n\
         7. Erase again each guest who has asked for that since the backup.\n\
         8. brigade ctl webhooks test; brigade ctl backup --copy; brigade doctor\n"
    )?)
}

fn describe_backend(text: &mut String, home: &Home) -> Result<()> {
    let options = backend_file::read(Some(&home.config))?;
    let keys = find_keys(&options)
        .context("this backend was installed by hand: keep a copy of its configuration and keys instead, and the key from `brigade backend backup --show-key`")?;
    ensure!(
        !options.is_postgres(),
        "a dump of PostgreSQL has no keys: keep an encrypted copy of {} and {}",
        keys.display(),
        home.config.display()
    );
    writeln!(
        text,
        "\nBACKEND at {}\n\nRecovery key: {}",
        options.urls.join(", "),
        KeyDirectory(keys.to_owned()).open()?.reveal()
    )?;
    describe_copies(text, options.backup.copy_command.as_deref())?;
    Ok(write!(
        text,
        "\nAfter a fire, give a new machine the same name or address, and fetch the newest copy as backend.backup.\n\
         1. brigade backend init --restore backend.backup, which asks for the recovery key\n\
         2. Check brigade backend tokens, and revoke the unwanted ones. Then: brigade backend keep --all\n\
         \x20  Ask the shops to send their open orders again. Repeat the erasures since the backup.\n\
         3. brigade backend backup --copy; brigade doctor\n"
    )?)
}

fn describe_copies(text: &mut String, command: Option<&str>) -> Result<()> {
    let Some(command) = command else {
        return Ok(writeln!(
            text,
            "\nWARNING: this machine copies no backup to another place. See docs/operate/backups.md."
        )?);
    };
    writeln!(text, "\nThe backups are copied by:\n    {command}")?;
    for path in list_rclone_configurations(command) {
        let content = brigade_host::input::read_text(&path).with_context(|| {
            format!(
                "can't read {}, so the sheet would lack the passwords: print it as root, where the copies work",
                path.display()
            )
        })?;
        writeln!(text, "\n{}:", path.display())?;
        content.lines().filter(|line| !line.trim().is_empty()).try_for_each(|line| writeln!(text, "    {line}"))?;
    }
    writeln!(
        text,
        "\nSet this storage up on each new machine. With rclone, create the file above, and use `rclone lsf` and `rclone copy`.\n\
         The passwords in it are obscured, so don't type them into `rclone config`. A wrong one gives an empty list, and no error.\n\
         The newest copy has the latest time in its NAME. The storage's own times can be those of a late upload."
    )?;
    Ok(writeln!(text, "\nAny other password or key file for that storage: {BLANK}")?)
}
