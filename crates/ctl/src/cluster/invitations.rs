//! `brigade ctl invite` and `brigade ctl invitations`. A code is printed only once, when its invitation is added.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use brigade_api::Items;
use brigade_api::kitchen::enrolment::{InvitationKind, InvitationView, InvitedView, NewInvitationBody};

use super::is_temporary;
use crate::access::tokens::{Role, parse_life_ms};
use crate::orders::escape;
use crate::output::table::table;
use crate::output::time::time;
use crate::{Failure, Out, Session, text};

const ELECTION_PATIENCE: Duration = Duration::from_secs(20);
const RETRY_PAUSE: Duration = Duration::from_millis(250);

#[derive(Clone, Debug, Subcommand)]
pub enum Invite {
    /// Print the command that adds a machine, or replaces a dead one.
    Node(Limits),
    /// Print the code that pairs a robot, an oven, a camera or a cell.
    Device(Limits),
    /// Write the file with which your own firmware pairs itself.
    Firmware {
        /// File for the code, the nodes' addresses and the CA.
        #[arg(long, value_name = "FILE", default_value = "kitchen.json")]
        out: PathBuf,
        #[command(flatten)]
        limits: Limits,
    },
    /// Print a link that signs in a person or a screen until it is revoked.
    Person {
        /// Name for the audit log, such as "Anna Rossi" or "Wall screen".
        name: String,
        /// Role to grant.
        #[arg(long, value_enum, default_value = "operator")]
        role: Role,
        /// Let an admin invite others.
        #[arg(long)]
        root: bool,
        #[command(flatten)]
        limits: Limits,
    },
}

#[derive(Clone, Debug, Args)]
pub struct Limits {
    /// Number of times that the code may be used.
    #[arg(long, value_name = "COUNT", default_value_t = 1)]
    uses: u32,
    /// Lifetime of the code, such as 7d, 12h or 30m.
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = parse_life_ms)]
    expires_in: u64,
}

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Invitations {
    /// List the invitations; codes are never shown.
    #[default]
    List,
    /// Revoke an invitation; those who have used it keep their access.
    Revoke {
        /// Invitation ID, as shown by `list`.
        id: String,
    },
}

/// `amend_code` may add what only this machine knows to the code.
pub async fn invite(
    session: &Session,
    invite: Invite,
    amend_code: fn(&str) -> Option<String>,
    out: Out<'_>,
) -> Result<(), Failure> {
    let body = match invite {
        Invite::Node(limits) => limits.describe(InvitationKind::Node),
        Invite::Device(limits) => limits.describe(InvitationKind::Device),
        Invite::Firmware { out: path, limits } => {
            let answer = add_invitation(session, &limits.describe(InvitationKind::Device)).await?;
            return super::firmware_file::write(session, &answer, &path, out).await;
        }
        Invite::Person { name, role, root, limits } => {
            let (name, role) = (Some(name), Some(role.word().to_owned()));
            NewInvitationBody { name, role, root, ..limits.describe(InvitationKind::Person) }
        }
    };
    let mut answer = add_invitation(session, &body).await?;
    if let Some(code) = answer["code"].as_str().and_then(amend_code) {
        answer["code"] = code.into();
    }
    session.print(out, &answer, |InvitedView { code, invitation, .. }| {
        let (place, line) = match body.kind {
            InvitationKind::Node => ("Run this on the new machine", format!("brigade join {}", text(code))),
            InvitationKind::Device => (
                "Run this on the device's computer, with its own kind and program",
                format!("brigade robot --join {} --kind before-oven --exec ./move.sh", text(code)),
            ),
            InvitationKind::Person => ("Open this link in the browser that is to stay signed in", text(code)),
        };
        let InvitationView { id, uses, ends_at, .. } = invitation;
        let uses = if *uses == 1 { "once".to_owned() } else { format!("{uses} times") };
        format!(
            "{place}:\n\n    {line}\n\nIt works {uses}, until {}. To revoke it: brigade ctl invitations revoke {id}\n",
            time(ends_at)
        )
    })
}

/// Waits for an election, because a code is often needed just after a box has died. Each attempt has a new ID: if an earlier one has added
/// an invitation, nobody knows its code.
async fn add_invitation(session: &Session, body: &NewInvitationBody) -> Result<Value, Failure> {
    let limit = Instant::now() + ELECTION_PATIENCE;
    loop {
        let id = format!("ctl-{:08x}", rand::random::<u32>());
        match session.client.send_with_key(Method::POST, "/v1/invitations", json!(body), &id).await {
            Err(failure) if is_temporary(&failure) && Instant::now() < limit => sleep(RETRY_PAUSE).await,
            answer => return answer,
        }
    }
}

impl Limits {
    fn describe(self, kind: InvitationKind) -> NewInvitationBody {
        let (uses, life_ms) = (Some(self.uses), Some(self.expires_in));
        NewInvitationBody { kind, uses, life_ms, name: None, role: None, root: false, base: None }
    }
}

pub async fn run(session: &Session, invitations: Invitations, out: Out<'_>) -> Result<(), Failure> {
    match invitations {
        Invitations::List => session.print(out, &session.client.get("/v1/invitations").await?, list),
        Invitations::Revoke { id } => {
            let answer =
                session.client.send(Method::DELETE, &format!("/v1/invitations/{}", escape(&id)), json!({})).await?;
            session.print(out, &answer, |view: &InvitationView| format!("Revoked invitation {}\n", text(&view.id)))
        }
    }
}

fn list(invitations: &Items<InvitationView>) -> String {
    let row = |view: &InvitationView| {
        let state = match view {
            InvitationView { open: true, .. } => "open",
            InvitationView { revoked: true, .. } => "revoked",
            InvitationView { used, uses, .. } if used >= uses => "used",
            InvitationView { .. } => "expired",
        };
        let used = format!("{}/{}", view.used, view.uses);
        [
            text(&view.id),
            text(&view.kind),
            text(&view.name),
            text(state),
            used,
            time(&view.ends_at),
            text(&view.added_by),
        ]
    };
    table(["INVITATION", "KIND", "NAME", "STATE", "USED", "EXPIRES", "ADDED BY"], invitations.items.iter().map(row))
}
