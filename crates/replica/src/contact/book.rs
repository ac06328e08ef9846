//! Tracks all known addresses of the cluster members, and the order in which this replica tries those addresses. This module does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::NodeId;

use super::{Greeting, Peer, Round};

#[derive(Default)]
pub(super) struct AddressBook {
    /// The addresses at which each member last responded.
    pub routes: BTreeMap<NodeId, Peer>,
    /// Addresses that an operator has supplied with `ctl cluster address`.
    pub hints: BTreeMap<NodeId, Peer>,
    /// The latest greeting request received from each member.
    pub requests: BTreeMap<NodeId, Greeting>,
    /// The latest response from each member.
    responses: BTreeMap<NodeId, Greeting>,
    pub round: Round,
}

impl AddressBook {
    /// Lists a member's possible addresses in order of preference. The address in the member's own configuration comes first, followed by
    /// the one recorded in the membership. Other addresses are tried only if both fail. This prevents another machine's outdated
    /// configuration file from overriding a working address.
    pub(crate) fn list_candidates(&self, node: NodeId, recorded: &Peer, configured_here: Option<Peer>) -> Vec<Peer> {
        let [confirmed, announced] = [&self.responses, &self.requests].map(|all| all.get(&node)?.configured.as_ref());
        let (hint, route) = (self.hints.get(&node), self.routes.get(&node));
        let known = [confirmed, Some(recorded), hint, route, announced, configured_here.as_ref()];
        let greetings = self.responses.values().chain(self.requests.values());
        let reported = greetings.flat_map(|greeting| [greeting.hints.get(&node), greeting.round.reached.get(&node)]);
        let mut seen = BTreeSet::new();
        known.into_iter().chain(reported).flatten().filter(|at| seen.insert(at.peer.clone())).cloned().collect()
    }

    /// Records that a member has responded at the address `at`. Returns `at`, updated with the member's new API address if the response
    /// contains one.
    pub(crate) fn set_route(&mut self, node: NodeId, at: Peer, response: Greeting) -> Peer {
        let route = response.configured.clone().filter(|own| own.peer == at.peer).unwrap_or(at);
        self.routes.insert(node, route.clone());
        self.responses.insert(node, response);
        route
    }

    /// Stores the result of a round of greetings, and removes the entries for former members.
    pub(crate) fn end_round(&mut self, round: Round, is_member: impl Fn(&NodeId) -> bool) {
        self.round = round;
        self.routes.retain(|id, _| is_member(id));
        self.hints.retain(|id, _| is_member(id));
        self.requests.retain(|id, _| is_member(id));
        self.responses.retain(|id, _| is_member(id));
    }

    /// Returns the addresses that the other members use to reach this node, whose ID is `own`. Returns None unless all responding members
    /// report the same addresses.
    pub(crate) fn find_own_addresses(&self, own: NodeId) -> Option<Peer> {
        let rounds = self.round.reached.keys().filter_map(|id| Some(&self.responses.get(id)?.round));
        let current = rounds.filter(|round| round.membership == self.round.membership);
        let mut addresses = current.filter_map(|round| round.reached.get(&own));
        let first = addresses.next()?;
        addresses.all(|other| other == first).then(|| first.clone())
    }
}
