"""Each check of the drill's verdict fails for a history that breaks it. A short drill passes, and
an interrupted one leaves nothing behind. `make drill` runs the whole one."""

import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path

from integration.lib import ROOT, TIMEOUT, Process, is_gone, main, wait_until
from integration.lib.seeds import SEED

DRILL = ROOT / "tests/drill"
sys.path.append(str(DRILL))
from history import (Books, Event, History, Hold, Item, LoginCheck, Order, Payment,  # noqa: E402
                     Purchase, Request, Row, Signal, Tenure)
from plan import EVENTS, plan  # noqa: E402
from report import report  # noqa: E402
from verdict import judge  # noqa: E402

EARLY = Order("lamp.1", "lamp", "ann", 2)
LATE = Order("lamp.2", "lamp", "bob", 1)
EXTRA = Order("lamp.3", "lamp", "eve", 1)


def good_history():
    """The node with the address dies at 10 s, a Tomcat at 20 s, and the master at 30 s. A node
    pauses at 40 s. At 50 s one without the address stops, at 52 s one with it."""
    events = [
        Event("kill-node", 10, 17, [Signal("killed", "node", "n1", 10, 10.1, True)], "done"),
        Event("kill-tomcat", 20, 25, [Signal("killed", "Tomcat", "t1", 20, 20.1)], "done"),
        Event("kill-master", 30, 35, [Signal("killed", "MariaDB", "n1:3307", 30, 30)], "done"),
        Event("pause-node", 40, 48, [Signal("paused", "node", "n3", 40, 47)], "done"),
        Event("upgrade", 50, 58, [Signal("stopped", "node", "n1", 50, 51),
                                  Signal("stopped", "node", "n2", 52, 53, True)], "done"),
        Event("backup", 60, 61, [], "done")]
    return History(
        seed=1, planned=[x.name for x in events], grace=5, browser_widths=["phone"], end=70,
        items=[Item("lamp", 3, is_scarce=True)], events=events,
        tenures=[Tenure("n1", 0, 12), Tenure("n2", 13, 52), Tenure("n3", 53)],
        requests=[Request(1, 1.1, "ann", "/account/voucher", "refused", "409", "t1"), *(
            Request(i / 20, i / 20 + 0.01, "ann", "/account/me", "answered", "200", f"t{i % 2}")
            for i in range(1400))],
        logins=[LoginCheck(at, site, "ann", "ann")
                for at in (1, 69) for site in ("shop", "Tomcat")],
        payments=[Payment(5, EARLY), Payment(65, LATE)], sold_out={"lamp"},
        purchases=[Purchase("phone", 8, 15, EARLY.id)],
        books={"lamp": Books(left=0, held=0, sold=3)}, paid=[EARLY, LATE],
        rows={server: [Row(EARLY, deliveries=2), Row(LATE)] for server in ("a", "b")},
        holds=[Hold("t1", 1, 2), Hold("t2", 2, 3), Hold("t1", 66, 67)], restored=[EARLY])


