//! Copies a kitchen's CA certificates without their name constraints, because Mbed TLS refuses to load that extension.
//!
//! A copy has the name and the key of its original, so it verifies the same servers. It must never be offered to browsers: only the
//! constraints keep a stolen key from posing as a website.

use rcgen::{CertificateParams, DnType, Issuer, KeyPair, PublicKeyData, SubjectPublicKeyInfo};

use super::Error;
use super::authority::{describe_authority, make};
use super::bundle::split_bundle;
use super::renewal::Existing;
use super::trust::is_own_authority;

/// Path at which a node publishes the copies.
pub const DEVICE_CA_PATH: &str = "/device-ca.pem";

/// Returns a bundle for devices. `key` is the private key of one of its CAs, or empty. All texts are PEM.
pub fn remove_constraints(bundle: &str, key: &str) -> Result<String, Error> {
    split_bundle(bundle).map(|certificate| copy_certificate(certificate, key)).collect()
}

fn copy_certificate(pem: String, key: &str) -> Result<String, Error> {
    let original = Existing::parse(&pem)?;
    let decoded = original.decode()?;
    if !is_own_authority(original.summary.subject.as_bytes()) || matches!(decoded.name_constraints(), Ok(None)) {
        return Ok(pem);
    }
    let public_key = decoded.public_key().raw;
    // During a rotation, a node has only one of the two keys. TLS libraries don't check the signature of a certificate that they trust.
    let own = KeyPair::from_pem(key).ok().filter(|pair| pair.subject_public_key_info() == public_key);
    let signer = own.map_or_else(KeyPair::generate, Ok).map_err(make)?;
    let mut params: CertificateParams = describe_authority();
    params.distinguished_name.push(DnType::CommonName, original.summary.subject.trim_start_matches("CN="));
    let subject = SubjectPublicKeyInfo::from_der(public_key).map_err(make)?;
    Ok(params.signed_by(&subject, &Issuer::from_params(&params, signer)).map_err(make)?.pem())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::authority::Authority;

    #[test]
    fn copies_have_no_constraints_and_verify_the_same_servers() {
        let dir = tempfile::tempdir().unwrap();
        let authorities = ["old", "new"].map(|name| {
            let certificate = dir.path().join(format!("{name}.pem"));
            Authority::create(&certificate, &dir.path().join(name), "Brigade kitchen k", &[]).unwrap()
        });
        let bundle: String = authorities.iter().map(Authority::certificate).collect();
        let copies = remove_constraints(&bundle, &std::fs::read_to_string(dir.path().join("old")).unwrap()).unwrap();
        let copies: Vec<Existing> = split_bundle(&copies).map(|pem| Existing::parse(&pem).unwrap()).collect();
        assert_eq!(copies.len(), 2);
        for (authority, copy) in authorities.iter().zip(&copies) {
            let copy = copy.decode().unwrap();
            let server = authority.issue_pem("node", &["10.0.0.9".to_owned()], 30).unwrap();
            let server = Existing::parse(&server.certificate).unwrap();
            let server = server.decode().unwrap();
            assert!(copy.is_ca() && copy.name_constraints().unwrap().is_none());
            assert_eq!(server.issuer().as_raw(), copy.subject().as_raw());
            server.verify_signature(Some(copy.public_key())).unwrap();
        }
        copies[0].decode().unwrap().verify_signature(None).unwrap();
    }
}
