"""Compares the guards of Debian's nginx with those of the load balancer after an import.

What nginx refuses, troupe must refuse, and the fields that nginx drops must not reach the server.
What nginx passes, troupe must pass, unless the readings of the path meet different guards. nginx
itself says whether they do. `reason_to_refuse` has the other exceptions.

LONG=1 sends 100,000 requests over 200 configurations. SEED chooses others."""

import http.client
import itertools
import os
import posixpath
import random
import re
import socket
import socketserver
import threading
import time
from collections import Counter
from dataclasses import dataclass, field, replace
from urllib.parse import unquote

from integration.front.beside_nginx import OURS, THEIRS, BesideNginxTest, main_with_nginx
from integration.front.guard_configurations import (BURST_MAX, PASSWORD, REAL_IP, TOKEN_SECONDS,
                                                    TRUSTED, Configuration, Generator, Location)
from integration.front.guard_requests import LOGIN, Probe, basic, probes
from integration.lib import LONG, TIMEOUT, wait_until
from integration.lib.seeds import SEED

CONFIGURATIONS, REQUESTS_EACH = (200, 500) if LONG else (15, 200)
LIMITED = 503
READINGS_MAX = 10
PATH_CLASSES = {"a parameter": ";", "%3B": "(?i)%3B", "#": "#", "a line feed": "%0A",
                "dots": r"(?i)(/|%2F)(\.|%2E){1,2}($|[/;%])", "slashes": "(?i)//|%2F",
                "bytes above ASCII": "(?i)%[89A-F][0-9A-F]|[\x80-\xff]", "a backslash": r"\\|%5C"}
# The load balancer answers these requests with 400 on purpose, whatever the guards are. nginx may
# pass them. The expressions match the text of a request, and a run prints the number of each kind.
DOT, SLASH, SEMICOLON = r"(\.|%2E)", r"(/|%2F|\\|%5C)", "(;|%3B)"
STRICTER = {
    "a dot segment with a parameter": rf"\S+ [^? ]*{SLASH}{DOT}{{1,2}}{SEMICOLON}",
    ".. and a parameter with %2F":
        rf"\S+ (?=[^? ]*{SEMICOLON}[^/? ]*%2F)[^? ]*{SLASH}{DOT}{{2}}({SLASH}|[? ])",
    "# in the target": r"\S+ \S*#",
    "two blanks in the request line": r".*  HTTP/",
    "a Host with @, or a port that is no number": r".*\nHost: [\w.]*(@|:[a-z])",
    "a URL with another host than Host": r"\S+ http://([^/]*)/.*\nHost: (?!(?-i:\1)\r)",
    # nginx takes it for a part of the value, and servers do not.
    "a tab around a value": r"(.*\n)+([^:]*: *\t|.*\t *\r)"}


class Recorder(socketserver.StreamRequestHandler):
    """A server that takes any method and any name of a field, unlike that of the library."""
    heads: list[list[str]] = []
    may_answer = threading.Event()

    def handle(self) -> None:
        while head := list(iter(lambda: self.rfile.readline().decode("latin-1")[:-2], "")):
            fields = dict(map(name_and_value, head[1:]))
            self.rfile.read(int(fields.get("content-length", 0)))
            self.heads.append(head)
            if "x-hold" in fields:
                self.may_answer.wait(TIMEOUT)
            closes = fields.get("connection") == "close" or head[0].endswith("1.0")
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n%s\r\n"
                             % (b"Connection: close\r\n" if closes else b""))
            if closes:
                return


def name_and_value(line: str) -> tuple[str, str]:
    name, _, value = line.partition(":")
    return name.lower(), value.strip(" \t")


def of_visitor(text: str, visitor: int) -> str:
    return text.replace("<n>", f"{visitor // 256}.{visitor % 256}").replace("<x>", f"{visitor:x}")


def readings(path: str) -> list[str]:
    """Other ways in which servers read the path. Tomcat's comes first: it has no parameters. A
    proxy that changes a path decodes %2F and %3B, and Windows takes a backslash for a slash."""
    with_slashes = re.sub("(?i)%2F", "/", path) if re.search("(?i);|%3B", path) else path
    forms = [path, with_slashes, re.sub("(?i)%3B", ";", with_slashes)]
    if ";" in path:
        # If one server removes the parameters and decodes the rest, the next one finds new ones.
        forms.append(re.sub("(?i)%3B", ";", re.sub("(?i)%2F", "/", re.sub(";[^/]*", "", path))))
    for_windows = [re.sub(r"(?i)\\|%5C", "/", x) for x in forms]
    return list(dict.fromkeys(
        [re.sub(";[^/]*", "", x) for x in forms + for_windows] + for_windows[:1]))


