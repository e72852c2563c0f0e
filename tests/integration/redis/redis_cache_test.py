"""A cache gets ten times its budget, stays within 120 % of it, and keeps its hot keys. The keys of
other databases stay.

LONG=1 uses a budget of 100 MB and 1 GB of writes, instead of 2 MB and 20 MB."""

import concurrent.futures
import random
import time

from integration.backups.backed_up import BackedUpTest, send_all
from integration.lib import LONG, TIMEOUT, Connection, main

BUDGET = 100_000_000 if LONG else 2_000_000
CACHE = 5
WRITERS = 4
BATCH = 20
HOT = [f"hot:{i}" for i in range(50)]
OTHERS = [f"session:{i}" for i in range(1000)]
TEXT = random.Random(1).randbytes(1 << 19).hex()


def write(address, name):
    """Returns the number of keys."""
    sizes = random.Random(name)
    written = count = 0
    with Connection(address, TIMEOUT) as client:
        client.command("SELECT", CACHE)
        while written < 10 * BUDGET / WRITERS:
            lines = []
            for _ in range(BATCH):
                begin, size = sizes.randrange(len(TEXT) // 2), sizes.randrange(100, 8000)
                verb = ("SET {} {}", "SET {} {} EX 3600", "HSET {} field {}")[count % 3]
                lines.append(verb.format(f"{name}:{count}", TEXT[begin:begin + size]) + "\r\n")
                written += size
                count += 1
            client.socket.sendall("".join(lines).encode() + f"MGET {' '.join(HOT)}\r\n".encode())
            for _ in range(BATCH + 1):
                client.read()
    return count


class Cache(BackedUpTest):
    def cache_bytes(self, node):
        listed = self.ask(node, "redis databases")["databases"]
        return next(x["bytes"] for x in listed if x["number"] == CACHE)

    def test_a_cache_stays_within_its_budget(self):
        self.first_up(3, "--shards", 1)
        nodes = self.nodes()
        self.ask(nodes[0], f"redis limit --database {CACHE} max_bytes={BUDGET} policy=allkeys-lru")
        for number in 0, 1:
            send_all(nodes[0]["resp"], [("SELECT", number)] + [("SET", x, x, "EX", 3600)
                                                               for x in OTHERS])
        send_all(nodes[0]["resp"], [("SELECT", CACHE)] + [("SET", x, x) for x in HOT])

        began, largest = time.monotonic(), 0
        with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
            writers = [pool.submit(write, nodes[i % 3]["resp"], f"w{i}") for i in range(WRITERS)]
            while concurrent.futures.wait(writers, 0.3).not_done:
                largest = max(largest, self.cache_bytes(nodes[0]))
            count = sum(x.result() for x in writers)
        seconds = time.monotonic() - began

        keys = send_all(nodes[1]["resp"], [("SELECT", CACHE), ("KEYS", "w*")])[1]
        reads = [("HSTRLEN", x, "field") if int(x.split(":")[1]) % 3 == 2 else ("STRLEN", x)
                 for x in keys]
        held = sum(send_all(nodes[1]["resp"], [("SELECT", CACHE), *reads])[1:])
        hot = send_all(nodes[2]["resp"], [("SELECT", CACHE), ("EXISTS", *HOT)])[1]
        print(f"{count} keys in {seconds:.1f} s; at most {largest} bytes counted; "
              f"{held} bytes in {len(keys)} values; {hot} of {len(HOT)} hot keys")
        self.assertLessEqual(largest, 1.2 * BUDGET)
        self.assertLessEqual(held, 1.2 * BUDGET)
        self.assertGreater(held, 0.8 * BUDGET)
        self.assertGreaterEqual(hot, 0.9 * len(HOT))
        for number in 0, 1:
            self.assertEqual(
                send_all(nodes[2]["resp"], [("SELECT", number)] + [("GET", x) for x in OTHERS])[1:],
                OTHERS)


if __name__ == "__main__":
    main()
