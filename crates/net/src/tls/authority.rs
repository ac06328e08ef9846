//! Creates a kitchen's own certificate authorities (CAs), and issues and reads certificates.
//!
//! Anyone who has a CA's private key can impersonate a replica. Private keys are readable only by
//! their owner (0600). Each file is written under a temporary name and then renamed, so that no process reads an incomplete file.

use std::collections::BTreeSet;
use std::path::Path;

use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyIdMethod, KeyPair, KeyUsagePurpose, PublicKeyData, RevocationReason, RevokedCertParams, SerialNumber,
    SubjectPublicKeyInfo,
};
use rustls::pki_types::CertificateDer;
use time::{Duration, OffsetDateTime};
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate};

use brigade_host::files;

use super::Error;
use super::constraints::permit_hosts;
use super::renewal::Existing;
use super::validity::{NEW_BACK_DAYS, PERIOD_DAYS, Validity};

/// Validity period of a revocation list, in days.
pub(crate) const AUTHORITY_DAYS: i64 = 3_650;
/// Days until a new certificate expires.
pub const CERTIFICATE_DAYS: i64 = PERIOD_DAYS - NEW_BACK_DAYS;

/// A certificate authority.
pub struct Authority {
    certificate: String,
    issuer: Issuer<'static, KeyPair>,
}

/// A certificate and its private key, in PEM format.
pub struct Issued {
    pub certificate: String,
    pub key: String,
}

impl Authority {
    /// Loads the CA from `certificate` and `key`. If the certificate does not exist, creates a new CA as `create` does.
    pub fn open(certificate: &Path, key: &Path, name: &str, hosts: &[String]) -> Result<Self, Error> {
        if certificate.exists() { Self::load(certificate, key) } else { Self::create(certificate, key, name, hosts) }
    }

    /// Loads an existing CA.
    pub fn load(certificate: &Path, key: &Path) -> Result<Self, Error> {
        let text = |path: &Path| {
            brigade_host::input::read_text(path).map_err(|source| Error::File { path: path.to_owned(), source })
        };
        let form =
            |path: &Path, what, why: rcgen::Error| Error::Form { path: path.to_owned(), what, why: why.to_string() };
        let pair = KeyPair::from_pem(&text(key)?).map_err(|why| form(key, "private key", why))?;
        let certificate_text = text(certificate)?;
        let issuer = Issuer::from_ca_cert_pem(&certificate_text, pair)
            .map_err(|why| form(certificate, "CA certificate", why))?;
        Ok(Self { certificate: certificate_text, issuer })
    }

    /// Creates a CA that browsers trust only for local names, private addresses and `hosts`.
    pub fn create(certificate: &Path, key: &Path, name: &str, hosts: &[String]) -> Result<Self, Error> {
        let pair = KeyPair::generate().map_err(make)?;
        let mut params = describe_authority();
        params.distinguished_name.push(DnType::CommonName, name);
        params.name_constraints = Some(permit_hosts(hosts));
        let text = params.self_signed(&pair).map_err(make)?.pem();
        write_secret(key, &pair.serialize_pem())?;
        write(certificate, &text)?;
        Ok(Self { certificate: text, issuer: Issuer::new(params, pair) })
    }

    /// Returns the CA certificate in PEM format.
    pub fn certificate(&self) -> &str {
        &self.certificate
    }

    /// Creates a private key and a certificate, and writes both files. The certificate is valid for the host names and IP addresses in
    /// `names`.
    pub fn issue(&self, owner: &str, names: &[String], certificate: &Path, key: &Path) -> Result<(), Error> {
        let issued = self.issue_pem(owner, names, CERTIFICATE_DAYS)?;
        // Write the key first. If a process reloads the files before the certificate has been written, it sees that they don't match, and
        // keeps using its old certificate.
        write_secret(key, &issued.key)?;
        write(certificate, &issued.certificate)
    }

    /// Like `issue`, but returns the certificate and its key instead of writing them.
    pub fn issue_pem(&self, owner: &str, names: &[String], days: i64) -> Result<Issued, Error> {
        let pair = KeyPair::generate().map_err(make)?;
        Ok(Issued {
            certificate: self.sign(owner, names, &pair, Validity::starting_now(days))?,
            key: pair.serialize_pem(),
        })
    }

    /// Returns a new certificate for the same owner, names and key. Fails unless this CA has signed the old one, which may have expired.
    pub fn renew(&self, old: &str) -> Result<String, Error> {
        let old = Existing::parse(old)?;
        self.check_issued(&old)?;
        self.adopt(&old)
    }

    /// Takes over a certificate from the CA that this one replaces. Owner, names and key stay the same.
    pub fn adopt(&self, old: &Existing) -> Result<String, Error> {
        self.sign_again(old, &old.summary.names, Validity::renewed_now())
    }

    /// Fails unless this CA's key has signed the certificate. Its dates are not checked.
    pub fn check_issued(&self, old: &Existing) -> Result<(), Error> {
        let own = Existing::parse(&self.certificate)?;
        let (old, own) = (old.decode()?, own.decode()?);
        let is_issued = !old.is_ca() && old.verify_signature(Some(own.public_key())).is_ok();
        is_issued.then_some(()).ok_or_else(|| Error::Make("the old certificate was not issued by this CA".to_owned()))
    }

