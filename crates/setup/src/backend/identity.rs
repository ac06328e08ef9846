//! Lets a backend with its own CA outlive a wrong clock and a new address, as a kitchen's nodes do.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use brigade_backend::Options;
use brigade_backend::recovery::machine::find_keys;
use brigade_net::address::{RECONNECT_ADVICE, find_current, is_movable, parse_movable, replace_host, wait_for_move};
use brigade_net::discovery::Group;
use brigade_net::tls::authority::Authority;
use brigade_net::tls::renewal::{CHECK_INTERVAL, Existing, FailureLog, Needs};
use brigade_net::tls::{CA, CA_KEY};

/// The backend has stopped, in order to listen at its machine's new address.
#[derive(Debug, thiserror::Error)]
#[error("this machine has a new address: start the backend again")]
pub(crate) struct Moved;

/// Returns the backend's address if it follows its machine: it has its own CA, and kitchens reach it at the address where it listens.
pub(crate) fn find_movable_address(options: &Options) -> Option<IpAddr> {
    let is_direct = matches!(options.urls.as_slice(), [url] if parse_movable(url) == Some(options.listen));
    Some(options.listen.ip()).filter(|ip| is_movable(*ip) && is_direct && find_keys(options).is_some())
}

/// Replaces the configured address with the one that the machine has now.
pub(crate) fn follow_machine(mut options: Options) -> Options {
    let current =
        find_movable_address(&options).zip(find_keys(&options)).and_then(|(old, keys)| find_current(old, keys).ok());
    if let Some(new) = current {
        options.listen.set_ip(new);
        options.urls = options.urls.iter().map(|url| replace_host(url, new)).collect();
    }
    options
}

/// Fails if the machine has lost the backend's address, and no other one could be chosen.
pub(crate) fn check_address(options: &Options) -> anyhow::Result<()> {
    let Some((old, keys)) = find_movable_address(options).zip(find_keys(options)) else { return Ok(()) };
    let explain = |why| anyhow::anyhow!("the backend's address is gone, and {why}: {RECONNECT_ADVICE}");
    find_current(old, keys).map(drop).map_err(explain)
}

/// Returns true if another CA has issued the backend's certificate. It then need not name the address on which the backend listens.
pub(crate) fn has_foreign_certificate(options: &Options) -> bool {
    options.tls_cert.as_deref().is_some_and(|path| Existing::read(path).is_ok_and(|it| it.is_foreign()))
}

/// Renews the backend's certificate if it is due or lacks the current address.
pub(crate) async fn update_certificate(options: &Options, log: &mut FailureLog) {
    let (Some(dir), Some(path)) = (find_keys(options), &options.tls_cert) else { return };
    let hosts =
        find_movable_address(options).into_iter().flat_map(|ip| [ip.to_string(), Group::of_backend().host_name()]);
    let needs = Needs::new(hosts.collect(), true);
    let renew = async |old: String| needs.reissue(&Authority::load(&dir.join(CA), &dir.join(CA_KEY))?, &old);
    log.record(path, &needs.update(path, renew).await);
}

/// Keeps the certificate valid, and announces the backend. Returns once the machine has another address. `configured` is the address in
/// the configuration file.
pub(crate) async fn run_until_moved(options: Options, configured: IpAddr) -> Moved {
    let renew = async {
        let mut log = FailureLog::default();
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            update_certificate(&options, &mut log).await;
        }
    };
    let movable = find_movable_address(&options).and(find_keys(&options).map(Path::to_owned));
    tokio::select! {
        never = renew => never,
        () = announce_until_moved(options.listen, configured, movable) => Moved,
    }
}

async fn announce_until_moved(at: SocketAddr, configured: IpAddr, keys: Option<PathBuf>) {
    let Some(keys) = keys else { return std::future::pending().await };
    let announced = Group::of_backend().announce(at, true);
    let _responder = announced.inspect_err(|error| tracing::warn!("The backend can't announce its address: {error}"));
    wait_for_move(configured, at.ip(), &keys).await;
}
