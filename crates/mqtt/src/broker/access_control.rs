//! Authenticates the embedded broker's clients and authorizes their publish and subscribe requests. This module reads the same password and
//! ACL files as mosquitto, so devices are enrolled the same way for both brokers.
//!
//! Every client needs a user name and that user's key. The files are reloaded while the broker is running, and clients whose keys are no
//! longer valid are disconnected. If a file can't be parsed, the previous users and rules stay in effect, and a warning is logged.

use std::collections::BTreeMap;
use std::future::Future;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use mqtt5::broker::auth::{AuthProvider, AuthResult};
use mqtt5::broker::router::MessageRouter;
use mqtt5::packet::connect::ConnectPacket;
use mqtt5::protocol::v5::reason_codes::ReasonCode;
use parking_lot::{Mutex, MutexGuard, RwLock, RwLockReadGuard};
use tokio::sync::Notify;

use super::access::{Access, AccessFiles};
use super::password;
use super::rules::Rules;

/// Interval between reloads of the files.
const RELOAD_INTERVAL: Duration = Duration::from_secs(2);

/// Authenticates and authorizes the embedded broker's clients.
pub(super) struct AccessControl {
    access: Access,
    known: RwLock<AccessFiles>,
    clients: Mutex<AdmittedClients>,
}

/// Admitted clients, keyed by client ID and user name. The client ID alone is not unique, because a node keeps its client ID when it
/// switches to another user name.
type AdmittedClients = BTreeMap<(String, String), AdmittedClient>;

struct AdmittedClient {
    /// Hash of the key that the client authenticated with.
    hash: String,
    /// True if the client was not connected at the last check. A client is evicted only if two consecutive checks find it disconnected,
    /// because it may still have been connecting at the first check.
    was_away: bool,
}

type AuthFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

impl AccessControl {
    pub(super) fn new(access: Access) -> Result<Self, String> {
        let known = RwLock::new(AccessFiles::read(&access)?);
        Ok(Self { access, known, clients: Mutex::default() })
    }

    /// Reloads the files periodically, and whenever `reload` is notified.
    pub(super) async fn follow(self: Arc<Self>, router: Arc<MessageRouter>, reload: Arc<Notify>) {
        loop {
            let is_requested = tokio::time::timeout(RELOAD_INTERVAL, reload.notified()).await.is_ok();
            for client_id in self.reload() {
                router.disconnect_client(&client_id).await;
            }
            if is_requested {
                continue;
            }
            let clients: Vec<String> = self.admitted_clients().keys().map(|(client_id, _)| client_id.clone()).collect();
            let mut connected = Vec::new();
            for client_id in clients {
                if router.is_connected(&client_id).await {
                    connected.push(client_id);
                }
            }
            self.forget_all_but(&connected);
        }
    }

    /// Reloads the files if they have changed, and returns the IDs of the clients to disconnect. A client is disconnected if its key has
    /// changed. It is also disconnected if its rules have changed, because its existing subscriptions may no longer be allowed.
    fn reload(&self) -> Vec<String> {
        let new = match AccessFiles::read(&self.access) {
            Ok(new) if new == *self.known() => return Vec::new(),
            Ok(new) => new,
            Err(error) => {
                tracing::warn!(%error, "The embedded broker could not load the new users and rules, so the old ones stay in effect: {error}");
                return Vec::new();
            }
        };
        // Acquire the locks in the same order as `admit`, to avoid a deadlock.
        let mut known = self.known.write();
        let clients = self.admitted_clients();
        let must_disconnect = |user: &String, client: &AdmittedClient| {
            new.rules.differ_for(user, &known.rules) || new.hashes.get(user) != Some(&client.hash)
        };
        let gone = clients.iter().filter(|((_, user), client)| must_disconnect(user, client));
        let gone: Vec<String> = gone.map(|((client_id, _), _)| client_id.clone()).collect();
        let users = new.hashes.len();
        *known = new;
        tracing::info!(
            users,
            ended = gone.len(),
            "The embedded broker loaded new users and rules: {users} users; closing {} connections",
            gone.len()
        );
        gone
    }

    /// Evicts clients that were offline for two consecutive checks.
    fn forget_all_but(&self, connected: &[String]) {
        self.admitted_clients().retain(|(client_id, _), client| {
            let is_away = !connected.contains(client_id);
            let was_away = std::mem::replace(&mut client.was_away, is_away);
            !(is_away && was_away)
        });
    }

