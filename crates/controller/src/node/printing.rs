//! Prints the waiting labels while this node is in charge. The queue is replicated, so the next leader continues it. While the
//! leader gets no answer from the printer, the other nodes ask it too, to find out whose fault that is.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::time::{Instant, sleep};
use tracing::{debug, info, warn};

use brigade_kitchen::orders::changes::UNDO_MS;
use brigade_kitchen::orders::printing::{PrintStep, PrinterFault, WaitingLabel};
use brigade_kitchen::{ArchivedOrder, Command, Epoch, Kitchen, Order, Pizza, PizzaState, Reply};
use brigade_replica::{RaftNode, Sideline};

use crate::archive::read_closed_order;
use crate::config::InForce;
use crate::label::{Label, PRINT_TIME, Printer, Status, Stock, build_label};
use crate::site::SiteConfig;

const POLL: Duration = Duration::from_millis(100);
/// Interval at which an idle printer is asked for its state.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// Interval at which the other nodes ask it.
const SECOND_OPINION_EVERY: Duration = Duration::from_secs(2);
const STATUS_POLL: Duration = Duration::from_millis(200);
/// A label that the printer does not confirm gets one copy. More would block the queue, and could end up on other boxes.
const TRIES_MAX: u32 = 2;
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

pub(super) async fn run(node: RaftNode, in_force: InForce) {
    let mut check_at = Instant::now();
    loop {
        sleep(POLL).await;
        let found = node.with_kitchen(|kitchen| {
            let is_own = kitchen.in_charge().is_some_and(|charge| charge.node == node.node_id());
            let first = kitchen.print_queue().filter(|_| is_own)?.labels.front().cloned();
            Some((kitchen.epoch(), kitchen.settings().label_printer.clone(), first))
        });
        let found = found.filter(|_| node.is_leading());
        if found.is_none() && Instant::now() >= check_at {
            give_second_opinion(&node).await;
            check_at = Instant::now() + SECOND_OPINION_EVERY;
        }
        let is_due = |(.., first): &(_, _, Option<_>)| first.is_some() || Instant::now() >= check_at;
        let Some((epoch, address, first)) = found.filter(is_due) else { continue };
        let stored = in_force.get();
        let job = Job { node: &node, site: &stored.site, epoch, address };
        check_at = Instant::now() + CHECK_EVERY;
        if let Err(error) = job.serve(first).await {
            debug!(%error, "Printing will be tried again: {error}");
            sleep(RETRY_AFTER).await;
        }
    }
}

/// Asks the printer while the leader gets no answer, or until this node's own link works again.
async fn give_second_opinion(node: &RaftNode) {
    let has_failed = node.read_diagnosis().reaches_printer == Some(false);
    let address = node.with_kitchen(|kitchen| {
        let is_doubted = kitchen.print_queue()?.fault.is_some_and(is_unanswered) || has_failed;
        is_doubted.then(|| kitchen.settings().label_printer.clone())
    });
    let reaches_printer = match address.filter(|_| node.sideline() != Some(Sideline::Witness)) {
        Some(address) => Some(!Printer::new(&address, true).check().await.is_err_and(is_unanswered)),
        None => None,
    };
    node.update_diagnosis(|diagnosis| diagnosis.reaches_printer = reaches_printer);
}

fn is_unanswered(fault: PrinterFault) -> bool {
    matches!(fault, PrinterFault::Unreachable | PrinterFault::Silent)
}

