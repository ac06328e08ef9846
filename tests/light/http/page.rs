//! Tests the operator web page: its files, and the API paths they use.

use reqwest::{Method, StatusCode};

use crate::http::support::{Answer, Kitchen, ask, client, send};

/// Returns the page and all files that it references, each with its path.
async fn files(kitchen: &Kitchen) -> Vec<(String, Answer)> {
    let html = kitchen.get("/").await;
    assert_eq!((html.status, html.header("content-type")), (StatusCode::OK, "text/html; charset=utf-8"));
    let quoted = html.text.split('"').filter_map(|part| part.strip_prefix('.'));
    let mut paths: Vec<String> = quoted.map(str::to_owned).collect();
    // A script loads the translation, so the HTML does not reference it.
    paths.push("/text/de.json".to_owned());
    paths.sort();
    paths.dedup();
    let mut files = vec![("/".to_owned(), html)];
    for path in paths {
        let file = kitchen.get(&path).await;
        assert_eq!(file.status, StatusCode::OK, "{path}");
        files.push((path, file));
    }
    files
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn page_is_compressed_and_self_contained() {
    let kitchen = Kitchen::without_menu(1).await;
    let files = files(&kitchen).await;
    for (path, _) in &files {
        let file = client().get(kitchen.url(1, path)).header("accept-encoding", "gzip").send().await.unwrap();
        assert_eq!(file.headers()["content-encoding"], "gzip", "{path}");
    }
    let policy = files[0].1.header("content-security-policy");
    let port = kitchen.url(1, "").replace("127.0.0.1", "*");
    assert!(policy.contains("default-src 'none'") && policy.contains(&port), "{policy}");
    for (path, file) in &files {
        let kind = match path.rsplit_once('.').map(|(_, end)| end) {
            Some("js") => "text/javascript; charset=utf-8",
            Some("css") => "text/css; charset=utf-8",
            Some("json") => "application/json",
            Some("svg") => "image/svg+xml",
            Some("webmanifest") => "application/manifest+json",
            _ => "text/html; charset=utf-8",
        };
        assert_eq!(file.header("content-type"), kind, "{path}");
        // No file may load anything from another server. The only permitted URL is the SVG namespace, and a JSDoc import loads nothing.
        let text = file.text.replace("http://www.w3.org/2000/svg", "").replace("/** @import ", "");
        for outside in ["http:", "https:", "url(", "@import", "eval(", "innerHTML"] {
            assert!(!text.contains(outside), "{path} contains `{outside}`");
        }
        let base = reqwest::Url::parse(&kitchen.url(1, path)).unwrap();
        let names = file.text.split("from \"").skip(1).filter_map(|rest| rest.split('"').next());
        for imported in names.filter(|name| name.starts_with('.')).map(|name| base.join(name).unwrap()) {
            assert!(files.iter().any(|(path, _)| path == imported.path()), "{imported} is not preloaded");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unchanged_file_returns_not_modified() {
    let kitchen = Kitchen::without_menu(1).await;
    for (path, file) in files(&kitchen).await {
        assert_eq!(file.header("cache-control"), "no-cache");
        let again = client().get(kitchen.url(1, &path)).header("if-none-match", file.header("etag"));
        let again = send(again).await;
        assert_eq!((again.status, again.text.as_str()), (StatusCode::NOT_MODIFIED, ""), "{path}");
        let other = send(client().get(kitchen.url(1, &path)).header("if-none-match", "\"another\"")).await;
        assert_eq!(other.status, StatusCode::OK, "{path}");
    }
}

/// Returns the page's files, and the modules that it loads only for one view.
async fn files_of_all_views(kitchen: &Kitchen) -> Vec<(String, Answer)> {
    let mut files = files(kitchen).await;
    let mut next = 0;
    while let Some((path, file)) = files.get(next) {
        let base = reqwest::Url::parse(&kitchen.url(1, path)).unwrap();
        let imports = ["from \"", "import(\""].into_iter().flat_map(|start| file.text.split(start).skip(1));
        let names = imports.filter_map(|rest| rest.split('"').next()).filter(|name| name.starts_with('.'));
        for path in names.map(|name| base.join(name).unwrap().path().to_owned()).collect::<Vec<_>>() {
            if files.iter().all(|(known, _)| *known != path) {
                let file = kitchen.get(&path).await;
                assert_eq!(file.status, StatusCode::OK, "{path}");
                files.push((path, file));
            }
        }
        next += 1;
    }
    assert!(files.iter().any(|(path, _)| path == "/page/editor/draft.js"));
    files
}

/// Returns the API paths that a script uses, without their query strings. Replaces placeholders such as `${id}` with an ID.
fn api_paths_in(script: &str) -> Vec<String> {
    let path = |rest: &str| {
        let end = rest.find(['"', '`', '?']).unwrap_or(rest.len());
        let mut path = "/v1/".to_owned();
        for (at, part) in rest[..end].split("${").enumerate() {
            path.push_str(if at == 0 { "" } else { "1" });
            path.push_str(if at == 0 { part } else { part.split_once('}').map_or("", |(_, behind)| behind) });
        }
        path
    };
    let code: Vec<&str> = script.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
    code.join("\n").split("/v1/").skip(1).map(path).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_api_path_in_page_exists() {
    let kitchen = Kitchen::without_menu(1).await;
    let mut count = 0;
    for (file, script) in files_of_all_views(&kitchen).await {
        for path in api_paths_in(&script.text) {
            // The page builds four paths whose last placeholder is an action rather than an ID. Substitute a real action in those paths.
            let path =
                path.replace("/v1/kitchen/1", "/v1/kitchen/hold").replace("/v1/devices/1/1", "/v1/devices/1/hold");
            let path = path.replace("/v1/pizzas/1/1", "/v1/pizzas/1/remake");
            let path = path.replace("/v1/incidents/1/1", "/v1/incidents/1/claim");
            // An OPTIONS request returns 405 (method not allowed) for an existing path, and 404 for an unknown one.
            let answer = ask(Method::OPTIONS, kitchen.url(1, &path), None).await;
            assert_eq!(answer.status, StatusCode::METHOD_NOT_ALLOWED, "{file} uses {path}: {}", answer.text);
            count += 1;
        }
    }
    assert!(count > 20, "only {count} paths found in the page");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_translation_key_in_page_exists() {
    let kitchen = Kitchen::without_menu(1).await;
    let texts = kitchen.get("/text/en.json").await.expect(StatusCode::OK);
    let mut count = 0;
    for (path, file) in files_of_all_views(&kitchen).await {
        for start in [" t(\"", "(t(\"", "[t(\"", "data-text=\""] {
            for key in file.text.split(start).skip(1).filter_map(|rest| rest.split('"').next()) {
                assert!(texts[key].is_string(), "{path} uses unknown translation key {key}");
                count += 1;
            }
        }
    }
    assert!(count > 100, "only {count} translation keys found in the page");
}
