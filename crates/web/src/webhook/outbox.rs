//! The queue of alerts. It is kept in memory, and holds only the latest message of each topic for each receiver. `dispatch` sends them.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use parking_lot::Mutex;

use brigade_types::webhook::{AlertLog, Delivery, DeliveryState, Endpoint, Notice, Retry, SendResult};

use super::alerts::{Alert, HEARTBEAT, Receiver, is_urgent};
use super::allowance::Allowance;
use super::services::SERVICE_PREFIX;
use super::{Job, Queue};

/// Longest pause between attempts, unless the receiver asks for a longer one. An alarm is of no use ten minutes later.
const PAUSE_MS_MAX: u64 = 60_000;

/// Clones share the messages.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Outbox(Arc<Mutex<Channels>>);

/// The result of sending a message once.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Attempt {
    /// Grows with each attempt of one outbox.
    pub number: u64,
    pub receiver: Receiver,
    pub notice: Notice,
    pub result: SendResult,
    pub retry: Retry,
}

#[derive(Default)]
struct Channels {
    by_id: BTreeMap<String, Channel>,
    now_ms: u64,
    attempts: u64,
}

struct Channel {
    receiver: Receiver,
    /// The receiver's `Retry-After` and 410, as far as they may not have been stored.
    hold: Endpoint,
    waiting: BTreeMap<String, Delivery>,
    /// The last attempt of each topic, until the caller has stored it.
    latest: BTreeMap<String, Attempt>,
    allowance: Allowance,
}

impl Outbox {
    /// Sets the present receivers and the time. Call this regularly. Each `Endpoint::paused_until` must be on the same clock.
    pub fn follow_receivers(&self, current: &[Receiver], now_ms: u64) {
        let mut channels = self.0.lock();
        let mut earlier = std::mem::take(&mut channels.by_id);
        for receiver in current {
            let mut channel = earlier.remove(&receiver.0.id).unwrap_or_else(|| Channel::new(receiver));
            let was_held = !channel.receiver.1.takes_messages(channels.now_ms);
            if !is_same_target(&channel.receiver, receiver) || (was_held && receiver.1.takes_messages(now_ms)) {
                channel.hold.resume();
                channel.waiting.values_mut().for_each(|delivery| (delivery.due_at, delivery.failures) = (0, 0));
            }
            channel.receiver = receiver.clone();
            channels.by_id.insert(receiver.0.id.clone(), channel);
        }
        channels.now_ms = now_ms;
    }

    /// Has the alert sent until the receiver has taken it, unless it knows that state already. `stored` has the attempts that this outbox
    /// has forgotten, or has not made.
    pub fn inform(&self, id: &str, Alert(notice): Alert, stored: &AlertLog) {
        let mut channels = self.0.lock();
        let Some(channel) = channels.by_id.get_mut(id) else { return };
        if channel.read_log(&notice.order, stored).find_told(&notice.order) == Some(&notice.reference) {
            channel.waiting.remove(&notice.order);
        } else if channel.waiting.get(&notice.order).is_none_or(|old| old.notice.reference != notice.reference) {
            channel.queue(notice);
        }
    }

    /// Returns the state that a receiver knows, or None if that is unknown.
    pub fn find_told(&self, id: &str, topic: &str, stored: &AlertLog) -> Option<String> {
        self.0.lock().by_id.get(id)?.read_log(topic, stored).find_told(topic).map(str::to_owned)
    }

    /// Has the alert sent, whatever the receiver knows.
    pub fn queue(&self, id: &str, Alert(notice): Alert) {
        self.0.lock().by_id.get_mut(id).into_iter().for_each(|channel| channel.queue(notice.clone()));
    }

    /// Stops the attempts to send a topic's message.
    pub fn withdraw(&self, id: &str, topic: &str) {
        self.0.lock().by_id.get_mut(id).and_then(|channel| channel.waiting.remove(topic));
    }

    /// Returns the last attempt for each receiver and topic, oldest first.
    pub fn list_attempts(&self) -> Vec<Attempt> {
        let channels = self.0.lock();
        let mut attempts: Vec<Attempt> =
            channels.by_id.values().flat_map(|channel| channel.latest.values()).cloned().collect();
        attempts.sort_by_key(|attempt| attempt.number);
        attempts
    }

