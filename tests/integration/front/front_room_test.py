"""The waiting room on three real nodes: a crowd while a node dies, the draw, sessions, and the
loss of the majority.

LONG=1 sends 20,000 visitors instead of 600, and demands that each is admitted within 2 s
of its turn, or 5 s during the kill. That needs a quiet machine."""

import contextlib
import heapq
import http.client
import json
import random
import re
import resource
import selectors
import socket
import time
from dataclasses import dataclass

from integration.front.site_front import start_founder
from integration.lib import (LONG, TIMEOUT, LocalClusterTest, free_base_port, http_text, main,
                             troupe, wait_until)
from integration.lib.seeds import SEED

# The visitors come within ARRIVAL seconds, which is faster than RATE admits them.
VISITORS, RATE, ARRIVAL = (20_000, 500, 20) if LONG else (600, 100, 1.5)
draw = random.Random(SEED)


def room(name, keys):
    return (f"[rooms.{name}]\n{keys}\n"
            f"[[routes]]\nprefix = '/{name}'\nroom = '{name}'\ntext = 'inside'\n")


@dataclass
class Visitor:
    came: float = 0
    numbered: float = 0
    admitted: float = 0
    number: int = 0
    cookie: bytes = b"a=b"


class Crowd:
    """Visitors that ask any node, and come back when they are told to. With a task of asyncio for
    each, this process would be slower than the nodes."""

    def __init__(self, ports):
        self.idle = {port: [] for port in ports}
        self.busy = selectors.DefaultSelector()
        self.visitors = [Visitor() for _ in range(VISITORS)]
        self.due = []  # A heap of times and indexes.
        self.lag = 0  # How far this process has been behind them.

    def run(self, kill):
        """Calls `kill` when half of the visitors have come."""
        begin = time.monotonic()
        self.due = [(begin + ARRIVAL * i / VISITORS, i) for i in range(VISITORS)]
        try:
            while self.due or self.busy.get_map():
                now = time.monotonic()
                assert now < begin + TIMEOUT, "not all visitors are admitted"
                if kill and now > begin + ARRIVAL / 2:
                    kill()
                    kill = None
                for _ in range(100):
                    if self.due and self.due[0][0] <= now:
                        due, index = heapq.heappop(self.due)
                        self.lag = max(self.lag, now - due)
                        self.send(index)
                for key, _ in self.busy.select(0 if self.due and self.due[0][0] <= now else 0.005):
                    self.receive(key.fileobj, *key.data)
        finally:
            for x in sum(self.idle.values(), [y.fileobj for y in self.busy.get_map().values()]):
                x.close()
            self.busy.close()
        return self.visitors

    def send(self, index):
        visitor = self.visitors[index]
        visitor.came = visitor.came or time.monotonic()
        while True:
            port = draw.choice(list(self.idle))
            try:
                connection = (self.idle[port].pop() if self.idle[port]
                              else socket.create_connection(("127.0.0.1", port), TIMEOUT))
            except (ConnectionRefusedError, ConnectionResetError):
                continue
            with contextlib.suppress(ConnectionError):  # `receive` notices it.
                connection.sendall(
                    b"GET /sale HTTP/1.1\r\nHost: a\r\nCookie: %s\r\n\r\n" % visitor.cookie)
            self.busy.register(connection, selectors.EVENT_READ, (index, port, bytearray()))
            return

    def receive(self, connection, index, port, text):
        try:
            more = connection.recv(4096)
        except ConnectionError:
            more = b""
        text += more
        if more and not text.endswith((b"inside", b"}\n")):
            return
        self.busy.unregister(connection)
        if more and b"Connection: close" not in text:
            self.idle[port].append(connection)
        else:
            connection.close()
        if more:
            self.take(index, bytes(text))
        else:
            heapq.heappush(self.due, (time.monotonic(), index))

    def take(self, index, response):
        visitor, now = self.visitors[index], time.monotonic()
        if cookie := re.search(rb"Set-Cookie: ([^;]+)", response):
            visitor.cookie = cookie[1]
        if number := re.search(rb'(?:Troupe-Room-Number: |"number":)(\d+)', response):
            if not visitor.number:
                visitor.number, visitor.numbered = int(number[1]), now
            assert int(number[1]) == visitor.number, f"{visitor} has got {response}"
        if response.endswith(b"inside"):
            visitor.admitted = now
        else:
            wait = int(re.search(rb"Retry-After: (\d+)", response)[1])
            heapq.heappush(self.due, (now + wait, index))


