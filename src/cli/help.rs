//! Lists the commands of `brigade --help` in groups, which clap can't do by itself.

use std::fmt::Write as _;

use clap::Command;

/// A command that no group names is listed in the last one.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Commands to try Brigade", &["demo", "simulate"]),
    ("Commands to set up a kitchen", &["init", "join", "robot", "human", "backend"]),
    ("Commands to run a kitchen", &["ctl", "doctor", "health"]),
    ("Commands for repairs", &["reconnect", "rotate-keys", "recovery-sheet", "reset"]),
    ("Commands for tests and installations by hand", &["controller", "device", "broker", "certs", "completions"]),
];

pub(super) fn group_commands(program: Command) -> Command {
    let (heading, literal) = (*program.get_styles().get_header(), *program.get_styles().get_literal());
    let mut commands: Vec<&Command> = program.get_subcommands().filter(|command| !command.is_hide_set()).collect();
    let width = commands.iter().map(|command| command.get_name().len()).max().unwrap_or(0);
    let mut lists = String::new();
    for (n, (title, names)) in GROUPS.into_iter().enumerate() {
        let rank = |command: &Command| names.iter().position(|name| *name == command.get_name());
        let is_last = n + 1 == GROUPS.len();
        let mut own: Vec<_> = commands.extract_if(.., |command| is_last || rank(command).is_some()).collect();
        own.sort_by_key(|command| rank(command).unwrap_or(usize::MAX));
        let _ = writeln!(lists, "\n{heading}{title}:{heading:#}");
        for command in own {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let _ = writeln!(lists, "  {literal}{:width$}{literal:#}  {about}", command.get_name());
        }
    }
    program.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n{lists}\n{heading}Options:{heading:#}\n{{options}}"
    ))
}
