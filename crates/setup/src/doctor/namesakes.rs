//! Looks for another kitchen that answers to this kitchen's name, for `doctor` and `init`.
//!
//! Anyone on the network can claim the name, so the result must never be more than a warning. Only a TLS handshake is sent.

use futures::future::join_all;

use brigade_controller::config::Config;
use brigade_net::discovery::Group;
use brigade_net::doctor::shake_hands;
use brigade_net::tls::{self, CA, Dialer};

use super::Finding;

/// Prints a warning if the network has another kitchen with the name of this new one.
pub(crate) async fn warn_of_namesakes(config: &Config) {
    if let Some(Finding { text, fix, .. }) = check_namesakes(config, &[]).await {
        eprintln!("\nWarning: {text}.\nFix: {fix}.");
    }
}

/// `members` has the API addresses of the other nodes, whose certificates have a check of their own.
pub(super) async fn check_namesakes(config: &Config, members: &[&str]) -> Option<Finding> {
    // Any other node must send no multicast.
    config.find_movable_address()?;
    let (_, own) = config.listen_addresses().ok()?;
    let dialer = Dialer::trusting(&config.enrolment.as_ref()?.dir.join(CA)).ok()?;
    let group = Group::of_kitchen(config.kitchen.as_str());
    let others = group.find_servers().await.into_iter().filter(|at| *at != own).map(|at| at.to_string());
    let checks = others.filter(|at| !members.contains(&at.as_str())).map(async |at| {
        let is_foreign = shake_hands(&at, &dialer).await.is_err_and(|error| tls::is_refusal(&error));
        is_foreign.then_some(at)
    });
    let foreign: Vec<String> = join_all(checks).await.into_iter().flatten().collect();
    let name = group.host_name();
    let text =
        format!("another kitchen answers to {name} at {}, so screens may open the wrong one", foreign.join(", "));
    let fix = "stop the unwanted kitchen's nodes, and run `brigade reset` on them. Then let them `join`, or `init` with another name";
    (!foreign.is_empty()).then(|| Finding::warning("name", text, fix))
}
