"""Generates requests in many spellings, for front_guards_test.py."""

import base64
import random
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from integration.front.nginx_world import odd_path


def basic(login: str) -> str:
    return base64.b64encode(login.encode()).decode()


LOGIN = f"Authorization: Basic {basic('ann:secret')}"
# <n> becomes two numbers of an address, and <x> a group of IPv6. Both differ for each visitor.
ADDRESSES = ("10.1.<n>", "10.2.<n>", "192.0.<n>", "127.1.<n>", "10.1.<n>, 192.0.<n>",
             "192.0.<n>,10.1.<n>", "10.1.<n>, 10.3.<n>", "192.0.<n> 10.3.<n>", "10.1.<n>:80",
             "2001:db8:<x>::1", "[2001:DB8:<x>::1]:80", "::ffff:10.1.<n>", "10.1.<n>, unknown",
             "unknown, 10.3.<n>", "010.1.<n>", "10.1.<n>,", "10.1.<n>:0", "")
# For each name: the word of a configuration that makes the field matter, and values.
FIELDS = {
    "Authorization": ("auth|remote_user", (
        *(f"Basic {basic(x)}" for x in ("ann:secret", "ann:x", "ANN:secret", "ann:", "ann", ":",
                                        "ann:secret ", "bob:secret")),
        *(x + basic("ann:secret") for x in ("basic ", "Basic   ", "Basic\t", "Basic", "Bearer ")),
        "Basic " + basic("ann:secret").rstrip("="), "Basic " + basic("ann:secret") + "x", "")),
    "Cookie": ("cookie", (
        "role=banned", "role=admin", "role = banned", "role =admin", "ROLE=banned", "role=BANNED",
        "a=1; role=banned", "a=1;role=admin", "a=1, role=banned", "role=banned, a=1", "role=0",
        'role="banned"', "role=banned ; a=1", "role=admin; role=banned", "role; role=banned",
        "role=; role=admin", "xrole=admin", "roles=1; role=banned", "role=%62anned", "role=guest1",
        "a=1;\trole=admin", 'a="; role=banned', "role;role=admin")),
    "User-Agent": ("user_agent", ("BadBot/1", "curl/8", "CURL/8", "Mozilla/5.0", "\xff bot", "")),
    "X-Token": ("x_token", ("sesame", "SESAME", "sesame, x", "0", "00", "\xe4\xb8\xad", "abc", "")),
    "Referer": ("referer", (
        "http://shop.test/", "https://a.friend.test:8/x", "http://evil.test/shop.test", "hidden",
        "HTTP://SHOP.TEST", "http://shop.test.evil.test/", "http://shop.test@evil.test/",
        "http://a.good.test/", "ftp://shop.test/", "http://friend.test/", "http://shop.test?", "")),
    "X-Forwarded-For": ("real_ip|forwarded_for", ADDRESSES),
    "X-Real-IP": ("real_ip", ADDRESSES),
    "CF-Connecting-IP": ("CF-", ADDRESSES),
    "X-Forwarded-Proto": ("scheme|forwarded_proto", ("https", "http")),
    "X-Key": ("x_key", ("k<x>", "K<x>", "")),
    "Remote-User": ("Remote-User|_headers", ("admin",)),
    "Content-Type": ("content_type", ("text/xml", "text/plain"))}
ODD_FIELDS = (("Upgrade: websocket", "Connection: upgrade"), ("Upgrade: h2c",), ("TE: trailers",),
              ("Keep-Alive: timeout=5",), ("Connection: X-Place, X-Token, Cookie",),
              ("X-Place: forged",), ("X-Token : sesame",), ("X-Token: a", " sesame"),
              ("Host: admin.shop.test",), ("Expect: nothing",),
              *((f"{x}: 0",) * 2 for x in ("If-Range", "If-Match", "If-None-Match", "Expect",
                                           "If-Modified-Since", "Content-Length", "Content-Range")),
              ("X-Long: " + "a" * 8200,))
HOSTS = ("SHOP.test", "shop.test.", "shop.test:80", "shop.test.:80", "shop.test:", "shop.test:x",
         "a.shop.test", "admin.shop.test", "ADMIN.shop.test.", "admin.shop.test:1", "shop..test",
         "a.admin.shop.test", ".shop.test", "shop.test..", "www.other.test", "a.other.test",
         "[::1]", "127.0.0.1", "shop.test/x", "a@shop.test", "shop.test x", "%61dmin.shop.test",
         ".", "")
METHODS = ("HEAD", "HEAD", "POST", "POST", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "PROPFIND",
           "TRACE", "CONNECT", "PURGE", "M-SEARCH", "get", "Post", "GET2")
QUERIES = ("", "do=delete", "DO=delete", "do=Delete", "do=%64elete", "%64o=delete", "do&do=delete",
           "do=&do=delete", "do=x&do=delete", "undo=x&do=delete", "a=1;do=delete", "do=delete;",
           "&do=delete&", "?do=delete", "do=delete#x", "debug=1", "debug=0", "debug", "debug=00",
           "q=UNION+select", "q=union\xffselect", "q=union%0Aselect", "a=/../%zz", "to=admin/x",
           "to=%61dmin/x", "to=public/../admin/x", "to=/login")
