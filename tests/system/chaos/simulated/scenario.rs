//! Derives a site and its faults from a seed. The first seeds of every `CYCLE` are the rows of the table of failover times.

use std::ops::Range;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::partial::Cut;
use super::single::LinkFault;

const CYCLE: u64 = 32;

#[derive(Clone, Debug)]
pub struct Scenario {
    pub site: Site,
    pub faults: Vec<Fault>,
    pub goal: Option<Goal>,
}

/// The state of the machines while they have no fault.
#[derive(Clone, Copy, Debug)]
pub struct Site {
    /// One-way delay to the third machine, if it is a witness.
    pub witness_ms: Option<u64>,
    /// True if `IN_MAINTENANCE` is put into maintenance before the first fault.
    pub has_maintenance: bool,
    pub delay_us: u64,
    pub sync_us: u64,
    pub turn_us: u64,
    pub worker_threads: u64,
    pub snapshot_every: u64,
    /// If set, a queue of orders keeps the kitchen busy, instead of a guest.
    pub rush: Option<Rush>,
}

#[derive(Clone, Copy, Debug)]
pub struct Rush {
    pub pizzas: u64,
    pub recipe: &'static str,
    /// Factor by which the devices and the built-in recipes are faster than real ones.
    pub speed: u64,
}

#[derive(Clone, Debug)]
pub struct Fault {
    pub kind: Kind,
    pub target: Target,
    /// Counted from the time when the kitchen is cooking.
    pub span_ms: Range<u64>,
}

