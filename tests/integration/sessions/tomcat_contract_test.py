"""One application runs on one Tomcat with Tomcat's own session manager, and on two with troupe's.
What it observes is equal, with Tomcat 10 and with Tomcat 9."""

import base64
import os
import re
import select
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from urllib.parse import quote

from integration.lib import (ROOT, TIMEOUT, Connection, Origin, environment, free_base_port,
                             leave_out, main, run_program, troupe, wait_until)
from integration.sessions.tomcat_server import (HERE, HOME, JAR, JAR9, LIBRARIES9, Browser,
                                                TomcatTest, manager)

RELEASED_JAR = ROOT / "tests/data/0c2b9207/troupe-sessions.jar"
WEB_XML = """<web-app xmlns="http://xmlns.jcp.org/xml/ns/javaee" version="4.0"
  metadata-complete="true">
  <listener><listener-class>ContractApp$Ends</listener-class></listener>
  <servlet><servlet-name>s</servlet-name><servlet-class>ContractApp</servlet-class>
    <load-on-startup>1</load-on-startup><async-supported>true</async-supported></servlet>
  <servlet-mapping><servlet-name>s</servlet-name><url-pattern>/*</url-pattern></servlet-mapping>
</web-app>
"""
CONTEXT = """<Context docBase="{app}" containerSciFilter="Jasper">
  <JarScanner scanClassPath="false"/>
  <Realm className="org.apache.catalina.realm.MemoryRealm" pathname="{users}"/>
  {manager}
</Context>"""
USERS = '<tomcat-users><user username="ann" password="secret" roles="x"/></tomcat-users>'
ENDED = "IllegalStateException"
LIMIT = 2


class WebSocket:
    def __init__(self, port, path, browser):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT)
        self.reader = self.socket.makefile("rb")
        key = base64.b64encode(os.urandom(16)).decode()
        self.socket.sendall(
            f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nConnection: Upgrade\r\n"
            f"Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {key}\r\n"
            f"Cookie: {browser.cookie_field()}\r\n\r\n".encode())
        status = self.reader.readline()
        assert status.startswith(b"HTTP/1.1 101 "), status
        while self.reader.readline().strip():
            pass
        self.ask("get:a")  # Tomcat has registered it when it answers.

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.reader.close()
        self.socket.close()

    def ask(self, steps):
        self.socket.sendall(bytes([0x81, 0x80 | len(steps), 0, 0, 0, 0]) + steps.encode())
        return self.receive()

    def receive(self):
        """A short text, or the code with which the server closes."""
        kind, size = self.reader.read(2)
        data = self.reader.read(size)
        return int.from_bytes(data[:2], "big") if kind == 0x88 else data.decode()


class LossyLink(Origin):
    """Passes commands to a node. It breaks before the reply to a command with the text LOST."""

    def __init__(self, node):
        super().__init__(None)
        host, port = node.rsplit(":", 1)
        self.node = (host, int(port))
        self.is_armed = self.is_broken = False

    def finish_request(self, request, client_address):
        with suppress(OSError), socket.create_connection(self.node, TIMEOUT) as node:
            sent = b""
            while not self.is_broken:
                source = select.select([request, node], [], [])[0][0]
                data = source.recv(1 << 16)
                if source is node and self.is_armed and b"LOST" in sent:
                    self.is_armed, self.is_broken = False, True
                if not data or self.is_broken:
                    return
                sent = sent + data if source is request else b""
                (node if source is request else request).sendall(data)


