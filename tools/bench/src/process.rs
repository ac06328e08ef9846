//! Measures the resource usage of processes through /proc (see proc(5)), and runs the third-party programs that the benchmarks need.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Instant;

use anyhow::{Context, Result};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, Command};

/// Directories where Debian installs server programs. These directories may be missing from PATH.
const SERVER_DIRECTORIES: [&str; 3] = ["/usr/sbin", "/usr/local/sbin", "/usr/lib/rabbitmq/bin"];

/// Returns the path of a program, if it is installed.
pub(super) fn installed(program: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let places = SERVER_DIRECTORIES.iter().map(PathBuf::from).chain(std::env::split_paths(&path));
    places.map(|place| place.join(program)).find(|found| found.is_file())
}

/// Starts a program, and appends its output to a log. The process is killed when the returned value is dropped.
pub(super) fn start<A: AsRef<OsStr>>(
    program: &Path,
    args: impl IntoIterator<Item = A>,
    environment: &[(&str, String)],
    log: &Path,
) -> Result<Child> {
    let log_file = || std::fs::OpenOptions::new().create(true).append(true).open(log);
    let mut command = Command::new(program);
    command.args(args).envs(environment.iter().map(|(key, value)| (key, value)));
    command.stdin(Stdio::null()).stdout(log_file()?).stderr(log_file()?).kill_on_drop(true);
    command.spawn().with_context(|| format!("start {}", program.display()))
}

pub(super) fn signal(child: &Child, signal: Signal) -> Result<()> {
    let pid = child.id().and_then(|id| Pid::from_raw(id.cast_signed())).context("the process has ended")?;
    Ok(kill_process(pid, signal)?)
}

/// Kills the processes, and waits for them to exit. If a measurement aborts before this call, the processes are killed when their handles
/// are dropped.
pub(super) async fn end(children: Vec<Child>) -> Result<()> {
    for mut child in children {
        child.kill().await?;
    }
    Ok(())
}

/// Returns the resident memory of a process, in MiB.
pub(super) fn resident_mib(pid: u32) -> Result<f64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status"))?;
    let line = status.lines().find_map(|l| l.strip_prefix("VmRSS:")).context("no VmRSS")?;
    let kib: f64 = line.trim().trim_end_matches(" kB").parse()?;
    Ok(kib / 1_024.0)
}

/// Returns the CPU time that a process has used so far, in milliseconds. It includes user and system time, and assumes ticks of 10 ms.
pub(super) fn cpu_ms(pid: u32) -> Result<f64> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"))?;
    let fields: Vec<&str> = stat.rsplit(')').next().unwrap_or_default().split_whitespace().collect();
    let tick = |i: usize| fields.get(i).and_then(|f| f.parse::<f64>().ok()).unwrap_or_default();
    Ok((tick(11) + tick(12)) * 10.0)
}

/// Processes whose resource usage is being measured.
pub(super) struct UsageMeasurement {
    pids: Vec<u32>,
    cpu_ms: Vec<f64>,
    began: Instant,
}

pub(super) struct ResourceUsage {
    /// CPU usage of each process, as a percentage of one core.
    pub(super) cpu_pct: Vec<f64>,
    /// Memory of each process at the end, in MiB.
    pub(super) resident_mib: Vec<f64>,
}

impl UsageMeasurement {
    /// Starts measuring the given processes.
    pub(super) fn begin(pids: Vec<u32>) -> Result<Self> {
        let cpu_ms = pids.iter().map(|pid| cpu_ms(*pid)).collect::<Result<_>>()?;
        Ok(Self { pids, cpu_ms, began: Instant::now() })
    }

    /// Returns the usage since the start.
    pub(super) fn end(self) -> Result<ResourceUsage> {
        let elapsed_ms = self.began.elapsed().as_secs_f64() * 1_000.0;
        let used = |(pid, before): (&u32, &f64)| Ok((cpu_ms(*pid)? - before) * 100.0 / elapsed_ms);
        let cpu_pct = self.pids.iter().zip(&self.cpu_ms).map(used).collect::<Result<_>>()?;
        let resident_mib = self.pids.iter().map(|pid| resident_mib(*pid)).collect::<Result<_>>()?;
        Ok(ResourceUsage { cpu_pct, resident_mib })
    }
}
