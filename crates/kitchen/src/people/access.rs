//! Stores API tokens. The API layer generates and hashes them, and checks whether they have expired. Expiry is not checked here because it
//! depends on the current time, which `apply` can't read.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Reply;
use crate::event::Event;
use crate::ids::{Millis, TokenId};
use crate::message::{Denial, Violation};
use crate::refusal::Refusal;
use crate::state::table::{Table, owns_rows};

/// Maximum number of tokens. The limit is needed because each request's token is compared with every stored token.
pub const TOKENS_MAX: usize = 1_000;
/// Maximum token lifetime, in milliseconds: ten years.
pub const LIFE_MS_MAX: Millis = 10 * 365 * 86_400_000;
/// Maximum length of a token name, in characters.
pub const NAME_LENGTH_MAX: usize = 48;

const HOUR_MS: u64 = 3_600_000;

/// Permissions of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Can read everything except the data about guests, and change nothing.
    Viewer,
    /// Can operate the kitchen.
    Operator,
    /// Can place orders and request quotes. Intended for shop software.
    Shop,
    /// Can exchange orders and outcomes with the kitchen. Intended for the main backend in poll mode.
    Backend,
    /// Can also change settings and revoke tokens. The API requires a root token to add tokens or change the cluster's membership.
    Admin,
}

impl Role {
    pub const ALL: [Self; 5] = [Self::Viewer, Self::Operator, Self::Shop, Self::Backend, Self::Admin];

    /// Returns the name used in messages and in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Operator => "operator",
            Self::Shop => "shop",
            Self::Backend => "backend",
            Self::Admin => "admin",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// SHA-256 of a token, as 64 lower-case hexadecimal digits. `Debug` hides it, so that it does not appear in logs.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct TokenHash(String);

impl TokenHash {
    /// Returns the hexadecimal digits.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for TokenHash {
    type Error = &'static str;
    fn try_from(text: String) -> Result<Self, &'static str> {
        let is_digit = |b: u8| b.is_ascii_digit() || (b'a'..=b'f').contains(&b);
        let is_hash = text.len() == 64 && text.bytes().all(is_digit);
        if is_hash { Ok(Self(text)) } else { Err("a token's hash must have 64 hexadecimal digits") }
    }
}

impl From<TokenHash> for String {
    fn from(hash: TokenHash) -> String {
        hash.0
    }
}

impl fmt::Debug for TokenHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TokenHash(…)")
    }
}

/// A token to be added.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewToken {
    /// Caller-supplied ID, which also serves as the idempotency key.
    pub id: TokenId,
    /// Name of the token's holder, recorded as the actor of each request.
    pub name: String,
    pub role: Role,
    pub hash: TokenHash,
    /// Lifetime in milliseconds of wall-clock time, starting when the token is added. None if it never expires.
    pub life_ms: Option<Millis>,
}

/// A token that gives access to the kitchen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Token {
    pub new: NewToken,
    /// Wall-clock time when the token was added.
    pub added_wall: u64,
    pub added_by: String,
    /// Time of last use, in hours since 1970. None if the token has never been used.
    #[serde(default)]
    pub used_hour: Option<u64>,
    /// True for a `backend` token that may also place orders, because it is older than the `shop` role.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub places_orders: bool,
    /// True for a root token that an invitation has granted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_root: bool,
    /// True for a token from a backup, which may have been revoked since. It grants nothing until it is added again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_suspended: bool,
}

impl Token {
    /// Returns the wall-clock expiry time, or None if the token never expires.
    pub fn ends_wall(&self) -> Option<u64> {
        self.new.life_ms.map(|life| self.added_wall.saturating_add(life))
    }

    /// Returns true for an admin token that never expires. If only one such token is left, it is protected from revocation, so that
    /// administrators can't lock themselves out.
    fn is_lasting_admin(&self) -> bool {
        self.new.role == Role::Admin && self.new.life_ms.is_none() && !self.is_suspended
    }
}

/// Converts a wall-clock time to hours since 1970.
pub fn hour_of(wall_ms: u64) -> u64 {
    wall_ms / HOUR_MS
}

/// Returns true if `name` consists of 1 to 48 letters, digits or `_ . @ -`. Colons are not allowed, because the audit log uses a colon to
/// separate the token name from the caller-supplied name.
pub fn is_name(name: &str) -> bool {
    let allowed = |c: char| c.is_alphanumeric() || matches!(c, '_' | '.' | '@' | '-');
    (1..=NAME_LENGTH_MAX).contains(&name.chars().count()) && name.chars().all(allowed)
}

/// Returns true if `name` can be given to a person or a screen in an invitation. Unlike `is_name`, it allows spaces and punctuation.
pub(crate) fn is_display_name(name: &str) -> bool {
    let is_plain = name == name.trim() && !name.contains(|c| c == ':' || crate::text::is_control(c));
    is_plain && (1..=NAME_LENGTH_MAX).contains(&name.chars().count())
}

impl NewToken {
    fn check(&self) -> Result<(), Denial> {
        if !is_name(&self.name) {
            return Err(Violation::TokenName { max: NAME_LENGTH_MAX }.into());
        }
        if self.life_ms.is_some_and(|life| !(1_000..=LIFE_MS_MAX).contains(&life)) {
            return Err(Violation::TokenLifetime { max: LIFE_MS_MAX }.into());
        }
        Ok(())
    }

