//! One kitchen and a backend with SQLite, which both take backups and can be restored.

use std::path::Path;
use std::time::Duration;

use brigade::cli::local::backend::OPERATOR;
use brigade_sealing::RecoveryKey;
use brigade_testkit::process::{brigade, run};
use reqwest::Method;
use serde_json::Value;

use super::api::Api;
use super::changes::retry;
use super::harness::{Fleet, Plan};

pub struct Scene {
    pub fleet: Fleet,
    pub kitchen: Api,
    pub backend: Api,
    /// The backend's disk.
    pub office: tempfile::TempDir,
    pub keys: Vec<RecoveryKey>,
    pub ids: Vec<String>,
}

fn run_brigade(words: &[&str]) -> String {
    let ended = run(brigade(words));
    assert_eq!(ended.code(), 0, "{words:?}: {}", ended.stderr);
    ended.stdout
}

fn configure_node(node: &mut toml::Table) {
    let dir = format!("{}-backups", node["data_dir"].as_str().unwrap());
    node.extend(format!("backup.dir = '{dir}'\nwebhooks.allow = ['127.0.0.1']").parse::<toml::Table>().unwrap());
}

impl Scene {
    pub async fn open() -> Self {
        let office = tempfile::tempdir().unwrap();
        let path = |name: &str| office.path().join(name).display().to_string();
        let settings = Vec::leak(vec![
            ("BRIGADE_BACKEND_BACKUP__DIR", &*path("backups").leak()),
            ("BRIGADE_BACKEND_WEBHOOKS__ALLOW", "[\"127.0.0.1\"]"),
        ]);
        let database = Some(format!("sqlite://{}", path("brigade.db")));
        let fleet = Fleet::open(Plan { is_closed: true, configure_node, database, settings, ..Plan::of(1) }).await;
        let site = &fleet.kitchens[0].site;
        let kitchen = Api::new(&site.apis()[0], &std::fs::read_to_string(site.admin_token()).unwrap());
        let backend = Api::new(fleet.backend.url(), OPERATOR);
        let mut scene = Self { fleet, kitchen, backend, office, keys: Vec::new(), ids: vec!["shop".to_owned()] };
        retry("the key", async || scene.kitchen.get("/v1/cluster/recovery-key").await["key"].is_string()).await;
        let key = scene.kitchen.get("/v1/cluster/recovery-key").await["key"].as_str().unwrap().to_owned();
        let keys = [key, scene.run_at_office(&["backup", "--show-key"])];
        scene.keys = keys.iter().map(|key| RecoveryKey::parse(key).unwrap()).collect();
        scene
    }

    pub fn run_at_office(&self, words: &[&str]) -> String {
        let database = format!("sqlite://{}", self.office.path().join("brigade.db").display());
        run_brigade(&[&["backend", "--database", &database], words].concat())
    }

    pub async fn download_backup(&self, file: &Path) {
        std::fs::write(file, self.kitchen.try_send(Method::GET, "/v1/cluster/backup", &Value::Null).await.1).unwrap();
    }

    pub fn restore_backend(&self, file: &Path) {
        self.run_at_office(&["restore", file.to_str().unwrap(), "--yes"]);
    }

    /// Sets the nodes' data aside, as `brigade reset` does, and restores the backups.
    pub async fn restore(&mut self, kitchen_backup: &Path, backend_backup: Option<&Path>) {
        let kitchen = &mut self.fleet.kitchens[0];
        kitchen.processes.kill_all().unwrap();
        let dir = kitchen.site.dir().to_owned();
        for node in kitchen.site.nodes() {
            std::fs::rename(dir.join(format!("node{node}")), dir.join(format!("old-{node}"))).unwrap();
        }
        let config = kitchen.site.node_config(1);
        run_brigade(&["ctl", "restore", kitchen_backup.to_str().unwrap(), "--config", config.to_str().unwrap()]);
        backend_backup.inspect(|file| self.restore_backend(file));
        self.revive_nodes().await;
    }

    pub async fn revive_nodes(&mut self) {
        while self.fleet.kitchens[0].site.nodes().any(|node| self.fleet.kitchens[0].processes.pid(node).is_none()) {
            self.fleet.run_for(Duration::from_millis(100)).await;
        }
    }
}
