//! The three machines of a cluster: either ports on loopback, or network namespaces, in which one machine can lose packets.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::process::{Child, Command};
use tokio::time::sleep;

use super::process;
use brigade_net::loopback::Claim;

pub(super) const HOSTS: usize = 3;
const PORTS: usize = 3;
/// The one of a host's `PORTS` on which a kitchen's broker listens.
const BROKER_PORT: usize = 2;

pub(super) struct Hosts {
    place: Place,
    /// Added to each sync of the programs that start from now on, in milliseconds.
    pub sync_delay_ms: u64,
}

enum Place {
    Loopback(Claim),
    /// Host `n` has the address 10.`subnet`.`n`.2. Each namespace lives as long as the process that holds it.
    Namespaces {
        subnet: u8,
        holders: Vec<Child>,
    },
}

impl Hosts {
    pub fn on_loopback() -> Result<Self> {
        Ok(Self { place: Place::Loopback(Claim::of(HOSTS * PORTS)?), sync_delay_ms: 0 })
    }

    /// This process routes between the namespaces, so it must be in one of its own (`ensure_isolation`).
    pub async fn in_namespaces() -> Result<Self> {
        static NEXT_SUBNET: AtomicU8 = AtomicU8::new(1);
        let (subnet, mut holders) = (NEXT_SUBNET.fetch_add(1, Ordering::Relaxed), Vec::new());
        for host in 0..HOSTS {
            holders.push(create_namespace(&format!("10.{subnet}.{host}"), &format!("v{subnet}-{host}")).await?);
        }
        Ok(Self { place: Place::Namespaces { subnet, holders }, sync_delay_ms: 0 })
    }

    /// Returns the address of one of a host's `PORTS`.
    pub fn locate(&self, host: usize, port: usize) -> SocketAddr {
        match &self.place {
            Place::Loopback(claim) => claim.addresses()[host * PORTS + port],
            Place::Namespaces { subnet, .. } => ([10, *subnet, host as u8, 2], 7_000 + port as u16).into(),
        }
    }

    /// Starts a program on a host. The returned process is the program itself, because the wrappers replace themselves with it.
    pub fn start(&self, host: usize, program: &Path, args: &[String], log: &Path) -> Result<Child> {
        let mut words: Vec<OsString> = self.enter(host).into_iter().map(OsString::from).collect();
        if self.sync_delay_ms > 0 {
            // A preloaded library would not do, because Go makes its own system calls.
            let trace = "strace -D -f --seccomp-bpf -qq -o /dev/null -e signal=none -e trace=fsync,fdatasync -e";
            let delay = format!("{trace} inject=fsync,fdatasync:delay_exit={}ms", self.sync_delay_ms);
            words.extend(delay.split(' ').map(OsString::from));
        }
        words.extend([program.into()].into_iter().chain(args.iter().map(OsString::from)));
        process::start(Path::new(&words[0]), &words[1..], &[], log)
    }

    /// Drops a share of the packets to and from a host. The receiver drops them, because the sender's TCP would notice a local error.
    pub async fn set_loss(&self, host: usize, pct: u32) -> Result<()> {
        self.drop_packets(host, (pct > 0).then(|| format!("numgen random mod 100 <= {}", pct - 1)), "eth0").await
    }

    /// Drops a host's traffic with all brokers, including its own, and the traffic of its broker's other clients. Packets are dropped where
    /// they arrive, as in `set_loss`.
    pub async fn set_brokers_cut(&self, host: usize, is_cut: bool) -> Result<()> {
        let port = self.locate(host, BROKER_PORT).port();
        self.drop_packets(host, is_cut.then(|| format!("tcp dport {port}")), "eth0, lo").await
    }

    /// Replaces the rule that drops packets from a host, and packets that arrive on its `own_links`. None drops nothing.
    async fn drop_packets(&self, host: usize, condition: Option<String>, own_links: &str) -> Result<()> {
        let Place::Namespaces { subnet, .. } = &self.place else { anyhow::bail!("loopback can't lose packets") };
        let sides =
            [(self.enter(host).join(" "), own_links.to_owned()), (String::new(), format!("\"v{subnet}-{host}\""))];
        for (enter, links) in sides {
            let table = format!("table ip loss{subnet}");
            let rule = condition
                .as_ref()
                .map_or_else(String::new, |condition| format!("iifname {{ {links} }} {condition} drop;"));
            let chain = format!("chain loss {{ type filter hook prerouting priority 0; {rule} }}");
            run_script(&format!("{enter} nft 'add {table}; delete {table}; {table} {{ {chain}; }}'")).await?;
        }
        Ok(())
    }

    fn enter(&self, host: usize) -> Vec<String> {
        let Place::Namespaces { holders, .. } = &self.place else { return Vec::new() };
        vec!["nsenter".to_owned(), format!("--net=/proc/{}/ns/net", holders[host].id().unwrap_or(0))]
    }
}

/// Fails unless this process has a network of its own, so that the machine's network is never changed.
pub(super) async fn ensure_isolation() -> Result<()> {
    let links = run_script("ip -oneline link show up").await?;
    ensure!(links.is_empty(), "this benchmark needs a new network namespace: run it with `make bench-faults`");
    run_script("ip link set lo up && echo 1 > /proc/sys/net/ipv4/ip_forward").await.map(drop)
}

async fn create_namespace(prefix: &str, link: &str) -> Result<Child> {
    let holder = process::start(Path::new("unshare"), ["--net", "sleep", "infinity"], &[], Path::new("/dev/null"))?;
    let pid = holder.id().context("unshare has ended")?;
    while std::fs::read_link(format!("/proc/{pid}/ns/net"))? == std::fs::read_link("/proc/self/ns/net")? {
        sleep(Duration::from_millis(5)).await;
    }
    let outside = format!("ip addr add {prefix}.1/24 dev {link} && ip link set {link} up");
    let inside =
        format!("ip addr add {prefix}.2/24 dev eth0 && ip link set eth0 up && ip route add default via {prefix}.1");
    let inside = format!("nsenter -t {pid} -n sh -c 'ip link set lo up && {inside}'");
    run_script(&format!("ip link add {link} type veth peer name eth0 netns {pid} && {outside} && {inside}")).await?;
    Ok(holder)
}

async fn run_script(script: &str) -> Result<String> {
    let output = Command::new("sh").args(["-c", script]).output().await?;
    ensure!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8(output.stdout)?)
}
