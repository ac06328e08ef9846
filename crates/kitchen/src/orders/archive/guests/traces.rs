//! Finds and erases the traces of erased guests in the archive: typed reasons and allergens in the journal and the audit log.
//!
//! The search needs no list of erasures. It keeps a trace only while its order still has a guest.

use std::collections::BTreeMap;

use super::{Erasure, request_sweep};
use crate::journal::{Note, Series};
use crate::message::erase_text;
use crate::orders::order::{archive_key, archive_number_key, archived_order, find_archived_by_number};
use crate::people::audit::{self, AuditRecord};
use crate::state::rows::{decode, encode};
use crate::{Archive, ArchivedOrder, Kitchen, OrderId, PizzaId, Question, Row};

const JOURNAL: &[u8] = b"j/";
/// All sections of the audit log.
const AUDIT: &[u8] = b"a";
const ORDERS: &[u8] = b"o/";

/// One search through the archive, outside the log. The archive must include the state with which it began.
#[derive(Debug)]
pub struct Sweep {
    /// The index at which it began. Later rows may be about orders that it does not know.
    index: u64,
    erased_upto: u64,
    /// True for a kitchen's first sweep. Earlier rules have left reasons in the erased orders themselves.
    is_first: bool,
    /// The IDs of the open orders that have a guest, by number.
    open: BTreeMap<u64, OrderId>,
    /// The orders of each answered question in the journal. The audit log names only the question.
    questions: BTreeMap<u64, Vec<Concern>>,
}

#[derive(Clone, Debug)]
enum Concern {
    Order(OrderId),
    Number(u64),
}

impl Concern {
    /// Reads the object of an audit record.
    fn read(object: &str) -> Option<Self> {
        match object.split_once('/')? {
            ("orders", id) => id.parse().ok().map(Self::Order),
            ("pizzas", id) => id.parse::<PizzaId>().ok().map(|pizza| Self::Number(pizza.order)),
            _ => None,
        }
    }

    fn list_in(question: &Question) -> Vec<Self> {
        if let Question::AllergenAdded(added) = question {
            return added.orders.keys().cloned().map(Self::Order).collect();
        }
        let (order, pizza) = question.find_concern();
        Vec::from_iter(order.cloned().map(Self::Order).or(pizza.map(|id| Self::Number(id.order))))
    }
}

/// Reads a row of the archive.
type Read<'r> = &'r dyn Fn(&[u8]) -> Result<Option<Vec<u8>>, String>;

impl Sweep {
    pub fn begin(kitchen: &Kitchen, read: Read<'_>) -> Result<Self, String> {
        let retention = kitchen.guest_retention();
        let mut open = BTreeMap::new();
        for order in kitchen.orders.values() {
            // Only a restore can leave an erased order open.
            let erasure = read(&Erasure::key(&order.id))?.as_deref().map(Erasure::read).transpose()?;
            if !erasure.is_some_and(|erasure| erasure.is_of(order)) {
                open.insert(order.number, order.id.clone());
            }
        }
        Ok(Self {
            index: kitchen.index(),
            erased_upto: retention.erased_upto,
            is_first: retention.swept_upto == 0,
            open,
            questions: BTreeMap::new(),
        })
    }

    pub fn index(&self) -> u64 {
        self.index
    }

