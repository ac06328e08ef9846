//! Keeps the whole menus that kitchens serve. A kitchen in pull mode sends its menu, and the poller fetches that of any other.

use brigade_api::FieldError;
use brigade_api::menu::MenuDocument;
use brigade_menu::{Menu, encode_without_prices, expand_menu};
use brigade_protocol::Id;
use brigade_protocol::exchange::Report;
use brigade_web::menu::convert;

use super::ConfigurationError;
use crate::store::{self, Error, MenuStamp, Store};

/// Returns the revision of the kitchen's menu.
pub(crate) fn find_menu_revision(report: &Report) -> Option<u64> {
    report.statistics.get("menu_revision").copied()
}

/// Returns false if the kitchen has reported a later menu than the stored one.
pub(crate) fn is_current(revision: u64, report: &Report) -> bool {
    find_menu_revision(report).is_some_and(|reported| reported <= revision)
}

pub(crate) async fn keep_menu(
    store: &Store,
    kitchen: Id,
    revision: u64,
    document: MenuDocument,
) -> Result<(), ConfigurationError> {
    let (digest, document) = convert(move || {
        let digest = |menu: Menu| brigade_host::secret::digest(&encode_without_prices(&menu));
        (expand_menu(&document).map(digest), document)
    })
    .await;
    let stamp = MenuStamp { revision, digest: digest.map_err(|why| FieldError::new("menu", why))? };
    Ok(store
        .write(move |c| Box::pin(async move { store::put_kitchen_menu(c, &kitchen, &stamp, &document).await }))
        .await?)
}

/// Returns a kitchen's recipes, and the revision of its menu.
pub(crate) async fn read_menu(store: &Store, kitchen: &Id) -> Result<Option<(Menu, u64)>, Error> {
    let Some((document, revision)) = store.kitchen_menu(kitchen).await? else { return Ok(None) };
    let menu = convert(move || expand_menu(&document)).await.map_err(Error::Content)?;
    Ok(Some((menu, revision)))
}
