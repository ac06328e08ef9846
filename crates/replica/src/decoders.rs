//! Fuzzes the decoders for peer and disk data: Raft messages, log entries, votes, the identity file and snapshot files. See
//! tests/light/decoders/ for the requirements on every decoder.

use std::fs::File;
use std::io;
use std::sync::{Arc, LazyLock};

use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest};
use proptest::prelude::*;
use proptest::sample::Index;
use serde::Serialize;
use serde::de::DeserializeOwned;

use brigade_kitchen::{Command, Entry, Epoch, NewOrder, NewToken, Role, Rules};

use super::codec::{decode, encode};
use super::types::{ApplyResult, LogEntry, LogId, Observed, Proposal, SnapshotMeta, StoredMembership, Types, Vote};
use crate::snapshot::file::{Part, SnapshotReader, SnapshotWriter, checksum};
use crate::storage::identity::{Identity, VoteSeen};
use crate::transport::messages::{AppendResponse, Ballot};
use crate::transport::wire::Refused;
use brigade_testkit::mutation::{cases, mutated, says_what_is_wrong, survives};

fn log_id(index: u64) -> LogId {
    openraft::testing::log_id::<Types>(3, 1, index)
}

fn entries() -> Vec<LogEntry> {
    let commands = [
        Command::TakeCharge { node: 2, incarnation: 1, gap_measured: true, kitchen: String::new() },
        Command::DeadlinesDue,
        Command::PlaceOrder(NewOrder {
            allergy: Default::default(),
            consent: None,
            shown_conflicts: Default::default(),
            id: "o1".parse().expect("a valid ID"),
            items: vec!["margherita".parse().expect("a valid ID"); 3],
            note: String::new(),
            priority: -1,
            promise_ms: Some(900_000),
            ticket: Default::default(),
            ready_wall: None,
            handover: Default::default(),
            is_followed: false,
        }),
        Command::AddToken {
            new: NewToken {
                id: "t1".parse().expect("a valid ID"),
                name: "ann".to_owned(),
                role: Role::Operator,
                hash: "0f".repeat(32).try_into().expect("64 digits"),
                life_ms: Some(60_000),
            },
            first: false,
            actor: "root".to_owned(),
        },
    ];
    let entry = |(n, command): (u64, Command)| {
        let epoch = (n > 1).then(|| Epoch::new(1, 1));
        let payload = openraft::EntryPayload::Normal(Proposal(Arc::new(Entry {
            at: 5_000,
            wall: 9,
            epoch,
            asked: None,
            command,
        })));
        LogEntry { log_id: log_id(n), payload }
    };
    let blank = LogEntry { log_id: log_id(9), payload: openraft::EntryPayload::Blank };
    (1..).zip(commands).map(entry).chain([blank]).collect()
}

fn vote() -> Vote {
    Vote::new_committed(3, 1)
}

/// Returns an encoded record of each type that is sent between peers or stored on disk.
fn records() -> Vec<Vec<u8>> {
    let append = AppendEntriesRequest::<Types> {
        vote: vote(),
        prev_log_id: Some(log_id(1)),
        entries: entries(),
        leader_commit: Some(log_id(1)),
    };
    let mut records = vec![encode(&append), encode(&vote()), encode(&log_id(7)), encode(&StoredMembership::default())];
    records.push(encode(&Ballot::from(VoteRequest::<Types> {
        vote: vote(),
        last_log_id: Some(log_id(4)),
        leadership_transfer_from: Some(vote()),
    })));
    records.push(encode(&AppendResponse::HigherVote(vote())));
    records.extend(entries().iter().map(encode));
    records.push(encode(&SnapshotMeta { last_log_id: Some(log_id(7)), ..SnapshotMeta::default() }));
    let observed = Observed { index: 7, at: 5, wall: 9, events: Vec::new() };
    records.push(encode(&ApplyResult { reply: Some(brigade_kitchen::Reply::Done), observed: observed.into() }));
    records
}

