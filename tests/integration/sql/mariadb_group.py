"""A master and its slaves, as small processes of their own. They are MariaDB's, unless
sql_server_kind says otherwise."""

import shutil
import signal
import tempfile
import time
from pathlib import Path

from integration.lib import Process, run_program
from integration.sql import server_kind as kind
from integration.sql.server_kind import either

OPTIONS = [
    "--no-defaults", "--skip-name-resolve", "--bind-address=127.0.0.1", f"--user={kind.USER}",
    *(f"--{x}" for x in kind.SMALL), "--max-connections=200", "--max-allowed-packet=64M",
    "--log-bin=bin", "--log-bin-trust-function-creators=1", "--sync-binlog=0",
    "--innodb-flush-log-at-trx-commit=0",
    *either(["--binlog-format=ROW", "--log-slave-updates", "--skip-slave-start"],
            ["--gtid-mode=ON", "--enforce-gtid-consistency", "--skip-replica-start",
             "--local-infile"])]

SLAVE = either("slave", "replica")

ACCOUNTS = f"""
create user repl@'127.0.0.1' identified by 'r';
grant replication slave on *.* to repl@'127.0.0.1';
create user troupe@'127.0.0.1' identified by 't';
grant {either("slave monitor", "replication client")} on *.* to troupe@'127.0.0.1';
grant select on mysql.* to troupe@'127.0.0.1';
{either("", "grant select on performance_schema.* to troupe@'127.0.0.1';")}
create user app@'127.0.0.1' identified by 'a';
grant all on app.* to app@'127.0.0.1';
create user admin@'127.0.0.1' identified by 'b';
grant all on *.* to admin@'127.0.0.1';
create user by_socket@'127.0.0.1' identified {either("via unix_socket", "with sha256_password")};
create user locked@'127.0.0.1' identified by 'a' account lock;
create database app;
create table app.t(id int auto_increment primary key, v int);
"""


class MariadbGroup:
    """Servers 0 to `slaves` at the ports from `base` on. Server 0 is the master."""

    def __init__(self, base, slaves=2, options=()):
        self.options = options
        self.folder = Path(tempfile.mkdtemp(prefix="troupe-mariadb-"))
        self.ports = [base + i for i in range(slaves + 1)]
        self.processes = {}

    def __enter__(self):
        try:
            self.install()
            for server in range(len(self.ports)):
                self.start(server)
            for server in range(len(self.ports)):
                self.wait_for(server)
            self.sql(0, ACCOUNTS)
            for slave in range(1, len(self.ports)):
                self.follow(slave)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for process in self.processes.values():
            process.end()
        shutil.rmtree(self.folder, ignore_errors=True)

    def temporary(self, server):
        """A server that starts deletes all temporary tables in its folder, also those of others."""
        return self.folder / f"{server}.tmp"

    def install(self):
        for server in range(len(self.ports)):
            self.temporary(server).mkdir()
        kind.install(self.folder / "0", self.temporary(0))
        for server in range(1, len(self.ports)):
            shutil.copytree(self.folder / "0", self.folder / str(server))

    def start(self, server):
        self.processes[server] = Process(
            kind.SERVER, *OPTIONS, *self.options, f"--datadir={self.folder}/{server}",
            f"--server-id={server + 1}", f"--port={self.ports[server]}",
            f"--tmpdir={self.temporary(server)}", f"--socket={self.folder}/{server}.sock",
            f"--read-only={int(server > 0)}", log=self.folder / f"{server}.log")

    def wait_for(self, server):
        deadline = time.monotonic() + 60
        while self.client(server, "select 1").returncode != 0:
            if time.monotonic() > deadline or self.processes[server].poll() is not None:
                raise TimeoutError((self.folder / f"{server}.log").read_text("utf-8"))
            time.sleep(0.05)

    def follow(self, slave, options="", master=0):
        """`options` are in the words of MariaDB."""
        if kind.IS_MYSQL:
            self.sql(slave, "stop replica; change replication source to source_host='127.0.0.1', "
                            f"source_port={self.ports[master]}, source_user='repl', "
                            "source_password='r', source_auto_position=1, get_source_public_key=1, "
                            f"source_connect_retry=1 {options.replace('master_', 'source_')}; "
                            "start replica")
            return
        self.sql(slave, f"stop slave; change master to master_host='127.0.0.1', "
                        f"master_port={self.ports[master]}, master_user='repl', master_password='r', "
                        f"master_use_gtid=slave_pos, master_connect_retry=1 {options}; start slave")

    def promote(self, server, slaves):
        """Makes a slave the master of the others, one of which may be the former master."""
        for slave in slaves:
            self.sql(slave, "set global read_only=1")
        self.sql(server, f"stop {SLAVE}; reset {SLAVE} all; set global read_only=0")
        for slave in slaves:
            self.follow(slave, either(", master_demote_to_slave=1", ""), master=server)

    def catch_up(self, *slaves):
        """Waits until these slaves have all that server 0 has."""
        waits = kind.wait_for_position(self.sql(0, kind.POSITION), 50)
        for slave in slaves:
            if self.sql(slave, waits) != "0":
                raise TimeoutError(f"server {slave} does not catch up")

    def client(self, server, statements):
        return run_program(kind.CLIENT, "--no-defaults", "-uroot", "-S",
                           f"{self.folder}/{server}.sock", "-NB", "-e", statements, timeout=60)

    def pids(self):
        return [process.pid for process in self.processes.values()]

    def sql(self, server, statements):
        """Executes statements directly on a server, as its administrator."""
        ran = self.client(server, statements)
        if ran.returncode != 0:
            raise RuntimeError(ran.stderr)
        return ran.stdout.strip()

    def count(self, server, name):
        """One of the server's own counters."""
        return int(self.sql(server, f"show global status like '{name}'").split()[1])

    def kill(self, server):
        self.processes[server].send_signal(signal.SIGKILL)
        self.processes[server].wait()

    def addresses(self):
        return ",".join(f"127.0.0.1:{port}" for port in self.ports)

    def settings(self, port):
        """The environment of a node that offers this group at a port."""
        password = self.folder / "password"
        password.write_text("t\n", encoding="utf-8")
        return {"TROUPE_SQL_LISTEN": f"127.0.0.1:{port}",
                "TROUPE_SQL_SERVERS": self.addresses(),
                "TROUPE_SQL_PASSWORD_FILE": str(password)}


def sysbench(port, test, command, *options):
    """Runs a test of sysbench with the account of the application. It ends at the first error."""
    return run_program("sysbench", "--db-driver=mysql", "--mysql-host=127.0.0.1",
                       f"--mysql-port={port}", "--mysql-user=app", "--mysql-password=a",
                       "--mysql-db=app", "--tables=1", "--table-size=1000", *options, test, command,
                       timeout=300)
