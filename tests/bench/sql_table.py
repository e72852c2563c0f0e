"""sysbench through the SQL port, through HAProxy, and directly at the master."""

import re
import socket
import subprocess
import sys
import time
from pathlib import Path

from bars import Pair
from measure import Side
from processes import Cluster, fail, free_base_port

sys.path.append(str(Path(__file__).resolve().parents[1]))

from integration.sql.mariadb_group import MariadbGroup, sysbench  # noqa: E402

THREADS = 8
TESTS = {"transactions that read and write": ["oltp_read_write"],
         "transactions that read": ["oltp_read_only"],
         "single reads": ["oltp_read_only", "--skip-trx=on"]}


class Haproxy:
    """Passes TCP on to one port, with one thread, as the SQL port has."""

    def __init__(self, folder, target):
        self.port = free_base_port()
        self.config = folder / "haproxy.cfg"
        self.config.write_text(
            f"global\n nbthread 1\n maxconn 100\nlisten sql\n mode tcp\n"
            f" bind 127.0.0.1:{self.port}\n timeout connect 5s\n timeout client 5m\n"
            f" timeout server 5m\n server master 127.0.0.1:{target}\n", encoding="ascii")

    def __enter__(self):
        # Linux shares the cores among sessions first, and `troupe up` gives each node its own.
        self.process = subprocess.Popen(["/usr/sbin/haproxy", "-db", "-f", self.config],
                                        start_new_session=True)
        deadline = time.monotonic() + 20
        while time.monotonic() < deadline:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", self.port)) == 0:
                    return self
            time.sleep(0.05)
        self.__exit__()
        return fail("haproxy does not listen")

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait(20)

    def pids(self):
        return [self.process.pid]


def run_sysbench(port, test, *options):
    def measure(count):
        ran = sysbench(port, test, "run", f"--threads={THREADS}", f"--events={count}", "--time=0",
                       "--percentile=50", *options)
        if ran.returncode != 0:
            fail(ran.stdout + ran.stderr)
        seconds = float(re.search(r"total time: +([\d.]+)s", ran.stdout)[1])
        return seconds, 1000 * float(re.search(r"50th percentile: +([\d.]+)", ran.stdout)[1])

    return measure


def bench_sql(programs, bars):
    with MariadbGroup(free_base_port()) as group:
        port = free_base_port()
        with Cluster(programs / "bin" / "troupe", 1, env=group.settings(port)) as cluster, \
                Haproxy(group.folder, group.ports[0]) as haproxy:
            prepared = sysbench(group.ports[0], "oltp_read_write", "prepare")
            if prepared.returncode != 0:
                fail(prepared.stdout + prepared.stderr)
            for what, (test, *options) in TESTS.items():
                ours = Side("troupe", run_sysbench(port, test, *options), [cluster], (group,),
                            has_disk=False)
                peers = (Side("HAProxy", run_sysbench(haproxy.port, test, *options), [haproxy],
                              has_disk=False),
                         Side("no proxy", run_sysbench(group.ports[0], test, *options), []))
                bars.compare_all(*(Pair(f"SQL, {what}", ours, x) for x in peers))
