//! Draws text with GNU Unifont, which covers all living scripts. Arabic letters are joined, but Indic ligatures are not formed.

use std::ops::Range;

use unicode_bidi::ParagraphBidiInfo;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;
use unicode_width::UnicodeWidthChar;
use unifont_bitmap::Unifont;

use super::{Bitmap, MARGIN, Stock};

const GLYPH_HEIGHT: usize = 16;

/// Writes paragraphs from top to bottom.
pub(crate) struct Pen {
    pub bitmap: Bitmap,
    /// Vertical position of the top of the next line, in dots.
    pub top: usize,
    /// Maximum width of a line, in dots.
    pub width: usize,
    font: Box<Unifont>,
    stock: Stock,
    /// Names the box at the top of each further label.
    heading: String,
    /// True while lines are written in white on a band.
    is_in_band: bool,
}

impl Pen {
    pub(crate) fn new(stock: Stock, width: usize, heading: String) -> Self {
        let (top, font) = (stock.convert(MARGIN / 2), Box::new(Unifont::open()));
        Self { bitmap: Bitmap::new(stock), top, width, font, stock, heading, is_in_band: false }
    }

    /// Returns the largest scale at which the text fits on one line.
    pub(crate) fn fit_scale(&mut self, text: &str) -> usize {
        let scale_max = self.width / self.measure_text(text).max(1);
        (1..).take_while(|scale| self.stock.convert(*scale) <= scale_max).count()
    }

    pub(crate) fn draw_rule(&mut self) {
        self.make_room(self.stock.convert(12));
        self.bitmap.fill_box(self.stock.convert(MARGIN), self.top, self.width, self.stock.convert(3));
        self.top += self.stock.convert(12);
    }

    /// Continues on the next label, unless this one has room for `height` more dots.
    fn make_room(&mut self, height: usize) {
        let (pages, margin) = (self.bitmap.count_pages(), self.stock.convert(MARGIN / 2));
        if self.top + height + margin <= pages * self.stock.height {
            return;
        }
        self.top = pages * self.stock.height + margin;
        self.bitmap.fill_box(self.stock.convert(MARGIN), self.top, self.width, 1);
        self.top += margin / 2;
        let scale = self.stock.convert(1);
        self.draw_line(&format!("({}) {}", pages + 1, self.heading), scale, scale + 1);
    }

    pub(crate) fn write_plain(&mut self, text: &str, scale: usize) {
        self.write_paragraph(text, scale, scale);
    }

    pub(crate) fn write_bold(&mut self, text: &str, scale: usize) {
        self.write_paragraph(text, scale, scale + scale.div_ceil(2));
    }

    pub(crate) fn write_band(&mut self, text: &str, scale: usize) {
        self.is_in_band = true;
        self.write_bold(text, scale);
        self.is_in_band = false;
    }

    /// Draws a paragraph. `stroke` is the width of a glyph's vertical strokes, in dots.
    fn write_paragraph(&mut self, text: &str, scale: usize, stroke: usize) {
        let (scale, stroke) = (self.stock.convert(scale), self.stock.convert(stroke));
        let text = ar_reshaper::reshape_line(text.nfc().filter(|c| is_visible(*c)).collect::<String>());
        let directions = ParagraphBidiInfo::new(&text, None);
        for line in self.break_lines(&text, self.width / scale) {
            self.make_room(GLYPH_HEIGHT * scale);
            let top = self.top;
            self.draw_line(&directions.reorder_line(line), scale, stroke);
            if self.is_in_band {
                self.bitmap.make_band(top..self.top);
            }
        }
    }

    fn draw_line(&mut self, line: &str, scale: usize, stroke: usize) {
        let [mut left, mut right] = [self.stock.convert(MARGIN); 2];
        for c in line.chars() {
            // A combining mark is drawn over the previous letter.
            if let width @ 1.. = self.measure_glyph(c) {
                (left, right) = (right, right + width * scale);
            }
            self.draw_glyph(c, left, scale, stroke);
        }
        self.top += (GLYPH_HEIGHT + 1) * scale;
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
