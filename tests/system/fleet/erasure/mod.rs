//! Proves that an erased guest is in no file and in no answer of a kitchen or its backend, and that a viewer never reads a guest. A second
//! guest stays, and shows that each search would have found the first.

mod markers;
mod visit;

use std::collections::BTreeSet;
use std::time::Duration;

use brigade_testkit::patience::PATIENCE;
use brigade_testkit::receiver::Receiver;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::fleet::api::Api;
use crate::fleet::changes::retry;
use crate::fleet::scene::Scene;
use markers::Guest;
use visit::{Visit, import, visit, wait_for_status};

const ERASED: Guest = Guest("erased");
const KEPT: Guest = Guest("kept");
const KITCHEN_ROUTES: &str = include_str!("../../../golden/openapi.json");
const BACKEND_ROUTES: &str = include_str!("../../../golden/backend_openapi.json");

impl Scene {
    fn find_on_disks(&self, guest: Guest) -> Vec<String> {
        [self.fleet.dir(), self.office.path()].iter().flat_map(|dir| guest.find_on_disk(dir, &self.keys)).collect()
    }

    async fn read_every_route(&self) -> Vec<(String, Vec<u8>)> {
        let mut answers = self.kitchen.read_every_route(KITCHEN_ROUTES, &self.ids).await;
        answers.extend(self.backend.read_every_route(BACKEND_ROUTES, &self.ids).await);
        answers
    }

    fn find_in_answers(&self, guest: Guest, answers: &[(String, Vec<u8>)]) -> Vec<String> {
        let found = answers.iter().map(|(path, body)| (path, guest.find_in(body, &self.keys)));
        found.filter(|(_, fields)| !fields.is_empty()).map(|(path, fields)| format!("{path}: {fields:?}")).collect()
    }

    /// Makes every node and the backend take a scheduled backup, and waits until each has the guest.
    async fn back_up(&self) {
        for url in self.fleet.kitchens[0].site.apis() {
            let token = std::fs::read_to_string(self.fleet.kitchens[0].site.admin_token()).unwrap();
            Api::new(&url, &token).post("/v1/cluster/backups", Value::Null).await;
        }
        brigade_backend::recovery::backups::request_backup(self.office.path()).unwrap();
        retry("the backups", async || {
            let files = self.find_on_disks(ERASED);
            let dirs = ["node1-backups/", "node2-backups/", "node3-backups/", "/backups/backend-"];
            dirs.iter().all(|dir| files.iter().any(|file| file.contains(dir) && !file.contains(".part")))
        })
        .await;
    }

    async fn erase(&self, visit: &Visit) {
        self.backend.post(&format!("/v1/orders/{}/erasure", visit.orders[1]), json!({})).await;
        self.backend.post(&format!("/v1/refused-imports/{}/erasure", visit.refused_import), Value::Null).await;
        for order in [&visit.orders[0], &visit.local_order] {
            self.kitchen.post(&format!("/v1/orders/{order}/erasure"), json!({})).await;
        }
    }

    async fn assert_only_kept_guest_remains(&mut self) {
        let limit = Instant::now() + 2 * PATIENCE;
        while let files @ [_, ..] = &self.find_on_disks(ERASED)[..] {
            assert!(Instant::now() < limit, "{files:#?}");
            self.fleet.run_for(Duration::from_secs(1)).await;
        }
        let answers = self.read_every_route().await;
        assert_eq!(self.find_in_answers(ERASED, &answers), [""; 0]);
        assert_eq!(self.find_on_disks(ERASED), [""; 0]);

        let places = [self.find_on_disks(KEPT), self.find_in_answers(KEPT, &answers)].concat();
        for place in
            [".sst:", ".backup:", "brigade.db", "/backups/backend-", "/v1/cluster/backup:", "/v1/exports/orders:"]
        {
            assert!(places.iter().any(|found| found.contains(place)), "{place} lacks the other guest: {places:#?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erased_guest_is_in_no_file_and_no_answer_even_after_restore() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    let mut scene = Scene::open().await;
    let (shop, phone) = (Receiver::start(200).await, Receiver::start(200).await);
    for api in [&scene.kitchen, &scene.backend] {
        api.send(Method::PUT, "/v1/webhooks/shop", json!({ "url": shop.url })).await;
        api.send(Method::PUT, "/v1/webhooks/phone", json!({ "url": phone.url, "shop": "#alerts" })).await;
    }
    scene.ids.push("phone".to_owned());
    let erased = visit(&scene.backend, &scene.kitchen, ERASED).await;
    scene.fleet.kill_leader(0).await;
    scene.revive_nodes().await;
    let kept = visit(&scene.backend, &scene.kitchen, KEPT).await;
    scene.ids.extend(erased.ids.iter().cloned().chain(kept.orders));

    let viewer = scene.fleet.kitchens[0].client.add_token("wall", "viewer").await.unwrap();
    let viewer = Api::new(&scene.fleet.kitchens[0].site.apis()[0], &viewer);
    wait_for_status(&viewer, &erased.orders[0], "COLLECTED").await;
    let answers = viewer.read_every_route(KITCHEN_ROUTES, &scene.ids).await;
    assert_eq!(scene.find_in_answers(ERASED, &answers), [""; 0], "a viewer reads the guest");
    let answers = scene.read_every_route().await;
    let read = BTreeSet::from_iter(answers.iter().flat_map(|(_, body)| ERASED.find_in(body, &scene.keys)));
    assert_eq!(read, BTreeSet::from(markers::FIELDS), "each marker must have been stored");

    scene.back_up().await;
    let elsewhere = tempfile::tempdir().unwrap();
    let [kitchen_backup, backend_backup] = ["kitchen", "backend"].map(|name| elsewhere.path().join(name));
    scene.download_backup(&kitchen_backup).await;
    scene.run_at_office(&["backup", backend_backup.to_str().unwrap()]);
    assert_eq!(ERASED.find_on_disk(elsewhere.path(), &scene.keys).len(), 2);

    // One node is dead during the erasure, and must catch up.
    scene.fleet.kitchens[0].processes.kill(3).unwrap();
    scene.erase(&erased).await;
    retry("the other nodes to purge", async || !scene.find_on_disks(ERASED).iter().any(|file| file.contains("node2")))
        .await;
    scene.revive_nodes().await;
    for (name, dish) in [("served", "margherita"), ("served", "unknown"), ("refused", "unknown")] {
        import(&scene.backend, ERASED, name, dish, "note").await;
    }
    let retry_of_till = json!({ "items": ["funghi"], "guest_name": ERASED.mark("name") });
    scene.kitchen.try_send(Method::PUT, &format!("/v1/orders/{}", erased.local_order), &retry_of_till).await;
    let late_reason = json!({ "actor": "ann", "reason": ERASED.mark("refused request") });
    for api in [&scene.kitchen, &scene.backend] {
        api.try_send(Method::POST, &format!("/v1/orders/{}/cancellation", erased.orders[0]), &late_reason).await;
    }
    scene.assert_only_kept_guest_remains().await;

    scene.restore(&kitchen_backup, Some(&backend_backup)).await;
    wait_for_status(&scene.kitchen, &erased.orders[0], "COLLECTED").await;
    scene.assert_only_kept_guest_remains().await;

    let alerts = format!("{:?}", phone.wait_until(|requests| !requests.is_empty()).await);
    assert_eq!(KEPT.find_in(alerts.as_bytes(), &[]), BTreeSet::new(), "an alert has the guest");
}
