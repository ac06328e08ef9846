//! Errors from `brigade ctl`. Every message ends with a suggested next step.

use std::io;
use std::path::PathBuf;

use serde_json::Value;

use brigade_kitchen::text::escape_controls;
use brigade_net::tls;

#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// A replica refused the request.
    #[error("{0}")]
    Refused(Box<Refused>),
    /// No response was received, so the request may or may not have been applied.
    #[error(
        "{url} did not respond ({why}): the request may have been carried out. Before retrying, check whether it took effect"
    )]
    Unknown {
        /// URL of the replica.
        url: String,
        /// Connection error.
        why: String,
    },
    /// The command needs a reason for the audit log.
    #[error("this command requires a reason for the audit log: add --reason TEXT")]
    NoReason,
    /// The user did not confirm the command.
    #[error("nothing was changed. To confirm, answer y or add --yes")]
    Declined,
    /// The command needs a confirmation, and has no terminal on which to ask.
    #[error("nothing was changed. This would {effect}: add --yes to confirm that")]
    Unconfirmed { effect: String },
    /// `explain` found nothing with this ID.
    #[error("no order, pizza or device has the ID {id:?}\nHint: brigade ctl orders, or brigade ctl devices")]
    UnknownId { id: String },
    /// No replica responded.
    #[error(
        "no replica responded:\n{tried}\nCheck that a replica is running there, or set other addresses with --api URL or BRIGADE_API=URL,URL\nThe kitchen may still be cooking. Look at the robots: if they stand still, stop them, then empty the ovens by hand."
    )]
    Unreachable {
        /// One line for each URL that was tried.
        tried: String,
    },
    /// Like `Unreachable`, for a command that is known to go to the main backend.
    #[error(
        "the main backend did not respond:\n{tried}\nThe kitchens keep cooking without it, but get no online orders."
    )]
    BackendUnreachable { tried: String },
    /// The server at this URL is not a Brigade replica.
    #[error("{url} is not a replica's API (it returned {status}): check the URL")]
    Foreign { url: String, status: u16 },
    /// The request succeeded, but its response does not have the expected fields.
    #[error("the request succeeded, but its response can't be read ({why}). Check --api, or add --json")]
    Unreadable { why: String },
    /// The CA certificate can't be used.
    #[error("{0}. Set the CA certificate with --ca FILE or BRIGADE_CA")]
    Authority(#[from] tls::Error),
    /// The token can't be read.
    #[error("the token in {} can't be used: {why}. Check the file, run this command with sudo, or set BRIGADE_TOKEN", .path.display())]
    TokenFile { path: PathBuf, why: String },
    /// An exported food-safety file failed verification.
    #[error("{file}: {why}. Export the records again, and compare the files", file = file.display())]
    Chain {
        file: PathBuf,
        /// Description of the error, with its line number.
        why: String,
    },
    /// A backup can't be created, verified or restored.
    #[error("{0}")]
    Copy(#[from] brigade_kitchen::state::backup::Error),
    /// A node's configuration or directory can't be used.
    #[error("{0}")]
    Node(String),
    /// `top` needs a terminal.
    #[error(
        "top needs a terminal as standard input and output. Hint: to print a single screen, use --once; to print its data, use --once --json"
    )]
    NoTerminal,
    /// The device can't be enrolled.
    #[error("{0}")]
    Enrol(String),
    /// A spreadsheet has errors.
    #[error("{file} was not imported, and the menu is unchanged:\n{errors}", file = file.display())]
    Spreadsheet {
        file: PathBuf,
        /// One line for each error.
        errors: String,
    },
    /// A file operation failed.
    #[error("{path}: {why}\nHint: {}", hint_for_file(.why), path = path.display())]
    File { path: PathBuf, why: io::Error },
    /// The output can't be written.
    #[error("the output can't be written: {0}. Check that the disk is not full")]
    Output(#[from] io::Error),
    /// The command can't work through the main backend.
    #[error("head office can't do this with --kitchen: ask the kitchen's staff. See docs/operate/head-office.md")]
    NotRelayed,
    /// The menu has no dish with this ID.
    #[error("no dish has the ID {id:?}\nHint: brigade ctl menu confirm lists the unconfirmed dishes")]
    UnknownDish { id: String },
}

/// Problem document for a refused request.
#[derive(Clone, Debug)]
pub struct Refused {
    /// Last segment of the problem document's `type`.
    pub word: String,
    /// The whole document.
    pub problem: Value,
}

impl std::fmt::Display for Refused {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let text = |name: &str| escape_controls(self.problem[name].as_str().unwrap_or_default());
        write!(f, "{}: {}", text("title"), text("detail"))?;
        if self.problem["file"].is_string() {
            return write!(f, "\nHint: correct {}", text("file"));
        }
        write!(f, "\nHint: {}", hint(&self.word).unwrap_or_else(|| hint_for_status(&self.problem["status"])))
    }
}

impl Failure {
    /// Creates a refusal from a problem document.
    pub(super) fn refused(problem: Value) -> Self {
        let word = problem["type"].as_str().and_then(|t| t.rsplit(':').next()).unwrap_or_default().to_owned();
        Self::Refused(Box::new(Refused { word, problem }))
    }

    /// Returns true if the server lacks the route, as the main backend lacks those of a kitchen.
    pub(crate) fn lacks_route(&self) -> bool {
        matches!(self, Self::Refused(refused) if refused.word == "unknown-route")
    }

    /// Returns the cause in one line, without the hint.
    pub(crate) fn summarize(&self) -> String {
        self.to_string().lines().next().unwrap_or_default().to_owned()
    }

    /// Returns true if a replica reported that it has no leader or no majority.
    pub fn reports_no_leader(&self) -> bool {
        matches!(self, Self::Refused(refused) if matches!(refused.word.as_str(), "no-quorum" | "no-leader"))
    }

