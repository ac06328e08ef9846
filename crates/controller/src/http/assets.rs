//! The files of the kitchen's web pages.

use brigade_web::page::{DESIGN, File, ORDERING};

pub const INDEX: File = File { path: "/", text: include_str!("../../../../assets/kitchen.html") };

const KITCHEN: &[File] = brigade_web::assets![
    "kitchen.css",
    "offline.js",
    "page/access.js",
    "page/actions.js",
    "page/alarm/alerts.js",
    "page/alarm/annunciator.js",
    "page/alarm/speaker.js",
    "page/allergy-actions.js",
    "page/belt.js",
    "page/cluster.js",
    "page/data.js",
    "page/dialog.js",
    "page/headline.js",
    "page/labels.js",
    "page/lazy.js",
    "page/line.js",
    "page/link.js",
    "page/main.js",
    "page/menu.js",
    "page/named.js",
    "page/people.js",
    "page/photos.js",
    "page/picture/layout.js",
    "page/picture/pizzas.js",
    "page/picture/scene.js",
    "page/picture/stations.js",
    "page/recipients.js",
    "page/report/devices.js",
    "page/report/format.js",
    "page/report/reading.js",
    "page/report/replay.js",
    "page/report/replayed.js",
    "page/report/sales.js",
    "page/report/summary.js",
    "page/report/timeline.js",
    "page/report/tools.js",
    "page/report/view.js",
    "page/report/waste.js",
    "page/session.js",
    "page/setup/checklist.js",
    "page/setup/form.js",
    "page/setup/hours.js",
    "page/setup/safeguards.js",
    "page/setup/settings.js",
    "page/setup/stock.js",
    "page/setup/view.js",
    "page/shift/age.js",
    "page/shift/controls.js",
    "page/shift/find.js",
    "page/shift/order.js",
    "page/shift/questions.js",
    "page/shift/rescue.js",
    "page/shift/walk.js",
    "page/shift/ticket-data.js",
    "page/shift/tickets.js",
    "page/stage/api.js",
    "page/stage/score.js",
    "page/stage/view.js",
    "page/stage/wording.js",
    "page/store.js",
    "page/taps.js",
    "page/upkeep.js",
    "page/views.js",
    "page/wall.js",
    "picture.css",
    "report.css",
    "shift.css",
    "stage.css",
];

pub const FILES: [&[File]; 3] = [DESIGN, ORDERING, KITCHEN];

/// Returns true if `path` refers to a web page or one of its static files. These paths need no token, because the files contain no data.
pub fn is_file(path: &str) -> bool {
    [INDEX.path, brigade_web::languages::PATH].contains(&path)
        || FILES.into_iter().flatten().any(|file| file.path == path)
}
