//! `brigade ctl label`: writes a pizza's label to a file or to standard output.

use std::io::{self, IsTerminal};
use std::path::PathBuf;

use clap::Args;
use serde_json::{Value, json};

use super::escape;
use crate::{Failure, Out, Session};

#[derive(Clone, Debug, Args)]
pub struct Label {
    /// Pizza ID, such as 17.2.0. `orders show` lists the IDs.
    pizza: String,
    /// File format; zpl is for Zebra printers.
    #[arg(long, default_value = "png", value_parser = ["png", "zpl"])]
    format: String,
    /// Width and height, such as 57x32 (mm) or 4x6in. [default: the site's]
    #[arg(long)]
    size: Option<String>,
    /// Resolution of the printer. [default: the site's]
    #[arg(long, value_parser = ["203", "300", "600"])]
    dpi: Option<String>,
    /// Language of the label, such as en or it. [default: the site's]
    #[arg(long)]
    language: Option<String>,
    /// Output file. [default: standard output, or PIZZA.FORMAT if standard output is a terminal]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

pub async fn run(session: &Session, label: Label, out: Out<'_>) -> Result<(), Failure> {
    let (pizza, format) = (escape(&label.pizza), label.format);
    let choices = [("size", label.size), ("dpi", label.dpi), ("language", label.language)];
    let query: String =
        choices.into_iter().filter_map(|(name, value)| Some(format!("&{name}={}", escape(&value?)))).collect();
    let file =
        session.client.download(&format!("/v1/pizzas/{pizza}/label?format={format}{query}"), || Ok(Vec::new())).await?;
    let Some(path) = label.out.or_else(|| io::stdout().is_terminal().then(|| format!("{pizza}.{format}").into()))
    else {
        return Ok(out.write_all(&file)?);
    };
    std::fs::write(&path, file)?;
    session.print(out, &json!({ "file": path.to_string_lossy() }), |_: &Value| format!("Wrote {}\n", path.display()))
}
