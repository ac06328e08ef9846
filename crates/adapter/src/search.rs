//! Searches the local network for the kitchen's nodes when a paired machine's devices can't reach their brokers.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use brigade_api::kitchen::enrolment::DevicesGrant;
use brigade_device::Directory;
use brigade_net::address::{parse_movable, replace_host};
use brigade_net::discovery::Group;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Search {
    group: Group,
    /// The brokers whose addresses a router can change. A new router changes none of their ports.
    brokers: Vec<String>,
    /// The directory with the hints from `brigade reconnect`.
    dir: PathBuf,
}

impl Search {
    pub(crate) fn new(grant: &DevicesGrant, dir: &Path) -> Self {
        let brokers = grant.brokers.iter().filter(|url| url.starts_with("mqtts://") && parse_movable(url).is_some());
        Self { group: Group::of_kitchen(&grant.kitchen), brokers: brokers.cloned().collect(), dir: dir.to_owned() }
    }

    pub(crate) async fn run(&self, directory: &Directory) -> ! {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            if directory.take_search_request() && !self.brokers.is_empty() {
                let hosts = self.group.find_hosts(&self.dir).await;
                let urls = hosts.iter().flat_map(|host| self.brokers.iter().map(|url| replace_host(url, *host)));
                directory.suggest_brokers(urls.collect::<BTreeSet<_>>().into_iter().collect());
            }
        }
    }
}
