"""Nodes with several data loops: clients get right answers, and the loops share the work."""

from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from integration.lib import TIMEOUT, Connection, LocalClusterTest, environment, http_text, main

CLIENTS = 12  # With three nodes, two on each data loop of each node.
PAIRS = 8  # Of keys; one for each client.
COUNTERS = [f"counter{i}" for i in range(20)]  # Of all shards.


def processor_ticks(pid):
    """The processor time of the threads of a process, by their names."""
    result = Counter()
    for task in Path(f"/proc/{pid}/task").iterdir():
        try:
            head, rest = (task / "stat").read_text(encoding="utf-8").rsplit(")", 1)
        except (FileNotFoundError, ProcessLookupError):
            continue  # The thread has ended.
        user, system = rest.split()[11:13]
        result[head.split("(", 1)[1]] += int(user) + int(system)
    return result


class DataLoopsTest(LocalClusterTest):
    def run_client(self, number, address, rounds):
        """Increments each counter in turn. Returns the values that it got."""
        result = []
        with Connection(address, TIMEOUT) as connection:
            if number % 4 == 3:
                connection.command("READONLY")
            for i in range(rounds):
                key = COUNTERS[(number + i) % len(COUNTERS)]
                value = connection.command("INCR", key)
                result.append((key, value))
                for _ in range(3):
                    self.assertGreaterEqual(int(connection.command("GET", key)), value)
        return result

    def check_clients(self, rounds):
        """Each increment counts once, and each client sees its own."""
        addresses = [node["resp"] for node in self.nodes()]
        with ThreadPoolExecutor(CLIENTS) as pool:
            runs = [pool.submit(self.run_client, i, addresses[i % len(addresses)], rounds)
                    for i in range(CLIENTS)]
        count = CLIENTS * rounds // len(COUNTERS)
        self.assertEqual(sorted(x for run in runs for x in run.result()),
                         sorted((key, i + 1) for key in COUNTERS for i in range(count)))

    def test_two_of_four_loops_work_on_data(self):
        self.first_up(3, env=environment(TROUPE_ENGINE_LOOPS="4"))
        before = {pid: processor_ticks(pid) for pid in self.pids()}
        self.check_clients(rounds=300)
        for pid, earlier in before.items():
            used = processor_ticks(pid) - earlier
            self.assertGreater(used["troupe-loop"], 0, used)
            self.assertGreater(used["troupe-data"], 0, used)
        self.succeeds(self.down())

    def run_pipelines(self, number, address):
        """Writes two keys together, and reads those of all clients in batches."""
        own, newest = f"{{pair{number}}}", Counter()
        reads = "".join(f"*3\r\n$4\r\nMGET\r\n$8\r\n{{pair{i}}}a\r\n$8\r\n{{pair{i}}}b\r\n"
                        for i in range(PAIRS)).encode()
        with Connection(address, TIMEOUT) as connection:
            for value in range(1, 101):
                connection.command("MSET", own + "a", value, own + "b", value)
                newest[number] = value
                connection.socket.sendall(reads * 5)
                for i in [*range(PAIRS)] * 5:
                    first, second = connection.read()
                    self.assertEqual(first, second)
                    self.assertGreaterEqual(int(first or 0), newest[i])
                    newest[i] = int(first or 0)

    def test_all_loops_read_rows_that_others_write(self):
        self.first_up(1, env=environment(TROUPE_ENGINE_LOOPS="8"))
        address = self.nodes()[0]["resp"]
        with ThreadPoolExecutor(PAIRS) as pool:
            list(pool.map(self.run_pipelines, range(PAIRS), [address] * PAIRS))
        self.succeeds(self.down())

    def check_one_data_loop(self, loops, **settings):
        self.first_up(1, env=environment(TROUPE_ENGINE_LOOPS=loops, **settings))
        self.check_clients(rounds=20)
        self.assertNotIn("troupe-data", processor_ticks(self.pids()[0]))

    def test_one_loop_does_all(self):
        self.check_one_data_loop("1")

    def test_one_of_two_loops_works_on_data(self):
        self.check_one_data_loop("2", TROUPE_ENGINE_DATA_LOOPS="5", TROUPE_LIMITS_MEMORY="4 GiB",
                                 TROUPE_STORAGE_BLOCK_CACHE_BYTES="20 MiB")
        node = self.nodes()[0]
        log = (self.directory / node["name"] / "log").read_text(encoding="utf-8")
        self.assertEqual(log.count("loops=2 data_loops=1 memory_mib=4096 row_table_mib=928 "
                                   "block_cache_mib=20 write_buffer_mib=128"), 1, log)
        self.assertRegex(log, "too few loops for engine.data_loops.* wanted=5 data_loops=1")
        page = http_text(f"http://{node['http']}/metrics")
        shown = dict(line.rsplit(" ", 1) for line in page.splitlines())
        for name, value in (("loops", 2), ("data_loops", 1), ("memory_max_bytes", 4 << 30),
                            ('cache_max_bytes{cache="row_table"}', 928 << 20),
                            ('cache_max_bytes{cache="entities"}', 464 << 20),
                            ('cache_max_bytes{cache="block_cache"}', 20 << 20),
                            ('cache_max_bytes{cache="write_buffer"}', 128 << 20)):
            self.assertEqual(float(shown[f"troupe_limits_{name}"]), value, name)


if __name__ == "__main__":
    main()
