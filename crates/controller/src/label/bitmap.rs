//! A monochrome bitmap and its file encodings.

/// Width in dots.
pub const WIDTH: usize = 800;
/// Minimum height in dots.
pub const HEIGHT: usize = 600;
const ROW_BYTES: usize = WIDTH / 8;
/// Number of blank rows below the lowest black dot.
const BOTTOM_MARGIN: usize = 12;

/// One bit per dot, stored row by row. A set bit is black.
pub struct Bitmap(Vec<u8>);

impl Bitmap {
    pub(crate) fn new() -> Self {
        Self(vec![0; ROW_BYTES * HEIGHT])
    }

    pub(crate) fn height(&self) -> usize {
        self.0.len() / ROW_BYTES
    }

    /// Fills a rectangle with black. The bitmap grows downwards if necessary.
    pub(crate) fn fill_box(&mut self, left: usize, top: usize, width: usize, height: usize) {
        self.0.resize(self.height().max(top + height + BOTTOM_MARGIN) * ROW_BYTES, 0);
        for y in top..top + height {
            for x in left..WIDTH.min(left + width) {
                self.0[y * ROW_BYTES + x / 8] |= 0x80 >> (x % 8);
            }
        }
    }

    pub fn encode_png(&self) -> Vec<u8> {
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, WIDTH as u32, self.height() as u32);
        encoder.set_depth(png::BitDepth::One);
        encoder.set_pixel_dims(Some(png::PixelDimensions { xppu: 8_000, yppu: 8_000, unit: png::Unit::Meter }));
        let inverted: Vec<u8> = self.0.iter().map(|byte| !byte).collect();
        let written = encoder.write_header().and_then(|mut writer| writer.write_image_data(&inverted));
        written.expect("the data matches the dimensions, and is written to memory");
        file
    }

    /// Encodes the bitmap as ZPL. A graphic field holds at most 99,999 bytes, so a long label is split into several fields.
    pub fn encode_zpl(&self) -> String {
        let format_field = |(n, band): (usize, &[u8])| {
            let hex: String = band.iter().map(|byte| format!("{byte:02X}")).collect();
            format!("^FO0,{}^GFA,{bytes},{bytes},{ROW_BYTES},{hex}^FS\n", n * HEIGHT, bytes = band.len())
        };
        let fields: String = self.0.chunks(ROW_BYTES * HEIGHT).enumerate().map(format_field).collect();
        format!("^XA^PW{WIDTH}^LL{}\n{fields}^XZ\n", self.height())
    }
}
