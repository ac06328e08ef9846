//! The safeguards that are needed on one day a year: backups, erasures, the comparison of the nodes' files, upgrades, and the test of alerts.
//!
//! Each node asks the others for a report on the peer port, so that any of them can say what is wrong in the whole kitchen. The reports
//! must never influence the cooking, except through the settings that the leader stores.

pub(crate) mod alerts;
pub(crate) mod backups;
mod comparison;
pub(crate) mod erasures;
mod given;
mod problems;
mod settings;
pub(crate) mod upgrade;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use axum::http::request::Builder;
use axum::routing::{get, post};
use axum::{Json, Router};
use futures::future::join_all;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, watch};

use brigade_host::backups::{Backup, Status as BackupStatus};
use brigade_host::clock::{boottime_ms, wall_ms};
use brigade_kitchen::enrolment::NodeSettings;
use brigade_kitchen::{Kitchen, NodeId, Rules};
use brigade_net::tls::{Dialer, PeerHttp};
use brigade_replica::{RaftNode, Sideline};
use brigade_web::webhook::Sender;

use crate::config::Config;
use crate::config::shared::normalize_settings;
use crate::leader::{HandOverRequest, Status};

const REPORT_PATH: &str = "/upkeep";
const BACKUP_PATH: &str = "/upkeep/backup";
const TEST_PATH: &str = "/upkeep/alert-test";

const ASK_EVERY: Duration = Duration::from_secs(2);
const ASK_TIMEOUT: Duration = Duration::from_secs(3);
/// A node whose last report is older than this counts as silent.
const SILENCE_MS: u64 = 12_000;

pub(crate) struct Upkeep {
    node: RaftNode,
    config: Arc<Config>,
    pub sender: Arc<Sender>,
    dialer: Dialer,
    http: PeerHttp,
    status: Arc<watch::Sender<Status>>,
    settings: Mutex<NodeSettings>,
    given: Mutex<given::Given>,
    backups: watch::Sender<BackupStatus>,
    request: Arc<AtomicU64>,
    /// The last report of each other node, with its time (CLOCK_BOOTTIME). The copy of a node that has gone still counts.
    heard: Mutex<BTreeMap<NodeId, (Report, u64)>>,
    /// The nodes that have not answered the last request for a report.
    silent: Mutex<BTreeSet<NodeId>>,
    upgrade: upgrade::State,
}

/// A node's report to the others.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Report {
    /// None if the node takes no backups.
    pub backups: Option<BackupStatus>,
    /// True if its newest backup is older than two intervals.
    pub is_backup_overdue: bool,
    pub settings: NodeSettings,
    /// The keys for which this node's file still has the first value that it gave to the kitchen.
    pub given_keys: BTreeSet<String>,
    /// False for the previous release, which omits `comparison::NEW_KEYS`.
    pub has_all_keys: bool,
    /// The result of the last exchange with the main backend, if the node is in charge and has tried one.
    pub backend: Option<Result<(), String>>,
    pub upgrade: upgrade::Report,
}

/// A member, as far as this node knows it.
pub(crate) struct Member {
    pub node: NodeId,
    pub is_witness: bool,
    pub is_responding: bool,
    pub report: Report,
}

impl Upkeep {
    /// `dialer` is for the peer port.
    pub(crate) fn new(
        node: RaftNode,
        config: Arc<Config>,
        sender: Arc<Sender>,
        dialer: Dialer,
        status: Arc<watch::Sender<Status>>,
        handovers: mpsc::Sender<HandOverRequest>,
    ) -> Arc<Self> {
        status.send_modify(|status| status.allowed_rules = Some(Rules::OLDEST));
        Arc::new(Self {
            upgrade: upgrade::State::new(handovers),
            settings: Mutex::new(config.list_shared_settings()),
            given: Mutex::new(given::Given::load(&config.data_dir)),
            http: PeerHttp::new(&dialer),
            node,
            config,
            sender,
            dialer,
            status,
            backups: watch::Sender::default(),
            request: Arc::default(),
            heard: Mutex::default(),
            silent: Mutex::default(),
        })
    }

    /// Returns the routes on the peer port.
    pub(crate) fn route(self: &Arc<Self>) -> Router {
        let [reporting, requesting, testing, granting] = [(); 4].map(|()| self.clone());
        Router::new()
            .route(REPORT_PATH, get(async move || Json(reporting.write_report())))
            .route(
                BACKUP_PATH,
                post(async move |Json(number): Json<u64>| Json(requesting.request.fetch_max(number, Relaxed))),
            )
            .route(upgrade::TURN_PATH, post(async move |Json(request)| Json(granting.grant_turn(request).await)))
            .route(TEST_PATH, post(async move || Json(alerts::test_here(&testing.node, &testing.sender).await)))
    }

