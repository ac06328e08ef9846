//! Concludes from the nodes' diagnoses whose link is faulty. A link has two ends, so the findings of all nodes decide which one is named.
//! Pure functions without I/O.

use std::collections::{BTreeMap, BTreeSet};

use reqwest::Url;

use brigade_kitchen::NodeId;
use brigade_replica::Diagnosis;

/// The things to which a node has a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Link {
    Peers,
    /// The clients of its API.
    Api,
    /// The other nodes' APIs.
    OtherApis,
    Brokers,
    /// The devices, as clients of its broker.
    Devices,
    Backend,
    Printer,
}

/// A node that is running, and has sent a diagnosis.
pub(super) struct Member {
    /// Its peer address: `host:port`.
    pub peer: String,
    pub is_witness: bool,
    pub diagnosis: Diagnosis,
}

/// Returns the faulty links. A fault that every node has is none of theirs, such as a broker that is down.
pub(super) fn list_defects(members: &BTreeMap<NodeId, Member>) -> BTreeSet<(NodeId, Link)> {
    let all: BTreeSet<NodeId> = members.keys().copied().collect();
    let boxes: BTreeSet<NodeId> = all.iter().copied().filter(|id| !members[id].is_witness).collect();
    let is_printer_on = members.values().any(|member| member.diagnosis.reaches_printer == Some(true));
    let mut blamed: BTreeMap<Link, BTreeSet<NodeId>> = BTreeMap::new();
    for (id, Member { diagnosis, .. }) in members {
        let own = |is_faulty: bool| BTreeSet::from_iter(is_faulty.then_some(*id));
        let apis = find_far_ends(&diagnosis.unreached_apis, &boxes);
        let links = [
            (Link::Peers, find_far_ends(&diagnosis.unreached_peers, &all).unwrap_or_else(|| own(true))),
            (Link::OtherApis, own(apis.is_none())),
            (Link::Api, apis.unwrap_or_default()),
            (Link::Brokers, blame_for_brokers(*id, members).into_iter().collect()),
            (Link::Devices, diagnosis.deserted_brokers.iter().filter_map(|url| find_owner(url, members)).collect()),
            (Link::Backend, own(diagnosis.lacks_backend)),
            (Link::Printer, own(is_printer_on && diagnosis.reaches_printer == Some(false))),
        ];
        links.into_iter().for_each(|(link, nodes)| blamed.entry(link).or_default().extend(nodes));
    }
    blamed.retain(|link, nodes| {
        *link == Link::Backend || !nodes.is_superset(if *link == Link::Peers { &all } else { &boxes })
    });
    blamed.into_iter().flat_map(|(link, nodes)| nodes.into_iter().map(move |node| (node, link))).collect()
}

/// Returns the nodes of `group` that one of them can't reach. None if these are several and all others, so that its own end is at fault.
fn find_far_ends(unreached: &BTreeSet<NodeId>, group: &BTreeSet<NodeId>) -> Option<BTreeSet<NodeId>> {
    Some(unreached & group).filter(|far| far.len() < 2 || far.len() + 1 < group.len())
}

/// Blames the machine of the one broker that a node misses, or else that node, if another one reaches a broker that it misses.
fn blame_for_brokers(id: NodeId, members: &BTreeMap<NodeId, Member>) -> Option<NodeId> {
    let missed = &members[&id].diagnosis.unreached_brokers;
    if let Some(owner) = missed.first().filter(|_| missed.len() == 1).and_then(|url| find_owner(url, members)) {
        return Some(owner);
    }
    let boxes = || members.values().filter(|member| !member.is_witness);
    missed.iter().any(|url| boxes().any(|other| !other.diagnosis.unreached_brokers.contains(url))).then_some(id)
}

/// Returns the node on whose machine a broker runs, unless several nodes share that machine.
fn find_owner(url: &str, members: &BTreeMap<NodeId, Member>) -> Option<NodeId> {
    let find_host = |url: &str| Some(Url::parse(url).ok()?.host_str()?.to_owned());
    let host = find_host(url)?;
    let mut owners = members.iter().filter(|(_, it)| find_host(&format!("tcp://{}", it.peer)).as_ref() == Some(&host));
    owners.next().map(|(owner, _)| *owner).filter(|_| owners.next().is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the defects of three nodes, after `change` has been applied to each node's diagnosis.
    fn blame(change: impl Fn(NodeId, &mut Diagnosis)) -> Vec<(NodeId, Link)> {
        let describe = |id: NodeId| {
            let mut diagnosis = Diagnosis::default();
            change(id, &mut diagnosis);
            (id, Member { peer: format!("box{id}:7300"), is_witness: false, diagnosis })
        };
        list_defects(&(1..=3).map(describe).collect()).into_iter().collect()
    }

    fn list_others(id: NodeId) -> impl Iterator<Item = NodeId> {
        (1..=3).filter(move |other| *other != id)
    }

    #[test]
    fn node_is_named_whichever_direction_of_its_link_fails() {
        let inbound = |id| list_others(id).filter(|other| *other == 2);
        let outbound = |id| list_others(id).filter(move |_| id == 2);
        let url = |id| format!("mqtt://box{id}:1883");
        assert_eq!(blame(|id, it| it.unreached_peers.extend(inbound(id))), [(2, Link::Peers)]);
        assert_eq!(blame(|id, it| it.unreached_peers.extend(outbound(id))), [(2, Link::Peers)]);
        assert_eq!(blame(|id, it| it.unreached_brokers.extend(inbound(id).map(url))), [(2, Link::Brokers)]);
        assert_eq!(blame(|id, it| it.unreached_brokers.extend(outbound(id).map(url))), [(2, Link::Brokers)]);
        assert_eq!(blame(|id, it| it.unreached_apis.extend(inbound(id))), [(2, Link::Api)]);
        assert_eq!(blame(|id, it| it.unreached_apis.extend(outbound(id))), [(2, Link::OtherApis)]);
        assert_eq!(blame(|id, it| it.reaches_printer = Some(id != 2)), [(2, Link::Printer)]);
    }

    #[test]
    fn no_node_is_named_for_fault_elsewhere() {
        assert_eq!(blame(|id, it| it.unreached_apis.extend(list_others(id))), []);
        assert_eq!(blame(|_, it| it.unreached_brokers.extend(["mqtt://rack:1883".to_owned()])), []);
        assert_eq!(blame(|id, it| it.unreached_brokers.extend([format!("mqtt://proxy{id}:1883")])), []);
        assert_eq!(blame(|_, it| it.reaches_printer = Some(false)), []);
    }
}
