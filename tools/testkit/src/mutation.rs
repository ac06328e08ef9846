//! Generates input for decoders: either arbitrary bytes or mutated valid input. Mutations include flipped bits, missing or repeated parts,
//! extreme numbers and deep nesting. The `survives` function checks the rules that apply to every decoder.

use std::fmt::Display;

use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::TestCaseResult;

/// A mutation of valid input.
#[derive(Clone, Debug)]
enum Mutation {
    Flip(Index, u8),
    Set(Index, u8),
    Cut(Index, Index),
    Splice(Index, Index, Index, usize),
    Repeat(Index, usize, usize),
    Number(Index, &'static str),
    Nest(Index, &'static [u8], usize),
    Insert(Index, Vec<u8>),
}

const NUMBERS: [&str; 12] = [
    "-1",
    "0",
    "255",
    "256",
    "65536",
    "4294967296",
    "9223372036854775807",
    "18446744073709551615",
    "18446744073709551616",
    "-9223372036854775808",
    "1e400",
    "0.1234567890123456789",
];

/// Prefixes that open a nested value in JSON, TOML or MessagePack. The last three are MessagePack headers that declare a length of four
/// billion bytes, array elements or map entries. The declared data never follows.
const OPENINGS: [&[u8]; 9] = [
    b"[",
    b"{\"a\":",
    b"a.",
    b"[[",
    b"\x91",
    b"\x81\xa1a",
    b"\xc6\xff\xff\xff\xff",
    b"\xdd\xff\xff\xff\xff",
    b"\xdf\xff\xff\xff\xff",
];

fn mutation() -> impl Strategy<Value = Mutation> {
    let at = any::<Index>;
    let number = prop::sample::select(NUMBERS.to_vec());
    let opening = prop::sample::select(OPENINGS.to_vec());
    prop_oneof![
        (at(), 0..8u8).prop_map(|(at, bit)| Mutation::Flip(at, bit)),
        (at(), any::<u8>()).prop_map(|(at, byte)| Mutation::Set(at, byte)),
        (at(), at()).prop_map(|(from, to)| Mutation::Cut(from, to)),
        (at(), at(), at(), 1..60usize).prop_map(|(of, from, at, length)| Mutation::Splice(of, from, at, length)),
        (at(), 1..40usize, 2..60usize).prop_map(|(at, length, times)| Mutation::Repeat(at, length, times)),
        (at(), number).prop_map(|(at, number)| Mutation::Number(at, number)),
        (at(), opening, prop_oneof![Just(1usize), 2..200usize, Just(5_000)])
            .prop_map(|(at, opening, times)| Mutation::Nest(at, opening, times)),
        (at(), prop::collection::vec(any::<u8>(), 1..9)).prop_map(|(at, bytes)| Mutation::Insert(at, bytes)),
    ]
}

/// Picks an entry from `corpus` and applies up to four mutations. One time in ten, generates arbitrary bytes instead.
pub fn mutated(corpus: Vec<Vec<u8>>) -> impl Strategy<Value = Vec<u8>> {
    let mutations = prop::collection::vec(mutation(), 0..5);
    let valid = (any::<Index>(), mutations).prop_map(move |(which, mutations)| {
        let bytes = which.get(&corpus).clone();
        mutations.into_iter().fold(bytes, |bytes, mutation| mutation.apply(bytes, &corpus))
    });
    prop_oneof![9 => valid, 1 => prop::collection::vec(any::<u8>(), 0..400)]
}

impl Mutation {
    fn apply(self, mut bytes: Vec<u8>, corpus: &[Vec<u8>]) -> Vec<u8> {
        let place = |at: Index, bytes: &[u8]| at.index(bytes.len() + 1);
        match self {
            _ if bytes.is_empty() => {}
            Self::Flip(at, bit) => *at.get_mut(&mut bytes) ^= 1 << bit,
            Self::Set(at, byte) => *at.get_mut(&mut bytes) = byte,
            Self::Cut(from, to) => {
                let (a, b) = (place(from, &bytes), place(to, &bytes));
                bytes.drain(a.min(b)..a.max(b));
            }
            Self::Splice(of, from, at, length) => {
                let other = of.get(corpus);
                let from = place(from, other);
                let piece = other[from..other.len().min(from + length)].to_vec();
                let at = place(at, &bytes);
                bytes.splice(at..at, piece);
            }
            Self::Repeat(at, length, times) => {
                let at = place(at, &bytes);
                let piece = bytes[at..bytes.len().min(at + length)].repeat(times);
                bytes.splice(at..at, piece);
            }
            Self::Number(at, number) => replace_number(&mut bytes, at, number),
            Self::Nest(at, opening, times) => {
                let at = place(at, &bytes);
                bytes.splice(at..at, opening.repeat(times));
            }
            Self::Insert(at, piece) => {
                let at = place(at, &bytes);
                bytes.splice(at..at, piece);
            }
        }
        bytes
    }
}

/// Replaces one of the numbers in the input, if it contains any.
fn replace_number(bytes: &mut Vec<u8>, at: Index, number: &str) {
    let begins = |n: &usize| bytes[*n].is_ascii_digit() && (*n == 0 || !bytes[*n - 1].is_ascii_digit());
    let numbers: Vec<usize> = (0..bytes.len()).filter(begins).collect();
    if numbers.is_empty() {
        return;
    }
    let from = *at.get(&numbers);
    let to = bytes[from..].iter().position(|b| !b.is_ascii_digit()).map_or(bytes.len(), |n| from + n);
    bytes.splice(from..to, number.bytes());
}

/// Checks the invariants that every decoder must satisfy. A decoder must not panic, and must return either a clear error or a value that
/// round-trips.
pub fn survives<T, E: Display>(
    bytes: &[u8],
    decode: impl Fn(&[u8]) -> Result<T, E>,
    encode: impl Fn(&T) -> Vec<u8>,
) -> TestCaseResult {
    match decode(bytes) {
        Ok(value) => {
            let encoded = encode(&value);
            match decode(&encoded) {
                Ok(again) => {
                    prop_assert_eq!(encode(&again), encoded, "the value changed in an encode/decode round trip")
                }
                Err(error) => prop_assert!(false, "the encoded value can't be decoded: {}", error),
            }
        }
        Err(error) => says_what_is_wrong(&error.to_string())?,
    }
    Ok(())
}

/// Checks that an error message has a reasonable length.
pub fn says_what_is_wrong(error: &str) -> TestCaseResult {
    prop_assert!(error.trim().len() >= 8, "the error message is too short: {error:?}");
    prop_assert!(error.len() < 50_000, "the error message is too long: {} bytes", error.len());
    Ok(())
}

/// Returns a configuration for proptest. `PROPTEST_CASES` overrides the number of cases. Failures are not saved to a file.
pub fn cases(cases: u32) -> ProptestConfig {
    let cases = std::env::var("PROPTEST_CASES").ok().and_then(|n| n.parse().ok()).unwrap_or(cases);
    ProptestConfig { cases, failure_persistence: None, ..ProptestConfig::default() }
}
