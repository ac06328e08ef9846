//! A kitchen's failover ends when a new leader has put every device on hold, and an order that was sent at the time of the fault has been
//! answered.

use std::time::Instant;

use anyhow::{Context, Result};
use rustix::process::Signal;
use tokio::time::sleep;

use super::trial::{Cluster, Ends, POLL_INTERVAL};
use crate::boxes::kitchen::Kitchen;
use crate::boxes::prepare_trial;
use crate::boxes::probe::Probes;
use crate::hosts::{HOSTS, Hosts};
use brigade_adapter::pairing::Pairing;

pub(super) struct ProbedKitchen {
    kitchen: Kitchen,
    pairing: Pairing,
    probes: Probes,
}

impl ProbedKitchen {
    pub async fn open(hosts: Hosts) -> Result<Self> {
        let kitchen = Kitchen::open(hosts).await?;
        Ok(Self { pairing: Probes::pair(&kitchen).await?, kitchen, probes: Probes::default() })
    }

    async fn hold_devices(&self, survivors: [usize; 2]) -> Result<Instant> {
        for host in survivors.into_iter().cycle() {
            let is_in_charge =
                self.kitchen.view_cluster(host).await.is_ok_and(|view| view["tenure"]["in_charge"] == true);
            if is_in_charge && self.kitchen.hold(host).await.is_ok() {
                break;
            }
            sleep(POLL_INTERVAL / 2).await;
        }
        self.probes.wait_for_hold().await
    }

    async fn place_order(&self, host: usize) -> Result<Instant> {
        let id = format!("bench-{}", rand::random::<u32>());
        while !self.kitchen.is_order_answered(host, &id).await {
            sleep(POLL_INTERVAL).await;
        }
        Ok(Instant::now())
    }
}

impl Cluster for ProbedKitchen {
    fn hosts(&mut self) -> &mut Hosts {
        &mut self.kitchen.hosts
    }

    async fn prepare(&mut self) -> Result<usize> {
        // Devices don't return to a broker that has failed. New ones are spread evenly again.
        std::mem::take(&mut self.probes).stop().await;
        self.probes = Probes::start(&self.pairing)?;
        prepare_trial(&self.kitchen, &self.probes).await
    }

    fn signal(&self, host: usize, signal: Signal) -> Result<()> {
        self.kitchen.signal(host, signal)
    }

    async fn wait_for_failover(&self, leader: usize) -> Result<Ends<Instant>> {
        let survivors = [1, 2].map(|places| (leader + places) % HOSTS);
        let (obeyed, answered) =
            tokio::try_join!(self.hold_devices(survivors), self.place_order(survivors[rand::random_range(0..2)]))?;
        Ok(Ends { write: answered, all: obeyed.max(answered) })
    }

    async fn read_term(&self) -> Result<u64> {
        let view = self.kitchen.view_cluster(self.kitchen.find_leader().await?).await?;
        view["term"].as_u64().context("the cluster has no term")
    }

    async fn explain_failure(&self) -> Result<()> {
        let mut views = Vec::new();
        for host in 0..HOSTS {
            views.push(crate::evidence::describe_replica(self.kitchen.view_cluster(host)).await);
        }
        let kept = crate::evidence::keep_logs(self.kitchen.dir.path())?;
        let (free, views) = (self.probes.count_free(), views.join("; "));
        crate::print_timestamped(&format!(
            "No failover: {free} devices are not on hold; {views}. Logs: {}",
            kept.display()
        ));
        Ok(())
    }

    async fn restart(&mut self, host: usize) -> Result<()> {
        self.kitchen.restart(host).await
    }
}
