//! Tests the subcommands that run other programs.

use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use brigade_testkit::process::run;

#[test]
fn tool_subcommands_pass_on_arguments_and_exit_code() {
    // A link in the target directory gives the program a folder of its own, without the real tools beside it.
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let program = dir.path().join("brigade");
    std::fs::hard_link(env!("CARGO_BIN_EXE_brigade"), &program).unwrap();
    for name in ["bench", "check-history", "conform"] {
        let start = || {
            let mut command = Command::new(&program);
            command.args([name, "--help", "a b", "-x"]).env("PATH", "");
            run(command)
        };
        let missing = start();
        assert!(
            missing.code() == 1 && missing.stderr.contains(&format!("--package brigade-{name}")),
            "{}",
            missing.stderr
        );

        let tool = dir.path().join(format!("brigade-{name}"));
        std::fs::write(&tool, "#!/bin/sh\nprintf '%s|' \"$@\"\nexit 7\n").unwrap();
        std::fs::set_permissions(&tool, PermissionsExt::from_mode(0o755)).unwrap();
        let ended = start();
        assert_eq!((ended.code(), ended.stdout.as_str()), (7, "--help|a b|-x|"), "{}", ended.stderr);
    }
}
