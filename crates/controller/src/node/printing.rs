//! Prints the waiting labels while this node is in charge. The queue is replicated, so the next leader continues it.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::time::{Instant, sleep};
use tracing::{debug, info, warn};

use brigade_kitchen::orders::changes::UNDO_MS;
use brigade_kitchen::orders::printing::{PrintStep, PrinterFault, WaitingLabel};
use brigade_kitchen::{ArchivedOrder, Command, Epoch, Kitchen, Order, Pizza, PizzaState, Reply};
use brigade_replica::RaftNode;

use crate::archive::read_closed_order;
use crate::label::{Label, Printer, Stock, build_label};
use crate::site::SiteConfig;

const POLL: Duration = Duration::from_millis(100);
/// Interval at which an idle printer is asked for its state.
const CHECK_EVERY: Duration = Duration::from_secs(5);
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// A node that was frozen for longer after recording its try may have a successor, whose copy must be the last label.
const SEND_WITHIN: Duration = Duration::from_millis(500);

/// The work of one tenure with one printer.
struct Job<'a> {
    node: &'a RaftNode,
    site: &'a SiteConfig,
    epoch: Epoch,
    address: String,
}

pub(super) async fn run(node: RaftNode, site: SiteConfig) {
    let mut check_at = Instant::now();
    loop {
        sleep(POLL).await;
        let found = node.with_kitchen(|kitchen| {
            let is_own = kitchen.in_charge().is_some_and(|charge| charge.node == node.node_id());
            let first = kitchen.print_queue().filter(|_| is_own)?.labels.front().cloned();
            Some((kitchen.epoch(), kitchen.settings().label_printer.clone(), first))
        });
        let is_due = |(.., first): &(_, _, Option<_>)| first.is_some() || Instant::now() >= check_at;
        let Some((epoch, address, first)) = found.filter(|_| node.is_leading()).filter(is_due) else { continue };
        let job = Job { node: &node, site: &site, epoch, address };
        check_at = Instant::now() + CHECK_EVERY;
        if let Err(error) = job.serve(first).await {
            debug!(%error, "Printing will be tried again: {error}");
            sleep(RETRY_AFTER).await;
        }
    }
}

impl Job<'_> {
    /// Prints the label, or only checks the printer if there is none.
    async fn serve(&self, waiting: Option<WaitingLabel>) -> Result<()> {
        let zpl = match &waiting {
            Some(waiting) => match self.draw(waiting).await? {
                Some(zpl) => zpl,
                None => return self.record(PrintStep::End(waiting.pizza)).await,
            },
            None => String::new(),
        };
        let mut printer = self.judge(Printer::connect(&self.address).await).await?;
        let Some(waiting) = waiting else { return Ok(()) };
        let (pizza, began) = (waiting.pizza, Instant::now());
        self.record(PrintStep::Begin(waiting)).await?;
        if began.elapsed() > SEND_WITHIN {
            self.node.read_barrier().await?;
        }
        ensure!(self.node.is_leading(), "another node leads");
        self.judge(printer.print(&zpl).await).await?;
        self.record(PrintStep::End(pizza)).await
    }

    /// Returns None if the box needs no label any more.
    async fn draw(&self, waiting: &WaitingLabel) -> Result<Option<String>> {
        let language = self.site.find_translation();
        let build = |kitchen: &Kitchen, order: &Order, pizza: Option<&Pizza>| {
            let has_left = order.collected.is_some_and(|(at, _)| self.node.now() > at + UNDO_MS);
            let is_wanted = order.awaits_hand_out() || (order.collected.is_some() && !has_left);
            build_label(kitchen, &language, order, pizza.filter(|it| is_wanted && it.state == PizzaState::Packed)?)
        };
        let open = self.node.with_kitchen(|kitchen| {
            kitchen.order(&waiting.order).map(|order| build(kitchen, order, kitchen.pizza(waiting.pizza)))
        });
        let label = match open {
            Some(label) => label,
            None => read_closed_order(self.node, &waiting.order).await?.and_then(|ArchivedOrder { order, pizzas }| {
                let pizza = pizzas.iter().find(|pizza| pizza.id == waiting.pizza);
                self.node.with_kitchen(|kitchen| build(kitchen, &order, pizza))
            }),
        };
        let Some(label) = label.map(|label| Label { is_copy: waiting.tries > 0, ..label }) else { return Ok(None) };
        let stock = Stock::new(self.site.label_size.as_deref(), self.site.label_dpi).unwrap_or_default();
        Ok(Some(tokio::task::spawn_blocking(move || label.draw_in(stock, &language).encode_zpl()).await?))
    }

    /// Records a change in the printer's state, and passes the result on.
    async fn judge<T>(&self, result: Result<T, PrinterFault>) -> Result<T> {
        let fault = result.as_ref().err().copied();
        if self.node.with_kitchen(|kitchen| kitchen.print_queue().is_some_and(|queue| queue.fault != fault)) {
            match fault {
                Some(fault) => warn!("The label printer at {} does not print: {fault:?}", self.address),
                None => info!("The label printer at {} is ready", self.address),
            }
            self.record(PrintStep::Judge(fault)).await?;
        }
        result.ok().context("the printer has a fault")
    }

    async fn record(&self, step: PrintStep) -> Result<()> {
        let reply = self.node.propose(Command::RecordPrinting(step), Some(self.epoch)).await?.reply;
        ensure!(reply == Reply::Done, "the queue or the leader has changed");
        Ok(())
    }
}
