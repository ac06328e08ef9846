//! Random numbers derived from a seed. The generator is SplitMix64, so that the same plan and seed give the same result on every machine
//! and in every release.

use brigade_kitchen::Millis;

/// Random number generator.
#[derive(Clone, Debug)]
pub struct Chance(u64);

impl Chance {
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        z ^ (z >> 31)
    }

    /// Returns an integer from `from` to `to`, both inclusive.
    pub fn between(&mut self, from: u64, to: u64) -> u64 {
        from + self.next() % (to - from + 1)
    }

    /// Returns a number from 0 (inclusive) to 1 (exclusive).
    pub fn unit(&mut self) -> f64 {
        (self.next() >> 11) as f64 / (1u64 << 53) as f64
    }

    /// Returns true with probability `permille` / 1000.
    pub fn happens(&mut self, permille: u64) -> bool {
        self.between(0, 999) < permille
    }

    /// Returns an exponentially distributed interval with mean `mean_ms`.
    pub fn span(&mut self, mean_ms: Millis) -> Millis {
        (-(1.0 - self.unit()).ln() * mean_ms as f64).round() as Millis
    }

    /// Returns `ms` plus uniform random jitter. The jitter is at most `permille` / 1000 of `ms`, in either direction.
    pub fn about(&mut self, ms: Millis, permille: u64) -> Millis {
        if permille == 0 {
            return ms;
        }
        let permille = permille.min(1_000);
        (ms * (1_000 - permille + self.between(0, 2 * permille)) / 1_000).max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_durations_respect_mean_and_bounds() {
        let mut chance = Chance::new(7);
        let mean = (0..20_000).map(|_| chance.span(1_000)).sum::<u64>() / 20_000;
        assert!((950..1_050).contains(&mean), "{mean}");
        assert!((0..1_000).all(|_| (900..=1_100).contains(&chance.about(1_000, 100))));
        assert_eq!(chance.about(1_000, 0), 1_000);
    }
}
