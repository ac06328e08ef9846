//! Draws the label for a pizza box. Lengths and scales in constants are for 203 dpi. Used by the kitchen's API and by `node::printing`.
//!
//! The PNG and ZPL outputs contain the same bitmap, so a printer needs no fonts and never interprets text as a command. Text is never
//! truncated, because a note may mention an allergy. Instead, the text is scaled down and, as a last resort, continues on further labels.

mod bitmap;
mod content;
mod printer;
mod stock;
mod text;

use qrcodegen::{QrCode, QrCodeEcc};

use brigade_api::languages::Translation;
use brigade_api::{Language, Message};
use brigade_kitchen::allergens::{AllergenDetails, Statement};

pub use bitmap::Bitmap;
pub(crate) use content::build_label;
pub(crate) use printer::{PRINT_TIME, Printer, Status};
pub use stock::Stock;
use text::Pen;

const MARGIN: usize = 24;
/// Largest width and height of the area for the QR code, including its quiet zone.
const CODE_SIZE: usize = 224;
/// Candidate text sizes, largest first. Each candidate has three scale factors: one for the order number, one for the guest's name and the
/// dish, and one for the details.
const SCALES: [[usize; 3]; 5] = [[7, 3, 3], [7, 3, 2], [4, 2, 2], [4, 2, 1], [3, 1, 1]];

/// The content of a label. Empty fields are omitted.
#[derive(Clone, Debug, Default)]
pub struct Label {
    pub number: String,
    pub guest_name: String,
    /// Where the box goes, such as "Table 4".
    pub destination: String,
    /// True if this label may have been printed before.
    pub is_copy: bool,
    /// Position of the box within its order, such as "1 of 3".
    pub position: String,
    pub dish: String,
    /// Size and options.
    pub extras: String,
    pub notes: Vec<String>,
    pub allergens: Vec<String>,
    pub allergen_details: AllergenDetails,
    pub allergens_unconfirmed: bool,
    /// Allergens that are not stated as present or absent.
    pub allergens_unknown: Vec<String>,
    /// Allergens that the guest who gets this pizza avoids.
    pub avoided: Vec<String>,
    /// Those of them with which this pizza conflicts, even if the conflict is accepted.
    pub conflicts: Vec<String>,
    /// Allergens that only other guests of the order avoid.
    pub avoided_by_others: Vec<String>,
    /// True if a note may be about an allergy.
    pub needs_reading: bool,
    /// True if the order has a doubt that the label does not name otherwise.
    pub is_doubted: bool,
    /// Content of the QR code. If it is too long to encode, the QR code is omitted.
    pub code: String,
}

impl Label {
    /// Draws an English label of the default size.
    pub fn draw(&self) -> Bitmap {
        self.draw_on(Stock::default(), Language::En)
    }

    /// Draws the text as large as it can be on the fewest labels.
    pub fn draw_on(&self, stock: Stock, language: Language) -> Bitmap {
        self.draw_in(stock, &language.into())
    }

    pub(crate) fn draw_in(&self, stock: Stock, language: &Translation) -> Bitmap {
        let [larger @ .., smallest] = SCALES;
        let densest = self.draw_at(smallest, stock, language);
        let mut others = larger.into_iter().map(|scales| self.draw_at(scales, stock, language));
        others.find(|bitmap| bitmap.count_pages() <= densest.count_pages()).unwrap_or(densest)
    }

