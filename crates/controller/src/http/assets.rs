//! The files of the kitchen's web pages.

use brigade_web::page::{DESIGN, File, ORDERING};

pub const INDEX: File = File { path: "/", text: include_str!("../../../../assets/kitchen.html") };

const KITCHEN: &[File] = brigade_web::assets![
    "kitchen.css",
    "offline.js",
    "page/access.js",
    "page/actions.js",
    "page/belt.js",
    "page/cluster.js",
    "page/demo.js",
    "page/dialog.js",
    "page/headline.js",
    "page/history.js",
    "page/labels.js",
    "page/line.js",
    "page/link.js",
    "page/main.js",
    "page/menu.js",
    "page/orders.js",
    "page/people.js",
    "page/session.js",
    "page/store.js",
    "page/todo.js",
    "page/wall.js",
];

pub const FILES: [&[File]; 3] = [DESIGN, ORDERING, KITCHEN];

/// Returns true if `path` refers to a web page or one of its static files. These paths need no token, because the files contain no data.
pub fn is_file(path: &str) -> bool {
    path == INDEX.path || FILES.into_iter().flatten().any(|file| file.path == path)
}
