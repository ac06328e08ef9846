//! Tests that the kitchens bring back what a restored database has forgotten.

use brigade_backend::Options;
use brigade_backend::store::{self, BackupError};
use brigade_protocol::exchange::{Held, LogLine, News, Progress};
use brigade_protocol::recall::RecallPage;
use brigade_testkit::postgres_server::Server;
use serde_json::json;

use super::allergies::{ORDER, avoid, declare, list_kept};
use super::kitchen::id;
use super::support::{Instance, Kind, Line, Site, column, wait_for};

/// A site with two kitchens and a backup. The first kitchen is faster, and gets the orders.
struct Scene {
    site: Site,
    server: Option<Server>,
    one: Line,
    two: Line,
}

macro_rules! scenes {
    ($(async fn $name:ident($scene:ident) $body:block)*) => {$(
        mod $name {
            use super::*;
            async fn check(mut $scene: Scene) $body
            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn sqlite() {
                check(Scene::open(Site::open(Kind::Sqlite).await.unwrap(), None).await).await;
            }
            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn postgres() {
                let Some(server) = brigade_testkit::postgres::create_database() else { return };
                check(Scene::open(Site::on(server.url(), Options::default()).await, Some(server)).await).await;
            }
        }
    )*};
}

impl Scene {
    async fn open(site: Site, server: Option<Server>) -> Self {
        let (one, mut two) = (site.first.register("k1").await, site.first.register("k2").await);
        two.kitchen.report.quotes.values_mut().for_each(|quote| quote.p95_ms += 600_000);
        two.turn(0).await;
        let scene = Self { site, server, one, two };
        scene.back_up().await;
        scene
    }

    fn api(&self) -> &Instance {
        &self.site.first
    }

    async fn back_up(&self) {
        match &self.server {
            Some(server) => server.dump(&self.site.path("backup")),
            None => store::back_up(&self.site.options, &self.site.path("backup")).await.unwrap(),
        }
    }

    async fn restore(&self) {
        match &self.server {
            Some(server) => {
                // The instance can only miss changes that it has seen.
                let now = server.query("SELECT now()");
                let reads = format!(
                    "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND state = 'idle' \
                     AND query LIKE '%FROM changes WHERE seq >=%' AND query_start > '{now}'"
                );
                wait_for("the feed", async || !server.query(&reads).is_empty()).await;
                server.restore(&self.site.path("backup"));
                self.keep_tokens(|name| name != "leaked").await;
            }
            None => drop(store::restore(&self.site.options, &self.site.path("backup")).await.unwrap()),
        }
        wait_for("the escalation", || async { !column(&self.api().get("/v1/escalations").await, "detail").is_empty() })
            .await;
    }

    /// PostgreSQL's restore leaves no record of which tokens were still valid.
    async fn keep_tokens(&self, is_wanted: impl Fn(&str) -> bool) {
        let api = self.api();
        for token in api.read(&api.root, "/v1/tokens").await.1["items"].as_array().unwrap() {
            if is_wanted(token["name"].as_str().unwrap()) {
                let path = format!("/v1/tokens/{}/keep", token["id"].as_str().unwrap());
                assert_eq!(api.call(&api.root, reqwest::Method::POST, &path, None).await.0, 200);
            }
        }
    }

    /// Lets both kitchens renew their leases, and answer any recall.
    async fn check_in(&mut self) {
        self.api().ahead_ms.fetch_add(100_000, std::sync::atomic::Ordering::Relaxed);
        for line in [&mut self.one, &mut self.two] {
            while line.turn(0).await.recall.is_some() {}
        }
    }

    async fn order_from(&self, kitchen: &str, order: &str) -> u16 {
        let body = json!({ "items": ["funghi"], "kitchen": kitchen, "guest_name": "Guest" });
        self.api()
            .call(&self.api().client, reqwest::Method::PUT, &format!("/v1/orders/{order}"), Some(&body))
            .await
            .0
            .as_u16()
    }
}

