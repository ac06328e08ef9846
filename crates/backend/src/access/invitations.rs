//! Lets a kitchen connect with a code. The code's secret is stored as a token that expires, works for one kitchen, and permits nothing
//! else. It is therefore listed, revoked and audited like any other token.
//!
//! A failover can keep a kitchen from storing the token that it got. The code therefore ends only when that token is first used.

use brigade_protocol::Id;

use super::tokens::NewToken;
use super::tokens::TokenError;
use super::tokens::Tokens;
use crate::input::check_new_id;
use crate::store;
use crate::store::{AuditEntry, Holder, Mode, Registration, Role};

/// The name of an invitation's holder. No kitchen can have this ID.
const INVITED: &str = "(invited)";

/// Why a kitchen could not connect.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectError {
    #[error("this is not a code for kitchen {0}, or it has been used: run `brigade backend invite`")]
    NotInvited(Id),
    #[error("a kitchen named {0} is already registered. If it is this one, run `brigade backend invite --kitchen {0}`")]
    Registered(Id),
    #[error(transparent)]
    Token(#[from] TokenError),
}

impl From<store::Error> for ConnectError {
    fn from(error: store::Error) -> Self {
        Self::Token(error.into())
    }
}

fn name_holder(kitchen: Option<&Id>) -> Holder {
    Holder { role: Role::Kitchen, name: kitchen.map_or_else(|| INVITED.to_owned(), |id| format!("{INVITED} {id}")) }
}

/// Returns the holder of a code that has been traded for a token, which the kitchen has not used yet.
pub(super) fn name_claimant(kitchen: &str) -> Holder {
    Holder { role: Role::Kitchen, name: format!("(connecting) {kitchen}") }
}

impl Tokens {
    /// Stores an invitation's secret, and returns its token ID. Without `kitchen`, it admits any kitchen that is not registered yet.
    pub async fn invite_kitchen(&self, secret: &str, kitchen: Option<&Id>, life_ms: u64) -> Result<Id, TokenError> {
        brigade_web::access::token::check_lifetime(Some(life_ms))?;
        let new = NewToken::new(name_holder(kitchen), Some(life_ms));
        let entry = AuditEntry::of_command("add_invitation", format!("tokens/{}", new.id));
        let row = new.to_row(secret, &entry);
        self.core.store().write(move |c| Box::pin(super::tokens::add_once(c, row, entry))).await?;
        Ok(new.id)
    }

    /// Claims an invitation, registers the kitchen, and returns its new token. A known kitchen keeps its name and place.
    pub(crate) async fn connect_kitchen(
        &self,
        (invitation, holder): (&str, &Holder),
        id: &Id,
        entry: AuditEntry,
    ) -> Result<String, ConnectError> {
        let known = self.core.store().kitchen(id).await?;
        let claimant = name_claimant(id.as_str());
        match &known {
            _ if ![name_holder(None), name_holder(Some(id)), claimant.clone()].contains(holder) => {
                return Err(ConnectError::NotInvited(id.clone()));
            }
            Some(_) if *holder == name_holder(None) => return Err(ConnectError::Registered(id.clone())),
            Some(_) => {}
            None => check_new_id(id).map_err(TokenError::from)?,
        }
        let invitation = invitation.to_owned();
        let holder = holder.clone();
        let store = self.core.store();
        if !store
            .write(move |c| Box::pin(async move { store::pass_token(c, &invitation, &holder, &claimant).await }))
            .await?
        {
            return Err(ConnectError::NotInvited(id.clone()));
        }
        let (name, place) = known.map_or((id.to_string(), None), |row| (row.registration.name, row.registration.place));
        let (urls, api_token) = Default::default();
        self.kitchens
            .register(Registration { id: id.clone(), name, place, mode: Mode::Pull, urls, api_token }, entry.clone())
            .await?;
        Ok(self.renew_token(id, entry).await?)
    }
}
