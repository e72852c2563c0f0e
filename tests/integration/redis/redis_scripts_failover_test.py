"""Scripts are executed once and are not forgotten while masters are killed.

LONG=1 uses 100,000 jobs and 10,000 items, and kills five masters."""

import hashlib
import json
import queue
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from integration.lib import (LONG, TIMEOUT, Connection, RespError, main, node_environment, slot_of,
                             wait_until)
from integration.redis.cluster import RedisClusterTest

HERE = Path(__file__).parent / "redis_libraries"
JOBS = 100_000 if LONG else 1_000
ITEMS = 10_000 if LONG else 1_500
KILLS = 5 if LONG else 1
CLIENTS = 64
SELL = """
if tonumber(redis.call('get', KEYS[1])) <= 0 then return 0 end
redis.call('decr', KEYS[1])
return redis.call('rpush', KEYS[2], ARGV[1])"""


class Sale:
    """What the buyers know. They buy only as much as is allowed, so each kill meets a sale."""

    def __init__(self, digest, addresses):
        self.digest = digest
        self.addresses = addresses
        self.lock = threading.Condition()
        self.sold = {}  # The place in the list of orders, by the name of the order.
        self.unknown = set()
        self.errors = []
        self.lives = [0] * len(addresses)  # Odd from before a kill until the node is back.
        self.allowed = 0
        self.due_at = 0  # After so many sales, the next kill is due.
        self.is_due = threading.Event()
        self.is_over = False

    def allow(self, count):
        with self.lock:
            self.allowed = count
            self.lock.notify_all()

    def wait_for_turn(self, node):
        """Returns the life of the node."""
        with self.lock:
            self.lock.wait_for(lambda: self.is_over or (
                len(self.sold) < self.allowed and self.lives[node] % 2 == 0), TIMEOUT)
            return self.lives[node]

    def buy(self, buyer):
        node = buyer % len(self.addresses)
        connection, connected_in = None, None
        for attempt in range(2 * ITEMS):
            life = self.wait_for_turn(node)
            order = f"{buyer}-{attempt}"
            try:
                if self.is_over:
                    break
                if connected_in != life:
                    if connection:
                        connection.close()
                    connection, connected_in = Connection(self.addresses[node], TIMEOUT), life
                place = connection.command("EVALSHA", self.digest, 2, "{sale}stock",
                                           "{sale}orders", order)
            except (OSError, RespError) as trouble:
                self.unknown.add(order)
                if isinstance(trouble, RespError) or self.lives[node] == life:
                    self.errors.append(f"node {node + 1}: {trouble!r}")
                    break
                continue
            if place == 0:
                break
            self.sold[order] = place
            if len(self.sold) >= self.due_at:
                self.is_due.set()
        if connection:
            connection.close()


