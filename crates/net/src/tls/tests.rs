use std::os::unix::fs::PermissionsExt;

use super::authority::{Authority, CERTIFICATE_DAYS, Summary};
use super::*;

struct Site {
    dir: tempfile::TempDir,
    authority: Authority,
}

impl Site {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let authority = Authority::open(&dir.path().join("ca.pem"), &dir.path().join("ca.key"), "test", &[]).unwrap();
        Self { dir, authority }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn issue(&self, name: &str) {
        let names = ["localhost".to_owned(), "127.0.0.1".to_owned(), "fd00::1".to_owned()];
        self.authority.issue("someone", &names, &self.path(&format!("{name}.pem")), &self.path("key")).unwrap();
    }
}

#[test]
fn summary_shows_owner_issuer_names_and_expiry() {
    let site = Site::new();
    site.issue("cert");
    let summary = Summary::read(&site.path("cert.pem")).unwrap();
    assert_eq!((summary.subject.as_str(), summary.issuer.as_str()), ("CN=someone", "CN=test"));
    assert_eq!(summary.names, ["localhost", "127.0.0.1", "fd00::1"]);
    // `days_left` rounds down to whole days, so even a new certificate may show one day less than its validity period.
    assert!((CERTIFICATE_DAYS - 1..=CERTIFICATE_DAYS).contains(&summary.days_left()));
}

#[test]
fn private_keys_are_readable_only_by_owner() {
    let site = Site::new();
    site.issue("cert");
    let mode = |name: &str| std::fs::metadata(site.path(name)).unwrap().permissions().mode() & 0o777;
    assert_eq!((mode("ca.key"), mode("key"), mode("cert.pem")), (0o600, 0o600, 0o644));
}

#[test]
fn opening_authority_reuses_existing_ca() {
    let site = Site::new();
    let again = Authority::open(&site.path("ca.pem"), &site.path("ca.key"), "another name", &[]).unwrap();
    assert_eq!(again.certificate(), site.authority.certificate());
    again.issue("x", &["localhost".to_owned()], &site.path("x.pem"), &site.path("x.key")).unwrap();
    assert_eq!(Summary::read(&site.path("x.pem")).unwrap().issuer, "CN=test");
}

#[test]
fn refresh_loads_renewed_certificate_only_with_matching_key() {
    let site = Site::new();
    site.issue("cert");
    let identity = Identity::load(&site.path("cert.pem"), &site.path("key")).unwrap();
    assert!(!identity.refresh().unwrap());
    let old_key = std::fs::read(site.path("key")).unwrap();
    site.issue("cert");
    let new_key = std::fs::read(site.path("key")).unwrap();
    std::fs::write(site.path("key"), old_key).unwrap();
    let expires = identity.expires_s();
    assert!(matches!(identity.refresh(), Err(Error::Pair { .. })));
    assert_eq!(identity.expires_s(), expires);
    std::fs::write(site.path("key"), new_key).unwrap();
    assert!(identity.refresh().unwrap());
}

#[test]
fn load_reports_which_file_is_missing_or_malformed() {
    let site = Site::new();
    let missing = Node::load(site.dir.path(), None).unwrap_err().to_string();
    assert!(missing.contains("node.pem") && missing.contains("brigade certs issue"), "{missing}");
    std::fs::write(site.path("node.pem"), "no certificate").unwrap();
    let form = Identity::load(&site.path("node.pem"), &site.path("ca.key")).unwrap_err().to_string();
    assert!(form.contains("node.pem is not a certificate"), "{form}");
    let foreign = Identity::load(&site.path("ca.pem"), &site.path("node.pem")).unwrap_err().to_string();
    assert!(foreign.contains("node.pem is not a private key"), "{foreign}");
    assert!(!format!("{:?}", Dialer::trusting(&site.path("node.pem")).unwrap_err()).is_empty());
}

#[test]
fn dialer_url_adds_scheme_only_if_missing() {
    assert_eq!(Dialer::plain().url("10.0.0.1:7400"), "http://10.0.0.1:7400");
    assert_eq!(Dialer::public().url("10.0.0.1:7400/"), "https://10.0.0.1:7400");
    assert_eq!(Dialer::public().url("http://10.0.0.1:7400"), "http://10.0.0.1:7400");
}
