"""An order reserves an item, waits for the buyer's approval, charges the card, and ships.

If a step fails, or the order is cancelled before it ships, the earlier steps are undone.
"""

import hmac
import json
import os
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from checkout_pb2 import Bill, OrderId, Purchase, Receipt, Shelf, Supply
from checkout_troupe import (OrderBase, OrderCalls, PaymentsBase, PaymentsCalls, StockBase,
                             StockCalls, WebhookBase)
from google.protobuf.empty_pb2 import Empty
from troupe import Failure, Flow, State, http_pb2, message_id_of, send_signal

PAYMENTS_URL = os.environ.get("PAYMENTS_URL", "http://127.0.0.1:8090")
WEBHOOK_SECRET = os.environ.get("WEBHOOK_SECRET", "").encode()


class Order(OrderBase):
    async def Checkout(self, flow: Flow, purchase: Purchase) -> Receipt:
        bill = await flow.step("reserve", StockCalls.Reserve(purchase))
        try:
            await flow.signal("approved", timeout=15 * 60)
            try:
                receipt = await flow.step("charge", PaymentsCalls.Charge(bill))
                await flow.step("ship", StockCalls.Ship(purchase))
                return receipt
            except Failure:
                await flow.step("refund", PaymentsCalls.Refund(bill))
                raise
        except Failure:
            await flow.step("release", StockCalls.Release(purchase))
            raise

    def Approve(self, order: OrderId) -> Empty:
        send_signal(self, OrderCalls.Checkout, "approved")
        return Empty()


class Stock(StockBase):
    shelf = State(Shelf)

    def Add(self, supply: Supply) -> Shelf:
        self.shelf.available += supply.count
        self.shelf.cents = supply.cents
        return self.shelf

    def Read(self, supply: Supply) -> Shelf:
        return self.shelf

    def Reserve(self, purchase: Purchase) -> Bill:
        if not self.shelf.available:
            raise Failure("sold_out", f"there is no {self.key} left")
        self.shelf.available -= 1
        self.shelf.reserved += 1
        return Bill(order=purchase.order, card=purchase.card, cents=self.shelf.cents)

    def Release(self, purchase: Purchase) -> Shelf:
        self.shelf.reserved -= 1
        self.shelf.available += 1
        return self.shelf

    def Ship(self, purchase: Purchase) -> Shelf:
        self.shelf.reserved -= 1
        self.shelf.shipped += 1
        return self.shelf


class Payments(PaymentsBase):
    def Charge(self, bill: Bill) -> Receipt:
        return Receipt(charge=self.post("/charges", bill)["charge"], cents=bill.cents)

    def Refund(self, bill: Bill) -> Empty:
        self.post("/refunds", bill)
        return Empty()

    def post(self, path: str, bill: Bill) -> Any:
        """After any exception but a Failure, troupe tries again, with the same message id."""
        body = json.dumps({"order": bill.order, "card": bill.card, "cents": bill.cents}).encode()
        request = Request(PAYMENTS_URL + path, body, {"Idempotency-Key": message_id_of(self)})
        try:
            with urlopen(request, timeout=240) as response:
                return json.load(response)
        except HTTPError as error:
            if error.code == 402:
                raise Failure("declined", "the card is declined") from None
            raise


class Webhook(WebhookBase):
    def Receive(self, request: http_pb2.Request) -> http_pb2.Response:
        signature = next((x.value for x in request.fields if x.name == "x-signature"), b"")
        expected = hmac.new(WEBHOOK_SECRET, request.body, "sha256").hexdigest().encode()
        if not WEBHOOK_SECRET or not hmac.compare_digest(signature, expected):
            return http_pb2.Response(status=403)
        self.later(OrderCalls.Approve(OrderId(order=json.loads(request.body)["order"])))
        return http_pb2.Response(status=204)
