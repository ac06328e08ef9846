//! An etcd failover ends when a new leader has acknowledged a put.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use rustix::process::Signal;
use tokio::time::sleep;

use super::trial::{Cluster, Ends, POLL_INTERVAL};
use crate::hosts::{HOSTS, Hosts};
use crate::rivals::etcd::{CATCH_UP, Members, leads, put, status};

impl Cluster for Members {
    fn hosts(&mut self) -> &mut Hosts {
        &mut self.hosts
    }

    async fn prepare(&mut self) -> Result<usize> {
        self.leader().await?;
        sleep(CATCH_UP + Duration::from_millis(rand::random_range(0..1_000))).await;
        self.leader().await
    }

    fn signal(&self, host: usize, signal: Signal) -> Result<()> {
        crate::process::signal(&self.children[host], signal)
    }

    async fn wait_for_failover(&self, leader: usize) -> Result<Ends<Instant>> {
        loop {
            for member in (0..HOSTS).filter(|host| *host != leader).map(|host| self.client_address(host)) {
                if status(member).await.is_ok_and(|status| leads(&status))
                    && let Ok(answered) = put(member).await
                {
                    return Ok(Ends { write: answered, all: answered });
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn read_term(&self) -> Result<u64> {
        let status = status(self.client_address(self.leader().await?)).await?;
        Ok(status["raftTerm"].as_str().context("the status has no term")?.parse()?)
    }

    /// etcd keeps a leader that is only slow, so its unfinished trials are expected.
    async fn explain_failure(&self) -> Result<()> {
        Ok(())
    }

    async fn restart(&mut self, host: usize) -> Result<()> {
        self.children[host].kill().await?;
        self.children[host] = self.run(host)?;
        // A member responds only once it has joined the cluster.
        crate::boxes::kitchen::wait_for("etcd to start", async || status(self.client_address(host)).await.ok()).await?;
        Ok(())
    }
}
