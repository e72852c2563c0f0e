"""The app in examples/checkout, with its payment server."""

import base64
import hmac
import json
import re
import sys

from integration.flows.apps import APPS, AppTest, project_of
from integration.lib import environment, http_text, is_listening, wait_until

SECRET = "a secret of the test"
PRICE = 40


def with_lines(language, lines):
    """The app's code, with more lines before the flow waits for the approval."""
    source = project_of(language, "checkout").source("checkout")
    changed, count = re.subn(
        r'(?m)^( *)(?=await flow\.signal\("approved")',
        lambda x: "".join(f"{x[1]}{line}\n" for line in lines) + x[1], source)
    assert count == 1, "the example has changed"
    return changed


class CheckoutTest(AppTest):
    app, services = "checkout", ("Order", "Stock", "Payments", "Webhook")

    def start_payments(self, *flags):
        """It is fast and reliable, unless the flags say otherwise."""
        port = self.base + 40
        self.payments = f"http://127.0.0.1:{port}"
        self.variables.update(PAYMENTS_URL=self.payments, WEBHOOK_SECRET=SECRET)
        self.spawn(sys.executable, APPS["checkout"] / "payment_server.py", "--port", port,
                   "--webhook", f"http://127.0.0.1:{self.base + 41}/webhook",
                   "--delay", 0, "--fail", 0, "--lose", 0, *flags, log=self.folder / "payments",
                   env=environment(WEBHOOK_SECRET=SECRET, no_proxy="127.0.0.1"))
        wait_until(lambda: is_listening(port), "the payment server")

    def ledger(self):
        return json.loads(http_text(f"{self.payments}/ledger"))

    def stock(self, count, item="lamp"):
        self.call("Stock/Add", item=item, count=count, cents=PRICE)

    def start_order(self, order):
        self.call("Order/Checkout", order=order, item="lamp")
        self.await_reply({"waits_for": ["approved"]}, "Order/Status", order=order)

    @staticmethod
    def webhook(order):
        """The request of Webhook/Receive that approves the order."""
        body = json.dumps({"order": order}).encode()
        signature = hmac.new(SECRET.encode(), body, "sha256").hexdigest().encode()
        return {"method": "POST", "body": base64.b64encode(body).decode(),
                "fields": [{"name": "x-signature", "value": base64.b64encode(signature).decode()}]}
