"""The wallets of the ticket shop are exact after a long outage, and after an upgrade.

Buyers pay for seats that they do not hold, so each payment must be refunded once. The cases of
upgrades exist if EARLIER_TROUPE is the path of release 0.3 or later, as in `make test-upgrade`."""

import contextlib
import itertools
import json
import os
import signal
import time
from functools import partial
from http.client import HTTPException

from integration.lib import (TROUPE, Workers, environment, http_text, is_gone, main, metric_values,
                             troupe, wait_until)
from integration.sdk.projects import Python, SdkTest

EARLIER = os.environ.get("EARLIER_TROUPE")
BUYERS = [f"buyer {x}" for x in range(16)]


class SagaTest(SdkTest):
    def begin(self, program, retention):
        self.settings = environment(TROUPE_ENTITY_RETENTION=f"{retention} s")
        self.first_up(3, "--shards", 3, "--program", program, env=self.settings)
        self.urls = [f"http://{x['http']}" for x in self.nodes()]
        self.worker(Python(), "tickets")
        self.payments = []

    def wallet(self, method, buyer, number=0):
        order = json.dumps({"buyer": buyer, "seat": f"{buyer} {number}"}).encode()
        url = f"{self.urls[number % 3]}/svc/tickets.Wallet/{method}"
        try:
            return int(json.loads(http_text(url, order))["spent"])
        except (OSError, HTTPException):
            time.sleep(0.05)
            return None

    @contextlib.contextmanager
    def sale(self):
        def pay(buyer, over):
            for number in itertools.takewhile(lambda _: not over.is_set(), itertools.count()):
                if self.wallet("Pay", buyer, number) is not None:
                    self.payments.append(buyer)

        with Workers(*(partial(pay, x) for x in BUYERS)) as workers:
            self.await_payments()
            yield
        workers.results()

    def await_payments(self):
        goal = len(self.payments) + 300
        wait_until(lambda: len(self.payments) > goal, "more payments")

    def suffer_outage(self, seconds):
        with self.sale():
            for pid in self.pids():
                os.kill(pid, signal.SIGKILL)
        wait_until(lambda: all(map(is_gone, self.pids())), "the end of all nodes")
        time.sleep(seconds)
        self.succeeds(self.up("--program", TROUPE, env=self.settings))

    def deleted_receipts(self):
        name = "troupe_router_outbox_receipts_deleted_total"
        return sum(metric_values(x.removeprefix("http://"), name)[0] for x in self.urls)

    def check_books(self):
        def spent_if_settled():
            outbox = troupe("shell", "--connect", self.nodes()[0]["link"], "--json", "-c", "outbox")
            spent = [self.wallet("Read", x) for x in BUYERS]
            return outbox.stdout.strip() == "[]" and None not in spent and max(spent) <= 0 and spent

        self.assertEqual(wait_until(spent_if_settled, "all refunds"), [0] * len(BUYERS))
        wait_until(self.deleted_receipts, "the deletion of receipts")
        print(f"{len(self.payments)} payments were refunded")

    def test_an_outage_of_ten_times_the_retention(self):
        self.begin(TROUPE, retention=1)
        for _ in range(2):
            self.suffer_outage(10)
            self.check_books()

    if EARLIER:
        def test_an_upgrade_node_by_node(self):
            self.begin(EARLIER, retention=30)
            with self.sale():
                for name in "n1", "n2", "n3":
                    self.succeeds(self.up("--rolling", "--program", TROUPE, "--watch", "1 s",
                                          "--only", name, env=self.settings))
                    self.await_payments()
            self.check_books()

        def test_an_upgrade_during_an_outage(self):
            self.begin(EARLIER, retention=30)
            self.suffer_outage(35)
            self.check_books()


if __name__ == "__main__":
    main()
