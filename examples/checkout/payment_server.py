#!/usr/bin/env python3
"""A payment API that is slow, fails, and honours idempotency keys. It forgets all when it ends.

POST /charges    {"order", "card", "cents"} gives {"charge": ID}, or 402 for the card "declined"
POST /refunds    {"order"} returns all that the order has paid, and declines its later charges
POST /approvals  {"order"} acts as the buyer: the shop gets this body as a webhook
GET  /ledger     gives {"net_cents", "orders": {ORDER: CENTS}, "charges", "attempts"}

A repeated charge with the same header Idempotency-Key gets the first answer. The webhook's header
X-Signature has the HMAC-SHA256 of its body in hex, with the key in $WEBHOOK_SECRET.
"""

import argparse
import hmac
import json
import os
import random
import threading
import time
import urllib.request
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Answer = tuple[int, dict[str, Any]]


class Ledger:
    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.paid: Counter[str] = Counter()
        self.refunded: set[str] = set()
        self.answers: dict[str, Answer] = {}  # By idempotency key.
        self.attempts: Counter[str] = Counter()  # To charge, by order.
        self.charges = 0

    def count_attempt(self, order: str) -> int:
        with self.lock:
            self.attempts[order] += 1
            return self.attempts[order]

    def charge(self, order: str, card: str, cents: int, key: str) -> Answer:
        with self.lock:
            if key in self.answers:
                return self.answers[key]
            if card == "declined" or order in self.refunded:
                return 402, {"error": "the card is declined"}
            self.paid[order] += cents
            self.charges += 1
            answer = 200, {"charge": f"ch_{self.charges}"}
            if key:
                self.answers[key] = answer
            return answer

    def refund(self, order: str) -> Answer:
        with self.lock:
            self.refunded.add(order)
            return 200, {"cents": self.paid.pop(order, 0)}

    def summary(self) -> Answer:
        with self.lock:
            return 200, {"net_cents": self.paid.total(), "orders": dict(self.paid),
                         "charges": self.charges, "attempts": self.attempts.total()}


class Server(ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self, flags: argparse.Namespace, secret: bytes) -> None:
        super().__init__(("127.0.0.1", flags.port), Handler)
        self.flags, self.secret, self.ledger = flags, secret, Ledger()


class Handler(BaseHTTPRequestHandler):
    server: Server
    timeout = 30

    def do_GET(self) -> None:
        self.respond(self.server.ledger.summary() if self.path == "/ledger" else (404, {}))

    def do_POST(self) -> None:
        try:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            answer = self.perform(str(body["order"]), body)
        except (KeyError, TypeError, ValueError) as error:
            answer = 400, {"error": repr(error)}
        if self.path == "/approvals" or random.random() >= self.server.flags.lose:
            self.respond(answer)

    def perform(self, order: str, body: dict[str, Any]) -> Answer:
        flags, ledger = self.server.flags, self.server.ledger
        if self.path == "/approvals":
            return self.send_webhook(json.dumps({"order": order}).encode())
        if self.path not in ("/charges", "/refunds"):
            return 404, {}
        is_early = self.path == "/charges" and ledger.count_attempt(order) <= flags.fail_first
        if is_early or random.random() < flags.fail:
            return 503, {"error": "try again"}
        time.sleep(flags.delay)
        if self.path == "/refunds":
            return ledger.refund(order)
        return ledger.charge(order, body.get("card", ""), int(body.get("cents", 0)),
                             self.headers.get("Idempotency-Key", ""))

    def send_webhook(self, body: bytes) -> Answer:
        signature = hmac.new(self.server.secret, body, "sha256").hexdigest()
        request = urllib.request.Request(self.server.flags.webhook, body, {
            "Content-Type": "application/json", "X-Signature": signature})
        try:
            with urllib.request.urlopen(request, timeout=30):
                return 200, {}
        except OSError as error:
            return 502, {"error": f"the webhook has failed: {error}"}

    def respond(self, answer: Answer) -> None:
        content = json.dumps(answer[1]).encode() + b"\n"
        self.send_response(answer[0])
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--port", type=int, default=8090, help="where it listens [8090]")
    parser.add_argument("--webhook", metavar="URL", default="http://127.0.0.1:8080/webhook",
                        help="the shop's address [%(default)s]")
    parser.add_argument("--delay", metavar="SECONDS", type=float, default=2,
                        help="how long a charge or a refund takes [2]")
    parser.add_argument("--fail", metavar="SHARE", type=float, default=0.2,
                        help="how many of them get 503, without an effect [0.2]")
    parser.add_argument("--lose", metavar="SHARE", type=float, default=0.1,
                        help="how many of their responses are lost, after the effect [0.1]")
    parser.add_argument("--fail-first", metavar="COUNT", type=int, default=0,
                        help="each order's first attempts to charge get 503 [0]")
    flags = parser.parse_args()
    if not (secret := os.environ.get("WEBHOOK_SECRET")):
        parser.error("set WEBHOOK_SECRET, here and for the shop")
    Server(flags, secret.encode()).serve_forever()


if __name__ == "__main__":
    main()
