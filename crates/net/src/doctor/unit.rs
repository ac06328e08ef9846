//! Checks a systemd service: whether it starts at the next boot, why it has stopped, and whether its sandbox lets it write.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use super::Finding;

/// The properties of a unit, by name.
struct Unit(BTreeMap<String, String>);

/// `written` are the directories in which the service writes. Returns nothing on a machine without systemd.
pub fn check_unit(name: &str, written: &[&Path]) -> Vec<Finding> {
    let properties =
        "--property=LoadState,UnitFileState,ActiveState,ExecMainStatus,ProtectSystem,ReadWritePaths,StateDirectory";
    let shown = Command::new("systemctl").args(["show", properties, "--", name]).output().ok();
    let text = shown.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    Unit::parse(&text).judge(name, written)
}

impl Unit {
    fn parse(text: &str) -> Self {
        Self(
            text.lines()
                .filter_map(|line| line.split_once('='))
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .collect(),
        )
    }

    fn get(&self, property: &str) -> &str {
        self.0.get(property).map_or("", String::as_str)
    }

    fn judge(&self, name: &str, written: &[&Path]) -> Vec<Finding> {
        if self.get("LoadState") != "loaded" {
            return Vec::new();
        }
        let disabled = (!self.get("UnitFileState").starts_with("enabled")).then(|| {
            Finding::fault(
                "service",
                format!("{name} does not start at the next boot"),
                format!("systemctl enable {name}"),
            )
        });
        let locked = written.iter().filter(|dir| !self.may_write(dir)).map(|dir| {
            let fix = format!(
                "run `systemctl edit {name}`, add [Service] and ReadWritePaths={}, and restart it",
                dir.display()
            );
            Finding::fault("service", format!("the sandbox of {name} makes {} read-only", dir.display()), fix)
        });
        [self.judge_state(name)].into_iter().chain(disabled).chain(locked).collect()
    }

    fn judge_state(&self, name: &str) -> Finding {
        let stopped = |why: &str, fix: String| Finding::fault("service", format!("{name} has stopped{why}"), fix);
        match (self.get("ActiveState"), self.get("ExecMainStatus")) {
            ("active", _) => Finding::ok("service", format!("{name} is running")),
            (_, "0") => stopped("", format!("systemctl start {name}")),
            (_, "70") if name.contains('@') => {
                stopped(&read_last_error(name), "pair it again with a new code".to_owned())
            }
            (_, "70") => {
                let fix = "a restart can't help. If the other nodes work, run `brigade reset` here, and `brigade join` with a code \
                           from `brigade ctl invite node`. Otherwise, see docs/operate/recovery.md";
                stopped(&read_last_error(name), fix.to_owned())
            }
            _ => stopped(&read_last_error(name), format!("correct that, and run `systemctl restart {name}`")),
        }
    }

    fn may_write(&self, dir: &Path) -> bool {
        let own = self.get("StateDirectory").split_whitespace().map(|name| Path::new("/var/lib").join(name));
        let listed =
            self.get("ReadWritePaths").split_whitespace().map(|path| path.trim_start_matches(['-', '+']).into());
        self.get("ProtectSystem") != "strict" || own.chain(listed).any(|open| dir.starts_with(open))
    }
}

/// Returns the message with which the program has exited, preceded by a colon.
fn read_last_error(name: &str) -> String {
    let log = Command::new("journalctl").args(["--output=cat", "--lines=50", &format!("--unit={name}")]).output();
    let log = log.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    let error = log.lines().rev().find_map(|line| line.strip_prefix("brigade: "));
    error.map_or_else(|| format!(": see `journalctl --unit {name}`"), |error| format!(": {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disabled_unit_and_directory_outside_sandbox_are_faults() {
        let text = "LoadState=loaded\nUnitFileState=disabled\nActiveState=active\nProtectSystem=strict\n\
                    ReadWritePaths=-/mnt -/srv\nStateDirectory=brigade\n";
        let written = ["/var/lib/brigade/data", "/mnt/usb", "/mnt2/backups"].map(Path::new);
        let texts: Vec<_> =
            Unit::parse(text).judge("brigade", &written).into_iter().map(|finding| finding.text).collect();
        let expected = [
            "brigade is running",
            "brigade does not start at the next boot",
            "the sandbox of brigade makes /mnt2/backups read-only",
        ];
        assert_eq!(texts, expected);
        assert!(Unit::parse("").judge("brigade", &written).is_empty());
    }
}
