//! The only source of randomness in a run: a stream of numbers derived from the seed.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

/// Random numbers for a run.
pub struct Chance(StdRng);

impl Chance {
    pub fn new(seed: u64) -> Self {
        Self(StdRng::seed_from_u64(seed))
    }

    /// Returns a number between `from` and `to`, inclusive.
    pub fn between(&mut self, from: u64, to: u64) -> u64 {
        self.0.random_range(from..=to)
    }

    /// Returns an index below `count`.
    pub fn below(&mut self, count: usize) -> usize {
        self.0.random_range(0..count)
    }

    /// Returns true with a probability of `in_ten_thousand` out of 10,000.
    pub fn happens(&mut self, in_ten_thousand: u64) -> bool {
        self.0.random_range(0..10_000) < in_ten_thousand
    }

    /// Returns 64 random bits.
    pub fn any(&mut self) -> u64 {
        self.0.random()
    }
}
