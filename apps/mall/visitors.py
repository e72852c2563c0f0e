#!/usr/bin/python3
"""Visitors who look at the items of a sale, with the usual drivers, at the ports of the nodes.

A look asks the load balancer for the stock, and is counted in Redis. With --password-file, it also
asks the SQL port for the price. A visitor whose look fails goes to the next node. Exits with 1 if
no look succeeds."""

import argparse
import http.client
import importlib.util
import json
import random
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import redis

HOST = "127.0.0.1"
VISITORS = 9
ITEMS = 8  # As many as `mall sale` has, and database.sh.
PAUSE = 0.1  # Seconds between two looks of a visitor, on average.
DEADLINE = 15  # Seconds for an answer. Longer than the nodes wait for a master.
PATIENCE = 60  # Seconds for the first look, on a slow machine.
FAILURES = (OSError, http.client.HTTPException, redis.RedisError)


class Visitor(threading.Thread):
    def __init__(self, number: int, options: argparse.Namespace) -> None:
        super().__init__(daemon=True)
        self.number = number
        self.options = options
        self.draw = random.Random(f"{options.seed} {number}")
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

    def visit(self, front_port: int, redis_port: int, sql_port: int | None = None) -> None:
        with (closing(http.client.HTTPConnection(HOST, front_port, timeout=DEADLINE)) as front,
              closing(redis.Redis(HOST, redis_port, socket_timeout=DEADLINE)) as counters,
              item_names(sql_port, self.options.password_file) as name_of):
            while self.stays():
                number = self.draw.randint(1, ITEMS)
                item = f"s{self.options.seed}-{number}"
                ask_for_stock(front, item)
                counters.zincrby("most-seen", 1, name_of(number))
                counters.set(f"last-seen:{self.number}", item, ex=600)
                self.looks += 1
                time.sleep(self.draw.uniform(0, 2 * PAUSE))


@contextmanager
def item_names(sql_port: int | None, password_file: Path) -> Iterator[Callable[[int], str]]:
    """Gives a function from the number of an item to its name. Errors of SQL become OSError."""
    if sql_port is None:
        yield "item {}".format
        return
    import pymysql  # Only a sale with SQL needs the package.

    def name_of(number: int) -> str:
        prices.execute("SELECT name, cents FROM items WHERE number = %s", (number,))
        return str(prices.fetchone()[0])

    password = password_file.read_text(encoding="utf-8").strip()
    try:
        with (pymysql.connect(host=HOST, port=sql_port, user="shop", password=password,
                              database="shop", autocommit=True, read_timeout=DEADLINE) as database,
              database.cursor() as prices):
            yield name_of
    except pymysql.MySQLError as why:
        raise OSError(f"SQL: {why}") from why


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
    parser.add_argument("--password-file", type=Path, help="of the SQL user")
    parser.add_argument("--node", type=int, nargs="+", action="append", required=True,
                        metavar="PORT", help="the ports of a node: FRONT REDIS [SQL]")
    options = parser.parse_args()
    has_sql = options.password_file is not None
    if any(len(ports) != (3 if has_sql else 2) for ports in options.node):
        parser.error("--node needs FRONT REDIS, or FRONT REDIS SQL together with --password-file")
    if has_sql and not importlib.util.find_spec("pymysql"):
        sys.exit("visitors of the SQL port need the package python3-pymysql")
    visitors = [Visitor(number, options) for number in range(VISITORS)]
    for visitor in visitors:
        visitor.start()
    for visitor in visitors:
        visitor.join()
    looks = sum(x.looks for x in visitors)
    if looks == 0:
        sys.exit(f"no visitor has seen an item: {visitors[0].last_failure}")
    protocols = "HTTP, SQL and Redis" if has_sql else "HTTP and Redis"
    print(f"{VISITORS} visitors looked at {looks} items, through {protocols}; "
          f"{sum(x.failures for x in visitors)} times one went to another node after an error")


if __name__ == "__main__":
    main()