def reading_of_tomcat(path: str, forwarded: str) -> str:
    """Tomcat removes the parameters first. What they contain depends on whether the proxy has
    decoded %2F and resolved `..` before, which the `forwarded` path shows."""
    if "%2F" not in forwarded.upper():
        path = re.sub("(?i)%2F", "/", path)
    up = rf"(?i)/{DOT}{{2}}(/|$)"
    if re.search(up, path) and not re.search(up, forwarded):
        path = re.sub("(?i)%2E", ".", path)
        ends_in_folder = path.endswith(("/", "/.", "/.."))
        path = posixpath.normpath("/" + path.lstrip("/")) + "/" * ends_in_folder
    return re.sub(";[^/]*", "", path)


@dataclass(frozen=True)
class Outcome:
    status: int  # 444 stands for a closed connection.
    reached: str = ""  # The file, or the request at the server.
    guards: str = field(default="", compare=False)
    passed_fields: frozenset[tuple[str, str]] = field(default=frozenset(), compare=False)
    strays: bool = field(default=False, compare=False)
    forwards_body: bool = field(default=False, compare=False)
    lacks_file: bool = field(default=False, compare=False)
    raw_path: str = field(default="", compare=False)  # At the server.

    def passes(self) -> bool:
        return self.status < 300

    def is_guarded(self) -> bool:
        return self.status in (401, 403, 444) and not self.lacks_file

    def __str__(self) -> str:
        return f"{self.status} {self.reached!a}" if self.reached else str(self.status)


def at_server(head: list[str]) -> str:
    method, _, target = head[0].rpartition(" ")[0].partition(" ")
    path = posixpath.normpath("/" + unquote(target.partition("?")[0], "latin-1").lstrip("/"))
    places = [value for name, value in map(name_and_value, head[1:]) if name == "x-place"]
    return " ".join((method, path, *places))


class Client:
    """Keeps a connection to a proxy for each of its own addresses."""

    def __init__(self, address: str, port: int) -> None:
        self.proxy = (address, port)
        self.connections: dict[str, socket.socket] = {}

    def close(self) -> None:
        while self.connections:
            self.connections.popitem()[1].close()

    def ask(self, probe: Probe, visitor: int = 1) -> Outcome:
        source = of_visitor(probe.client, visitor)
        if source not in self.connections:
            self.connections[source] = socket.create_connection(self.proxy, TIMEOUT, (source, 0))
        connection = self.connections[source]
        Recorder.heads.clear()
        with http.client.HTTPResponse(connection, method=probe.method) as response:
            try:
                connection.sendall(of_visitor(probe.text(), visitor).encode("latin-1"))
                response.begin()
            except ConnectionError:
                self.connections.pop(source).close()
                return Outcome(444, " ".join(map(at_server, Recorder.heads)))
            body = response.read()
        if response.will_close:
            self.connections.pop(source).close()
        file = body.partition(b"\n")[0].decode() if body.startswith(b"This is") else ""
        sent = {name_and_value(of_visitor(x, visitor)) for x in probe.fields}
        arrived = {name_and_value(x) for head in Recorder.heads for x in head[1:]}
        return Outcome(response.status, file + " ".join(map(at_server, Recorder.heads)),
                       response.headers.get("X-Guards", ""), frozenset(sent & arrived),
                       "X-Strays" in response.headers,
                       any(name in ("content-length", "transfer-encoding") and value != "0"
                           for name, value in arrived),
                       raw_path="".join(re.split("[ ?]", head[0])[1] for head in Recorder.heads))


