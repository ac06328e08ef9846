//! Compiles the shim, and runs the small program in calls.c with it.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;
use std::{fs, io};

use brigade_machines::{World, assemble_shim_source};

const MACHINE: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 1);
const CALLS: &[&str] = &[
    "poll",
    "ppoll",
    "select",
    "pselect",
    "epoll_pwait",
    "read",
    "recv",
    "pthread_rwlock_rdlock",
    "pthread_rwlock_wrlock",
    "pthread_once",
    "sem_wait",
    "flock",
    "sleep",
];

#[test]
fn unsupported_call_that_would_block_is_named() {
    let program = Program::build();
    for call in CALLS {
        let error = program.run(call, "blocked").expect_err(call).to_string();
        assert!(error.contains(&format!("{MACHINE}: {call} would block")), "{call}: {error}");
    }
}

#[test]
fn unsupported_call_that_need_not_wait_succeeds() {
    let program = Program::build();
    for call in CALLS {
        let exit = program.run(call, "ready").expect(call);
        assert!(exit.is_some_and(|status| status.success()), "{call}: {exit:?}");
    }
}

#[test]
fn each_file_compiles_alone_without_warnings() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/shim");
    for entry in fs::read_dir(&dir).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        if name.ends_with(".c") {
            run_compiler(&dir, &["-fsyntax-only", &name]);
        }
    }
}

/// The compiled program and shim. Their directory is deleted on drop.
struct Program {
    dir: PathBuf,
}

impl Program {
    fn build() -> Self {
        let program = Self { dir: std::env::temp_dir().join(format!("brigade-shim-{:x}", rand::random::<u64>())) };
        let dir = &program.dir;
        fs::create_dir(dir).unwrap();
        fs::write(dir.join("shim.c"), assemble_shim_source()).unwrap();
        fs::write(dir.join("calls.c"), include_str!("calls.c")).unwrap();
        run_compiler(dir, &["-shared", "-fPIC", "-o", "shim.so", "shim.c", "-ldl"]);
        run_compiler(dir, &["-o", "calls", "calls.c"]);
        program
    }

    fn run(&self, call: &str, state: &str) -> io::Result<Option<ExitStatus>> {
        let dir = self.dir.join(call);
        fs::create_dir(&dir)?;
        let mut command = Command::new(self.dir.join("calls"));
        command.args([call, state]).env("LD_PRELOAD", self.dir.join("shim.so")).stderr(Stdio::null());
        let mut world = World::new(0, &dir)?;
        world.start(MACHINE, command)?;
        world.run_until(world.now() + Duration::from_secs(1))?;
        Ok(world.find_exit(MACHINE))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        // A directory that stays behind does not affect other tests.
        let _ = fs::remove_dir_all(&self.dir);
    }
}

fn run_compiler(dir: &Path, arguments: &[&str]) {
    let mut cc = Command::new("cc");
    cc.current_dir(dir).args(["-O1", "-Wall", "-Wextra", "-Werror", "-pthread"]).args(arguments);
    let output = cc.output().expect("a C compiler is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