    /// Returns the user name if the client is admitted, or the reason why it is rejected.
    fn admit(&self, client_id: &str, user: Option<&str>, key: Option<&[u8]>) -> Result<String, &'static str> {
        let user = user.ok_or("it sent no user name")?;
        let key = key.ok_or("it sent no key")?;
        // If a user name with these characters were substituted into a topic pattern, the user could gain access to other topics. mosquitto
        // rejects these characters too.
        if user.contains(['+', '#', '/']) {
            return Err("its user name contains +, # or /");
        }
        let known = self.known();
        let hash = known.hashes.get(user).ok_or("its user name is unknown")?;
        let is_right = std::str::from_utf8(key).is_ok_and(|key| password::is_hash_of(hash, key));
        if !is_right {
            return Err("its key is wrong");
        }
        if !super::client_id::belongs_to(&known, client_id, user) {
            return Err("its client ID does not belong to its user: use KITCHEN.USER, USER or USER:ANYTHING");
        }
        let client = AdmittedClient { hash: hash.clone(), was_away: false };
        // Register the client while `known` is still locked. A concurrent reload is then guaranteed to see the client, and disconnects it
        // if its key has changed.
        self.admitted_clients().insert((client_id.to_owned(), user.to_owned()), client);
        Ok(user.to_owned())
    }

    /// Returns true if the user exists and `rule` allows the request. Removing a user from the password file revokes their permissions
    /// immediately, even if they are still connected.
    fn is_allowed(&self, user: Option<&str>, rule: impl Fn(&Rules, &str) -> bool) -> bool {
        let known = self.known();
        user.is_some_and(|user| known.hashes.contains_key(user) && rule(&known.rules, user))
    }

    fn known(&self) -> RwLockReadGuard<'_, AccessFiles> {
        self.known.read()
    }

    fn admitted_clients(&self) -> MutexGuard<'_, AdmittedClients> {
        self.clients.lock()
    }
}

