//! All addresses that this replica knows for the members, and the order in which it tries them. This module does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::NodeId;

use super::{Greeting, Peer, Round};

#[derive(Default)]
pub(super) struct AddressBook {
    /// The addresses at which each member last responded.
    pub routes: BTreeMap<NodeId, Peer>,
    /// Addresses from `ctl cluster address`.
    pub hints: BTreeMap<NodeId, Peer>,
    /// The latest greeting received as a request from each member.
    pub requests: BTreeMap<NodeId, Greeting>,
    /// The latest response from each member.
    responses: BTreeMap<NodeId, Greeting>,
    pub round: Round,
}

impl AddressBook {
    /// Lists a member's possible addresses in order of preference: first from its own configuration, then from the membership. Other
    /// addresses are tried only if both fail, so an outdated file on another machine can't override a working address.
    pub fn list_candidates(&self, node: NodeId, recorded: &Peer, configured_here: Option<Peer>) -> Vec<Peer> {
        let [confirmed, announced] = [&self.responses, &self.requests].map(|all| all.get(&node)?.configured.as_ref());
        let (hint, route) = (self.hints.get(&node), self.routes.get(&node));
        let known = [confirmed, Some(recorded), hint, route, announced, configured_here.as_ref()];
        let greetings = self.responses.values().chain(self.requests.values());
        let reported = greetings.flat_map(|greeting| [greeting.hints.get(&node), greeting.round.reached.get(&node)]);
        let mut seen = BTreeSet::new();
        known.into_iter().chain(reported).flatten().filter(|at| seen.insert(at.peer.clone())).cloned().collect()
    }

    /// Records that a member has responded at `at`. Returns its addresses, including any change to its API address.
    pub fn set_route(&mut self, node: NodeId, at: Peer, response: Greeting) -> Peer {
        let route = response.configured.clone().filter(|own| own.peer == at.peer).unwrap_or(at);
        self.routes.insert(node, route.clone());
        self.responses.insert(node, response);
        route
    }

    /// Stores the result of a round of greetings, and removes the entries for former members.
    pub fn end_round(&mut self, round: Round, is_member: impl Fn(&NodeId) -> bool) {
        self.round = round;
        self.routes.retain(|id, _| is_member(id));
        self.hints.retain(|id, _| is_member(id));
        self.requests.retain(|id, _| is_member(id));
        self.responses.retain(|id, _| is_member(id));
    }

    /// Returns the addresses at which the responding members reach `own`, if they agree.
    pub fn find_own_addresses(&self, own: NodeId) -> Option<Peer> {
        let rounds = self.round.reached.keys().filter_map(|id| Some(&self.responses.get(id)?.round));
        let current = rounds.filter(|round| round.membership == self.round.membership);
        let mut addresses = current.filter_map(|round| round.reached.get(&own));
        let first = addresses.next()?;
        addresses.all(|other| other == first).then(|| first.clone())
    }
}
