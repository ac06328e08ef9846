//! The parts of `brigade doctor` that servers and devices share: findings, and the checks of clock, service and connection.

mod unit;

use std::process::{Command, ExitCode};
use std::time::Duration;

use tokio::net::TcpStream;

use crate::tls::Dialer;
use crate::tls::validity::is_clock_plausible;
use brigade_host::println;
use brigade_types::text::escape_controls;

pub use unit::check_unit;

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Level {
    /// The thing itself was tried, and worked.
    Ok,
    /// It could not be tried.
    Unchecked,
    /// The kitchen works, but is at risk.
    Warning,
    Fault,
}

/// The result of one check.
#[non_exhaustive]
pub struct Finding {
    level: Level,
    topic: &'static str,
    pub text: String,
    /// Empty if nothing is wrong.
    pub fix: String,
}

impl Finding {
    pub fn ok(topic: &'static str, text: impl Into<String>) -> Self {
        Self { level: Level::Ok, topic, text: text.into(), fix: String::new() }
    }

    pub fn unchecked(topic: &'static str, text: impl Into<String>) -> Self {
        Self { level: Level::Unchecked, ..Self::ok(topic, text) }
    }

    pub fn warning(topic: &'static str, text: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { level: Level::Warning, topic, text: text.into(), fix: fix.into() }
    }

    pub fn fault(topic: &'static str, text: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { level: Level::Fault, ..Self::warning(topic, text, fix) }
    }

    fn print(&self) {
        let level = match self.level {
            Level::Ok => "ok",
            Level::Unchecked => "?",
            Level::Warning => "WARN",
            Level::Fault => "FAIL",
        };
        println!("{level:5} {:13} {}", self.topic, escape_controls(&self.text));
        if !self.fix.is_empty() {
            println!("{:19} Fix: {}", "", escape_controls(&self.fix));
        }
    }
}

/// Prints the findings. The exit code is 1 if any of them is a fault.
pub fn report_findings(findings: &[Finding]) -> ExitCode {
    findings.iter().for_each(Finding::print);
    if findings.iter().any(|finding| finding.level == Level::Fault) { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

pub fn check_clock() -> Finding {
    if !is_clock_plausible() {
        let text = format!("it shows {}, so records get wrong times", jiff::Timestamp::now().strftime("%F"));
        return Finding::fault("clock", text, "timedatectl set-ntp true, and replace the clock's battery");
    }
    let asked = Command::new("timedatectl").args(["show", "--property=NTPSynchronized", "--value"]).output();
    match asked.as_ref().map(|output| output.stdout.trim_ascii()) {
        Ok(b"yes") => Finding::ok("clock", "synchronized with NTP"),
        Ok(b"no") => Finding::warning("clock", "not synchronized with NTP", "timedatectl set-ntp true"),
        Ok(_) | Err(_) => Finding::unchecked("clock", "NTP was not checked, because timedatectl did not answer"),
    }
}

/// Connects and verifies the server, but does not log in: a broker would then disconnect the running client.
pub async fn shake_hands(address: &str, dialer: &Dialer) -> std::io::Result<()> {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
    let connect = async { dialer.secure_stream(TcpStream::connect(address).await?, host).await };
    tokio::time::timeout(HANDSHAKE_TIMEOUT, connect).await?.map(drop)
}

/// Returns the host and the port of a URL.
pub fn find_address(url: &str, default_port: u16) -> String {
    let parsed = reqwest::Url::parse(url).ok();
    let address = parsed
        .and_then(|url| Some(format!("{}:{}", url.host_str()?, url.port_or_known_default().unwrap_or(default_port))));
    address.unwrap_or_default()
}
