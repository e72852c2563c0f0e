"""MariaDB or MySQL servers as on a machine with several of them, each behind a relay, and
tests of a group that troupe makes of them."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from integration.lib import (LocalClusterTest, Process, environment, free_base_port, is_gone,
                             run_program, wait_until)
from integration.sql import server_kind as kind

HERE = Path(__file__).parent

TABLES = """
create database app;
create table app.written (id bigint primary key);
create user app@'127.0.0.1' identified by 'a';
grant all on app.* to app@'127.0.0.1';
"""

OPTIONS = """[mysqld]
user = {user}
datadir = {data}
tmpdir = {folder}/tmp
socket = {folder}/socket
pid-file = {folder}/pid
log-error = {folder}/log.err
port = {port}
bind-address = 127.0.0.1
report-host = 127.0.0.1
report-port = {relay}
skip-name-resolve = 1
""" + "".join(f"{line}\n" for line in kind.SMALL)

# In troupe's options for a master whose slaves have all writes.
REPLACEABLE = kind.either("init-rpl-role = SLAVE", "its slaves can replace at once")


class SupervisedServers:
    """Servers 0 to `count - 1`. troupe starts them again, so they are known by their files."""

    def __init__(self, base, count=3, disk=None, has_relays=True, options=""):
        """`disk` is the size of a disk that only server 0 uses. That needs root. Without relays,
        servers cannot be isolated. `options` are further lines of their files."""
        # In memory: each write waits until several servers have synchronised their files.
        memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
        self.folder = Path(tempfile.mkdtemp(prefix="troupe-sql-", dir=memory))
        self.ports = [base + i for i in range(count)]
        self.relays = [base + 20 + i for i in range(count)] if has_relays else self.ports
        self.options = options
        self.relay_processes = []
        self.disk = disk

    def __enter__(self):
        try:
            self.install()
            for server in range(len(self.ports)):
                self.start(server)
            for server in range(len(self.ports)):
                self.wait_for(server)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for relay in self.relay_processes:
            relay.end()
        for server in range(len(self.ports)):
            for pid in self.processes(server):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        if self.disk:
            run_program("umount", "-l", self.data(0))
        shutil.rmtree(self.folder, ignore_errors=True)

    def data(self, server):
        return self.folder / str(server) / "data"

    def install(self):
        first = self.folder / "0" / "data"
        # A server that starts deletes all temporary tables in its folder, also those of others.
        for server in range(len(self.ports)):
            (self.folder / str(server) / "tmp").mkdir(parents=True)
        kind.install(first, first.parent / "tmp")
        for server, port in enumerate(self.ports):
            folder = self.folder / str(server)
            if server > 0:
                shutil.copytree(first, folder / "data")
            (folder / "my.cnf").write_text(OPTIONS.format(
                user=kind.USER, data=folder / "data", folder=folder, port=port,
                relay=self.relays[server]) + self.options, encoding="utf-8")
            if self.relays != self.ports:
                self.relay_processes.append(
                    Process(sys.executable, HERE / "tcp_relay.py", self.relays[server], port))
        if self.disk:
            copy = shutil.copytree(first, self.folder / "copy")
            run_program("mount", "-t", "tmpfs", "-o", f"size={self.disk}", "tmpfs", first,
                        check=True)
            shutil.copytree(copy, first, dirs_exist_ok=True)

    def start(self, server, *arguments):
        # MySQL does not start while the process in this file is a zombie.
        (self.folder / str(server) / "socket.lock").unlink(missing_ok=True)
        run_program("setsid", "--fork", kind.SERVER,
                    f"--defaults-file={self.folder}/{server}/my.cnf", *arguments,
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def wait_for(self, server):
        deadline = time.monotonic() + 60
        while self.client(server, "select 1").returncode != 0:
            if time.monotonic() > deadline:
                raise TimeoutError(self.log(server))
            time.sleep(0.05)

    def log(self, server):
        return (self.folder / str(server) / "log.err").read_text("utf-8", "replace")

    def pid(self, server):
        """0 if it does not run."""
        try:
            pid = int((self.folder / str(server) / "pid").read_text("utf-8"))
        except (FileNotFoundError, ValueError):
            return 0
        return 0 if is_gone(pid) else pid

    def processes(self, server):
        """Also one that is starting, and has not written its pid file yet."""
        option = f"--defaults-file={self.folder}/{server}/my.cnf".encode()
        for file in Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                if option in file.read_bytes().split(b"\0"):
                    yield int(file.parent.name)

    def options_of_troupe(self, server):
        return (self.folder / str(server) / "my.cnf.troupe").read_text("utf-8")

    def status(self, server, name):
        """A status variable of semi-synchronous masters, such as `clients`. None if it is down."""
        side = kind.either("master", "source")
        shown = self.client(server, f"show status like 'Rpl_semi_sync_{side}_{name}'")
        words = shown.stdout.split()
        return int(words[-1]) if words else None

    def signal(self, server, what):
        pid = self.pid(server)
        os.kill(pid, what)
        # The other threads work on until the first one has been scheduled, and has seen the signal.
        if what == signal.SIGSTOP:
            wait_until(lambda: "\nState:\tT" in Path(f"/proc/{pid}/status").read_text("utf-8"),
                       f"the stop of server {server}")

    def kill_for_good(self, server):
        """Removes the traces of the crash, so its node does not start it."""
        pid = self.pid(server)
        (self.folder / str(server) / "pid").unlink()
        (self.data(server) / "ibtmp1").unlink()
        os.kill(pid, signal.SIGKILL)
        wait_until(lambda: is_gone(pid), f"the end of server {server}")

    def isolate(self, server, is_cut):
        self.relay_processes[server].send_signal(signal.SIGSTOP if is_cut else signal.SIGCONT)

    def client(self, server, statements):
        return run_program(kind.CLIENT, "--no-defaults", "-uroot", "-S",
                           f"{self.folder}/{server}/socket", "-NB", "-e", statements, timeout=60)

    def sql(self, server, statements):
        """Executes statements directly on a server, as its administrator."""
        ran = self.client(server, statements)
        if ran.returncode != 0:
            raise RuntimeError(ran.stderr)
        return ran.stdout.strip()

    def addresses(self):
        return [f"127.0.0.1:{port}" for port in self.relays]

    def settings(self):
        """The environment of nodes that supervise this group."""
        password = self.folder / "password"
        password.write_text("secret\n", encoding="utf-8")
        return {"TROUPE_SQL_GROUP": "shop", "TROUPE_SQL_PASSWORD_FILE": str(password)}


class SupervisedGroupTest(LocalClusterTest):
    """A group `shop` of up to `members` servers. Server 0 has the tables of an application."""

    members = 3

    def shell(self, command, node=0):
        return super().shell(kind.with_consent(command), node)

    def start_group(self, nodes, servers=3, disk=None, **settings):
        self.start_processes(nodes, servers, disk, **settings)
        self.init_group()
        self.wait_until_whole()

    def start_processes(self, nodes, servers=3, disk=None, has_relays=True, options="",
                        tables=TABLES, **settings):
        self.members = min(self.members, servers)
        self.servers = self.enterContext(
            SupervisedServers(free_base_port(), servers, disk, has_relays, options))
        self.addCleanup(self.down)  # First, or the nodes could start a server again.
        self.servers.sql(0, tables)
        self.first_up(nodes, env=environment(**self.servers.settings() | settings))

    def init_group(self):
        nodes = len(self.nodes())
        self.succeeds(self.shell("sql init shop " + " ".join(
            f"n{1 + i % nodes}:{port}"
            for i, port in enumerate(self.servers.ports[:self.members]))))

    def rows(self):
        shown = self.shell("sql status shop")
        return json.loads(shown.stdout) if shown.returncode == 0 else []

    def state(self, server):
        """None if it does not belong to the group."""
        address = self.servers.addresses()[server]
        return next((row["state"] for row in self.rows() if row["server"] == address), None)

    def master(self):
        """The number of the master; None while there is none."""
        addresses = self.servers.addresses()
        for row in self.rows():
            if row["state"] == "master":
                return addresses.index(row["server"])
        return None

    def is_whole(self):
        """All slaves confirm the master's writes."""
        states = sorted(row["state"] for row in self.rows())
        if states != ["master"] + ["slave"] * (self.members - 1):
            return False
        return self.servers.status(self.master(), "clients") == self.members - 1

    def wait_until_whole(self, is_whole=None):
        try:
            wait_until(is_whole or self.is_whole, "master and slaves")
        except TimeoutError:
            self.fail(json.dumps(self.rows(), indent=1))

    def settle(self):
        """Only then may another server fail: the slaves have all writes of the master."""
        self.wait_until_whole()
        wait_until(lambda: REPLACEABLE in self.servers.options_of_troupe(self.master()),
                   "slaves that have all writes")

    def check_writes(self, acknowledged):
        """The tables are equal, and have these numbers."""
        query = "select count(*), sum(id) from app.written"
        master = self.master()
        if master is None:
            self.fail(json.dumps(self.rows(), indent=1))
        newest = self.servers.sql(master, query)
        for server in range(self.members):
            wait_until(lambda x=server: self.servers.sql(x, query) == newest, "equal tables")
        present = set(map(int, self.servers.sql(master, "select id from app.written").split()))
        self.assertEqual(set(acknowledged) - present, set())
        return present