    /// Runs until this future is dropped.
    pub(crate) async fn run(self: Arc<Self>) {
        let backing_up = async {
            if let Some(options) = &self.config.backup {
                backups::run(self.node.clone(), options, self.request.clone(), &self.backups).await;
            }
        };
        let asking = async {
            let mut status = self.status.subscribe();
            loop {
                let tenures = status.borrow().tenures;
                backups::create_recovery_key(&self.node).await;
                self.collect_reports().await;
                self.follow_settings().await;
                self.follow_turn().await;
                self.note_refusals();
                // A new kitchen stores its settings as soon as a node is in charge.
                let _ = tokio::time::timeout(ASK_EVERY, status.wait_for(|status| status.tenures != tenures)).await;
            }
        };
        // The reports must go on during the backup before a switch.
        let switching = async {
            loop {
                tokio::time::sleep(ASK_EVERY).await;
                self.follow_switch().await;
            }
        };
        tokio::join!(backing_up, asking, switching, self.follow_erasures());
    }

    fn write_report(&self) -> Report {
        let backups = self.config.backup.as_ref().map(|_| self.backups.borrow().clone());
        let settings = self.settings.lock().clone();
        let given_keys = self.given.lock().list_keys(&settings);
        let status = self.status.borrow();
        let tried = status.backend.as_ref().filter(|_| status.in_charge);
        Report {
            is_backup_overdue: backups
                .as_ref()
                .and_then(|status| status.newest.as_ref())
                .is_some_and(|newest| self.is_overdue(newest)),
            backups,
            settings,
            given_keys,
            has_all_keys: true,
            upgrade: self.upgrade.write_report(),
            backend: tried.map(|backend| backend.error.clone().map_or(Ok(()), Err)),
        }
    }

    pub(crate) fn is_overdue(&self, backup: &Backup) -> bool {
        let age_ms = u128::from(wall_ms().saturating_sub(backup.wall));
        self.config.backup.as_ref().is_some_and(|options| age_ms > 2 * options.every().as_millis())
    }

    pub(crate) async fn collect_reports(&self) {
        let reports = self.ask_others::<Report>("GET", REPORT_PATH, String::new(), ASK_TIMEOUT, |_| true).await;
        *self.silent.lock() = reports.iter().filter(|(_, report)| report.is_none()).map(|(node, _)| *node).collect();
        let now = boottime_ms();
        let normalize = |report: Report| Report { settings: normalize_settings(report.settings), ..report };
        let reports = reports.into_iter().filter_map(|(node, report)| Some((node, (normalize(report?), now))));
        self.heard.lock().extend(reports);
        let newest = self.find_newest_copy().map(|copy| copy.wall);
        self.status.send_if_modified(|status| std::mem::replace(&mut status.copied_wall, newest) != newest);
    }

    /// Sends a request to each other member that is wanted. The answer is None if the member gives none, or does not know the path.
    async fn ask_others<T: DeserializeOwned>(
        &self,
        method: &str,
        path: &str,
        body: String,
        limit: Duration,
        is_wanted: impl Fn(NodeId) -> bool,
    ) -> Vec<(NodeId, Option<T>)> {
        let others = self.node.peers().into_iter().filter(|(id, _)| *id != self.node.node_id() && is_wanted(*id));
        let requests: Vec<_> = others
            .map(|(id, at)| {
                let request = Builder::new().method(method).uri(self.dialer.url(&at.peer) + path);
                let sending = self.http.send(request.header("content-type", "application/json"), body.clone().into());
                let reading = async { sending.await.ok()?.error_for_status().ok()?.json().await.ok() };
                async move { (id, tokio::time::timeout(limit, reading).await.ok().flatten()) }
            })
            .collect();
        join_all(requests).await
    }

    pub(crate) fn list_members(&self) -> Vec<Member> {
        let describe = |node: NodeId| {
            let heard = match node == self.node.node_id() {
                true => Some((self.write_report(), boottime_ms())),
                false => self.heard.lock().get(&node).cloned(),
            };
            let is_responding = heard.as_ref().is_some_and(|(_, at)| boottime_ms() <= at + SILENCE_MS);
            Member { node, is_witness: self.is_witness(node), is_responding, report: heard.unwrap_or_default().0 }
        };
        self.node.peers().into_keys().map(describe).collect()
    }

    fn is_witness(&self, node: NodeId) -> bool {
        let is_recorded = |k: &Kitchen| k.enrolment().members().any(|m| m.node == node && m.is_witness());
        let is_configured = self.config.nodes.iter().any(|listed| listed.id == node && listed.witness);
        is_configured || self.node.sideline_of(node) == Some(Sideline::Witness) || self.node.with_kitchen(is_recorded)
    }

    /// Returns the newest backup that any node has copied to another place. Times in the future are wrong, and are ignored.
    pub(crate) fn find_newest_copy(&self) -> Option<Backup> {
        let mut copies: Vec<Backup> = self.backups.borrow().copy.iter().cloned().collect();
        copies.extend(self.heard.lock().values().filter_map(|(report, _)| report.backups.as_ref()?.copy.clone()));
        copies.into_iter().filter(|copy| copy.wall <= wall_ms()).max_by_key(|copy| copy.wall)
    }

    /// Asks every node for a backup, and returns the request's number.
    pub(crate) async fn request_backups(&self) -> u64 {
        let handled = self.list_members().into_iter().filter_map(|member| Some(member.report.backups?.request)).max();
        let number = wall_ms().max(handled.unwrap_or(0).max(self.request.load(Relaxed)) + 1);
        self.request.fetch_max(number, Relaxed);
        self.ask_others::<u64>("POST", BACKUP_PATH, number.to_string(), ASK_TIMEOUT, |_| true).await;
        number
    }
}
