"""Debian's nginx with twelve files, and the load balancer with their imports, before the same
servers. Clients and servers must see the same, except where the import has said "differs".

SEED chooses other requests, and LONG=1 sends more."""

import os
import posixpath
import random
import re
import shutil
import signal
import subprocess
import tempfile
from collections import Counter
from dataclasses import dataclass, replace
from pathlib import Path
from urllib.parse import unquote

from integration.front.nginx_world import (Message, Request, any_request, application, send,
                                           shakes_hands, write_files)
from integration.lib import (LONG, ROOT, LocalClusterTest, environment, free_base_port,
                             is_listening, main, run_program, skip_script, troupe, wait_until)

NGINX = "/usr/sbin/nginx"
SAMPLES = sorted((ROOT / "tests/data/nginx").glob("*.conf"))
SEED = int(os.environ.get("SEED", 1))
REQUESTS = 20_000 if LONG else 2_000
# Both have the same ports.
THEIRS, OURS = "127.0.0.1", "127.0.0.2"

AROUND_A_PART = """events {}
http {
  include /etc/nginx/mime.types;
  default_type application/octet-stream;
  include conf.d/*.conf;
}
"""
OWN_FOLDERS = "http { access_log /srv/access.log; " + " ".join(
    f"{kind}_temp_path /srv/{kind};"
    for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))


@dataclass
class View:
    """What happened at one proxy."""
    response: Message
    requests: list[Message]

    def facts(self):
        result = {}
        for kind, message in [("response", self.response),
                              *((f"request {i}", x) for i, x in enumerate(self.requests))]:
            parts = {**message.start, **message.fields, "body": message.body}
            result |= {f"{kind} {name}": value for name, value in parts.items()}
        return result


def drop(names, *messages):
    for message in messages:
        for name in names.split():
            message.fields.pop(name, None)


def drop_framing(request, view):
    """HTTP lets each hop choose these, and Expires follows the clock."""
    for message in (view.response, *view.requests):
        drop("connection keep-alive transfer-encoding", message)
        if request.method != "HEAD" or "content-encoding" in message.fields:
            drop("content-length", message)
    view.response.fields.get("vary", []).sort()
    if re.search(r"max-age=(?!315360000)", str(view.response.fields.get("cache-control"))) \
            and "expires" in view.response.fields:
        view.response.fields["expires"] = ["later"]


TOLERATED = []


def tolerated(verdict):
    """The function hides a difference. It runs only if the import has printed this verdict."""
    return lambda function: TOLERATED.append((verdict, function))


@tolerated("always: differs: servers always get X-Forwarded-For")
def _(request, theirs, ours):
    for a, b in zip(theirs.requests, ours.requests):
        for name in ("x-forwarded-for", "x-forwarded-proto", "x-forwarded-host", "x-real-ip",
                     "traceparent"):
            if name not in a.fields or name in map(str.lower, request.fields):
                drop(name, a, b)


@tolerated("the new URL may be percent-encoded in another way")
def _(request, theirs, ours):
    for a, b in zip(theirs.requests, ours.requests):
        if request.target != a.start["target"] or request.target != b.start["target"]:
            for x in (a, b):
                x.start["target"] = unquote(x.start["target"], "latin-1")
    for x in (theirs.response, ours.response):
        for name in {"location", "refresh"} & x.fields.keys():
            x.fields[name] = [unquote(y, "latin-1") for y in x.fields[name]]


@tolerated("servers get a path with .. in its normal form")
def _(request, theirs, ours):
    for a, b in zip(theirs.requests, ours.requests):
        path, mark, query = a.start["target"].partition("?")
        path = re.sub("(?i)%2e", ".", path)
        if ".." in path.split("/") and a.start != b.start:
            normal = posixpath.normpath(path) + ("/" if path.endswith(("/", "/..")) else "")
            a.start["target"] = normal.replace("//", "/") + mark + query
            drop("location refresh", theirs.response, ours.response)  # They repeat the path.


@tolerated("a ? without a query")
def _(request, theirs, ours):
    if request.target.endswith("?"):
        for x in theirs.requests + ours.requests:
            x.start["target"] = x.start["target"].removesuffix("?")
        for x in (theirs.response, ours.response):
            x.fields["location"] = [y.removesuffix("?") for y in x.fields.get("location", [])]


