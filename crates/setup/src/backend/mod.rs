//! `brigade backend`: runs one instance of the main backend until SIGTERM. Subcommands manage its tokens, kitchens and backups.

mod database;
pub(crate) mod file;
pub(super) mod identity;
mod init;
pub(super) mod invitation;
pub(super) mod local;
pub(super) mod recovery;
mod restore;
mod shop;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::{Subcommand, ValueEnum};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio_util::sync::CancellationToken;

use brigade_backend::api::describe_tokens;
use brigade_backend::store::{AuditEntry, Holder, Mode, Registration, Role};
use brigade_backend::{Backend, NewToken, Options, check_new_id, contains_password};
use brigade_ctl::Confirm;
use brigade_ctl::access::tokens;
use brigade_host::task::{self, Task};
use brigade_net::tls::{self, Acceptor, Dialer, Identity};
use brigade_protocol as protocol;
use brigade_web::access::token::LENGTH_MIN as TOKEN_LENGTH_MIN;
use brigade_web::{Limits, serve_with, telemetry};

use crate::INVALID_CONFIGURATION;
use crate::home::{Home, Server};

/// Maximum number of connections. Each kitchen keeps one or two open, and each client that is tracking an order keeps one.
const CONNECTIONS_MAX: u64 = 100_000;
/// Open files that are left for the database, webhooks and polled kitchens.
const FILES_RESERVED: u64 = 500;

