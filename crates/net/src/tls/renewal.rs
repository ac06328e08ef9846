//! Renews certificates before they expire. The key stays the same, so one file changes, and a crash can't leave a mismatched pair.

use std::path::Path;
use std::time::Duration;

use super::Error;
use super::authority::{self, CERTIFICATE_DAYS, Summary};

/// A certificate is renewed in the last third of its life, so that its machine can be switched off for months.
pub const RENEW_DAYS: i64 = CERTIFICATE_DAYS / 3;

/// Interval between checks.
pub const CHECK_INTERVAL: Duration = Duration::from_secs(3_600);

/// Replaces a certificate that is due with the one that `renew` returns for it. Returns false if the attempt should be repeated soon.
pub async fn renew_if_due<F: Future<Output = Result<String, Error>>>(
    path: &Path,
    renew: impl FnOnce(String) -> F,
) -> bool {
    let attempt = async {
        if Summary::read(path)?.days_left() < RENEW_DAYS {
            let old = String::from_utf8_lossy(&super::read(path)?).into_owned();
            let new = renew(old).await?;
            super::parse_certificates(new.as_bytes(), path)?;
            authority::write(path, &new)?;
            tracing::info!("Renewed the certificate {}", path.display());
        }
        Ok::<(), Error>(())
    };
    let warn = |error: &Error| tracing::warn!(%error, "Could not renew the certificate {}: {error}", path.display());
    attempt.await.inspect_err(warn).is_ok()
}
