"""Each checkout ends paid or compensated, while nodes and workers die and the code changes.

Workers of both SDKs take turns, so each finishes flows that the other has begun."""

import itertools
import os
import signal
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from integration.flows.checkout_app import PRICE, CheckoutTest, with_lines
from integration.lib import LONG, main, wait_until
from integration.sdk.projects import Python, TypeScript

WAVE_COUNT = 10
WAVE_SIZE = 100 if LONG else 10
ORDERS = range(WAVE_COUNT * WAVE_SIZE)
# What happens to an order, by the last digit of its number. Others are just approved.
DECLINED, CANCELLED, CANCELLED_LATE = 1, 2, 3
FINAL_CODES = ("declined", "flow_cancelled")
NEW_STEP = {
    Python: ['if flow.patched("points"):',
             '    await flow.step("points", StockCalls.Add(Supply(item="points", count=1)))'],
    TypeScript: ['if (flow.patched("points"))',
                 '  await flow.step("points", StockCalls.Add({ item: "points", count: 1 }));']}


class CheckoutFaultsTest(CheckoutTest):
    def insist(self, method, /, **request):
        """Repeats a call at each node in turn, as a client does."""
        nodes = itertools.cycle(range(3))

        def answer():
            reply = self.attempt(method, node=next(nodes), **request)
            code = reply.get("failure", {}).get("code")
            return code in (None, *FINAL_CODES) and [code or reply]
        return wait_until(answer, f"{method} of {request}")[0]

    def place(self, number):
        self.insist("Order/Checkout", order=str(number), item="lamp",
                    card="declined" if number % 10 == DECLINED else "good")

    def settle(self, number):
        if number % 10 != CANCELLED:
            self.insist("Webhook/Receive", **self.webhook(str(number)))
        if number % 10 in (CANCELLED, CANCELLED_LATE):
            self.insist("Order/Cancel", order=str(number))

    def restart_node(self, node):
        self.end(self.pids()[node])
        time.sleep(3)  # Its shards get other masters.
        self.succeeds(self.up())

    def kill(self, worker):
        wait_until(lambda: self.provides(worker), "the worker")
        os.kill(worker.server(), signal.SIGKILL)

    def deploy(self, language, node):
        self.worker(language, node=node, supervised=True,
                    source=with_lines(language, NEW_STEP[language]))

    def test_the_net_charges_equal_the_paid_orders(self):
        self.start_payments("--delay", 0.3, "--fail", 0.1, "--lose", 0.1)
        self.begin(3)
        python = self.worker(Python, node=1, supervised=True)
        self.stock(len(ORDERS))
        # The first worker of each version is alone for a wave, which the other SDK then settles.
        faults = [
            partial(self.kill, python),
            lambda: (self.worker(TypeScript, node=2, supervised=True), python.end()),
            partial(self.restart_node, 0),
            lambda: self.kill(self.workers[1]),
            lambda: (self.deploy(Python, 0), self.restart_node(1)),
            lambda: self.workers[1].end(),
            lambda: (self.deploy(TypeScript, 1), self.kill(self.workers[2])),
            partial(self.restart_node, 2),
            lambda: self.kill(self.workers[3]),
            partial(self.restart_node, 0)]
        waves = [ORDERS[x:x + WAVE_SIZE] for x in ORDERS[::WAVE_SIZE]]
        with ThreadPoolExecutor(16) as pool:
            for fault, wave, earlier in zip(faults, waves, [[], *waves]):
                calls = [pool.submit(self.place, x) for x in wave]
                calls += [pool.submit(self.settle, x) for x in earlier]
                # The fault meets calls in progress, and the payments of the earlier wave.
                calls[-len(calls) // 4].result()
                fault()
                for call in calls:
                    call.result()
            list(pool.map(self.settle, waves[-1]))
            results = list(pool.map(lambda x: self.insist("Order/Result", order=str(x)), ORDERS))
        self.check_books([x if x in FINAL_CODES else "paid" for x in results])

    def check_books(self, outcomes):
        allowed = {DECLINED: ["declined"], CANCELLED: ["flow_cancelled"],
                   CANCELLED_LATE: ["flow_cancelled", "paid"]}
        for number, outcome in enumerate(outcomes):
            self.assertIn(outcome, allowed.get(number % 10, ["paid"]), number)
        paid = {str(x): PRICE for x in ORDERS if outcomes[x] == "paid"}
        ledger, shelf = self.ledger(), self.call("Stock/Read", item="lamp")
        self.assertEqual((ledger["orders"], ledger["net_cents"]), (paid, PRICE * len(paid)))
        self.assertEqual((shelf["reserved"], shelf["shipped"], shelf["available"]),
                         (0, len(paid), len(ORDERS) - len(paid)))
        self.assertGreater(ledger["attempts"], ledger["charges"] + outcomes.count("declined"))
        # The last four waves have met only the new code. The first three have ended before it.
        points = self.call("Stock/Read", item="points")["available"]
        self.assertGreaterEqual(points, outcomes[6 * WAVE_SIZE:].count("paid"))
        self.assertLessEqual(points, len(ORDERS) - 3 * WAVE_SIZE)
        self.assertEqual(self.ask("outbox failed"), [])
        print(f"{dict(Counter(outcomes))}; {ledger['attempts']} attempts to charge, "
              f"{ledger['charges']} charges, {points} orders with the new step")


if __name__ == "__main__":
    main()
