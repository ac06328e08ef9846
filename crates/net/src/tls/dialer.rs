//! Client-side TLS: verifies servers against the trusted CAs, and presents a client certificate where required.

use std::path::Path;
use std::sync::{Arc, OnceLock};
#[cfg(feature = "server")]
use std::time::Duration;

use rustls::{ClientConfig, RootCertStore};

use super::trust::ServerVerifier;
use super::{CA, Error, parse_roots, provider};
#[cfg(feature = "server")]
use super::{Identity, Stream, peer_checks::PeerChecks};

/// Default TCP connect timeout.
#[cfg(feature = "server")]
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Settings for outgoing connections. Clones share the session cache.
#[derive(Clone, Debug)]
pub struct Dialer {
    config: Arc<ClientConfig>,
    scheme: &'static str,
    #[cfg(feature = "server")]
    checks: Option<Arc<PeerChecks>>,
}

/// The default is a plain dialer.
impl Default for Dialer {
    fn default() -> Self {
        Self::plain()
    }
}

impl Dialer {
    pub(super) fn new(config: Arc<ClientConfig>, scheme: &'static str) -> Self {
        Self {
            config,
            scheme,
            #[cfg(feature = "server")]
            checks: None,
        }
    }

    /// Creates a dialer for plain HTTP and MQTT. It trusts no CA, so TLS connections fail.
    pub fn plain() -> Self {
        static WITHOUT_ROOTS: OnceLock<Arc<ClientConfig>> = OnceLock::new();
        let config = WITHOUT_ROOTS.get_or_init(|| client(ServerVerifier::new(&RootCertStore::empty())));
        Self::new(config.clone(), "http")
    }

    /// Creates a dialer that trusts the CAs in the file `authority`. Changes to the file apply to new connections.
    /// A setting that a kitchen stores has the file's content in place of its path.
    pub fn trusting(authority: &Path) -> Result<Self, Error> {
        if let Some(pem) = authority.to_str().filter(|text| text.contains("-----BEGIN")) {
            return Self::trusting_pem(pem);
        }
        Ok(Self::new(client(ServerVerifier::following(authority)?), "https"))
    }

    /// Creates a dialer that trusts the CAs in a text in PEM format.
    pub fn trusting_pem(authority: &str) -> Result<Self, Error> {
        Ok(Self::new(client(ServerVerifier::new(&*parse_roots(authority.as_bytes(), Path::new(CA))?)), "https"))
    }

    /// Creates a dialer that trusts the CAs in the system's trust store.
    pub fn public() -> Self {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        #[cfg(feature = "server")]
        if roots.is_empty() {
            tracing::warn!("This system trusts no public CA, so HTTPS connections will fail: install ca-certificates");
        }
        Self::new(client(ServerVerifier::strict(roots)), "https")
    }

    /// Creates a dialer that trusts the CAs in `authority`, falling back to the system's trust store if it is None.
    pub fn trusting_or_public(authority: Option<&Path>) -> Result<Self, Error> {
        authority.map_or_else(|| Ok(Self::public()), Self::trusting)
    }

    /// Creates a dialer for `urls`: plain if none of them uses TLS, otherwise like `trusting_or_public`.
    pub fn for_urls<'a>(urls: impl IntoIterator<Item = &'a str>, authority: Option<&Path>) -> Result<Self, Error> {
        match urls.into_iter().any(|url| url.starts_with("https://") || url.starts_with("mqtts://")) {
            true => Self::trusting_or_public(authority),
            false => Ok(Self::plain()),
        }
    }

    /// Creates a dialer for connections between replicas. It trusts only the replicas' CA, and presents this replica's certificate.
    #[cfg(feature = "server")]
    pub fn between_peers(authority: &Path, identity: Arc<Identity>) -> Result<Self, Error> {
        let builder = ClientConfig::builder_with_provider(provider());
        let builder = builder.with_protocol_versions(&[&rustls::version::TLS13]).expect("ring supports TLS 1.3");
        let verifier = Arc::new(ServerVerifier::following(authority)?);
        let config = builder.dangerous().with_custom_certificate_verifier(verifier).with_client_cert_resolver(identity);
        Ok(Self::new(Arc::new(config), "https"))
    }

    /// Adds the checks that `secure_stream` runs after the handshake.
    #[cfg(feature = "server")]
    pub(super) fn with_checks(mut self, checks: Arc<PeerChecks>) -> Self {
        Arc::make_mut(&mut self.config).alpn_protocols = checks.list_protocols();
        Self { checks: Some(checks), ..self }
    }

    /// Performs the TLS handshake, followed by the peer checks if the connection is between replicas. A plain dialer does neither.
    #[cfg(feature = "server")]
    pub async fn secure_stream(&self, stream: tokio::net::TcpStream, host: &str) -> std::io::Result<Stream> {
        if self.scheme == "http" {
            return Ok(Stream::new(stream));
        }
        let name = rustls::pki_types::ServerName::try_from(host.to_owned()).map_err(std::io::Error::other)?;
        let stream = tokio_rustls::TlsConnector::from(self.config()).connect(name, stream).await?;
        match &self.checks {
            Some(checks) => checks.admit_peer(stream.into()).await,
            None => Ok(Stream::new(stream)),
        }
    }

    /// Returns the scheme (`http` or `https`) to use for addresses that are stored without one.
    pub fn scheme(&self) -> &'static str {
        self.scheme
    }

    /// Converts `host:port` to a URL. If the address already has a scheme, the scheme is preserved.
    pub fn url(&self, address: &str) -> String {
        let address = address.trim_end_matches('/');
        if address.contains("://") { address.to_owned() } else { format!("{}://{address}", self.scheme) }
    }

    /// Builds an HTTP/1.1 client. It uses no proxy, because a kitchen's machines connect to each other directly. For the peer port, use
    /// `PeerHttp`.
    #[cfg(feature = "server")]
    pub fn http(&self) -> reqwest::ClientBuilder {
        let builder = reqwest::Client::builder().tls_backend_preconfigured((*self.config).clone());
        builder.no_proxy().http1_only().tcp_nodelay(true).connect_timeout(CONNECT_TIMEOUT)
    }

    /// Returns the TLS configuration, for MQTT.
    pub fn config(&self) -> Arc<ClientConfig> {
        self.config.clone()
    }
}

fn client(verifier: ServerVerifier) -> Arc<ClientConfig> {
    let builder = ClientConfig::builder_with_provider(provider());
    let builder = builder.with_safe_default_protocol_versions().expect("ring supports TLS 1.2 and 1.3");
    Arc::new(builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier)).with_no_client_auth())
}
