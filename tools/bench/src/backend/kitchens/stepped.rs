//! One kitchen that replays the recording without pauses, so that each run sends the same requests. Used by `instructions`.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, ensure};

use brigade_backend::store::{self, Role, Store};
use brigade_protocol::exchange::ExchangeRequest;

use super::{Args, Kitchen, Shared};
use crate::backend::chain::{SHOP, draw_order, new_token, register};
use crate::backend::recording::Recording;
use crate::http1::Connection;

pub struct SteppedKitchen {
    kitchen: Kitchen,
    connection: Option<Connection>,
    shop: Connection,
}

impl SteppedKitchen {
    /// Adds the kitchen and its shop to an empty database.
    pub async fn register(store: &Store) -> Result<()> {
        let shop = new_token(SHOP, Role::Client, "shop".to_owned());
        store.write(move |c| Box::pin(async move { store::add_token(c, &shop).await })).await?;
        Ok(store.write(|c| Box::pin(register(c, 0..1, 0.0))).await?)
    }

    pub async fn connect(backend: SocketAddr) -> Result<Self> {
        let args = Args { backend, first: 0, step: 1, end: 1, speed: 1 };
        let shared = Arc::new(Shared { args, recording: Recording::read()?, counters: Default::default() });
        let kitchen = Kitchen { shared, number: 0, state: Default::default(), has_order: Default::default() };
        let mut connection = None;
        kitchen.report_idle(&mut connection).await;
        let mut shop = Connection::open(backend).await?;
        shop.authorization = Some(format!("Bearer {SHOP}"));
        Ok(Self { kitchen, connection, shop })
    }

    /// Sends a poll that does not wait.
    pub async fn poll(&mut self) -> Result<()> {
        self.exchange(self.kitchen.new_request()).await
    }

    /// Places an order, fetches it, and sends all its reports.
    pub async fn make_order(&mut self, number: u64) -> Result<()> {
        let placed = self.shop.send("PUT", &format!("/v1/orders/o{number}"), &draw_order(1).to_string()).await?;
        ensure!(placed.is_success(), "the order was refused: {}", String::from_utf8_lossy(&placed.body));
        self.poll().await?;
        let held = self.kitchen.new_request().held.pop().context("the kitchen did not get the order")?;
        for step in 0..self.kitchen.shared.recording.pushes.len() {
            let mut request = self.kitchen.new_request();
            self.kitchen.add_step(&mut request, &mut self.kitchen.state.lock(), &held, step);
            request.held = self.kitchen.new_request().held;
            self.exchange(request).await?;
        }
        Ok(())
    }

    async fn exchange(&mut self, request: ExchangeRequest) -> Result<()> {
        let answer = self.kitchen.try_send(&mut self.connection, &serde_json::to_string(&request)?, 0).await?;
        let answer = answer.map_err(|_| anyhow!("the backend refused an exchange"))?;
        ensure!(request.outcomes.iter().all(|it| it.number <= answer.acknowledged), "the backend ignored an outcome");
        self.kitchen.follow(&request, answer);
        Ok(())
    }
}
