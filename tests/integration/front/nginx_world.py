"""What nginx and the load balancer both get in front_import_test.py: files, servers and
requests."""

import base64
import gzip
import hashlib
import http.client
import random
import socket
import ssl
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote

from integration.lib import TIMEOUT, Origin, OriginHandler, self_signed

Fields = list[tuple[str, str]]

FILES = ("index.html", "50x.html", "404.html", "app.js", "app.css", "logo.png", "商品.txt",
         "a b.txt", "model.glb", "LICENSE", "docs/index.html", "docs/page.html", "assets/big.js",
         ".well-known/acme-challenge/token")


def write_files(folder: Path) -> None:
    for name in FILES:
        path = folder / "www" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"This is {name}.\n" * (200 if name.endswith(".js") else 3), "utf-8")
    (folder / "www/empty").mkdir()
    (folder / "html").symlink_to("www")
    (folder / "www/assets/big.js.gz").write_bytes(gzip.compress(b"compressed before\n"))
    digest = base64.b64encode(hashlib.sha1(b"secret").digest()).decode()
    (folder / "htpasswd").write_text(f"ann:{{SHA}}{digest}\n", "utf-8")
    self_signed(folder / "site.crt", "social.test", "DNS:social.test", folder / "site.key", days=90)
    for path in (folder, *folder.rglob("*")):  # The workers of nginx have another user.
        path.chmod(0o755)


@dataclass
class Message:
    """A request as a server has seen it, or a response as a client has."""
    start: dict[str, str]
    fields: dict[str, list[str]]
    body: bytes


def by_name(fields: Fields) -> dict[str, list[str]]:
    result: dict[str, list[str]] = {}
    for name, value in fields:
        result.setdefault(name.lower(), []).append(value)
    return result


class Application(OriginHandler):
    """Answers as the field X-Want says."""
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    role = ""
    seen: list[Message] = []

    def read_body(self) -> bytes:
        if self.headers.get("Transfer-Encoding") != "chunked":
            return super().read_body()
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return body

    def wanted(self, target: str) -> tuple[int, Fields]:
        want = self.headers.get("X-Want", "200")
        if self.role == "failing":
            return 503, []
        place = quote(target.split("?")[0].rsplit("/", 1)[0], safe="/%", encoding="latin-1")
        answers: dict[str, tuple[int, Fields]] = {
            "redirect": (302, [("Location", f"http://{self.headers['Host']}{place}/login?a=1")]),
            "away": (301, [("Location", "https://elsewhere.test/x")]),
            "refresh": (200, [("Refresh", f"5; url=http://{self.headers['Host']}{place}/")]),
            "cookie": (200, [("Set-Cookie", "id=1; Path=/shop/; Domain=inner.test; HttpOnly"),
                             ("Set-Cookie", "b=2; path=/"), ("Vary", "Cookie"),
                             ("Cache-Control", "private")]),
            "download": (200, [("X-Accel-Redirect", "/protected/app.css"),
                               ("Content-Disposition", "attachment")])}
        return answers[want] if want in answers else (int(want), [])

    def answer(self) -> None:
        target = self.requestline.split(" ")[1]
        request = Message({"server": self.role, "method": self.command, "target": target},
                          by_name(self.headers.items()), self.read_body())
        if self.role != "failing":
            self.seen.append(request)
        status, fields = self.wanted(target)
        body = f"{status} from {self.role}\n".encode() * 100
        self.send_response_only(status)
        for name, value in (*fields, ("Content-Type", "text/html"), ("X-Powered-By", "test"),
                            ("Content-Length", str(len(body)))):
            self.send_header(name, value)
        if self.close_connection:  # Otherwise nginx may send its next request into the close.
            self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    def parse_request(self) -> bool:
        # The base class would split a target at bytes such as 0x85 and 0xA0.
        line = self.raw_requestline  # type: ignore[has-type]
        words = line.split(b" ")
        self.raw_requestline = b" ".join([words[0], b"/", words[-1]])
        result = super().parse_request()
        self.requestline = line.decode("latin-1")
        return result

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = do_OPTIONS = do_PATCH = answer


def application(role: str, address: Any, seen: list[Message], tls_folder: Path | None) -> Origin:
    files = (tls_folder / "site.crt", tls_folder / "site.key") if tls_folder else ()
    return Origin(type("Handler", (Application,), {"role": role, "seen": seen}), address, *files)


@dataclass
class Request:
    client: str
    port: int
    is_encrypted: bool
    method: str
    target: str  # Each character is one byte.
    fields: dict[str, str]
    body_size: int | None
    is_chunked: bool

    def text(self) -> bytes:
        head = f"{self.method} {self.target} HTTP/1.1\r\n"
        head += "".join(f"{name}: {value}\r\n" for name, value in self.fields.items())
        body = (bytes(range(256)) * 5000)[:self.body_size] if self.body_size else b""
        if self.is_chunked:
            head += "Transfer-Encoding: chunked\r\n"
            body = (b"%x\r\n%s\r\n" % (len(body), body) if body else b"") + b"0\r\n\r\n"
        elif self.body_size is not None:
            head += f"Content-Length: {self.body_size}\r\n"
        return (head + "\r\n").encode("latin-1") + body