class User(Browser):
    """A client of the application at one path, on the Tomcats `a` and `b`."""

    def __init__(self, path, a, b, cookies=None):
        super().__init__(cookies)
        self.path, self.a, self.b = path, a, b

    def copy(self):
        return User(self.path, self.a, self.b, self.cookies)

    def stranger(self):
        return User(self.path, self.a, self.b)

    def call(self, port, where, meanwhile=None, **parameters):
        query = "&".join(f"{name}={quote(value)}" for name, value in parameters.items())
        status, text = self.get(port, f"/{self.path}/{where}?{query}", meanwhile)
        return text if status == 200 else status

    def do(self, port, steps, where="request"):
        return self.call(port, where, do=steps)

    def interrupted(self, port, first, meanwhile, rest):
        """Calls the function in the middle of a request, before its response has begun."""
        gate = os.urandom(8).hex()
        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(self.do, port, f"{first},open:in{gate},wait:{gate},{rest}")
            self.stranger().do(port, f"wait:in{gate}")
            meanwhile()
            self.stranger().do(port, f"open:{gate}")
            return answer.result()

    def twice(self, port, steps):
        """Sends a request, and another one without a session on the same connection."""
        with socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT) as client:
            client.sendall(
                f"GET /{self.path}/request?do={steps} HTTP/1.1\r\nHost: localhost\r\n"
                f"Cookie: {self.cookie_field()}\r\n\r\n"
                f"GET /{self.path}/user HTTP/1.0\r\n\r\n".encode())
            with client.makefile("r", encoding="ascii") as lines:
                self.cookies.update(re.findall(r"Set-Cookie: (\w+)=([^;]*)", lines.read()))

    def socket(self, port):
        return WebSocket(port, f"/{self.path}/socket", self)

    def events(self, tag):
        return sorted(line.split(" ", 1)[1] for port in {self.a, self.b}
                      for line in self.stranger().call(port, "events").splitlines()
                      if line.startswith(tag + " "))

    def await_events(self, tag):
        wait_until(lambda: len(self.events(tag)) >= 2, f"the end of {tag} at /{self.path}")
        return self.events(tag)

    def key(self):
        return f"session:{self.path}:{self.cookies['JSESSIONID']}"


# -- Each scenario yields pairs: what the application has observed, and what is right.

def seen_after_first_line(user, where, steps, name):
    """What B reads while the response of A has begun, but the request is still running."""
    seen = []
    gate = os.urandom(8).hex()
    steps = f"{steps},line,wait:{gate}"

    def meanwhile():
        seen.append(user.copy().do(user.b, f"get:{name}"))
        user.stranger().call(user.a, "open", name=gate)
    if where.startswith("/"):
        user.call(user.a, "dispatch", meanwhile, to=where, do=steps)
    else:
        user.call(user.a, where, meanwhile, do=steps)
    return seen[0]


def asynchronous_requests(user):
    # The session is created, and then found, on a thread of the application.
    yield user.do(user.a, "set:a:1,list:l,add:l:x", "async"), "ok"
    yield (user.do(user.b, "get:a", "async"), user.do(user.b, "get:l")), ("1", "[x]")
    items = ["x"]
    for number, where in enumerate(("async", "/request", "/async", "timeout")):
        if where != "timeout":  # Tomcat holds the connection's lock in that listener.
            yield seen_after_first_line(user, where, f"set:a:v{number}", "a"), f"v{number}"
            items.append(f"p{number}")
            yield (seen_after_first_line(user, where, f"add:l:p{number}", "l"),
                   f"[{', '.join(items)}]")
        items.append(f"q{number}")
        if where.startswith("/"):
            user.call(user.a, "dispatch", to=where, do=f"add:l:q{number}")
        else:
            user.do(user.a, f"add:l:q{number}", where)
        yield user.do(user.b, "get:l"), f"[{', '.join(items)}]"
    before = user.copy()
    user.do(user.a, "get:a,newid,set:a:new", "async")
    yield (user.do(user.b, "get:a"), user.key() == before.key()), ("new", False)
    user.do(user.a, "end", "async")
    yield user.do(user.b, "exists"), "false"


def changes_after_the_first_line(user):
    user.do(user.a, "list:l")
    for where in ("request", "async"):
        user.do(user.a, f"line,set:a:{where},add:l:{where}", where)
        yield user.do(user.b, "get:a"), where
    yield user.do(user.b, "get:l"), "[request, async]"


def a_long_request_sees_changes(user):
    user.do(user.a, "set:a:old")

    def meanwhile():
        user.copy().do(user.b, "set:a:new")
        time.sleep(1.1)  # For a second, a request uses what it has read.
        user.stranger().call(user.a, "open", name="long")
    yield user.call(user.a, "request", meanwhile, do="get:a,line,wait:long,get:a"), "line\nnew"


