//! Lets a test break any task. Release builds don't contain this module.
//!
//! `TASK_FAULT_FILE` names a file. While it contains `panic NAME`, `block NAME` or `stall NAME`, that task panics, blocks its thread, or
//! stops being run. The process lists its tasks in the file of the same name with the extension `tasks`.

use std::path::PathBuf;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use parking_lot::Mutex;

use super::watchdog::Pulse;

static FILE: LazyLock<Option<PathBuf>> = LazyLock::new(|| std::env::var_os("TASK_FAULT_FILE").map(PathBuf::from));
static FAULT: Mutex<String> = Mutex::new(String::new());
static LISTED: Mutex<String> = Mutex::new(String::new());

pub(super) fn follow_file(pulses: &[Arc<Pulse>]) {
    let Some(file) = &*FILE else { return };
    let fault = std::fs::read_to_string(file).unwrap_or_default();
    if std::mem::replace(&mut *FAULT.lock(), fault.clone()) != fault {
        pulses.iter().for_each(|pulse| pulse.wake());
    }
    let describe = |pulse: &Arc<Pulse>| format!("{} {} {}\n", pulse.name, pulse.is_essential, pulse.takes_turns());
    let list: String = pulses.iter().map(describe).collect();
    if std::mem::replace(&mut *LISTED.lock(), list.clone()) != list {
        let _ = std::fs::write(file.with_extension("tasks"), list);
    }
}

pub(super) fn strike(place: &str) -> bool {
    let is = |kind: &str| FILE.is_some() && FAULT.lock().trim().split_once(' ') == Some((kind, place));
    assert!(!is("panic"), "a test has asked {place} to panic");
    while is("block") {
        std::thread::sleep(Duration::from_millis(100));
    }
    is("stall")
}
