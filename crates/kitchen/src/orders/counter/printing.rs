//! Queues a label for each packed pizza, until the printer has printed it.
//!
//! A printer can't say which label it has printed last. Each try is therefore recorded first, and a second one prints a marked copy.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::state::table::{Table, owns_rows};
use crate::{Kitchen, OrderId, PizzaId, Reply};

/// Maximum number of waiting labels. The oldest gives way, because its box has long left.
const WAITING_MAX: usize = 500;

/// Why the printer does not print.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PrinterFault {
    Unreachable,
    /// It accepts a connection, and does not answer. Zebra's printers do that without paper, and with an open head.
    Silent,
    PaperOut,
    Paused,
    /// It reports another fault, or does not finish a label.
    Stuck,
    /// It peels its labels, and prints the next only once a person has taken the last. This and the next exist since rules version 12.
    LabelWaits,
    /// Its labels are shorter than the picture, so they would lack the allergens.
    ShortLabel,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WaitingLabel {
    pub order: OrderId,
    pub pizza: PizzaId,
    /// Number of times that it may have reached the printer.
    pub tries: u32,
}

/// The labels in packing order, and the state of the printer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PrintQueue {
    pub labels: VecDeque<WaitingLabel>,
    pub fault: Option<PrinterFault>,
}

/// A step of the node in charge. One that does not match the first waiting label changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PrintStep {
    /// The label is about to be sent.
    Begin(WaitingLabel),
    /// The label is printed, or no longer needed.
    End(PizzaId),
    /// The printer has this fault, or none.
    Judge(Option<PrinterFault>),
}

/// Has a row while the setting `label_printer` names a printer.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Printing {
    rows: Table<u8, PrintQueue>,
}

owns_rows!(Printing, u8, PrintQueue);

impl Kitchen {
    /// Returns None if the kitchen has no printer.
    pub fn print_queue(&self) -> Option<&PrintQueue> {
        self.printing.get(&0)
    }
}

impl Printing {
    /// Follows the setting. The waiting labels move to another printer.
    pub(crate) fn connect(&mut self, has_printer: bool) {
        if !has_printer {
            self.rows.clear();
        } else if self.rows.is_empty() {
            self.rows.insert(0, PrintQueue::default());
        }
    }

    /// The labels in a backup may all have been printed since.
    pub(crate) fn forget_labels(&mut self) {
        self.rows.get_mut(&0).into_iter().for_each(|queue| queue.labels.clear());
    }

    pub(in crate::orders) fn queue_label(&mut self, order: &OrderId, pizza: PizzaId) {
        let Some(queue) = self.rows.get_mut(&0) else { return };
        if queue.labels.len() >= WAITING_MAX {
            queue.labels.pop_front();
        }
        queue.labels.push_back(WaitingLabel { order: order.clone(), pizza, tries: 0 });
    }

    pub(crate) fn record_step(&mut self, step: &PrintStep) -> Reply {
        let Some(queue) = self.rows.get_mut(&0) else { return Reply::Unchanged };
        match (step, queue.labels.front_mut()) {
            (PrintStep::Begin(seen), Some(first)) if seen == first => first.tries = first.tries.saturating_add(1),
            (PrintStep::End(pizza), Some(first)) if *pizza == first.pizza => drop(queue.labels.pop_front()),
            (PrintStep::Judge(fault), _) => queue.fault = *fault,
            (PrintStep::Begin(_) | PrintStep::End(_), _) => return Reply::Unchanged,
        }
        Reply::Done
    }
}
