//! Reads the facts of a workbook that calamine omits: hidden rows and columns, and whether its formulas were calculated.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufReader, Cursor};

use quick_xml::XmlVersion;
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use super::grid::COLUMNS_MAX;

/// The parts of an xlsx file. Each function returns None if a part is missing or damaged.
pub(super) struct Package<'a> {
    archive: ZipArchive<Cursor<&'a [u8]>>,
    /// The path of each sheet, by its name.
    paths: BTreeMap<String, String>,
    pub is_calculated_on_load: bool,
}

impl<'a> Package<'a> {
    pub fn open(bytes: &'a [u8]) -> Option<Self> {
        let archive = ZipArchive::new(Cursor::new(bytes)).ok()?;
        let mut package = Self { archive, paths: BTreeMap::new(), is_calculated_on_load: false };
        let workbook =
            package.list_targets("", "")?.into_values().find(|(kind, _)| kind.ends_with("/officeDocument"))?.1;
        let (folder, file) = workbook.split_at(workbook.rfind('/').map_or(0, |at| at + 1));
        let (targets, mut paths, mut on_load) = (package.list_targets(folder, file)?, BTreeMap::new(), false);
        package.visit(&workbook, |tag, element| match tag {
            "sheet" => {
                let path = read(element, "id").and_then(|id| targets.get(&id)).map(|(_, path)| path.clone());
                paths.extend(read(element, "name").zip(path));
            }
            "calcPr" => on_load = is_set(element, "fullCalcOnLoad"),
            _ => {}
        })?;
        Some(Self { paths, is_calculated_on_load: on_load, ..package })
    }

    /// Returns the hidden rows, which count from 1, and the hidden columns, which count from 0.
    pub fn list_hidden(&mut self, sheet: &str) -> Option<(BTreeSet<usize>, BTreeSet<usize>)> {
        let (mut rows, mut columns, mut row) = (BTreeSet::new(), BTreeSet::new(), 0_usize);
        let number = |element: &BytesStart<'_>, name| read(element, name)?.parse::<usize>().ok();
        let is_hidden = |element: &BytesStart<'_>, size| {
            is_set(element, "hidden") || read(element, size).is_some_and(|size| size.parse() == Ok(0.0))
        };
        self.visit(&self.paths.get(sheet)?.clone(), |tag, element| match tag {
            "row" => {
                row = number(element, "r").unwrap_or(row.saturating_add(1));
                rows.extend(is_hidden(element, "ht").then_some(row));
            }
            "col" if is_hidden(element, "width") => {
                let [first, last] = ["min", "max"].map(|name| number(element, name).unwrap_or(0));
                columns.extend(first.saturating_sub(1)..last.min(COLUMNS_MAX));
            }
            _ => {}
        })?;
        Some((rows, columns))
    }

    /// Returns the type and the path of each part that a file refers to, by the ID of the reference.
    fn list_targets(&mut self, folder: &str, file: &str) -> Option<BTreeMap<String, (String, String)>> {
        let mut targets = BTreeMap::new();
        self.visit(&format!("{folder}_rels/{file}.rels"), |_, element| {
            let resolve =
                |path: String| path.strip_prefix('/').map_or_else(|| format!("{folder}{path}"), str::to_owned);
            let target = read(element, "Type").zip(read(element, "Target").map(resolve));
            targets.extend(read(element, "Id").zip(target));
        })?;
        Some(targets)
    }

    fn visit(&mut self, path: &str, mut visit: impl FnMut(&str, &BytesStart<'_>)) -> Option<()> {
        let is_wanted = |index: &usize| {
            let name = self.archive.name_for_index(*index).and_then(Result::ok);
            name.is_some_and(|name| name.replace('\\', "/").eq_ignore_ascii_case(path))
        };
        let index = (0..self.archive.len()).find(is_wanted)?;
        let mut reader = quick_xml::Reader::from_reader(BufReader::new(self.archive.by_index(index).ok()?));
        let mut buffer = Vec::new();
        loop {
            buffer.clear();
            match reader.read_event_into(&mut buffer).ok()? {
                Event::Start(element) | Event::Empty(element) => visit(element.local_name().as_ref(), &element),
                Event::Eof => return Some(()),
                _ => {}
            }
        }
    }
}

fn read(element: &BytesStart<'_>, name: &str) -> Option<String> {
    let found = element.attributes().flatten().find(|attribute| attribute.key.local_name().as_ref() == name)?;
    Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
}

fn is_set(element: &BytesStart<'_>, name: &str) -> bool {
    read(element, name).is_some_and(|value| value == "1" || value == "true")
}
