"""Controls a headless Chromium over the DevTools protocol. Requires the packages chromium and python3-websocket."""

import base64
import json
import shutil
import subprocess
import tempfile
import time
import urllib.request

import websocket


class PageError(Exception):
    """A script has thrown an exception, or Chromium has rejected a command."""


class Browser:
    """A browser with one page. It is closed at the end of the `with` block."""

    def __init__(self, width=1600, height=1200):
        self.profile = tempfile.mkdtemp(prefix="brigade-page-")
        command = ["chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--remote-debugging-port=0", "--remote-allow-origins=*"]
        command += [f"--user-data-dir={self.profile}", "about:blank"]
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.number = 0
        self.faults = []
        self.socket = websocket.create_connection(self._address(), timeout=60)
        for domain in ["Page", "Runtime", "Log", "Network"]:
            self.call(f"{domain}.enable")
        self.size(width, height)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait()
        shutil.rmtree(self.profile, ignore_errors=True)

    def _address(self):
        """Returns the DevTools address of the page. Chromium chooses the port, and writes it to a file in its profile."""
        until = time.monotonic() + 60
        while time.monotonic() < until:
            try:
                with open(f"{self.profile}/DevToolsActivePort") as file:
                    port = int(file.readline())
                tabs = json.load(urllib.request.urlopen(f"http://127.0.0.1:{port}/json", timeout=5))
                return next(tab["webSocketDebuggerUrl"] for tab in tabs if tab["type"] == "page")
            except (OSError, ValueError, StopIteration):
                time.sleep(0.1)
        raise TimeoutError("Chromium did not start")

    def call(self, method, **params):
        self.number += 1
        self.socket.send(json.dumps({"id": self.number, "method": method, "params": params}))
        while True:
            said = json.loads(self.socket.recv())
            if said.get("id") == self.number:
                if "error" in said:
                    raise PageError(said["error"])
                return said["result"]
            self._note(said)

    def _note(self, said):
        """Records script errors and policy violations. Ignores failed requests, because the tests kill replicas."""
        entry = said.get("params", {}).get("entry", {})
        if said.get("method") == "Runtime.exceptionThrown":
            self.faults.append(said["params"]["exceptionDetails"])
        elif entry.get("level") == "error" and entry.get("source") in ("security", "javascript"):
            self.faults.append(entry["text"])

    def size(self, width, height):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def colours(self, scheme):
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def open(self, url):
        self.call("Page.navigate", url=url)

    def run(self, script):
        """Evaluates an expression in the page, and returns its value."""
        answer = self.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in answer:
            raise PageError(answer["exceptionDetails"])
        return answer["result"].get("value")

    def wait_for(self, what, script, limit_s=30):
        """Waits until an expression in the page is true. Returns the elapsed time in seconds.

        Errors count as false, because the page may still be loading. The last error is reported if the time limit is exceeded.
        """
        begun, last_error = time.monotonic(), None
        while time.monotonic() - begun < limit_s:
            try:
                if self.run(script):
                    return time.monotonic() - begun
            except PageError as error:
                last_error = error
            time.sleep(0.02)
        shown = self.run("document.body.innerText.slice(0, 500)")
        raise TimeoutError(f"timed out after {limit_s} s: {what}; the page shows {shown!r}; first script error: {self.faults[:1]}") from last_error

    def wait_for_redraw(self):
        """Waits until the page shows its current data and view. Only the kitchen's page counts its redraws; other pages need just a frame."""
        draws = self.run("globalThis.brigade?.store && brigade.draws")
        if draws is not None:
            self.wait_for("a redraw", f"brigade.draws > {draws}")
        self.run("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")

    def show(self, view):
        self.run(f"location.hash = '{view}'")
        self.wait_for_redraw()

    def click(self, selector):
        """Waits for an element and clicks it. Both happen in one script, so that no redraw can remove the element in between."""
        self.wait_for(selector, f"document.querySelector({json.dumps(selector)}).click(), true")

    def key(self, name):
        code = {"Tab": 9, "Enter": 13, "Escape": 27}.get(name) or ord(name.upper())
        text = {"text": "\r"} if name == "Enter" else {"text": name} if len(name) == 1 else {}
        self.call("Input.dispatchKeyEvent", type="keyDown", key=name, code=name, windowsVirtualKeyCode=code, **text)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=name, code=name, windowsVirtualKeyCode=code)

    def shoot(self, path):
        picture = self.call("Page.captureScreenshot", format="png")["data"]
        with open(path, "wb") as file:
            file.write(base64.b64decode(picture))
