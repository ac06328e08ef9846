//! A deterministic simulator for whole programs. The same seed gives the same packets at the same times.
//!
//! Each program runs unmodified, as a real process. A preloaded library, the shim, replaces the calls with which it reads a clock, draws
//! random numbers, waits, syncs a file or opens a socket. Only one thread of one process runs at a time, and time passes only between these
//! turns. Each machine has its own TCP stack, from smoltcp. See docs/develop/testing.md for the limits.

mod clock;
mod connection;
mod disk;
mod firewall;
mod machine;
mod network;
mod process;
mod stack;
mod world;

pub use firewall::{Barrier, Port};
pub use machine::{Conditions, Pace};
pub use network::{Flow, Link};
pub use process::assemble_shim_source;
pub use world::World;