@tolerated("a 405 has Allow")
def _(request, theirs, ours):
    if ours.response.start["status"] == "405":
        drop("allow", ours.response)


@tolerated("requests above 64 KiB are not repeated")
def _(request, theirs, ours):
    if (request.body_size or 0) > 65536 and ours.response.body.startswith(b"503 from failing"):
        ours.response, ours.requests = theirs.response, theirs.requests


@tolerated("a file supports ranges also if the client accepts gzip")
def _(request, theirs, ours):
    if "content-encoding" in theirs.response.fields:
        drop("accept-ranges", ours.response)
        if ours.response.start["status"] in ("206", "416"):
            ours.response = theirs.response


@tolerated("the 400 for an invalid path may lack it")
def _(request, theirs, ours):
    if theirs.response.start["status"] == ours.response.start["status"] == "400":
        ours.response = theirs.response


@tolerated("internal: differs: a client gets 404 even if its body is too large")
def _(request, theirs, ours):
    statuses = (theirs.response.start["status"], ours.response.start["status"])
    if statuses == ("413", "404") and "/404.html" in unquote(request.target):
        ours.response = theirs.response


@tolerated("a folder without the last slash gets its index")
def _(request, theirs, ours):
    location = "".join(theirs.response.fields.get("location", []))
    if "files" in unquote(request.target) and re.search(r":\d+/docs/(\?|$)", location):
        ours.response = theirs.response


@tolerated("a response to HEAD has the fields of the body without gzip")
def _(request, theirs, ours):
    if request.method == "HEAD" and "content-encoding" in theirs.response.fields:
        drop("content-encoding content-length accept-ranges", theirs.response, ours.response)


@tolerated("Accept-Ranges, Last-Modified and Vary")
def _(request, theirs, ours):
    status = theirs.response.start["status"]
    if status == "416" == ours.response.start["status"]:
        ours.response.fields = theirs.response.fields | {
            "content-range": ours.response.fields.get("content-range")}
    elif status != "200" and "etag" in ours.response.fields:
        drop("accept-ranges last-modified vary", theirs.response, ours.response)


@tolerated("always: differs: a redirect to a path stays relative")
def _(request, theirs, ours):
    if "".join(ours.response.fields.get("location", [])).startswith("/"):
        host = request.fields["Host"].split(":")[0].lower().rstrip(".")
        scheme = "https" if request.is_encrypted else "http"
        theirs.response.fields["location"] = [
            x.removeprefix(f"{scheme}://{host}:{request.port}")
            for x in theirs.response.fields.get("location", [])]


@tolerated("always: differs: the bodies of errors and redirects")
def _(request, theirs, ours):
    page = theirs.response
    is_bare = request.method == "HEAD" and not {"etag", "x-powered-by"} & page.fields.keys()
    if b"<center>nginx" in page.body or is_bare and page.start["status"] >= "300":
        for x in (page, ours.response):
            drop("content-type content-length content-encoding content-disposition", x)
            x.fields["vary"] = [y for y in x.fields.get("vary", []) if y != "Accept-Encoding"]
            x.body = b""


@tolerated("always: differs: Server and Date")
def _(request, theirs, ours):
    drop("server date", theirs.response, ours.response)


@tolerated("files have another ETag")
def _(request, theirs, ours):
    drop("etag", theirs.response, ours.response)


@tolerated("the text has one type, whatever the ending of the path")
def _(request, theirs, ours):
    page = theirs.response
    replaces_error = page.start["status"] >= "400" and "x-powered-by" not in page.fields
    is_fixed = (replaces_error or not theirs.requests) and "last-modified" not in page.fields
    if is_fixed and re.search(r"\.\w+$", unquote(request.target.split("?")[0])):
        drop("content-type", theirs.response, ours.response)


@tolerated("Vary: Accept-Encoding is sent")
def _(request, theirs, ours):
    for x in (theirs.response, ours.response):
        x.fields["vary"] = [y for y in x.fields.get("vary", []) if y != "Accept-Encoding"]


