//! Tests that dates lock no machine out, and that they are chosen and renewed as browsers need them.

use std::sync::Arc;

use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::UnixTime;
use rustls::server::danger::ClientCertVerifier;
use time::{Duration, OffsetDateTime};

use super::authority::Authority;
use super::client_verifier::ClientVerifier;
use super::renewal::{Existing, Needs};
use super::trust::ServerVerifier;
use super::validity::Validity;
use super::*;

struct Site {
    dir: tempfile::TempDir,
    authority: Authority,
}

impl Site {
    fn new(name: &str) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let authority = Authority::create(&dir.path().join(CA), &dir.path().join(CA_KEY), name, &[]);
        Self { dir, authority: authority.unwrap() }
    }

    /// Returns a certificate whose period begins and ends this many days from now.
    fn issue(&self, host: &str, days: [i64; 2]) -> String {
        let new =
            Existing::parse(&self.authority.issue_pem("node", &[host.to_owned()], 1).unwrap().certificate).unwrap();
        let [from, until] = days.map(|days| OffsetDateTime::now_utc() + Duration::days(days));
        self.authority.sign_again(&new, &new.summary.names, Validity { from, until }).unwrap()
    }

    fn accepts(&self, pem: &str, host: &str) -> [bool; 2] {
        let (path, der) =
            (self.dir.path().join(CA), parse_certificates(pem.as_bytes(), Path::new("")).unwrap().remove(0));
        let server = ServerVerifier::following(&path).unwrap();
        let as_server = server.verify_server_cert(&der, &[], &host.try_into().unwrap(), &[], UnixTime::now());
        let as_client = ClientVerifier::load(&path).unwrap().verify_client_cert(&der, &[], UnixTime::now());
        [as_server.is_ok(), as_client.is_ok()]
    }
}

const OWN: &str = "Brigade kitchen k1";

#[test]
fn dates_are_ignored_only_for_trusted_ca_of_brigade() {
    let (own, stranger, foreign) = (Site::new(OWN), Site::new(OWN), Site::new("Example CA"));
    for days in [[-900, -80], [1_000, 1_800]] {
        assert_eq!(own.accepts(&own.issue("10.0.0.1", days), "10.0.0.1"), [true, true]);
        assert_eq!(own.accepts(&own.issue("10.0.0.1", days), "10.0.0.2"), [false, true], "the name is still checked");
        assert_eq!(own.accepts(&stranger.issue("10.0.0.1", days), "10.0.0.1"), [false, false]);
        assert_eq!(foreign.accepts(&foreign.issue("10.0.0.1", days), "10.0.0.1"), [false, false]);
    }
    assert_eq!(foreign.accepts(&foreign.issue("10.0.0.1", [-1, 1]), "10.0.0.1"), [true, true]);
}

#[test]
fn constraints_bind_other_clients_but_not_brigade() {
    let site = Site::new(OWN);
    let usual = rustls::client::WebPkiServerVerifier::builder_with_provider(
        roots(&site.dir.path().join(CA)).unwrap(),
        provider(),
    );
    let usual: Arc<dyn ServerCertVerifier> = usual.build().unwrap();
    for (host, is_local) in [("192.168.7.7", true), ("k1.local", true), ("bank.example", false), ("203.0.113.1", false)]
    {
        let pem = site.issue(host, [-1, 1]);
        let der = parse_certificates(pem.as_bytes(), Path::new("")).unwrap().remove(0);
        assert_eq!(
            usual.verify_server_cert(&der, &[], &host.try_into().unwrap(), &[], UnixTime::now()).is_ok(),
            is_local
        );
        assert_eq!(site.accepts(&pem, host), [true, true]);
    }
}

#[test]
fn periods_stay_within_limit_of_apple() {
    let site = Site::new(OWN);
    let new = site.authority.issue_pem("node", &[], authority::CERTIFICATE_DAYS).unwrap().certificate;
    for pem in [site.authority.renew(&new).unwrap(), new] {
        let Validity { from, until } = Existing::parse(&pem).unwrap().validity;
        assert_eq!(until - from, Duration::days(820));
    }
}

#[tokio::test]
async fn update_renews_only_own_certificates_and_only_with_trusted_clock() {
    let update = async |site: &Site, days, is_clock_confirmed| {
        let (path, needs) = (site.dir.path().join(NODE), Needs::new(Vec::new(), is_clock_confirmed));
        authority::write(&path, &site.issue("10.0.0.1", days)).unwrap();
        needs.update(&path, async |old| needs.reissue(&site.authority, &old)).await.unwrap();
        let validity = Existing::read(&path).unwrap().validity;
        validity.has_begun() && validity.count_days_left() > 300
    };
    for days in [[-900, -80], [-10, 80], [1_000, 1_800]] {
        assert!(update(&Site::new(OWN), days, true).await, "{days:?}");
        assert!(!update(&Site::new(OWN), days, false).await && !update(&Site::new("Example CA"), days, true).await);
    }
}

#[test]
fn new_address_replaces_old_one_and_keeps_dates_while_clock_is_suspect() {
    let site = Site::new(OWN);
    let old = site.issue("10.0.0.1", [1_000, 1_800]);
    let new = Needs::new(vec!["10.9.9.1".to_owned()], false).reissue(&site.authority, &old).unwrap();
    let [old, new] = [old, new].map(|pem| Existing::parse(&pem).unwrap());
    assert_eq!((new.summary.names, new.validity), (vec!["10.9.9.1".to_owned()], old.validity));
}
