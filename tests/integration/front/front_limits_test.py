"""The named rate limits of the load balancer hold over three real nodes.

LONG=1 makes the load last 30 s, and demands 90 to 110 requests a second in any
10 s. That needs a quiet machine. Without it, the load lasts 4 s, and the total is compared
with what one exact counter would have admitted of the requests as they were really sent."""

import bisect
import http.client
import itertools
import json
import re
import time
from concurrent.futures import ThreadPoolExecutor

from integration.front.site_front import start_founder
from integration.lib import LONG, TIMEOUT, LocalClusterTest, main, troupe, wait_until

NODES = range(3)
SECONDS = 30 if LONG else 4
OFFERED = 240  # Requests in a second, for a limit of 100.


def limit(name, keys):
    return f'[limits.{name}]\n{keys}\n[[routes]]\nexact = "/{name}"\ntext = "ok"\n' \
           f'limits = "{name}"\n'


def rates_in_windows(times, begin, end):
    """The lowest and the highest rate in any 10 s."""
    counts = [bisect.bisect_left(times, x + 10) - bisect.bisect_left(times, x)
              for x in [begin, *times, *(y + 1e-6 for y in times)] if x + 10 <= end]
    return min(counts) / 10, max(counts) / 10


def admitted_by_one_counter(times):
    """Of requests at these times, for 100 a second with the default burst."""
    paid_until, result = 0, 0
    for x in times:
        if paid_until - x <= 19 / 100:
            paid_until, result = max(paid_until, x) + 1 / 100, result + 1
    return result


