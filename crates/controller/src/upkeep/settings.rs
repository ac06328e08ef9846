//! Takes the first values of the stored settings from the nodes' files, and publishes the files that differ. `comparison` decides both.

use std::collections::BTreeMap;

use brigade_host::config_keys::{Key, Scope};
use brigade_kitchen::enrolment::{EnrolmentChange, NodeSettings};
use brigade_kitchen::{Command, Kitchen, NodeId};

use super::comparison::{list_differences, plan_first_values};
use super::{Member, Upkeep};
use crate::config::declared::find_key;
use crate::config::shared::list_inherited;
use crate::config::stored::name_key;

/// The keys that decide which requests a node admits. The leader checks a forwarded request again.
const ACCESS_KEYS: [&str; 3] = ["access.admin_token_file", "access.mode", "access.requests_per_s"];

impl Upkeep {
    pub(super) async fn follow_settings(&self) {
        self.reread_files().await;
        if self.node.is_leading() {
            self.note_files().await;
            self.store_first_values().await;
        }
        self.note_given_values();
        let find_first = |(node, keys): (NodeId, Vec<&'static Key>)| {
            Some((node, name_key(keys.into_iter().find(|key| !key.may_differ)?.name).to_owned()))
        };
        let differences = self.list_differences(&self.list_members());
        let odd = differences.iter().filter(|(_, keys)| keys.iter().any(|key| ACCESS_KEYS.contains(&key.name)));
        let odd: Vec<NodeId> = odd.map(|(node, _)| *node).collect();
        self.status.send_if_modified(|status| std::mem::replace(&mut status.odd_access, odd.clone()) != odd);
        let files: Vec<_> = differences.into_iter().filter_map(find_first).collect();
        self.status.send_if_modified(|status| std::mem::replace(&mut status.differing_files, files.clone()) != files);
    }

    /// Returns the keys in which each node's file differs.
    pub(crate) fn list_differences(&self, members: &[Member]) -> BTreeMap<NodeId, Vec<&'static Key>> {
        self.node.with_kitchen(|kitchen| list_differences(kitchen, members))
    }

    /// Returns the settings for a new node.
    pub(crate) fn list_kitchen_settings(&self) -> NodeSettings {
        let reported = self.list_members().into_iter().flat_map(|member| member.report.settings).collect();
        self.node.with_kitchen(|kitchen| list_inherited(kitchen, reported))
    }

    /// A token's file or a CA's file can be replaced while the node runs.
    async fn reread_files(&self) {
        let is_stored_file = |name: &str| find_key(name).is_some_and(|key| key.scope == Scope::Stored && key.is_file);
        if self.settings.lock().keys().any(|name| is_stored_file(name)) {
            let stored = self.config.select_stored();
            let settings = tokio::task::spawn_blocking(move || stored.list_settings()).await.unwrap_or_default();
            self.settings.lock().extend(settings);
        }
    }

    fn note_given_values(&self) {
        let read_final = |k: &Kitchen| k.rules().stores_settings().then(|| k.enrolment().list_stored_settings());
        if let Some(stored) = self.node.with_kitchen(read_final).filter(|_| self.config.enrolment.is_some()) {
            let own = self.settings.lock().clone();
            self.given.lock().note(&own, &stored);
        }
    }

    /// Notes each node's settings, so that `join` and `init --restore` still find them once the node is gone.
    async fn note_files(&self) {
        let members = self.list_members().into_iter().filter(|_| self.config.enrolment.is_some());
        for Member { node, report, .. } in members.filter(|member| member.is_responding) {
            let is_noted =
                |k: &Kitchen| k.enrolment().settings().and_then(|all| all.nodes.get(&node)) == Some(&report.settings);
            if !self.node.with_kitchen(is_noted) {
                self.propose_change(EnrolmentChange::NoteSettings { node, settings: report.settings }).await;
            }
        }
    }

    async fn store_first_values(&self) {
        // A node that is in charge has applied all earlier entries.
        if !self.status.borrow().in_charge {
            return;
        }
        let members = self.list_members();
        if let Some(change) = self.node.with_kitchen(|kitchen| plan_first_values(kitchen, &members)) {
            self.propose_change(change).await;
        }
    }

    async fn propose_change(&self, change: EnrolmentChange) {
        // A failure is repeated with the next reports.
        let _ = self.node.propose(Command::ChangeEnrolment(change), None).await;
    }
}