    /// Returns the exit code: 2 if a required reason or `--yes` is missing (as for other usage errors), 3 if no replica could be reached, and
    /// 1 otherwise.
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::NoReason | Self::Unconfirmed { .. } => 2,
            Self::Unreachable { .. } | Self::BackendUnreachable { .. } => 3,
            Self::Refused(_)
            | Self::Unknown { .. }
            | Self::Declined
            | Self::UnknownId { .. }
            | Self::UnknownDish { .. }
            | Self::Foreign { .. }
            | Self::Unreadable { .. }
            | Self::Authority(_)
            | Self::TokenFile { .. }
            | Self::Chain { .. }
            | Self::Copy(_)
            | Self::Node(_)
            | Self::NoTerminal
            | Self::NotRelayed
            | Self::Enrol(_)
            | Self::Spreadsheet { .. }
            | Self::File { .. }
            | Self::Output(_) => 1,
        }
    }
}

fn hint(word: &str) -> Option<&'static str> {
    match word {
        "unknown-order" => Some("brigade ctl orders list --status all"),
        "unknown-pizza" | "nothing-to-remake" | "point-of-no-return" | "not-ready" | "order-state" => {
            Some("brigade ctl orders show ID lists the order's pizzas and their states")
        }
        "order-ended" | "idempotency-key-reused" => Some("use another --id, or omit it"),
        "sold-out" | "not-on-menu" | "unknown-option" => Some("brigade ctl menu"),
        "device-state" | "kind-changed" => Some("brigade ctl devices show ID"),
        "kitchen-out-of-order" => Some("brigade ctl devices shows which devices are down"),
        "kitchen-closed" => Some("brigade ctl hours shows the opening hours; order for later with --ready-at"),
        "kitchen-draining" => Some("to accept orders again, run brigade ctl undrain"),
        "capacity-exceeded" => Some("brigade ctl quote RECIPE shows when an order would be ready"),
        "unknown-invitation" | "code-refused" => Some("brigade ctl invitations"),
        "no-certificate" | "configured-by-hand" => Some("see docs/start/manual.md"),
        "device-taken" => Some("brigade ctl devices list"),
        "backend-refused" => Some("`brigade backend invite` on the backend's machine prints a new code"),
        "upgrade-waits" => Some("brigade ctl upgrade shows each node"),
        "unknown-import" => Some("brigade ctl imports list"),
        "unknown-webhook" => Some("brigade ctl webhooks list"),
        "unknown-delivery" => Some("brigade ctl webhooks deliveries ID"),
        "events-gone" => Some("omit --after to start with the oldest stored event"),
        "kitchen-unreachable" => Some("brigade ctl status, without --kitchen, shows the last contact"),
        "outcome-unknown" | "time-limit" => Some("before you try again, check brigade ctl audit for the request"),
        "unknown-route" | "method-not-allowed" => Some(
            "check whether --api should name a kitchen or the backend, and that this server is not older than ctl. At the backend, --kitchen ID before the command reaches a kitchen",
        ),
        "foreign-origin" => Some("use an IP address in --api"),
        "too-many-requests" | "too-many-streams" => Some("wait a few seconds, and try again"),
        "storage" | "storage-low" => Some("check the disk of each replica; see docs/operate/runbook.md"),
        "rules-too-old" | "members-unchanged" | "no-such-voter" => Some("brigade ctl cluster lists the replicas"),
        "unknown-recipe" | "no-such-recipe" => Some("brigade ctl recipes list"),
        "unknown-device" => Some("brigade ctl devices list"),
        "unknown-incident" => Some("brigade ctl incidents list"),
        "unauthenticated" => Some(
            "set a token with BRIGADE_TOKEN=… or --token-file FILE. A new kitchen's first token is in the file admin-token in one node's data directory; that node's log contains the path",
        ),
        "forbidden" => Some(
            "an admin can list all tokens and their roles with brigade ctl tokens list; docs/operate/access.md explains the roles",
        ),
        "held-by-other" => Some("make sure that nobody is at the machine, then add --override 'OWNER' --reason TEXT"),
        "unknown-token" => Some("brigade ctl tokens list"),
        "last-admin" => {
            Some("set access.admin_token_file on every node first, so that the kitchen still has a root token")
        }
        "no-quorum" | "no-leader" | "quorum-at-risk" | "nobody-else" => {
            Some("brigade ctl cluster status shows which replicas are up")
        }
        _ => None,
    }
}

fn hint_for_status(status: &Value) -> &'static str {
    match status.as_u64() {
        Some(500..) => "try again; if this persists, check the replicas with brigade ctl cluster",
        Some(_) | None => "add --help to the command to see the values that it accepts",
    }
}

fn hint_for_file(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::AlreadyExists => "choose another name, or move the existing file",
        io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => "correct the file's content",
        _ => "check the path, its permissions and the free disk space",
    }
}

/// Returns a troubleshooting hint for connection errors with cryptic messages.
pub fn hint_for_connection(cause: &str) -> Option<&'static str> {
    use brigade_types::error_text::{TlsMistake, find_tls_mistake};

    match find_tls_mistake(cause)? {
        TlsMistake::ServerIsPlain => Some("this port does not use TLS: write http:// instead of https://"),
        TlsMistake::ServerNeedsTls => Some("this port may require TLS: write https:// instead of http://"),
        TlsMistake::UnknownAuthority => Some("set the kitchen's CA certificate with --ca FILE"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_problem_type_still_produces_hint() {
        let refuse = |status| Failure::refused(serde_json::json!({ "type": "new", "status": status })).to_string();
        assert!(refuse(503).contains("Hint: try again") && refuse(422).contains("Hint: add --help"));
    }
}
