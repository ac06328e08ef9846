//! A monochrome bitmap and its file encodings. A band is red in PNG, and black in ZPL.

use std::collections::BTreeSet;
use std::ops::Range;

use super::Stock;

/// Maximum size of a graphic field in ZPL.
const FIELD_BYTES_MAX: usize = 99_999;
/// White, black, and a red that is dark enough for a monochrome printer.
const PALETTE: [[u8; 3]; 3] = [[255, 255, 255], [0, 0, 0], [190, 0, 0]];

/// One or more labels, one below the other.
pub struct Bitmap {
    stock: Stock,
    /// One bit per dot, stored row by row. A set bit is black.
    dots: Vec<u8>,
    band_rows: BTreeSet<usize>,
}

impl Bitmap {
    pub(crate) fn new(stock: Stock) -> Self {
        Self { stock, dots: vec![0; stock.width.div_ceil(8) * stock.height], band_rows: BTreeSet::new() }
    }

    fn count_row_bytes(&self) -> usize {
        self.stock.width.div_ceil(8)
    }

    fn list_pages(&self) -> std::slice::Chunks<'_, u8> {
        self.dots.chunks(self.count_row_bytes() * self.stock.height)
    }

    pub fn count_pages(&self) -> usize {
        self.list_pages().len()
    }

    /// Returns one label. The first has the number 1.
    pub fn select_page(&self, number: usize) -> Option<Self> {
        let dots = self.list_pages().nth(number.checked_sub(1)?)?.to_vec();
        let top = (number - 1) * self.stock.height;
        let band_rows = self.band_rows.range(top..top + self.stock.height).map(|row| row - top).collect();
        Some(Self { stock: self.stock, dots, band_rows })
    }

    /// Inverts rows, so that their text is white on a band.
    pub(crate) fn make_band(&mut self, rows: Range<usize>) {
        let row_bytes = self.count_row_bytes();
        self.dots.chunks_mut(row_bytes).take(rows.end).skip(rows.start).flatten().for_each(|byte| *byte = !*byte);
        self.band_rows.extend(rows);
    }

    /// Returns each dot's position in `PALETTE`.
    fn list_colours(&self) -> Vec<u8> {
        let rows = self.dots.chunks(self.count_row_bytes()).enumerate();
        let rows = rows.map(|(y, row)| (row, 1 + u8::from(self.band_rows.contains(&y))));
        rows.flat_map(|(row, ink)| (0..self.stock.width).map(move |x| ink * (row[x / 8] >> (7 - x % 8) & 1))).collect()
    }

    /// Fills a rectangle with black. Labels are added if necessary.
    pub(crate) fn fill_box(&mut self, left: usize, top: usize, width: usize, height: usize) {
        let row_bytes = self.count_row_bytes();
        self.dots.resize(self.dots.len().max((top + height).next_multiple_of(self.stock.height) * row_bytes), 0);
        for y in top..top + height {
            for x in left..self.stock.width.min(left + width) {
                self.dots[y * row_bytes + x / 8] |= 0x80 >> (x % 8);
            }
        }
    }

    pub fn encode_png(&self) -> Vec<u8> {
        let (mut file, density) = (Vec::new(), self.stock.dots_per_metre as u32);
        let mut encoder =
            png::Encoder::new(&mut file, self.stock.width as u32, (self.count_pages() * self.stock.height) as u32);
        encoder.set_pixel_dims(Some(png::PixelDimensions { xppu: density, yppu: density, unit: png::Unit::Meter }));
        let data: Vec<u8> = if self.band_rows.is_empty() {
            encoder.set_depth(png::BitDepth::One);
            self.dots.iter().map(|byte| !byte).collect()
        } else {
            encoder.set_color(png::ColorType::Indexed);
            encoder.set_palette(PALETTE.as_flattened());
            self.list_colours()
        };
        let written = encoder.write_header().and_then(|mut writer| writer.write_image_data(&data));
        written.expect("the data matches the dimensions, and is written to memory");
        file
    }

    /// Encodes each label as a ZPL format of its own, because a die-cut label can't be lengthened.
    pub fn encode_zpl(&self) -> String {
        let Stock { width, height, .. } = self.stock;
        self.list_pages().map(|page| format!("^XA^PW{width}^LL{height}\n{}^XZ\n", self.format_fields(page))).collect()
    }

    fn format_fields(&self, page: &[u8]) -> String {
        let (row_bytes, rows) = (self.count_row_bytes(), FIELD_BYTES_MAX / self.count_row_bytes());
        let format_field = |(n, band): (usize, &[u8])| {
            let hex: String = band.iter().map(|byte| format!("{byte:02X}")).collect();
            format!("^FO0,{}^GFA,{bytes},{bytes},{row_bytes},{hex}^FS\n", n * rows, bytes = band.len())
        };
        page.chunks(row_bytes * rows).enumerate().map(format_field).collect()
    }
}
