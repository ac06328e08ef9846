//! Finds the backend that is installed on this machine, so that `brigade ctl` needs no options there.

use std::path::PathBuf;

use brigade_net::tls::CA;

use crate::home::{Home, Server};

pub struct LocalBackend {
    pub urls: Vec<String>,
    /// None if the backend has a certificate from another CA.
    pub ca: Option<PathBuf>,
    pub token: Option<String>,
}

impl LocalBackend {
    /// Returns None if there is none, or this user can't read its configuration.
    pub fn find() -> Option<Self> {
        let options = super::file::read(Some(&Home::find(Server::Backend, None)?.config)).ok()?;
        let options = super::identity::follow_machine(options);
        let is_own = !super::identity::has_foreign_certificate(&options);
        let ca = options.tls_authority.as_ref().filter(|_| is_own).map(|dir| dir.join(CA));
        (!options.urls.is_empty()).then_some(Self { urls: options.urls, ca, token: options.operator_token })
    }
}
