//! Sends the whole menu to the backend, so that head office can start from it, and sees which limits a change would remove. A report has
//! only what shops see. Cooking does not depend on this.

use std::time::Duration;

use tokio::time::sleep;
use tracing::warn;

use brigade_api::menu::MenuDocumentBody;
use brigade_kitchen::Kitchen;
use brigade_menu::{collect_menu, describe_menu};
use brigade_web::menu::convert;

use super::client::BackendClient;
use super::exchange::Error;
use super::recall;
use crate::leader::tenure::Shared;

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Pause after the backend has not responded.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Pause after a refusal.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(600);

/// Sends the menu at the start, after each change, and after the backend has lost data.
pub(super) async fn send_menus(shared: &Shared, client: &BackendClient) {
    let (mut sent, mut last_recall) = (None, None);
    let mut has_failed = false;
    loop {
        sleep(CHECK_EVERY).await;
        let recall = recall::find_pending(&shared.status.borrow());
        if recall.is_some() && std::mem::replace(&mut last_recall, recall) != recall {
            sent = None;
        }
        if sent == Some(shared.node.with_kitchen(Kitchen::menu_revision)) {
            continue;
        }
        match send_menu(shared, client).await {
            Ok(revision) => {
                sent = Some(revision);
                has_failed = false;
            }
            Err(error) if error.is_rejection() => {
                warn!(%error, "The backend did not take the menu, so head office can't see its times and limits: {error}");
                sleep(ASK_AGAIN_AFTER).await;
            }
            Err(error) => {
                if !std::mem::replace(&mut has_failed, true) {
                    warn!(%error, "Could not send the menu to the backend, and will keep trying: {error}");
                }
                sleep(RETRY_AFTER).await;
            }
        }
    }
}

async fn send_menu(shared: &Shared, client: &BackendClient) -> Result<u64, Error> {
    let (menu, revision) =
        shared.node.with_kitchen(|kitchen| (collect_menu(kitchen.recipes().cloned()), kitchen.menu_revision()));
    let menu = convert(move || describe_menu(&menu, revision).menu).await;
    client.put_menu(&MenuDocumentBody { revision, menu, ..MenuDocumentBody::default() }).await.map(|()| revision)
}