/// Arguments of `brigade backend`. Arguments take precedence over environment variables, and environment variables take precedence over the
/// configuration file.
#[derive(clap::Args)]
#[command(args_conflicts_with_subcommands = false)]
pub struct Args {
    /// Configuration file (TOML); see docs/reference/backend-configuration.md
    #[arg(long, value_name = "FILE", global = true)]
    config: Option<PathBuf>,
    /// Database URL, without a password: sqlite://file or postgres://user@host/name [default: sqlite://brigade.db]
    #[arg(long, value_name = "URL", global = true)]
    database: Option<String>,
    /// Address to listen on [default: 127.0.0.1:8080]
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<SocketAddr>,
    /// Check the configuration and its files, and exit
    #[arg(long)]
    check: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Set up a backend with its own certificate, and start it
    Init(init::Args),
    /// Print the command with which one kitchen connects
    Invite {
        /// Let this kitchen connect again, although it is registered
        #[arg(long)]
        kitchen: Option<protocol::Id>,
        /// Lifetime of the code, such as 7d, 12h or 30m
        #[arg(long, value_name = "DURATION", default_value = "24h", value_parser = tokens::parse_life_ms)]
        expires_in: u64,
    },
    /// Connect a shop, and print its settings
    Shop(shop::Args),
    /// Create an API token and print it
    ///
    /// The command writes directly to the database, so it works whether or not the backend is running.
    Token {
        /// Role to grant to the token
        #[arg(long, value_enum)]
        role: TokenRole,
        /// Owner's name; tokens with the same owner can access the same orders
        #[arg(long)]
        name: String,
        /// Token lifetime, such as 90d, 12h or 30m [default: no expiry]
        #[arg(long, value_name = "DURATION", value_parser = tokens::parse_life_ms)]
        expires_in: Option<u64>,
        /// Limit an operator's token to the kitchens of this group
        #[arg(long)]
        group: Option<protocol::Id>,
    },
    /// List tokens with owner, role and last use, but without the secrets
    Tokens,
    /// Revoke a token with immediate effect
    Revoke {
        /// Token ID, as shown by `tokens`
        id: protocol::Id,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Let suspended tokens work again after a restore
    Keep(tokens::Keep),
    /// Register a kitchen or renew its token, and print the token
    ///
    /// The command writes directly to the database, so it works whether or not the backend is running.
    Register {
        /// Name of the kitchen
        kitchen: protocol::Id,
        /// Read the token from this file instead of generating and printing one
        ///
        /// The token must have at least 32 characters.
        #[arg(long, value_name = "FILE")]
        token_file: Option<PathBuf>,
    },
    /// Write a sealed copy of the SQLite database, even while it runs
    Backup {
        /// File to write
        #[arg(required_unless_present_any = ["copy", "show_key"])]
        file: Option<PathBuf>,
        /// Make the running backend back up and copy now, and wait
        #[arg(long, conflicts_with = "file")]
        copy: bool,
        /// Print the recovery key instead
        #[arg(long, conflicts_with_all = ["file", "copy"])]
        show_key: bool,
    },
    /// Replace the SQLite database with a backup, even while it runs
    ///
    /// The previous contents are kept beside the database. The kitchens then bring back the orders that the backup lacks.
    Restore {
        /// Backup to restore
        file: PathBuf,
        /// Restore into a scratch directory instead, and say what came back
        #[arg(long)]
        rehearse: bool,
        #[command(flatten)]
        key: crate::sealed::KeyArgs,
        #[command(flatten)]
        confirm: Confirm,
    },
}

#[derive(Clone, Copy, ValueEnum)]
enum TokenRole {
    /// Can place orders, and track and cancel its own orders
    Client,
    /// Can use every endpoint except the one reserved for kitchens
    Operator,
}

/// Runs the backend or a subcommand. Exit codes: 1 for errors that may be transient, 2 for an invalid configuration or a newer schema.
pub async fn run(args: Args) -> ExitCode {
    if matches!(args.command, Some(Command::Init(_)))
        && (args.config.is_some() || args.database.is_some() || args.listen.is_some())
    {
        eprintln!("brigade: `backend init` writes its own configuration: use --dir, --address and --port");
        return ExitCode::from(INVALID_CONFIGURATION);
    }
    let options =
        match args.options().and_then(|options| if args.check { file::check_files(options) } else { Ok(options) }) {
            Ok(options) => options,
            Err(error) => {
                eprintln!("brigade: {}", brigade_host::exit::format_error(&error));
                return ExitCode::from(INVALID_CONFIGURATION);
            }
        };
    if args.check {
        println!("The configuration is valid");
        return ExitCode::SUCCESS;
    }
    let result = match args.command {
        None => return serve(options, args.config.as_deref()).await,
        Some(Command::Init(init)) => return init::run(init).await,
        Some(Command::Invite { kitchen, expires_in }) => invitation::issue_code(options, kitchen.as_ref(), expires_in)
            .await
            .map(|code| println!("brigade ctl backend connect {code}")),
        Some(Command::Token { role, name, expires_in, group }) => {
            print_token(options, role, name, expires_in, group).await
        }
        Some(Command::Shop(args)) => shop::connect(options, args).await,
        Some(Command::Tokens) => list_tokens(options).await,
        Some(Command::Revoke { id, confirm }) => revoke_token(options, id, &confirm).await,
        Some(Command::Register { kitchen, token_file }) => register(options, kitchen, token_file.as_deref()).await,
        Some(Command::Keep(keep)) => keep_tokens(options, keep).await,
        Some(Command::Backup { show_key: true, .. }) => database::show_key(&options),
        Some(Command::Backup { file: Some(file), .. }) => database::back_up(&options, &file).await,
        Some(Command::Backup { file: None, .. }) => recovery::back_up_and_copy(&options).await,
        Some(Command::Restore { file, rehearse: true, key, .. }) => recovery::rehearse(&options, &file, &key).await,
        Some(Command::Restore { file, key, confirm, .. }) => database::restore(&options, &file, &key, &confirm).await,
    };
    brigade_host::exit::exit_code(result)
}

impl Args {
    fn options(&self) -> Result<Options> {
        anyhow::ensure!(
            !self.database.as_deref().is_some_and(contains_password),
            "--database contains a password, which other users can see: put the URL in BRIGADE_BACKEND_DATABASE or the configuration file"
        );
        let mut options = file::read(self.config.as_deref())?;
        let opens_database = !matches!(self.command, None | Some(Command::Init(_))) && self.database.is_none();
        // A subcommand without any setting means the backend that is installed on this machine.
        let is_unspecified = self.config.is_none() && options.database == Options::default().database;
        let installed = Home::find(Server::Backend, None).filter(|_| is_unspecified && opens_database);
        let installed = installed.filter(|_| database::find_missing_file(&options).is_some()).map(|home| home.config);
        if let Some(path) = &installed {
            options = file::read(Some(path))?;
        }
        options.listen = self.listen.unwrap_or(options.listen);
        options.database = self.database.clone().unwrap_or(options.database);
        // A backup or a rehearsal never creates a database.
        if opens_database
            && !matches!(self.command, Some(Command::Backup { .. } | Command::Restore { rehearse: true, .. }))
        {
            database::refuse_second_database(&options, self.config.as_deref().or(installed.as_deref()))?;
        }
        match options.faults().first() {
            None => Ok(options),
            Some(fault) => Err(anyhow::anyhow!("{fault}")),
        }
    }
}

/// Raises the soft limit on open files to the hard limit. Each kitchen needs a connection, but the usual soft limit is 1,024.
pub fn raise_open_files() {
    let limit = getrlimit(Resource::Nofile);
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit }) {
        tracing::debug!(%error, "Could not raise the limit on open files: {error}");
    }
}

