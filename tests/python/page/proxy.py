"""A reverse proxy for guests, which forwards only the paths that the manual names."""

import contextlib
import re
import threading
import urllib.error
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

FORWARDED = re.compile(r"/(guest/.*|guest\.html|page/.*|text/.*|icon\.svg|[\w-]+\.css)")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if not FORWARDED.fullmatch(self.path):
            self.server.refused.append(self.path)
            self.send_error(403)
            return
        try:
            answer = urllib.request.urlopen(self.server.target + self.path, timeout=10)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            self.send_response(answer.status)
            for name in ("content-type", "content-security-policy"):
                if name in answer.headers:
                    self.send_header(name, answer.headers[name])
            self.end_headers()
            self.wfile.write(answer.read())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def run_proxy():
    """Yields the server. Set its `target` before the first request."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.refused, server.url = [], f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever).start()
        try:
            yield server
        finally:
            server.shutdown()
