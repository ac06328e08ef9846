//! Faults that slow a controller down without stopping it.

use std::path::PathBuf;
use std::process::Command;
use std::sync::mpsc::{TryRecvError, channel};
use std::time::Duration;

use brigade_testkit::shim::Shim;
use rustix::process::Signal;

use super::TestKitchen;

pub(super) fn compile_slow_sync() -> Shim {
    Shim::compile("slow_sync.c", include_str!("slow_sync.c"))
}

impl TestKitchen {
    /// Delays every sync of a node from now on. Needs `Plan::has_slow_disks`.
    pub fn delay_syncs(&self, node: u64, delay_ms: u64) {
        assert!(self.slow_sync.is_some(), "the plan has no slow disks");
        std::fs::write(self.locate_delay(node), delay_ms.to_string()).expect("the directory is writable");
    }

    /// Lets the nodes run for only 30 ms in every 200 ms, as on an overcommitted machine, until `watch` returns.
    pub fn starve<T>(&self, nodes: &[u64], watch: impl FnOnce() -> T) -> T {
        let processes: Vec<_> = nodes.iter().map(|node| self.site.cluster.nodes[node].process()).collect();
        let (watching, ended) = channel::<()>();
        std::thread::scope(|scope| {
            scope.spawn(move || {
                while ended.try_recv() == Err(TryRecvError::Empty) {
                    for (signal, span_ms) in [(Signal::STOP, 170), (Signal::CONT, 30)] {
                        processes.iter().for_each(|process| process.signal(signal));
                        std::thread::sleep(Duration::from_millis(span_ms));
                    }
                }
            });
            // A panic also drops the sender.
            let _watching = watching;
            watch()
        })
    }

    pub(super) fn preload_slow_sync(&self, node: u64, command: &mut Command) {
        if let Some(shim) = &self.slow_sync {
            command.envs([shim.preload()]).env("SLOW_SYNC_FILE", self.locate_delay(node));
        }
    }

    fn locate_delay(&self, node: u64) -> PathBuf {
        self.site.dir().join(format!("sync-delay{node}"))
    }
}
