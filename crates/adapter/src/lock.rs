//! The lock in a device's state directory. It keeps two programs from commanding one machine.

use std::fs::{File, TryLockError};
use std::io;
use std::path::Path;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::Error;
use brigade_protocol::DeviceId;

const LOCK: &str = "lock";
/// Timeout for acquiring a device's lock. After an adapter is killed, the programs that it started can keep holding the lock: they have 2 s
/// to exit, and the stop command can take another 10 s. The timeout must be longer than the sum of the two.
const LOCK_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Waits until the device is no longer controlled by another adapter, or by a program that an earlier adapter started.
pub(super) async fn lock_device(id: &DeviceId, dir: &Path) -> Result<File, Error> {
    let describe = |source| Error::State { path: dir.to_owned(), source };
    brigade_host::files::create_private_directory(dir).map_err(describe)?;
    let lock = File::create(dir.join(LOCK)).map_err(describe)?;
    let (deadline, mut is_logged) = (Instant::now() + LOCK_TIMEOUT, false);
    while Instant::now() < deadline {
        match lock.try_lock() {
            Ok(()) => return Ok(lock),
            Err(TryLockError::Error(error)) => return Err(describe(error)),
            Err(TryLockError::WouldBlock) => sleep(POLL_INTERVAL).await,
        }
        if !std::mem::replace(&mut is_logged, true) {
            tracing::info!("Device {id} is waiting for its previous adapter to exit");
        }
    }
    Err(Error::Busy(id.clone()))
}

/// Takes the lock of a device that has run before. Returns None if another program holds it.
pub(super) fn try_lock_device(dir: &Path) -> io::Result<Option<File>> {
    let lock = File::open(dir.join(LOCK))?;
    match lock.try_lock() {
        Ok(()) => Ok(Some(lock)),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) => Err(error),
    }
}
