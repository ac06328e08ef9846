//! The size of the labels in a printer, and the printer's resolution.

const MM_PER_INCH: f64 = 25.4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stock {
    /// Width and height, in dots.
    pub(super) width: usize,
    pub(super) height: usize,
    pub(super) dots_per_metre: usize,
}

/// 100 x 75 mm at 203 dpi.
impl Default for Stock {
    fn default() -> Self {
        Self { width: 800, height: 600, dots_per_metre: 8_000 }
    }
}

impl Stock {
    /// Reads a size such as `100x75` (millimetres) or `4x6in`. The default is 100 x 75 mm at 203 dpi.
    pub fn new(size: Option<&str>, dpi: Option<u16>) -> Result<Self, String> {
        let dots_per_metre = match dpi.unwrap_or(203) {
            203 => 8_000,
            300 => 11_811,
            600 => 23_622,
            dpi => return Err(format!("dpi is {dpi}: use 203, 300 or 600")),
        };
        let fits = |[width, height]: &[f64; 2]| (50.0..=110.0).contains(width) && (25.0..=210.0).contains(height);
        let mm = parse_size(size.unwrap_or("100x75")).filter(fits);
        let mm =
            mm.ok_or("size is invalid: use width x height, from 50x25 to 110x210 in millimetres, or like 4x6in")?;
        let [width, height] = mm.map(|mm| (mm * dots_per_metre as f64 / 1_000.0).round() as usize);
        Ok(Self { width, height, dots_per_metre })
    }

    /// Converts a length from dots at 203 dpi, in which the layout is written.
    pub(super) fn convert(self, dots: usize) -> usize {
        (dots * self.dots_per_metre).div_ceil(8_000)
    }
}

fn parse_size(text: &str) -> Option<[f64; 2]> {
    let text = text.to_lowercase().replace(' ', "").replace(',', ".");
    let (numbers, unit) =
        text.strip_suffix("in").map_or((text.trim_end_matches("mm"), 1.0), |rest| (rest, MM_PER_INCH));
    let (width, height) = numbers.split_once(['x', '×'])?;
    Some([width.parse::<f64>().ok()? * unit, height.parse::<f64>().ok()? * unit])
}
