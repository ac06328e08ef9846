//! Holds head office's requests until the API has run them, and their responses until they are sent. See `protocol::relay`.
//!
//! It lives only in this process's memory. Its random ID keeps any other process from running the same requests.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tokio::sync::watch;

use brigade_kitchen::Millis;
use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};
use brigade_protocol::relay::{RelayedRequest, RelayedResponse};

/// Limits the memory that a backend can take.
const KNOWN_MAX: usize = 256;
const VALID_MS_MAX: Millis = 60_000;
/// A request is remembered for this long after it has expired, because the kitchen's time can step back in a failover.
const MEMORY_MS: Millis = 5_000;
/// Maximum size of a response.
pub(crate) const RESPONSE_BYTES_MAX: usize = 512 << 10;

/// Clones share the contents.
#[derive(Clone, Debug)]
pub struct Inbox {
    id: Id,
    contents: watch::Sender<Contents>,
}

#[derive(Debug, Default)]
struct Contents {
    /// Each request's deadline in kitchen time, and its response once it has one.
    known: BTreeMap<Id, (Millis, Option<RelayedResponse>)>,
    waiting: VecDeque<(RelayedRequest, Millis)>,
    unsent: BTreeSet<Id>,
}

impl Default for Inbox {
    fn default() -> Self {
        let id = format!("{:016x}", rand::random::<u64>()).parse().expect("hexadecimal digits form a valid ID");
        Self { id, contents: watch::Sender::default() }
    }
}

impl PartialEq for Inbox {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl Eq for Inbox {}

impl Inbox {
    pub(crate) fn id(&self) -> Id {
        self.id.clone()
    }

    /// Queues the new requests in an answer. A known one has its response sent again.
    pub(crate) fn accept(&self, answer: &ExchangeAnswer, now: Millis) {
        self.contents.send_if_modified(|Contents { known, waiting, unsent }| {
            known.retain(|_, (deadline, _)| now <= *deadline + MEMORY_MS);
            for request in answer.requests.iter().filter(|request| request.inbox == self.id) {
                let deadline = answer.as_of.min(now) + request.valid_ms.min(VALID_MS_MAX);
                match known.get(&request.id) {
                    Some((_, Some(_))) => _ = unsent.insert(request.id.clone()),
                    None if now <= deadline && known.len().max(waiting.len()) < KNOWN_MAX => {
                        known.insert(request.id.clone(), (deadline, None));
                        waiting.push_back((request.clone(), deadline));
                    }
                    Some((_, None)) | None => {}
                }
            }
            !answer.requests.is_empty()
        });
    }

    /// Waits for a request, and returns it with its deadline.
    pub(crate) async fn take_request(&self) -> (RelayedRequest, Millis) {
        loop {
            self.wait_for(|contents| !contents.waiting.is_empty()).await;
            let mut next = None;
            self.contents.send_modify(|contents| next = contents.waiting.pop_front());
            if let Some(next) = next {
                return next;
            }
        }
    }

    pub(crate) fn respond(&self, response: RelayedResponse) {
        self.contents.send_modify(|contents| {
            if let Some((_, slot)) = contents.known.get_mut(&response.id) {
                contents.unsent.insert(response.id.clone());
                *slot = Some(response);
            }
        });
    }

    pub(crate) async fn wait_for_response(&self) {
        self.wait_for(|contents| !contents.unsent.is_empty()).await;
    }

    /// Moves as many responses as fit into a request.
    pub(crate) fn add_responses(&self, request: &mut ExchangeRequest) {
        self.contents.send_if_modified(|contents| {
            let mut bytes = 0;
            while bytes < RESPONSE_BYTES_MAX / 2
                && let Some(id) = contents.unsent.pop_first()
            {
                let response = contents.known.get(&id).and_then(|(_, response)| response.clone());
                bytes += response.as_ref().map_or(0, |response| response.body.to_string().len());
                request.responses.extend(response);
            }
            false
        });
    }

    async fn wait_for(&self, condition: fn(&Contents) -> bool) {
        // This can't fail, because `self` has the sender.
        drop(self.contents.subscribe().wait_for(condition).await);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use serde_json::json;

    use super::*;

    fn answer_for(inbox: &Inbox) -> ExchangeAnswer {
        let call = serde_json::from_value(json!({ "method": "POST", "path": "/v1/kitchen/drain" })).unwrap();
        let id = "r1".parse().unwrap();
        let request = RelayedRequest { id, inbox: inbox.id(), valid_ms: 1_000, sender: Default::default(), call };
        ExchangeAnswer { as_of: 100, requests: vec![request], ..ExchangeAnswer::default() }
    }

    fn count_runs(inbox: &Inbox) -> usize {
        std::iter::from_fn(|| inbox.take_request().now_or_never()).count()
    }

    #[test]
    fn request_runs_once_in_its_own_inbox_and_only_in_time() {
        let [own, other, late] = [(); 3].map(|()| Inbox::default());
        let mut runs = 0;
        for now in (100..20_000).step_by(100) {
            [&own, &other].iter().for_each(|inbox| inbox.accept(&answer_for(&own), now));
            runs += count_runs(&own);
        }
        late.accept(&answer_for(&late), 1_101);
        assert_eq!((runs, count_runs(&other), count_runs(&late)), (1, 0, 0));
    }

    #[test]
    fn response_is_sent_again_if_its_request_is() {
        let inbox = Inbox::default();
        let count_sent = || {
            let mut request = ExchangeRequest::new(inbox.id(), 0, 1);
            inbox.add_responses(&mut request);
            request.responses.len()
        };
        inbox.accept(&answer_for(&inbox), 100);
        let id = "r1".parse().unwrap();
        inbox.respond(RelayedResponse { id, status: 200, body: json!({}), time_zone: String::new() });
        assert_eq!([count_sent(), count_sent()], [1, 0]);
        inbox.accept(&answer_for(&inbox), 200);
        assert_eq!(count_sent(), 1);
    }
}
