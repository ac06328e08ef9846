//! Checks the newest backup by reading all of it, and says how far its newest copy in another place is behind.

use std::path::Path;

use brigade_api::kitchen::upkeep::BackupsView;
use brigade_backend::Options;
use brigade_backend::recovery::backups;
use brigade_backend::recovery::key::KeyDirectory;
use brigade_backend::recovery::machine::{Machine, find_keys};
use brigade_controller::config::Config;
use brigade_host::backup_copies::Copies;
use brigade_host::backups::{Status, mounts};
use brigade_host::clock::wall_ms;
use brigade_replica::{backup, read_conversion_index};

use super::Finding;
use crate::local_node::LocalNode;

const HOUR_MS: u64 = 3_600_000;
const TOPIC: &str = "backups";

/// How far a copy is behind.
struct Lag {
    age_ms: u64,
    /// The parts of the setup that have changed since.
    changes: Vec<String>,
    /// The work since, such as "12 pizzas".
    work: Option<String>,
}

/// Returns None if the node does not answer.
pub(crate) async fn ask_upkeep(config: &Config) -> Option<BackupsView> {
    let node = LocalNode::of(config)?;
    node.get(&format!("{}/v1/cluster/backups", node.urls[0])).await.ok()
}

pub(crate) fn check_node_backups(config: &Config, upkeep: Option<&BackupsView>) -> Vec<Finding> {
    const COMMAND: &str = "brigade ctl backup --copy";
    let Some((options, copies)) = config.backup.as_ref().zip(config.find_copies()) else {
        return vec![Finding::warning(TOPIC, "this node takes no backups", "set backup.dir: docs/operate/backups.md")];
    };
    let newest = copies.locate_newest_backup().map(|(path, written)| {
        let read = backup::verify(&path)
            .map_err(|error| error.to_string())
            .and_then(|_| backup::read_state(&path).map_err(|error| error.to_string()));
        (written, read.map(|kitchen| format!("{} dishes", kitchen.recipes().count())))
    });
    let mut findings = check_own(&copies, &Status::read(&config.data_dir), newest, options.every_h, COMMAND);
    findings.extend(upkeep.and_then(|view| check_lasting_backups(config, &options.dir, view)));
    findings.push(match upkeep {
        Some(view) => {
            let work = view.pizzas_since_copy.map(|count| format!("{count} pizzas"));
            judge_copy(
                view.copy_age_ms.map(|age_ms| Lag { age_ms, changes: view.copy_lacks.clone(), work }),
                options.every_h,
                COMMAND,
            )
        }
        None => judge_copy_by_age(&copies, options.every_h, COMMAND),
    });
    findings.extend(check_recovery_key(upkeep));
    findings
}

fn check_recovery_key(upkeep: Option<&BackupsView>) -> Option<Finding> {
    let is_untried = upkeep?.recovery_key_rehearsed == Some(false);
    is_untried
        .then(|| ask_for_rehearsal("`brigade ctl backup --out FILE`, and then `brigade ctl restore FILE --rehearse`"))
}

fn ask_for_rehearsal(commands: &str) -> Finding {
    let text = "no rehearsal has used the recovery key, without which no copy of a backup can be opened";
    Finding::warning(
        TOPIC,
        text,
        format!("print `brigade recovery-sheet`. With the key from that sheet, run {commands}"),
    )
}

/// Names the backups that are not rotated: those of former nodes, and those that were kept before a switch of the rules or a conversion.
fn check_lasting_backups(config: &Config, dir: &Path, upkeep: &BackupsView) -> Option<Finding> {
    let is_lasting = |name: &String| {
        let owner = name.strip_prefix(&format!("{}-node", config.kitchen)).and_then(|rest| rest.split_once('-'));
        let is_former =
            |node: &str| !upkeep.nodes.is_empty() && upkeep.nodes.iter().all(|it| it.node.to_string() != node);
        let is_kept = owner.is_some_and(|(node, rest)| is_former(node) || rest.contains("-rules"));
        (name.ends_with(".backup") && is_kept) || read_conversion_index(name).is_some()
    };
    let files = [dir, &config.data_dir].into_iter().flat_map(std::fs::read_dir).flatten().flatten();
    let names: Vec<String> = files.filter_map(|file| file.file_name().into_string().ok()).filter(is_lasting).collect();
    let text = format!("only an erasure deletes {}", names.join(", "));
    (!names.is_empty())
        .then(|| Finding::warning(TOPIC, text, "delete each once you no longer need it, because it has guests' data"))
}

