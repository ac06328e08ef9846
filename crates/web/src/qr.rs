//! Draws QR codes for links on the web pages.

use std::fmt::Write as _;

use qrcodegen::{QrCode, QrCodeEcc};

/// Returns the code's width in modules, and an SVG path that draws it. Returns None if the text is too long.
pub fn draw_code(text: &str) -> Option<(i32, String)> {
    let code = QrCode::encode_text(text, QrCodeEcc::Low).ok()?;
    let modules = (0..code.size()).flat_map(|y| (0..code.size()).map(move |x| (x, y)));
    let path = modules.filter(|(x, y)| code.get_module(*x, *y)).fold(String::new(), |mut path, (x, y)| {
        // Writing to a String can't fail.
        let _ = write!(path, "M{x} {y}h1v1h-1z");
        path
    });
    Some((code.size(), path))
}
