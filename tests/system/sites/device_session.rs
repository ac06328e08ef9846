//! Tests a device that receives messages from two clusters. Both clusters use the same key, epoch and instruction IDs.

use brigade_device::{Session, Status, Verifier};
use brigade_device_sim::sim;
use brigade_protocol::signature::{SigningKey, sign};
use brigade_protocol::{ClusterId, Cmd, Condition, DeviceKind, Epoch, InstructionId, Leaf, Op, cluster, encode};

fn encode_cmd(sender: Option<u64>, epoch: Epoch, idx: u64, op: Op) -> Vec<u8> {
    let cmd = Cmd { id: InstructionId { index: idx, n: 0 }, boot: 7, epoch, idx, ttl_ms: 1_000, op };
    cluster::add_sender(&encode(&cmd), sender.map(ClusterId))
}

#[test]
fn device_obeys_first_cluster_until_higher_incarnation_arrives() {
    let mut session = Session::new(0, 7, sim::facts_of(DeviceKind::Oven, vec![0], 100, 1_000), Status::default());
    let mut send = |sender, epoch, idx, op| {
        session.receive_bytes(0, Leaf::Cmd, false, &encode_cmd(sender, epoch, idx, op));
        (session.state().cond, session.fence(), session.state().fence.cluster)
    };
    let held = send(Some(1), Epoch::new(1, 2), 5, Op::Hold);
    assert_eq!(held, (Condition::Held, Epoch::new(1, 2), Some(ClusterId(1))));
    for (sender, index) in [(Some(2), 2), (Some(2), 99), (None, 99)] {
        assert_eq!(send(sender, Epoch::new(1, index), 6, Op::Resume), held);
    }
    let taken = send(Some(2), Epoch::new(2, 2), 5, Op::Resume);
    assert_eq!(taken, (Condition::Idle, Epoch::new(2, 2), Some(ClusterId(2))));
    assert_eq!(send(Some(1), Epoch::new(1, 999), 7, Op::Hold), taken);
}

#[test]
fn signature_counters_are_tracked_separately_for_each_cluster() {
    let key: SigningKey = "01".repeat(32).parse().unwrap();
    let mut verifier = Verifier::new(vec![key.public_key()]);
    let accepted = [(2, 999), (1, 1), (1, 1)].map(|(sender, counter)| {
        let payload = sign(&key, "t", &encode_cmd(Some(sender), Epoch(2), 1, Op::Hold), counter);
        verifier.check_message(Epoch(2), "t", Leaf::Cmd, &payload).is_ok()
    });
    assert_eq!(accepted, [true, true, false]);
}