pub(crate) async fn check_backend_backups(options: &Options) -> Vec<Finding> {
    const COMMAND: &str = "brigade backend backup --copy";
    if options.is_postgres() {
        return vec![Finding::unchecked(
            TOPIC,
            "those of PostgreSQL were not checked: see docs/operate/backend-recovery.md",
        )];
    }
    let Some((copies, data_dir)) = options.backup.find_copies().zip(backups::locate_data(options)) else {
        return vec![Finding::warning(
            TOPIC,
            "the backend takes no backups",
            "set backup.dir: docs/operate/backend-recovery.md",
        )];
    };
    let newest = match copies.locate_newest_backup() {
        Some((path, written)) => Some((written, read_backend_backup(options, &path).await)),
        None => None,
    };
    let status = Status::read(&data_dir);
    let mut findings = check_own(&copies, &status, newest, options.backup.every_h, COMMAND);
    findings.push(match backups::describe_present(options).await {
        Ok(present) => {
            let lag = status.copy.filter(|copy| copy.wall <= wall_ms()).map(|copy| Lag {
                age_ms: wall_ms().saturating_sub(copy.wall),
                changes: copy.list_changes(&present),
                work: copy.count_later_work(&present).map(|count| format!("{count} orders")),
            });
            judge_copy(lag, options.backup.every_h, COMMAND)
        }
        Err(_) => judge_copy_by_age(&copies, options.backup.every_h, COMMAND),
    });
    if KeyDirectory::find(options).is_some_and(|dir| !dir.is_rehearsed()) {
        findings.push(ask_for_rehearsal(
            "`brigade backend backup FILE`, and then `brigade backend restore FILE --rehearse`",
        ));
    }
    findings
}

async fn read_backend_backup(options: &Options, path: &Path) -> Result<String, String> {
    let inspection = backups::inspect(path).await.map_err(|error| error.to_string())?;
    let keys = match find_keys(options).map(|dir| KeyDirectory(dir.to_owned())) {
        Some(dir) => {
            let key = dir.read().map_err(|error| error.to_string())?;
            let machine = inspection.sealed_machine.zip(key).and_then(|(sealed, key)| Machine::unseal(&sealed, &key));
            machine.ok_or("it has no keys that the recovery key opens")?;
            ", and the keys"
        }
        None => "",
    };
    Ok(format!("{} kitchens{keys}", inspection.kitchens))
}

/// `newest` has the time of the newest backup, and what it contains or why it is unusable.
fn check_own(
    copies: &Copies,
    status: &Status,
    newest: Option<(u64, Result<String, String>)>,
    every_h: u64,
    command: &str,
) -> Vec<Finding> {
    let retry = format!("correct that, and run `{command}`");
    let newest = match newest.map(|(written, read)| (wall_ms().saturating_sub(written) / HOUR_MS, read)) {
        None => Finding::warning(TOPIC, "there is no backup", format!("run `{command}`")),
        Some((_, Err(why))) => Finding::warning(
            TOPIC,
            format!("the newest backup is unusable: {why}"),
            format!("check the disk, and run `{command}`"),
        ),
        Some((hours, _)) if hours >= 2 * every_h => {
            Finding::warning(TOPIC, format!("the newest backup is {hours} h old"), format!("run `{command}`"))
        }
        Some((hours, Ok(contents))) => {
            Finding::ok(TOPIC, format!("the newest backup is {hours} h old, is intact, and has {contents}"))
        }
    };
    let dir = copies.dir().display();
    let problems = [
        status.failure.as_ref().map(|why| Finding::warning(TOPIC, format!("backups fail: {why}"), &retry)),
        status
            .copy_failure
            .as_ref()
            .map(|why| Finding::warning(TOPIC, format!("backup.copy_command fails: {why}"), &retry)),
        mounts::lacks_mount(copies.dir())
            .then(|| Finding::warning(TOPIC, format!("{dir} is on the system's disk"), "mount its disk")),
        status.full_in_days.map(|days| {
            Finding::warning(
                "disk",
                format!("it will be full within {} days", days + 1),
                "free some space, or use a larger disk: docs/operate/backups.md",
            )
        }),
    ];
    [newest].into_iter().chain(problems.into_iter().flatten()).collect()
}

fn judge_copy(lag: Option<Lag>, every_h: u64, command: &str) -> Finding {
    let Some(Lag { age_ms, changes, work }) = lag else {
        return Finding::warning(
            TOPIC,
            "there is no copy in another place",
            "set or correct backup.copy_command, and restart: docs/operate/backups.md",
        );
    };
    let hours = age_ms / HOUR_MS;
    let text = format!("the newest copy in another place is {hours} h old");
    let fix = format!("run `{command}`, which says why if it fails");
    match work {
        Some(_) if !changes.is_empty() => {
            Finding::warning(TOPIC, format!("{text}, and lacks changes to: {}", changes.join(", ")), fix)
        }
        Some(work) if hours < 2 * every_h => {
            Finding::ok(TOPIC, format!("{text}, has the present menu and access, and is {work} behind"))
        }
        Some(work) => Finding::warning(TOPIC, format!("{text}, and is {work} behind"), fix),
        None => Finding::warning(TOPIC, format!("{text}, and its contents are unknown"), fix),
    }
}

/// Without the server's present state, a recent copy may still be empty.
fn judge_copy_by_age(copies: &Copies, every_h: u64, command: &str) -> Finding {
    match copies.find_newest_copy().map(|written| wall_ms().saturating_sub(written)) {
        Some(age_ms) if age_ms < 2 * every_h * HOUR_MS => Finding::unchecked(
            TOPIC,
            format!("the newest copy in another place is {} h old; its contents were not compared", age_ms / HOUR_MS),
        ),
        age_ms => judge_copy(age_ms.map(|age_ms| Lag { age_ms, changes: Vec::new(), work: None }), every_h, command),
    }
}
