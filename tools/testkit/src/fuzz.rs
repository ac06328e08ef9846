//! Runs a parser on mutated input: 300 fixed cases in `make test`, and new ones for `FUZZ_SECONDS` in `make long-fuzz`.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{RngSeed, TestRunner};

use crate::mutation::{cases, mutated};

/// Pieces that byte mutations rarely produce, and that break slicing, folding or splitting.
const PIECES: [&str; 22] = [
    "\u{feff}", "\u{a0}", "\u{200f}", "é", "İ", "ß", "葱", "🍕", "٣", "½", "\r", "\n", "\t", " ", "\"", ";", ",", ".",
    ":", "-", "/", "\x1b[",
];

/// Returns a configuration for proptest with a fixed seed.
pub fn seeded(seed: u64) -> ProptestConfig {
    ProptestConfig { rng_seed: RngSeed::Fixed(seed), ..cases(300) }
}

/// Fails if `parse` panics. `parse` returns true if it accepts the input, as it must for every sample.
pub fn fuzz(samples: Vec<Vec<u8>>, parse: impl Fn(&[u8]) -> bool) {
    samples.iter().for_each(|sample| assert!(parse(sample), "{}", String::from_utf8_lossy(sample)));
    let read = |name| std::env::var(name).map_or(0, |text| text.parse::<u64>().expect("the variable is a number"));
    let until = Instant::now() + Duration::from_secs(read("FUZZ_SECONDS"));
    let inputs =
        (mutated(samples), prop::collection::vec((any::<Index>(), select(&PIECES[..])), 0..3)).prop_map(insert_pieces);
    let [refused, accepted] = [0, 0].map(AtomicU64::new);
    for seed in read("FUZZ_SEED").. {
        let count = |bytes: Vec<u8>| {
            (if parse(&bytes) { &accepted } else { &refused }).fetch_add(1, Relaxed);
            Ok(())
        };
        TestRunner::new(seeded(seed)).run(&inputs, count).unwrap_or_else(|error| panic!("FUZZ_SEED={seed}: {error}"));
        if Instant::now() >= until {
            break;
        }
    }
    println!("{}: {accepted:?} accepted, {refused:?} refused", std::thread::current().name().unwrap_or_default());
}

fn insert_pieces((mut bytes, pieces): (Vec<u8>, Vec<(Index, &str)>)) -> Vec<u8> {
    for (at, piece) in pieces {
        let at = at.index(bytes.len() + 1);
        bytes.splice(at..at, piece.bytes());
    }
    bytes
}
