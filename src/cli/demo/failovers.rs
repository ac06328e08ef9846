//! Measures and announces each failover after the demo has killed a leader. The devices' record supplies the time.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;
use std::time::Duration;

use serde::Serialize;
use tokio::time::sleep;

use super::kitchen::Kitchen;
use super::say;
use crate::cli::local::Record;

const POLL: Duration = Duration::from_millis(200);

/// The latest failover.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Failover {
    /// Number of the kill that caused it, from 1.
    pub kill: usize,
    pub replica: u64,
    /// Time from the kill until the first device obeyed the new leader.
    pub ms: u64,
}

/// Never returns. A failover that the next kill overtakes is not announced.
pub async fn announce_failovers(kitchen: &Kitchen, record: &Path) {
    let (mut announced, mut offset) = (0, 0);
    loop {
        sleep(POLL).await;
        let length = record.metadata().map_or(0, |file| file.len());
        let kills = kitchen.kills.lock().await.clone();
        if kills.len() == announced {
            offset = length;
        } else if let Some(ms) = read_from(record, offset).ok().and_then(|it| measure_takeover(&it, *kills.last()?))
            && let Some(replica) = kitchen.client.leader().await
        {
            announced = kills.len();
            *kitchen.failover.lock() = Some(Failover { kill: announced, replica, ms });
            say(&format!("Node {replica} took over in {:.2} s", ms as f64 / 1_000.0));
        }
    }
}

/// The next instruction would be a poor measure, because a kitchen may have none to give for seconds.
fn measure_takeover(record: &Record, killed_at: u64) -> Option<u64> {
    let fenced = record.facts().iter().filter(|fact| fact.event == "fenced");
    fenced.filter_map(|fact| fact.t_ms.checked_sub(killed_at)).min()
}

fn read_from(path: &Path, offset: u64) -> io::Result<Record> {
    let (mut file, mut bytes) = (File::open(path)?, Vec::new());
    file.seek(SeekFrom::Start(offset))?;
    file.read_to_end(&mut bytes)?;
    Ok(Record::of(&String::from_utf8_lossy(&bytes)))
}
