"""A slow receiver of a message is not taken for one that is down, and a dead one is noticed."""

import os
import signal
import time

from integration.flows.checkout_app import PRICE, CheckoutTest
from integration.flows.chores_app import QUICK_ALERTS, ChoresTest
from integration.lib import LONG, TIMEOUT, is_gone, main, troupe, wait_until
from integration.sdk.projects import Python, TypeScript

PAYMENT_SECONDS = 90 if LONG else 12  # Longer than the 10 s of outbox.deadline.


class PythonPayments(CheckoutTest):
    language = Python

    def pay(self, *flags):
        """Returns the seconds from the approval to the receipt."""
        self.start_payments(*flags)
        self.begin()
        self.worker(self.language)
        self.stock(1)
        self.start_order("a")
        begin = time.monotonic()
        self.call("Webhook/Receive", **self.webhook("a"))
        self.await_reply({"cents": PRICE}, "Order/Result", order="a")
        return time.monotonic() - begin

    def test_a_slow_payment_runs_once(self):
        seconds = self.pay("--delay", PAYMENT_SECONDS)
        self.assertEqual(self.ledger(), {"net_cents": PRICE, "orders": {"a": PRICE}, "charges": 1,
                                         "attempts": 1})
        print(f"a payment of {PAYMENT_SECONDS} s was complete after {seconds:.1f} s")

    def test_each_retry_after_a_503_runs(self):
        seconds = self.pay("--fail-first", 2)
        self.assertEqual(self.ledger()["attempts"], 3)
        print(f"after two 503s, the order was paid in {seconds:.2f} s")
        if LONG:
            self.assertLess(seconds, 3)


class TypeScriptPayments(PythonPayments):
    language = TypeScript


class PythonChores(ChoresTest):
    language = Python

    def await_timeouts(self, count):
        wait_until(lambda: any(x["failures"] >= count for x in self.ask("outbox")), "timeouts")

    def test_a_stopping_worker_finishes_its_message(self):
        # Calls get 20 s, and `run` waits 30 s for a node that does not answer.
        self.begin(**{} if LONG else {"TROUPE_PROVIDER_FINISH_CALLS": "100ms",
                                      "TROUPE_PROVIDER_LEASE": "2s"})
        first = self.worker(self.language)
        release = self.hold("slow")
        self.worker(self.language)
        first.process.terminate()
        wait_until(lambda: not self.provides(first), "the withdrawal")
        self.call("Job/Send", name="other", method="Do")
        self.await_reply({"done": 1}, "Job/Read", name="other")
        time.sleep(45 if LONG else 3)
        self.assertIsNone(first.process.poll())
        release.set()
        self.assertEqual(first.process.wait(TIMEOUT), 0)
        self.await_reply({"done": 1}, "Job/Read", name="slow")
        self.assertEqual(len(self.keys["slow"]), 1)

    def test_a_second_signal_ends_a_worker_with_its_message(self):
        self.begin()
        worker = self.worker(self.language)
        server = worker.server()
        self.hold("slow")
        worker.process.terminate()
        wait_until(lambda: not self.provides(worker), "the withdrawal")
        worker.process.terminate()
        worker.process.wait(3 if LONG else TIMEOUT)
        wait_until(lambda: is_gone(server), "the end of the server")

    def test_a_dead_or_silent_worker_is_noticed(self):
        self.begin()
        victim = self.worker(self.language)
        for how in signal.SIGKILL, signal.SIGSTOP:
            release = self.hold(how.name)
            heir = self.worker(self.language)
            begin = time.monotonic()
            os.kill(victim.server(), how)
            self.await_requests(how.name, 2)
            seconds = time.monotonic() - begin
            print(f"after {how.name}, another worker had the message in {seconds:.1f} s")
            if LONG:
                self.assertLess(seconds, 10)
            victim.end()
            release.set()
            self.await_reply({"done": 1}, "Job/Read", name=how.name)
            self.assertEqual(len(set(self.keys[how.name])), 1)
            victim = heir

    def test_timeouts_raise_an_alert_and_are_not_given_up(self):
        self.begin(TROUPE_OUTBOX_FAILING_MAX="1s", **QUICK_ALERTS)
        self.worker(self.language)
        release = self.hold("slow", "Brief")
        self.await_alert("chores.Work", "Brief")
        self.await_timeouts(4)
        release.set()
        self.await_reply({"done": 1}, "Job/Read", name="slow")
        self.assertEqual(self.ask("outbox failed"), [])

    def test_explain_names_the_deadline_that_applies(self):
        def await_explained(method, text):
            wait_until(lambda: text in troupe("shell", "--connect", self.nodes()[0]["link"], "-c",
                                              f"explain chores.Work {method}").stdout, text)
        self.begin()
        self.worker(self.language)
        await_explained("Do", "5 min")
        self.ask("service set chores.Work deadline=300ms")
        await_explained("Do", "300 ms")
        await_explained("Do", "5 min")
        release = self.hold("unhurried")
        time.sleep(1.5)
        release.set()
        self.await_reply({"done": 1}, "Job/Read", name="unhurried")
        self.assertEqual(len(self.keys["unhurried"]), 1)
        self.ask("service set chores.Work message_deadline=700ms")
        await_explained("Do", "700 ms")
        self.hold("hurried")
        self.await_timeouts(3)


class TypeScriptChores(PythonChores):
    language = TypeScript


if __name__ == "__main__":
    main()