/// Runs the backend. If its machine gets another address, a backend with a configuration file restarts itself.
pub(super) async fn serve(options: Options, config: Option<&Path>) -> ExitCode {
    match (serve_until_stopped(options).await, config) {
        (Err(error), Some(config)) if error.is::<identity::Moved>() => crate::serving::restart("backend", config),
        (Err(error), _) if error.downcast_ref().is_some_and(brigade_backend::store::Error::is_schema_newer) => {
            eprintln!("brigade: {}", brigade_host::exit::format_error(&error));
            ExitCode::from(INVALID_CONFIGURATION)
        }
        (result, _) => brigade_host::exit::exit_code(result),
    }
}

async fn serve_until_stopped(options: Options) -> Result<()> {
    raise_open_files();
    let stop = telemetry::start_daemon(&options.log)?;
    let (configured, options) = (options.listen.ip(), identity::follow_machine(options));
    identity::check_address(&options)?;
    identity::update_certificate(&options, &mut Default::default()).await;
    if options.has_weak_token() {
        tracing::warn!("operator_token could be guessed: use at least {TOKEN_LENGTH_MIN} random characters");
    }
    let _recorder = telemetry::record();
    // Bind the port before opening the database, so that a second instance fails with a port conflict rather than a database lock error.
    let listener = brigade_net::listener::bind(options.listen);
    let listener = listener.with_context(|| format!("can't listen on {}", options.listen))?;
    let address = listener.local_addr()?;
    let dialer = Dialer::trusting_or_public(options.ca.as_deref())?;
    let acceptor = acceptor(&options, &stop)?;
    let authority = invitation::route_authority(&options)?;
    let (moving, ending) = (identity::run_until_moved(options.clone(), configured), stop.clone());
    let moved = async move { ending.run_until_cancelled(moving).await.inspect(|_| ending.cancel()) };
    let moved = Task::essential("address", moved).spawn();
    let backend = Backend::open(options, stop.clone()).await?;
    let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    let connections_max = files.saturating_sub(FILES_RESERVED).max(files / 2).min(CONNECTIONS_MAX) as usize;
    let limits = Limits { connections_max, ..Limits::default() };
    let background = task::fail_unless_stopped("backend", backend.clone().run(dialer, stop.clone()), stop.clone());
    let background = Task::essential("backend", background).spawn();
    println!("listens at {}://{address}", if acceptor.is_some() { "https" } else { "http" });
    Task::essential("api-server", serve_with(listener, backend.router().merge(authority), limits, acceptor, stop))
        .await?;
    background.await?;
    moved.await?.map_or(Ok(()), |moved| Err(moved.into()))
}