class Verdict(unittest.TestCase):
    def setUp(self):
        self.history = good_history()

    def faults(self):
        return {x.name: "\n".join(x.faults) for x in judge(self.history) if x.faults}

    @contextlib.contextmanager
    def fails(self, check, text):
        """Gives a good history, which the block must spoil for this check."""
        self.history = good_history()
        yield self.history
        self.assertIn(text, self.faults().get(check, "it has passed"))

    def test_a_good_history_passes(self):
        self.assertEqual(self.faults(), {})
        self.assertIn('class="passed">passed', report(self.history, judge(self.history)))

    def test_the_report_needs_no_other_file_and_shows_answers_as_text(self):
        self.history.purchases[0].picture = b"png"
        self.history.requests.append(Request(5, 6, "ann", "/", "failed", "502 <script>"))
        page = report(self.history, judge(self.history))
        self.assertEqual(re.findall(r'(?:src|href)="([a-z]*)', page), ["data"])
        self.assertIn("502 &lt;script&gt;", page)
        self.assertNotIn("<script", page)

    def test_a_drill_that_has_not_begun_fails_and_has_a_report(self):
        self.history = History(1, list(EVENTS), 5, ["phone"], troubles=["<n1> has ended"])
        self.assertEqual(set(self.faults()), {x.name for x in judge(self.history)} - {"address"})
        page = report(self.history, judge(self.history))
        self.assertIn('class="failed">failed</span></h1>', page)
        self.assertIn("&lt;n1&gt; has ended", page)

    def test_stock(self):
        with self.fails("stock", "lamp is oversold: 4 of 3") as x:
            x.paid.append(EXTRA)
        with self.fails("stock", "lamp is oversold: 4 of 3") as x:
            x.payments.append(Payment(66, EXTRA))
        with self.fails("stock", "the books of lamp are wrong") as x:
            x.books["lamp"] = Books(left=-1, held=1, sold=3)
        with self.fails("stock", "the books of lamp are wrong") as x:
            x.books["lamp"] = Books(left=1, held=0, sold=2)
        with self.fails("stock", "lamp has not sold out") as x:
            x.items, x.books = [Item("lamp", 4, True)], {"lamp": Books(left=1, held=0, sold=3)}
        with self.fails("stock", "lamp has not sold out") as x:
            x.sold_out.clear()

    def test_orders(self):
        with self.fails("orders", "b lacks paid orders: lamp.2") as x:
            x.rows["b"].pop()
        with self.fails("orders", "a has orders twice: lamp.2") as x:
            x.rows["a"].append(Row(LATE))
        with self.fails("orders", "a has orders that are not paid like that: lamp.3") as x:
            x.rows["a"].append(Row(EXTRA))
        with self.fails("orders", "a has orders that are not paid like that: lamp.2") as x:
            x.rows["a"][1] = Row(replace(LATE, quantity=2))
        with self.fails("orders", "the shop has lost paid orders: lamp.2") as x:
            x.paid.pop()
        with self.fails("orders", "that they had expired: lamp.2") as x:
            x.expired.add(LATE.id)
        with self.fails("orders", "not tested") as x:
            x.rows.clear()

    def test_logins(self):
        for site in ("shop", "Tomcat"):
            with self.fails("logins", f"ann was logged out by the {site} at 11.0 s") as x:
                x.logins.append(LoginCheck(11, site, "ann", ""))
            with self.fails("logins", "ann was taken for bob") as x:
                x.logins.append(LoginCheck(11, site, "ann", "bob"))
            with self.fails("logins", f"no login at the {site} was checked") as x:
                x.logins.remove(LoginCheck(69, site, "ann", "ann"))
        with self.fails("logins", "no session was used by both") as x:
            x.requests = [replace(request, server="t1") for request in x.requests]

    def test_lock(self):
        with self.fails("lock", "t2 got the lock at 1.9 s, while t1 had it") as x:
            x.holds[1] = Hold("t2", 1.9, 3)
        with self.fails("lock", "t1 got the lock at 66.0 s, while t2 had it") as x:
            x.holds += [Hold("t2", 10, 68), Hold("t1", 11, 12)]
        with self.fails("lock", "nobody has got the lock after") as x:
            x.holds.pop()
        with self.fails("lock", "have not competed") as x:
            x.requests.pop(0)
        with self.fails("lock", "have not competed") as x:
            x.holds.pop(1)

    def test_when_requests_may_fail(self):
        for begin, end, path, may_fail, when in [
                (9, 9.9, "/api/pay", False, "before a kill"),
                (9.9, 10.1, "/api/pay", True, "under way at the killed node"),
                (14.9, 15.2, "/api/pay", True, "while the address moves"),
                (15.1, 15.2, "/api/pay", False, "more than 5 s after the kill"),
                (19.9, 20.05, "/account/voucher", True, "under way at the killed Tomcat"),
                (19.9, 20.05, "/api/pay", False, "in the shop when a Tomcat dies"),
                (20.2, 20.3, "/account/voucher", False, "after the death of a Tomcat"),
                (29.9, 30.1, "/api/pay", False, "when the database's master dies"),
                (41, 44, "/api/pay", True, "at the paused node"),
                (45.1, 46, "/api/pay", False, "when the others should have taken over"),
                (50, 50.5, "/api/pay", False, "when a node without the address stops"),
                (52.5, 52.6, "/api/pay", True, "when the node with the address stops"),
                (60, 61, "/api/pay", False, "during the backup")]:
            with self.subTest(when):
                self.history = good_history()
                self.history.requests.append(Request(begin, end, "ann", path, "failed", "502"))
                self.assertEqual(list(self.faults()), [] if may_fail else ["requests"])

    def test_address(self):
        with self.fails("address", "n1 was killed at 10.0 s, and no node took the address") as x:
            x.tenures[1].begin = 15.1
        with self.fails("address", "n2 was stopped") as x:
            x.tenures.pop()
        with self.fails("address", "did not have the address") as x:
            x.events[0].signals[0].had_address = False

    def test_events(self):
        with self.fails("events", "add-node has not happened") as x:
            x.planned.append("add-node")
        with self.fails("events", "kill-master has not happened") as x:
            x.events[2].proof = ""
        with self.fails("events", "no load at 52.0 s, for upgrade") as x:
            x.requests = [request for request in x.requests if not 50.5 < request.begin < 52]
        with self.fails("events", "nobody has paid after backup") as x:
            x.payments[1] = Payment(59, LATE)
        with self.fails("events", "n2 has ended by itself") as x:
            x.troubles.append("n2 has ended by itself")

    def test_backup(self):
        with self.fails("backup", "lacks paid orders: lamp.1") as x:
            x.restored = []
        with self.fails("backup", "not paid: lamp.3") as x:
            x.restored.append(EXTRA)
        with self.fails("backup", "not tested") as x:
            x.restored = None

    def test_browsers(self):
        with self.fails("browsers", "phone: no button") as x:
            x.purchases[0].trouble = "no button"
        with self.fails("browsers", "phone: it has not ended") as x:
            x.purchases.clear()
        with self.fails("browsers", "lamp.3 is not paid") as x:
            x.purchases[0].order_id = EXTRA.id
        with self.fails("browsers", "no node was killed during") as x:
            x.purchases[0].end = 9


