//! The parts of the routes for a whole menu that kitchens and the main backend share.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use tokio::sync::Semaphore;

use brigade_api::menu::SheetFormat;

/// Menus are converted one at a time, because a large one takes a core for a second, and 100 MB or more.
static CONVERTING: Semaphore = Semaphore::const_new(1);

/// Runs a conversion on a thread that may block.
pub async fn convert<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let permit = CONVERTING.acquire().await;
    let work = move || {
        let _permit = permit;
        work()
    };
    tokio::task::spawn_blocking(work).await.expect("the conversion does not panic, and the runtime outlives its tasks")
}

/// Returns a response that a browser saves as a file.
pub fn offer_file(bytes: Vec<u8>, format: SheetFormat) -> Response {
    let disposition = match format {
        SheetFormat::Csv => "attachment; filename=\"menu.csv\"",
        SheetFormat::Xlsx => "attachment; filename=\"menu.xlsx\"",
    };
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream"),
        (header::CONTENT_DISPOSITION, disposition),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (headers, bytes).into_response()
}
