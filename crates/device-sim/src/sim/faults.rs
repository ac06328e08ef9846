//! Fault injection for a simulated device. The settings can be changed while the device is running.

use std::sync::Arc;

use parking_lot::Mutex;

use brigade_device::runtime::LinkFaults;
use brigade_line_file::Faults;
use brigade_protocol::Message;

/// Returns true if these faults stop a conveyor's belt.
pub(super) fn stops_belt(faults: &Faults) -> bool {
    faults.stuck || faults.frozen || faults.estop
}

/// Shared handle to a device's fault injection settings.
#[derive(Clone, Debug, Default)]
pub struct FaultHandle {
    faults: Arc<Mutex<Faults>>,
    pub(super) mishaps: Arc<Mutex<super::mishaps::Mishaps>>,
}

impl FaultHandle {
    pub fn new(faults: Faults) -> Self {
        Self { faults: Arc::new(Mutex::new(faults)), mishaps: Arc::default() }
    }

    /// Returns a copy of the current fault injection settings.
    pub fn get(&self) -> Faults {
        self.faults.lock().clone()
    }

    /// Updates the fault injection settings.
    pub fn change(&self, change: impl FnOnce(&mut Faults)) {
        change(&mut self.faults.lock());
    }
}

impl LinkFaults for FaultHandle {
    fn copies(&mut self, message: &Message) -> u8 {
        let is_state = matches!(message, Message::State(_));
        let mut copies = 1;
        self.change(|faults| {
            if faults.silent {
                copies = 0;
            } else if is_state && faults.lost_reports > 0 {
                faults.lost_reports -= 1;
                copies = 0;
            } else if is_state && faults.double_report {
                copies = 2;
            }
        });
        copies
    }

    fn can_receive(&self) -> bool {
        !self.get().silent
    }

    fn has_watchdog(&self) -> bool {
        !self.get().frozen
    }
}