class Plan(unittest.TestCase):
    def test_the_seed_chooses_the_order_but_a_node_is_added_before_one_is_drained(self):
        self.assertEqual(plan(7), plan(7))
        orders = {tuple(x.event for x in plan(seed)) for seed in range(50)}
        self.assertGreater(len(orders), 40)
        for order in orders:
            self.assertCountEqual(order, EVENTS)
            self.assertLess(order.index("add-node"), order.index("drain-node"))


def descendants(pid):
    found = []
    for file in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            found += map(int, file.read_text(encoding="utf-8").split())
    return found + [x for child in found for x in descendants(child)]


class Drill(unittest.TestCase):
    def start(self, *arguments, build="."):
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="troupe drill ")))
        return self.enterContext(
            Process("/usr/bin/python3", "-B", DRILL / "run.py", build, "--out", self.out,
                    f"--seed={SEED}", *arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                    text=True, env=os.environ))

    def skip_without_namespaces(self, drill, output):
        if drill.returncode == 2 and "needs root or user namespaces" in output:
            self.skipTest(output)

    def test_mistakes_are_named(self):
        for arguments, build, text in [(["--events", "flood"], ".", "unknown event 'flood'"),
                                       (["--events", "drain-node"], ".", "needs add-node"),
                                       ([], DRILL, "the build lacks")]:
            drill = self.start(*arguments, build=build)
            self.assertIn(text, drill.communicate(timeout=TIMEOUT)[0])
            self.assertEqual(drill.returncode, 2)

    def test_a_signal_ends_all_of_it(self):
        for how in (signal.SIGINT, signal.SIGKILL):
            drill = self.start("--no-browsers")
            wait_until(lambda: drill.poll() is not None or list(self.out.glob("*/logs/n3.log")),
                       "the nodes")
            processes = descendants(drill.pid)
            drill.send_signal(how)
            output = drill.communicate(timeout=TIMEOUT)[0]
            self.skip_without_namespaces(drill, output)
            self.assertGreater(len(processes), 6, output)
            wait_until(lambda: all(map(is_gone, processes)), "the end of all processes")
            self.assertFalse(os.path.exists("/run/drill") or os.path.exists("/run/netns/n3"))

    def test_a_short_drill_passes(self):
        # Other tests load the machine, so the nodes get more time than `make drill` gives them.
        drill = self.start("--events", "kill-node,kill-master", "--no-browsers", "--grace", "15")
        output = drill.communicate(timeout=4 * TIMEOUT)[0]
        print(output)
        self.skip_without_namespaces(drill, output)
        self.assertEqual(drill.returncode, 0, output)
        page = (self.out / f"seed-{SEED}" / "report.html").read_text(encoding="utf-8")
        self.assertIn('class="passed">passed', page)
        self.assertEqual(len(re.findall(r'class="event"', page)), 2)


if __name__ == "__main__":
    main()