@tolerated("charset: differs: all texts get it")
def _(request, theirs, ours):
    kind = theirs.response.fields.get("content-type", [""])[0]
    if kind == "text/css" or theirs.response.start["status"] in ("301", "302"):
        if ours.response.fields.get("content-type") == [kind + "; charset=utf-8"]:
            ours.response.fields["content-type"] = [kind]


@tolerated("proxy_set_header: kept")
def _(request, theirs, ours):
    """Each proxy draws its own $request_id."""
    for x in theirs.requests + ours.requests:
        x.fields["x-request-id"] = [re.sub("[0-9a-f]{32}", "id", y)
                                    for y in x.fields.get("x-request-id", [])]


@tolerated("proxy_cache: differs: the cache is in memory")
def _(request, theirs, ours):
    drop("cache-status", ours.response)
    drop("age", ours.response)
    if "x-cached" in theirs.response.fields:
        ours.response, ours.requests = theirs.response, theirs.requests


@tolerated("autoindex: differs: folders are not listed")
def _(request, theirs, ours):
    is_folder = theirs.response.start["status"] == "200" and "list" in unquote(request.target)
    if b"<title>Index of" in theirs.response.body or is_folder and request.method == "HEAD":
        ours.response = theirs.response


def differences(request, theirs, ours, verdicts):
    for view in (theirs, ours):
        drop_framing(request, view)
    for verdict, hide in TOLERATED:
        if verdict in verdicts:
            hide(request, theirs, ours)
    a, b = theirs.facts(), ours.facts()
    return [f"{name}: nginx {a.get(name)!r:.120}, troupe {b.get(name)!r:.120}"
            for name in sorted(a.keys() | b.keys())
            if (a.get(name) or None) != (b.get(name) or None)]


