//! Generates mosquitto's access rules and configuration for this kitchen. The example files in cluster/ serve as templates. A device's user
//! name is its ID, so the same rules apply to all devices. Enrolling a device therefore changes only the password file.

use std::collections::BTreeSet;
use std::path::Path;

use brigade_controller::config::Config;

const RULES: &str = include_str!("../../../../cluster/mosquitto.acl");
const CONFIGURATION: &str = include_str!("../../../../cluster/mosquitto.conf");
/// Placeholders in the example files. They are replaced with the kitchen's actual values.
const KITCHEN: &str = "main-street";
const FOLDER: &str = "/etc/mosquitto/";
/// Marks the start of each node's rules.
const USER: &str = "\nuser ";
/// A mosquitto setting that forces the client ID to match the user name. The setting applies to the listener that precedes it in the
/// configuration file. It limits each user to one connection, so it can't be used if the nodes share a user name.
const BIND_CLIENT_IDS: &str = "use_username_as_clientid true\n";
/// First line of the common section of mosquitto's configuration. This section is the same for every kitchen.
const COMMON: &str = "allow_anonymous false\n";

/// Returns the access rules for a kitchen.
pub fn rules(config: &Config) -> String {
    let of_devices = RULES.split(USER).next().unwrap_or_default();
    of_devices.replace(KITCHEN, config.kitchen.as_str()) + &missing_node_rules(config, "")
}

/// Returns the access rules for any nodes that are missing from the existing rules file. The `present` parameter contains the text of that
/// file.
pub(crate) fn missing_node_rules(config: &Config, present: &str) -> String {
    let first = RULES.split(USER).nth(1).and_then(|section| section.split_once('\n'));
    let topics = first.expect("the example has a user").1.replace(KITCHEN, config.kitchen.as_str());
    let is_present = |user: &str| present.lines().any(|line| line.split_whitespace().eq(["user", user]));
    let missing = super::nodes::list_users(config).into_iter().filter(|(user, _)| !is_present(user));
    missing.map(|(user, _)| format!("{USER}{user}\n{topics}")).collect()
}

/// Returns true if this mosquitto configuration binds client IDs to users.
pub(crate) fn binds_client_ids(path: &Path) -> bool {
    std::fs::read_to_string(path).is_ok_and(|text| text.contains(&format!("\n{BIND_CLIENT_IDS}")))
}

/// Generates the broker configuration, with file paths under `folder`. Each broker port gets a listener, and TLS listeners use the node's
/// certificates.
pub(crate) fn configuration(config: &Config, folder: &Path) -> String {
    let common = CONFIGURATION.find(COMMON).map_or("", |at| &CONFIGURATION[at..]);
    let common = common.replace(FOLDER, &format!("{}/", folder.display()));
    let ports: BTreeSet<(&str, bool)> = config.brokers.iter().map(|url| port(url)).collect();
    let listeners: String = ports.into_iter().map(|(port, is_tls)| listener(config, port, is_tls)).collect();
    format!(
        "# Broker for kitchen {}; one runs beside each replica. It only transports messages, so it stores nothing that must survive a restart.\n{listeners}{common}",
        config.kitchen
    )
}

fn listener(config: &Config, port: &str, is_tls: bool) -> String {
    let certificates = config.tls.as_ref().filter(|_| is_tls).map(|tls| tls.dir.display());
    let certificates = certificates.map(|dir| {
        format!("# The node's certificates. mosquitto must be allowed to read the key.\ncertfile {dir}/node.pem\nkeyfile {dir}/node.key\n")
    });
    let binding = if config.shared_broker_user().is_none() { BIND_CLIENT_IDS } else { "" };
    format!("listener {port}\n{}{binding}", certificates.unwrap_or_default())
}

/// Returns a broker's port, and whether it uses TLS.
fn port(url: &str) -> (&str, bool) {
    let is_tls = url.starts_with("mqtts://");
    let address = url.split_once("://").map_or(url, |(_, address)| address).trim_end_matches('/');
    let port = address.rsplit_once(':').map(|(_, port)| port).filter(|port| port.bytes().all(|b| b.is_ascii_digit()));
    (port.unwrap_or(if is_tls { "8883" } else { "1883" }), is_tls)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(brokers: &str, more: &str) -> Config {
        let text = format!(
            "kitchen = \"k1\"\nnode = 1\ndata_dir = \"/tmp/x\"\nbrokers = {brokers}\n\
             nodes = [{{ id = 1, peer = \"127.0.0.1:7001\", api = \"127.0.0.1:7401\" }}]\n{more}"
        );
        Config::parse(Path::new("node.toml"), &text).unwrap()
    }

    #[test]
    fn generated_rules_contain_no_example_names() {
        let other = rules(&config("[]", "broker_user.name = \"brigade\""));
        assert!(other.contains("\nuser brigade\ntopic read brigade/v1/k1/+/conn\n"), "{other}");
        assert!(!other.contains(KITCHEN) && other.matches("user controller@").count() == 1, "{other}");
    }

    #[test]
    fn configuration_has_listener_with_port_and_certificates() {
        let plain = configuration(&config("[\"mqtt://a\", \"mqtt://b:1883\"]", ""), Path::new("/etc/mosquitto"));
        assert!(
            plain.contains("\nlistener 1883\nuse_username_as_clientid true\nallow_anonymous false\npassword_file /etc/mosquitto/brigade.passwd\n"),
            "{plain}"
        );
        assert_eq!(plain.matches("listener").count(), 1);
        let tls = config("[\"mqtts://[::1]\"]", "[tls]\ndir = \"/etc/brigade/certs\"\n");
        let tls = configuration(&tls, Path::new("/srv/mqtt"));
        assert!(tls.contains("listener 8883\n") && tls.contains("\nkeyfile /etc/brigade/certs/node.key\n"), "{tls}");
        assert!(tls.contains("\nacl_file /srv/mqtt/brigade.acl\n"), "{tls}");
    }
}
