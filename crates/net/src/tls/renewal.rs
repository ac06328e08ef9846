//! Keeps a machine's certificates valid for its current time and address. The key stays the same, so one file changes, and a crash can't
//! leave a mismatched pair.

use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use rustls::pki_types::CertificateDer;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::Error;
use super::authority::{self, Authority, CERTIFICATE_DAYS, Summary};
use super::trust::is_own_authority;
use super::validity::{Validity, is_clock_plausible};

/// A certificate is renewed this many days before its end, so that its machine can be switched off for months.
pub const RENEW_DAYS: i64 = CERTIFICATE_DAYS / 3;

/// Interval between checks. It is short, because a clock can be corrected at any moment.
pub const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// A certificate that has already been issued.
#[non_exhaustive]
pub struct Existing {
    pub summary: Summary,
    pub validity: Validity,
    der: CertificateDer<'static>,
}

impl Existing {
    /// Reads the first certificate in a file.
    pub fn read(path: &Path) -> Result<Self, Error> {
        Self::of(super::certificates(path)?.remove(0))
    }

    /// Parses the first certificate in a text in PEM format.
    pub fn parse(pem: &str) -> Result<Self, Error> {
        Self::of(super::parse_certificates(pem.as_bytes(), Path::new("the certificate"))?.remove(0))
    }

    fn of(der: CertificateDer<'static>) -> Result<Self, Error> {
        let dates = decode(&der)?.validity().clone();
        let validity = Validity { from: dates.not_before.to_datetime(), until: dates.not_after.to_datetime() };
        Ok(Self { summary: Summary::of(&der).map_err(Error::Make)?, validity, der })
    }

    pub(super) fn decode(&self) -> Result<X509Certificate<'_>, Error> {
        decode(&self.der)
    }

    /// Returns true if another CA than Brigade's has issued the certificate. Its owner renews it.
    pub fn is_foreign(&self) -> bool {
        !is_own_authority(self.summary.issuer.as_bytes())
    }
}

fn decode<'a>(der: &'a CertificateDer<'_>) -> Result<X509Certificate<'a>, Error> {
    X509Certificate::from_der(der).map(|(_, found)| found).map_err(|why| Error::Make(why.to_string()))
}

/// A machine's requirements for its certificate.
#[non_exhaustive]
pub struct Needs {
    /// Host names and addresses that the certificate must cover.
    hosts: Vec<String>,
    is_clock_trusted: bool,
}

impl Needs {
    /// `is_clock_confirmed` is false if other machines contradict this one's clock. The dates are then left as they are.
    pub fn new(hosts: Vec<String>, is_clock_confirmed: bool) -> Self {
        Self { hosts, is_clock_trusted: is_clock_confirmed && is_clock_plausible() }
    }

    /// Returns a certificate that meets these needs. Fails unless the CA has signed the old one.
    pub fn reissue(&self, authority: &Authority, old: &str) -> Result<String, Error> {
        let old = Existing::parse(old)?;
        authority.check_issued(&old)?;
        let (names, validity) = (self.find_new_names(&old), self.find_new_dates(&old));
        if names.is_none() && validity.is_none() {
            return Err(Error::Make("this node sees no reason to replace the certificate".to_owned()));
        }
        authority.sign_again(&old, names.as_ref().unwrap_or(&old.summary.names), validity.unwrap_or(old.validity))
    }

    /// Replaces a certificate that does not meet these needs with the one that `renew` returns for it.
    pub async fn update<F: Future<Output = Result<String, Error>>>(
        &self,
        path: &Path,
        renew: impl FnOnce(String) -> F,
    ) -> Result<(), Error> {
        let old = Existing::read(path)?;
        if !old.is_foreign() && (self.find_new_names(&old).is_some() || self.find_new_dates(&old).is_some()) {
            let new = renew(String::from_utf8_lossy(&super::read(path)?).into_owned()).await?;
            let names = Existing::parse(&new)?.summary.names.join(", ");
            authority::write(path, &new)?;
            tracing::info!("Renewed the certificate {}, for {names}", path.display());
        }
        Ok(())
    }

    fn find_new_dates(&self, old: &Existing) -> Option<Validity> {
        let is_due = !old.validity.has_begun() || old.validity.count_days_left() < RENEW_DAYS;
        (is_due && self.is_clock_trusted).then(Validity::renewed_now)
    }

    /// A new address replaces the earlier ones, which may belong to other machines by now.
    fn find_new_names(&self, old: &Existing) -> Option<Vec<String>> {
        let parse = |name: &String| name.parse::<IpAddr>().ok();
        let is_same = |a: &String, b: &String| a == b || (parse(a).is_some() && parse(a) == parse(b));
        let is_covered = |host: &&String| old.summary.names.iter().any(|name| is_same(name, host));
        let missing: Vec<_> = self.hosts.iter().filter(|host| !is_covered(host)).collect();
        let has_moved = missing.iter().any(|host| parse(host).is_some());
        let stays =
            |name: &&String| !has_moved || parse(name).is_none_or(|ip| ip.is_loopback()) || self.hosts.contains(name);
        let mut names: Vec<String> = old.summary.names.iter().filter(stays).chain(missing.clone()).cloned().collect();
        names.dedup();
        (!missing.is_empty()).then_some(names)
    }
}

/// Logs a failed renewal once, although it is attempted every few seconds.
#[derive(Default)]
#[non_exhaustive]
pub struct FailureLog(Option<String>);

impl FailureLog {
    pub fn record(&mut self, path: &Path, result: &Result<(), Error>) {
        let earlier = std::mem::replace(&mut self.0, result.as_ref().err().map(ToString::to_string));
        if let Err(error) = result
            && earlier != self.0
        {
            tracing::warn!(%error, "Could not renew the certificate {}: {error}", path.display());
        }
    }
}
