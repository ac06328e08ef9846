//! Reads the facts of a workbook that calamine omits: hidden rows and columns, texts outside cells, and whether its formulas were calculated.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufReader, Cursor};

use quick_xml::XmlVersion;
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use super::grid::{COLUMNS_MAX, clean_cell};

/// The kinds of a sheet's parts that show text. A threaded comment is also stored as an ordinary one.
const REMARK_PARTS: [&str; 2] = ["/comments", "/drawing"];
/// The elements that hold one remark each: a comment, a text box, and the lines above and below a printed page.
const REMARK_TAGS: [&str; 8] =
    ["comment", "txBody", "oddHeader", "oddFooter", "evenHeader", "evenFooter", "firstHeader", "firstFooter"];
/// Limits for the remarks in one part. A preview shows no more.
const REMARKS_MAX: usize = 1_001;
const REMARK_CHARS_MAX: usize = 1_001;

/// The parts of an xlsx file. Each function returns None if a part is missing or damaged.
pub(super) struct Package<'a> {
    archive: ZipArchive<Cursor<&'a [u8]>>,
    /// The path of each sheet, by its name.
    paths: BTreeMap<String, String>,
    pub is_calculated_on_load: bool,
}

impl<'a> Package<'a> {
    pub(crate) fn open(bytes: &'a [u8]) -> Option<Self> {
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
    pub(crate) fn list_hidden(&mut self, sheet: &str) -> Option<(BTreeSet<usize>, BTreeSet<usize>)> {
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

    /// Returns the texts of a sheet that are in no cell, each with its row if it has one. A picture or a shape goes by its name.
    pub(crate) fn list_remarks(&mut self, sheet: &str) -> Option<Vec<(Option<usize>, String)>> {
        let path = self.paths.get(sheet)?.clone();
        let (folder, file) = path.split_at(path.rfind('/').map_or(0, |at| at + 1));
        let targets = self.list_targets(folder, file).unwrap_or_default();
        let mut remarks = self.read_remarks(&path)?;
        for (_, part) in REMARK_PARTS.iter().filter_map(|end| targets.values().find(|(kind, _)| kind.ends_with(end))) {
            remarks.extend(self.read_remarks(part).unwrap_or_else(|| vec![(None, clean_cell(part))]));
        }
        Some(remarks)
    }

    fn read_remarks(&mut self, path: &str) -> Option<Vec<(Option<usize>, String)>> {
        let mut remarks = Vec::new();
        let mut open: Option<(Option<usize>, String)> = None;
        let find_row =
            |element: &BytesStart<'_>| read(element, "ref")?.trim_start_matches(char::is_alphabetic).parse().ok();
        let mut add = |row, text: &str| {
            if text.contains(|c: char| !c.is_whitespace()) && remarks.len() < REMARKS_MAX {
                remarks.push((row, format!("{:.REMARK_CHARS_MAX$}", clean_cell(text))));
            }
        };
        self.visit_events(path, |event| match (event, &mut open) {
            (Event::Start(element), None) if REMARK_TAGS.contains(&element.local_name().as_ref()) => {
                open = Some((find_row(element), String::new()))
            }
            (Event::Start(element) | Event::Empty(element), None) => match element.local_name().as_ref() {
                "cNvPr" => add(None, &format!("[{}]", read(element, "name").unwrap_or_default())),
                "dataValidation" => add(None, &read(element, "prompt").unwrap_or_default()),
                _ => {}
            },
            (Event::Text(part), Some((_, text))) => text.push_str(part),
            (Event::CData(part), Some((_, text))) => text.push_str(part),
            (Event::GeneralRef(name), Some((_, text))) => {
                text.push_str(&quick_xml::escape::unescape(&format!("&{};", &**name)).unwrap_or_default())
            }
            (Event::End(element), Some((row, text))) => match element.local_name().as_ref() {
                "p" => text.push(' '),
                tag if REMARK_TAGS.contains(&tag) => {
                    add(
                        *row,
                        &if tag.ends_with("Header") || tag.ends_with("Footer") {
                            strip_print_codes(text)
                        } else {
                            text.clone()
                        },
                    );
                    open = None;
                }
                _ => {}
            },
            _ => {}
        })?;
        Some(remarks)
    }

    /// Returns the type and the path of each part that a file refers to, by the ID of the reference.
    fn list_targets(&mut self, folder: &str, file: &str) -> Option<BTreeMap<String, (String, String)>> {
        let mut targets = BTreeMap::new();
        self.visit(&format!("{folder}_rels/{file}.rels"), |_, element| {
            let target = read(element, "Type").zip(read(element, "Target").map(|path| resolve_path(folder, &path)));
            targets.extend(read(element, "Id").zip(target));
        })?;
        Some(targets)
    }

    fn visit(&mut self, path: &str, mut visit: impl FnMut(&str, &BytesStart<'_>)) -> Option<()> {
        self.visit_events(path, |event| {
            if let Event::Start(element) | Event::Empty(element) = event {
                visit(element.local_name().as_ref(), element);
            }
        })
    }

    fn visit_events(&mut self, path: &str, mut visit: impl FnMut(&Event<'_>)) -> Option<()> {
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
                Event::Eof => return Some(()),
                event => visit(&event),
            }
        }
    }
}

fn resolve_path(folder: &str, path: &str) -> String {
    match (path.strip_prefix('/'), path.strip_prefix("../")) {
        (Some(absolute), _) => absolute.to_owned(),
        (None, Some(rest)) => format!("{}{rest}", folder.trim_end_matches('/').trim_end_matches(|c| c != '/')),
        (None, None) => format!("{folder}{path}"),
    }
}

/// Removes the codes for position, font, colour and page number from a printed line. LibreOffice gives every sheet the line "Page 1".
fn strip_print_codes(line: &str) -> String {
    // Two ampersands stand for one.
    let line = line.replace("&&", "\0");
    let mut parts = line.split('&');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        text.push_str(match part.chars().next() {
            Some('"') => part[1..].split_once('"').map_or(part, |(_, rest)| rest),
            Some('0'..='9') => part.trim_start_matches(|c: char| c.is_ascii_digit()),
            Some('K') => part.get(7..).unwrap_or(part),
            Some('A'..='Z') => &part[1..],
            _ => part,
        });
    }
    if crate::values::is_one_of(&text, "page|page of|seite|seite von") {
        String::new()
    } else {
        text.replace('\0', "&")
    }
}

fn read(element: &BytesStart<'_>, name: &str) -> Option<String> {
    let found = element.attributes().flatten().find(|attribute| attribute.key.local_name().as_ref() == name)?;
    Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
}

fn is_set(element: &BytesStart<'_>, name: &str) -> bool {
    read(element, name).is_some_and(|value| value == "1" || value == "true")
}
