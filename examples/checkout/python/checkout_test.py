"""Whatever goes wrong, each order ends either paid and shipped, or with neither."""

import hmac
import unittest
from contextlib import suppress

import checkout
from checkout_pb2 import OrderId, Purchase, Supply
from checkout_troupe import OrderClient, StockClient, WebhookClient
from troupe import Failure, http_pb2, message_id_of
from troupe.testing import Cluster, check_seeds

LAMPS = Supply(item="lamp", count=5, cents=4000)
charges = {}  # The order of each idempotency key.


class Payments(checkout.Payments):
    def post(self, path, bill):
        if path == "/refunds":
            for key in [x for x, order in charges.items() if order == bill.order]:
                del charges[key]
        elif bill.card == "declined":
            raise Failure("declined")
        else:
            charges[message_id_of(self)] = bill.order
        return {"charge": "ch_1"}


def webhook(cluster, order, secret=b"secret"):
    body = b'{"order": "%b"}' % order.encode()
    signature = hmac.new(secret, body, "sha256").hexdigest().encode()
    return WebhookClient(cluster).Receive(http_pb2.Request(
        method="POST", body=body, fields=[{"name": "x-signature", "value": signature}])).status


def sale(cluster):
    charges.clear()
    orders, paid = OrderClient(cluster), []
    StockClient(cluster).Add(LAMPS)
    names = "visa", "declined", "cancelled", "unapproved"
    for name in names:
        orders.Checkout(Purchase(order=name, item="lamp", card=name))
        webhook(cluster, name, b"forged" if name == "unapproved" else b"secret")
    orders.Cancel(OrderId(order="cancelled"))
    for name in names:
        with suppress(Failure):
            orders.Result(OrderId(order=name), timeout=3600)
            paid.append(name)
    assert paid in (["visa"], ["visa", "cancelled"]), paid  # A cancellation can be too late.
    assert sorted(charges.values()) == sorted(paid), charges
    shelf = StockClient(cluster).Read(LAMPS)
    assert (shelf.reserved, shelf.shipped) == (0, len(paid)), shelf


def ships_only_what_is_paid(cluster):
    return StockClient(cluster).Read(LAMPS).shipped <= len(charges)


class CheckoutTest(unittest.TestCase):
    classes = checkout.Order, checkout.Stock, checkout.Webhook, Payments

    def setUp(self):
        checkout.WEBHOOK_SECRET = b"secret"

    def test_the_books_are_right_for_each_seed(self):
        check_seeds(self.classes, sale, invariant=ships_only_what_is_paid)

    def test_only_the_payment_server_can_approve(self):
        cluster = Cluster(*self.classes)
        self.assertEqual([webhook(cluster, "1", x) for x in (b"forged", b"secret")], [403, 204])


if __name__ == "__main__":
    unittest.main()
