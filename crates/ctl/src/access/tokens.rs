//! `brigade ctl tokens`: manages API tokens. A token is printed only once, when it is added.

use clap::{Args, Subcommand, ValueEnum};
use reqwest::Method;
use serde_json::json;

use brigade_api::Items;
use brigade_api::kitchen::token::{AddedView, TokenView};

use crate::confirm::Confirm;
use crate::orders::escape;
use crate::output::table::{pairs, table};
use crate::output::time::time;
use crate::{Failure, Out, Session, text};

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Tokens {
    /// List each token's owner, role and last use; secrets are never shown.
    #[default]
    List,
    /// Add a token and print it; it can't be shown again.
    ///
    /// Requires a root token: either the initial admin token or the one in the configuration.
    Add(Add),
    /// Revoke a token with immediate effect.
    Revoke {
        /// Token ID, as shown by `list`.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Let suspended tokens work again after a restore.
    ///
    /// Requires a root token. First revoke those that had been revoked since the backup.
    Keep(Keep),
}

#[derive(Clone, Debug, Args)]
#[group(required = true, multiple = false)]
pub struct Keep {
    /// Token IDs, as shown in the list of tokens.
    #[arg(value_name = "ID")]
    pub ids: Vec<String>,
    /// Keep every suspended token.
    #[arg(long)]
    pub all: bool,
}

#[derive(Clone, Debug, Args)]
pub struct Add {
    /// Name of the token's owner, as shown in the audit log.
    ///
    /// Use 1 to 48 characters: letters, digits, and _ . @ -
    #[arg(long)]
    name: String,
    /// Role to grant to the token.
    #[arg(long, value_enum)]
    role: Role,
    /// Token lifetime, such as 90d, 12h or 30m. [default: no expiry]
    #[arg(long, value_name = "DURATION", value_parser = parse_life_ms)]
    expires_in: Option<u64>,
    /// Token ID; specify one to make retries idempotent. [default: random]
    #[arg(long)]
    id: Option<String>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Role {
    /// Can read everything except the data about guests
    Viewer,
    /// Can operate the kitchen
    Operator,
    /// Can place orders and request quotes
    Shop,
    /// Can use only the endpoint for the main backend (poll mode)
    Backend,
    /// Can do everything except add tokens or webhooks, and change members
    Admin,
}

impl Role {
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Operator => "operator",
            Self::Shop => "shop",
            Self::Backend => "backend",
            Self::Admin => "admin",
        }
    }
}

pub async fn run(session: &Session, tokens: Tokens, out: Out<'_>) -> Result<(), Failure> {
    match tokens {
        Tokens::List => {
            let answer = session.client.get("/v1/tokens").await?;
            session.print(out, &answer, list)
        }
        Tokens::Add(add) => {
            let id = add.id.unwrap_or_else(|| format!("ctl-{:016x}", rand::random::<u64>()));
            let body = json!({ "name": add.name, "role": add.role.word(), "life_ms": add.expires_in });
            let answer = session.client.send_with_key(Method::POST, "/v1/tokens", body, &id).await?;
            session.print(out, &answer, added)
        }
        Tokens::Revoke { id, confirm } => {
            confirm.ask(&format!("revoke token {id} permanently"))?;
            let path = format!("/v1/tokens/{}", escape(&id));
            let answer = session.client.send(Method::DELETE, &path, json!({})).await?;
            session.print(out, &answer, |a: &TokenView| {
                format!("Revoked token {}, owned by {}\n", text(&a.id), text(&a.name))
            })
        }
        Tokens::Keep(Keep { mut ids, all }) => {
            if all {
                let tokens: Items<TokenView> = crate::parse(&session.client.get("/v1/tokens").await?)?;
                ids.extend(tokens.items.into_iter().filter(|token| token.suspended).map(|token| token.id));
            }
            let mut items = Vec::new();
            for id in ids {
                items.push(
                    session.client.send(Method::POST, &format!("/v1/tokens/{}/keep", escape(&id)), json!({})).await?,
                );
            }
            session.print(out, &json!({ "items": items }), |kept: &Items<TokenView>| {
                format!("Kept these tokens:\n{}", list(kept))
            })
        }
    }
}

pub fn list(tokens: &Items<TokenView>) -> String {
    let row = |t: &TokenView| {
        let ends = if t.ended { format!("{} (expired)", time(&t.ends_at)) } else { time(&t.ends_at) };
        let ends = if t.suspended { "suspended".to_owned() } else { ends };
        let role = if t.root { "admin (root)".to_owned() } else { text(&t.role) };
        [text(&t.id), text(&t.name), role, time(&t.added_at), ends, time(&t.last_used)]
    };
    table(["TOKEN", "NAME", "ROLE", "ADDED", "EXPIRES", "LAST USED (HOUR)"], tokens.items.iter().map(row))
}

fn added(AddedView { token, kept: t }: &AddedView) -> String {
    let what =
        pairs(&[("id", text(&t.id)), ("name", text(&t.name)), ("role", text(&t.role)), ("expires", time(&t.ends_at))]);
    match token {
        Some(token) => format!("{what}token  {token}\nStore it now: it can't be shown again.\n"),
        None => {
            format!(
                "{what}This token already existed and can't be shown again. If it is lost, revoke it and add a new one.\n"
            )
        }
    }
}

/// Parses a duration, such as `90d`, `12h`, `30m` or `45s`, into milliseconds.
pub fn parse_life_ms(text: &str) -> Result<u64, String> {
    let wrong = || format!("{text:?} is not a duration: use a number with d, h, m or s, such as 90d");
    let unit = text.chars().last().ok_or_else(wrong)?;
    let unit_ms = match unit {
        'd' => 86_400_000,
        'h' => 3_600_000,
        'm' => 60_000,
        's' => 1_000,
        _ => return Err(wrong()),
    };
    let number: u64 = text[..text.len() - 1].parse().map_err(|_| wrong())?;
    number.checked_mul(unit_ms).filter(|ms| *ms > 0).ok_or_else(wrong)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parse_life_ms_accepts_only_valid_durations() {
        assert_eq!((parse_life_ms("90d"), parse_life_ms("12h")), (Ok(7_776_000_000), Ok(43_200_000)));
        assert_eq!((parse_life_ms("30m"), parse_life_ms("45s")), (Ok(1_800_000), Ok(45_000)));
        for wrong in ["", "d", "90", "-1d", "1.5h", "0d", "9ü", "99999999999999999999d", "999999999999999999d"] {
            assert!(parse_life_ms(wrong).is_err(), "{wrong}");
        }
    }
}
