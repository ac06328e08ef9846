//! The `brigade-conform` command. Prints the report as text or JSON.

use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::Parser;
use serde_json::json;

use brigade_conform::{Error, Hand, Hands, Options, Report, Slot, list};
use brigade_net::tls::Dialer;
use brigade_protocol::signature::SigningKey;
use brigade_protocol::{DeviceId, Id};

/// Exit code if the broker or the device can't be reached.
const UNREACHABLE: u8 = 3;

/// Check a device against every rule of the device protocol
#[derive(Parser)]
#[command(
    version,
    max_term_width = 100,
    after_help = "Exit codes: 0 no rule broken, 1 rules broken or another controller active, 2 invalid arguments, \
    3 broker or device unreachable.\n\
    This command acts as the device's controller. Use the name of a kitchen in which no other controller is active."
)]
struct Args {
    /// Device ID
    #[arg(required_unless_present = "list")]
    device: Option<DeviceId>,
    /// Broker that the device uses
    #[arg(long, value_name = "URL", default_value = "mqtt://127.0.0.1:1883")]
    broker: String,
    /// CA certificate (PEM) for mqtts:// [default: system trust store]
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// Kitchen name
    #[arg(long, default_value = "demo")]
    kitchen: Id,
    /// MQTT user name; the password is read from BROKER_PASSWORD
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Sign messages with this test key; never use a real kitchen's key
    #[arg(long, value_name = "FILE")]
    signing_key_file: Option<PathBuf>,
    /// Check only the given rule (R4.2) or group of rules (R4); repeatable
    #[arg(long, value_name = "RULE", value_delimiter = ',')]
    only: Vec<String>,
    /// Shell command that power-cycles the device
    #[arg(long, value_name = "COMMAND")]
    power_cycle: Option<String>,
    /// Shell command that succeeds if the machine is stationary
    ///
    /// It runs after a cancellation (R10.1), a watchdog failure (R9.2) and a power cycle (R1.4).
    #[arg(long, value_name = "COMMAND")]
    still: Option<String>,
    /// Let a robot load and unload this slot, such as oven1/0
    ///
    /// The slot must be empty. A robot that only unloads needs --load and --clear, or a terminal.
    #[arg(long, value_name = "OVEN/SLOT")]
    transfers: Option<Slot>,
    /// Shell command that puts an object into the oven's first slot
    #[arg(long, value_name = "COMMAND", requires = "clear")]
    load: Option<String>,
    /// Shell command that empties the oven's first slot
    #[arg(long, value_name = "COMMAND", requires = "load")]
    clear: Option<String>,
    /// Simulate loading and emptying the oven; works only with `brigade device`
    #[arg(long, conflicts_with = "load")]
    simulated: bool,
    /// Seconds to wait for the device's first message
    #[arg(long, value_name = "SECONDS", default_value_t = 15)]
    patience_s: u64,
    /// Print JSON instead of text
    #[arg(long)]
    json: bool,
    /// List all rules, marking those that can't be checked externally
    #[arg(long)]
    list: bool,
}

#[tokio::main]
async fn main() -> ExitCode {
    let args = Args::parse();
    if args.list {
        print_rules(args.json);
        return ExitCode::SUCCESS;
    }
    match judge(&args).await {
        Ok(report) if report.failed().is_empty() => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            let code = match error.downcast_ref::<Error>() {
                Some(Error::Broker(_) | Error::Absent { .. }) => ExitCode::from(UNREACHABLE),
                Some(Error::NoRule(_)) => ExitCode::from(2),
                Some(Error::Busy { .. }) | None => ExitCode::FAILURE,
            };
            eprintln!("brigade-conform: {error:#}");
            code
        }
    }
}

async fn judge(args: &Args) -> Result<Report> {
    let options = args.options()?;
    let hands = args.hands(&options);
    let report = brigade_conform::run(options, hands, args.transfers.clone(), |finding| {
        if !args.json {
            print_text(&finding.lines());
        }
    })
    .await?;
    match args.json {
        true => print_text(&(serde_json::to_string_pretty(&report)? + "\n")),
        false => {
            let not_checkable = report.findings.iter().filter(|finding| finding.is_not_checkable());
            not_checkable.for_each(|finding| print_text(&finding.lines()));
            print_text(&format!("\n{}", report.summary()));
        }
    }
    Ok(report)
}

/// Prints to standard output. Errors from a closed pipe (`| head`) are ignored, because a run must not be aborted while the device is
/// moving.
fn print_text(text: &str) {
    if let Err(error) = std::io::stdout().write_all(text.as_bytes())
        && error.kind() != std::io::ErrorKind::BrokenPipe
    {
        eprintln!("brigade-conform: can't write to standard output: {error}");
    }
}

fn print_rules(is_json: bool) {
    let rules = list();
    if is_json {
        let line = |(rule, reason): &(brigade_conform::Rule, Option<&str>)| json!({ "rule": rule.id, "section": rule.section, "says": rule.says, "not_checkable": reason });
        return print_text(&format!("{:#}\n", json!(rules.iter().map(line).collect::<Vec<_>>())));
    }
    for (rule, reason) in rules {
        print_text(&format!("{:<6} {}\n", rule.id, rule.says));
        if let Some(reason) = reason {
            print_text(&format!("{:6}   not checkable from outside: {reason}\n", ""));
        }
    }
}

fn read_signing_key(path: &Path) -> Result<SigningKey> {
    let text = brigade_host::input::read_text(path).with_context(|| format!("can't read {}", path.display()))?;
    let key: SigningKey = text.parse().with_context(|| format!("{} is invalid", path.display()))?;
    eprintln!("The device must trust the public key {}", key.public_key());
    Ok(key)
}

impl Args {
    fn options(&self) -> Result<Options> {
        let credentials = match &self.user {
            None => None,
            Some(user) => {
                let password =
                    std::env::var("BROKER_PASSWORD").context("--user requires the password in BROKER_PASSWORD")?;
                Some((user.clone(), password))
            }
        };
        Ok(Options {
            broker: self.broker.clone(),
            credentials,
            signing_key: self.signing_key_file.as_deref().map(read_signing_key).transpose()?,
            dialer: Dialer::for_urls([self.broker.as_str()], self.ca.as_deref())?,
            kitchen: self.kitchen.clone(),
            device: self.device.clone().context("the device ID is missing")?,
            only: self.only.clone(),
            patience_ms: self.patience_s.saturating_mul(1_000),
        })
    }

    /// Returns the method for each manual step. A step is either performed by the given command, simulated, or left to a person at the
    /// terminal.
    fn hands(&self, options: &Options) -> Hands {
        let is_terminal = std::io::stdin().is_terminal() && std::io::stderr().is_terminal();
        let hand = |command: &Option<String>| match command {
            Some(command) => Hand::Command(command.clone()),
            None if self.simulated => Hand::World(Box::new(options.clone())),
            None if is_terminal => Hand::Person,
            None => Hand::Missing,
        };
        let power_cycle = match &self.power_cycle {
            Some(command) => Hand::Command(command.clone()),
            None if is_terminal && !self.simulated => Hand::Person,
            None => Hand::Missing,
        };
        let still = self.still.clone().map_or(Hand::Missing, Hand::Command);
        Hands { power_cycle, load: hand(&self.load), clear: hand(&self.clear), still }
    }
}
