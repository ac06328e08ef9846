//! Makes the operating system close an accepted connection whose client has vanished or frozen. Called by `listener`.
//!
//! A write succeeds as soon as it is buffered, so it proves nothing. Such a client would otherwise keep its event stream, or a node's only
//! permit for a backup.

use std::io;
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;

/// How long a client may acknowledge nothing, or leave its receive buffer full.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// Interval between probes on an idle connection.
const PROBE_INTERVAL: Duration = Duration::from_secs(15);

pub(crate) fn limit_silence(stream: &TcpStream) -> io::Result<()> {
    let socket = SockRef::from(stream);
    #[cfg(target_os = "linux")]
    socket.set_tcp_user_timeout(Some(SILENCE_MAX))?;
    let probes = (SILENCE_MAX.as_secs() / PROBE_INTERVAL.as_secs() - 1) as u32;
    socket.set_tcp_keepalive(
        &TcpKeepalive::new().with_time(PROBE_INTERVAL).with_interval(PROBE_INTERVAL).with_retries(probes),
    )
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use crate::listener::{Listener, bind};

    #[tokio::test]
    async fn accepted_connection_is_probed_and_has_limit() {
        let socket = bind(([127, 0, 0, 1], 0).into()).unwrap();
        let _client = TcpStream::connect(socket.local_addr().unwrap()).await.unwrap();
        let (stream, _permit) = Listener::new(socket, 1).accept().await;
        let accepted = SockRef::from(&stream);
        assert!(accepted.keepalive().unwrap());
        assert_eq!(accepted.tcp_keepalive_time().unwrap(), PROBE_INTERVAL);
        assert_eq!(accepted.tcp_user_timeout().unwrap(), Some(SILENCE_MAX));
    }
}