#[test]
fn corpus_is_valid() {
    let records = records();
    assert!(
        decode::<AppendEntriesRequest<Types>>(&records[0]).is_ok_and(|append| append.entries.len() == entries().len())
    );
    assert!(entries().iter().all(|entry| decode::<LogEntry>(&encode(entry)).is_ok()));
    let identity = texts().iter().filter(|bytes| serde_json::from_slice::<Identity>(bytes).is_ok()).count();
    let refused = texts().iter().filter(|bytes| serde_json::from_slice::<Refused>(bytes).is_ok()).count();
    assert_eq!((identity, refused), (1, 3));
    assert_eq!(read(&SNAPSHOT).expect("the snapshot is valid").len(), 21);
}

fn check_decoder<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> Result<(), TestCaseError> {
    survives(bytes, decode::<T>, encode)
}

proptest! {
    #![proptest_config(cases(1_500))]

    #[test]
    fn decoding_mutated_record_never_panics(bytes in mutated(records())) {
        check_decoder::<AppendEntriesRequest<Types>>(&bytes)?;
        check_decoder::<Ballot>(&bytes)?;
        check_decoder::<AppendResponse>(&bytes)?;
        check_decoder::<TransferLeaderRequest<Types>>(&bytes)?;
        check_decoder::<LogEntry>(&bytes)?;
        check_decoder::<LogId>(&bytes)?;
        check_decoder::<Vote>(&bytes)?;
        check_decoder::<StoredMembership>(&bytes)?;
        check_decoder::<SnapshotMeta>(&bytes)?;
        check_decoder::<ApplyResult>(&bytes)?;
    }

    #[test]
    fn decoding_mutated_json_never_panics(bytes in mutated(texts())) {
        survives(&bytes, |bytes| serde_json::from_slice(bytes), text::<Identity>)?;
        survives(&bytes, |bytes| serde_json::from_slice(bytes), text::<Refused>)?;
        survives(&bytes, |bytes| serde_json::from_slice(bytes), text::<Vote>)?;
    }

    #[test]
    fn reading_mutated_snapshot_never_returns_wrong_rows(bytes in mutated(vec![SNAPSHOT.clone()])) {
        match read(&bytes) {
            Ok(rows) => prop_assert_eq!(Some(rows), read(&SNAPSHOT).ok()),
            Err(error) => says_what_is_wrong(&error.to_string())?,
        }
    }

    #[test]
    fn reading_snapshot_with_invalid_payload_never_panics(
        which in any::<Index>(),
        payload in mutated(payloads()),
    ) {
        let mut frames = frames(&SNAPSHOT);
        which.get_mut(&mut frames).1 = payload;
        if let Err(error) = read(&framed(&frames)) {
            says_what_is_wrong(&error.to_string())?;
        }
    }
}

fn texts() -> Vec<Vec<u8>> {
    let seen = Some(VoteSeen { term: 3, node: 1, committed: true });
    let (cluster, disk) = ("c".to_owned(), "00ab".to_owned());
    let (fresh, floor, edition) = (false, Some(7), 12);
    let identity = Identity { cluster: cluster.clone(), node: 1, disk, fresh, vote: seen, floor, edition };
    let refusals = [Refused::ForeignCluster { cluster }, Refused::WrongNode { node: 3 }, Refused::NoReadIndex];
    refusals.iter().map(text).chain([text(&identity), text(&vote())]).collect()
}

fn text<T: Serialize>(value: &T) -> Vec<u8> {
    serde_json::to_vec(value).expect("the value can be written as JSON")
}

