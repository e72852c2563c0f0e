"""The usual files of nginx for Jenkins, Gitea, Grafana and Synapse, and large files. Each must be
imported whole. Clients and servers must then see what they see with Debian's nginx."""

import base64
import hashlib
import http.client
import socket
import threading
from urllib.parse import urljoin

from integration.front.beside_nginx import OURS, THEIRS, BesideNginxTest, main_with_nginx
from integration.front.nginx_world import Application, Message, Request, by_name, send, shakes_hands
from integration.lib import ROOT, TIMEOUT, wait_until

FILES = ROOT / "tests/data/nginx_apps"
MIB = 1 << 20
# Each hop chooses these fields itself.
OF_A_HOP = {"connection", "keep-alive", "transfer-encoding", "content-length", "server", "date"}
# Servers get these from troupe also where nginx sends none.
ADDED = {"x-forwarded-for", "x-forwarded-proto", "x-forwarded-host", "x-real-ip", "traceparent"}
WEBSOCKET = {"Sec-WebSocket-Key": base64.b64encode(bytes(16)).decode(),
             "Sec-WebSocket-Version": "13"}
FRAME = b"\x81\x82\0\0\0\0hi"


class Server(Application):
    """Also agrees to each upgrade, and then returns what it gets."""
    role = "app"
    seen: list[Message] = []
    has_head = threading.Event()

    def read_body(self) -> bytes:
        self.has_head.set()
        return super().read_body()

    def do_GET(self) -> None:
        if not (self.headers["Upgrade"] and "upgrade" in str(self.headers["Connection"]).lower()):
            self.answer()
            return
        self.seen.append(Message({"target": self.requestline.split(" ")[1]},
                                 by_name(self.headers.items()), b""))
        self.connection.sendall(b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\n"
                                b"Upgrade: %s\r\n\r\n" % self.headers["Upgrade"].encode())
        while data := self.connection.recv(4096):
            self.connection.sendall(data)
        self.close_connection = True


class Upload(Request):
    """A request with a body of any size."""

    def text(self) -> bytes:
        fields = self.fields | {"Content-Length": str(self.body_size)}
        head = Request(**vars(self) | {"fields": fields, "body_size": None}).text()
        return head + hashlib.shake_128().digest(self.body_size or 0)


def through_tunnel(request: Request, address: str) -> Message:
    """After a 101, the body is what comes back for FRAME."""
    with socket.create_connection((address, request.port), TIMEOUT, (request.client, 0)) as client:
        client.sendall(request.text())
        with http.client.HTTPResponse(client) as response:
            response.begin()
            if response.status == 101:
                client.sendall(FRAME)
            body = response.fp.read(len(FRAME)) if response.status == 101 else response.read()
    return Message({"status": str(response.status)}, by_name(response.headers.items()), body)


def facts(message: Message, left_out: set[str]) -> dict[str, object]:
    return {**message.start, "body": (message.body[:60], hashlib.sha1(message.body).hexdigest()),
            **{name: x for name, x in message.fields.items() if name not in left_out}}