INSERTS = (";", ";x", ";jsessionid=1", ";a.php", "%3B", "%3Bx", ";x%2Fy", ";%2F..", "/;x", "/..;",
           "/x/..;y", "/.;", "/x;y/..", "/..%3B", "/", "%2F", "/.", "/..", "/x%2F..", "/%2e",
           ".", "...", "\\", "%5C", "%20", "+", "%09", "%0A", "%0D%0A", "%00", "%", "%3F",
           "%23", "#", "%252F", "{path}", "$1",
           "%FF", "%C0%AF", "%E4%B8%AD", "\xe4\xb8\xad", "\xff", "\t", "\x7f", " ")


@dataclass(frozen=True)
class Probe:
    """A request. Each character is one byte."""
    path: str
    fields: tuple[str, ...] = ()
    method: str = "GET"
    query: str = ""
    host: str | None = "shop.test"
    origin: str = ""  # Makes the target a whole URL.
    version: str = "1.1"
    body: str = ""
    is_chunked: bool = False
    client: str = "127.1.<n>"

    def text(self) -> str:
        lines = [f"{self.method} {self.origin}{self.path}{self.query} HTTP/{self.version}",
                 *([] if self.host is None else [f"Host: {self.host}"]), *self.fields]
        if not self.body:
            rest = ["", ""]
        elif self.is_chunked:
            rest = ["Transfer-Encoding: chunked", "", f"{len(self.body):x}", self.body, "0", "", ""]
        else:
            rest = [f"Content-Length: {len(self.body)}", "", self.body]
        return "\r\n".join(lines + rest)

    def unusual_parts(self) -> list[str]:
        return [name for name, usual in vars(PLAIN).items() if getattr(self, name) != usual]

    def simpler(self) -> Iterator["Probe"]:
        for name in self.unusual_parts():
            yield replace(self, **{name: getattr(PLAIN, name)})
        for i in range(len(self.fields)):
            yield replace(self, fields=self.fields[:i] + self.fields[i + 1:])
        for odd in re.finditer(r";[^/]*|%\w\w|/\.\.?(?=/|$)|/(?=/)|[^\w/.]", self.path, re.ASCII):
            yield replace(self, path=self.path[:odd.start()] + self.path[odd.end():] or "/")


PLAIN = Probe("/x")


def spelled_path(rng: random.Random, paths: list[str]) -> str:
    path = rng.choice(paths)
    for _ in range(rng.choice((0, 0, 0, 1, 1, 1, 2))):
        ends = [x.start() for x in re.finditer(r"(?<=.)[/.]|$", path)]
        at = rng.choice((*ends, rng.randint(1, len(path))))
        up = rng.choice(("/..", "/..", "/%2E.", "%2F..", "/..;")) * path.count("/")
        path = rng.choice((*[path[:at] + rng.choice(INSERTS) + path[at:]] * 5,
                           odd_path(path, rng), odd_path(path, rng), path + up + rng.choice(paths),
                           "/" + rng.choice(INSERTS) + path))
    return path.replace("\xff".upper(), "\xff")  # That capital is no byte.


def spelled_field(rng: random.Random, name: str) -> str:
    value = rng.choice(FIELDS[name][1])
    if rng.random() < 0.25:
        name = rng.choice((name.lower(), name.upper(), *(name.replace("-", x) for x in "__.")))
    before, after = rng.choice([(" ", "")] * 90 + [("", ""), ("  ", " "), ("\t", ""), (" ", "\t")])
    return f"{name}:{before}{value}{after}"


def probes(rng: random.Random, configuration: str, paths: list[str]) -> Iterator[Probe]:
    shares = {name: 0.5 if re.search(word, configuration) else 0.04
              for name, (word, _) in FIELDS.items()}
    while True:
        names = [name for name, share in shares.items() if rng.random() < share]
        fields = [spelled_field(rng, x) for x in names + [y for y in names if rng.random() < 0.12]]
        fields += [LOGIN] if "Authorization" not in names and rng.random() < 0.6 else []
        rng.shuffle(fields)
        fields += rng.choice(ODD_FIELDS) if rng.random() < 0.06 else ()
        method = rng.choice(METHODS) if rng.random() < 0.3 else "GET"
        host = rng.choice((*HOSTS, None)) if rng.random() < 0.15 else PLAIN.host
        yield Probe(
            spelled_path(rng, paths), tuple(fields), method,
            query="?" + rng.choice(QUERIES) if rng.random() < 0.35 else "",
            host=host,
            origin=f"http://{rng.choice((host, rng.choice(HOSTS)))}" if rng.random() < 0.03 else "",
            version="1.0" if rng.random() < 0.03 else "1.1",
            body="b" * rng.choice((0, 10, 11)) if method in ("POST", "PUT") else "",
            is_chunked=rng.random() < 0.3, client=f"127.{rng.choice((1, 2, 3, 3))}.<n>")