CLIENT_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
CLIENT_TLS.check_hostname = False
CLIENT_TLS.verify_mode = ssl.CERT_NONE


def shakes_hands(address: str, port: int) -> bool:
    try:
        with CLIENT_TLS.wrap_socket(socket.create_connection((address, port), TIMEOUT)):
            return True
    except (ConnectionError, ssl.SSLError):
        return False


def send(request: Request, address: str) -> Message:
    plain = socket.create_connection((address, request.port), TIMEOUT, (request.client, 0))
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    with CLIENT_TLS.wrap_socket(plain) if request.is_encrypted else plain as client:
        try:
            client.sendall(request.text())
        except (ConnectionError, ssl.SSLError):
            pass  # The response can come before the end of the body.
        with http.client.HTTPResponse(client, method=request.method) as response:
            try:
                response.begin()
            except (ConnectionError, ssl.SSLError):
                return Message({"status": "closed"}, {}, b"")
            body = response.read()
    # A range counts the bytes of the compressed file, and cannot be decompressed alone.
    if body and response.headers["Content-Encoding"] == "gzip" and response.status != 206:
        body = gzip.decompress(body)
    return Message({"status": str(response.status)}, by_name(response.headers.items()), body)


ENDINGS = ("/", "x", "/x", "/%E5%95%86%E5%93%81", "/%e5%95%86", "/%D6%D0%CE%C4", "/a%20b", "/a+b",
           "/a%2Bb", "/a%2Fb", "/a%25b", "/%2541", "/a%3Fb", "/a%23b", "/%7C%7B%22", "/a|b",
           "/a%26b=c", "/a%0Ab", "/a%5Cb", "/\xe4\xb8\xad", "/.", "/..", "/%2e%2e/app.js", "//",
           "/a;b.php", "/a%3Bb.png", ";jsessionid=1", "/%00", "/%zz", "/~a,b:c@d!(e)*'$")
QUERIES = ("?", "?page=2", "?page=0", "?a=1&page=%E4%B8%AD", "?q=a+b%20c", "?q=%26%3D&&",
           "?a?b/../c", "?q=%D6%D0", "?page")
OPTIONAL_FIELDS = {
    "Accept": ("text/html", "application/activity+json", "*/*"),
    "Accept-Encoding": ("gzip", "gzip, deflate", "identity", "gzip;q=0"),
    "Authorization": ("Basic YW5uOnNlY3JldA==", "Basic YW5uOnNlY3JldA==", "Basic YW5uOng=",
                      "Bearer x"),
    "Cookie": ("theme=dark", "a=1; theme=light", "theme = dark"),
    "Origin": ("https://app.test", "https://evil.test"),
    "Referer": ("http://blog.test/a", "https://a.friend.test:8/", "http://evil.test/blog.test",
                "hidden"),
    "X-Want": ("redirect", "away", "refresh", "cookie", "download", "201", "401", "404", "500")}
RARE_FIELDS = {
    "User-Agent": ("BadBot/1.0", "Mozilla/5.0"),
    "X-Forwarded-For": ("10.1.2.3", "192.0.2.1, 10.0.0.9"),
    "Range": ("bytes=2-9", "bytes=99999-"),
    "X-Client": ("forged",),
    "X.Dot": ("1",),
    "X_Under": ("1",)}


def odd_path(path: str, rng: random.Random) -> str:
    """Another way to write the path, or one near it."""
    at = rng.randrange(len(path))
    slash = path.rfind("/", 0, at + 1)
    return rng.choice((
        path + rng.choice(ENDINGS), path.rstrip("/") + rng.choice(ENDINGS[2:-4]),
        path + rng.choice(ENDINGS), path.upper(), path.rstrip("/") or "/",
        path[:slash] + rng.choice(("/", "/.", "/x/..", "/x/%2E%2e")) + path[slash:],
        path if at == 0 or "%" in path else f"{path[:at]}%{ord(path[at]):02x}{path[at + 1:]}"))


def any_request(rng: random.Random, hosts: list[str], paths: list[str],
                ports: dict[int, bool]) -> Request:
    port = rng.choice(sorted(ports))
    path = quote(rng.choice(paths), safe="/%")
    target = odd_path(path, rng) if rng.random() < 0.45 else path
    target += rng.choice(QUERIES) if rng.random() < 0.35 else ""
    fields = {"Host": rng.choice(hosts) + rng.choice(("", "", f":{port}"))}
    for choices, share in ((OPTIONAL_FIELDS, 0.45), (RARE_FIELDS, 0.1)):
        fields |= {name: rng.choice(values) for name, values in choices.items()
                   if rng.random() < share}
    method = rng.choice(["GET"] * 12 + ["HEAD", "HEAD", "POST", "POST", "PUT", "DELETE", "OPTIONS",
                                        "PATCH", "TRACE"])
    size = rng.choice((0, 5, 5, 5, 3000, 90_000, 110_000, 1_100_000))
    has_body = method in ("POST", "PUT", "PATCH")
    return Request(rng.choice([f"127.0.0.{n}" for n in (1, 1, 3, 4, 5, 6)]), port, ports[port],
                   method, target, fields, size if has_body else None,
                   has_body and size < 100_000 and rng.random() < 0.3)
