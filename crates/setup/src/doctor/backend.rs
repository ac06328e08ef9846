//! Checks a machine on which `brigade backend init` has set up a backend.

use std::path::Path;

use brigade_backend::Options;
use brigade_net::tls::{CA, Dialer};

use super::network::{Probe, probe_server};
use super::{Finding, backups, check_unit, keys};
use crate::backend::file as backend_file;
use crate::backend::identity::{check_address, follow_machine, has_foreign_certificate};
use crate::home::Home;

pub(crate) async fn check_backend(home: &Home) -> Vec<Finding> {
    let options = match read_options(&home.config) {
        Ok(options) => options,
        Err(error) => {
            return vec![Finding::fault(
                "configuration",
                format!("{error:#}"),
                format!("correct {}", home.config.display()),
            )];
        }
    };
    let mut findings = vec![Finding::ok("configuration", format!("{} is valid", home.config.display()))];
    findings.extend(options.tls_authority.as_deref().map(keys::check_keys).unwrap_or_default());
    if home.is_system {
        findings.extend(check_unit(home.server.service(), options.backup.dir.as_deref().as_slice()));
    }
    findings.extend(backups::check_backend_backups(&options).await);
    findings.push(Finding::unchecked(
        "alerts",
        "they were not tried: run `brigade ctl webhooks test` with this backend's --api",
    ));
    findings.push(check_port(&options).await);
    findings
}

fn read_options(path: &Path) -> anyhow::Result<Options> {
    Ok(follow_machine(backend_file::check_as_start(backend_file::read(Some(path))?)?))
}

async fn check_port(options: &Options) -> Finding {
    if let Err(error) = check_address(options) {
        return Finding::fault("address", error.to_string(), "see docs/operate/networks.md");
    }
    let ca = options.tls_authority.as_ref().map(|dir| dir.join(CA));
    let dialer =
        options.tls_cert.as_ref().and_then(|_| Dialer::trusting_or_public(ca.as_deref()).ok()).unwrap_or_default();
    let at = options.listen;
    match probe_server(at, &dialer).await {
        Probe::Answers(response) if response.status().is_success() => {
            Finding::ok("backend", format!("it is ready at {at}"))
        }
        Probe::Answers(_) => {
            Finding::fault("backend", format!("it answers at {at}, but is not ready"), "check its log and its database")
        }
        Probe::Untrusted(why) if ca.is_none() || has_foreign_certificate(options) => {
            Finding::unchecked("backend", format!("a server listens at {at}, and was not verified: {why}"))
        }
        Probe::Untrusted(why) => Finding::fault(
            "certificates",
            format!("the server at {at} is not trusted: {why}"),
            "see docs/operate/tls.md",
        ),
        Probe::Silent => Finding::fault(
            "backend",
            "it is not running",
            "systemctl start brigade-backend, or repeat `brigade backend init`",
        ),
    }
}
