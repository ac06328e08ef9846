//! Issues and revokes tokens. Used by the API and by the `brigade backend` commands. Only a token's hash is stored, so the token can't be
//! shown again after it is issued.

use std::sync::Arc;

use brigade_api::FieldError;
use brigade_host::clock::wall_ms;
use brigade_protocol::Id;
use brigade_web::access::token;

use super::token_cache::TokenCache;
use crate::core::Core;
use crate::feed::Feed;
use crate::input::{ReservedId, check_new_id};
use crate::kitchens::Kitchens;
use crate::store;
use crate::store::{AuditEntry, Connection, Error, Holder, OrderFilter, Role, TokenRow};

/// A request for a token.
#[derive(Clone, Debug)]
pub struct NewToken {
    pub id: Id,
    pub holder: Holder,
    /// None if the token never expires.
    pub life_ms: Option<u64>,
}

/// Why a token was not issued or revoked.
#[derive(Debug, thiserror::Error)]
pub enum TokenError {
    #[error(transparent)]
    BadId(#[from] ReservedId),
    #[error(transparent)]
    Invalid(#[from] token::Invalid),
    #[error(transparent)]
    Field(#[from] FieldError),
    #[error("token {0} already exists with another name, role, group or lifetime: use a new ID")]
    Reused(Id),
    #[error("this token already belongs to someone else: generate a new one")]
    Taken,
    #[error("there is no token {0}: list the tokens to find its ID")]
    Unknown(Id),
    #[error(transparent)]
    Store(#[from] Error),
}

impl NewToken {
    /// Creates a request with a random ID.
    pub fn new(holder: Holder, life_ms: Option<u64>) -> Self {
        let id = format!("{:016x}", rand::random::<u64>()).parse().expect("hexadecimal digits are a valid ID");
        Self { id, holder, life_ms }
    }

    pub(crate) fn to_row(&self, secret: &str, entry: &AuditEntry) -> TokenRow {
        let (id, hash, holder) = (self.id.to_string(), token::hash(secret), self.holder.clone());
        let (added_wall, added_by) = (wall_ms(), entry.actor.clone());
        TokenRow {
            id,
            hash,
            holder,
            added_wall,
            added_by,
            life_ms: self.life_ms,
            used_hour: None,
            group: None,
            is_suspended: false,
        }
    }
}

/// Issues, finds and revokes tokens.
pub struct Tokens {
    pub(crate) core: Arc<Core>,
    pub(crate) kitchens: Arc<Kitchens>,
    pub(crate) feed: Arc<Feed>,
    pub(crate) kitchen_tokens: Arc<TokenCache>,
}

impl Tokens {
    /// Issues a token for a client or an operator, and limits the latter to the kitchens of `group`. Returns its row and its secret. The
    /// secret is omitted if the request is a retry.
    pub async fn issue_token(
        &self,
        new: NewToken,
        group: Option<Id>,
        entry: AuditEntry,
    ) -> Result<(TokenRow, Option<String>), TokenError> {
        check_new_id(&new.id)?;
        self.check_group(&new.holder, group.as_ref()).await?;
        token::check_lifetime(new.life_ms)?;
        self.check_name(&new.holder).await?;
        let secret = token::draw();
        let row = TokenRow { group: group.clone(), ..new.to_row(&secret, &entry) };
        let stored = self.core.store().write(move |c| Box::pin(add_once(c, row, entry))).await?;
        if (&stored.holder, stored.life_ms, &stored.group) != (&new.holder, new.life_ms, &group) {
            return Err(TokenError::Reused(new.id));
        }
        let is_new = stored.hash == token::hash(&secret);
        Ok((stored, is_new.then_some(secret)))
    }

    async fn check_group(&self, holder: &Holder, group: Option<&Id>) -> Result<(), TokenError> {
        let Some(group) = group else { return Ok(()) };
        if holder.role != Role::Operator {
            return Err(FieldError::new("group", "only an operator's token can be limited to a group").into());
        }
        if self.core.store().members(group).await?.is_empty() {
            Err(crate::kitchens::refuse_group(group).into())
        } else {
            Ok(())
        }
    }

    /// Validates the holder's name. Earlier releases accepted some names that are now invalid. Such a name is still accepted for a client
    /// that already has orders under it, because the client would otherwise lose access to those orders.
    async fn check_name(&self, holder: &Holder) -> Result<(), TokenError> {
        let Err(invalid) = token::check_name(&holder.name) else { return Ok(()) };
        let filter = OrderFilter { owner: Some(holder.owner()), limit: 1, ..OrderFilter::default() };
        let may_keep = holder.role == Role::Client
            && !holder.name.contains(|c: char| c == ':' || brigade_types::text::is_control(c));
        if may_keep && !self.core.store().orders(&filter).await?.is_empty() { Ok(()) } else { Err(invalid.into()) }
    }

    /// Revokes a token. All instances reject a shop's or an operator's token immediately. Each instance closes the token's open streams once it is notified of the
    /// revocation.
    pub async fn revoke_token(&self, id: &Id, entry: AuditEntry) -> Result<TokenRow, TokenError> {
        let token = id.clone();
        let removed = self.core.store().write(move |c| Box::pin(remove(c, token, entry))).await?;
        self.feed.forget_tokens(None);
        removed.ok_or_else(|| TokenError::Unknown(id.clone()))
    }

    /// Lets a token work again after a restore.
    pub async fn keep_token(&self, id: &Id, entry: AuditEntry) -> Result<TokenRow, TokenError> {
        let (token, wall) = (id.clone(), self.core.now().wall);
        let kept = self.core.store().write(move |c| Box::pin(keep(c, token, entry, wall))).await?;
        self.feed.forget_tokens(None);
        kept.ok_or_else(|| TokenError::Unknown(id.clone()))
    }

    /// Issues a new token for a kitchen and revokes the previous ones.
    pub async fn renew_token(&self, kitchen: &Id, entry: AuditEntry) -> Result<String, TokenError> {
        let secret = token::draw();
        self.set_token(kitchen, &secret, entry).await?;
        Ok(secret)
    }

    /// Sets a kitchen's token and revokes the previous ones. Setting the same token again changes nothing.
    pub async fn set_token(&self, kitchen: &Id, secret: &str, entry: AuditEntry) -> Result<(), TokenError> {
        let holder = Holder { role: Role::Kitchen, name: kitchen.to_string() };
        let row = NewToken::new(holder, None).to_row(secret, &entry);
        match self.identify(secret).await? {
            Some(known) if known.holder == row.holder => Ok(()),
            Some(_) => Err(TokenError::Taken),
            None => {
                self.core.store().write(move |c| Box::pin(replace(c, row, entry))).await?;
                self.feed.forget_tokens(Some(kitchen.as_str()));
                Ok(())
            }
        }
    }
}

/// Adds a token, unless one with the same ID already exists. Returns the stored token.
pub(crate) async fn add_once(connection: &mut Connection, row: TokenRow, entry: AuditEntry) -> Result<TokenRow, Error> {
    if store::token_in(connection, &row.id).await?.is_none() && store::add_token(connection, &row).await? {
        let limit = row.group.as_ref().map(|group| format!(" for group {group}")).unwrap_or_default();
        store::add_audit(connection, &entry.with_detail(format!("{}{limit}", row.holder))).await?;
    }
    store::token_in(connection, &row.id).await?.ok_or(Error::Contention)
}

async fn remove(connection: &mut Connection, id: Id, entry: AuditEntry) -> Result<Option<TokenRow>, Error> {
    let Some(row) = store::token_in(connection, id.as_str()).await? else { return Ok(None) };
    store::remove_token(connection, &row.hash).await?;
    store::add_audit(connection, &entry.with_detail(&row.holder)).await?;
    Ok(Some(row))
}

async fn keep(connection: &mut Connection, id: Id, entry: AuditEntry, wall: u64) -> Result<Option<TokenRow>, Error> {
    let Some(row) = store::token_in(connection, id.as_str()).await? else { return Ok(None) };
    if row.is_suspended {
        store::keep_token(connection, &row.hash).await?;
        store::add_audit(connection, &entry.with_detail(&row.holder)).await?;
        // The hold after the restore may have ended before this kitchen could say which orders it has.
        if row.holder.role == Role::Kitchen {
            store::hold_starts(connection, store::HOLD_MS, wall).await?;
        }
    }
    Ok(Some(TokenRow { is_suspended: false, ..row }))
}

async fn replace(connection: &mut Connection, row: TokenRow, entry: AuditEntry) -> Result<(), Error> {
    store::remove_tokens(connection, &row.holder).await?;
    if !store::add_token(connection, &row).await? {
        return Err(Error::Contention);
    }
    let entry = AuditEntry { action: "renew_kitchen_token".to_owned(), ..entry };
    store::add_audit(connection, &entry.with_detail(format!("token {}", row.id))).await
}
