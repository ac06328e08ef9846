//! Models clock drift on nodes and devices, and each node's estimate of kitchen time.

use brigade_kitchen::Millis;

use crate::run::Simulation;

/// A clock with its own offset and a slight drift.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    pub offset_ms: Millis,
    /// Clock rate in parts per million, where 1,000,000 means no drift. All time-based safety proofs assume that the drift is at most 1%,
    /// so the simulation stays within that limit.
    pub speed_ppm: u64,
}

impl Clock {
    /// Converts true time to this clock's reading.
    pub fn at(&self, now: Millis) -> Millis {
        self.offset_ms + now * self.speed_ppm / 1_000_000
    }

    /// Converts a reading of this clock to true time.
    pub fn when(&self, shown: Millis) -> Millis {
        (shown.saturating_sub(self.offset_ms) * 1_000_000).div_ceil(self.speed_ppm)
    }
}

impl Simulation {
    /// Returns a node's time (CLOCK_BOOTTIME).
    pub fn mono(&self, node: usize) -> Millis {
        self.nodes[node].clock.at(self.now)
    }

    /// Returns the kitchen's time as estimated by a node.
    pub fn kitchen_now(&self, node: usize) -> Millis {
        self.nodes[node].kitchen_clock.anchor().at_boottime(self.mono(node))
    }

    /// Returns the true wall-clock time. Nights without power pass at once, because nothing runs during them.
    pub fn true_wall(&self) -> u64 {
        1_700_000_000_000 + self.now + self.nights_ms
    }

    /// Returns the time on a node's own wall clock, which may be wrong.
    pub fn own_wall(&self, node: usize) -> u64 {
        self.true_wall().saturating_add_signed(self.nodes[node].wall_shift_ms)
    }

    /// Returns the wall-clock time that a node puts on its entries, like `RaftNode::agreed_wall_ms`.
    pub fn wall(&self, node: usize) -> u64 {
        let (it, own) = (&self.nodes[node], self.own_wall(node));
        let follow_log = || it.kitchen.wall() + self.kitchen_now(node).saturating_sub(it.kitchen.now());
        it.peer_clocks.agree(own, self.mono(node), follow_log)
    }

    /// Lets the nodes learn each other's wall clocks, as greetings do.
    pub fn exchange_clocks(&mut self, connected: &[usize]) {
        for (&node, &peer) in connected.iter().flat_map(|node| connected.iter().map(move |peer| (node, peer))) {
            if node != peer {
                let (wall, mono) = (self.own_wall(peer), self.mono(node));
                self.nodes[node].peer_clocks.record(peer as u64 + 1, wall, mono);
            }
        }
    }
}
