//! `brigade ctl config`: shows and changes the settings that the kitchen stores for all its nodes.

use clap::Subcommand;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::kitchen::upkeep::{ConfigurationBody, ConfigurationView};
use brigade_host::input;

use crate::confirm::Confirm;
use crate::output::table::table;
use crate::{Failure, Out, Session, text};

const PATH: &str = "/v1/cluster/configuration";

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Configuration {
    /// Show the values that all nodes follow.
    #[default]
    Show,
    /// Change values on all nodes, without a restart.
    #[command(after_help = "Examples:\n  brigade ctl config set site.time_zone=Europe/Rome guests_keep_days=30\n  \
                            brigade ctl config set 'backend.urls=[\"https://office:8443\"]' backend.token_file=token")]
    Set {
        /// A key and its value; files are read on this machine.
        #[arg(required = true, value_name = "KEY=VALUE", value_parser = split_pair)]
        values: Vec<(String, String)>,
    },
    /// Restore the defaults of keys, or remove the backend.
    Unset {
        /// A key, or `backend` for that whole section.
        #[arg(required = true, value_name = "KEY")]
        keys: Vec<String>,
        #[command(flatten)]
        confirm: Confirm,
    },
}

pub async fn run(session: &Session, action: Configuration, out: Out<'_>) -> Result<(), Failure> {
    let values = match action {
        Configuration::Show => return session.print(out, &session.client.get(PATH).await?, show_values),
        Configuration::Set { values } => {
            values.iter().map(|(key, value)| read_value(key, value)).collect::<Result<_, _>>()?
        }
        Configuration::Unset { keys, confirm } => {
            confirm.ask(&format!("unset {} on all nodes", keys.join(", ")))?;
            keys.into_iter().map(|key| (key, Value::Null)).collect()
        }
    };
    let answer = session.client.send(Method::PATCH, PATH, json!(ConfigurationBody { values })).await?;
    session.print(out, &answer, |view: &ConfigurationView| {
        format!(
            "{}\nIf the headline now names a node's file, remove the key there, and restart that node.\n",
            show_values(view)
        )
    })
}

fn split_pair(pair: &str) -> Result<(String, String), &'static str> {
    let (key, value) = pair.split_once('=').ok_or("use KEY=VALUE, such as site.time_zone=Europe/Rome")?;
    Ok((key.to_owned(), value.to_owned()))
}

/// A value is JSON, or else a text. A key that names a file gets that file's content.
fn read_value(key: &str, value: &str) -> Result<(String, Value), Failure> {
    let unreadable = |why| Failure::File { path: value.into(), why };
    Ok(match key {
        "backend.token" => (key.to_owned(), json!(value)),
        "backend.token_file" => ("backend.token".to_owned(), json!(input::read_secret(value).map_err(unreadable)?)),
        "backend.ca" | "webhooks.ca" => (key.to_owned(), json!(input::read_text(value).map_err(unreadable)?)),
        _ => (key.to_owned(), serde_json::from_str(value).unwrap_or_else(|_| json!(value))),
    })
}

fn show_values(view: &ConfigurationView) -> String {
    let show = |(key, value): (&String, &Value)| match value {
        Value::String(pem) if pem.contains("-----BEGIN") => [text(key), "(certificate)".to_owned()],
        value => [text(key), text(value)],
    };
    table(["KEY", "VALUE"], view.values.iter().map(show))
}
