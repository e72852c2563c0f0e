"""Our load balancer against nginx and HAProxy, before the same two servers. Each has one thread,
writes an access log, and keeps its connections to the servers."""

import contextlib
import gzip
import random
import re
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from statistics import mean
from typing import NamedTuple

from bars import Bar, Bars, Pair, judged, verdict
from measure import Others, Round, TimedSide, becomes_idle, cpu_seconds, tell
from processes import Cluster, Program, fail, free_base_port, run
from resp_loads import GET, SET, fill, resp_load

CONNECTIONS = 64
STREAMS = 8  # Of each connection of HTTP/2, which has as many fewer connections.
GZIP_GROWTH_MAX = 1.1  # Our output, divided by that of nginx with zlib's level 4.
FLOOD_SECONDS = 2
HANDSHAKES_A_SECOND = 1_000
GETS_A_SECOND = 5_000
KEYS = 1_000
FLOOD_BAR = Bar(1.5, 1.0)

COMMON = """
daemon off;
worker_processes 1;
pid {directory}/pid;
error_log stderr warn;
events {{ worker_connections 4096; }}
http {{
  client_body_temp_path {directory}/body;
  proxy_temp_path {directory}/proxy;
  fastcgi_temp_path {directory}/fastcgi;
  uwsgi_temp_path {directory}/uwsgi;
  scgi_temp_path {directory}/scgi;
  keepalive_requests 100000000;
"""

SERVERS = COMMON + """
  access_log off;
  default_type text/html;
  server {{
    listen 127.0.0.1:{port};
    listen 127.0.0.1:{two};
    root {folder}/www;
  }}
}}
"""

PROXY = COMMON + """
  access_log {directory}/access.log;
  gzip on;
  gzip_comp_level 4;
  gzip_vary on;
  ssl_protocols TLSv1.3;
  ssl_certificate {folder}/site.pem;
  ssl_certificate_key {folder}/site.pem;
  proxy_cache_path {directory}/cache keys_zone=pages:1m;
  upstream app {{
    server 127.0.0.1:{one};
    server 127.0.0.1:{two};
    keepalive 64;
    keepalive_requests 100000000;
  }}
  server {{
    listen 127.0.0.1:{port};
    listen 127.0.0.1:{tls} ssl http2;
    location / {{
      proxy_pass http://app;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_set_header Host $host;
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }}
    location /cached {{
      proxy_pass http://app;
      proxy_cache pages;
      proxy_cache_valid 1h;
      add_header Cache-Status $upstream_cache_status;
    }}
  }}
}}
"""

HAPROXY = """
global
  nbthread 1
  maxconn 400
  log stdout format raw local0
defaults
  mode http
  log global
  option httplog
  option forwardfor
  timeout connect 5s
  timeout client 5m
  timeout server 5m
listen app
  bind 127.0.0.1:{port}
  bind 127.0.0.1:{tls} ssl crt {folder}/site.pem alpn h2,http/1.1
  compression algo gzip
  http-reuse always
  server one 127.0.0.1:{one}
  server two 127.0.0.1:{two}
  use_backend cached if {{ path_beg /cached }}
backend cached
  http-request cache-use pages
  http-response cache-store pages
  http-response set-header Cache-Status hit if {{ res.cache_hit }}
  server one 127.0.0.1:{one}
cache pages
  total-max-size 4
  max-age 3600
"""

ROUTES = """
[groups.app]
servers = ["127.0.0.1:{one}", "127.0.0.1:{two}"]

[[sites]]
default = true

[[sites.routes]]
prefix = "/"
group = "app"

[[sites.routes]]
prefix = "/cached"
group = "app"
cache = {{for = "1 h"}}
"""

FLOOD_HEAD = ("| p99 of `GET` in us | no flood | flood at troupe | flood at nginx | ratio "
              "| lowest to highest | at most | goal |\n|---|" + "---:|" * 7)


class Load(NamedTuple):
    name: str
    path: str = "/small"
    has_tls: bool = False
    has_gzip: bool = False
    is_http2: bool = False
    is_cached: bool = False
    bar: Bar = Bar(1.0, 0.7)

    def fields(self) -> list[str]:
        return ["-H", "Accept-Encoding: gzip"] if self.has_gzip else []


LOADS = (Load("HTTP, 1 KiB"), Load("HTTP with TLS, 1 KiB", has_tls=True),
         Load("HTTP with gzip, 16 KiB", "/page", has_gzip=True, bar=Bar(0.6, 0.35)),
         Load("HTTP/2 with TLS, 1 KiB", has_tls=True, is_http2=True),
         Load("HTTP cache hit, 1 KiB", "/cached", is_cached=True))


