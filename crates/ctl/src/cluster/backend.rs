//! `brigade ctl backend`: connects the kitchen to its main backend.

use clap::Subcommand;
use reqwest::Method;
use serde_json::json;

use brigade_api::kitchen::enrolment::{ConnectBody, ConnectionView};

use crate::confirm::Confirm;
use crate::{Failure, Out, Session, text};

const PATH: &str = "/v1/backend/connection";

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Backend {
    /// Show the backend's address.
    #[default]
    Show,
    /// Connect to a backend, without a restart.
    Connect {
        /// Code from `brigade backend init` or `brigade backend invite`.
        code: String,
    },
    /// Stop taking orders from the backend.
    Disconnect {
        #[command(flatten)]
        confirm: Confirm,
    },
}

pub async fn run(session: &Session, backend: Backend, out: Out<'_>) -> Result<(), Failure> {
    let answer = match backend {
        Backend::Show => session.client.get(PATH).await?,
        Backend::Connect { code } => session.client.send(Method::POST, PATH, json!(ConnectBody { code })).await?,
        Backend::Disconnect { confirm } => {
            confirm.ask("end the exchange with the backend, even for its open orders")?;
            session.client.send(Method::DELETE, PATH, json!({})).await?
        }
    };
    session.print(out, &answer, |view: &ConnectionView| match (view.urls.is_empty(), view.configured) {
        (true, true) => "The backend polls this kitchen.\n".to_owned(),
        (true, false) => "This kitchen has no backend.\n".to_owned(),
        (false, _) => format!("This kitchen takes orders from {}\n", text(&view.urls)),
    })
}
