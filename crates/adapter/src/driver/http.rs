//! `--http`: sends each request to the machine's HTTP server. It must never send a request twice.

use std::error::Error as _;

use reqwest::{Client, RequestBuilder, Response, redirect};

use super::Listener;
use crate::Error;
use crate::message::{Answer, Failure, Request};
use crate::reading::{self, MESSAGE_BYTES_MAX};
use brigade_net::tls::Dialer;
use brigade_protocol::DeviceId;

pub(super) struct Http {
    client: Client,
    pub(super) url: String,
    id: DeviceId,
}

impl Http {
    pub(super) fn new(url: &str, id: DeviceId) -> Result<Self, Error> {
        let dialer = if url.starts_with("https:") { Dialer::public() } else { Dialer::plain() };
        // A reused connection can close just as a request is sent, which would leave the result unknown.
        let client = dialer.http().pool_max_idle_per_host(0).redirect(redirect::Policy::none()).build();
        let client = client.map_err(|error| Error::Config(format!("can't create an HTTP client: {error}")))?;
        Ok(Self { client, url: url.trim_end_matches('/').to_owned(), id })
    }

    pub(super) async fn post_request(&self, request: &Request, listener: &Listener) -> Answer {
        send_request(&self.id, self.client.post(format!("{}/{}", self.url, request.verb)).json(request), listener).await
    }

    /// Requests the machine's status. Returns false if the server has no status endpoint.
    pub(super) async fn get_status(&self, listener: &Listener) -> Result<bool, Failure> {
        match send_request(&self.id, self.client.get(format!("{}/status", self.url)), listener).await {
            Err(failure) if matches!(failure.code.as_str(), "HTTP_404" | "HTTP_405" | "HTTP_501") => Ok(false),
            answer => answer.map(|_| true),
        }
    }
}

async fn send_request(id: &DeviceId, request: RequestBuilder, listener: &Listener) -> Answer {
    let response = request.send().await.map_err(describe_error)?;
    let status = response.status().as_u16();
    let body = read_body(response).await?;
    let message = reading::read_body(id, &body);
    if !matches!(status, 200 | 204) && !message.as_ref().is_ok_and(|message| message.failed.is_some()) {
        return Err(Failure::new(format!("HTTP_{status}"), body));
    }
    let message = message?;
    listener(&message)?;
    message.into_answer()
}

async fn read_body(mut response: Response) -> Result<String, Failure> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(describe_error)? {
        body.extend_from_slice(&chunk);
        if body.len() > MESSAGE_BYTES_MAX {
            return Err(Failure::bad_output("the response is larger than 64 KiB"));
        }
    }
    Ok(String::from_utf8_lossy(body.trim_ascii()).into_owned())
}

/// Describes an HTTP error. The URL is omitted, because it may contain a password.
fn describe_error(error: reqwest::Error) -> Failure {
    let error = error.without_url();
    let cause = std::iter::successors(error.source(), |cause| (*cause).source()).last();
    Failure::unreachable(cause.unwrap_or(&error))
}
