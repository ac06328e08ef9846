//! Tests the decoders for MQTT payloads and topics, and the leader's handling of device messages.

use std::collections::BTreeMap;
use std::path::Path;

use brigade_controller::leader::intake;
use brigade_controller::leader::memory::Memory;
use brigade_kitchen::Kitchen;
use brigade_protocol::{Error, Leaf, Message, Payload, Topic, instruction_id_of};
use proptest::prelude::*;

use crate::decoders::mutation::{cases, mutated, says_what_is_wrong, survives};

const LEAVES: [Leaf; 9] =
    [Leaf::Conn, Leaf::Facts, Leaf::State, Leaf::Hb, Leaf::Obs, Leaf::Lease, Leaf::Cmd, Leaf::AllCmd, Leaf::Leader];

/// Returns all golden messages, each with the last segment (`Leaf`) of its topic.
fn golden() -> Vec<(Leaf, Vec<u8>)> {
    golden_by_name().into_values().collect()
}

/// Returns all golden messages, keyed by file name. The file name determines the last segment (`Leaf`) of the topic.
pub fn golden_by_name() -> BTreeMap<String, (Leaf, Vec<u8>)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/protocol");
    let read = |entry: std::io::Result<std::fs::DirEntry>| {
        let path = entry.expect("the directory is readable").path();
        let name =
            path.file_stem().and_then(|n| n.to_str()).expect("the name of a golden file is valid UTF-8").to_owned();
        let leaf = match name.split(['-', '.']).next() {
            Some("conn") => Leaf::Conn,
            Some("facts") => Leaf::Facts,
            Some("state") => Leaf::State,
            Some("hb") => Leaf::Hb,
            Some("obs") => Leaf::Obs,
            Some("lease") => Leaf::Lease,
            Some("cmd") => Leaf::Cmd,
            Some("all") => Leaf::AllCmd,
            Some("leader") => Leaf::Leader,
            other => panic!("{name}: there is no topic leaf {other:?}"),
        };
        (name, (leaf, std::fs::read(path).expect("the golden file is readable")))
    };
    std::fs::read_dir(folder).expect("the golden files exist").map(read).collect()
}

fn corpus() -> Vec<Vec<u8>> {
    golden().into_iter().map(|(_, bytes)| bytes).collect()
}

fn is_too_large(error: &Error) -> bool {
    matches!(error, Error::TooLarge { .. })
}

#[test]
fn corpus_covers_every_topic_leaf_and_can_be_decoded() {
    let golden = golden();
    for leaf in LEAVES {
        assert!(golden.iter().any(|(l, _)| *l == leaf), "{leaf:?} has no golden file");
    }
    for (leaf, bytes) in golden {
        let message = Message::decode(leaf, &bytes).expect("golden files are valid");
        assert_eq!(Message::decode(leaf, &message.encode()), Ok(message));
    }
}

proptest! {
    #![proptest_config(cases(2_000))]

    #[test]
    fn decoding_mutated_payload_never_panics(bytes in mutated(corpus())) {
        for leaf in LEAVES {
            let decode = |bytes: &[u8]| Message::decode(leaf, bytes);
            // Re-encoding fills in missing optional fields, so the message may legitimately exceed the size limit.
            let becomes_too_large = decode(&bytes).is_ok_and(|m| decode(&m.encode()).is_err_and(|e| is_too_large(&e)));
            if !becomes_too_large {
                survives(&bytes, decode, Message::encode)?;
            }
        }
        // Devices extract the instruction ID even from an invalid payload, in order to refuse the instruction. That must not panic either.
        let _ = instruction_id_of(&bytes);
    }

    #[test]
    fn processing_mutated_device_report_never_panics(bytes in mutated(corpus())) {
        if let Ok(Message::State(state)) = Message::decode(Leaf::State, &bytes) {
            let _ = state.to_report();
        }
        if let Ok(Message::Facts(facts)) = Message::decode(Leaf::Facts, &bytes) {
            let _ = intake::to_facts(&facts).check();
        }
    }

    #[test]
    fn leader_never_panics_on_mutated_device_message(bytes in mutated(corpus()), retained: bool) {
        let (kitchen, mut memory) = (Kitchen::default(), Memory::default());
        for leaf in Leaf::FROM_DEVICE {
            let topic = Topic::Device("robot1".parse().expect("the ID is valid"), leaf);
            if let Err(error) = intake::read(&kitchen, &mut memory, 0, &topic, &bytes, retained, 1_000) {
                says_what_is_wrong(&error.to_string())?;
            }
        }
    }

    #[test]
    fn parsing_arbitrary_topic_never_panics(name in "(brigade/v1/)?[a-z0-9.:/+#é-]{0,80}|brigade/v1/k[a-z]{0,3}/(robot1|all|ctl)/(cmd|hb|state|leader|x)(/x)?") {
        match Topic::parse(&name) {
            Ok((kitchen, topic)) => prop_assert_eq!(topic.name(&kitchen), name),
            Err(error) => says_what_is_wrong(&error.to_string())?,
        }
    }
}

#[test]
fn oversized_payload_is_refused_before_parsing() {
    let oversized = vec![b'['; 1 << 20];
    for leaf in LEAVES {
        let error = Message::decode(leaf, &oversized).expect_err("the payload is too large");
        assert!(is_too_large(&error), "{leaf:?}: {error}");
    }
    assert_eq!(brigade_protocol::State::BYTES_MAX, 16_384);
}