    /// Leaves the knowledge of an attempt to the caller's storage.
    pub fn forget_attempt(&self, attempt: &Attempt) {
        if let Some(channel) = self.0.lock().by_id.get_mut(&attempt.receiver.0.id) {
            channel.latest.retain(|_, latest| latest.number != attempt.number);
            channel.hold.resume();
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.lock().by_id.values().all(|channel| channel.waiting.is_empty())
    }

    fn record(&self, job: &Job, endpoint: Endpoint, result: SendResult, retry: Retry) {
        let channels = &mut *self.0.lock();
        let Some(channel) = channels.by_id.get_mut(&job.webhook.id) else { return };
        let (notice, now) = (job.delivery.notice.clone(), channels.now_ms);
        let receiver = (job.webhook.clone(), endpoint);
        let waiting = channel.waiting.get_mut(&notice.order).filter(|waiting| waiting.notice == notice);
        if let Some(delivery) = waiting.filter(|_| is_same_target(&channel.receiver, &receiver)) {
            delivery.record_attempt(result.clone(), now);
            delivery.due_at = delivery.due_at.min(now + PAUSE_MS_MAX);
            channel.hold.postpone(delivery, retry, now);
        }
        if result.is_delivered && !is_urgent(&notice) {
            channel.allowance.count_message(now);
        }
        // The next heartbeat comes soon enough.
        let is_over = |topic: &str, delivery: &Delivery| {
            delivery.state != DeliveryState::Pending || (topic == HEARTBEAT && delivery.attempts > 0)
        };
        channel.waiting.retain(|topic, delivery| !is_over(topic, delivery));
        channels.attempts += 1;
        let attempt = Attempt { number: channels.attempts, receiver, notice, result, retry };
        channel.latest.insert(attempt.notice.order.clone(), attempt);
    }
}

impl Channel {
    fn new(receiver: &Receiver) -> Self {
        Self {
            receiver: receiver.clone(),
            hold: Endpoint::default(),
            waiting: BTreeMap::new(),
            latest: BTreeMap::new(),
            allowance: Allowance::default(),
        }
    }

    /// Puts the urgent messages first. A service gets one message at a time, because it answers a burst with a pause.
    fn list_due(&self, now: u64) -> Vec<Job> {
        let webhook = &self.receiver.0;
        let has_room = self.allowance.has_room(&webhook.url, now);
        let is_due = |delivery: &&Delivery| delivery.due_at <= now && (has_room || is_urgent(&delivery.notice));
        let mut due = Vec::from_iter(self.waiting.values().filter(is_due));
        due.sort_by_key(|delivery| (!is_urgent(&delivery.notice), delivery.notice.wall));
        if webhook.url.split_once('#').is_some_and(|(_, fragment)| fragment.starts_with(SERVICE_PREFIX)) {
            due.truncate(1);
        }
        due.into_iter().map(|delivery| Job { webhook: webhook.clone(), delivery: delivery.clone() }).collect()
    }

    fn queue(&mut self, notice: Notice) {
        self.waiting.insert(notice.order.clone(), Delivery { notice, ..Delivery::default() });
    }

    fn read_log(&self, topic: &str, stored: &AlertLog) -> AlertLog {
        let mut log = stored.clone();
        if let Some(attempt) = self.latest.get(topic) {
            log.record(&attempt.notice, &attempt.result);
            if !is_same_target(&attempt.receiver, &self.receiver) {
                log.doubt();
            }
        }
        log
    }
}

/// Returns a receiver whose pause, which is on the clock `from_ms`, is on the clock `to_ms`.
pub fn convert_pause((webhook, endpoint): Receiver, from_ms: u64, to_ms: u64) -> Receiver {
    let left_ms = endpoint.paused_until.saturating_sub(from_ms);
    (webhook, Endpoint { paused_until: if left_ms > 0 { to_ms + left_ms } else { 0 }, ..endpoint })
}

fn is_same_target((one, own): &Receiver, (other, theirs): &Receiver) -> bool {
    one.url == other.url && own.headers == theirs.headers
}

impl Queue for Outbox {
    type Error = Infallible;

    async fn list_due(&self) -> Result<Vec<Job>, Infallible> {
        let channels = self.0.lock();
        let now = channels.now_ms;
        let is_open = |channel: &&Channel| channel.hold.takes_messages(now) && channel.receiver.1.takes_messages(now);
        Ok(channels.by_id.values().filter(is_open).flat_map(|channel| channel.list_due(now)).collect())
    }

    async fn claim_job(&self, Job { webhook, delivery }: &Job) -> Result<bool, Infallible> {
        let channels = self.0.lock();
        let waiting = channels.by_id.get(&webhook.id).and_then(|channel| channel.waiting.get(&delivery.notice.order));
        Ok(waiting == Some(delivery))
    }

