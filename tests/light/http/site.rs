//! A kitchen that requires tokens, with one recipe and three idle devices, for tests with several callers.

use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::{Command, Rules};
use brigade_replica::RaftNode;
use reqwest::StatusCode;
use serde_json::Value;

use crate::http::doors::{ADMIN, add, closed};
use crate::http::remake::announce_devices;
use crate::http::support::{Answer, Kitchen, client, send};

pub struct Site {
    pub kitchen: Kitchen,
    pub root: User,
}

/// A caller with a token.
pub struct User {
    pub api: String,
    pub token: String,
}

impl Site {
    pub async fn open() -> Self {
        let kitchen = Kitchen::with_access(1, closed()).await;
        let site = Self { root: User { api: kitchen.url(1, ""), token: ADMIN.to_owned() }, kitchen };
        announce_devices(site.node()).await;
        site.apply(Command::PutRecipe { recipe: built_in_menu().remove(0) }).await;
        site
    }

    /// Restores the kitchen from a backup with the given rules, and points the users to it.
    pub async fn restore_as_old(self, rules: Rules, users: &mut [&mut User]) -> Self {
        let kitchen = self.kitchen.restore_as_old(rules, closed()).await;
        users.iter_mut().for_each(|user| user.api = kitchen.url(1, ""));
        Self { root: User { api: kitchen.url(1, ""), ..self.root }, kitchen }
    }

    pub fn node(&self) -> &RaftNode {
        &self.kitchen.members[&1].node
    }

    /// Applies a command as the node in charge.
    pub async fn apply(&self, command: Command) {
        let epoch = self.node().with_kitchen(brigade_kitchen::Kitchen::epoch);
        self.node().propose(command, Some(epoch)).await.unwrap();
    }

    pub async fn add_user(&self, name: &str, role: &str) -> User {
        User { api: self.root.api.clone(), token: add(&self.kitchen, name, role).await }
    }
}

impl User {
    /// Sends a request. A null body is omitted.
    pub async fn ask(&self, method: &str, path: &str, body: Value) -> Answer {
        let request = client().request(method.parse().unwrap(), format!("{}{path}", self.api));
        let request = request.bearer_auth(&self.token).header("idempotency-key", "new");
        send(if body.is_null() { request } else { request.json(&body) }).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Answer {
        self.ask("POST", path, body).await
    }

    pub async fn read(&self, path: &str) -> Value {
        self.ask("GET", path, Value::Null).await.expect(StatusCode::OK)
    }
}