/// Roles refer to the moment at which the fault begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    Leader,
    /// The box that comes this many places after the leader.
    Follower(u64),
    Box(u64),
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Kill,
    PowerCut,
    /// The box loses its power and its disk. When the fault ends, an operator replaces its node.
    Replacement,
    Pause,
    /// `in_step` is true if all boxes with this fault pause at the same time, as virtual machines on one host may.
    Stutter {
        run_ms: u64,
        pause_ms: u64,
        in_step: bool,
    },
    /// Packets between the box and its partners are lost. 100% is a cut.
    Loss {
        partners: Partners,
        direction: Direction,
        pct: u32,
    },
    Cut(Cut),
    Link(LinkFault),
    Delay {
        ms: u64,
    },
    DelayBetweenBoxes {
        ms: u64,
    },
    /// Packets to the other boxes take 4 to 6 ms, and one in a thousand is lost.
    Jitter,
    /// The box's links to the other boxes lose each packet that is nearly as large as the MTU.
    LargePacketLoss,
    /// If the process ends, it is started again when the fault does.
    Task {
        mishap: Mishap,
        name: &'static str,
    },
    SlowSyncs {
        ms: u64,
    },
    HangingSyncs,
    Drift {
        ppm: i32,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mishap {
    Panic,
    /// The task blocks its thread.
    Block,
    /// The task waits for ever.
    Stall,
}

impl Kind {
    pub fn is_hang(self) -> bool {
        matches!(self, Self::HangingSyncs | Self::Task { mishap: Mishap::Block | Mishap::Stall, .. })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Partners {
    /// The box that comes this many places after the target.
    Box(u64),
    Boxes,
    Devices,
    Everyone,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    In,
    Out,
    Both,
}

/// The time within which the last fault must be followed by a complete failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Goal {
    pub limit_ms: u64,
    pub name: &'static str,
}

const STARVATION: Kind = Kind::Stutter { run_ms: 30, pause_ms: 170, in_step: true };
const ISOLATION: Kind = Kind::Loss { partners: Partners::Everyone, direction: Direction::Both, pct: 100 };
const LOSSY_LINK: Kind = Kind::Loss { partners: Partners::Everyone, direction: Direction::Both, pct: 20 };

/// The disks of a row in the table.
#[derive(Clone, Copy)]
enum Disks {
    Fast,
    SlowSinceInit(u64),
    SlowAfterInit(u64),
}

const GOALS: [(&str, Kind, Disks, u64); 9] = [
    ("leader killed", Kind::Kill, Disks::Fast, 500),
    ("leader frozen", Kind::Pause, Disks::Fast, 500),
    ("leader without power", Kind::PowerCut, Disks::Fast, 500),
    ("leader cut off", ISOLATION, Disks::Fast, 500),
    ("leader starved", STARVATION, Disks::Fast, 5_000),
    ("leader loses 20% of packets", LOSSY_LINK, Disks::Fast, 5_000),
    ("leader killed, 40 ms syncs", Kind::Kill, Disks::SlowAfterInit(40), 3_000),
    ("leader killed, 200 ms syncs after init", Kind::Kill, Disks::SlowAfterInit(200), 15_000),
    ("leader killed, 200 ms syncs since init", Kind::Kill, Disks::SlowSinceInit(200), 15_000),
];

impl Scenario {
    /// Returns the cut, if this is one of the partial faults.
    pub fn find_cut(&self) -> Option<Cut> {
        self.faults.iter().find_map(|fault| if let Kind::Cut(cut) = fault.kind { Some(cut) } else { None })
    }

    pub fn draw(seed: u64) -> Self {
        let chance = &mut StdRng::seed_from_u64(seed);
        let (mut site, begins_ms) = (Site::draw(chance), chance.random_range(1_000..2_000));
        let Some(&(name, kind, disks, limit_ms)) = GOALS.get((seed % CYCLE) as usize) else {
            site.witness_ms = chance.random_ratio(1, 5).then(|| chance.random_range(5..=60));
            return Self { site, faults: draw_faults(chance, begins_ms), goal: None };
        };
        let span_ms = begins_ms..begins_ms + limit_ms + 500;
        let mut faults = Vec::new();
        match disks {
            Disks::Fast => {}
            Disks::SlowSinceInit(ms) => site.sync_us = ms * 1_000,
            Disks::SlowAfterInit(ms) => {
                faults.push(Fault { kind: Kind::SlowSyncs { ms }, target: Target::All, span_ms: 0..span_ms.end });
            }
        }
        faults.push(Fault { kind, target: Target::Leader, span_ms });
        Self { site, faults, goal: Some(Goal { name, limit_ms }) }
    }
}

impl Site {
    pub fn draw(chance: &mut StdRng) -> Self {
        Self {
            witness_ms: None,
            has_maintenance: false,
            delay_us: chance.random_range(50..1_000),
            sync_us: chance.random_range(200..5_000),
            turn_us: chance.random_range(100..1_000),
            worker_threads: chance.random_range(1..=2),
            snapshot_every: pick(chance, &[40, 200, 20_000]),
            rush: None,
        }
    }
}

/// Returns one fault, or two that overlap. Half of the faults outlast the time within which the kitchen must be served again.
fn draw_faults(chance: &mut StdRng, begins_ms: u64) -> Vec<Fault> {
    let first = draw_fault(chance, begins_ms);
    let later_ms = if chance.random() { chance.random_range(0..700) } else { chance.random_range(0..3_000) };
    let second = draw_fault(chance, (begins_ms + later_ms).min(first.span_ms.end));
    let loses_majority = first.kind == Kind::Replacement && second.kind == Kind::Replacement;
    if chance.random() || loses_majority { vec![first] } else { vec![first, second] }
}

fn draw_fault(chance: &mut StdRng, begins_ms: u64) -> Fault {
    let kind = draw_kind(chance);
    let target = match chance.random_range(0..8) {
        0 if kind != Kind::Replacement => Target::All,
        places @ (1 | 2) => Target::Follower(places),
        _ => Target::Leader,
    };
    let length_ms = if chance.random() { chance.random_range(50..2_500) } else { chance.random_range(6_000..8_000) };
    Fault { kind, target, span_ms: begins_ms..begins_ms + length_ms }
}

fn draw_kind(chance: &mut StdRng) -> Kind {
    let partners = [Partners::Box(1), Partners::Box(2), Partners::Boxes, Partners::Devices, Partners::Everyone];
    let (partners, direction) =
        (pick(chance, &partners), pick(chance, &[Direction::In, Direction::Out, Direction::Both]));
    match chance.random_range(0..13) {
        0 => Kind::Kill,
        1 => Kind::PowerCut,
        2 => Kind::Replacement,
        3 => Kind::Pause,
        4 => Kind::Stutter {
            run_ms: chance.random_range(10..200),
            pause_ms: chance.random_range(50..600),
            in_step: chance.random(),
        },
        5..=7 => Kind::Loss { partners, direction, pct: 100 },
        8 => Kind::Loss { partners, direction, pct: chance.random_range(2..50) },
        9 => Kind::Delay { ms: chance.random_range(10..300) },
        10 => Kind::SlowSyncs { ms: chance.random_range(20..600) },
        11 => Kind::HangingSyncs,
        _ => Kind::Drift { ppm: chance.random_range(-10_000..=10_000) },
    }
}

fn pick<T: Copy>(chance: &mut StdRng, choices: &[T]) -> T {
    *choices.choose(chance).expect("there are choices")
}
