"""Light load on each part of a cluster. The data stays bounded, except for the orders."""

import http.client
import itertools
import json
import random
import subprocess
from collections import Counter
from functools import partial

from integration.lib import Connection, OriginHandler, RespError, Workers, run_program
from integration.lib.seeds import SEED

KEYS = 500
PAUSE = 0.1  # Between two steps of one kind.


class Refused(Exception):
    """A node has answered with an error, as it may during a fault."""


class Receiver(OriginHandler):
    """The server behind the load balancer, and the target of jobs and alerts."""
    protocol_version = "HTTP/1.1"

    def answer(self):
        self.read_body()
        self.server.paths[self.path] += 1
        self.reply()

    do_GET = do_POST = answer


class Load(Workers):
    """One thread for each kind of step. Each step connects anew, to any node."""

    def __init__(self, nodes, key):
        self.nodes, self.key = nodes, key
        self.done = Counter()
        self.last_errors = {}
        self.orders = []  # Acknowledged.
        self.numbers = itertools.count()
        self.steps = (self.redis, self.entity, self.session, self.front, self.sql, self.monitor)
        super().__init__(*(partial(self.repeat, x) for x in self.steps))

    def counts(self):
        return {step.__name__: self.done[step.__name__] for step in self.steps}

    def repeat(self, step, stopping):
        pause = 1 if step in (self.sql, self.monitor) else PAUSE
        draw = random.Random(f"{SEED} {step.__name__}")
        while not stopping.wait(pause):
            try:
                step(draw.choice(self.nodes), draw.randrange(KEYS))
                self.done[step.__name__] += 1
            except (OSError, RespError, Refused, http.client.HTTPException,
                    subprocess.SubprocessError) as why:
                self.last_errors[step.__name__] = f"{why} {getattr(why, 'stderr', '')}"

    def request(self, port, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
        try:
            connection.request(method, path, body, {
                "Authorization": f"Bearer {self.key}", "Content-Type": "application/json"})
            reply = connection.getresponse()
            text = reply.read().decode()
        finally:
            connection.close()
        if reply.status >= 300:
            raise Refused(f"{reply.status} {text}")
        return text

    def call(self, node, method, **fields):
        return json.loads(self.request(
            node.http, "POST", f"/svc/mall.Inventory/{method}", json.dumps(fields)))

    def redis(self, node, number):
        with Connection(f"127.0.0.1:{node.resp}", 5) as redis:
            redis.command("AUTH", self.key)
            redis.command("SET", f"text{number}", "v" * number, "EX", 90)
            redis.command("HSET", f"hash{number % 20}", number, number)
            redis.command("HDEL", f"hash{number % 20}", (number + 20) % KEYS)
            redis.command("READONLY")
            redis.command("GET", f"text{number}")

    def entity(self, node, number):
        item, order = f"item{number % 8}", f"order{next(self.numbers)}"
        self.call(node, "Stock", item=item, initial=10**9)
        reply = self.call(node, "Reserve", item=item, order=order, buyer="ann", quantity=1)
        if reply.get("outcome") != "RESERVED":
            raise Refused(reply)
        self.orders.append((item, order))

    def session(self, node, number):
        self.request(node.http, "PUT", f"/sessions/browser-{number}?idle=70")
        self.request(node.http, "PUT", f"/sessions/browser-{number}/user", "ann")

    def front(self, node, _):
        self.request(node.front, "GET", "/page")

    def sql(self, node, number):
        run_program("mariadb", "--no-defaults", "-h127.0.0.1", f"-P{node.sql}", "-uapp",
                    "-pa", "app",
                    "-e", f"replace into written values ({number}); select count(*) from written",
                    timeout=5, check=True)

    def monitor(self, node, number):
        paths = ("/metrics", "/api/status", "/api/shards", "/api/journal", "/api/alerts", "/")
        self.request(node.http, "GET", paths[number % len(paths)])