@dataclass
class Trial:
    """What the two proxies did with a request, and nginx with the readings of its path."""
    probe: Probe
    theirs: Outcome
    ours: Outcome
    readings: list[Outcome]
    at_tomcat: Outcome | None  # Of nginx for `reading_of_tomcat`, if a server has got a parameter.

    def guards_differ(self) -> bool:
        return len({(x.status, x.guards) for x in (self.theirs, *self.readings)}) > 1

    def reason_to_refuse(self) -> str:
        if self.guards_differ():
            return "readings that meet different guards"
        if self.probe.method in ("TRACE", "CONNECT") and self.ours.status == 405:
            return "a method that nginx refuses too, but with an error page that hides the status"
        for name, x in STRICTER.items():
            if self.ours.status == 400 and re.match(x, self.probe.text(), re.I | re.ASCII):
                return name
        if self.ours.status in (400, 404) and any(x.strays for x in (self.theirs, *self.readings)):
            return "a path that nginx lets stray into another folder"
        return ""

    def withholds_body(self) -> bool:
        """For an error page, nginx reads the chunks of a body, and so finds them too large. troupe
        fetches the page without reading or sending the body."""
        return (self.probe.is_chunked and self.theirs.status == 413 and not self.theirs.reached
                and self.ours.reached.startswith("GET ") and not self.ours.forwards_body)

    def fault(self) -> str:
        theirs, ours = self.theirs, self.ours
        if self.withholds_body():
            return ""
        if not theirs.passes() and (ours.passes() or ours.reached and not theirs.reached):
            return "passes what nginx " + ("limits" if theirs.status == LIMITED else "refuses")
        if ours.passes() and self.at_tomcat and self.at_tomcat.is_guarded():
            return "passes a path whose other reading nginx refuses"
        if theirs.status >= 400:
            return "" if ours.status >= 400 else "redirects what nginx refuses"
        if ours.status >= 400:
            return "" if self.reason_to_refuse() else "refuses what nginx passes"
        if ours != theirs:
            return "answers otherwise"
        return "passes fields that nginx drops" if ours.passed_fields - theirs.passed_fields else ""

    def kind(self) -> str:
        probe = self.probe
        marks = [name for name, x in PATH_CLASSES.items() if re.search(x, probe.path)]
        marks += sorted({name_and_value(x)[0] for x in probe.fields})
        marks += [x for x in probe.unusual_parts() if x not in ("path", "fields", "client")]
        return f"troupe {self.fault()} ({', '.join(marks) or 'a plain request'})"

    def __str__(self) -> str:
        return (f"{self.probe.text()!a} from {self.probe.client}\n"
                f"nginx: {self.theirs}; troupe: {self.ours}"
                + "".join(f"; nginx with another reading: {x}" for x in self.readings
                          if x is not self.theirs))


