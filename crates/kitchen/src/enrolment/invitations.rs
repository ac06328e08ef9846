//! Invitations. Each admits a limited number of machines or people, expires, and can be revoked.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{EnrolmentRefusal, Newcomer, members, pairing};
use crate::message::Denial;
use crate::people::access::{NAME_LENGTH_MAX, is_display_name};
use crate::state::table::{Table, owns_rows};
use crate::{Kitchen, Millis, NewToken, Reply, Role, TokenHash, TokenId};

/// Maximum number of stored invitations. Those that have ended are kept until the room is needed, so that their users get a clear error.
pub const INVITATIONS_MAX: usize = 200;
/// Maximum number of machines or people that one invitation admits.
pub(crate) const USES_MAX: u32 = 100;
/// Maximum lifetime of an invitation, in milliseconds: 30 days.
const LIFE_MS_MAX: Millis = 30 * 86_400_000;

/// The access that an invitation grants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Purpose {
    Node,
    Devices,
    /// An API token that does not expire, for a person or a screen.
    Person {
        name: String,
        role: Role,
        is_root: bool,
    },
}

impl fmt::Display for Purpose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node => f.write_str("a node"),
            Self::Devices => f.write_str("a device"),
            Self::Person { name, role, .. } => write!(f, "the sign-in of {name} ({role})"),
        }
    }
}

/// An invitation to be added.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewInvitation {
    /// Caller-supplied ID, which also serves as the idempotency key.
    pub id: TokenId,
    /// Hash of the secret in the code.
    pub hash: TokenHash,
    pub purpose: Purpose,
    pub uses_max: u32,
    /// Lifetime in milliseconds of wall-clock time.
    pub life_ms: Millis,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    pub new: NewInvitation,
    pub added_wall: u64,
    pub added_by: String,
    /// One claim for each use.
    pub claims: Vec<TokenHash>,
    pub is_revoked: bool,
}

impl Invitation {
    pub fn ends_wall(&self) -> u64 {
        self.added_wall.saturating_add(self.new.life_ms)
    }

    /// Returns true if the invitation is for this token's owner, or was made by them.
    fn involves(&self, owner: &str) -> bool {
        matches!(&self.new.purpose, Purpose::Person { name, .. } if name == owner)
            || self.added_by.split(':').next() == Some(owner)
    }

    /// Fails if the invitation admits nobody else.
    pub fn check_open(&self, wall: u64) -> Result<(), EnrolmentRefusal> {
        match () {
            () if self.is_revoked => Err(EnrolmentRefusal::Revoked),
            () if self.claims.len() >= self.new.uses_max as usize => Err(EnrolmentRefusal::UsedUp),
            () if wall >= self.ends_wall() => Err(EnrolmentRefusal::Expired),
            () => Ok(()),
        }
    }
}