    fn draw_at(&self, [number, heading, detail]: [usize; 3], stock: Stock, language: &Translation) -> Bitmap {
        let margin = stock.convert(MARGIN);
        let code_size = stock.convert(CODE_SIZE).min(stock.width / 3).min(stock.height / 2);
        let mut pen = Pen::new(stock, stock.width - margin - code_size, format!("{} · {}", self.number, self.position));
        let number = pen.fit_scale(&self.number).clamp(2, number);
        if self.is_copy {
            pen.write_bold(&Message::new("label.copy").say_in(language), heading);
        }
        pen.write_bold(&self.number, number);
        pen.write_bold(&self.destination, heading);
        pen.write_plain(&self.guest_name, heading);
        pen.write_plain(&self.position, heading.min(2));
        (pen.top, pen.width) = (pen.top.max(code_size), stock.width - 2 * margin);
        pen.draw_rule();
        if self.is_doubted {
            pen.write_bold(&Message::new("label.doubt").say_in(language), heading);
        }
        self.write_allergy(&mut pen, [heading, detail], language);
        pen.write_bold(&self.dish, heading);
        pen.write_plain(&self.extras, detail);
        pen.write_bold(&self.describe_allergens(language), detail);
        for note in self.notes.iter().filter(|note| !note.is_empty()) {
            pen.write_plain(&Message::new("label.note").with("note", note).say_in(language), detail);
        }
        draw_code(&mut pen.bitmap, &self.code, stock.width - code_size, code_size);
        pen.bitmap
    }

    /// Returns the allergen text for the label. A recipe that declares no allergens may still contain some, so the label never says "none".
    fn describe_allergens(&self, language: &Translation) -> String {
        let tags = self.allergens.iter().filter_map(|tag| tag.parse().ok()).collect();
        let statement = Statement::new(tags, self.allergen_details.clone(), self.allergens_unconfirmed);
        if statement.is_unconfirmed || statement.allergens.is_empty() {
            return Message::new("label.ask_allergens").say_in(language);
        }
        let (contained, possible) = statement.format_lists(|tag| name_allergen(tag, language));
        let lists = [("label.allergens", contained), ("label.may_contain", possible)]
            .into_iter()
            .filter(|(_, names)| !names.is_empty());
        lists
            .map(|(key, names)| Message::new(key).with("names", names).say_in(language))
            .chain(describe_list("label.unknown", &self.allergens_unknown, language))
            .collect::<Vec<_>>()
            .join(". ")
    }

    /// Only a box that the guest with the allergy may have gets the band. Any other says so above a rule, so that the labels of
    /// a family differ in black and white too.
    fn write_allergy(&self, pen: &mut Pen, [heading, detail]: [usize; 2], language: &Translation) {
        let describe = |key: &str, tags: &[String]| describe_list(key, tags, language);
        let mut band = Vec::from_iter(describe("label.allergy", &self.avoided));
        let mut warning = Vec::from_iter(describe("label.conflict", &self.conflicts));
        warning.extend(describe("label.for_others", &self.avoided_by_others));
        let reading = self.needs_reading.then(|| Message::new("label.unread").say_in(language));
        if self.avoided_by_others.is_empty() {
            band.extend(reading)
        } else {
            warning.extend(reading)
        }
        let [band, warning] = [band, warning].map(|parts| parts.join(". "));
        if !warning.is_empty() {
            pen.write_bold(&warning, heading);
            pen.draw_rule();
        }
        match self.conflicts.is_empty() {
            true => pen.write_band(&band, heading),
            false => pen.write_bold(&band, detail),
        }
        if !band.is_empty() {
            pen.write_plain(&Message::new("label.shared").say_in(language), detail.min(2));
        }
    }
}

fn describe_list(key: &str, tags: &[String], language: &Translation) -> Option<String> {
    let names: Vec<_> = tags.iter().map(|tag| name_allergen(tag, language)).collect();
    (!names.is_empty()).then(|| Message::new(key).with("names", names.join(", ")).say_in(language))
}

fn name_allergen(tag: &str, language: &Translation) -> String {
    let message = Message::new(&format!("allergen.{tag}"));
    Some(message.say_in(language)).filter(|name| *name != message.key).unwrap_or_else(|| tag.to_owned())
}

fn draw_code(bitmap: &mut Bitmap, text: &str, left: usize, area_size: usize) {
    let Ok(code) = QrCode::encode_text(text, QrCodeEcc::Medium) else { return };
    let size = code.size() as usize;
    // The quiet zone is four modules wide on each side.
    let scale = area_size / (size + 8);
    let inset = (area_size - size * scale) / 2;
    for (x, y) in (0..size * size).map(|n| (n % size, n / size)).filter(|(x, y)| code.get_module(*x as i32, *y as i32))
    {
        bitmap.fill_box(left + inset + x * scale, inset + y * scale, scale, scale);
    }
}
