//! Stores the whole menu that each kitchen has last sent.

use std::collections::BTreeMap;

use sqlx::AnyConnection;

use brigade_api::menu::MenuDocument;
use brigade_protocol::Id;

use crate::store::{Error, Store, id, int, json, number, text, to_json};

/// Identifies a stored menu.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MenuStamp {
    pub revision: u64,
    /// Equal for menus that differ only in their prices, so that a preview reads each of a chain's menus only once.
    pub digest: String,
}

impl Store {
    pub(crate) async fn menu_stamps(&self) -> Result<BTreeMap<Id, MenuStamp>, Error> {
        let rows = sqlx::query("SELECT kitchen, revision, digest FROM kitchen_menus").fetch_all(&self.read).await?;
        let read = |row| {
            let stamp = MenuStamp { revision: number(row, "revision")?, digest: text(row, "digest")? };
            Ok((id(&text(row, "kitchen")?)?, stamp))
        };
        rows.iter().map(read).collect()
    }

    /// Returns a kitchen's menu, and its revision.
    pub(crate) async fn kitchen_menu(&self, kitchen: &Id) -> Result<Option<(MenuDocument, u64)>, Error> {
        let query = sqlx::query("SELECT revision, body FROM kitchen_menus WHERE kitchen = $1").bind(kitchen.as_str());
        let read = |row| Ok((json(&text(&row, "body")?, "a kitchen's menu")?, number(&row, "revision")?));
        query.fetch_optional(&self.read).await?.map(read).transpose()
    }

    pub(crate) async fn menu_revision(&self, kitchen: &Id) -> Result<Option<u64>, Error> {
        let query = sqlx::query("SELECT revision FROM kitchen_menus WHERE kitchen = $1").bind(kitchen.as_str());
        query.fetch_optional(&self.read).await?.map(|row| number(&row, "revision")).transpose()
    }
}

pub(crate) async fn put_kitchen_menu(
    connection: &mut AnyConnection,
    kitchen: &Id,
    stamp: &MenuStamp,
    menu: &MenuDocument,
) -> Result<(), Error> {
    let sql = "INSERT INTO kitchen_menus (kitchen, revision, digest, body) VALUES ($1, $2, $3, $4) \
               ON CONFLICT (kitchen) DO UPDATE SET revision = $2, digest = $3, body = $4";
    let query = sqlx::query(sql).bind(kitchen.as_str()).bind(int(stamp.revision)).bind(stamp.digest.as_str());
    query.bind(to_json(menu)).execute(connection).await?;
    Ok(())
}