impl NewInvitation {
    fn check(&self) -> Result<(), EnrolmentRefusal> {
        if !(1..=USES_MAX).contains(&self.uses_max) || !(1_000..=LIFE_MS_MAX).contains(&self.life_ms) {
            return Err(EnrolmentRefusal::Limits { uses_max: USES_MAX, life_ms_max: LIFE_MS_MAX });
        }
        match &self.purpose {
            Purpose::Person { name, .. } if !is_display_name(name) => {
                Err(EnrolmentRefusal::Name { max: NAME_LENGTH_MAX })
            }
            Purpose::Person { role, is_root: true, .. } if *role != Role::Admin => Err(EnrolmentRefusal::RootRole),
            Purpose::Node | Purpose::Devices | Purpose::Person { .. } => Ok(()),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Invitations {
    rows: Table<TokenId, Invitation>,
}

owns_rows!(Invitations, TokenId, Invitation);

impl Invitations {
    pub(super) fn add(&mut self, new: &NewInvitation, actor: &str, wall: u64) -> Result<Reply, Denial> {
        new.check()?;
        match self.rows.get(&new.id) {
            // A retry carries a newly generated secret.
            Some(known) if *new == (NewInvitation { hash: new.hash.clone(), ..known.new.clone() }) => {
                return Ok(Reply::Unchanged);
            }
            Some(_) => return Err(EnrolmentRefusal::KeyReused { invitation: new.id.clone() }.into()),
            None => self.make_room(wall)?,
        }
        let (added_by, claims) = (actor.to_owned(), Vec::new());
        let invitation = Invitation { new: new.clone(), added_wall: wall, added_by, claims, is_revoked: false };
        self.rows.insert(new.id.clone(), invitation);
        Ok(Reply::Done)
    }

    fn make_room(&mut self, wall: u64) -> Result<(), EnrolmentRefusal> {
        if self.rows.len() >= INVITATIONS_MAX {
            let ended = self.rows.values().filter(|invitation| invitation.check_open(wall).is_err());
            let oldest = ended.min_by_key(|invitation| invitation.added_wall).map(|oldest| oldest.new.id.clone());
            self.rows.remove(&oldest.ok_or(EnrolmentRefusal::TooManyInvitations { max: INVITATIONS_MAX })?);
        }
        Ok(())
    }

    pub(super) fn revoke(&mut self, id: &TokenId) -> Result<Reply, Denial> {
        let known = self.find(id)?.clone();
        if known.is_revoked {
            return Ok(Reply::Unchanged);
        }
        self.rows.insert(id.clone(), Invitation { is_revoked: true, ..known });
        Ok(Reply::Done)
    }

    fn find(&self, id: &TokenId) -> Result<&Invitation, EnrolmentRefusal> {
        self.rows.get(id).ok_or_else(|| EnrolmentRefusal::UnknownInvitation { invitation: id.clone() })
    }
}

/// Revokes a token, its owner's unused sign-in links, and the unused invitations that they have made.
pub(crate) fn end_access(
    kitchen: &mut Kitchen,
    token: &TokenId,
    even_last: bool,
    actor: &str,
) -> Result<Reply, Denial> {
    let owner = kitchen.tokens.get(token).map(|token| token.new.name.clone());
    let event = kitchen.tokens.revoke(token, even_last, actor)?;
    if let Some(owner) = owner.filter(|_| kitchen.rules().ends_links_with_access()) {
        let invitations = &mut kitchen.enrolment.invitations;
        // The expiry is ignored, because a wrong clock could undo it.
        let is_unused = |it: &Invitation| it.claims.len() < it.new.uses_max as usize;
        let own = invitations.values().filter(|it| is_unused(it) && it.involves(&owner));
        for id in Vec::from_iter(own.map(|it| it.new.id.clone())) {
            invitations.revoke(&id)?;
        }
    }
    Ok(kitchen.report_change(Some(event)))
}

/// Admits a newcomer. A retry succeeds even after the invitation has expired, unless the access that it granted has ended since.
pub(super) fn redeem(
    kitchen: &mut Kitchen,
    id: &TokenId,
    claim: &TokenHash,
    newcomer: &Newcomer,
    wall: u64,
) -> Result<Reply, Denial> {
    let mut invitation = kitchen.enrolment.invitations.find(id)?.clone();
    if invitation.claims.contains(claim) && !invitation.is_revoked {
        let is_admitted = is_admitted(kitchen, claim, newcomer);
        return if is_admitted { Ok(Reply::Unchanged) } else { Err(EnrolmentRefusal::UsedUp.into()) };
    }
    invitation.check_open(wall)?;
    match (&invitation.new.purpose, newcomer) {
        (Purpose::Node, Newcomer::Node(new)) => members::admit(kitchen, claim, new, wall)?,
        (Purpose::Devices, Newcomer::Devices { machine, passwords }) => {
            pairing::pair(kitchen, machine, passwords, &invitation.added_by)?;
        }
        (Purpose::Person { name, role, is_root }, Newcomer::Person { token }) => {
            let id = format!("login-{}", &token.as_str()[..12]).parse().expect("the text is a valid ID");
            let new = NewToken { id, name: name.clone(), role: *role, hash: token.clone(), life_ms: None };
            let event = kitchen.tokens.grant(new, *is_root, &invitation.added_by, wall)?;
            kitchen.report_change(Some(event));
        }
        (purpose, _) => return Err(EnrolmentRefusal::WrongPurpose { purpose: purpose.to_string() }.into()),
    }
    invitation.claims.push(claim.clone());
    kitchen.enrolment.invitations.rows.insert(id.clone(), invitation);
    Ok(Reply::Done)
}

fn is_admitted(kitchen: &Kitchen, claim: &TokenHash, newcomer: &Newcomer) -> bool {
    match newcomer {
        Newcomer::Node(_) => kitchen.enrolment.members().any(|member| member.claim == *claim),
        Newcomer::Devices { machine, passwords } => passwords
            .keys()
            .all(|device| kitchen.enrolment.pairings.get(device).is_some_and(|known| known.machine == *machine)),
        Newcomer::Person { token } => kitchen.tokens().any(|known| known.new.hash == *token),
    }
}