class Apps(BesideNginxTest):
    maxDiff = None

    def setUp(self) -> None:
        super().setUp()
        self.serve(Server)
        self.host, self.usual_port = "any.test", 80

    def start_file(self, name: str, host: str) -> None:
        self.start_both((FILES / f"{name}.conf").read_text("utf-8"))
        self.host = host

    def request(self, line: str, fields: dict[str, str] | None = None, size: int | None = None,
                is_chunked: bool = False) -> Request:
        port = self.port[self.usual_port]
        kind = Upload if size and not is_chunked else Request
        return kind("127.0.0.3", port, self.usual_port != 80, *line.split(),
                    {"Host": f"{self.host}:{port}", **(fields or {})}, size, is_chunked)

    def view(self, request: Request, address: str) -> tuple[Message, list[Message]]:
        Server.seen.clear()
        response = (through_tunnel if "Upgrade" in request.fields else send)(request, address)
        url = f"http{'s' * request.is_encrypted}://{request.fields['Host']}"
        response.fields["location"] = [urljoin(url, x) if x.startswith("/") else x
                                       for x in response.fields.get("location", [])]
        return response, list(Server.seen)

    def same(self, status: int, line: str, fields: dict[str, str] | None = None,
             size: int | None = None, is_chunked: bool = False) -> None:
        request = self.request(line, fields, size, is_chunked)
        with self.subTest(line, host=self.host, fields=fields, size=size):
            theirs, their_requests = self.view(request, THEIRS)
            ours, our_requests = self.view(request, OURS)
            self.assertEqual(theirs.start["status"], str(status), "at nginx")
            left_out = OF_A_HOP | {"etag"}
            if b"<center>nginx" in theirs.body:  # Each proxy has its own pages for errors.
                theirs.body = ours.body = b""
                left_out |= {"content-type"}
            self.assertEqual(facts(theirs, left_out), facts(ours, left_out))
            left_out = OF_A_HOP | ADDED.difference(*(x.fields for x in their_requests))
            self.assertEqual([facts(x, left_out) for x in their_requests],
                             [facts(x, left_out) for x in our_requests])

    def same_upgrade(self, status: int, path: str, protocol: str = "websocket") -> None:
        self.same(status, f"GET {path}",
                  {"Connection": "Upgrade", "Upgrade": protocol, **WEBSOCKET})

    def same_pages(self, folder: str) -> None:
        for rest in ("", "a%2Fb", "a%20b/%E4%B8%AD?q=a+b%26c&r=%2F", "a;jsessionid=1", "a//b",
                     "a%25b%3Fc%23d", "@a:b/$c!,d+e", "main...topic"):
            self.same(200, f"GET {folder}{rest}")
        for method in ("HEAD", "DELETE", "OPTIONS"):
            self.same(200, f"{method} {folder}x")
        for want, status in (("redirect", 302), ("away", 301), ("cookie", 200), ("401", 401),
                             ("404", 404), ("500", 500)):
            self.same(status, f"GET {folder}x", {"X-Want": want})
        self.same(200, f"POST {folder}x", {"Authorization": "Bearer a", "Cookie": "a=1; b=2",
                                           "Accept-Encoding": "gzip", "A_B": "1", ".crumb": "2"}, 9)
        self.same(200, f"PUT {folder}x", size=300_000, is_chunked=True)
        self.same(405, f"TRACE {folder}x")

    def same_uploads(self, path: str, size_max: int) -> None:
        self.same(200, f"POST {path}", size=min(size_max, 12 * MIB))
        self.same(413, f"POST {path}", {"Content-Length": str(size_max + 1)})

    def test_jenkins(self) -> None:
        (self.srv / "home").mkdir()
        (self.srv / "home" / "userContent").symlink_to(self.srv / "www")
        self.start_file("jenkins", "ci.test")
        self.same_pages("/job/")
        self.same_uploads("/pluginManager/uploadPlugin", 10 * MIB)
        self.same_upgrade(101, "/wsagents/")
        self.same(200, "GET /", {"X-Forwarded-For": "192.0.2.1", "X-Real-IP": "192.0.2.1"})
        for path in ("/static/0123abCD/css/a%20b.css?v=1", "/static/0123/a.css", "/userContent",
                     "/userContent/app.css", "/userContent/a%20b.txt", "/userContent/none?a=1",
                     "/userContent/docs/", "/userContent/docs", "/userContent/app.css/*view*/",
                     "/static/0123abcd/userContent/logo.png"):
            self.same(200, f"GET {path}")
        self.same(200, "POST /userContent/none", size=5)
        for address in (THEIRS, OURS):
            Server.has_head.clear()
            with socket.create_connection((address, self.port[80]), TIMEOUT) as client:
                head = self.request("POST /cli", {"Transfer-Encoding": "chunked"}).text()
                client.sendall(head + b"1\r\na\r\n")
                self.assertTrue(Server.has_head.wait(TIMEOUT), "the upload is held back")

    def check_gitea(self, folder: str) -> None:
        self.same_pages(f"{folder}ann/shop/src/branch/")
        self.same_uploads(f"{folder}ann/shop.git/git-receive-pack", 512 * MIB)
        self.same_upgrade(101, f"{folder}-/ws")
        self.same(200, f"GET {folder}ann/shop.git/info/refs?service=git-upload-pack",
                  {"Git-Protocol": "version=2", "X-Forwarded-For": "192.0.2.1"})
        self.same(200, "PATCH /v2/ann/shop/blobs/uploads/1?digest=sha256%3Aab", size=2 * MIB)

    def test_gitea(self) -> None:
        self.start_file("gitea", "git.test")
        self.check_gitea("/")
        for status, name in ((200, "app.js"), (200, "docs/"), (301, "docs"), (404, "none")):
            self.same(status, f"GET /_/static/assets/{name}")

    def test_gitea_below_a_path(self) -> None:
        self.start_file("gitea_below_a_path", "git.test")
        self.check_gitea("/gitea/")
        for path in ("/gitea", "/gitea/", "/gitea/?a=1", "/gitea?a=1", "/v2", "/%67itea/x"):
            self.same(200, f"GET {path}")
        self.same(404, "GET /giteas")

    def test_grafana(self) -> None:
        self.start_file("grafana", "charts.test")
        for self.host, folder in (("charts.test", "/"), ("office.test", "/grafana/")):
            self.same_pages(f"{folder}d/")
            self.same_uploads(f"{folder}api/dashboards/db", MIB)
            self.same_upgrade(101, f"{folder}api/live/ws")
            self.same_upgrade(200, f"{folder}api/other")
            self.same(301, f"GET {folder}api/live?a=1")
        self.same(200, "GET /")

    def test_synapse(self) -> None:
        self.start_file("synapse", "chat.test")
        for self.usual_port in (443, 8448):
            wait_until(lambda: shakes_hands(OURS, self.port[self.usual_port]), "the certificate")
            self.same_pages("/_matrix/client/v3/")
            self.same_uploads("/_matrix/media/v3/upload?filename=a%20b.png", 50 * MIB)
            self.same(200, "PUT /_matrix/federation/v2/invite/%21a%3ab.test/%24c%2F%2Fd%2Be?",
                      {"Authorization": 'X-Matrix origin="b.test",sig="a/b+c"',
                       "X-Forwarded-For": "192.0.2.1"}, 100)
            for path in ("/_synapse/client/oidc/callback", "/.well-known/matrix/client",
                         "/.well-known/matrix/server"):
                self.same(200, f"GET {path}")
            for path in ("/_synapse/admin/v1/users", "/_matrix/../_synapse/admin/v1/users",
                         "/_synapse/client%2F..%2Fadmin"):
                self.same(404, f"GET {path}")

    def test_all_upgrades_pass_but_h2c(self) -> None:
        self.start_file("grafana", "charts.test")
        for protocol in ("tcp", "SPDY/3.1", "tailscale-control-protocol", "WebSocket"):
            self.same_upgrade(101, "/api/live/x", protocol)
            self.same_upgrade(200, "/x", protocol)
        for protocol in ("h2c", "H2C", "websocket, h2c", "h2c,tcp", "h2c/1"):
            request = self.request("GET /api/live/x", {
                "Connection": "Upgrade, HTTP2-Settings", "Upgrade": protocol, "HTTP2-Settings": ""})
            _, (seen,) = self.view(request, OURS)
            self.assertNotIn("h2c", str(seen.fields.get("upgrade")).lower())

    def test_common_lines(self) -> None:
        self.start_both(r"""proxy_cache_path /srv/cache keys_zone=pages:1m;
            server {
                listen 80;
                proxy_set_header Early-Data $ssl_early_data;
                location / { proxy_pass http://127.0.0.1:8001; }
                location ~ /\.(?!well-known/) { deny all; }
                location = /leave { rewrite ^ $arg_r? redirect; }
                location /kept/ {
                    proxy_pass http://127.0.0.1:8001;
                    proxy_cache pages;
                    proxy_cache_valid any 1h;
                    add_header X-Cache $upstream_cache_status always;
                }
            }""")
        self.same(200, "GET /.well-known/a", {"Early-Data": "1"})
        self.same(403, "GET /.git/config")
        self.same(302, "GET /leave?r=http%3A%2F%2Fother.test%2Fa")
        for address in (THEIRS, OURS):
            for status in ("200", "404"):
                request = self.request(f"GET /kept/{status}", {"X-Want": status})
                self.assertEqual(self.view(request, address)[0].fields["x-cache"], ["MISS"])
                wait_until(lambda: self.view(request, address)[0].fields["x-cache"] == ["HIT"],
                           "a page from the cache")

    def test_100_sites_and_5000_redirects_survive_a_restart(self) -> None:
        rows = "".join(f"/archive/article-{n}.html /posts/{n}/a-new-title;\n" for n in range(5000))
        self.start_both(SHARED_MAPS + f"map $uri $moved {{\n{rows}}}\n"
                        + "".join(SITE.replace("NUMBER", str(n)) for n in range(100)))
        self.check_sites(range(0, 5000, 7))
        self.restart_node()
        self.check_sites(range(4999, 0, -49))

    def check_sites(self, articles: range) -> None:
        for number in range(100):
            self.host = f"site{number}.test"
            self.same(200, "GET /api/x", {"Origin": "https://app.test"})
            self.same(403, "GET /admin/")
        for number in articles:
            self.host = f"www.site{number % 100}.test"
            self.same(301, f"GET /archive/article-{number}.html")
        self.same(200, "GET /archive/article-5000.html")
        self.same(200, "GET /static/app.css")
        self.same(403, "GET /", {"User-Agent": "BadBot/1"})
        self.same_upgrade(101, "/")


