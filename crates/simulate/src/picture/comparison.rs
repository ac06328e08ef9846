//! Draws a comparison of line layouts as a slide: the recommendation, one row of bars per layout, and the waiting times.

use crate::compare::{Comparison, Figure, Summary, format_amount};

use super::{escaped, line, text, waits};

pub(super) const WIDTH: f64 = 1_280.0;
pub(super) const MARGIN: f64 = 48.0;
pub(super) const SOFT: &str = "font-size=\"16\" fill=\"#555555\"";
pub(super) const BOLD: &str = "font-weight=\"bold\"";
const ROW: f64 = 54.0;
/// X coordinate of the first column of bars, and the horizontal distance between columns.
const COLUMNS: (f64, f64) = (392.0, 284.0);
/// Length of the longest bar.
const BAR: f64 = 160.0;

/// Colours for the compared layouts, from the colour-blind-friendly Okabe-Ito palette. The existing layout is grey.
const PALETTE: [&str; 7] = ["#6b6b6b", "#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9"];

/// A column of bars.
struct Column {
    title: &'static str,
    unit: &'static str,
    figure: fn(&Summary) -> Figure,
}

const FIGURES: [Column; 3] = [
    Column { title: "Orders on time", unit: "%", figure: |s| s.on_time_percent },
    Column { title: "Average pizzas an hour", unit: "", figure: |s| s.pizzas_per_hour },
    Column { title: "95% of orders ready within", unit: " min", figure: |s| s.wait_minutes },
];

pub(super) fn colour(n: usize) -> &'static str {
    PALETTE[n % PALETTE.len()]
}

/// Returns the SVG. `assumptions` becomes the footnote.
pub fn draw_comparison(comparison: &Comparison, assumptions: &str) -> String {
    let (headline, mut y) = (comparison.headline(), 24.0);
    let mut body = paragraph(&headline, 30.0, BOLD, &mut y);
    y += 6.0;
    body += &paragraph(&comparison.explain().join(" "), 19.0, "", &mut y);
    body += &draw_rows(comparison, &mut y);
    body += &waits::draw(comparison, &mut y);
    let footnote = format!("Simulated: {assumptions}. Lines are written as prep robots/ovens/finishing robots.");
    body += &paragraph(&footnote, 16.0, "fill=\"#555555\"", &mut y);
    let height = y + 28.0;
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{WIDTH}\" height=\"{height:.0}\" viewBox=\"0 0 {WIDTH} {height:.0}\" \
         role=\"img\" font-family=\"sans-serif\" font-size=\"18\" fill=\"#222222\">\n<title>{}</title>\n\
         <path d=\"M0 0H{WIDTH}V{height:.0}H0Z\" fill=\"#ffffff\"/>\n{body}</svg>\n",
        escaped(&headline)
    )
}

/// Draws wrapped text below `y`, and advances `y`. SVG does not wrap text, so this function breaks the lines itself, using a generous
/// estimate of the character width.
fn paragraph(content: &str, size: f64, style: &str, y: &mut f64) -> String {
    let letter = size * if style == BOLD { 0.62 } else { 0.55 };
    let mut rows: Vec<String> = Vec::new();
    for word in content.split_whitespace() {
        match rows.last_mut().filter(|row| (row.len() + word.len()) as f64 * letter < WIDTH - 2.0 * MARGIN) {
            Some(row) => *row += &format!(" {word}"),
            None => rows.push(word.to_owned()),
        }
    }
    let draw = |row: &String| {
        *y += size * 1.35;
        text(MARGIN, *y, "start", &format!("font-size=\"{size}\" {style}"), row)
    };
    rows.iter().map(draw).collect()
}

fn draw_rows(comparison: &Comparison, y: &mut f64) -> String {
    let left = |column: usize| COLUMNS.0 + COLUMNS.1 * column as f64;
    let mut drawn: String = (0..3).map(|c| text(left(c), *y + 44.0, "start", BOLD, FIGURES[c].title)).collect();
    *y += 56.0;
    for (n, summary) in comparison.lines.iter().enumerate() {
        if n == comparison.verdict.choice {
            drawn += &rectangle("choice", (MARGIN - 12.0, *y), (WIDTH - 2.0 * MARGIN + 24.0, ROW), "#e8f3ea");
        }
        drawn += &draw_label(comparison, n, *y);
        for (c, column) in FIGURES.iter().enumerate() {
            let highest = comparison.lines.iter().map(|s| (column.figure)(s).max).fold(1.0, f64::max);
            let full = if column.unit == "%" { 100.0 } else { highest };
            drawn += &draw_bar((column.figure)(summary), full, column.unit, (left(c), *y), colour(n));
        }
        *y += ROW;
    }
    drawn
}

fn draw_label(comparison: &Comparison, n: usize, top: f64) -> String {
    let summary = &comparison.lines[n];
    let (mut title, mut notes) = (comparison.label(summary), vec![comparison.name(summary)]);
    // A longer label would run into the bars.
    if title.is_empty() || title.len() > 28 {
        title = notes.remove(0);
    }
    notes.extend(summary.price.filter(|price| *price > 0.0).map(|price| format!("costs {}", format_amount(price))));
    notes.extend((n == comparison.verdict.choice && comparison.lines.len() > 1).then(|| "best choice".to_owned()));
    rectangle("key", (MARGIN, top + 10.0), (8.0, ROW - 20.0), colour(n))
        + &text(MARGIN + 18.0, top + 24.0, "start", BOLD, &title)
        + &text(MARGIN + 18.0, top + 44.0, "start", SOFT, &notes.join(" · "))
}

/// Draws a bar for the mean, and a thin line for the range over all seeds.
fn draw_bar(figure: Figure, full: f64, unit: &str, (left, top): (f64, f64), colour: &str) -> String {
    let x = |value: f64| left + BAR * value / full;
    let mut drawn = rectangle("track", (left, top + 16.0), (BAR, 22.0), "#ececec");
    drawn += &rectangle("bar", (left, top + 16.0), (x(figure.mean) - left, 22.0), colour);
    let (range, label_left) = (figure.format_range(), left + BAR + 10.0);
    let baseline = top + if range.is_some() { 25.0 } else { 33.0 };
    drawn += &text(label_left, baseline, "start", BOLD, &format!("{}{unit}", figure.mean.round()));
    if let Some(range) = range {
        drawn += &line(x(figure.min), top + 27.0, x(figure.max), top + 27.0, "#000000");
        drawn.extend([figure.min, figure.max].map(|end| line(x(end), top + 22.0, x(end), top + 32.0, "#000000")));
        drawn += &text(label_left, top + 44.0, "start", SOFT, &range);
    }
    drawn
}

fn rectangle(class: &str, (x, y): (f64, f64), (width, height): (f64, f64), colour: &str) -> String {
    format!(
        "<rect class=\"{class}\" x=\"{x:.1}\" y=\"{y:.1}\" width=\"{width:.1}\" height=\"{height:.1}\" fill=\"{colour}\"/>\n"
    )
}