    /// Returns the starts of the keys whose rows `has_trace` must see, in this order.
    pub fn list_prefixes(&self) -> Vec<&'static [u8]> {
        [JOURNAL, AUDIT].into_iter().chain(self.is_first.then_some(ORDERS)).chain([Erasure::PREFIX]).collect()
    }

    /// Returns true if `GuestChange::EraseTraces` must name this row.
    pub fn has_trace(&mut self, key: &[u8], value: &[u8], read: Read<'_>) -> Result<bool, String> {
        if key.starts_with(Erasure::PREFIX) {
            let erasure = Erasure::read(value)?;
            return Ok(erasure.clean_index == 0 && erasure.erased_index <= self.index);
        }
        let concerns = self.list_concerns(key, value)?;
        if concerns.is_empty() || erase_row(key, value, 0)?.is_none() {
            return Ok(false);
        }
        // One entry can close the questions of several orders. Its row then loses the allergens of all, which their orders still have.
        for concern in concerns {
            if !self.has_guest(&concern, read)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn list_concerns(&mut self, key: &[u8], value: &[u8]) -> Result<Vec<Concern>, String> {
        if key.starts_with(ORDERS) {
            return Ok(vec![Concern::Order(ArchivedOrder::read(value)?.order.id)]);
        }
        if audit::number_of(key).is_some() {
            let record: AuditRecord = decode(value)?;
            let question =
                record.object.strip_prefix("incidents/").and_then(|id| self.questions.get(&id.parse().ok()?));
            let concerns = question.cloned().unwrap_or_else(|| Vec::from_iter(Concern::read(&record.object)));
            return Ok(if record.index <= self.index { concerns } else { Vec::new() });
        }
        if Series::Notes.read_index(key).is_none_or(|index| index > self.index) {
            return Ok(Vec::new());
        }
        let list = |note| match note {
            Note::HandedOutLate { order, word: Some(_), .. } => vec![Concern::Order(order)],
            Note::Answered { incident, .. } => {
                let concerns = Concern::list_in(&incident.question);
                self.questions.insert(incident.id, concerns.clone());
                if incident.without_guest() == *incident { Vec::new() } else { concerns }
            }
            _ => Vec::new(),
        };
        Ok(Note::read(value)?.into_iter().flat_map(list).collect())
    }

    /// An order that was refused, or that the archive has dropped, has no guest.
    fn has_guest(&self, concern: &Concern, read: Read<'_>) -> Result<bool, String> {
        let id = match concern {
            Concern::Order(id) => Some(id.clone()),
            Concern::Number(number) if self.open.contains_key(number) => return Ok(true),
            Concern::Number(number) => {
                read(&archive_number_key(*number))?.and_then(|id| String::from_utf8(id).ok()?.parse().ok())
            }
        };
        let Some(id) = id else { return Ok(false) };
        if self.open.values().any(|open| *open == id) {
            return Ok(true);
        }
        let closed = read(&archive_key(&id))?.as_deref().map(ArchivedOrder::read).transpose()?;
        Ok(closed.is_some_and(|closed| !closed.order.is_erased && closed.order.number > self.erased_upto))
    }
}

/// Returns a row without its guests, or None if it has none. `index` is that of the entry which writes it.
fn erase_row(key: &[u8], value: &[u8], index: u64) -> Result<Option<Vec<u8>>, String> {
    fn change<T: Clone + PartialEq + serde::Serialize>(old: &T, erase: impl FnOnce(T) -> T) -> Option<Vec<u8>> {
        Some(erase(old.clone())).filter(|new| new != old).map(|new| encode(&new))
    }
    Ok(if key.starts_with(ORDERS) {
        change(&ArchivedOrder::read(value)?, |closed| closed.without_guest())
    } else if key.starts_with(JOURNAL) {
        change(&Note::read(value)?, |notes| notes.into_iter().map(erase_note).collect())
    } else if key.starts_with(Erasure::PREFIX) {
        change(&Erasure::read(value)?, |mut erasure| {
            erasure.clean_index = if erasure.clean_index == 0 { index } else { erasure.clean_index };
            erasure
        })
    } else if audit::number_of(key).is_some() {
        change(&decode(value)?, erase_record)
    } else {
        None
    })
}

fn erase_note(mut note: Note) -> Note {
    match &mut note {
        Note::Answered { incident, .. } => **incident = incident.without_guest(),
        Note::HandedOutLate { word: Some(word), .. } => word.reason.clear(),
        _ => {}
    }
    note
}

fn erase_record(mut record: AuditRecord) -> AuditRecord {
    record.asked.reason.clear();
    // Any other detail without a code is an ID or a decision.
    let is_typed = record.action == "cancel_order";
    record.detail = erase_text(&record.detail).unwrap_or(if is_typed { String::new() } else { record.detail });
    record.refusal = erase_text(&record.refusal).unwrap_or(record.refusal);
    record
}

/// Keeps a late request about an erased order, such as a shop's retry, from storing the guest again.
pub(crate) fn erase_late_record(kitchen: &mut Kitchen, record: AuditRecord, archive: &dyn Archive) -> AuditRecord {
    let is_late = Concern::read(&record.object).is_some_and(|concern| note_request(kitchen, &concern, archive));
    if is_late { erase_record(record) } else { record }
}

/// Like `erase_late_record`, for an order from a backend that has been restored.
pub(crate) fn erase_late_assignment(kitchen: &mut Kitchen, order: &OrderId, archive: &dyn Archive) {
    note_request(kitchen, &Concern::Order(order.clone()), archive);
}

/// Returns true if the order is erased. The request is then in the log, which only the end of a sweep purges.
fn note_request(kitchen: &mut Kitchen, concern: &Concern, archive: &dyn Archive) -> bool {
    if kitchen.guest_retention().erased_index == 0 {
        return false;
    }
    let closed = match concern {
        Concern::Order(id) if kitchen.orders.contains(id) => None,
        Concern::Order(id) => archived_order(archive, id),
        Concern::Number(number) => find_archived_by_number(archive, *number),
    };
    let is_erased = closed.is_some_and(|closed| closed.order.is_erased);
    if is_erased {
        request_sweep(kitchen);
    }
    is_erased
}

pub(super) fn erase_traces(kitchen: &mut Kitchen, keys: &[Vec<u8>], upto: Option<u64>, archive: &dyn Archive) {
    let index = kitchen.index();
    for key in keys {
        // The row may have been deleted since the search.
        let Some(erased) = archive.get(key).and_then(|value| erase_row(key, &value, index).ok()?) else { continue };
        kitchen.scratch.archive.push(Row { key: key.clone(), value: Some(erased) });
        if key.starts_with(Erasure::PREFIX) {
            kitchen.guests.update(|retention| retention.requests += 1);
        }
    }
    if let Some(upto) = upto {
        kitchen.guests.update(|retention| {
            retention.swept_upto = retention.swept_upto.max(upto);
            retention.clean_index = index;
        });
    }
}
