//! Plays a story minute by minute, and records what the guests were told and what the devices packed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use brigade_backend::store::{self, AuditEntry, Mode, OrderRow, Registration};
use brigade_backend::{Backend, Options};
use brigade_kitchen::webhooks::{Secret, Webhook};
use brigade_simulate::{Backup, Plan};
use serde_json::from_value;

use crate::guests::serve_guest;
use crate::record::Record;
use crate::site::{CALL_MS, Site, plan_line};
use crate::story::Story;
use crate::towns::{MINUTE, SHOPS};

/// The monotonic clock and the wall clock of the backend's machine.
type Clocks = [Arc<AtomicU64>; 2];

pub struct Chain<'a> {
    story: &'a Story,
    dir: tempfile::TempDir,
    clocks: Clocks,
    pub backend: Backend,
    pub sites: Vec<Site<'a>>,
    /// The kitchens' backups, by the position of their restore in the story.
    backups: BTreeMap<usize, Backup>,
    pub record: Record,
}

pub async fn play(story: &Story) -> Record {
    play_and_inspect(story, async |_| {}).await
}

/// Calls `inspect` at the end of the story.
pub async fn play_and_inspect(story: &Story, inspect: impl AsyncFnOnce(&Chain<'_>)) -> Record {
    let plans: Vec<Plan> = (0..story.shops).map(|index| plan_line(story.seed + index as u64)).collect();
    let mut chain = Chain::open(story, &plans).await;
    for wall in story.during.clone().step_by(MINUTE as usize) {
        chain.clocks[0].store(wall, Ordering::Relaxed);
        chain.clocks[1].store(story.read_backend_clock(wall), Ordering::Relaxed);
        chain.back_up(wall).await;
        chain.restore(wall).await;
        chain.pass_minute(wall).await;
    }
    chain.record.rows = chain.read_rows(story.during.end).await;
    chain.sites.iter().for_each(|site| site.list_packed(&mut chain.record));
    inspect(&chain).await;
    chain.record
}

impl<'a> Chain<'a> {
    async fn open(story: &'a Story, plans: &'a [Plan]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let clocks: Clocks = std::array::from_fn(|_| Arc::new(AtomicU64::new(story.during.start)));
        let database = format!("sqlite://{}", dir.path().join("backend.db").display());
        let options =
            Options { database, unreachable_ms: CALL_MS + MINUTE, lease_ms: 2 * CALL_MS, ..Options::default() };
        let backend = start_backend(options, clocks.clone()).await;
        for shop in &SHOPS[..story.shops] {
            let (id, name, urls, api_token) = (shop.id.parse().unwrap(), shop.id.to_owned(), Vec::new(), String::new());
            let registration = Registration { id, name, place: None, mode: Mode::Pull, urls, api_token };
            let profile = from_value(shop.write_profile()).unwrap();
            backend.kitchens.register_with(registration, profile, AuditEntry::default()).await.unwrap();
        }
        if story.has_webhook {
            let webhook =
                Webhook { id: "shop".into(), url: "https://shop.example/".into(), shop: None, secret: Secret([7; 32]) };
            let put =
                backend.store().write(|c| Box::pin(store::put_webhook(c, webhook, false, None, AuditEntry::default())));
            put.await.unwrap();
        }
        let sites = plans.iter().enumerate().map(|(index, plan)| Site::open(index, plan)).collect();
        Self { story, dir, clocks, backend, sites, backups: BTreeMap::new(), record: Record::default() }
    }

    async fn pass_minute(&mut self, wall: u64) {
        let Self { story, backend, sites, record, .. } = self;
        for site in sites.iter_mut() {
            site.pass_minute(story, wall);
            crate::happenings::play_minute(site, story, wall, record);
            site.call(backend, story, wall, record).await;
        }
        backend.keeper.round().await.unwrap();
        for order in &story.orders {
            if let Some(kitchen) = serve_guest(backend, order, wall, record).await {
                let site = sites.iter_mut().find(|site| site.shop().id == kitchen).unwrap();
                site.has_news = true;
                site.call(backend, story, wall, record).await;
            }
        }
    }

    async fn back_up(&mut self, wall: u64) {
        for (n, restore) in self.story.restores.iter().enumerate().filter(|(_, restore)| restore.backed_up_at == wall) {
            match restore.shop {
                Some(shop) => drop(self.backups.insert(n, self.sites[shop].line.back_up())),
                None => store::back_up(self.backend.options(), &self.dir.path().join(n.to_string())).await.unwrap(),
            }
        }
    }

    async fn restore(&mut self, wall: u64) {
        for (n, restore) in self.story.restores.iter().enumerate().filter(|(_, restore)| restore.at == wall) {
            let rows = self.read_rows(wall).await;
            let Record { losses, arrivals, .. } = &mut self.record;
            if let Some(shop) = restore.shop {
                let backup = self.backups.remove(&n).unwrap();
                self.sites[shop].restore(backup);
                losses.note_kitchen_restore(restore, &self.sites[shop], &rows, arrivals);
                continue;
            }
            losses.note_backend_restore(self.story, restore, &self.sites, &rows, arrivals);
            let options = self.backend.options().clone();
            store::restore_at(&options, &self.dir.path().join(n.to_string()), self.story.read_backend_clock(wall))
                .await
                .unwrap();
            self.backend = start_backend(options, self.clocks.clone()).await;
            self.sites.iter_mut().for_each(|site| site.has_news = true);
        }
    }

    /// Reads every order, as a shop does that follows its orders, and notes the escalations.
    async fn read_rows(&mut self, wall: u64) -> BTreeMap<String, OrderRow> {
        let escalations = self.backend.store().escalations(1_000).await.unwrap();
        self.record.escalations.extend(escalations.into_iter().map(|escalation| escalation.detail));
        let mut rows = BTreeMap::new();
        for order in self.story.orders.iter().filter(|order| order.placed_at < wall) {
            let mut row = self.backend.store().order(&order.id.parse().unwrap()).await.unwrap();
            row.iter_mut().for_each(|row| row.changed_wall = self.story.correct_time(row.changed_wall));
            row.iter().for_each(|row| self.record.note_refused_edit(row, wall));
            rows.extend(row.map(|row| (order.id.clone(), row)));
        }
        rows
    }
}

async fn start_backend(options: Options, clocks: Clocks) -> Backend {
    let [monotonic, wall] = clocks.map(|clock| Arc::new(move || clock.load(Ordering::Relaxed)));
    Backend::open_with_clocks(options, monotonic, wall, Default::default()).await.unwrap()
}