class ScriptsInFailovers(RedisClusterTest):
    def test_a_script_sells_each_item_once(self):
        with Connection(self.addresses[0], TIMEOUT) as connection:
            connection.command("SET", "{sale}stock", ITEMS)
            sale = Sale(connection.command("SCRIPT", "LOAD", SELL), self.addresses)
        part = ITEMS // (KILLS + 1)
        with ThreadPoolExecutor(CLIENTS) as pool:
            buyers = [pool.submit(sale.buy, buyer) for buyer in range(CLIENTS)]
            try:
                for kill in range(1, KILLS + 1):
                    self.kill_during(sale, (kill - 1) * part + part // 4, kill * part)
                sale.allow(ITEMS + 1)
                for buyer in buyers:
                    buyer.result(TIMEOUT)
            finally:
                sale.is_over = True
                sale.allow(0)
        self.assertEqual(sale.errors, [])
        with Connection(self.addresses[1], TIMEOUT) as connection:
            self.assertEqual(connection.command("GET", "{sale}stock"), "0")
            orders = connection.command("LRANGE", "{sale}orders", 0, -1)
        self.assertEqual((len(orders), len(set(orders))), (ITEMS, ITEMS))
        self.assertEqual({order: place for place, order in enumerate(orders, 1)
                          if order not in sale.unknown}, sale.sold)
        print(f"{ITEMS} sold through {KILLS} kills; killed nodes left {len(sale.unknown)} unknown")

    def kill_during(self, sale, sold_before, sold_after):
        node = self.master_of(slot_of("sale"))
        pid = self.pids()[node]
        sale.due_at = max(sold_before, len(sale.sold) + 1)
        sale.is_due.clear()
        sale.allow(sold_after)
        self.assertTrue(sale.is_due.wait(TIMEOUT), sale.errors)
        sale.lives[node] += 1
        self.end(pid)
        wait_until(lambda: len(sale.sold) >= sold_after or sale.errors, "sales without the master")
        self.restart()
        sale.lives[node] += 1

    def test_bullmq_loses_no_job(self):
        with_packages = node_environment("redis/redis_libraries")
        if with_packages is None:
            self.skipTest("BullMQ is not there")
        slot = self.shell("redis limit --database 1")["slot"]
        urls = [f"redis://{address}/1" for address in self.addresses]
        killed = set()
        process = self.spawn("node", HERE / "many_jobs.js", JOBS, KILLS + 1, *urls, piped=True,
                             env=with_packages)
        lines = queue.Queue()
        threading.Thread(target=lambda: [*map(lines.put, process.stdout), lines.put("ended")],
                         daemon=True).start()
        for kill in range(KILLS):
            node = self.master_of(slot)
            pid = self.pids()[node]
            killed.add(urls[node])
            while int(lines.get(timeout=TIMEOUT)) < (kill + 0.25) * JOBS / (KILLS + 1):
                pass
            self.end(pid)
            self.restart()
            print(file=process.stdin, flush=True)
        while (line := lines.get(timeout=TIMEOUT)).strip().isdecimal():
            pass
        summary = json.loads(line)
        print(f"{JOBS} jobs through {KILLS} kills: {summary}")
        self.assertEqual((summary["lost"], summary["completed"], summary["failed"]), (0, JOBS, 0))
        self.assertLessEqual(set(summary["errors"]), killed)

    def test_each_node_knows_a_script_also_after_a_restart_of_all(self):
        with Connection(self.addresses[0], TIMEOUT) as connection:
            loaded = connection.command("SCRIPT", "LOAD", "return 'loaded'")
            evaluated = connection.command("EVAL", "return redis.sha1hex(ARGV[1])", 0,
                                           "return redis.sha1hex(ARGV[1])")
            self.loads_and_calls_at_once(connection)
            self.assertRaisesRegex(RespError, "ran too long", connection.command, "EVAL",
                                   "redis.call('set', KEYS[1], 1) while true do end", 1, "never")
            self.assertIsNone(connection.command("GET", "never"))
        for is_restarted in (False, True):
            for address in self.addresses:
                with Connection(address, TIMEOUT) as connection:
                    self.assertEqual(connection.command("EVALSHA", loaded, 0), "loaded")
                    self.assertEqual(len(connection.command("EVALSHA", evaluated, 1, "k", "")), 40)
            if not is_restarted:
                for pid in self.pids():
                    self.end(pid)
                self.restart()
        with Connection(self.addresses[0], TIMEOUT) as one, \
                Connection(self.addresses[1], TIMEOUT) as other:
            self.assertEqual(one.command("SCRIPT", "FLUSH"), "OK")
            self.assertEqual(other.command("SCRIPT", "EXISTS", loaded, evaluated), [0, 0])
            self.assertRaisesRegex(RespError, "^NOSCRIPT", other.command, "EVALSHA", loaded, 0)

    def loads_and_calls_at_once(self, connection):
        one, two = (hashlib.sha1(b"return %d" % n).hexdigest() for n in (1, 2))
        connection.socket.sendall(
            f"SCRIPT LOAD 'return 1'\r\nEVALSHA {one} 0\r\n"
            f"MULTI\r\nSCRIPT LOAD 'return 2'\r\nEVALSHA {two} 0\r\nEXEC\r\n".encode())
        self.assertEqual([connection.read() for _ in range(6)],
                         [one, 1, "OK", "QUEUED", "QUEUED", [two, 2]])


if __name__ == "__main__":
    main()