    /// Returns true if the private key belongs to this CA's certificate.
    pub fn has_matching_key(&self) -> bool {
        let own = Existing::parse(&self.certificate);
        let key = self.issuer.key().subject_public_key_info();
        own.is_ok_and(|own| own.decode().is_ok_and(|own| own.public_key().raw == key))
    }

    pub(super) fn sign_again(&self, old: &Existing, names: &[String], validity: Validity) -> Result<String, Error> {
        let key = SubjectPublicKeyInfo::from_der(old.decode()?.public_key().raw).map_err(make)?;
        self.sign(old.summary.subject.trim_start_matches("CN="), names, &key, validity)
    }

    fn sign(
        &self,
        owner: &str,
        names: &[String],
        key: &impl PublicKeyData,
        validity: Validity,
    ) -> Result<String, Error> {
        let mut params = CertificateParams::new(names).map_err(make)?;
        params.distinguished_name.push(DnType::CommonName, owner);
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        // The default is derived from the key, but browsers refuse two certificates with the same serial number.
        params.serial_number = Some(SerialNumber::from_slice(&(rand::random::<u128>() >> 2 | 1 << 126).to_be_bytes()));
        (params.not_before, params.not_after) = (validity.from, validity.until);
        Ok(params.signed_by(key, &self.issuer).map_err(make)?.pem())
    }

    /// Returns a revocation list in PEM format. `serials` must also include the serial numbers of all previously revoked certificates.
    pub fn sign_revocations(&self, serials: &BTreeSet<Vec<u8>>) -> Result<String, Error> {
        let now = OffsetDateTime::now_utc();
        let revoke = |serial: &Vec<u8>| RevokedCertParams {
            serial_number: SerialNumber::from_slice(serial),
            revocation_time: now,
            reason_code: Some(RevocationReason::KeyCompromise),
            invalidity_date: None,
        };
        let list = CertificateRevocationListParams {
            this_update: now,
            next_update: now + Duration::days(AUTHORITY_DAYS),
            // The list only ever grows, so its length can serve as the version number.
            crl_number: SerialNumber::from(serials.len() as u64),
            issuing_distribution_point: None,
            revoked_certs: serials.iter().map(revoke).collect(),
            key_identifier_method: KeyIdMethod::Sha256,
        };
        list.signed_by(&self.issuer).and_then(|signed| signed.pem()).map_err(make)
    }
}

/// Returns the settings that all of Brigade's CAs share.
pub(super) fn describe_authority() -> CertificateParams {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    // Windows trusts an imported CA for every purpose that it does not exclude, such as signing programs.
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    Validity { from: params.not_before, until: params.not_after } = Validity::unlimited();
    params
}

pub(super) fn make(why: rcgen::Error) -> Error {
    Error::Make(why.to_string())
}

/// Writes a world-readable file.
pub fn write(path: &Path, text: &str) -> Result<(), Error> {
    write_with_mode(path, text, files::PUBLIC)
}

/// Writes a file that only its owner can read.
pub fn write_secret(path: &Path, text: &str) -> Result<(), Error> {
    write_with_mode(path, text, files::PRIVATE)
}

fn write_with_mode(path: &Path, text: &str, mode: u32) -> Result<(), Error> {
    files::replace(path, text, mode).map_err(|source| Error::Write { path: path.to_owned(), source })
}

/// Main fields of a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    /// Name of the owner.
    pub subject: String,
    /// Name of the CA that signed the certificate.
    pub issuer: String,
    /// Names and addresses for which the certificate is valid.
    pub names: Vec<String>,
    /// Expiry time, in seconds since 1970.
    pub expires_s: i64,
    /// Serial number, big-endian.
    pub serial: Vec<u8>,
}

impl Summary {
    /// Reads the first certificate in a file.
    pub fn read(path: &Path) -> Result<Self, Error> {
        let certificates = super::certificates(path)?;
        let form = |why: String| Error::Form { path: path.to_owned(), what: "certificate", why };
        Self::of(&certificates[0]).map_err(form)
    }

    /// Parses a certificate.
    pub fn of(certificate: &CertificateDer<'_>) -> Result<Self, String> {
        let (_, parsed) = X509Certificate::from_der(certificate).map_err(|why| why.to_string())?;
        let extension = parsed.subject_alternative_name().map_err(|why| why.to_string())?;
        let names = extension.iter().flat_map(|extension| &extension.value.general_names);
        Ok(Self {
            subject: parsed.subject().to_string(),
            issuer: parsed.issuer().to_string(),
            names: names.filter_map(name).collect(),
            expires_s: parsed.validity().not_after.timestamp(),
            serial: parsed.serial.to_bytes_be(),
        })
    }

    /// Returns the number of whole days until the certificate expires; negative if it has expired.
    pub fn days_left(&self) -> i64 {
        (self.expires_s - OffsetDateTime::now_utc().unix_timestamp()).div_euclid(86_400)
    }
}

fn name(name: &GeneralName<'_>) -> Option<String> {
    match name {
        GeneralName::DNSName(name) => Some((*name).to_owned()),
        GeneralName::IPAddress(bytes) => match <[u8; 4]>::try_from(*bytes) {
            Ok(v4) => Some(std::net::Ipv4Addr::from(v4).to_string()),
            Err(_) => <[u8; 16]>::try_from(*bytes).ok().map(|v6| std::net::Ipv6Addr::from(v6).to_string()),
        },
        // Our certificates contain no other kinds of names.
        _ => None,
    }
}