scenes! {
    async fn revoked_token_stays_ended_until_it_is_kept(scene) {
        let leaked = scene.api().add_client("t1", "leaked").await;
        scene.back_up().await;
        scene.api().delete(&scene.api().operator, "/v1/tokens/t1").await;
        scene.restore().await;
        scene.check_in().await;
        let api = scene.api();
        assert_eq!(api.read(&leaked, "/v1/orders").await.0, 401);
        assert_eq!(api.read(&api.client, "/v1/orders").await.0, 200);
        assert_eq!(api.call(&api.operator, reqwest::Method::POST, "/v1/tokens/t1/keep", None).await.0, 403);
        scene.keep_tokens(|name| name == "leaked").await;
        assert_eq!(api.read(&leaked, "/v1/orders").await.0, 200);
    }

    async fn lost_ready_order_returns_with_its_allergy(scene) {
        declare(&mut scene.one, &["milk"]).await;
        scene.api().route("o1", &avoid("nuts")).await;
        scene.one.finish().await;
        scene.restore().await;
        scene.check_in().await;
        assert_eq!(scene.api().get(ORDER).await["allergy"]["avoid"], json!(["nuts"]));
    }

    async fn restored_kitchen_brings_no_erased_guest_back(scene) {
        declare(&mut scene.one, &["milk"]).await;
        scene.api().route("o1", &avoid("nuts")).await;
        scene.one.turn(0).await;
        let in_backup = scene.one.kitchen.held.clone();
        scene.one.finish().await;
        scene.one.kitchen.held = in_backup.clone();
        scene.one.kitchen.report_progress(&id("o1"), Progress::Collected);
        scene.one.turn(0).await;
        let erased = scene.api().call(&scene.api().operator, reqwest::Method::POST, &format!("{ORDER}/erasure"), None).await;
        assert_eq!(erased.0, 202);
        scene.one.kitchen.held = in_backup;
        scene.one.kitchen.orders.values_mut().for_each(|order| order.details.note = "ring twice".to_owned());
        scene.one.kitchen.report_items(&id("o1"), None);
        scene.check_in().await;
        let order = scene.api().get(ORDER).await.to_string();
        assert!(!order.contains("nuts") && !order.contains("ring twice"), "{order}");
    }

    async fn erasure_of_cancelled_order_counts_only_from_its_kitchen(scene) {
        scene.order_from("k1", "o1").await;
        scene.one.turn(0).await;
        scene.api().call(&scene.api().client, reqwest::Method::POST, &format!("{ORDER}/cancellation"), Some(&json!({}))).await;
        scene.two.kitchen.erased = Some(vec![id("o1")]);
        scene.two.turn(0).await;
        assert_eq!(scene.api().get(ORDER).await["guest_name"], "Guest");
        scene.one.kitchen.erased = Some(vec![id("o1")]);
        scene.one.turn(0).await;
        assert_ne!(scene.api().get(ORDER).await["guest_name"], "Guest");
    }

    async fn only_order_from_backup_is_assigned_as_restored(scene) {
        scene.order_from("k1", "old").await;
        scene.back_up().await;
        scene.order_from("k2", "lost").await;
        scene.two.turn(0).await;
        scene.restore().await;
        scene.api().ahead_ms.fetch_add(100_000, std::sync::atomic::Ordering::Relaxed);
        let mut assigned = Vec::new();
        while assigned.is_empty() {
            scene.two.turn(0).await;
            assigned = scene.one.turn(0).await.assignments;
        }
        scene.check_in().await;
        scene.order_from("k1", "new").await;
        assigned.extend(scene.one.turn(0).await.assignments);
        assert_eq!(Vec::from_iter(assigned.iter().map(|own| (own.order.as_str(), own.is_restored))), [("old", true), ("new", false)]);
    }

    async fn lost_allergy_joins_one_that_is_added_before_recall(scene) {
        declare(&mut scene.one, &["milk"]).await;
        scene.order_from("k1", "o1").await;
        scene.one.finish().await;
        scene.back_up().await;
        scene.api().patch(ORDER, &json!({ "avoid_allergens": ["nuts"], "note": "No kiwi" })).await;
        scene.one.answer_changes(None).await;
        scene.restore().await;
        assert_eq!(scene.api().patch(ORDER, &avoid("soy")).await.0, 202);
        scene.check_in().await;
        scene.one.answer_changes(None).await;
        assert_eq!(list_kept(&scene.one), ["nuts", "soy"]);
        let order = scene.api().get(ORDER).await;
        assert_eq!(json!([order["allergy"]["avoid"], order["note"]]), json!([["nuts", "soy"], "No kiwi"]));
    }

    async fn lost_orders_return_with_their_owner_and_are_not_made_again(scene) {
        scene.order_from("k1", "made").await;
        scene.one.finish().await;
        scene.order_from("k1", "cooking").await;
        scene.one.turn(0).await;
        scene.one.kitchen.work();
        scene.one.turn(0).await;
        scene.order_from("k2", "queued").await;
        scene.two.turn(0).await;
        let before = scene.api().get("/v1/orders/made").await;
        scene.restore().await;
        scene.check_in().await;

        let (_, after) = scene.api().read(&scene.api().client, "/v1/orders/made").await;
        for field in ["status", "kitchen", "requested_kitchen", "client", "items", "guest_name", "placed_at", "promised_at"] {
            assert_eq!(after[field], before[field], "{field}");
        }
        assert_eq!((scene.one.kitchen.held.len(), scene.two.kitchen.held.len()), (1, 1));
        for (kitchen, order) in [("k1", "made"), ("k1", "cooking"), ("k2", "queued")] {
            assert_eq!(scene.order_from(kitchen, order).await, 200, "{order}");
        }
        assert_eq!(scene.order_from("k1", "new").await, 201);
        scene.one.finish().await;
        scene.two.finish().await;
        assert_eq!((scene.one.kitchen.started.len(), scene.two.kitchen.started.len()), (3, 1));
        assert_eq!(scene.api().get("/v1/statistics").await["orders"], json!({ "ready": 4 }));
    }

    async fn order_that_is_resent_before_its_kitchen_speaks_is_made_once(scene) {
        scene.api().place("o1").await;
        scene.one.finish().await;
        scene.restore().await;
        scene.api().execute("UPDATE backend_state SET hold_end_wall = hold_end_wall + 600000").await;
        scene.two.turn(0).await;
        assert_eq!(scene.order_from("k2", "o1").await, 201);
        scene.two.turn(0).await;
        scene.two.kitchen.work();
        scene.two.turn(0).await;
        assert_eq!(scene.two.kitchen.started, [], "the start must wait for the other kitchen");
        scene.check_in().await;
        assert_eq!((scene.two.kitchen.started.len(), scene.two.kitchen.held.len()), (0, 0));
        let order = scene.api().get("/v1/orders/o1").await;
        assert_eq!((&order["status"], &order["kitchen"]), (&json!("READY"), &json!("k1")));
    }

    async fn order_that_was_cancelled_or_moved_after_backup_is_not_made_again(scene) {
        for order in ["cancelled", "moved"] {
            scene.api().place(order).await;
        }
        scene.one.turn(0).await;
        scene.one.turn(0).await;
        scene.back_up().await;
        scene.api().delete(&scene.api().client, "/v1/orders/cancelled").await;
        scene.one.kitchen.report_progress(&id("moved"), Progress::Returned);
        scene.one.finish().await;
        scene.api().backend.keeper.round().await.unwrap();
        scene.two.finish().await;
        assert_eq!(scene.two.kitchen.started, [Held { order: id("moved"), assignment: 2 }]);
        scene.restore().await;
        scene.check_in().await;
        scene.api().backend.keeper.round().await.unwrap();
        scene.one.finish().await;
        assert_eq!((scene.api().status("cancelled").await, scene.api().status("moved").await), ("CANCELLED".into(), "READY".into()));
        assert_eq!(scene.one.kitchen.started, []);
    }

    async fn recall_goes_back_until_every_open_order_is_accounted_for(scene) {
        scene.api().place("old").await;
        scene.one.turn(0).await;
        let line = LogLine { index: 900, wall: 0, event: "line".into(), order: None, device: None, text: String::new() };
        scene.one.kitchen.logs.push(line);
        scene.one.turn(0).await;
        scene.back_up().await;
        scene.one.finish().await;
        scene.restore().await;
        scene.api().ahead_ms.fetch_add(100_000, std::sync::atomic::Ordering::Relaxed);

        // The order has the number 500, and each page covers 200 numbers below the last stored log line.
        let (mut request, mut asked) = (scene.one.kitchen.request(), Vec::new());
        while let Some(recall) = scene.one.send(&request, 0).await.recall {
            let next = (recall.after < 900).then(|| recall.before.min(901).saturating_sub(200));
            let has_order = (next.unwrap_or(900)..recall.before).contains(&500);
            let orders = scene.one.kitchen.orders.values().filter(|_| has_order).cloned().collect();
            request.recalled = Some(RecallPage { recall, orders, next });
            asked.push(recall.before);
        }
        assert_eq!((scene.api().status("old").await.as_str(), &asked[1..]), ("READY", [901, 701, 501].as_slice()));
    }

    async fn revoked_order_stays_cancelled_although_no_acknowledged_outcome_is_missing(scene) {
        scene.api().place("o1").await;
        scene.one.turn(0).await;
        scene.one.turn(0).await;
        scene.back_up().await;
        scene.api().delete(&scene.api().client, "/v1/orders/o1").await;
        scene.one.turn(0).await;
        let (status, reason) = (Progress::Returned, Some("the backend took it back".to_owned()));
        let news = News::Order { order: id("o1"), assignment: 1, status, reason, change: None, daily_number: None, reopened: false };
        scene.one.kitchen.report_news(news);
        scene.restore().await;
        scene.check_in().await;
        assert_eq!(scene.api().status("o1").await, "CANCELLED");
    }

    async fn edit_after_restore_follows_edit_that_database_has_lost(scene) {
        let report = &mut scene.one.kitchen.report;
        (report.bookings, report.rules) = (Some(Vec::new()), Some(brigade_kitchen::Rules::NEWEST.0));
        scene.api().place("o1").await;
        scene.one.turn(0).await;
        scene.one.turn(0).await;
        scene.back_up().await;
        scene.api().patch("/v1/orders/o1", &json!({ "note": "thin" })).await;
        let lost = scene.one.turn(0).await.changes[0].number;
        let order = scene.one.kitchen.orders.get_mut(&id("o1")).unwrap();
        (order.answered, order.details.note) = (lost, "thin".to_owned());
        scene.restore().await;
        scene.api().ahead_ms.fetch_add(1_000, std::sync::atomic::Ordering::Relaxed);
        scene.api().patch("/v1/orders/o1", &json!({ "note": "no nuts" })).await;
        scene.check_in().await;

        let changes = scene.one.turn(0).await.changes;
        let unanswered = changes.iter().filter(|sent| sent.number > lost);
        let notes: Vec<_> = unanswered.map(|sent| sent.details.as_ref().map(|new| new.note.as_str())).collect();
        assert_eq!(notes, [Some("no nuts")]);
    }

    async fn recovered_edits_are_sent_again_if_kitchen_is_restored_too(scene) {
        scene.api().place("known").await;
        scene.one.turn(0).await;
        scene.one.turn(0).await;
        scene.back_up().await;
        scene.api().place("lost").await;
        scene.one.turn(0).await;
        scene.one.turn(0).await;
        for order in scene.one.kitchen.orders.values_mut() {
            (order.answered, order.details.note) = (7, "no nuts".to_owned());
        }
        scene.restore().await;
        scene.check_in().await;

        scene.api().wait_out_old_cluster();
        (scene.one.kitchen.series, scene.one.kitchen.next) = (id("restored"), 1);
        let changes = scene.one.turn(0).await.changes;
        let mut notes: Vec<_> = changes.iter().map(|sent| (sent.order.as_str(), sent.details.as_ref().map(|new| new.note.as_str()))).collect();
        notes.sort();
        assert_eq!(notes, [("known", Some("no nuts")), ("lost", Some("no nuts"))]);
    }

    async fn open_order_without_receipt_is_kept_for_shop_that_resends_it(scene) {
        scene.api().place("o1").await;
        scene.one.turn(0).await;
        scene.one.turn(0).await;
        scene.one.kitchen.orders.values_mut().for_each(|order| order.receipt.clear());
        scene.restore().await;
        scene.check_in().await;
        assert_eq!(scene.one.kitchen.revoked, []);
        assert_eq!(scene.api().read(&scene.api().client, "/v1/orders/o1").await.0, 404);
        let (status, order) = scene.api().place("o1").await;
        assert_eq!((status.as_u16(), &order["items"], &order["client"]), (200, &json!(["margherita"]), &json!("shop")));
        scene.one.finish().await;
        assert_eq!(scene.api().status("o1").await, "READY");
    }

    async fn configuration_reaches_kitchen_that_is_ahead_of_database(scene) {
        for promise_ms in [1_000_000, 1_100_000] {
            scene.api().put("/v1/configuration", &json!({ "settings": { "promise_ms": promise_ms } })).await;
        }
        scene.check_in().await;
        assert_eq!(scene.one.kitchen.configuration, 2);
        scene.restore().await;
        scene.api().put("/v1/configuration", &json!({ "settings": { "promise_ms": 1_200_000 } })).await;
        let request = scene.one.kitchen.request();
        let is_sent = async || scene.one.send(&request, 100).await.configuration.is_some_and(|sent| sent.settings["promise_ms"] == 1_200_000);
        wait_for("the configuration", is_sent).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn file_that_was_swapped_while_backend_was_down_is_noticed_from_kitchen() {
    let mut scene = Scene::open(Site::open(Kind::Sqlite).await.unwrap(), None).await;
    scene.api().place("o1").await;
    scene.one.finish().await;
    let database = format!("sqlite://{}", scene.site.path("backup").display());
    scene.site.first = Instance::start(Options { database, ..scene.site.options.clone() }).await;
    (scene.one.url, scene.two.url) = (scene.api().url.clone(), scene.api().url.clone());
    scene.check_in().await;
    assert_eq!(scene.api().status("o1").await, "READY");
    assert!(column(&scene.api().get("/v1/audit").await, "action").contains(&json!("recover_database")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn receipt_of_another_kitchen_or_order_proves_nothing() {
    let mut scene = Scene::open(Site::open(Kind::Sqlite).await.unwrap(), None).await;
    scene.api().place("o1").await;
    scene.one.turn(0).await;
    let real = scene.one.kitchen.orders[&id("o1")].clone();
    for order in ["o1", "invented"] {
        let forged =
            brigade_protocol::recall::RecalledOrder { order: id(order), status: Progress::Ready, ..real.clone() };
        scene.two.kitchen.orders.insert(id(order), forged);
    }
    scene.api().wait_out_old_cluster();
    (scene.two.kitchen.series, scene.two.kitchen.next) = (id("other"), 9);
    assert!(scene.two.turn(0).await.recall.is_some());
    scene.check_in().await;
    assert_eq!(column(&scene.api().get("/v1/orders").await, "kitchen"), ["k1"]);
    assert_eq!(scene.api().get("/v1/escalations").await["items"], json!([]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unusable_backup_changes_nothing_and_damaged_database_is_replaced() {
    let scene = Scene::open(Site::open(Kind::Sqlite).await.unwrap(), None).await;
    let (site, backup) = (&scene.site, std::fs::read(scene.site.path("backup")).unwrap());
    for content in [b"".as_slice(), b"not a database", &backup[..backup.len() / 2]] {
        std::fs::write(site.path("bad"), content).unwrap();
        assert!(matches!(store::restore(&site.options, &site.path("bad")).await, Err(BackupError::Unusable { .. })));
    }
    assert!(matches!(store::back_up(&site.options, &site.path("brigade.db")).await, Err(BackupError::SameFile(_))));
    assert_eq!(column(&site.first.get("/v1/kitchens").await, "id"), ["k1", "k2"]);

    std::fs::write(site.path("damaged.db"), "not a database").unwrap();
    let options =
        Options { database: format!("sqlite://{}", site.path("damaged.db").display()), ..site.options.clone() };
    let kept = store::restore(&options, &site.path("backup")).await.unwrap().unwrap();
    assert_eq!(std::fs::read(kept).unwrap(), b"not a database");
    assert_eq!(column(&Instance::start(options).await.get("/v1/kitchens").await, "id"), ["k1", "k2"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_backup_is_made_and_only_newest_ones_are_kept() {
    let mut site = Site::open(Kind::Sqlite).await.unwrap();
    let dir = site.path("backups");
    std::fs::create_dir(&dir).unwrap();
    for name in ["backend-20200101T000000Z.db", "backend-20200102T000000Z.db", "other.db"] {
        std::fs::write(dir.join(name), "").unwrap();
    }
    (site.options.backup.dir, site.options.backup.keep) = (Some(dir.clone()), 2);
    let _second = site.another().await;
    wait_for("the oldest backup to go", async || !dir.join("backend-20200101T000000Z.db").exists()).await;
    let mut files: Vec<_> = dir.read_dir().unwrap().map(|file| file.unwrap().path()).collect();
    files.sort();
    assert_eq!(files.len(), 3, "{files:?}");
    store::restore(&site.options, &files[1]).await.unwrap();
}
