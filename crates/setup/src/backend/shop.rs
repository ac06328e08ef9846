//! `brigade backend shop`: gives a shop all that it needs: the address, a token, the CA and a webhook for its orders.

use anyhow::{Context, Result, anyhow};

use brigade_api::webhook::WebhookBody;
use brigade_backend::store::{self, AuditEntry, Holder, Role};
use brigade_backend::{NewToken, Options, check_new_id};
use brigade_protocol::Id;
use brigade_web::webhook::api::{build_webhook, describe_change};
use brigade_web::webhook::format_secret;

#[derive(clap::Args)]
pub(super) struct Args {
    /// Name of the shop, which owns its orders
    name: Id,
    /// URL that gets a message whenever one of its orders changes
    #[arg(long, value_name = "URL")]
    webhook: Option<String>,
}

/// A repetition adds another token, and keeps the webhook's secret, so the shop's present ones go on working.
pub(super) async fn connect(options: Options, Args { name, webhook }: Args) -> Result<()> {
    check_new_id(&name)?;
    let options = super::identity::follow_machine(options);
    let is_own = !super::identity::has_foreign_certificate(&options);
    let authority = super::invitation::read_authority(&options)?.filter(|_| is_own);
    let address = options.urls.first().cloned().unwrap_or_else(|| format!("http://{}", options.listen));
    let backend = super::open(options).await?;
    let mut secret = None;
    if let Some(url) = webhook {
        let target = backend.options().webhooks.check_target(&url).await.map_err(|why| anyhow!("{why}"))?;
        let body = WebhookBody { url, shop: Some(name.to_string()), rotate_secret: false, headers: None };
        let new = build_webhook(&body, name.as_str(), &target).map_err(|why| anyhow!(why))?;
        let find =
            async || anyhow::Ok(backend.store().list_webhooks().await?.into_iter().find(|it| it.id == name.as_str()));
        anyhow::ensure!(
            find().await?.is_none_or(|old| old.shop == body.shop),
            "the webhook {name} exists for another purpose: choose another name for the shop"
        );
        let entry = AuditEntry::of_command("put_webhook", format!("webhooks/{name}"));
        let entry = entry.with_detail(describe_change(&body, &target));
        backend.store().write(move |c| Box::pin(store::put_webhook(c, new, false, None, entry))).await?;
        secret = find().await?.map(|stored| format_secret(&stored.secret));
    }
    let new = NewToken::new(Holder { role: Role::Client, name: name.to_string() }, None);
    let entry = AuditEntry::of_command("add_token", format!("tokens/{}", new.id));
    let (_, token) = backend.tokens.issue_token(new, None, entry).await?;
    println!("BRIGADE_API={address}");
    println!("BRIGADE_TOKEN={}", token.context("the generated token ID is already in use: try again")?);
    secret.iter().for_each(|secret| println!("BRIGADE_WEBHOOK_SECRET={secret}"));
    authority.iter().for_each(|pem| println!("BRIGADE_CA_PEM=\"{}\"", pem.trim_end()));
    Ok(())
}
