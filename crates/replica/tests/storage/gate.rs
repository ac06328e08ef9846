//! Holds back a replica's messages, as a slow link would.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use tokio::sync::watch;

/// The messages that a closed gate holds back, by the path of their route.
#[derive(Clone, Copy, PartialEq)]
pub enum Messages<'a> {
    Requests(&'a str),
    Responses(&'a str),
}

/// Stands in front of a replica's peer server. Starts open.
#[derive(Clone, Default)]
pub struct Gate {
    held: watch::Sender<Option<Messages<'static>>>,
}

impl Gate {
    pub fn close(&self, messages: Messages<'static>) {
        self.held.send_replace(Some(messages));
    }

    pub fn open(&self) {
        self.held.send_replace(None);
    }

    pub async fn wait_for_message(&self) {
        super::support::wait_for("a message at the gate", || (self.held.receiver_count() > 0).then_some(())).await;
    }

    async fn pass(&self, message: Messages<'_>) {
        if *self.held.borrow() == Some(message) {
            self.held.subscribe().wait_for(Option::is_none).await.unwrap();
        }
    }
}

pub async fn hold_back(State(gate): State<Gate>, request: Request, next: Next) -> Response {
    let path = request.uri().path().to_owned();
    gate.pass(Messages::Requests(&path)).await;
    let response = next.run(request).await;
    gate.pass(Messages::Responses(&path)).await;
    response
}
