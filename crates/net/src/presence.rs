//! Tells a machine that has lost its power or its cable from one that is only busy. Replicas and devices use this to leave it sooner.
//!
//! A kernel answers a connection attempt even while the listening process is paused. A wrong result may cost a needless failover, so
//! nothing that is about safety may depend on it.

use std::io::ErrorKind;
use std::time::Duration;

use tokio::net::{TcpStream, ToSocketAddrs, lookup_host};
use tokio::task::JoinSet;
use tokio::time::timeout;

/// Returns true if `suspect` ignores three connection attempts, although one of the `others` answers in between. Their silence too would
/// point to this machine's own network. Addresses are `host:port`.
///
/// `step` must cover a round trip. The verdict takes four steps after the name has been resolved.
pub async fn is_machine_gone(suspect: &str, others: Vec<String>, step: Duration) -> bool {
    let Ok(Ok(addresses)) = timeout(4 * step, lookup_host(suspect)).await else { return false };
    let addresses = Vec::from_iter(addresses);
    let mut attempts = JoinSet::new();
    let mut is_answered = async |limit| {
        addresses.iter().for_each(|address| drop(attempts.spawn(knock(*address))));
        wait_for_answer(&mut attempts, limit).await
    };
    if is_answered(step).await || !wait_for_answer(&mut others.into_iter().map(knock).collect(), 2 * step).await {
        return false;
    }
    !(is_answered(step).await || is_answered(2 * step).await)
}

/// Returns true if the machine accepts or refuses a connection.
async fn knock(address: impl ToSocketAddrs) -> bool {
    TcpStream::connect(address).await.map_or_else(|error| error.kind() == ErrorKind::ConnectionRefused, |_| true)
}

async fn wait_for_answer(attempts: &mut JoinSet<bool>, limit: Duration) -> bool {
    let answer = async {
        while let Some(attempt) = attempts.join_next().await {
            if attempt.unwrap_or(false) {
                return;
            }
        }
        // An attempt can fail at once, while a link is down for a moment.
        std::future::pending().await
    };
    timeout(limit, answer).await.is_ok()
}

#[cfg(test)]
mod tests {
    use tokio::net::{TcpListener, TcpSocket};

    use super::*;

    /// A listener that accepts nothing, like a paused process. With a `backlog` of 0, one connection fills its queue.
    fn listen(backlog: u32) -> (TcpListener, String) {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let address = socket.local_addr().unwrap().to_string();
        (socket.listen(backlog).unwrap(), address)
    }

    /// The kernel ignores connection attempts while a listener's queue is full.
    async fn lose_machine() -> ((TcpListener, TcpStream), String) {
        let (listener, address) = listen(0);
        ((listener, TcpStream::connect(&address).await.unwrap()), address)
    }

    #[tokio::test]
    async fn machine_is_gone_only_if_another_one_answers() {
        let (_lost, lost) = lose_machine().await;
        let (_other, other) = listen(8);
        assert!(is_machine_gone(&lost, vec![lost.clone(), other], Duration::from_secs(1)).await);
        assert!(!is_machine_gone(&lost, vec![lost.clone()], Duration::from_millis(10)).await);
        assert!(!is_machine_gone(&lost, Vec::new(), Duration::from_millis(10)).await);
    }

    #[tokio::test]
    async fn machine_with_paused_or_ended_process_is_not_gone() {
        let (_other, other) = listen(8);
        let (_paused, paused) = listen(8);
        let ended = listen(8).1;
        for suspect in [paused, ended, "no port".to_owned()] {
            assert!(!is_machine_gone(&suspect, vec![other.clone()], Duration::from_secs(60)).await, "{suspect}");
        }
    }
}