/// A small snapshot file, created once for all tests.
static SNAPSHOT: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let path = dir.path().join("s");
    let meta = SnapshotMeta { last_log_id: Some(log_id(7)), ..SnapshotMeta::default() };
    let file = File::create(&path).expect("the file can be created");
    let mut writer = SnapshotWriter::new(file, "c", &meta, Rules::OLDEST).expect("the file can be written");
    for n in 0..20u8 {
        writer.row(Part::State, &[b'o', n], &[n; 30]).expect("the file can be written");
    }
    writer.row(Part::Archive, b"k", b"v").and_then(|()| writer.finish()).expect("the file can be written");
    std::fs::read(path).expect("the file can be read")
});

/// Reads and verifies a whole snapshot file, and returns its rows.
fn read(bytes: &[u8]) -> io::Result<Vec<(Vec<u8>, Vec<u8>)>> {
    let mut file = tempfile::tempfile()?;
    io::Write::write_all(&mut file, bytes)?;
    io::Seek::rewind(&mut file)?;
    let mut reader = SnapshotReader::open(file)?;
    let mut rows = Vec::new();
    while let Some((_, frame)) = reader.next()? {
        for row in frame {
            rows.push(row?);
        }
    }
    Ok(rows)
}

/// Returns the kind and payload of each frame that follows the magic number.
fn frames(file: &[u8]) -> Vec<(u8, Vec<u8>)> {
    let (mut at, mut frames) = (8, Vec::new());
    while at < file.len() {
        let length = u32::from_le_bytes(file[at + 1..at + 5].try_into().expect("four bytes")) as usize;
        frames.push((file[at], file[at + 9..at + 9 + length].to_vec()));
        at += 9 + length;
    }
    frames
}

fn framed(frames: &[(u8, Vec<u8>)]) -> Vec<u8> {
    let mut file = SNAPSHOT[..8].to_vec();
    for (kind, payload) in frames {
        file.push(*kind);
        file.extend((payload.len() as u32).to_le_bytes());
        file.extend(checksum(*kind, payload).to_le_bytes());
        file.extend(payload);
    }
    file
}

fn payloads() -> Vec<Vec<u8>> {
    frames(&SNAPSHOT).into_iter().map(|(_, payload)| payload).collect()
}

/// Returns the peak size of this process's address space, in kilobytes.
fn peak_kb() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").expect("this is Linux");
    let line = status.lines().find(|line| line.starts_with("VmPeak")).expect("the kernel reports VmPeak");
    line.split_whitespace().nth(1).and_then(|kb| kb.parse().ok()).expect("VmPeak is a number")
}

#[test]
fn wrong_length_field_does_not_cause_huge_allocation() {
    let before = peak_kb();
    for claim in
        [&b"\xc6\xff\xff\xff\xff"[..], b"\xdb\xff\xff\xff\xff", b"\xdd\xff\xff\xff\xff", b"\xdf\xff\xff\xff\xff"]
    {
        let bytes = [&[1], claim].concat();
        assert!(decode::<Vec<u64>>(&bytes).is_err());
        assert!(decode::<Vec<LogEntry>>(&bytes).is_err());
        assert!(decode::<String>(&bytes).is_err());
        assert!(decode::<std::collections::BTreeMap<u64, u64>>(&bytes).is_err());
        assert!(decode::<AppendEntriesRequest<Types>>(&bytes).is_err());
    }
    let mut file = SNAPSHOT.clone();
    for length in [60u32 << 20, u32::MAX] {
        file[9..13].copy_from_slice(&length.to_le_bytes());
        assert!(read(&file).is_err());
    }
    // Other tests run concurrently. Their threads and databases use some memory, but far less than the corrupted length fields would
    // request.
    assert!(peak_kb() - before < 2 << 20, "{} MB more than before", (peak_kb() - before) >> 10);
}

#[test]
fn deep_nesting_is_refused_without_stack_overflow() {
    for opening in [&b"\x91"[..], b"\x81\xa1a", b"\x81\xa7entries"] {
        let bytes = [vec![1], opening.repeat(200_000)].concat();
        assert!(decode::<AppendEntriesRequest<Types>>(&bytes).is_err());
        assert!(decode::<LogEntry>(&bytes).is_err());
    }
}
