#!/usr/bin/python3
"""Visitors who look at the items of a sale, with the usual drivers, at the ports of the nodes.

A look asks the load balancer for the stock and the SQL port for the price, and is counted in
Redis. A visitor whose look fails goes to the next node. Exits with 1 if no look succeeds."""

import argparse
import http.client
import json
import random
import sys
import threading
import time
from contextlib import closing
from pathlib import Path

import pymysql
import redis

HOST = "127.0.0.1"
VISITORS = 9
ITEMS = 8  # As many as `mall sale` has, and database.sh.
PAUSE = 0.1  # Seconds between two looks of a visitor, on average.
DEADLINE = 15  # Seconds for an answer. Longer than the nodes wait for a master.
PATIENCE = 60  # Seconds for the first look, on a slow machine.
FAILURES = (OSError, http.client.HTTPException, redis.RedisError, pymysql.MySQLError)


class Visitor(threading.Thread):
    def __init__(self, number: int, options: argparse.Namespace) -> None:
        super().__init__(daemon=True)
        self.number = number
        self.options = options
        self.begin = time.monotonic()
        self.looks = 0
        self.failures = 0
        self.last_failure = ""

    def stays(self) -> bool:
        length = self.options.seconds + (0 if self.looks else PATIENCE)
        return time.monotonic() - self.begin < length

    def run(self) -> None:
        nodes = self.options.node
        while self.stays():
            try:
                self.visit(*nodes[(self.number + self.failures) % len(nodes)])
            except FAILURES as why:
                self.failures += 1
                self.last_failure = repr(why)
                time.sleep(PAUSE)

    def visit(self, front_port: int, redis_port: int, sql_port: int) -> None:
        password = self.options.password_file.read_text(encoding="utf-8").strip()
        with (closing(http.client.HTTPConnection(HOST, front_port, timeout=DEADLINE)) as front,
              closing(redis.Redis(HOST, redis_port, socket_timeout=DEADLINE)) as counters,
              pymysql.connect(host=HOST, port=sql_port, user="shop", password=password,
                              database="shop", autocommit=True, read_timeout=DEADLINE) as database,
              database.cursor() as prices):
            while self.stays():
                number = random.randint(1, ITEMS)
                item = f"s{self.options.seed}-{number}"
                ask_for_stock(front, item)
                prices.execute("SELECT name, cents FROM items WHERE number = %s", (number,))
                name, _ = prices.fetchone()
                counters.zincrby("most-seen", 1, name)
                counters.set(f"last-seen:{self.number}", item, ex=600)
                self.looks += 1
                time.sleep(random.uniform(0, 2 * PAUSE))


def ask_for_stock(front: http.client.HTTPConnection, item: str) -> None:
    front.request("POST", "/stock", json.dumps({"item": item}).encode(),
                  {"Content-Type": "application/json"})
    response = front.getresponse()
    body = response.read()
    if response.status != 200:
        raise http.client.HTTPException(f"status {response.status}: {body!r}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, required=True, help="that of the sale")
    parser.add_argument("--seconds", type=int, required=True)
    parser.add_argument("--password-file", type=Path, required=True, help="of the SQL user")
    parser.add_argument("--node", type=int, nargs=3, action="append", required=True,
                        metavar=("FRONT", "REDIS", "SQL"), help="the ports of a node")
    options = parser.parse_args()
    visitors = [Visitor(number, options) for number in range(VISITORS)]
    for visitor in visitors:
        visitor.start()
    for visitor in visitors:
        visitor.join()
    looks = sum(x.looks for x in visitors)
    if looks == 0:
        sys.exit(f"no visitor has seen an item: {visitors[0].last_failure}")
    print(f"{VISITORS} visitors looked at {looks} items, through HTTP, SQL and Redis; "
          f"{sum(x.failures for x in visitors)} times one went to another node after an error")


if __name__ == "__main__":
    main()