def threads(user):
    user.do(user.a, "list:l")
    user.call(user.a, "keep", name="t")
    for where in ("thread", "other"):  # The second is the request of another user.
        def kept(steps, where=where):
            return user.stranger().call(user.a, where, name="t", do=steps)
        kept(f"set:a:{where}")
        yield (user.do(user.a, "get:a"), user.do(user.b, "get:a")), (where, where)
        user.do(user.b, "set:a:request")
        yield kept("get:a"), "request"
        kept("remove:a")
        yield user.do(user.b, "get:a"), "null"
    kept("add:l:x", "thread")
    yield wait_until(lambda: user.do(user.b, "get:l").strip("[]"), "a change in place"), "x"
    before = user.copy()
    user.do(user.b, "set:a:1,newid,set:b:2")
    yield kept("set:c:3,get:b", "thread"), "2"
    yield (user.do(user.b, "get:c"), before.do(user.a, "exists")), ("3", "false")
    user.do(user.b, "hold:thread")
    yield kept("end", "thread"), "ok"
    yield user.events("thread"), ["destroyed with 1", "unbound"]
    yield (user.do(user.b, "exists"), kept("get:a", "thread")), ("false", ENDED)


def a_websocket_without_login(user):
    user.do(user.a, "set:a:1")
    with user.socket(user.a) as client:
        client.ask("set:b:2")
        yield user.do(user.b, "set:a:3,get:b"), "2"
        yield client.ask("get:a"), "3"
        user.do(user.b, "end")
        yield (client.ask("get:a"), client.ask("set:a:4")), (ENDED, ENDED)
    yield user.do(user.a, "exists"), "false"


def logins(user):
    user.do(user.a, "set:a:1")
    user.call(user.a, "login", name="ann")
    yield (user.call(user.b, "user"), user.do(user.b, "get:a")), ("ann", "1")
    user.call(user.b, "logout")
    yield (user.call(user.a, "user"), user.do(user.a, "get:a")), ("null", "1")


def a_double_click_on_the_login(user):
    user.do(user.a, "set:a:1")
    first = user.copy()
    user.interrupted(user.b, "get:a", lambda: first.do(user.a, "set:b:2,newid"), "newid")
    yield (user.do(user.a, "get:a"), user.do(user.b, "get:b")), ("1", "2")
    yield first.do(user.a, "exists"), "false"


def logged_in(user, tag):
    user.do(user.a, f"hold:{tag},set:a:1")
    user.call(user.a, "login", name="ann")
    return user


def a_logout_closes_websockets(user):
    logged_in(user, "logout")
    with user.socket(user.a) as far, user.socket(user.b) as near:
        user.do(user.b, "set:a:2,end")
        yield (far.receive(), near.receive()), (1008, 1008)
    yield user.events("logout"), ["destroyed with 2", "unbound"]


def two_logouts_at_once(user):
    with ThreadPoolExecutor(2) as pool:
        for number in range(5):
            user.do(user.a, f"hold:race{number},set:a:1")
            list(pool.map(lambda port: user.copy().do(port, "end"), (user.a, user.b)))
            yield user.events(f"race{number}"), ["destroyed with 1", "unbound"]


def expiry(user):
    logged_in(user, "expiry")
    with user.socket(user.a) as client:
        user.do(user.b, "set:a:2,idle:1")
        yield client.receive(), 1008
    yield user.await_events("expiry"), ["destroyed with 2", "unbound"]
    yield user.do(user.a, "exists"), "false"


def expiry_that_a_thread_sets(user):
    user.do(user.a, "hold:short,idle:0")
    user.call(user.a, "keep", name="short")
    user.stranger().call(user.a, "thread", name="short", do="set:a:1,idle:1")
    yield user.await_events("short"), ["destroyed with 1", "unbound"]


