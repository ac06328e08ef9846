//! Describes the kitchen of these tests: three nodes, each with an embedded broker.

use brigade_testkit::cluster::{Addresses, Cluster};
use brigade_testkit::process::free_address;

/// Describes the kitchen without starting it. `more` is appended to each configuration.
pub fn describe_kitchen(more: &str) -> Cluster {
    let mut kitchen = Cluster::describe("power", 0);
    kitchen.plan.kitchen = "power".to_owned();
    kitchen.plan.more = more.to_owned();
    // The clients of a `Load` run on all cores.
    kitchen.client.runtime = tokio::runtime::Runtime::new().expect("the runtime can be created");
    (1..=3).for_each(|id| add_node(&mut kitchen, id));
    kitchen
}

pub fn add_node(kitchen: &mut Cluster, id: u64) {
    kitchen.add(id, Addresses::reserve()).embedded_broker = Some(free_address());
}
