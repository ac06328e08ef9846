//! Checks that the device ignores forged and replayed messages (rule 12). The device must also ignore messages from other clusters, and
//! messages with an epoch that is higher than any real controller would use.

use super::super::bench::Bench;
use super::super::{Stop, expect, skip};
use brigade_mqtt::{Publication, Qos};
use brigade_protocol::signature::{SigningKey, sign};
use brigade_protocol::{
    AllCmd, ClusterId, Cmd, EPOCH_MAX, Epoch, Leader, LeaderState, Leaf, Lease, Message, Op, Topic, ZoneOp,
};

impl Bench {
    fn require_key(&self) -> Result<SigningKey, Stop> {
        self.options.signing_key.clone().map_or_else(|| skip("this check needs --signing-key-file"), Ok)
    }

    /// Returns a topic and an unsigned payload for each kind of controller message. The messages are harmless: accepting one changes only
    /// the device's epoch.
    fn build_messages(&mut self, epoch: Epoch) -> [(String, Vec<u8>); 4] {
        let cmd = Cmd { epoch, ..self.cmd(Op::StateGet) };
        let own = |leaf| Topic::Device(self.options.device.clone(), leaf);
        let messages: [(Topic, Message); 4] = [
            (Topic::All, AllCmd { id: cmd.id, epoch, idx: cmd.idx, op: ZoneOp::Resume, zone: None }.into()),
            (Topic::Leader, Leader { epoch, node: 1, st: LeaderState::Up, brokers: Vec::new() }.into()),
            (own(Leaf::Lease), Lease { epoch, ..self.lease_of_latest(&[]) }.into()),
            (own(Leaf::Cmd), cmd.into()),
        ];
        messages.map(|(topic, message)| (topic.name(&self.options.kitchen), message.encode()))
    }

    /// Sends a payload that carries a higher epoch, and fails if the device adopts that epoch.
    async fn expect_ignored(&mut self, topic: &str, payload: Vec<u8>, flaw: &str) -> Result<(), Stop> {
        self.publish_as(Publication::new(topic, payload, Qos::AtLeastOnce));
        let fence = self.fresh_state().await?.fence.epoch;
        expect(fence <= self.epoch, || {
            (format!("a message {flaw} on {topic} to be ignored"), format!("fence.epoch {fence}"))
        })
    }

    /// Signs a payload as if it came from the cluster `sender` rather than from the device's own cluster.
    fn sign_as_cluster(&mut self, sender: Option<ClusterId>, topic: &str, payload: &[u8]) -> Vec<u8> {
        let state = self.seen.state.take();
        let payload = self.sign_payload(topic, brigade_protocol::cluster::add_sender(payload, sender));
        self.seen.state = state;
        payload
    }

    /// Calls `send`, which must send one message. That message is signed with `counter` in place of the next counter value.
    fn send_with_counter(&mut self, counter: u64, send: impl FnOnce(&mut Self)) {
        let latest = std::mem::replace(&mut self.counter, counter - 1);
        send(self);
        self.counter = latest;
    }
}

pub(super) async fn forged_messages_are_ignored(bench: &mut Bench) -> Result<(), Stop> {
    let result = send_forgeries(bench, &bench.require_key()?).await;
    // A faulty device will have adopted the forged epoch. Advance the bench's epoch so that later checks can still run.
    bench.next_epoch();
    result
}

async fn send_forgeries(bench: &mut Bench, key: &SigningKey) -> Result<(), Stop> {
    let other_key = brigade_host::secret::draw("").parse().expect("any 32 bytes are a key");
    for (topic, payload) in bench.build_messages(Epoch(bench.epoch.0 + 1)) {
        let forgeries = [
            ("signed with another key", sign(&other_key, &topic, &payload, u64::MAX)),
            ("signed for another topic", sign(key, "brigade/v1/other/all/cmd", &payload, u64::MAX)),
            ("changed after signing", [b"{\"x\":1,", &sign(key, &topic, &payload, u64::MAX)[1..]].concat()),
            ("without a signature", payload),
        ];
        for (flaw, forgery) in forgeries {
            bench.expect_ignored(&topic, forgery, flaw).await?;
        }
    }
    Ok(())
}

pub(super) async fn message_with_used_counter_is_ignored(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_key()?;
    bench.instruct(Op::StateGet);
    let hold = bench.cmd(Op::Hold);
    bench.send_with_counter(bench.counter, |bench| bench.send_cmd(&hold));
    bench.fresh_state().await?;
    bench.expect_held(false, "the hold has the same counter as the previous instruction")
}

pub(super) async fn resume_older_than_lease_is_ignored(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_key()?;
    bench.counter += 1;
    let (before_lease, idx) = (bench.counter, bench.next_idx());
    bench.answers.held = true;
    bench.expect_hold(true, "after a lease with held: true").await?;
    bench.answers.is_on = false;
    bench.send_with_counter(before_lease, |bench| bench.send_all_cmd(ZoneOp::Resume, idx, None));
    bench.fresh_state().await?;
    bench.expect_held(true, "the resume has a lower counter than the lease")
}

pub(super) async fn facts_list_trusted_keys(bench: &mut Bench) -> Result<(), Stop> {
    let (key, listed) = (bench.require_key()?.public_key(), &bench.facts().controller_keys);
    expect(listed.contains(&key), || (format!("{key} in controller_keys"), format!("{} other keys", listed.len())))
}

pub(super) async fn messages_of_another_cluster_are_ignored(bench: &mut Bench) -> Result<(), Stop> {
    let [.., (topic, cmd)] = bench.build_messages(bench.epoch);
    let cmd = bench.sign_as_cluster(Some(ClusterId(1)), &topic, &cmd);
    bench.publish_as(Publication::new(topic, cmd, Qos::AtLeastOnce));
    bench.run_for(bench.quiet_ms()).await?;
    if bench.fresh_state().await?.fence.cluster.is_none() {
        return skip("the device does not report fence.cluster, which is optional");
    }
    let result = send_as_other_clusters(bench).await;
    bench.next_epoch();
    result
}

async fn send_as_other_clusters(bench: &mut Bench) -> Result<(), Stop> {
    for (topic, payload) in bench.build_messages(Epoch(bench.epoch.0 + 1)) {
        for (sender, flaw) in [(Some(ClusterId(2)), "from another cluster"), (None, "without a cluster ID")] {
            let payload = bench.sign_as_cluster(sender, &topic, &payload);
            bench.expect_ignored(&topic, payload, flaw).await?;
        }
    }
    Ok(())
}

pub(super) async fn unreachable_epoch_is_ignored(bench: &mut Bench) -> Result<(), Stop> {
    for (topic, payload) in bench.build_messages(Epoch(EPOCH_MAX.0 + 1)) {
        let payload = bench.sign_payload(&topic, payload);
        bench.expect_ignored(&topic, payload, "with the epoch 2^53").await?;
    }
    Ok(())
}