    async fn find_endpoint(&self, job: &Job) -> Result<Option<Endpoint>, Infallible> {
        let channels = self.0.lock();
        let channel = channels.by_id.get(&job.webhook.id).filter(|channel| channel.receiver.0 == job.webhook);
        Ok(channel.map(|channel| channel.receiver.1.clone()))
    }

    async fn record_result(&self, job: &Job, result: SendResult) -> Result<(), Infallible> {
        self.record_attempt(job, &Endpoint::default(), result, Retry::default()).await
    }

    async fn record_attempt(
        &self,
        job: &Job,
        used: &Endpoint,
        result: SendResult,
        retry: Retry,
    ) -> Result<(), Infallible> {
        self.record(job, used.clone(), result, retry);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use brigade_types::webhook::{Secret, Webhook};
    use futures::executor::block_on;

    use super::*;

    fn describe_phone(url: &str) -> Receiver {
        (Webhook { id: "phone".into(), url: url.into(), shop: None, secret: Secret([0; 32]) }, Endpoint::default())
    }

    /// Follows ten minutes, in which `at` gives the state, the URL and the receiver's answer. Returns the seconds of the attempts.
    fn list_attempts(at: impl Fn(u64) -> (&'static str, &'static str, Result<(), Retry>)) -> Vec<u64> {
        let outbox = Outbox::default();
        let attempt = |second: &u64| {
            let (state, url, answer) = at(*second);
            outbox.follow_receivers(&[describe_phone(url)], second * 1_000);
            outbox.inform("phone", Alert::new("kind", "k", "").reporting("#topic", state), &AlertLog::default());
            let Ok(due) = block_on(outbox.list_due());
            let result = SendResult { wall: 0, is_delivered: answer.is_ok(), text: String::new() };
            due.iter().for_each(|job| {
                outbox.record(job, Endpoint::default(), result.clone(), answer.err().unwrap_or_default())
            });
            !due.is_empty()
        };
        (0..600).filter(attempt).collect()
    }

    #[test]
    fn warnings_leave_room_for_alarms_at_a_rationed_service() {
        let outbox = Outbox::default();
        let mut sent = BTreeMap::<String, u32>::new();
        for minute in 0..24 * 60 {
            outbox.follow_receivers(&[describe_phone("https://ntfy.sh/topic#service=ntfy")], minute * 60_000);
            for kind in ["kitchen.warning", "kitchen.alarm"] {
                outbox.queue("phone", Alert::new(kind, "k", "").reporting(&format!("#{kind}"), "state"));
            }
            while let Ok([job]) = block_on(outbox.list_due()).as_deref() {
                let result = SendResult { wall: 0, is_delivered: true, text: String::new() };
                outbox.record(job, Endpoint::default(), result, Retry::default());
                *sent.entry(job.delivery.notice.status.clone()).or_default() += 1;
            }
        }
        assert_eq!((sent["kitchen.alarm"], sent["kitchen.warning"]), (24 * 60, 95));
    }

    fn alarm(second: u64) -> &'static str {
        if (10..500).contains(&second) { "alarm" } else { "" }
    }

    #[test]
    fn each_change_is_sent_once() {
        assert_eq!(list_attempts(|second| (alarm(second), "a", Ok(()))), [10, 500]);
    }

    #[test]
    fn alarm_is_repeated_at_least_once_a_minute_until_it_is_taken() {
        let attempts =
            list_attempts(|second| (alarm(second), "a", if second < 150 { Err(Retry::default()) } else { Ok(()) }));
        assert_eq!(attempts, [10, 11, 13, 17, 25, 41, 73, 133, 193, 500]);
    }

    #[test]
    fn new_address_learns_the_present_state_at_once() {
        assert_eq!(list_attempts(|second| (alarm(second), if second < 99 { "a" } else { "b" }, Ok(()))), [10, 99, 500]);
        let gone = Err(Retry { is_gone: true, ..Retry::default() });
        let attempts = list_attempts(|second| if second < 99 { ("alarm", "a", gone) } else { ("alarm", "b", Ok(())) });
        assert_eq!(attempts, [0, 99]);
    }

    #[test]
    fn receiver_that_asks_for_a_pause_then_gets_the_present_state() {
        let busy = Err(Retry { after_ms: 550_000, ..Retry::default() });
        assert_eq!(list_attempts(|second| (alarm(second), "a", if second < 99 { busy } else { Ok(()) })), [10, 560]);
    }
}