class Guards(BesideNginxTest):
    def setUp(self) -> None:
        super().setUp()
        self.serve(Recorder)
        self.theirs, self.ours = Client(THEIRS, self.port[80]), Client(OURS, self.port[80])
        self.addCleanup(self.disconnect)
        self.visitors = itertools.cycle(range(2, 65_000, READINGS_MAX + 1))
        self.counts: Counter[str] = Counter()
        self.findings: dict[str, list[str]] = {}

    def disconnect(self) -> None:
        self.theirs.close()
        self.ours.close()

    def other_reading(self, probe: Probe, visitor: int) -> Outcome:
        """A folder without an index gives 403, and so may the error page for a missing file. Only
        the log of nginx tells them from a guard."""
        with open(self.srv / "error.log", "rb") as log:
            log.seek(0, os.SEEK_END)
            result = self.theirs.ask(probe, visitor)
            return replace(
                result, lacks_file=bool(re.search(b"directory index of|No such file", log.read())))

    def trial(self, probe: Probe, visitor: int, has_limits: bool) -> Trial:
        theirs = self.theirs.ask(probe, visitor)
        # The other readings must not use up the tokens of the visitor.
        others = [theirs if path == probe.path
                  else self.other_reading(replace(probe, path=path), visitor + i * has_limits)
                  for i, path in enumerate(readings(probe.path), 1)]
        ours = self.ours.ask(probe, visitor)
        at_tomcat = None
        if ";" in ours.reached:
            at_tomcat = self.other_reading(
                replace(probe, path=reading_of_tomcat(probe.path, ours.raw_path)),
                visitor + READINGS_MAX * has_limits)
        return Trial(probe, theirs, ours, others, at_tomcat)

    def beyond_the_burst(self, probe: Probe, pause: float) -> list[Trial]:
        """Repeats the request as a visitor whom no limit knows. Returns nothing if the machine
        was so slow that a new token may have come."""
        self.disconnect()
        visitor = next(self.visitors)
        begin = time.monotonic()
        result = [self.trial(probe, visitor, has_limits=True) for _ in range(BURST_MAX + 2)]
        if pause:
            time.sleep(pause)
            result.append(self.trial(probe, visitor, has_limits=True))
        return result if time.monotonic() - begin < TOKEN_SECONDS - 1 else []

    def judged(self, probe: Probe, has_limits: bool, pause: float = 0) -> Trial:
        """Returns the first trial with a fault, or else the last one."""
        if not has_limits:
            return self.trial(probe, 1, has_limits=False)
        trials = wait_until(lambda: self.beyond_the_burst(probe, pause), "a trial within one token")
        return next(filter(Trial.fault, trials), trials[-1])

    def smallest(self, trial: Trial, has_limits: bool) -> Trial:
        for probe in trial.probe.simpler():
            if (other := self.judged(probe, has_limits)).fault() == trial.fault():
                return self.smallest(other, has_limits)
        return trial

    def compare(self, configuration: Configuration, routes: str,
                requests: list[Probe]) -> list[Trial]:
        self.disconnect()
        self.set_routes(routes)
        self.start_nginx(configuration.text(tells_guards=True))
        has_limits = "limit_req" in configuration.text()
        trials = [self.judged(x, has_limits) for x in requests]
        # A rate that was rounded up to one a second has a new token after this pause.
        limited = [x.probe for x in trials if x.theirs.status == LIMITED and not x.guards_differ()]
        for trial in trials + [self.judged(x, True, pause=1.1) for x in limited[:1]]:
            if trial.fault():
                small = self.smallest(trial, has_limits)
                self.findings.setdefault(small.kind(), []).append(
                    f"{small}\n{configuration.text()}")
        return trials

    def assert_no_findings(self) -> None:
        for kind, examples in sorted(self.findings.items()):
            print(f"\n== {len(examples)} times: {kind}\n{min(examples, key=len)}", flush=True)
        self.assertFalse(len(self.findings), "kinds of findings, which are printed above")

    def importable(self, number: int) -> tuple[Configuration, str]:
        """An import may refuse a line, but only in a few configurations."""
        rng = random.Random(f"{SEED} configuration {number}")
        # Each change of real_ip restarts the node.
        real_ip = REAL_IP[number * len(REAL_IP) // CONFIGURATIONS]
        for _ in range(100):
            configuration = Generator(rng, has_limits=number % 5 == 2).configuration(real_ip)
            run = self.imported(configuration.text())
            if run.returncode == 0:
                return configuration, run.stdout
            reasons = re.findall(r"\w+: refused.*|invalid_config.*", run.stderr)
            self.assertTrue(reasons, f"{run}\n{configuration.text()}")
            self.assertNotRegex(run.stderr, "routes file cannot have|invalid_config")
            print("not imported:", reasons[0])
            self.counts["not imported"] += 1
        self.fail("no configuration can be imported")

    def count(self, trial: Trial) -> None:
        theirs, ours = trial.theirs, trial.ours
        self.counts.update(name for name, holds in {
            "requests": True,
            "both pass": theirs.passes() and ours.passes(),
            "both pass with parameters": theirs.passes() and ours.passes() and ";" in ours.reached,
            "both refuse": theirs.status > 400 and ours.status > 400,
            "an error page without the body, instead of 413": trial.withholds_body(),
            "both limit": theirs.status == LIMITED == ours.status}.items() if holds)
        if theirs.status < 400 <= ours.status:
            self.counts[f"only troupe refuses {trial.reason_to_refuse() or 'others'}"] += 1

    def test_generated_guards(self) -> None:
        for number in range(CONFIGURATIONS):
            configuration, routes = self.importable(number)
            source = probes(random.Random(f"{SEED} requests {number}"), configuration.text(),
                            configuration.paths)
            requests = list(itertools.islice(source, REQUESTS_EACH))
            for trial in self.compare(configuration, routes, requests):
                self.count(trial)
        print(f"{CONFIGURATIONS} configurations:",
              *(f"{count:7} {name}" for name, count in self.counts.most_common()), sep="\n")
        self.assert_no_findings()
        self.assertLess(self.counts["not imported"], 10 + CONFIGURATIONS // 4)
        for name, share in (("both pass", 0.08), ("both refuse", 0.08),
                            ("both pass with parameters", 0.003)):
            self.assertGreater(self.counts[name], share * self.counts["requests"], name)

    def test_guards_that_release_0_3_lost(self) -> None:
        for configuration, statuses in LOST_GUARDS:
            routes = self.succeeds(self.imported(configuration.text())).stdout
            trials = self.compare(configuration, routes, list(statuses))
            self.assertEqual({x.probe: x.theirs.status for x in trials}, statuses)
            self.assertFalse([x for x in trials if x.theirs.passes() and not x.ours.passes()])
        self.assert_no_findings()

    def test_chunks_meet_the_limit_of_the_route_that_forwards_them(self) -> None:
        small = "client_max_body_size 10;"
        self.start_both(Configuration(
            [Location("/"), Location("/small/", small),
             Location("/large/", small, answer="try_files $uri /x;"),
             Location("/on/", answer="try_files $uri /small/x;"),
             Location("/login/", small + PASSWORD, answer="try_files $uri /x;")]).text())
        statuses = {("/large/x", True): 200, ("/large/x", False): 413, ("/on/x", True): 413,
                    ("/small/x", True): 413, ("/login/x", True): 200}
        for client in (self.theirs, self.ours):
            self.assertEqual(
                {(path, is_chunked): client.ask(
                    Probe(path, (LOGIN,), "POST", body="b" * 11, is_chunked=is_chunked)).status
                 for path, is_chunked in statuses}, statuses)

    def test_chunks_that_arrive_during_the_check_of_a_password_wait_for_its_result(self) -> None:
        guards = "client_max_body_size 10;" + PASSWORD
        self.start_both(Configuration(
            [Location("/", guards), Location("/guest/", guards + "error_page 401 = @rest;"),
             Location("@rest")]).text())
        wrong_login = f"Authorization: Basic {basic('ann:wrong')}"
        statuses = {("/x", LOGIN): 413, ("/x", wrong_login): 401, ("/guest/x", wrong_login): 200}
        for client in (self.theirs, self.ours):
            self.assertEqual(
                {(path, login): client.ask(
                    Probe(path, (login,), "POST", body="b" * 11, is_chunked=True)).status
                 for path, login in statuses}, statuses)

    def test_chunks_meet_the_limit_of_each_reading(self) -> None:
        small = "client_max_body_size 10;"
        for first in (Location("/"), Location("/", small, answer="try_files $uri @rest;"),
                      Location("/", small + PASSWORD + "error_page 401 = @rest;")):
            self.start_both(Configuration(
                [first, Location("/small/", small), Location("@rest")]).text())
            statuses = {("/small;x/f", 10): 200, ("/small;x/f", 11): 413, ("/other;x/f", 11): 200}
            self.assertEqual(
                {(path, size): self.ours.ask(
                    Probe(path, (), "POST", body="b" * size, is_chunked=True)).status
                 for path, size in statuses}, statuses, first)

    def test_only_the_location_that_applies_looks_up_a_map(self) -> None:
        self.start_both(Configuration(
            [Location("/", "if ($hidden) { return 403; } rewrite ^/old /a.php last;"),
             Location("~ ^/app", answer="try_files $uri /a.php;")],
            in_http=r"map $uri $hidden { ~\.php$ 1; }").text())
        statuses = {"/x": 200, "/a.php": 403, "/app": 403, "/old": 200}
        for client in (self.theirs, self.ours):
            self.assertEqual({x: client.ask(Probe(x)).status for x in statuses}, statuses)

    def test_error_pages_have_the_status_that_nginx_gives(self) -> None:
        self.start_both(Configuration(
            [Location("/", "error_page 403 =200 /text; deny all;"),
             Location("/kept/", "error_page 403 /text; deny all;"),
             Location("/failed/", "error_page 403 =200 /gone; deny all;"),
             Location("= /text", "return 401 no;"), Location("= /gone", "return 404;"),
             Location("/large/", "error_page 413 =200 /page; client_max_body_size 10; "
                                 "limit_req zone=few;"),
             Location("= /page")],
            in_http="limit_req_zone $binary_remote_addr zone=few:1m rate=1r/m;").text())
        statuses = {"/x": 200, "/kept/x": 403, "/failed/x": 404, "/large/a": 200, "/large/b": 200}
        for client in (self.theirs, self.ours):
            self.assertEqual({x: client.ask(Probe(x, body="b" * 11)).status for x in statuses},
                             statuses)

    def test_a_session_meets_the_limits_of_both_readings(self) -> None:
        self.start_both(Configuration(
            [Location("/", "limit_req zone=all burst=9 nodelay;"),
             Location("= /login", "limit_req zone=login;")],
            in_http="".join(f"limit_req_zone $binary_remote_addr zone={x}:1m rate=1r/m;"
                            for x in ("all", "login"))).text())
        statuses = {"/login;jsessionid=1": 200, "/login;x": LIMITED, "/login": LIMITED, "/": 200}
        self.assertEqual({x: self.ours.ask(Probe(x)).status for x in statuses}, statuses)

    def test_routes_find_the_client_without_settings_of_the_node(self) -> None:
        configuration, statuses = LOST_GUARDS[-1]
        routes = self.succeeds(self.imported(configuration.text())).stdout
        self.set_routes(re.sub(r"#   (trust|real_ip).*\n", "", routes))
        self.assertEqual({x: self.ours.ask(x).status for x in statuses}, statuses)

    def test_requests_at_a_time(self) -> None:
        self.start_both(Configuration(
            [Location("/"), Location("/slow/", "limit_conn few 2;"),
             Location("/also/", "limit_conn few 2;")],
            in_http="limit_conn_zone $binary_remote_addr zone=few:1m;").text())
        self.addCleanup(Recorder.may_answer.set)
        for client in (self.theirs, self.ours):
            Recorder.may_answer.clear()
            Recorder.heads.clear()
            for _ in range(2):
                held = socket.create_connection(client.proxy, TIMEOUT, ("127.1.0.1", 0))
                self.enterContext(held).sendall(Probe("/slow/", ("X-Hold: 1",)).text().encode())
            wait_until(lambda: len(Recorder.heads) == 2, "two requests at the server")
            statuses = {"/slow/x": LIMITED, "//%73low/x;y": LIMITED, "/also/": LIMITED, "/x": 200}
            self.assertEqual({x: client.ask(Probe(x)).status for x in statuses}, statuses)
            self.assertEqual(client.ask(Probe("/slow/x"), visitor=2).status, 200)
            Recorder.may_answer.set()
            wait_until(lambda: client.ask(Probe("/slow/x")).passes(), "a free place")


# With the status of nginx for each request.
LOST_GUARDS = (
    (Configuration([Location("/"), Location("= /cart"),
                    Location(r"~* /uploads/.*\.php$", "deny all;"),
                    Location(r"~* \.(sql|bak)$", "return 404;"),
                    Location('~ "^/u/[^/]{3}/x$"', "deny all;")],
                   "if ($cookie_role = banned) { return 403; }"),
     {Probe("/uploads/a;b.php"): 403, Probe("/uploads/a%3Bb.php"): 403, Probe("/db;1.sql"): 404,
      Probe("/u/%E4%B8%AD/x"): 403, Probe("/", ("Cookie: role = banned",)): 403,
      Probe("/", method="TRACE"): 405, Probe("/", ("Remote_User: admin",)): 200,
      Probe("/cart;jsessionid=1"): 200}),
    (Configuration([Location("/"), Location("/public/", "auth_basic off;")], PASSWORD),
     {Probe("/public;admin/x"): 401, Probe("/;admin/public/x"): 401, Probe("/public/x;y"): 200}),
    (Configuration([Location("/"), Location('~ ";"', "return 403;")]), {Probe("/x;y"): 403}),
    (Configuration([Location("/", "if ($remote_user = ann) { return 403; }"),
                    Location("/api", answer="alias /srv/www/docs/;")],
                   "valid_referers none server_names; if ($invalid_referer) { return 403; }"),
     {Probe("/", (f"{LOGIN}x",)): 403, Probe("/", ("Referer:",)): 403, Probe("/api"): 301,
      Probe("/", host="shop..test"): 400, Probe("/", method="get"): 400}),
    (Configuration([Location("/"), Location("/login", "limit_req zone=login;")],
                   in_http="limit_req_zone $binary_remote_addr zone=login:1m rate=5r/m;"),
     {Probe("/login"): LIMITED, Probe("/"): 200}),
    (Configuration([Location("/", "allow 10.0.0.0/8; deny all;")],
                   in_http=f"{TRUSTED} real_ip_header X-Real-IP;"),
     {Probe("/", ("X-Real-IP: 192.0.2.1", "X-Forwarded-For: 10.1.1.1"), client="127.3.<n>"): 403,
      Probe("/", ("X-Real-IP: 10.1.1.1",), client="127.3.<n>"): 200}))


if __name__ == "__main__":
    main_with_nginx()
