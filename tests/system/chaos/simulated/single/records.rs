//! Reads what the devices, the printer and the headlines have recorded so far.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::Path;

use anyhow::Result;
use brigade_check_history::History;

use super::printer::LABELS;
use super::site::{LOCAL, ONLINE};
use crate::chaos::simulated::clients::HEADLINES;
use crate::chaos::simulated::files::HISTORY;
use crate::chaos::simulated::run::list_charges;
use crate::chaos::simulated::truth::Look;

pub struct Records {
    pub local: Source,
    pub online: Source,
    /// The times at which labels were printed.
    pub labels: Vec<u64>,
    pub looks: Vec<Look>,
    /// The epoch and the node of each tenure.
    pub charges: BTreeSet<(u64, u64)>,
    /// Each file is read up to its present end.
    files: [File; 3],
}

/// The pizzas of the tills, or of the shop.
#[derive(Default)]
pub struct Source {
    pub name: &'static str,
    /// The times at which pizzas went into the oven.
    pub loaded: Vec<u64>,
    pub packed: Vec<u64>,
    pizzas: BTreeSet<String>,
}

impl Records {
    pub fn open(dir: &Path) -> io::Result<Self> {
        let open = |name| File::options().create(true).append(true).read(true).open(dir.join(name));
        Ok(Self {
            local: Source { name: LOCAL, ..Source::default() },
            online: Source { name: ONLINE, ..Source::default() },
            labels: Vec::new(),
            looks: Vec::new(),
            charges: BTreeSet::new(),
            files: [open(HISTORY)?, open(LABELS)?, open(HEADLINES)?],
        })
    }

    /// No line is half written, because the simulated processes stand still.
    pub fn update(&mut self) -> Result<()> {
        let [facts, labels, looks] = self.files.each_ref().map(io::read_to_string);
        let history = History::read(&facts?)?;
        self.local.follow(&history);
        self.online.follow(&history);
        self.charges.extend(list_charges(&history));
        self.labels.extend(labels?.lines().map(str::parse).collect::<Result<Vec<u64>, _>>()?);
        self.looks.extend(looks?.lines().map(serde_json::from_str).collect::<Result<Vec<_>, _>>()?);
        Ok(())
    }

    pub fn list_sources(&self) -> [&Source; 2] {
        [&self.local, &self.online]
    }

    /// Returns the node that took charge last.
    pub fn find_leader(&self) -> Option<u64> {
        self.charges.last().map(|(_, node)| *node)
    }

    /// Prints each change of a node's headline. Times are in seconds since `origin_ms`.
    pub fn print_headlines(&self, origin_ms: u64) {
        let mut last = BTreeMap::new();
        for Look { machine, span_ms, level, keys, nodes } in &self.looks {
            let text = format!("{level} {keys:?}, names {nodes:?}");
            if last.insert(machine, text.clone()).as_ref() != Some(&text) {
                println!("{:7.1} s  node {machine}: {text}", (span_ms.end as f64 - origin_ms as f64) / 1e3);
            }
        }
    }
}

impl Source {
    /// Returns the shortest time in which `count` more pizzas followed one that was packed within `span_ms`.
    pub fn measure_batch_ms(&self, count: usize, span_ms: &Range<u64>) -> Option<u64> {
        let batches = self.packed.windows(count + 1).filter(|batch| span_ms.contains(&batch[0]));
        batches.map(|batch| batch[count] - batch[0]).min()
    }

    fn follow(&mut self, history: &History) {
        for (_, fact) in history.devices() {
            let Some(pizza) = &fact.pizza else { continue };
            if fact.event == "placed" && fact.oven.as_deref() == Some(self.name) {
                self.pizzas.insert(pizza.clone());
                self.loaded.push(fact.t_ms);
            } else if fact.event == "packed" && self.pizzas.contains(pizza) {
                self.packed.push(fact.t_ms);
            }
        }
    }
}