class Limits(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.running = [self.start_node(i) for i in NODES]
        wait_until(lambda: self.shell("get x").returncode == 0, "the cluster")

    def start_node(self, i):
        return start_founder(self, i, self.base + 30 + i)

    def shell(self, command, node=0, form=("--json",)):
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + node}", *form,
                      "--timeout", "60 s", "-c", command)

    def report(self, node=0, nodes=3):
        """On a busy machine, a node may miss the deadline of the command."""
        def complete():
            rows = json.loads(self.succeeds(self.shell("front limits", node)).stdout)["limits"]
            return all(x["nodes"] == nodes for x in rows) and {x["name"]: x for x in rows}

        return wait_until(complete, f"the counts of {nodes} nodes")

    def connect(self, port):
        client = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
        self.addCleanup(client.close)
        return client

    def fronts(self):
        return [self.connect(self.base + 30 + i) for i in NODES]

    @staticmethod
    def ask(client, path, **fields):
        client.request("GET", path, headers=fields)
        answer = client.getresponse()
        answer.text = answer.read().decode()
        return answer

    def metric(self, node, name):
        """By the name of the limit."""
        text = self.ask(self.connect(self.base + 20 + node), "/metrics").text
        return {x: float(y) for x, y in re.findall(
            rf'^troupe_router_front_limit_{name}\{{[^}}]*limit="(\w+)"[^}}]*\}} (\S+)', text, re.M)}

    def use(self, rules):
        """Returns when each node knows of both others: it then owns only a third of the keys."""
        file = self.write_file("routes.toml",
                               rules + limit("probe", 'key = "argument k"\nrate = "1/h"'))
        self.succeeds(self.shell(f"front set '{file}'"))
        numbers = itertools.count()
        fronts = self.fronts()

        def have_one_owner():
            keys = [next(numbers) for _ in range(30)]
            before = sum(self.metric(i, "questions_total").get("probe", 0) for i in NODES)
            for key, front in itertools.product(keys, fronts):
                self.ask(front, f"/probe?k={key}")
            after = sum(self.metric(i, "questions_total").get("probe", 0) for i in NODES)
            return after - before == 2 * len(keys)

        wait_until(have_one_owner, "one owner for each key")

    def test_small_limits(self):
        self.use(limit("buy", 'key = "cookie session"\nrate = "5/h"')
                 + limit("own", 'rate = "2/h"\nscope = "node"')
                 + '[error_pages]\n429 = "<p>slow down</p>"\n')
        fronts = self.fronts()

        def admitted(count, path="/buy", **fields):
            return sum(self.ask(fronts[i % 3], path, **fields).status == 200
                       for i in range(count))

        counts = [admitted(12, Cookie=f"session=user{i}") for i in range(6)]
        counts.append(admitted(12))  # Without the cookie, by address.
        late = self.report()["buy"]["by_share"]
        if late == 0:
            self.assertEqual(counts, [5] * 7)
        self.assertLessEqual(sum(abs(x - 5) for x in counts), 5 * late)
        self.assertEqual(admitted(12, "/own"), 3 * 2)

        before = self.report()["buy"]
        flood = admitted(900, Cookie="session=user1")
        refusal = self.ask(fronts[1], "/buy", Cookie="session=user1")
        self.assertEqual((refusal.status, refusal.text), (429, "<p>slow down</p>"))
        self.assertIn(int(refusal.headers["Retry-After"]), range(300, 5_000))
        row = self.report(node=2)["buy"]
        self.assertLessEqual(flood, 5 * row["by_share"])
        self.assertLessEqual(row["questions"] - before["questions"], 5 * row["by_share"])
        self.assertEqual([row[x] for x in ("key", "rate", "burst", "scope", "nodes", "admitted")],
                         ["cookie session", "5/h", 5, "cluster", 3, sum(counts) + flood])
        self.assertEqual(row["admitted"] + row["refused"], 7 * 12 + 1 + 900)
        self.assertEqual(sum(self.metric(i, "refused_total")["buy"] for i in NODES),
                         row["refused"])
        table = self.succeeds(self.shell("front limits", form=())).stdout
        self.assertRegex(table, r"buy +cookie session +5/h +5 +cluster +[123] ")
        self.assertIn("no further argument",
                      self.shell(f"front limits '{self.folder / 'routes.toml'}'").stderr)

    def test_a_delayed_request_waits_and_is_active(self) -> None:
        self.use(limit("paced", 'rate = "10/s"\nburst = 9\ndelay_after = 1\nscope = "node"')
                 + limit("held", 'rate = "1/h"\nburst = 9\ndelay_after = 1\nactive_max = 1\n'
                                 'scope = "node"\nstatus = 503'))
        first, second = self.fronts()[0], self.fronts()[0]
        begin = time.monotonic()
        self.assertEqual([self.ask(first, "/paced").status for _ in range(6)], [200] * 6)
        self.assertGreaterEqual(time.monotonic() - begin, 0.5)
        self.assertEqual(self.ask(first, "/held").status, 200)
        first.request("GET", "/held")
        wait_until(lambda: self.metric(0, "admitted_total")["held"] == 2, "the delay")
        self.assertEqual(self.ask(second, "/held").status, 503)
        self.running[0].terminate()
        self.assertEqual(self.running[0].wait(TIMEOUT), 0)

    def owners_of(self, names):
        """The owner of a key is the node that needs no question."""
        for front, name in itertools.product(self.fronts(), names):
            self.ask(front, f"/{name}")
        questions = [self.metric(i, "questions_total") for i in NODES]
        return [[x for x in names if questions[i][x] == 0] for i in NODES]

    def offer(self, name, nodes, begin):
        """Sends requests to `nodes` in turn. Those for a dead node go to the next one.
        Returns the times of all answers, and of those that admit."""
        fronts = self.fronts()
        dead = set()
        answered, admitted = [], []
        for number, node in zip(range(SECONDS * OFFERED), itertools.cycle(nodes)):
            time.sleep(max(0.0, begin + number / OFFERED - time.monotonic()))
            node = (node + 1) % 3 if node in dead else node
            try:
                status = self.ask(fronts[node], f"/{name}").status
            except (OSError, http.client.HTTPException):
                dead.add(node)
                continue
            self.assertIn(status, (200, 429))
            answered.append(time.monotonic())
            if status == 200:
                admitted.append(answered[-1])
        self.assertLessEqual(len(dead), 1)
        return answered, admitted

    def test_100_a_second_while_a_node_dies(self):
        # Each case has a limit of its own, so one death serves all of them.
        names = [f"all{i}" for i in range(40)]
        self.use("".join(limit(x, 'key = "all"\nrate = "100/s"') for x in names))
        owned = self.owners_of(names)
        self.assertEqual(sum(map(len, owned)), len(names))
        victim = max(NODES, key=lambda i: len(owned[i]))
        second, third = (victim + 1) % 3, (victim + 2) % 3
        cases = {"even load, the owner dies": (owned[victim][0], NODES),
                 "even load, another node dies": (owned[second][0], NODES),
                 "all load at one node, the owner dies": (owned[victim][1], [second]),
                 "all load at the owner, which dies": (owned[victim][2], [victim]),
                 "all load at a node that dies": (owned[third][0], [victim])}
        begin = time.monotonic() + 0.3
        with ThreadPoolExecutor(len(cases)) as pool:
            results = {what: pool.submit(self.offer, *x, begin) for what, x in cases.items()}
            time.sleep(SECONDS / 2)
            self.running[victim].kill()
        for what, result in results.items():
            with self.subTest(what):
                self.check_rate(what, *result.result(), begin)
        self.assertEqual(sorted(self.report(second, nodes=2)), sorted([*names, "probe"]))

    def check_rate(self, what, answered, admitted, begin):
        exact = admitted_by_one_counter(answered)
        print(f"{what}: {len(admitted)} of {len(answered)}; one counter would admit {exact}")
        # Late answers leave a node with its own share, and a stalled owner is replaced.
        self.assertGreater(len(admitted), exact / 4)
        self.assertLess(len(admitted), exact * 1.75)
        if LONG:
            lowest, highest = rates_in_windows(admitted, begin, begin + SECONDS)
            print(f"    {lowest} to {highest} a second in any 10 s")
            self.assertGreaterEqual(lowest, 90)
            self.assertLessEqual(highest, 110)


if __name__ == "__main__":
    main()