class Daemon:
    """A program with this configuration, in a directory of its own.

    Linux shares the cores among sessions first, and `troupe up` gives each node its own.
    `has_session` does the same for this program."""

    def __init__(self, config: str, port: int, has_session: bool = False, **values: object) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="troupe-bench-daemon-"))
        self.directory.chmod(0o755)
        self.port, self.has_session = port, has_session
        self.file = self.directory / "config"
        self.file.write_text(config.format(directory=self.directory, port=port, **values),
                             encoding="utf-8")

    def command(self) -> list[str | Path]:
        raise NotImplementedError

    def __enter__(self) -> "Daemon":
        with (self.directory / "output").open("wb") as output:
            self.process = subprocess.Popen(self.command(), stdout=output,
                                            start_new_session=self.has_session)
        deadline = time.monotonic() + 20
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError), socket.create_connection(
                    ("127.0.0.1", self.port), 5) as probe:
                probe.sendall(b"GET /small HTTP/1.0\r\n\r\n")
                if probe.recv(1):
                    return self
            time.sleep(0.05)
        self.__exit__()
        raise SystemExit(f"bench: nothing answers at port {self.port}")

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait(20)
        shutil.rmtree(self.directory, ignore_errors=True)

    def pids(self) -> list[int]:
        pid = self.process.pid
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="utf-8")
        return [pid, *map(int, children.split())]


class Nginx(Daemon):
    def command(self) -> list[str | Path]:
        return ["/usr/sbin/nginx", "-p", self.directory, "-c", self.file]


class Haproxy(Daemon):
    def command(self) -> list[str | Path]:
        return ["/usr/sbin/haproxy", "-db", "-f", self.file]


class Proxy(NamedTuple):
    name: str
    process: Cluster | Daemon
    port: int  # The next one has TLS.

    def url(self, load: Load) -> str:
        return (f"https://127.0.0.1:{self.port + 1}" if load.has_tls
                else f"http://127.0.0.1:{self.port}") + load.path


def write_files(folder: Path) -> None:
    folder.chmod(0o755)  # For the workers of nginx.
    (folder / "www").mkdir()
    for name in ("small", "cached"):
        (folder / "www" / name).write_text("x" * 1024, encoding="ascii")
    draw = random.Random(1)
    words = ["".join(draw.choices("etaoinshrdlu", k=draw.randint(2, 9))) for _ in range(300)]
    page = "".join(f'<li><a href="/item/{draw.randrange(10**5)}">'
                   f'{" ".join(draw.choices(words, k=5))}</a></li>\n' for _ in range(400))
    (folder / "www" / "page").write_text(page[:16 * 1024], encoding="ascii")
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost",
        "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1",
        "-keyout", folder / "site.pem", "-out", folder / "site.crt")
    with (folder / "site.pem").open("ab") as both:
        both.write((folder / "site.crt").read_bytes())


@contextlib.contextmanager
def started(build: Path, folder: Path) -> Iterator[tuple[Daemon, Cluster, list[Proxy]]]:
    """The servers, the node, and the proxies in the order of the table."""
    write_files(folder)
    base = free_base_port()
    ours, of_nginx, of_haproxy = base + 2, base + 102, base + 202
    values = {"folder": folder, "one": base, "two": base + 1}
    routes = folder / "routes.toml"
    routes.write_text(ROUTES.format(**values), encoding="utf-8")
    settings = {"TROUPE_FRONT_LISTEN": f"127.0.0.1:{ours}",
                "TROUPE_FRONT_TLS_LISTEN": f"127.0.0.1:{ours + 1}",
                "TROUPE_FRONT_CERTIFICATES": str(folder / "site.pem"),
                "TROUPE_FRONT_LOOPS": "1",
                "TROUPE_FRONT_ROUTES": str(routes),
                "TROUPE_FRONT_ACCESS_LOG": str(folder / "troupe.log")}
    with (Nginx(SERVERS, base, False, **values) as servers,
          Nginx(PROXY, of_nginx, True, tls=of_nginx + 1, **values) as nginx,
          Haproxy(HAPROXY, of_haproxy, True, tls=of_haproxy + 1, **values) as haproxy,
          Cluster(build / "bin" / "troupe", 1, env=settings) as node):
        if not becomes_idle([node], 1, tries=30, share=0.02):  # It prepares its log files.
            tell("the node does not become idle")
        yield servers, node, [Proxy("troupe", node, ours), Proxy("nginx", nginx, of_nginx),
                              Proxy("HAProxy", haproxy, of_haproxy)]


