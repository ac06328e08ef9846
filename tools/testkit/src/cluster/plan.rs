//! Writes the configuration of nodes. It validates nothing, so that tests can also write invalid files.

use super::{Addresses, Member};

/// The settings that all nodes of a kitchen share.
#[non_exhaustive]
pub struct Plan {
    pub kitchen: String,
    /// URLs of the brokers. If this is empty, the nodes use their embedded brokers.
    pub brokers: Vec<String>,
    /// Contents of the inline `access` table, as TOML.
    pub access: String,
    /// TOML to append: top-level keys first, then tables.
    pub more: String,
}

impl Default for Plan {
    fn default() -> Self {
        Self {
            kitchen: "k1".to_owned(),
            brokers: Vec::new(),
            access: "mode = \"open\"".to_owned(),
            more: "[menu]\nspeed = 60\n".to_owned(),
        }
    }
}

impl Plan {
    /// Returns the configuration of `node` in a cluster of `members`.
    pub fn render(&self, node: &Member, members: &[&Member]) -> String {
        let Self { kitchen, access, more, .. } = self;
        let Member { id, data_dir, .. } = node;
        let brokers = self.list_brokers(members);
        let embedded = node.embedded_broker.as_ref().map_or(String::new(), |at| format!("embedded_broker = {at:?}\n"));
        let nodes = Vec::from_iter(members.iter().copied().map(render_member)).join(", ");
        let keys = String::from_iter(node.keys.iter().map(|(key, value)| format!("{key} = {value}\n")));
        // Without a guard, the arms would wait for a person after each start.
        let guard = if more.contains("settings") { "" } else { "settings.guarded_cell = true\n" };
        format!(
            "kitchen = {kitchen:?}\nnode = {id}\ndata_dir = {data_dir:?}\nbrokers = {brokers:?}\n{embedded}\
             nodes = [{nodes}]\naccess = {{ {access} }}\n{keys}{guard}{more}"
        )
    }

    pub fn write(&self, node: &Member, members: &[&Member]) {
        std::fs::write(&node.config, self.render(node, members)).expect("the directory is writable");
    }

    pub(super) fn list_brokers(&self, members: &[&Member]) -> Vec<String> {
        let embedded = members.iter().filter_map(|member| member.embedded_broker.as_ref());
        if self.brokers.is_empty() { embedded.map(|at| format!("mqtt://{at}")).collect() } else { self.brokers.clone() }
    }
}

fn render_member(member: &Member) -> String {
    let Addresses { peer, api } = &member.addresses;
    let witness = if member.is_witness { ", witness = true" } else { "" };
    format!("{{ id = {}, peer = {peer:?}, api = {api:?}{witness} }}", member.id)
}
