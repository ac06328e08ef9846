//! Fetches a photo from its camera, for `http::routes::photos`. It must never return anything but an image with the recorded hash.

use std::time::Duration;

use tokio::sync::Semaphore;

use brigade_host::secret::digest_bytes;
use brigade_kitchen::Photo;
use brigade_net::tls::Dialer;

const BYTES_MAX: usize = 4 << 20;
const TIMEOUT: Duration = Duration::from_secs(4);

/// Limits the memory that downloads take.
static DOWNLOADS: Semaphore = Semaphore::const_new(4);

#[derive(Debug, thiserror::Error)]
pub(crate) enum Loss {
    #[error("the camera does not respond, or no longer has the photo")]
    Gone,
    #[error("the camera's file is not the photo that was judged")]
    Changed,
    #[error("the camera's file is not a JPEG, PNG or WebP image of at most 4 MiB")]
    Unsuitable,
}

/// Returns the media type and the file.
pub(crate) async fn fetch_photo(photo: &Photo) -> Result<(&'static str, Vec<u8>), Loss> {
    let file = tokio::time::timeout(TIMEOUT, download(&photo.url)).await.map_err(|_| Loss::Gone)??;
    if digest_bytes(&file) != photo.sha256 {
        return Err(Loss::Changed);
    }
    let signatures: [(&str, usize, &[u8]); 3] =
        [("image/jpeg", 0, b"\xff\xd8\xff"), ("image/png", 0, b"\x89PNG"), ("image/webp", 8, b"WEBP")];
    let found = signatures
        .into_iter()
        .find(|(_, at, signature)| file.get(*at..).is_some_and(|rest| rest.starts_with(signature)));
    Ok((found.ok_or(Loss::Unsuitable)?.0, file))
}

async fn download(url: &str) -> Result<Vec<u8>, Loss> {
    let _permit = DOWNLOADS.acquire().await;
    let dialer = Dialer::for_urls([url], None).map_err(|_| Loss::Gone)?;
    let client = dialer.http().redirect(reqwest::redirect::Policy::none()).build().map_err(|_| Loss::Gone)?;
    let mut response =
        client.get(url).send().await.ok().filter(|response| response.status().is_success()).ok_or(Loss::Gone)?;
    let mut file = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(|_| Loss::Gone)? {
        file.extend_from_slice(&chunk);
        if file.len() > BYTES_MAX {
            return Err(Loss::Unsuitable);
        }
    }
    Ok(file)
}

#[cfg(test)]
mod tests {
    use axum::response::Redirect;
    use axum::routing::get;

    use super::*;

    const IMAGE: &[u8] = b"\x89PNG of a pizza";

    #[tokio::test]
    async fn only_an_image_with_the_recorded_hash_is_returned() {
        let camera = axum::Router::new()
            .route("/image", get(IMAGE))
            .route("/page", get("<script>"))
            .route("/huge", get(IMAGE.repeat(BYTES_MAX / 10)))
            .route("/moved", get(Redirect::temporary("/image")));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(axum::serve(listener, camera).into_future());
        let fetch = async |name: &str, judged: &[u8]| {
            fetch_photo(&Photo { sha256: digest_bytes(judged), url: format!("http://{address}/{name}"), review: false })
                .await
        };
        assert_eq!(fetch("image", IMAGE).await.unwrap(), ("image/png", IMAGE.to_vec()));
        assert!(matches!(fetch("image", b"another").await, Err(Loss::Changed)));
        assert!(matches!(fetch("page", b"<script>").await, Err(Loss::Unsuitable)));
        assert!(matches!(fetch("huge", IMAGE).await, Err(Loss::Unsuitable)));
        assert!(matches!(fetch("moved", IMAGE).await, Err(Loss::Gone)));
        assert!(matches!(fetch("deleted", IMAGE).await, Err(Loss::Gone)));
    }
}
