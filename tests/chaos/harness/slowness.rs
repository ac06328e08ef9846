//! Faults that slow a controller down without stopping it.

use std::path::PathBuf;
use std::process::Command;

use brigade_testkit::shim::Shim;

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

    pub(super) fn preload_slow_sync(&self, node: u64, command: &mut Command) {
        if let Some(shim) = &self.slow_sync {
            command.envs([shim.preload()]).env("SLOW_SYNC_FILE", self.locate_delay(node));
        }
    }

    fn locate_delay(&self, node: u64) -> PathBuf {
        self.site.dir().join(format!("sync-delay{node}"))
    }
}
