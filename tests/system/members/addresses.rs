//! Tests replicas whose addresses change.

use std::collections::BTreeMap;

use super::*;

fn reserve_on(host: &str) -> Addresses {
    Addresses::reserve().with_host(host)
}

impl Site {
    /// Sets the addresses that a node will listen on after its next restart. These addresses override the `nodes` list in the node's
    /// configuration.
    fn listen_at(&mut self, node: u64, at: &Addresses) {
        let variables = [("BRIGADE_LISTEN_PEER", &at.peer), ("BRIGADE_LISTEN_API", &at.api)];
        let variables = variables.map(|(name, at)| (name.to_owned(), at.replace("localhost", "127.0.0.1").into()));
        self.cluster.node(node).environment = variables.into();
    }

    /// Restarts nodes on new addresses that don't appear in any configuration file.
    fn move_unannounced(&mut self, nodes: &[u64], host: &str) {
        let moved: Vec<_> = nodes.iter().map(|node| (*node, reserve_on(host))).collect();
        nodes.iter().for_each(|node| self.cluster.kill(*node));
        for (node, at) in &moved {
            self.listen_at(*node, at);
            self.cluster.start(&[*node]);
        }
        moved.into_iter().for_each(|(node, at)| self.cluster.node(node).addresses = at);
        wait_for("the nodes to start", || ALL.iter().all(|node| self.get(*node, "/readyz").is_object()).then_some(()));
    }

    fn set_address(&self, node: u64, at: &Addresses) -> Ended {
        self.ctl(&["cluster", "address", "--node", &node.to_string(), "--peer", &at.peer, "--node-api", &at.api])
    }

    fn wait_for_membership(&self) {
        let addresses = self.cluster.nodes.values().map(|node| &node.addresses);
        let wanted: Vec<Value> = addresses.map(|at| json!([at.peer, at.api])).collect();
        for node in &self.cluster.list_started() {
            wait_for(&format!("node {node} to have the addresses {wanted:?}"), || {
                let cluster = self.get(*node, "/v1/cluster");
                cluster["members"]
                    .as_array()?
                    .iter()
                    .map(|m| json!([m["peer"], m["api"]]))
                    .eq(wanted.clone())
                    .then_some(())
            });
        }
    }
}

#[test]
fn kitchen_keeps_orders_after_all_addresses_change() {
    let mut site = Site::without_devices(3, None);
    site.order("before");
    site.wait_for_membership();
    let old = BTreeMap::from(ALL.map(|node| (node, site.locate(node).clone())));
    site.cluster.kill_all();
    // Node 2 takes over node 1's old address, as can happen with DHCP.
    site.cluster.node(1).addresses = reserve_on("127.0.0.2");
    site.cluster.node(2).addresses = old[&1].clone();
    site.cluster.node(3).addresses = reserve_on("localhost");
    site.listen_at(3, &site.locate(3).clone());
    site.cluster.start(&ALL);
    site.wait_for_membership();
    wait_for("the order", || (site.get(3, "/v1/orders/before")["id"] == "before").then_some(()));
    site.order("after");
    let log = site.read_log(1);
    assert!(log.lines().any(|line| line.contains(&old[&3].peer) && line.contains(&site.locate(3).peer)), "{log}");
}

#[test]
fn moved_node_is_found_despite_outdated_config_files() {
    let mut site = Site::without_devices(3, None);
    site.wait_for_membership();
    site.cluster.kill(3);
    let new = reserve_on("127.0.0.2");
    let old = std::mem::replace(&mut site.cluster.node(3).addresses, new.clone());
    site.cluster.start(&[3]);
    site.wait_for_membership();
    // Node 1 restarts with a configuration that still lists node 3's old address. It needs node 3's vote for a majority.
    site.cluster.kill(1);
    site.cluster.kill(2);
    site.cluster.node(3).addresses = old;
    site.cluster.start(&[1]);
    site.cluster.node(3).addresses = new;
    site.order("after");
    site.wait_for_membership();
}

#[test]
fn single_node_records_its_new_addresses() {
    let mut site = Site::without_devices(1, None);
    site.cluster.kill(1);
    site.cluster.node(1).addresses = reserve_on("127.0.0.2");
    site.cluster.start(&[1]);
    site.wait_for_membership();
}

#[test]
fn address_command_works_with_and_without_majority() {
    let mut site = Site::without_devices(3, None);
    site.wait_for_membership();
    let other_api = Addresses::new(&site.locate(2).peer, free_address());
    for (node, at, why) in [
        (2, site.locate(3), "this is node 3"),
        (2, &other_api, "its configuration file"),
        (9, &other_api, "not a member"),
    ] {
        wait_for(why, || site.set_address(node, at).stderr.contains(why).then_some(()));
    }
    for (nodes, host) in [(&ALL[2..], "127.0.0.2"), (&ALL[..], "127.0.0.3")] {
        site.move_unannounced(nodes, host);
        for node in nodes {
            wait_for("the address to be set", || {
                (site.set_address(*node, site.locate(*node)).code() == 0).then_some(())
            });
        }
        site.wait_for_membership();
    }
    assert!(ALL.iter().any(|node| site.read_log(*node).contains("without a majority")));
    site.order("after");
}