impl AuthProvider for AccessControl {
    fn authenticate<'a>(
        &'a self,
        connect: &'a ConnectPacket,
        _: SocketAddr,
    ) -> AuthFuture<'a, mqtt5::Result<AuthResult>> {
        let (client, user) = (connect.client_id.as_str(), connect.username.as_deref());
        let admitted = self.admit(client, user, connect.password.as_deref());
        if let Err(why) = admitted {
            let user = user.unwrap_or_default();
            tracing::info!(client, user, "The embedded broker rejected client {client}: {why}");
        }
        let answer = match admitted {
            Ok(user) => AuthResult::success_with_user(user),
            Err(_) => AuthResult::fail(ReasonCode::NotAuthorized),
        };
        Box::pin(std::future::ready(Ok(answer)))
    }

    fn authorize_publish<'a>(&'a self, _: &str, user: Option<&'a str>, topic: &'a str) -> AuthFuture<'a, bool> {
        Box::pin(std::future::ready(self.is_allowed(user, |rules, user| rules.may_write(user, topic))))
    }

    fn authorize_subscribe<'a>(&'a self, _: &str, user: Option<&'a str>, filter: &'a str) -> AuthFuture<'a, bool> {
        Box::pin(std::future::ready(self.is_allowed(user, |rules, user| rules.may_read(user, filter))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An `AccessControl` with its files in a temporary directory.
    struct Fixture {
        dir: tempfile::TempDir,
        access_control: AccessControl,
    }

    const RULES: &str = "pattern write k/%u/facts\npattern read k/%u/cmd\n";

    fn line(user: &str, key: &str) -> String {
        format!("{user}:{}\n", password::hash(key, b"salt", 1))
    }

    impl Fixture {
        fn new(passwords: &str) -> Self {
            let dir = tempfile::tempdir().unwrap();
            let file = |name: &str, text: &str| {
                std::fs::write(dir.path().join(name), text).unwrap();
                dir.path().join(name)
            };
            let access = Access { password_file: file("passwd", passwords), acl_file: file("acl", RULES) };
            Self { access_control: AccessControl::new(access).unwrap(), dir }
        }

        fn write(&self, name: &str, text: &str) {
            std::fs::write(self.dir.path().join(name), text).unwrap();
        }

        fn admits(&self, client_id: &str, user: Option<&str>, key: Option<&str>) -> bool {
            self.access_control.admit(client_id, user, key.map(str::as_bytes)).is_ok()
        }

        fn may_publish(&self, user: Option<&str>, topic: &str) -> bool {
            self.access_control.is_allowed(user, |rules, user| rules.may_write(user, topic))
        }
    }

    #[test]
    fn admit_requires_known_user_and_matching_key() {
        let fixture = Fixture::new(&[line("robot1", "one"), line("robot2", "two"), line("a/b", "three")].concat());
        assert!(fixture.admits("robot1", Some("robot1"), Some("one")));
        let refused = [
            (None, None),
            (None, Some("one")),
            (Some("robot1"), None),
            (Some("robot1"), Some("")),
            (Some("robot1"), Some("two")),
            (Some("robot3"), Some("one")),
            (Some("a/b"), Some("three")),
        ];
        for (user, key) in refused {
            assert!(!fixture.admits(user.unwrap_or("c"), user, key), "{user:?} {key:?}");
        }
        assert!(
            fixture.may_publish(Some("robot1"), "k/robot1/facts")
                && !fixture.may_publish(Some("robot1"), "k/robot2/facts")
        );
        assert!(!fixture.may_publish(None, "k/robot1/facts"), "a client without a user name has no permissions");
    }

    #[test]
    fn only_users_with_changed_or_removed_keys_are_disconnected() {
        let fixture = Fixture::new(&[line("robot1", "one"), line("robot2", "two"), line("robot3", "three")].concat());
        for (user, key) in [("robot1", "one"), ("robot2", "two"), ("robot3", "three")] {
            assert!(fixture.admits(user, Some(user), Some(key)));
        }
        assert!(fixture.access_control.reload().is_empty(), "nothing has changed");
        fixture.write("passwd", &[line("robot1", "new"), line("robot2", "two")].concat());
        assert_eq!(fixture.access_control.reload(), ["robot1", "robot3"]);
        assert!(
            !fixture.may_publish(Some("robot3"), "k/robot3/facts"),
            "a user removed from the file must lose its permissions"
        );
        assert!(
            !fixture.admits("robot1", Some("robot1"), Some("one"))
                && fixture.admits("robot1", Some("robot1"), Some("new"))
        );
    }

    #[test]
    fn acl_change_disconnects_all_clients_unless_files_are_invalid() {
        let fixture = Fixture::new(&line("robot1", "one"));
        assert!(fixture.admits("robot1", Some("robot1"), Some("one")));
        fixture.write("acl", "pattern deny k/%u/facts\n");
        assert!(fixture.access_control.reload().is_empty() && fixture.may_publish(Some("robot1"), "k/robot1/facts"));
        fixture.write("passwd", "robot1:secret\n");
        fixture.write("acl", RULES);
        assert!(fixture.access_control.reload().is_empty() && fixture.admits("robot1", Some("robot1"), Some("one")));
        fixture.write("passwd", &line("robot1", "one"));
        fixture.write("acl", "pattern read k/%u/cmd\n");
        assert_eq!(fixture.access_control.reload(), ["robot1"]);
        assert!(!fixture.may_publish(Some("robot1"), "k/robot1/facts"));
    }

    #[test]
    fn rules_for_another_user_disconnect_nobody() {
        let fixture = Fixture::new(&line("robot1", "one"));
        assert!(fixture.admits("robot1", Some("robot1"), Some("one")));
        fixture.write("acl", &format!("{RULES}user controller@4\ntopic read k/+/facts\n"));
        assert!(fixture.access_control.reload().is_empty());
    }

    #[test]
    fn offline_client_is_evicted_after_two_checks() {
        let fixture = Fixture::new(&line("robot1", "one"));
        let clients = || fixture.access_control.admitted_clients().len();
        for client_id in ["robot1:connected", "robot1:gone"] {
            assert!(fixture.admits(client_id, Some("robot1"), Some("one")));
        }
        fixture.access_control.forget_all_but(&["robot1:connected".to_owned()]);
        assert_eq!(clients(), 2);
        fixture.access_control.forget_all_but(&["robot1:connected".to_owned()]);
        assert_eq!(clients(), 1);
    }
}