    /// Returns true if this request is a retry of the one that added `known`. Hashes are not compared, because a retry may carry
    /// a newly generated token.
    fn is_repeat_of(&self, known: &Self) -> bool {
        (&self.name, self.role, self.life_ms) == (&known.name, known.role, known.life_ms)
    }
}

/// The API tokens.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Tokens {
    rows: Table<TokenId, Token>,
}

owns_rows!(Tokens, TokenId, Token);

impl Tokens {
    /// Adds a token, or ends its suspension. The request is idempotent. If `first` is true, the token is added only if the kitchen has no permanent admin
    /// token yet. Returns None if nothing has changed.
    pub(crate) fn add(&mut self, new: &NewToken, first: bool, actor: &str, wall: u64) -> Result<Option<Event>, Denial> {
        if let Some(known) = self.rows.get(&new.id).filter(|known| known.is_suspended && known.new == *new) {
            return Ok(Some(self.keep(known.clone(), actor)));
        }
        new.check()?;
        if first && self.has_lasting_admin() {
            return Ok(None);
        }
        match self.rows.get(&new.id) {
            Some(known) if new.is_repeat_of(&known.new) => return Ok(None),
            Some(_) => return Err(Refusal::TokenKeyReused { token: new.id.clone() }.into()),
            None => self.check_room_for(new)?,
        }
        Ok(Some(self.insert(new.clone(), false, actor, wall)))
    }

    /// Adds a token for a node or a person that an invitation has admitted.
    pub(crate) fn grant(&mut self, new: NewToken, is_root: bool, actor: &str, wall: u64) -> Result<Event, Denial> {
        if self.rows.contains(&new.id) {
            return Err(Refusal::TokenKeyReused { token: new.id }.into());
        }
        self.check_room_for(&new)?;
        Ok(self.insert(new, is_root, actor, wall))
    }

    fn insert(&mut self, new: NewToken, is_root: bool, actor: &str, added_wall: u64) -> Event {
        let (token, name, role, added_by) = (new.id.clone(), new.name.clone(), new.role, actor.to_owned());
        let row =
            Token { new, added_wall, added_by, used_hour: None, places_orders: false, is_root, is_suspended: false };
        self.rows.insert(token.clone(), row);
        Event::TokenAdded { token, name, role, actor: actor.to_owned() }
    }

    fn keep(&mut self, known: Token, actor: &str) -> Event {
        let NewToken { id, name, role, .. } = known.new.clone();
        self.rows.insert(id.clone(), Token { is_suspended: false, ..known });
        Event::TokenAdded { token: id, name, role, actor: actor.to_owned() }
    }

    /// Suspends every token. A backup can't know which were revoked after it.
    pub(crate) fn suspend_all(&mut self) {
        for token in Vec::from_iter(self.rows.values().cloned()) {
            self.rows.insert(token.new.id.clone(), Token { is_suspended: true, ..token });
        }
    }

    fn check_room_for(&self, new: &NewToken) -> Result<(), Denial> {
        if self.rows.len() >= TOKENS_MAX {
            return Err(Violation::TooManyTokens { max: TOKENS_MAX }.into());
        }
        if self.rows.values().any(|known| known.new.hash == new.hash) {
            return Err(Violation::DuplicateToken.into());
        }
        Ok(())
    }

    /// Revokes a token. The last permanent admin token can be revoked only if `even_last` is true.
    pub(crate) fn revoke(&mut self, id: &TokenId, even_last: bool, actor: &str) -> Result<Event, Denial> {
        let token = self.rows.get(id).ok_or_else(|| Refusal::UnknownToken { token: id.clone() })?;
        let others = self.rows.values().filter(|t| t.new.id != *id && t.is_lasting_admin()).count();
        if token.is_lasting_admin() && others == 0 && !even_last {
            return Err(Refusal::LastAdmin { token: id.clone() }.into());
        }
        let name = token.new.name.clone();
        self.rows.remove(id);
        Ok(Event::TokenRevoked { token: id.clone(), name, actor: actor.to_owned() })
    }

    /// Lets the existing `backend` tokens go on placing orders. Called when the kitchen leaves the rules that have no `shop` role.
    pub(crate) fn keep_order_rights(&mut self) {
        let tokens: Vec<Token> = self.rows.values().filter(|token| token.new.role == Role::Backend).cloned().collect();
        for token in tokens {
            self.rows.insert(token.new.id.clone(), Token { places_orders: true, ..token });
        }
    }

    /// Records the last hour in which a token was used. Stale updates are ignored.
    pub(crate) fn note_use(&mut self, id: &TokenId, hour: u64) -> Result<Reply, Denial> {
        let known = self.rows.get(id).ok_or_else(|| Refusal::UnknownToken { token: id.clone() })?;
        if known.used_hour >= Some(hour) {
            return Ok(Reply::Unchanged);
        }
        if let Some(token) = self.rows.get_mut(id) {
            token.used_hour = Some(hour);
        }
        Ok(Reply::Done)
    }

    /// Returns true if there is an admin token that never expires.
    pub(crate) fn has_lasting_admin(&self) -> bool {
        self.rows.values().any(Token::is_lasting_admin)
    }
}