def the_last_access(user):
    for idle in (1800, 0):
        user.do(user.a, f"idle:{idle}")
        for first, second in ((user.a, user.b), (user.b, user.a)):
            time.sleep(0.5)
            begin = time.time() * 1000
            # Tomcat notes an access after the response, but before the connection's next request.
            user.twice(first, "get:a")
            accessed = int(user.do(second, "accessed"))
            yield begin - 150 <= accessed <= time.time() * 1000, True


def the_limit(user):
    users = [user.stranger() for _ in range(LIMIT + 2)]
    ports = (user.a, user.b)
    yield ([x.do(ports[n % 2], "set:a:1,newid") for n, x in enumerate(users)],
           ["ok"] * LIMIT + ["TooManyActiveSessionsException"] * 2)
    users[0].do(user.b, "end")
    yield users[-1].do(user.a, "hold:limit,idle:1"), "ok"
    user.await_events("limit")
    yield users[-2].do(user.b, "set:a:1"), "ok"
    yield users[0].do(user.a, "set:a:1"), "TooManyActiveSessionsException"


IN_COOKIES = (asynchronous_requests, logins, the_last_access)
SCENARIOS = (*IN_COOKIES, changes_after_the_first_line, a_long_request_sees_changes, threads,
             a_websocket_without_login, a_logout_closes_websockets, two_logouts_at_once, expiry,
             expiry_that_a_thread_sets, a_double_click_on_the_login)


