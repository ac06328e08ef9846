//! The part of `brigade rotate-keys` that concerns access which does not depend on the keys: invitations, tokens and webhooks.

use std::time::Duration;

use anyhow::{Context, Result};
use reqwest::{Method, Url};
use serde::de::DeserializeOwned;
use serde_json::Value;

use brigade_api::Items;
use brigade_api::kitchen::enrolment::{ConnectionView, InvitationView};
use brigade_api::kitchen::token::TokenView;
use brigade_api::webhook::Webhooks;
use brigade_kitchen::text::escape_controls;

use super::local_node::{LocalNode, read_response, retry};

const PATIENCE: Duration = Duration::from_secs(60);

/// Returns once the kitchen has confirmed that no invitation works.
///
/// An expired one would work again with a wrong clock. A used code for a node stays good for a repeated request, which gets the new keys.
pub(crate) async fn revoke_invitations(node: &LocalNode) -> Result<()> {
    let works =
        |view: &InvitationView| !view.revoked && (view.used < view.uses || serde_json::json!(view.kind) == "node");
    let revoke_all = async || {
        loop {
            let all: Items<InvitationView> = node.get(&locate(node, "/v1/invitations")).await?;
            let working: Vec<_> = all.items.into_iter().filter(works).collect();
            if working.is_empty() {
                return Ok(());
            }
            for view in working {
                let mut url = Url::parse(&locate(node, "/v1/invitations"))?;
                url.path_segments_mut().ok().context("the node's address is not a URL")?.push(&view.id);
                read_response::<Value>(node.request(Method::DELETE, url.as_str())?.json(&serde_json::json!({})))
                    .await?;
            }
        }
    };
    retry(PATIENCE, revoke_all)
        .await
        .context("the invitations were not revoked, so earlier codes may still work: repeat this command")
}

/// Returns true if the backend calls the kitchen.
pub(crate) async fn is_polled(node: &LocalNode) -> Result<bool> {
    let backend: ConnectionView = read(node, "/v1/backend/connection").await?;
    Ok(backend.configured && backend.urls.is_empty())
}

/// Lists what a thief may still know, each with its cure, and asks for a backup of the present state.
pub(crate) async fn print_exposed_secrets(node: &LocalNode) -> Result<()> {
    let tokens: Items<TokenView> = read(node, "/v1/tokens").await?;
    let webhooks: Webhooks = read(node, "/v1/webhooks").await?;
    let backend: ConnectionView = read(node, "/v1/backend/connection").await?;
    println!("\nIf a node was stolen, the thief may still know the following. SECURITY.md has the details.\n");
    println!("Tokens, if the thief has added them or has seen them in use. To end one: brigade ctl tokens revoke ID");
    for token in tokens.items.iter().filter(|token| !token.ended) {
        let role = if token.root {
            "root".to_owned()
        } else {
            serde_json::json!(token.role).as_str().unwrap_or_default().to_owned()
        };
        let line = format!("{}: {} ({role}), added by {} at {}", token.id, token.name, token.added_by, token.added_at);
        println!("    {}", escape_controls(&line));
    }
    if !webhooks.items.is_empty() {
        println!(
            "Webhooks, with their URLs, headers and secrets. To replace one: brigade ctl webhooks put ID NEW-URL --rotate-secret"
        );
    }
    for webhook in &webhooks.items {
        let origin = Url::parse(&webhook.url).map(|url| url.origin().ascii_serialization()).unwrap_or_default();
        let option = webhook.shop.as_ref().map(|shop| {
            shop.strip_prefix('#').map_or_else(|| format!(", --shop {shop}"), |kind| format!(", --{kind}"))
        });
        println!("    {}", escape_controls(&format!("{}: {origin}{}", webhook.id, option.unwrap_or_default())));
    }
    if !backend.urls.is_empty() {
        println!(
            "The token for the backend. To replace it, connect with a code from: brigade backend invite --kitchen ID"
        );
    }
    println!("The passwords of the storage in backup.copy_command, if the node had one.");
    let request =
        async || read_response::<Value>(node.request(Method::POST, &locate(node, "/v1/cluster/backups"))?).await;
    retry(PATIENCE, request).await.map(drop).context("no new backup was begun: run `brigade ctl backup --copy`")
}

async fn read<T: DeserializeOwned>(node: &LocalNode, path: &str) -> Result<T> {
    let failed =
        || format!("the keys are replaced, but {path} could not be read: see SECURITY.md for the remaining steps");
    retry(PATIENCE, async || node.get(&locate(node, path)).await).await.with_context(failed)
}

fn locate(node: &LocalNode, path: &str) -> String {
    format!("{}{path}", node.urls[0])
}