class Import(LocalClusterTest):
    def start_world(self):
        self.srv = Path(tempfile.mkdtemp(prefix="troupe-nginx-"))  # nginx would need quotes.
        self.addCleanup(shutil.rmtree, self.srv)
        write_files(self.srv)
        base = free_base_port()
        self.port = {80: base, 443: base + 10, 8080: base + 11,
                     **{8000 + n: base + n for n in range(1, 10)}}
        self.seen = []
        for role, address, tls in (
                ("app", (THEIRS, base + 1), None), ("app", (THEIRS, base + 2), None),
                ("other", (THEIRS, base + 3), None), ("failing", (THEIRS, base + 4), None),
                ("secure", (THEIRS, base + 5), self.srv), ("socket", f"{self.srv}/app.sock", None)):
            self.enterContext(application(role, address, self.seen, tls))
        (self.srv / "app.sock").chmod(0o777)
        self.first_up(1, env=environment(
            TROUPE_FRONT_LISTEN=f"{OURS}:{base}", TROUPE_FRONT_TLS_LISTEN=f"{OURS}:{base + 10}",
            TROUPE_FRONT_MORE_LISTEN=f"{OURS}:{base + 11}",
            TROUPE_FRONT_TRUSTED_PROXIES="127.0.0.7", TROUPE_FRONT_REAL_IP_FIELD="X-Forwarded-For",
            TROUPE_FRONT_REAL_IP_RECURSIVE="true"))

    def moved(self, text):
        text = re.sub(r"listen (\d+)", lambda x: f"listen {THEIRS}:{self.port[int(x[1])]}", text)
        text = re.sub(r":(800\d)\b", lambda x: f":{self.port[int(x[1])]}", text)
        return text.replace("/srv/", f"{self.srv}/")

    def write_configuration(self, sample):
        """Returns the file that has the servers."""
        text = sample.read_text("utf-8")
        part = self.srv / "conf.d" / "site.conf"
        part.parent.mkdir(exist_ok=True)
        is_whole = "\nhttp {" in text
        part.write_text(self.moved(text), "utf-8")
        whole = (text if is_whole else AROUND_A_PART).replace("\nhttp {", "\n" + OWN_FOLDERS)
        (self.srv / "nginx.conf").write_text(self.moved(whole), "utf-8")
        return self.srv / "nginx.conf" if is_whole else part

    def nginx_command(self, *more):
        return [NGINX, "-p", self.srv, "-e", f"{self.srv}/error.log", "-c",
                f"{self.srv}/nginx.conf", "-g", f"daemon off; pid {self.srv}/pid;", *more]

    def start_nginx(self):
        """Returns a function that ends it."""
        process = self.spawn(*self.nginx_command(), stop=signal.SIGTERM, with_children=True)

        def listens():
            self.assertIsNone(process.poll(), "nginx has ended")
            return is_listening(self.port[80], THEIRS)
        wait_until(listens, "nginx")
        return process.end

    def set_routes(self, routes):
        (self.srv / "routes.toml").write_text(routes, "utf-8")
        shell = ("shell", "--connect", self.nodes()[0]["link"], "-c")
        wrote = self.succeeds(troupe(*shell, f"front set {self.srv}/routes.toml")).stdout
        version = re.search(r"version (\d+)", wrote)[1]
        wait_until(lambda: re.search(rf"\b{version}\b.*used by this node",
                                     troupe(*shell, "front history").stdout), "the new routes")

    def imported(self, file, from_dump):
        if not from_dump:
            return self.succeeds(troupe("front", "import", "--prefix", self.srv, file))
        dump = run_program(*self.nginx_command("-T"), stderr=subprocess.STDOUT, check=True).stdout
        return self.succeeds(troupe("front", "import", "--prefix", self.srv, "-", input=dump))

    def view(self, request, address):
        self.seen.clear()
        return View(send(request, address), list(self.seen))

    def has_two_answers(self, request, theirs):
        """Whether nginx itself answers the path without its parameters, and in another way."""
        bare = self.view(replace(request, target=re.sub(";[^/?]*", "", request.target)), THEIRS)
        a, b = ((x.response.start, x.response.fields.get("content-length")) for x in (theirs, bare))
        return not bare.requests and a != b

    def compare_sample(self, sample, verdicts, statuses):
        text = sample.read_text("utf-8")
        hosts, paths = (" ".join(re.findall(rf"^# {x}: (.*)", text, re.MULTILINE)).split()
                        for x in ("Hosts", "Paths"))
        ports = {self.port[int(x)]: x == "443" for x in re.findall(r"listen (\d+)", text)}
        if self.port[443] in ports:
            wait_until(lambda: shakes_hands(OURS, self.port[443]), "the certificate of the site")
        rng = random.Random(f"{SEED} {sample.name}")
        failures = []
        for _ in range(-(-REQUESTS // len(SAMPLES))):
            request = any_request(rng, hosts, paths, ports)
            if "set_real_ip_from" in text and request.client == "127.0.0.3":
                request.client = "127.0.0.7"
            if "/protected/" not in text and request.fields.get("X-Want") == "download":
                del request.fields["X-Want"]  # The server would get its own path without end.
            theirs, ours = self.view(request, THEIRS), self.view(request, OURS)
            statuses[theirs.response.start["status"]] += 1
            if ours.response.start["status"] == "400" and self.has_two_answers(request, theirs):
                self.assertIn("meets other guards without its ;parameters", verdicts)
            elif found := differences(request, theirs, ours, verdicts):
                failures.append("\n    ".join([f"{sample.name}: {request}", *found]))
        return failures

    def check_http2(self):
        for address in (THEIRS, OURS):
            run = run_program("curl", "-s", "--noproxy", "*", "--cacert", self.srv / "site.crt",
                              "--resolve", f"social.test:{self.port[443]}:{address}",
                              "-w", "HTTP/%{http_version}",
                              f"https://social.test:{self.port[443]}/app.css", check=True)
            self.assertEqual(run.stdout, "This is app.css.\n" * 3 + "HTTP/2")

    def check_compare(self, routes):
        """`front compare` finds no difference in what nginx has logged, and then a wrong route."""
        # nginx logs a request after its response, so the last one may still be missing.
        send(Request(THEIRS, self.port[80], False, "GET", "/marker", {"Host": "a"}, None, False),
             THEIRS)
        wait_until(lambda: b"/marker" in (self.srv / "access.log").read_bytes(), "the marker")
        (self.srv / "access.log").write_bytes(b"")
        for target in ("/store/cart", "/store", "/static/\xe5\x95\x86\xe5\x93\x81.txt", "/manager"):
            send(Request(THEIRS, self.port[80], False, "GET", target, {"Host": "a"}, None, False),
                 THEIRS)
        wait_until(lambda: b"/manager" in (self.srv / "access.log").read_bytes(), "the log")
        log = shutil.copy(self.srv / "access.log", self.srv / "copy.log")
        command = ("front", "compare", "--nginx", f"{THEIRS}:{self.port[80]}", "--troupe",
                   f"{OURS}:{self.port[80]}", "--log", log, "--host", "shop.test", "--bodies")
        self.assertIn("0 of 4 requests differ", self.succeeds(troupe(*command)).stdout)
        (self.srv / "libcurl.so.4").write_bytes(b"")  # Only what sends requests needs it.
        broken = environment(LD_LIBRARY_PATH=str(self.srv))
        self.succeeds(troupe("version", env=broken))
        self.fails(troupe(*command, env=broken), 1, "cannot load libcurl")
        self.set_routes(routes.replace("status = 403", "status = 404"))
        self.assertRegex(self.fails(troupe(*command), 1).stdout,
                         r"log:\d: GET /manager\n  status: nginx 403, troupe 404\n1 of 4 requests")
        self.fails(troupe(*command[:3], f"{THEIRS}:{self.port[8009]}", *command[4:]), 1,
                   "cannot send to")

    def test_clients_and_servers_see_the_same(self):
        print(f"SEED={SEED}", flush=True)
        self.assertEqual(len(SAMPLES), 12)
        self.start_world()
        failures, statuses = [], Counter()
        for number, sample in enumerate(SAMPLES):
            run = self.imported(self.write_configuration(sample), from_dump=number % 2 == 1)
            self.set_routes(run.stdout)
            end_nginx = self.start_nginx()
            failures += self.compare_sample(sample, run.stderr, statuses)
            if sample.stem == "social_rails":
                self.check_http2()
            if sample.stem == "shop_tomcat":
                self.check_compare(run.stdout)
            end_nginx()
        print(dict(statuses))
        self.assertFalse(len(failures), "\n".join(["", *failures[:200]]))
        self.assertGreater(statuses["200"], REQUESTS // 4)

    def test_a_refusal_prints_no_routes_unless_they_may_be_partial(self):
        file = self.folder / "site.conf"
        file.write_bytes(b"\xef\xbb\xbf# \xd6\xd0\r\nserver {\r\n"
                         b"  location /a/ { auth_request /b; }\r\n}")
        run = self.fails(troupe("front", "import", file), 1, "site.conf:3: auth_request: refused")
        self.assertEqual(run.stdout, "")
        run = self.fails(troupe("front", "import", "--partial", file), 1)
        self.assertIn('prefix = "/a/"\nstatus = 503', run.stdout)
        self.fails(troupe("front", "set", "routes.toml"), 2, "shell -c 'front set routes.toml'")
        self.fails(troupe("front", "check", "a.toml", "--connect", "n1:7400"), 2,
                   "troupe shell --connect n1:7400 -c 'front check a.toml'")

    def test_a_folder_that_cannot_be_listed_is_refused(self):
        (self.folder / "acl").mkdir()
        (self.folder / "acl" / "loop").symlink_to("loop")  # Not even root can list it.
        file = self.folder / "site.conf"
        for pattern in ("acl/loop/*.conf", "ac*/loop/a.conf"):
            file.write_text(f"server {{ include {pattern}; return 204; }}", "utf-8")
            self.fails(troupe("front", "import", file), 1, "include: refused")
        file.write_text("server { include none/*; include ac*/a.conf; return 204; }", "utf-8")
        run = self.succeeds(troupe("front", "import", file))
        self.assertEqual(run.stderr.count("include: not needed"), 2)

    def test_the_configuration_of_debian_has_no_refusal(self):
        run = self.succeeds(troupe("front", "import", "/etc/nginx/nginx.conf"))
        self.assertIn('try = ["{path}", "{path}/"]', run.stdout)


if __name__ == "__main__":
    if not (Path(NGINX).exists() and shutil.which("curl")):
        skip_script("it needs the packages nginx and curl")
    main()
