"""Seeded tests find the usual mistakes, and let correct apps pass."""

import itertools
import os
import unittest
from unittest import mock

from lab_pb2 import Text
from lab_troupe import BankBase, BankCalls, TicketBase, TicketCalls, TicketClient
from troupe import State, message_id_of, reply_of
from troupe.testing import Cluster, SeedFailed, check_seeds

A = Text(key="a")
charges = set()
numbers = itertools.count()


class Bank(BankBase):
    def Charge(self, request):
        charges.add(self.idempotency_key())
        return Text(text="paid")

    Wire = Charge

    def idempotency_key(self):
        return message_id_of(self)


class BankWithoutKey(Bank):
    def idempotency_key(self):
        return next(numbers)


class Ticket(TicketBase):
    state = State(Text)

    def Buy(self, request):
        self.later(BankCalls.Charge(request), on_reply=TicketCalls.Paid(request))
        self.later(TicketCalls.Expire(request), delay=30, name="hold")
        return request

    def Paid(self, request):
        self.cancel_timer("hold")
        self.state.text += "refunded" if self.state.text else reply_of(self, Text).text
        return request

    def Expire(self, request):
        self.state.text += "expired, "
        return request

    def Read(self, request):
        return self.state


class RacingTicket(Ticket):
    def Paid(self, request):
        self.cancel_timer("hold")
        self.state.text += "paid"
        return request


class ChargingTicket(Ticket):
    def Buy(self, request):
        charges.add(next(numbers))
        return request


class Relay(Ticket):
    def Buy(self, request):
        for key, text in itertools.product("bc", "123"):
            self.later(TicketCalls.Paid(Text(key=key, text=text)))
        self.later(TicketCalls.Expire(request), delay=30)
        return request

    def Paid(self, request):
        self.state.text += request.text
        return request

    def Expire(self, request):
        self.state.text = str(self.now)
        return request


def buy(cluster):
    charges.clear()
    TicketClient(cluster).Buy(A)
    cluster.advance(3600)
    assert len(charges) == 1, "charged twice"


def is_sold_once(cluster):
    return TicketClient(cluster).Read(A).text != "expired, paid"


class SeedsTest(unittest.TestCase):
    def failure_of(self, *classes):
        with self.assertRaises(SeedFailed) as caught:
            check_seeds(classes, buy, invariant=is_sold_once, seeds=100)
        return caught.exception

    def test_the_correct_app_passes(self):
        check_seeds([Ticket, Bank], buy, invariant=is_sold_once, seeds=300)

    def test_without_a_seed_the_mistakes_stay_hidden(self):
        buy(cluster := Cluster(RacingTicket, BankWithoutKey))
        self.assertEqual((TicketClient(cluster).Read(A).text, cluster.steps), ("paid", []))

    def test_a_charge_without_an_idempotency_key_is_found(self):
        self.assertRegex(str(self.failure_of(Ticket, BankWithoutKey)),
                         r"(?s)charged twice.*lab.Bank.Charge \(message .*\) loses its reply")

    def test_a_race_between_a_timer_and_a_reply_is_found(self):
        self.assertRegex(str(self.failure_of(RacingTicket, Bank)),
                         r"(?s)invariant.*is delayed.*Expire of 'a'.*Paid of 'a', with the reply")

    def test_an_outside_effect_of_a_turn_is_found(self):
        self.assertIn("its effects are lost", str(self.failure_of(ChargingTicket)))

    def test_the_printed_seed_repeats_the_run(self):
        first = self.failure_of(RacingTicket, Bank)
        self.assertIn(f"TROUPE_SEED={first.seed} ", str(first))
        with mock.patch.dict(os.environ, TROUPE_SEED=str(first.seed)):
            self.assertEqual(self.failure_of(RacingTicket, Bank).steps, first.steps)
        with mock.patch.dict(os.environ, TROUPE_SEED=str(first.seed - 1)):
            check_seeds([RacingTicket, Bank], buy, invariant=is_sold_once)

    def test_only_what_has_no_order_is_reordered_and_timers_are_never_early(self):
        orders, delays = set(), set()

        def relay(cluster):
            tickets, start = TicketClient(cluster), cluster.now
            tickets.Buy(A)
            cluster.advance(3600)
            orders.add(tuple("'b'" in x for x in cluster.steps if "Paid" in x and x[-4:] == "runs"))
            delays.add(float(tickets.Read(A).text) - start)
            self.assertEqual([tickets.Read(Text(key=x)).text for x in "bc"], ["123", "123"])

        check_seeds([Relay], relay)
        self.assertGreater(len(orders), 10)
        self.assertEqual(min(delays), 30)
        self.assertGreater(max(delays), 35)


if __name__ == "__main__":
    unittest.main()