def check(proxy: Proxy, load: Load, folder: Path) -> int:
    """Fails unless the proxy does the work that the row names. Returns the size of the body."""
    if load.is_cached:
        run("curl", "-sS", "--noproxy", "*", proxy.url(load))
    head = run("curl", "-sS", "--noproxy", "*", "--cacert", folder / "site.crt", "-D", "-",
               "-o", folder / "body", "--http2" if load.is_http2 else "--http1.1",
               *load.fields(), proxy.url(load)).lower()
    if (("http/2 200" if load.is_http2 else "http/1.1 200") not in head
            or ("content-encoding: gzip" in head) != load.has_gzip
            or bool(re.search(r"cache-status: .*hit", head)) != load.is_cached):
        fail(f"{proxy.name}, {load.name}: {head}")
    body, file = (folder / "body").read_bytes(), folder / f"www{load.path}"
    if (gzip.decompress(body) if load.has_gzip else body) != file.read_bytes():
        fail(f"{proxy.name}, {load.name}: the body differs from the file")
    return len(body)


def number_in(text: str, pattern: str) -> int:
    found = re.search(pattern, text)
    if not found:
        raise SystemExit(f"bench: {text}")
    return int(found[1])


def answered_in(text: str) -> int:
    """Reads what h2load prints."""
    if " 0 failed, 0 errored, 0 timeout" not in text:
        fail(text)
    return number_in(text, r"(\d+) succeeded")


def send(proxy: Proxy, load: Load, seconds: int) -> int:
    """Returns the number of responses."""
    if load.is_http2:
        return answered_in(run("h2load", "-c", CONNECTIONS // STREAMS, "-m", STREAMS,
                               "-D", seconds, proxy.url(load)))
    text = run("wrk", "-t", 1, "-c", CONNECTIONS, "-d", f"{seconds}s", "--timeout", "30s",
               *load.fields(), proxy.url(load))
    if "Non-2xx" in text or "Socket errors" in text:
        fail(text)
    return number_in(text, r"(\d+) requests in")


def measure(proxy: Proxy, load: Load, length: float) -> Round:
    seconds = max(1, round(length))  # wrk takes no fractions.
    before = cpu_seconds([proxy.process])
    requests = send(proxy, load, seconds)
    return Round(1e6 * (cpu_seconds([proxy.process]) - before) / requests, requests / seconds)


def bench_http(build: Path, bars: Bars) -> None:
    with (tempfile.TemporaryDirectory(prefix="troupe-bench-http-") as folder,
          started(build, Path(folder)) as (servers, _, proxies)):
        for load in LOADS:
            with bars.attempt(load.name):
                sizes = [check(x, load, Path(folder)) for x in proxies]
                ours, nginx, haproxy = sides = [
                    TimedSide(x.name, partial(measure, x, load), [x.process], [servers])
                    for x in proxies]
                for side, size in zip(sides, sizes) if load.has_gzip else ():
                    holds = side is not ours or size <= GZIP_GROWTH_MAX * sizes[1]
                    side.remark = f", to {judged(f'{size:,} bytes', holds)}"
                bars.compare_all(Pair(load.name, ours, nginx, load.bar),
                                 Pair(load.name, ours, haproxy))


def p99_of(gets: Program) -> float:
    return float(gets.times(GETS_A_SECOND * FLOOD_SECONDS, 8)[2])


def p99_during_flood(gets: Program, proxy: Proxy) -> float:
    """The flood has a fixed rate, so both proxies get the same one. No session is resumed."""
    count = HANDSHAKES_A_SECOND * (FLOOD_SECONDS + 1)
    with subprocess.Popen(
            ["h2load", "--h1", "-c", str(count), "-n", str(count), "-T", "60",
             "-r", str(HANDSHAKES_A_SECOND // 100), "--rate-period", "10ms",
             proxy.url(Load("", has_tls=True))], stdout=subprocess.PIPE, text=True) as flood:
        time.sleep(0.5)
        result = p99_of(gets)
        answered_in(flood.communicate()[0])
    return result


def flood_row(gets: Program, proxies: list[Proxy], rounds: int) -> str:
    quiet = p99_of(gets)
    taken = [[p99_during_flood(gets, proxy) for proxy in proxies] for _ in range(rounds)]
    ours, theirs = (mean(x) for x in zip(*taken))
    return (f"| {HANDSHAKES_A_SECOND:,} TLS handshakes a second | {quiet:,.0f} | {ours:,.0f} "
            f"| {theirs:,.0f} | {verdict(ours / theirs, [a / b for a, b in taken], FLOOD_BAR)} |")


def bench_flood(build: Path, rounds: int) -> tuple[str, float]:
    with (tempfile.TemporaryDirectory(prefix="troupe-bench-http-") as folder,
          started(build, Path(folder)) as (servers, node, proxies),
          resp_load(build, node, GET, 1, "--keys", KEYS, "--rate", GETS_A_SECOND) as gets):
        fill(build, node, SET, KEYS)
        others = Others(servers, gets, *(x.process for x in proxies))
        return f"{FLOOD_HEAD}\n{flood_row(gets, proxies[:2], rounds)}", others.share()