class TomcatContract(TomcatTest):
    def test_tomcat_10(self):
        self.start(JAR, f"{HOME}/lib/*", "jakarta")
        released = self.a + 2
        self.start_contexts(released, self.contexts("server", "cookie"), RELEASED_JAR,
                            self.properties)
        self.wait_for(self.a, self.b, released)
        user = logged_in(self.user("server"), "silent")
        with user.socket(self.b) as client:
            self.compare()
            user.do(released, "end")  # This jar sends no message.
            self.the_released_jar_works_beside(released)
            self.a_waiting_request_renews_its_session()
            self.a_tomcat_dies()
            self.assertEqual(client.receive(), 1008)
        self.a_tomcat_stops()

    def test_tomcat_9(self):
        if not JAR9.exists():
            leave_out("libtomcat9-java is missing; tools/setup.sh installs it")
            return
        self.start(JAR9, ":".join(map(str, LIBRARIES9)), "javax")
        self.wait_for(self.a, self.b)
        self.compare()
        self.a_tomcat_dies()
        self.a_tomcat_stops()

    def start(self, jar, libraries, package):
        self.start_node()
        self.app = self.folder / "app"
        (self.app / "WEB-INF" / "classes").mkdir(parents=True)
        (self.app / "WEB-INF" / "web.xml").write_text(WEB_XML, encoding="utf-8")
        self.write_file("users.xml", USERS)
        (self.folder / "keys").write_bytes(base64.b64encode(os.urandom(32)))
        source = self.folder / "ContractApp.java"
        text = (HERE / "contract_app" / source.name).read_text(encoding="utf-8")
        source.write_text(text.replace("jakarta.", package + "."), encoding="utf-8")
        run_program("javac", "-J-XX:TieredStopAtLevel=1", "-cp", libraries,
                    "-d", self.app / "WEB-INF" / "classes", source, check=True)
        self.a = free_base_port()
        self.b = self.a + 1
        shared = ("server", "sticky", "cookie", "limit")
        self.process_a = self.start_contexts(self.a, self.contexts(
            *shared, "own", "ownlimit", "down", "lossy"), jar, self.properties, pause=1)
        self.process_b = self.start_contexts(
            self.b, self.contexts(*shared, "unset", "direct"), jar, self.properties)

    def start_node(self):
        """The key of the Tomcats has rights only for the sessions of their applications."""
        cluster = self.new_cluster_key("cluster.key")
        self.first_up(1, "--key-file", cluster)
        key = self.succeeds(troupe("key", "make", "--key-file", cluster, "--name", "shop",
                                   "--role", "app")).stdout.strip()
        keys = ",".join(f"session:{path}:*" for path in ("server", "sticky", "limit", "lossy"))
        self.succeeds(troupe("shell", "--connect", self.nodes()[0]["link"], "-c",
                             f"rights set shop read={keys} write={keys}",
                             env=environment(TROUPE_CLUSTER_KEY_FILE=str(cluster))))
        self.properties = f"troupe.key={key}"
        self.redis = self.enterContext(Connection(self.nodes()[0]["resp"], TIMEOUT))
        self.redis.command("AUTH", key)
        self.link = self.enterContext(LossyLink(self.nodes()[0]["resp"]))

    def contexts(self, *paths):
        nodes = {"nodes": self.nodes()[0]["resp"], "password": "${troupe.key}",
                 "timeout": 60_000, "nodeTimeout": 30_000}
        own = '<Manager pathname="" processExpiresFrequency="1" maxActiveSessions="{}"/>'
        managers = {
            "own": own.format(-1), "ownlimit": own.format(LIMIT),
            "server": manager(**nodes), "sticky": manager(mode="sticky", **nodes),
            "limit": manager(maxActiveSessions=LIMIT, **nodes),
            "cookie": manager(mode="cookie", keyFile=self.folder / "keys"),
            "down": manager(nodes=f"127.0.0.1:{self.a + 3}", timeout=100),
            "lossy": manager(**{**nodes, "nodes": f"127.0.0.1:{self.link.server_address[1]}",
                                "timeout": 1000}, mode="sticky"),
            "direct": manager(application="lossy", **nodes),
            "unset": manager(**{**nodes, "password": "${other.key}"})}
        return {path: CONTEXT.format(app=self.app, users=self.folder / "users.xml",
                                     manager=managers[path]) for path in paths}

    def user(self, path):
        return User(path, self.a, self.a if path.startswith("own") else self.b)

    def compare(self):
        runs = [(scenario, path) for scenario in SCENARIOS for path in ("own", "server", "sticky")]
        runs += [(scenario, "cookie") for scenario in IN_COOKIES]
        runs += [(the_limit, "ownlimit"), (the_limit, "limit"),
                 (self.what_cookies_cannot_do, "cookie"), (self.a_bad_value_is_refused, "server"),
                 (self.without_nodes_nobody_is_logged_out, "down"),
                 (self.a_logout_after_a_new_id_closes_websockets, "server")]
        runs += [(scenario, path) for path in ("server", "sticky") for scenario in (
            self.a_thread_holds_the_monitor_of_a_value, self.a_request_holds_a_replaced_value)]
        runs[:0] = [(self.the_reply_to_the_first_write_is_lost, "lossy"),
                    (self.a_move_has_stalled, "server")]
        with ThreadPoolExecutor(12) as pool:
            results = [pool.submit(list, scenario(self.user(path))) for scenario, path in runs]
        for (scenario, path), result in zip(runs, results):
            with self.subTest(scenario.__name__, path=path):
                observed, right = zip(*result.result())
                self.assertEqual(observed, right)
        self.the_index_follows_the_hashes()
        self.assertIn("needs a key, but the system property other.key is not set",
                      self.log_of(self.b))
        # Nothing was told a second time meanwhile.
        for path in ("own", "server", "sticky"):
            for tag in ("thread", "logout", "expiry", "short"):
                self.assertEqual(len(self.user(path).events(tag)), 2, (path, tag))
        errors = set(re.findall(r"SEVERE: ([^:\n]*)", self.log_of(self.a)))
        self.assertEqual(errors, {"a request has failed"})  # Those with 500 and 503.

    # -- only with troupe's manager

    @staticmethod
    def what_cookies_cannot_do(user):
        logged_in(user, "cookie")
        yield user.do(user.a, "line,end"), f"line\n{ENDED}"
        with user.socket(user.a) as client:
            yield [client.ask(x) for x in ("set:a:2", "end", "get:a")], [ENDED, ENDED, "1"]
            data = user.cookies["JSESSIONID_DATA"]
            time.sleep(0.2)
            user.do(user.b, "get:a")
            yield user.cookies["JSESSIONID_DATA"], data  # So it overwrites no other request.
            user.do(user.a, "end")
            yield client.receive(), 1008
        yield user.events("cookie"), ["destroyed with 1", "unbound"]

    @staticmethod
    def a_bad_value_is_refused(user):
        user.do(user.a, "set:a:1")
        with user.socket(user.a) as client:
            yield client.ask("unstorable:a"), "UncheckedIOException"
            yield client.ask("set:b:2,get:a"), "1"
        yield user.do(user.b, "get:b"), "2"
        yield user.do(user.a, "unstorable:a"), 500
        yield user.call(user.a, "dispatch", to="/request", do="unstorable:a"), 500
        yield User(user.path, user.a, user.b, {"JSESSIONID": ":all"}).do(user.a, "exists"), "false"

    @staticmethod
    def without_nodes_nobody_is_logged_out(user):
        user.cookies = {"JSESSIONID": "0123"}
        for where in ("request", "async", "timeout"):
            yield (user.do(user.a, "get:a", where), user.cookies), (503, {"JSESSIONID": "0123"})
        yield user.call(user.a, "dispatch", to="/request", do="get:a"), 503
        yield user.stranger().do(user.a, "set:a:1", "async"), 503

    @staticmethod
    def a_logout_after_a_new_id_closes_websockets(user):
        """Tomcat 9.0.70 by itself leaves this one open."""
        with logged_in(user, "moved").socket(user.a) as client:
            user.do(user.b, "get:a,newid")
            user.do(user.b, "end")
            yield client.receive(), 1008

    @staticmethod
    def a_thread_holds_the_monitor_of_a_value(user):
        """It calls `setAttribute` while the manager waits for that monitor."""
        user.do(user.a, "guarded:g")
        user.call(user.a, "keep", name="monitor")
        yield user.stranger().call(user.a, "thread", name="monitor", do="contend:g"), "ok"
        yield user.do(user.b, "get:g"), "1"

    @staticmethod
    def a_request_holds_a_replaced_value(user):
        def meanwhile():
            user.copy().do(user.b, "add:l:other")
            time.sleep(1.1)  # For a second, a request uses what it has read.
        for first, rest, seen, stored in (("borrow:l", "get:l,append:x", "[other]", "[x]"),
                                          ("borrow:l", "get:l", "[other]", "[other]"),
                                          ("add:l:x", "get:l", "[x]", "[x]")):
            user.do(user.a, "list:l")
            yield user.interrupted(user.a, first, meanwhile, rest), seen
            yield user.do(user.b, "get:l"), stored

    def the_reply_to_the_first_write_is_lost(self, user):
        self.link.is_armed = True
        yield user.do(user.a, "set:a:LOST"), "ok"
        wait_until(lambda: self.link.is_broken, "the first write")
        elsewhere = User("direct", user.b, user.b, user.cookies)
        yield user.do(user.a, "end"), 503
        yield elsewhere.do(user.b, "get:a"), "LOST"
        yield elsewhere.do(user.b, "end"), "ok"
        self.link.is_broken = False
        wait_until(lambda: user.do(user.a, "exists") == "false", "the end on the first Tomcat")
        yield elsewhere.do(user.b, "exists"), "false"

    def a_move_has_stalled(self, user):
        """The only scenario that uses `self.redis`."""
        user.do(user.a, "hold:stalled,set:a:1")
        self.redis.command("HSET", user.key(), ":moved", "before the copy")
        user.do(user.b, "get:a,newid")
        yield user.do(user.a, "get:a"), "1"
        copy = User(user.path, user.a, user.b, {"JSESSIONID": "copied"})
        self.redis.command("HSET", copy.key(), ":times",
                           self.redis.command("HGET", user.key(), ":times"))
        self.redis.command("HSET", user.key(), ":moved", "copied")
        yield user.do(user.a, "end"), "ok"
        yield (user.do(user.b, "exists"), copy.do(user.b, "exists")), ("false", "false")
        yield user.events("stalled"), ["destroyed with 1", "unbound"]

    def look_at(self, user):
        """Lets a Tomcat look at a session now, and returns the time of the next look."""
        index, name = f"session:{user.path}::all", user.cookies["JSESSIONID"]
        self.assertEqual(self.redis.command("ZADD", index, "XX", "CH", 1, name), 1)
        soon = time.time() * 1000 + 600_000
        wait_until(lambda: float(self.redis.command("ZSCORE", index, name) or "inf") > soon,
                   "a look at the session")
        return self.redis.command("ZSCORE", index, name)

    def the_index_follows_the_hashes(self):
        user = self.user("server")
        user.do(self.a, "hold:alive")
        self.assertIsNotNone(self.look_at(user))
        self.assertEqual((user.do(self.b, "get:tag"), user.events("alive")), ("alive", []))
        self.assertLessEqual(self.redis.command("PTTL", user.key()), 1_980_000)
        self.redis.command("DEL", user.key())
        self.assertIsNone(self.look_at(user))
        # As `end-sessions` does. The application is full, and gets room again.
        for name in self.redis.command("ZRANGE", "session:limit::all", 0, -1):
            self.redis.command("DEL", f"session:limit:{name}")
        wait_until(lambda: self.user("limit").do(self.a, "set:a:1") == "ok", "room")

    def a_waiting_request_renews_its_session(self):
        user = self.user("server")
        user.do(self.a, "set:a:1")
        before = self.redis.command("HGET", user.key(), ":accessed")
        time.sleep(0.2)
        with ThreadPoolExecutor(1) as pool:
            pool.submit(user.copy().do, self.b, "get:a,wait:renewal")
            wait_until(lambda: self.redis.command("HGET", user.key(), ":accessed") != before,
                       "the renewal")
            user.stranger().call(self.b, "open", name="renewal")

    def the_released_jar_works_beside(self, released):
        for path in ("server", "cookie"):
            for first, second in ((released, self.a), (self.a, released)):
                user = self.user(path)
                user.do(first, "set:a:1,list:l")
                self.assertEqual(user.do(second, "add:l:x,get:a"), "1")
                self.assertEqual(user.do(first, "add:l:y,newid,get:l"), "[x, y]")
                self.assertEqual(user.do(second, "get:l"), "[x, y]")
                user.do(first, "end")
                self.assertEqual(user.do(second, "exists"), "false")
        # A session of the release gets its events once the present jar has used it.
        user = self.user("server")
        user.do(released, "hold:released,set:a:1")
        user.do(self.a, "get:a")
        user.do(released, "set:a:2")
        self.assertIsNotNone(self.look_at(user))
        self.assertEqual(user.do(released, "get:a"), "2")
        user.do(self.b, "idle:1")
        self.assertEqual(user.await_events("released"), ["destroyed with 2", "unbound"])
        self.assertEqual(user.do(released, "exists"), "false")

    def a_tomcat_dies(self):
        """The other one has never seen the session."""
        user = self.user("server")
        user.do(self.a, "hold:orphan,set:a:1,idle:3600")
        self.process_a.end()
        # An hour passes: the session's end moves to the past.
        accessed, _, expiry_of_key = self.redis.command("HGET", user.key(), ":accessed").split()
        self.redis.command("HSET", user.key(), ":accessed", f"{accessed} 1 {expiry_of_key}")
        self.assertIsNone(self.look_at(user))
        user.a = self.b
        self.assertEqual(user.await_events("orphan"), ["destroyed with 1", "unbound"])
        self.assertEqual(self.redis.command("EXISTS", user.key()), 0)

    def a_tomcat_stops(self):
        """It stores the last changes, and leaves no thread behind."""
        user = User("server", self.b, self.b)
        user.do(self.b, "list:l")
        user.call(self.b, "keep", name="last")
        user.stranger().call(self.b, "thread", name="last", do="add:l:the last change")
        self.process_b.terminate()
        self.process_b.wait(TIMEOUT)
        self.assertNotIn("troupe-sessions-", self.log_of(self.b))
        find = "return (string.find(redis.call('HGET', KEYS[1], 'l'), 'the last change'))"
        self.assertIsNotNone(self.redis.command("EVAL", find, 1, user.key()))


if __name__ == "__main__":
    main()
