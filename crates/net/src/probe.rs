//! Probes of a link. Each is larger than one packet in both directions, because a wrong MTU lets small messages pass.

use std::time::Duration;

/// More than the 1,500 bytes of an Ethernet packet.
pub const PADDING_BYTES: usize = 2_000;

/// A file that the APIs of a kitchen and of the backend serve without a token.
pub const FILE: &str = "/brigade.css";

pub fn write_padding() -> String {
    "-".repeat(PADDING_BYTES)
}

/// Returns true if the API at `url` answers within `limit`. A refusal counts too, because a proxy may admit only some paths.
pub async fn probe_api(client: &reqwest::Client, url: &str, limit: Duration) -> bool {
    let request = client.get(format!("{url}{FILE}")).header("brigade-padding", write_padding()).timeout(limit);
    match request.send().await {
        Ok(response) => !response.status().is_server_error() && response.bytes().await.is_ok(),
        Err(_) => false,
    }
}