/// Returns a TLS acceptor if a certificate is configured. The certificate is reloaded when it changes.
fn acceptor(options: &Options, stop: &CancellationToken) -> Result<Option<Acceptor>> {
    let (Some(cert), Some(key)) = (&options.tls_cert, &options.tls_key) else { return Ok(None) };
    let identity = Identity::load(cert, key)?;
    tls::spawn_renewal(vec![identity.clone()], stop);
    Ok(Some(Acceptor::open(identity)))
}

/// Opens the database without starting any background tasks.
async fn open(options: Options) -> Result<Backend> {
    Ok(Backend::open(options, CancellationToken::new()).await?)
}

async fn print_token(
    options: Options,
    role: TokenRole,
    name: String,
    life_ms: Option<u64>,
    group: Option<protocol::Id>,
) -> Result<()> {
    let role = match role {
        TokenRole::Client => Role::Client,
        TokenRole::Operator => Role::Operator,
    };
    let new = NewToken::new(Holder { role, name }, life_ms);
    let entry = AuditEntry::of_command("add_token", format!("tokens/{}", new.id));
    let (_, secret) = open(options).await?.tokens.issue_token(new, group, entry).await?;
    println!("{}", secret.context("the generated token ID is already in use: try again")?);
    Ok(())
}

async fn list_tokens(options: Options) -> Result<()> {
    let rows = open(options).await?.store().tokens().await?;
    print!("{}", tokens::list(&serde_json::from_value(serde_json::to_value(describe_tokens(rows))?)?));
    Ok(())
}

async fn revoke_token(options: Options, id: protocol::Id, confirm: &Confirm) -> Result<()> {
    confirm.ask(&format!("revoke token {id} permanently"))?;
    let entry = AuditEntry::of_command("revoke_token", format!("tokens/{id}"));
    let row = open(options).await?.tokens.revoke_token(&id, entry).await?;
    println!("Revoked token {id}, owned by {}", row.holder);
    Ok(())
}

async fn keep_tokens(options: Options, tokens::Keep { mut ids, all }: tokens::Keep) -> Result<()> {
    let backend = open(options).await?;
    if all {
        ids.extend(backend.store().tokens().await?.into_iter().filter(|row| row.is_suspended).map(|row| row.id));
    }
    for id in ids {
        let entry = AuditEntry::of_command("keep_token", format!("tokens/{id}"));
        println!("Kept token {id}, owned by {}", backend.tokens.keep_token(&id.parse()?, entry).await?.holder);
    }
    Ok(())
}

async fn register(options: Options, kitchen: protocol::Id, token_file: Option<&Path>) -> Result<()> {
    let token = token_file.map(read_token).transpose()?;
    let backend = open(options).await?;
    let entry = AuditEntry::of_command("register_kitchen", format!("kitchens/{kitchen}"));
    if backend.store().kitchen(&kitchen).await?.is_none() {
        check_new_id(&kitchen)?;
        let (name, urls, api_token) = (kitchen.to_string(), Vec::new(), String::new());
        let id = kitchen.clone();
        backend
            .kitchens
            .register(Registration { id, name, place: None, mode: Mode::Pull, urls, api_token }, entry.clone())
            .await?;
    }
    match token {
        Some(token) => backend.tokens.set_token(&kitchen, &token, entry).await?,
        None => println!("{}", backend.tokens.renew_token(&kitchen, entry).await?),
    }
    Ok(())
}

/// Reads an externally generated token. Rejects short tokens, because they could be guessed.
fn read_token(path: &Path) -> Result<String> {
    let token = brigade_host::input::read_secret(path).with_context(|| format!("--token-file {}", path.display()))?;

    anyhow::ensure!(
        token.len() >= TOKEN_LENGTH_MIN && token.chars().all(|c| c.is_ascii_graphic()),
        "--token-file {} must contain one token of at least {TOKEN_LENGTH_MIN} characters, without spaces",
        path.display()
    );
    Ok(token)
}
