//! Sends the audit log to the server in `access.audit_syslog`, as RFC 5424 messages over TCP with octet counting (RFC 6587).
//!
//! The leader reads the records from its archive, so the kitchen never waits for the server. The read position is replicated, and advances
//! only after a successful delivery. After a failure, records may therefore be sent twice, but are never skipped.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::audit_log::records_between;
use crate::http::views::audit::describe_record;
use brigade_kitchen::text::escape_controls;
use brigade_kitchen::{AuditRecord, Command};
use brigade_replica::RaftNode;

/// Maximum number of records sent per connection. Each batch incurs a delay of `REJECTION_WAIT`, so batches must be large. This size is
/// enough to keep up with an API client that writes as fast as its rate limit allows.
const BATCH_MAX: u64 = 5_000;
/// Interval between checks for new records, and between retries.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Timeout for delivering one batch.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(30);
/// How long to wait before closing the connection. If the server or a proxy closes it first, the connection is considered rejected.
const REJECTION_WAIT: Duration = Duration::from_millis(500);
/// Facility 13 (log audit) with severity 5 (notice).
const PRIORITY: u8 = 13 * 8 + 5;

struct Sender {
    node: RaftNode,
    address: String,
    /// Number of the last record that this process has delivered.
    sent: u64,
}

/// Sends new records to `address` while this replica is the leader. Runs until `stop` is cancelled.
pub async fn follow(node: RaftNode, address: String, stop: CancellationToken) {
    stop.run_until_cancelled(Sender { node, address, sent: 0 }.run()).await;
}

impl Sender {
    async fn run(mut self) {
        let mut was_failing = false;
        loop {
            let result = self.send_pending().await;
            match &result {
                Err(error) if !was_failing => {
                    warn!("Failed to send the audit log to {}, will retry: {error}", self.address)
                }
                Ok(()) if was_failing && self.node.is_leading() => {
                    info!("Resumed sending the audit log to {}", self.address)
                }
                Ok(()) | Err(_) => {}
            }
            was_failing = result.is_err();
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn send_pending(&mut self) -> io::Result<()> {
        while self.node.is_leading() {
            let Some((upto, messages)) = self.read_batch().await? else { break };
            timeout(DELIVERY_TIMEOUT, deliver(&self.address, &messages)).await??;
            self.sent = upto;
            // If this fails, for example during an upgrade, the next leader resends the batch.
            let _ = self.node.propose(Command::NoteAuditSent { upto }, None).await;
        }
        Ok(())
    }

    /// Reads the next batch of records. Returns the number of the last record, and the batch formatted as syslog messages.
    async fn read_batch(&self) -> io::Result<Option<(u64, String)>> {
        let (sent, last, index) =
            self.node.with_kitchen(|k| (k.meta().audit_sent.max(self.sent), k.meta().audited, k.index()));
        if sent >= last {
            return Ok(None);
        }
        self.node.applied_watch().wait_for(|applied| *applied >= index).await.map_err(io::Error::other)?;
        let node = self.node.clone();
        let read = move || {
            let records = records_between(&node, sent, last, BATCH_MAX)?;
            let upto = records.last().map(|(number, _)| *number);
            let messages = records.into_iter().map(|(number, record)| format_message(&node, number, record));
            Ok(upto.map(|upto| (upto, messages.collect())))
        };
        tokio::task::spawn_blocking(read).await?
    }
}

/// Formats a record as a syslog message, using the same representation as the API. In the header, the host name is the kitchen's name and
/// the process ID is the node ID.
fn format_message(node: &RaftNode, number: u64, record: AuditRecord) -> String {
    let view = describe_record(number, record);
    let json = escape_controls(&serde_json::to_string(&view).expect("the view has only string keys"));
    let message =
        format!("<{PRIORITY}>1 {} {} brigade {} audit - {json}", view.at, node.options().cluster, node.node_id());
    format!("{} {message}", message.len())
}

/// Delivers a batch over a new connection. Syslog has no acknowledgements, so the batch is considered delivered if the connection closes
/// cleanly. The server must therefore wait for this node to close the connection first. If the server dies before reading all the data, its
/// operating system resets the connection, so the failure is detected.
async fn deliver(address: &str, messages: &str) -> io::Result<()> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(messages.as_bytes()).await?;
    if timeout(REJECTION_WAIT, stream.read(&mut [0])).await.is_ok() {
        return Err(io::Error::other("the server rejected the connection"));
    }
    stream.shutdown().await?;
    match stream.read(&mut [0]).await? {
        0 => Ok(()),
        _ => Err(io::Error::other("the server sent a response, so it is not a syslog server")),
    }
}