SHARED_MAPS = """map_hash_max_size 32768;
map_hash_bucket_size 256;
server_names_hash_max_size 4096;
map $http_upgrade $connection_upgrade { default upgrade; '' close; }
map $http_user_agent $is_bot { default 0; ~*badbot 1; ~*scraper 1; }
map $http_origin $friend { https://app.test $http_origin; https://shop.test $http_origin; }
"""
SITE = r"""upstream appNUMBER { server 127.0.0.1:8001; }
server {
    listen 80;
    server_name siteNUMBER.test www.siteNUMBER.test;
    proxy_http_version 1.1;
    proxy_set_header Host $host;
    proxy_set_header Upgrade $http_upgrade;
    proxy_set_header Connection $connection_upgrade;
    add_header Access-Control-Allow-Origin $friend;
    if ($is_bot) { return 403; }
    if ($moved) { return 301 $moved; }
    location / { proxy_pass http://appNUMBER; }
    location /api/ { proxy_pass http://appNUMBER/tenants/NUMBER/; }
    location /admin/ { allow 10.0.0.0/8; deny all; proxy_pass http://appNUMBER; }
    location /static/ { alias /srv/www/; }
    location = /health { return 204; }
    location ~ /\.(?!well-known/) { deny all; }
}
"""


if __name__ == "__main__":
    main_with_nginx()
