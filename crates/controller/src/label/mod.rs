//! Draws the label for a pizza box: 100 x 75 mm at 8 dots per mm (203 dpi). Used by the kitchen's API.
//!
//! The PNG and ZPL outputs contain the same bitmap, so a printer needs no fonts and never interprets text as a command. Text is never
//! truncated, because a note may mention an allergy. Instead, the text is scaled down and, as a last resort, the label is made longer.

mod bitmap;
mod text;

use qrcodegen::{QrCode, QrCodeEcc};

pub use bitmap::Bitmap;
use bitmap::{HEIGHT, WIDTH};
use text::Pen;

const MARGIN: usize = 24;
/// Width and height of the area for the QR code, including its quiet zone.
const CODE_SIZE: usize = 224;
/// Candidate text sizes, largest first. Each candidate has three scale factors: one for the order number, one for the guest's name and the
/// dish, and one for the details. The first candidate whose text fits on the label is used.
const SCALES: [[usize; 3]; 4] = [[7, 3, 3], [7, 3, 2], [4, 2, 2], [4, 2, 1]];

/// The content of a label. Empty fields are omitted.
#[derive(Clone, Debug, Default)]
pub struct Label {
    pub number: String,
    pub guest_name: String,
    /// Position of the box within its order, such as "1 of 3".
    pub position: String,
    pub dish: String,
    /// Size and options.
    pub extras: String,
    pub notes: Vec<String>,
    pub allergens: Vec<String>,
    /// Content of the QR code. If it is too long to encode, the QR code is omitted.
    pub code: String,
}

impl Label {
    pub fn draw(&self) -> Bitmap {
        let [larger @ .., smallest] = SCALES;
        let fitting = larger.into_iter().map(|scales| self.draw_at(scales)).find(|bitmap| bitmap.height() == HEIGHT);
        fitting.unwrap_or_else(|| self.draw_at(smallest))
    }

    fn draw_at(&self, [number, heading, detail]: [usize; 3]) -> Bitmap {
        let mut pen = Pen::new(WIDTH - MARGIN - CODE_SIZE);
        let number = pen.fit_scale(&self.number).clamp(2, number);
        pen.write_bold(&self.number, number);
        pen.write_plain(&self.guest_name, heading);
        pen.write_plain(&self.position, 2);
        (pen.top, pen.width) = (pen.top.max(CODE_SIZE), WIDTH - 2 * MARGIN);
        pen.draw_rule();
        pen.write_bold(&self.dish, heading);
        pen.write_plain(&self.extras, detail);
        pen.write_bold(&self.describe_allergens(), detail);
        for note in self.notes.iter().filter(|note| !note.is_empty()) {
            pen.write_plain(&format!("Note: {note}"), detail);
        }
        draw_code(&mut pen.bitmap, &self.code);
        pen.bitmap
    }

    /// Returns the allergen text for the label. A recipe that declares no allergens may still contain some, so the label never says "none".
    fn describe_allergens(&self) -> String {
        format!(
            "Allergens: {}",
            if self.allergens.is_empty() { "ask our staff".to_owned() } else { self.allergens.join(", ") }
        )
    }
}

fn draw_code(bitmap: &mut Bitmap, text: &str) {
    let Ok(code) = QrCode::encode_text(text, QrCodeEcc::Medium) else { return };
    let size = code.size() as usize;
    // The quiet zone is four modules wide on each side.
    let scale = CODE_SIZE / (size + 8);
    let inset = (CODE_SIZE - size * scale) / 2;
    for (x, y) in (0..size * size).map(|n| (n % size, n / size)).filter(|(x, y)| code.get_module(*x as i32, *y as i32))
    {
        bitmap.fill_box(WIDTH - CODE_SIZE + inset + x * scale, inset + y * scale, scale, scale);
    }
}