impl Job<'_> {
    /// Prints the label, or only checks the printer if there is none.
    async fn serve(&self, waiting: Option<WaitingLabel>) -> Result<()> {
        let zpl = match &waiting {
            Some(waiting) if waiting.tries >= TRIES_MAX => {
                warn!(
                    "The label printer at {} has confirmed neither the label of {} nor its copy",
                    self.address, waiting.pizza
                );
                return self.record(PrintStep::End(waiting.pizza)).await;
            }
            Some(waiting) => match self.draw(waiting).await? {
                Some(zpl) => zpl,
                None => return self.record(PrintStep::End(waiting.pizza)).await,
            },
            None => String::new(),
        };
        let mut printer = Printer::new(&self.address, self.node.read_diagnosis().reaches_printer == Some(false));
        self.await_room(&mut printer, waiting.is_some()).await?;
        let Some(waiting) = waiting else { return Ok(()) };
        self.judge_failure(printer.connect().await).await?;
        let (pizza, began) = (waiting.pizza, Instant::now());
        self.record(PrintStep::Begin(waiting)).await?;
        if began.elapsed() > SEND_WITHIN {
            self.node.read_barrier().await?;
        }
        ensure!(self.node.is_leading(), "another node leads");
        self.judge_failure(printer.send(&zpl).await).await?;
        self.await_printed(&mut printer).await?;
        self.record(PrintStep::End(pizza)).await
    }

    /// Returns once the printer can print a whole label at once. A peeled label is in the way only if another one is to follow.
    async fn await_room(&self, printer: &mut Printer, has_label: bool) -> Result<()> {
        let began = Instant::now();
        loop {
            let status = self.judge_failure(printer.check().await).await?;
            let is_occupied = status.is_busy || (status.offers_label && has_label);
            let too_short = status.is_too_short_for(self.find_stock()).then_some(PrinterFault::ShortLabel);
            match status.fault.or(too_short).or_else(|| name_delay(status, began).filter(|_| is_occupied)) {
                None if is_occupied => sleep(STATUS_POLL).await,
                Some(fault) => return self.judge_failure(Err(fault)).await,
                None => return self.record_fault(None).await,
            }
        }
    }

    /// Returns once the label has left the printer's memory. It stays there through a fault, so it is not sent again while the printer answers.
    async fn await_printed(&self, printer: &mut Printer) -> Result<()> {
        let began = Instant::now();
        loop {
            let status = self.judge_failure(printer.read_status(PRINT_TIME).await).await?;
            if !status.is_busy {
                return Ok(());
            }
            self.record_fault(status.fault.or_else(|| name_delay(status, began))).await?;
            let is_own =
                |kitchen: &Kitchen| kitchen.epoch() == self.epoch && kitchen.settings().label_printer == self.address;
            ensure!(self.node.with_kitchen(is_own), "the leader or the printer has changed");
            sleep(STATUS_POLL).await;
        }
    }

    fn find_stock(&self) -> Stock {
        Stock::new(self.site.label_size.as_deref(), self.site.label_dpi).unwrap_or_default()
    }

    /// Returns None if the box needs no label any more.
    async fn draw(&self, waiting: &WaitingLabel) -> Result<Option<String>> {
        let language = self.site.find_translation();
        let now = self.node.now();
        let build = |kitchen: &Kitchen, order: &Order, pizza: Option<&Pizza>| {
            let has_left = order.collected.is_some_and(|(at, _)| now > at + UNDO_MS);
            let is_wanted = order.awaits_hand_out() || (order.collected.is_some() && !has_left);
            build_label(kitchen, &language, order, pizza.filter(|it| is_wanted && it.state == PizzaState::Packed)?, now)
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
        let stock = self.find_stock();
        Ok(Some(tokio::task::spawn_blocking(move || label.draw_in(stock, &language).encode_zpl()).await?))
    }

    /// Records a failure as the printer's state, and passes the result on.
    async fn judge_failure<T>(&self, result: Result<T, PrinterFault>) -> Result<T> {
        let is_reached = !result.as_ref().is_err_and(|fault| is_unanswered(*fault));
        self.node.update_diagnosis(|diagnosis| diagnosis.reaches_printer = Some(is_reached));
        if let Err(fault) = result {
            self.record_fault(Some(fault)).await?;
        }
        result.ok().context("the printer has a fault")
    }

    async fn record_fault(&self, fault: Option<PrinterFault>) -> Result<()> {
        let (known, rules) =
            self.node.with_kitchen(|kitchen| (kitchen.print_queue().map(|queue| queue.fault), kitchen.rules()));
        let is_storable = Command::RecordPrinting(PrintStep::Judge(fault)).since() <= rules;
        let stored = if is_storable { fault } else { Some(PrinterFault::Stuck) };
        if known.is_none_or(|known| known == stored) {
            return Ok(());
        }
        match fault {
            Some(fault) => warn!("The label printer at {} does not print: {fault:?}", self.address),
            None => info!("The label printer at {} is ready", self.address),
        }
        self.record(PrintStep::Judge(stored)).await
    }

    async fn record(&self, step: PrintStep) -> Result<()> {
        let reply = self.node.propose(Command::RecordPrinting(step), Some(self.epoch)).await?.reply;
        ensure!(reply == Reply::Done, "the queue or the leader has changed");
        Ok(())
    }
}

/// Returns the fault of a printer that has been occupied for too long.
fn name_delay(status: Status, since: Instant) -> Option<PrinterFault> {
    let fault = if status.offers_label { PrinterFault::LabelWaits } else { PrinterFault::Stuck };
    (since.elapsed() > PRINT_TIME).then_some(fault)
}
