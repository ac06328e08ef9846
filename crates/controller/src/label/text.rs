//! Draws text with GNU Unifont, which covers all living scripts. Arabic letters are joined, but Indic ligatures are not formed.

use std::ops::Range;

use unicode_bidi::ParagraphBidiInfo;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;
use unicode_width::UnicodeWidthChar;
use unifont_bitmap::Unifont;

use super::{Bitmap, MARGIN};

const GLYPH_HEIGHT: usize = 16;

/// Writes paragraphs from top to bottom.
pub struct Pen {
    pub bitmap: Bitmap,
    /// Vertical position of the top of the next line, in dots.
    pub top: usize,
    /// Maximum width of a line, in dots.
    pub width: usize,
    font: Box<Unifont>,
}

impl Pen {
    pub fn new(width: usize) -> Self {
        Self { bitmap: Bitmap::new(), top: MARGIN / 2, width, font: Box::new(Unifont::open()) }
    }

    /// Returns the largest scale at which the text fits on one line.
    pub fn fit_scale(&mut self, text: &str) -> usize {
        self.width / self.measure_text(text).max(1)
    }

    pub fn draw_rule(&mut self) {
        self.bitmap.fill_box(MARGIN, self.top, self.width, 3);
        self.top += 12;
    }

    pub fn write_plain(&mut self, text: &str, scale: usize) {
        self.write_paragraph(text, scale, scale);
    }

    pub fn write_bold(&mut self, text: &str, scale: usize) {
        self.write_paragraph(text, scale, scale + scale.div_ceil(2));
    }

    /// Draws a paragraph. `stroke` is the width of a glyph's vertical strokes, in dots.
    fn write_paragraph(&mut self, text: &str, scale: usize, stroke: usize) {
        let text = ar_reshaper::reshape_line(text.nfc().filter(|c| is_visible(*c)).collect::<String>());
        let directions = ParagraphBidiInfo::new(&text, None);
        for line in self.break_lines(&text, self.width / scale) {
            let (mut left, mut right) = (MARGIN, MARGIN);
            for c in directions.reorder_line(line).chars() {
                // A combining mark is drawn over the previous letter.
                if let width @ 1.. = self.measure_glyph(c) {
                    (left, right) = (right, right + width * scale);
                }
                self.draw_glyph(c, left, scale, stroke);
            }
            self.top += (GLYPH_HEIGHT + 1) * scale;
        }
    }

    /// Splits the text into lines, breaking at spaces where possible.
    fn break_lines(&mut self, text: &str, width_max: usize) -> Vec<Range<usize>> {
        let (mut lines, mut start, mut width) = (Vec::new(), 0, 0);
        for (at, c) in text.char_indices() {
            width += self.measure_glyph(c);
            if width > width_max && c != ' ' {
                let end = text[start..at].rfind(' ').map_or(at, |space| start + space + 1);
                lines.push(start..end);
                (start, width) = (end, self.measure_text(&text[end..at + c.len_utf8()]));
            }
        }
        lines.extend((start < text.len()).then_some(start..text.len()));
        lines
    }

    fn measure_text(&mut self, text: &str) -> usize {
        text.chars().map(|c| self.measure_glyph(c)).sum()
    }

    fn measure_glyph(&mut self, c: char) -> usize {
        if c.width() == Some(0) { 0 } else { self.font.load_bitmap(c.into()).get_dimensions().0 }
    }

    fn draw_glyph(&mut self, c: char, left: usize, scale: usize, stroke: usize) {
        let bytes = self.font.load_bitmap(c.into()).get_bytes();
        let width = bytes.len() * 8 / GLYPH_HEIGHT;
        for n in (0..bytes.len() * 8).filter(|n| bytes[n / 8] & (0x80 >> (n % 8)) != 0) {
            self.bitmap.fill_box(left + n % width * scale, self.top + n / width * scale, stroke, scale);
        }
    }
}

/// Returns false for control characters, joiners and variation selectors. The font would draw them as boxes.
fn is_visible(c: char) -> bool {
    c.width() > Some(0) || (is_combining_mark(c) && !matches!(c, '\u{fe00}'..='\u{fe0f}'))
}
