"""The master of a supervised group is killed, paused or isolated under load.

With `--rounds N`, each of these happens N times, and pauses and isolations last 30 s. In the
end, an operator accepts a loss. With `--fault NAME`, only one of the three happens.
"""

import argparse
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path

from integration.lib import Process, free_base_port, main, run_program, wait_until
from integration.sql.mariadb_group import sysbench
from integration.sql.server_kind import CLIENT, POSITION, either
from integration.sql.supervised_servers import SupervisedGroupTest

HERE = Path(__file__).parent
FAULTS = ("killed", "paused", "isolated")
PAUSE_AFTER_KILL_MAX = 3  # The median, in seconds.
options = argparse.Namespace(rounds=0, fault=None)  # 0 rounds: the short version.


def number_in(position):
    """Of transactions."""
    return sum(int(re.split("[-:]", x)[-1] or 0) for x in position.split(","))


class SqlFailover(SupervisedGroupTest):
    def setUp(self):
        super().setUp()
        self.port = free_base_port()
        self.start_group(1, TROUPE_SQL_LISTEN=f"127.0.0.1:{self.port}")

    def test_no_acknowledged_write_is_lost(self):
        seconds = 30 if options.rounds else 3
        faults = {"killed": self.kill_master,
                  "paused": lambda: self.pause_master(seconds),
                  "isolated": lambda: self.isolate_master(seconds)}
        pauses = {fault: [] for fault in FAULTS if options.fault in (None, fault)}
        self.succeeds(sysbench(self.port, "oltp_read_write", "prepare"))
        with Load(self.port), Writer(self.port, self.folder / "written") as writer:
            for _ in range(options.rounds or 1):
                for fault, each in pauses.items():
                    each.append(self.disturb(writer, faults[fault]))
                    print(f"{fault}: no write for {each[-1]:.2f} s, "
                          f"load {os.getloadavg()[0]:.1f}", flush=True)
            self.check_switchover()
        for fault, each in pauses.items():
            print(f"{fault}, {len(each)} times: median {statistics.median(each):.2f} s")
        self.check_result(writer.result())
        if options.rounds and "killed" in pauses:
            self.assertLess(statistics.median(pauses["killed"]), PAUSE_AFTER_KILL_MAX)
        self.check_missing_servers()
        if options.rounds:
            self.check_accepted_loss()

    def disturb(self, writer, cause):
        """Returns how long nobody could write."""
        time.sleep(0.5)
        began = time.time()
        former = self.master()
        cause()
        wait_until(lambda: self.master() not in (None, former), "another master")
        self.wait_until_whole()
        self.settle()
        return writer.longest_pause_since(began)

    def kill_master(self):
        self.servers.signal(self.master(), signal.SIGKILL)

    def pause_master(self, seconds):
        master = self.master()
        self.servers.signal(master, signal.SIGSTOP)
        time.sleep(seconds)
        if self.servers.pid(master):
            self.servers.signal(master, signal.SIGCONT)

    def isolate_master(self, seconds):
        master = self.master()
        self.servers.isolate(master, True)
        try:
            time.sleep(seconds)
            self.refuses_writes(master)
        finally:
            self.servers.isolate(master, False)

    def refuses_writes(self, master):
        """Who reaches an isolated master gets no acknowledgement."""
        self.assertNotEqual(self.insert(self.servers.ports[master], -1, seconds=1).returncode, 0)

    def insert(self, port, number, seconds=30):
        return run_program("timeout", seconds, CLIENT, "--no-defaults", "-uapp", "-pa",
                           "-h127.0.0.1", *either([], ["--get-server-public-key"]), f"-P{port}",
                           "app", "-e", f"insert into written values ({number})", timeout=60)

    def check_switchover(self):
        former = self.master()
        wanted = self.servers.addresses()[(former + 1) % 3]
        shown = self.succeeds(self.shell(f"sql switchover shop {wanted}"))
        self.assertIn(f"{wanted} is the master", shown.stdout)
        self.wait_until_whole()
        self.fails(self.shell(f"sql switchover shop {wanted}"), 1, "is the master already")
        self.fails(self.shell("sql switchover shop 127.0.0.1:1"), 1, "no server '127.0.0.1:1'")

    def check_result(self, written):
        self.wait_until_whole()
        self.assertGreater(len(written["acknowledged"]), 100)
        self.assertNotIn(-1, self.check_writes(written["acknowledged"]))
        print(f"{len(written['acknowledged'])} acknowledged writes, 0 of them lost")
        sums = {self.servers.sql(x, "checksum table app.sbtest1") for x in range(3)}
        self.assertEqual(len(sums), 1)

    def check_missing_servers(self):
        """Two servers are gone, and one of them may have the newest writes."""
        master = self.master()
        other = (master + 1) % 3
        left = self.servers.addresses()[(master + 2) % 3]
        origin = self.servers.sql(master, POSITION).split("-")[0]
        for server in (other, master):
            self.servers.signal(server, signal.SIGSTOP)
        wait_until(lambda: any(row["state"] == "lost" for row in self.rows()), "a refusal")
        refused = self.fails(
            self.shell(f"sql switchover shop {left}"), 1, f"{left} has {origin}",
            f"The newest acknowledged write that was seen is {origin}", "--accept-loss")
        print(refused.stderr)
        for server in (other, master):
            self.servers.signal(server, signal.SIGCONT)
        self.wait_until_whole()

    def check_accepted_loss(self):
        """The two servers with the newest write are gone, and an operator gives it up."""
        master = self.master()
        other, left = (master + 1) % 3, (master + 2) % 3
        name = self.servers.addresses()[left]
        self.servers.isolate(left, True)
        self.servers.sql(left, "stop replica io_thread")
        self.servers.sql(left, "do sleep(0.5); stop replica")  # It applies what it has received.
        kept = self.servers.sql(left, POSITION)
        self.succeeds(self.insert(self.port, -2))
        written = number_in(self.servers.sql(master, POSITION))
        wait_until(lambda: sum(number_in(row["position"]) >= written for row in self.rows()) == 2,
                   "a check after the write")
        for server in (other, master):
            self.servers.signal(server, signal.SIGSTOP)
        self.servers.isolate(left, False)
        wait_until(lambda: any(row["state"] == "lost" for row in self.rows()), "a refusal")
        refused = self.fails(
            self.shell(f"sql switchover shop {name}"), 1, f"{name} has {kept}.", "--accept-loss")
        # Heartbeats have followed the write.
        newest = re.search(r"acknowledged write that was seen is ([\w:,-]+)\.", refused.stderr)[1]
        self.assertGreaterEqual(number_in(newest), written)
        print(refused.stderr)
        accepted = self.succeeds(self.shell(f"sql switchover shop {name} --accept-loss"))
        self.assertEqual(self.master(), left)
        self.assertIn(f"Writes after {kept} are lost", accepted.stdout)
        self.assertIn(f"{newest}, but there may be later ones", accepted.stdout)
        print(accepted.stdout)
        self.check_return_with_own_writes(other, master)

    def check_return_with_own_writes(self, *servers):
        """They have the write that was given up."""
        for server in servers:
            if self.servers.pid(server):
                self.servers.signal(server, signal.SIGCONT)
        self.succeeds(self.insert(self.port, -3))
        for server in servers:
            name = self.servers.addresses()[server]
            wait_until(lambda x=server: self.state(x) == "waits", f"the refusal of {name}")
            remedy = next(row["remedy"] for row in self.rows() if row["server"] == name)
            self.assertIn("it has writes of its own", remedy)
            self.succeeds(self.shell(f"sql rejoin shop {name}"))
        self.wait_until_whole()
        self.assertNotIn(-2, self.check_writes([-3]))


class Load:
    """sysbench, until its end."""

    def __init__(self, port):
        self.process = Process("sysbench", "--db-driver=mysql", "--mysql-host=127.0.0.1",
                               f"--mysql-port={port}", "--mysql-user=app", "--mysql-password=a",
                               "--mysql-db=app", "--tables=1", "--table-size=1000", "--threads=2",
                               "--mysql-ignore-errors=all", "--time=0", "--rate=20",
                               "oltp_read_write", "run", stdout=subprocess.DEVNULL)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        has_ended = self.process.poll() is not None
        self.process.end()
        if has_ended:
            raise RuntimeError("sysbench has ended too early")


class Writer:
    def __init__(self, port, path):
        self.path = path
        self.process = Process(sys.executable, HERE / "writer.py", port, path, piped=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.communicate(timeout=60)

    def longest_pause_since(self, began):
        self.process.stdin.write("pauses\n")
        self.process.stdin.flush()
        pauses = json.loads(self.process.stdout.readline())
        return max((length for length, end in pauses if end > began), default=0)

    def result(self):
        return json.loads(self.path.read_text("utf-8"))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int)
    parser.add_argument("--fault", choices=FAULTS)
    _, sys.argv[1:] = parser.parse_known_args(namespace=options)
    main()
