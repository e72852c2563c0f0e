"""Chromium loads a single-page app by a deep link, compressed and over HTTP/2, and keeps more
event streams open than HTTP/1.1 would allow."""

import contextlib
import queue

from selenium import webdriver
from selenium.webdriver.chrome.service import Service

from integration.front.site_front import SiteFrontTest
from integration.lib import TIMEOUT, OriginHandler, main, wait_until

STREAMS = 20
ROUTES = """
[[sites]]
default = true
[[sites.routes]]
prefix = "/"
root = "{root}"
try = ["{{path}}", "{{path}}/", "/index.html"]
[[sites.routes]]
prefix = "/api/"
group = "app"
"""
FILLER = "Text that is worth compressing. " * 200
FILES = {
    "index.html": '<!doctype html><link rel="stylesheet" href="/App.CSS"><link rel="icon" '
                  f'href="data:,"><h1></h1><script src="/app.js"></script><!-- {FILLER} -->',
    "App.CSS": f"h1 {{ color: rgb(1, 2, 3) }} /* {FILLER} */",
    "app.js": f"""// {FILLER}
        document.querySelector("h1").textContent = location.pathname;
        var events = [];
        var streams = Array.from({{length: {STREAMS}}}, (_, i) => {{
          const stream = new EventSource("/api/events/" + i);
          stream.onmessage = x => events.push(x.data);
          return stream;
        }});"""}


class EventHandler(OriginHandler):
    def do_GET(self):
        is_stream = self.path.startswith("/api/events/")
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream" if is_stream else "application/json")
        self.end_headers()
        if not is_stream:
            self.wfile.write(f'{{"text": "{FILLER}"}}'.encode())
            return
        self.server.streams.append(self.wfile)
        self.wfile.write(b"data: first\n\n")
        with contextlib.suppress(ConnectionResetError):
            self.rfile.read()
        self.server.ended.put(self.path)


class FrontBrowserTest(SiteFrontTest):
    def open_browser(self):
        options = webdriver.ChromeOptions()
        options.accept_insecure_certs = True
        for word in ("--headless=new", "--no-sandbox", "--disable-gpu", "--no-proxy-server",
                     "--disable-background-networking",
                     "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"):
            options.add_argument(word)
        page = webdriver.Chrome(service=Service("/usr/bin/chromedriver", port=self.spare_port),
                                options=options)
        self.addCleanup(page.quit)
        page.set_script_timeout(TIMEOUT)
        return page

    def test_a_single_page_app_with_event_streams(self):
        root = self.folder / "site"
        root.mkdir()
        for name, text in FILES.items():
            (root / name).write_text(text, encoding="ascii")
        server = self.serve(EventHandler, streams=[], ended=queue.Queue())
        self.start_front(ROUTES.format(root=root))
        page = self.open_browser()
        page.get(f"https://127.0.0.1:{self.tls}/orders/42/items")

        def value(expression):
            return page.execute_script(f"return {expression}")
        self.assertEqual(value("document.querySelector('h1').textContent"), "/orders/42/items")
        self.assertEqual(value("getComputedStyle(document.querySelector('h1')).color"),
                         "rgb(1, 2, 3)")
        wait_until(lambda: value("events.length") == STREAMS, "an event of each stream")
        self.assertEqual(value("fetch('/api/text').then(x => x.json()).then(x => x.text)"), FILLER)

        def loaded():
            entries = value("performance.getEntries().filter(x => x.decodedBodySize)"
                            ".map(x => x.toJSON())")
            return len(entries) == len(FILES) + 1 and entries
        for x in wait_until(loaded, "the timings of the files and the text"):
            self.assertEqual(x["nextHopProtocol"], "h2", x)
            self.assertLess(x["encodedBodySize"], x["decodedBodySize"] / 4, x)

        for stream in server.streams:
            stream.write(b"data: second\n\n")
        wait_until(lambda: value("events.length") == 2 * STREAMS, "another event of each stream")
        self.assertEqual((len(server.streams), server.ended.qsize()), (STREAMS, 0))
        value("streams.forEach(x => x.close())")
        self.assertEqual(len({server.ended.get(timeout=TIMEOUT) for _ in range(STREAMS)}), STREAMS)


if __name__ == "__main__":
    main()
