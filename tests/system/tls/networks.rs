//! Tests the procedures in docs/operate/networks.md: changing addresses with TLS, and serving the pages behind a real nginx.

use reqwest::Url;

use super::*;

impl Kitchen {
    /// Starts nginx with the example configuration from the documentation, plus extra locations that contain only `proxy_pass`.
    fn start_nginx(&self, address: &str, backend: &str) -> Process {
        let page = include_str!("../../../docs/operate/networks.md");
        let example = page.split("```").find_map(|part| part.strip_prefix("nginx")).expect("the page has an example");
        let more =
            format!("location / {{ proxy_pass https://naples; }} location /hq/ {{ proxy_pass http://{backend}/; }}");
        let example = example
            .replace("443 ssl;", &format!("{address} ssl; {more}"))
            .replace("/etc/ssl/kitchens", "certs/node-1/node")
            .replace("/etc/brigade", "certs");
        let example = (1..=3).fold(example, |text, n| text.replace(&format!("10.0.0.1{n}:7400"), self.api(n)));
        let paths =
            ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|kind| format!("{kind}_temp_path tmp;")).concat();
        let text = format!(
            "daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {paths} {example} }}"
        );
        let mut command = Command::new("nginx");
        command.env("PATH", format!("{}:/usr/sbin", std::env::var("PATH").unwrap_or_default()));
        command.args(["-e", "stderr", "-p"]).arg(self.cluster.dir()).arg("-c").arg(write(
            self.cluster.dir(),
            "nginx.conf",
            &text,
        ));
        Process::start(command, &self.cluster.dir().join("nginx.log"))
    }

    /// Retries a request until the response is not a server error.
    fn retry(&self, request: reqwest::RequestBuilder) -> reqwest::Response {
        wait_for("a response", || self.send(request.try_clone()?).filter(|answer| !answer.status().is_server_error()))
    }

    fn assert_page_loads(&self, page: &Url) {
        let html = self.cluster.block_on(self.retry(self.cluster.client.http.get(page.clone())).text()).unwrap();
        let files: Vec<&str> = html.split('"').filter(|part| part.ends_with(".css") || part.ends_with(".js")).collect();
        assert!(!files.is_empty(), "{html}");
        for url in files.into_iter().map(|file| page.join(file).unwrap()) {
            assert!(url.path().starts_with(page.path()), "{url} is outside of {page}");
            assert_eq!(self.retry(self.cluster.client.http.get(url)).status(), 200);
        }
    }

    fn assert_page_can_order(&self, page: &Url) {
        let order = page.join("v1/orders/a:1").unwrap();
        let http = &self.cluster.client.http;
        for request in [http.put(order.clone()), http.post(format!("{page}v1/orders")).header("idempotency-key", "a:1")]
        {
            let request = request.header("origin", page.origin().ascii_serialization());
            let placed = self.retry(request.json(&json!({ "items": ["margherita"] })));
            assert!(placed.status().is_success(), "{page}: {:?}", self.cluster.block_on(placed.text()));
            assert_eq!(placed.url().join(placed.headers()["location"].to_str().unwrap()).unwrap(), order);
        }
    }
}

#[test]
fn new_addresses_work_once_certificates_are_reissued() {
    let mut kitchen = Kitchen::open();
    kitchen.wait_until_normal();
    kitchen.cluster.kill_all();
    kitchen.cluster.nodes.values_mut().for_each(|node| node.addresses = node.addresses.with_host("127.0.0.2"));
    kitchen.cluster.start(&ALL);
    wait_for("a certificate error in the log", || {
        kitchen.cluster.nodes[&1].log_text().contains("certificate not valid for name").then_some(())
    });
    issue(kitchen.cluster.dir(), &[]);
    wait_for("the membership to change", || {
        (!kitchen.get("/v1/cluster")?["members"].to_string().contains("127.0.0.1")).then_some(())
    });
    kitchen.cook("after");
}

#[test]
fn pages_work_behind_nginx_with_and_without_prefix() {
    let (mut kitchen, proxy, backend) = (Kitchen::open(), free_address(), free_address());
    kitchen.cluster.kill_all();
    kitchen.cluster.plan.access += &format!(", names = [{proxy:?}, \"k.example:443\"]");
    kitchen.cluster.start(&ALL);
    let mut command = brigade(&["backend", "--listen", &backend]);
    command.current_dir(kitchen.cluster.dir());
    let _backend = Process::start(command, &kitchen.cluster.dir().join("backend.log"));
    kitchen.wait_until_normal();
    let _nginx = kitchen.start_nginx(&proxy, &backend);
    let [root, naples, hq] = ["", "naples/", "hq/"].map(|path| Url::parse(&format!("https://{proxy}/{path}")).unwrap());
    [&root, &naples, &hq].into_iter().for_each(|page| kitchen.assert_page_loads(page));
    kitchen.assert_page_can_order(&root);
    for (origin, status) in
        [("https://k.example", 200), ("https://k.example:8443", 403), ("https://k.example.evil", 403), ("null", 403)]
    {
        let request = kitchen.cluster.client.http.post(format!("{naples}v1/kitchen/undrain")).header("origin", origin);
        assert_eq!(kitchen.retry(request.header("x-forwarded-host", "k.example.evil")).status(), status, "{origin}");
    }
    kitchen.cluster.kill(1);
    kitchen.assert_page_can_order(&naples);
}
