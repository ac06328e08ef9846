//! Line charts as SVG.

use std::io;
use std::ops::Range;

use plotters::coord::Shift;
use plotters::coord::ranged1d::{AsRangedCoord, ValueFormatter};
use plotters::drawing::DrawingAreaErrorKind;
use plotters::prelude::*;

/// Width and height in pixels.
const SIZE: (u32, u32) = (760, 420);

/// Colour-blind-safe palette (Okabe and Ito).
const COLOURS: [RGBColor; 7] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(204, 121, 167),
    RGBColor(230, 159, 0),
    RGBColor(86, 180, 233),
    BLACK,
];

/// Scale of the y axis. The x axis is always logarithmic.
pub(super) enum Scale {
    /// From 0 to 100%.
    Percent,
    Logarithmic,
}

pub(super) struct Series {
    pub(super) name: &'static str,
    pub(super) points: Vec<(f64, f64)>,
}

/// A chart with several curves.
pub(super) struct Chart {
    pub(super) title: &'static str,
    pub(super) x_title: &'static str,
    pub(super) y_title: &'static str,
    pub(super) scale: Scale,
    pub(super) series: Vec<Series>,
}

/// Returns the cumulative distribution as a step function: for each value, the percentage of values less than or equal to it.
pub(super) fn shares(sorted: &[f64]) -> Vec<(f64, f64)> {
    let share = |n: usize| n as f64 * 100.0 / sorted.len() as f64;
    sorted.iter().enumerate().flat_map(|(n, value)| [(*value, share(n)), (*value, share(n + 1))]).collect()
}

impl Chart {
    /// Draws the chart.
    pub(super) fn svg(&self) -> String {
        let mut page = String::new();
        {
            let area = SVGBackend::with_string(&mut page, SIZE).into_drawing_area();
            let x = self.range(|(x, _)| x).log_scale();
            let drawn = match self.scale {
                Scale::Percent => self.draw(&area, x, 0.0..100.0),
                Scale::Logarithmic => self.draw(&area, x, self.range(|(_, y)| y).log_scale()),
            };
            drawn.expect("drawing into memory does not fail");
        }
        page
    }

    fn draw<X, Y>(
        &self,
        area: &DrawingArea<SVGBackend<'_>, Shift>,
        x: X,
        y: Y,
    ) -> Result<(), DrawingAreaErrorKind<io::Error>>
    where
        X: AsRangedCoord<Value = f64, CoordDescType: ValueFormatter<f64>>,
        Y: AsRangedCoord<Value = f64, CoordDescType: ValueFormatter<f64>>,
    {
        area.fill(&WHITE)?;
        let mut chart = ChartBuilder::on(area);
        chart.caption(self.title, ("sans-serif", 18)).margin(14).x_label_area_size(40).y_label_area_size(60);
        let mut chart = chart.build_cartesian_2d(x, y)?;
        chart.configure_mesh().x_desc(self.x_title).y_desc(self.y_title).draw()?;
        for (series, colour) in self.series.iter().zip(COLOURS.into_iter().cycle()) {
            let points = series.points.iter().copied().filter(|point| self.is_visible(*point));
            let curve = chart.draw_series(LineSeries::new(points, colour.stroke_width(2)))?;
            curve.label(series.name).legend(move |(x, y)| PathElement::new([(x, y), (x + 18, y)], colour));
        }
        chart.configure_series_labels().background_style(WHITE.mix(0.8)).border_style(BLACK.mix(0.2)).draw()?;
        area.present()
    }

    /// True if the point can be drawn. Zero can't be shown on a logarithmic axis.
    fn is_visible(&self, (x, y): (f64, f64)) -> bool {
        x > 0.0 && (y > 0.0 || matches!(self.scale, Scale::Percent))
    }

    fn range(&self, of: fn((f64, f64)) -> f64) -> Range<f64> {
        let values = self.series.iter().flat_map(|series| &series.points).map(|point| of(*point));
        let (low, high) = values
            .filter(|value| *value > 0.0)
            .fold((f64::MAX, 0.0_f64), |(low, high), value| (low.min(value), high.max(value)));
        if high > low { low..high } else { high.max(1.0)..10.0 * high.max(1.0) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cumulative_distribution_reaches_100_percent() {
        assert_eq!(shares(&[3.0, 5.0]), [(3.0, 0.0), (3.0, 50.0), (5.0, 50.0), (5.0, 100.0)]);
        assert_eq!(shares(&[]), []);
    }

    #[test]
    fn chart_contains_every_curve_and_its_label() {
        let series = |name, points| Series { name, points };
        for scale in [Scale::Logarithmic, Scale::Percent] {
            let chart = Chart {
                title: "rates",
                x_title: "clients",
                y_title: "per s",
                scale,
                series: vec![series("ours", vec![(1.0, 9.0), (256.0, 90.0)]), series("theirs", vec![(1.0, 0.0)])],
            };
            let svg = chart.svg();
            assert!(svg.contains("ours") && svg.contains("theirs") && svg.contains("<polyline"), "{svg}");
            assert!(!svg.contains("NaN") && !svg.contains("inf"), "{svg}");
        }
    }
}