def turns(visitors, arrival):
    """When the rate calls each, if it has got its number at `arrival`. An empty room calls one
    second's worth at once."""
    due, previous = float("-inf"), 0
    for x in visitors:
        due += (x.number - previous) / RATE
        due, previous = max(due, arrival(x) - 1 + 1 / RATE), x.number
        yield max(due, arrival(x))


class Room(LocalClusterTest):
    settings: dict[str, str] = {}

    def setUp(self):
        super().setUp()
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        port = free_base_port()
        self.fronts = [port + i for i in range(3)]
        self.key = None
        self.running = []

    def start_all(self):
        self.running = [self.start(i) for i in range(3)]

    def start(self, i):
        key = {"TROUPE_CLUSTER_KEY_FILE": str(self.key)} if self.key else {}
        return start_founder(self, i, self.fronts[i], **self.settings, **key)

    def shell(self, command, node=0, form=("--json",)):
        key = ("--key-file", self.key) if self.key else ()
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + node}", *form, *key,
                      "--timeout", "60 s", "-c", command)

    def rooms(self, node=0):
        run = self.shell("front rooms", node)
        return {x["room"]: x for x in json.loads(run.stdout)} if run.returncode == 0 else {}

    def set_rules(self, text):
        file = self.write_file("routes.toml", text)
        wait_until(lambda: self.shell(f"front set '{file}'").returncode == 0, "the rules")
        for node in range(3):
            self.await_rooms(node, text.count("[rooms."))

    def await_rooms(self, node, count):
        wait_until(lambda: sum(x["state"] != "unknown" for x in self.rooms(node).values())
                   == count, "the records of the rooms")

    def ask(self, node, path, jar, **fields):
        """Keeps the cookie in `jar`."""
        connection = http.client.HTTPConnection("127.0.0.1", self.fronts[node], timeout=TIMEOUT)
        self.addCleanup(connection.close)
        cookies = "; ".join(f"{name}={value}" for name, value in jar.items())
        connection.request("GET", path, headers={"Cookie": cookies, **fields})
        response = connection.getresponse()
        response.text = response.read().decode()
        if cookie := response.getheader("Set-Cookie"):
            jar.update([cookie.split(";")[0].split("=")])
        return response

    def test_a_crowd_is_admitted_in_order_while_the_master_of_the_catalog_dies(self):
        self.start_all()
        self.set_rules(room("sale", f"admit = '{RATE}/s'"))

        def master():
            shards = json.loads(self.succeeds(self.shell("shards")).stdout)
            return next(x["master"] for x in shards if x["shard"] == 0)

        victim = int(wait_until(master, "the master of the catalog")[1:])
        killed = []

        def kill():
            self.running[victim].kill()
            killed.append(time.monotonic())

        crowd = Crowd(self.fronts)
        visitors = sorted(crowd.run(kill), key=lambda x: x.number)
        self.assertEqual(len({x.number for x in visitors}), VISITORS)
        last_came = 0
        for x in visitors:
            self.assertGreater(x.numbered, last_came, f"a later visitor stands before {x}")
            last_came = max(last_came, x.came)
        early = max(turn - x.admitted
                    for x, turn in zip(visitors, turns(visitors, lambda x: x.came)))
        late = {False: [0], True: [0]}
        for x, turn in zip(visitors, turns(visitors, lambda x: x.numbered)):
            late[killed[0] - 2 < turn < killed[0] + 5].append(x.admitted - turn)
        held = max(x.numbered - x.came for x in visitors)
        print(f"{VISITORS} visitors, {visitors[-1].number - VISITORS} numbers unused; after their "
              f"turn at most {max(late[False]):.2f} s, during the kill {max(late[True]):.2f} s; "
              f"the longest wait for a number {held:.2f} s; "
              f"the test itself was up to {crowd.lag:.2f} s late")
        # The room times of the nodes differ by the time that a read takes.
        self.assertLess(early, 0.2 if LONG else 1.5)
        if LONG:
            self.assertLess(max(late[False]), 2)
            self.assertLess(max(late[True]), 5)
        self.check_metrics([x for x in range(3) if x != victim], visitors[-1].number)

    def check_metrics(self, nodes, issued):
        def metric(node, name):
            page = http_text(f"http://127.0.0.1:{self.base + 20 + node}/metrics")
            return float(re.search(rf"^troupe_router_front_room_{name}.* (\S+)$", page, re.M)[1])

        wait_until(lambda: metric(nodes[0], "active_visitors") >= issued, "all passes")
        wait_until(lambda: metric(nodes[0], "waiting_visitors") == 0, "an empty line")
        admitted = sum(metric(x, 'requests_total.*outcome="admitted"') for x in nodes)
        self.assertTrue(0 < admitted <= VISITORS, admitted)

    def test_passes_sessions_and_places_survive_the_loss_of_nodes(self):
        self.settings = {"TROUPE_STORAGE_FLUSH_AFTER": "1 s"}
        self.key = self.new_cluster_key("cluster.key")
        self.start_all()
        self.set_rules(
            room("shop", "admit = '1/h'\nsession_cookie = 'sid'\nsessions_max = 2")
            + room("small", "admit = '100/s'\nactive_max = 1")
            + room("alone", "admit = '100/s'\nadmit_alone = '1/h'")
            + room("slow", "admit = '1/3 s'")
            + room("later", "admit = '1/h'\nopens = '2199-01-01T00:00:00Z'"))
        inside, waiting = self.check_a_pass_and_a_ticket()
        self.check_sessions(inside)
        self.check_the_draw()

        self.assertEqual([self.ask(i, "/small", {}).status for i in range(2)], [200, 503])

        second = {}
        self.assertEqual(self.ask(0, "/slow", {}).status, 200)
        self.assertIn("troupe-room-slow", self.ask(0, "/slow", second).getheader("Set-Cookie"))
        self.assertEqual(json.loads(self.ask(0, "/shop", waiting).text)["number"], 2)
        for node in self.running[1:]:
            self.end(node.pid)
        wait_until(lambda: self.ask(0, "/slow", second).status == 200, "a turn without majority")
        self.assertEqual(self.ask(0, "/shop", inside).status, 200)
        self.assertEqual(json.loads(self.ask(0, "/shop", waiting).text)["number"], 2)
        self.assertEqual(json.loads(self.ask(0, "/slow", {}).text)["state"], "unavailable")
        self.assertEqual([self.ask(0, "/alone", {}).status for _ in range(2)], [200, 503])

        self.end(self.running[0].pid)
        alone = self.start(0)
        wait_until(self.rooms, "the stored rules")
        wait_until(lambda: self.ask(0, "/shop", inside).status == 200, "a pass after the start")
        self.assertEqual(self.ask(0, "/shop", waiting).status, 503)

        self.end(alone.pid)
        self.start_all()
        self.await_rooms(1, 5)
        self.assertEqual(self.ask(1, "/shop", inside).status, 200)
        self.assertEqual(json.loads(self.ask(1, "/shop", waiting).text)["number"], 2)

    def test_the_waiting_page_can_be_replaced(self) -> None:
        file = self.write_file("wait.html", "<p>file")
        # The room's page, the route's error page, and what a browser gets.
        cases = {"own": ("page = '<p>Platz {position}'", "'<p>error'", "<p>Platz 1"),
                 "error": ("", "'<p>error {position}'", "<p>error 1"),
                 "file": ("", f"{{file = '{file}'}}", "<p>file"),
                 "kept": ("page = 'built-in'", "'<p>error'", "You are in line"),
                 "route": ("", "{go_to = '/own'}", "You are in line")}
        self.start_all()
        self.set_rules("".join(
            room(name, f"admit = '1/h'\n{page}") + f"error_pages.503 = {error}\n"
            for name, (page, error, _) in cases.items()))
        for name, (_, _, text) in cases.items():
            with self.subTest(name):
                self.assertEqual(self.ask(0, f"/{name}", {}).status, 200)
                jar: dict[str, str] = {}
                page = self.ask(0, f"/{name}", jar, Accept="text/html")
                self.assertIn(text, page.text)
                self.assertEqual(
                    (page.status, page.getheader("Refresh"), page.getheader("Cache-Control")),
                    (503, "20", "no-store"))
                self.assertEqual(json.loads(self.ask(0, f"/{name}", jar).text)["number"], 2)

    def check_a_pass_and_a_ticket(self):
        inside, waiting = {}, {}
        admitted = self.ask(0, "/shop", inside)
        self.assertEqual((admitted.text, admitted.getheader("Cache-Control")),
                         ("inside", "no-store"))
        passed = self.ask(1, "/shop", inside)
        self.assertEqual((passed.text, passed.getheader("Set-Cookie")), ("inside", None))
        refused = self.ask(1, "/shop", waiting)
        self.assertEqual((refused.status, refused.getheader("Retry-After")), (503, "20"))
        self.assertEqual(json.loads(refused.text)["position"], 1)
        page = self.ask(2, "/shop", waiting, Accept="text/html,*/*")
        self.assertIn('<strong id="position">1</strong>', page.text)
        state = self.rooms(2)["shop"]
        self.assertEqual((state["serving"], state["waiting"], state["active"]), (1, 1, 1))
        self.assertRegex(self.shell("front rooms", 2, ()).stdout, r"shop +open.* 1/h +1 +1 +1 ")
        self.assertIn("no further argument",
                      self.shell(f"front rooms '{self.folder / 'routes.toml'}'").stderr)
        return inside, waiting

    def check_sessions(self, inside):
        copy = dict(inside)

        def is_bound(node, session):
            inside["sid"], before = session, inside["troupe-room-shop"]
            self.assertEqual(self.ask(node, "/shop", inside).status, 200)
            return inside["troupe-room-shop"] != before

        wait_until(lambda: is_bound(0, "guest"), "the first session")
        wait_until(lambda: is_bound(1, "user"), "the second session")
        self.assertIsNone(self.ask(2, "/shop", inside).getheader("Set-Cookie"))
        copy["sid"] = "friend"
        wait_until(lambda: self.ask(2, "/shop", copy).status == 503, "the refusal of a copy")
        wait_until(lambda: self.ask(2, "/shop", {**inside, "sid": "user; sid=friend"}).status
                   == 503, "the refusal of a copy that also shows the bound session")

    def check_the_draw(self):
        jars = [{} for _ in range(20)]
        for i, jar in enumerate(jars):
            self.assertEqual(json.loads(self.ask(i % 3, "/later", jar).text)["state"], "early")
        self.set_rules((self.folder / "routes.toml").read_text("utf-8").replace("2199", "2020"))
        for node in range(3):
            wait_until(lambda n=node: self.rooms(n)["later"]["state"] == "open", "the opening")
        answers = [self.ask((i + 1) % 3, "/later", jar) for i, jar in enumerate(jars)]
        places = [1 if x.status == 200 else json.loads(x.text)["number"] for x in answers]
        self.assertEqual(sorted(places), list(range(1, 21)))
        self.assertNotEqual(places, sorted(places))


if __name__ == "__main__":
    main()
