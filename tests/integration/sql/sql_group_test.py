"""Operators change a group of database servers on several nodes, and it crashes as a whole."""

import json
import os
import shutil
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from integration.lib import is_gone, main, troupe, wait_until
from integration.sql.server_kind import IS_MYSQL, USER, either
from integration.sql.supervised_servers import SupervisedGroupTest

SCRIPT = """#!/bin/sh
echo "$@" >> "{file}"
"""

# The real one also ends with the code 0 when it cannot write.
MBSTREAM = """#!/bin/sh
[ -e "{flag}" ] || exec "{real}" "$@"
echo "no inode is left" >&2
"""

LARGE = "create table app.large (id int, t varchar(2000))"
FILL = ("insert into large select 1, repeat('x', 2000) from information_schema.collations a, "
        "information_schema.collations b limit 10000")

# The first server has what must not get in the way: another login method than the others, and
# variables that override all files of options.
OF_FIRST_MYSQL = f"""
install plugin auth_socket soname 'auth_socket.so';
create user if not exists '{USER}'@localhost;
grant all on *.* to '{USER}'@localhost with grant option;
alter user '{USER}'@localhost identified with auth_socket;
set persist server_id = 7, super_read_only = 0, max_connections = 77;
"""


class SqlGroup(SupervisedGroupTest):
    def setUp(self):
        super().setUp()
        self.told = self.folder / "told"
        script = self.write_file("script", SCRIPT.format(file=self.told))
        script.chmod(0o755)
        self.copies_fail = self.folder / "copies-fail"
        mbstream = self.folder / "programs" / "mbstream"
        mbstream.parent.mkdir()
        mbstream.write_text(
            MBSTREAM.format(flag=self.copies_fail, real=shutil.which("mbstream")), encoding="utf-8")
        mbstream.chmod(0o755)
        # The socket of MySQL's X Protocol sorts before the one for the node.
        options = either("", "mysqlx = 1\nmysqlx-socket = ./x\nmysqlx-bind-address = 127.0.0.1\n"
                             f"mysqlx-port = {self.base + 250}\n")
        self.start_processes(3, servers=4, options=options, TROUPE_SQL_SCRIPT=str(script),
                             TROUPE_SQL_REJOIN="manual",
                             PATH=f"{mbstream.parent}:{os.environ['PATH']}")

    def test_operators_change_a_group(self):
        self.check_init()
        self.check_members_are_refused()
        self.check_add_and_remove()
        self.check_refused_login()
        self.check_manual_rejoin()
        self.check_crash_of_all()
        if IS_MYSQL:
            self.check_changed_settings()
            self.check_interrupted_transaction()
            self.check_write_at_slave()
        self.check_status_without_supervisor()

    def remedies(self):
        return " ".join(row["remedy"] for row in self.rows())

    def check_init(self):
        shown = troupe("shell", "--connect", self.nodes()[0]["link"], "-c", "sql status")
        self.assertIn("'sql init shop ", self.succeeds(shown).stdout)
        first = f"n1:{self.servers.ports[0]}"
        self.fails(self.shell(f"sql init shop {first} {first}"), 1, "named twice")
        if IS_MYSQL:
            self.servers.sql(0, OF_FIRST_MYSQL + "create table app.old (i int) engine = MyISAM")
            self.fails(self.shell(f"sql init shop {first}"), 1, "ENGINE = InnoDB for app.old")
            self.servers.sql(0, "drop table app.old")
        self.init_group()

        def is_ready():
            for row in self.rows():
                if row["state"] in ("installing", "copying"):
                    self.assertNotIn("refuses the login", row["remedy"])
            return self.is_whole()

        self.wait_until_whole(is_ready)

    def check_members_are_refused(self):
        first, second = (f"n1:{port}" for port in self.servers.ports[:2])
        self.fails(self.shell(f"sql add shop {first} --overwrite"), 1, "master of the group 'shop'")
        self.fails(self.shell(f"sql add shop {second}"), 1, "member of the group 'shop'")
        self.fails(self.shell(f"sql init other {second} --overwrite"), 1, "of the group 'shop'")
        self.fails(self.shell(f"sql init shop {first} {second}"), 1, "a group 'shop' already")

    def check_refused_login(self):
        self.servers.sql(3, either(
            f"create or replace user '{USER}'@localhost identified by 'unknown'",
            "set global super_read_only = 0; alter user " + ", ".join(
                f"'{x}'@localhost identified with caching_sha2_password by 'unknown'"
                for x in {USER, "root"})))
        self.fails(self.shell(f"sql add shop n1:{self.servers.ports[3]}"), 1,
                   f"@localhost IDENTIFIED {either('VIA unix', 'WITH auth')}_socket; GRANT ALL")

    def check_add_and_remove(self):
        new, port = self.servers.addresses()[3], self.servers.ports[3]
        self.servers.sql(3, "create database own")
        self.fails(self.shell("sql add shop n9:1"), 1, "n9 is not there", "named by its node")
        self.fails(self.shell("sql add shop n1:1"), 1, "no MariaDB server listens on port 1")
        self.fails(self.shell(f"sql add shop n1:{port}"), 1, "own", "--overwrite")
        self.check_other_supervisor(port)
        self.let_copies_fail(True)
        self.succeeds(self.shell(f"sql add shop n1:{port} --overwrite"))
        wait_until(lambda: either("no inode is left", "InnoDB for app.old") in self.remedies(),
                   "the reason of a failed copy")
        self.let_copies_fail(False)
        wait_until(lambda: self.state(3) == "slave", "another slave")
        self.assertNotIn("own", self.servers.sql(3, "show databases"))
        self.fails(self.shell(f"sql remove shop {self.servers.addresses()[0]}"), 1, "is the master")
        shown = self.succeeds(self.shell(f"sql remove shop {new}"))
        self.assertIn("my.cnf.troupe", shown.stdout)
        wait_until(lambda: self.state(3) is None, "the end of its membership")
        self.assertEqual(self.servers.sql(3, "show replica status"), "")

    def check_other_supervisor(self, port):
        def owner():
            return int(self.servers.sql(3, "select ifnull(is_used_lock('troupe.control'), 0)"))

        with ThreadPoolExecutor() as other:
            other.submit(self.servers.sql, 3, "do get_lock('troupe.control', 1), sleep(100)")
            remedy = f"KILL {wait_until(owner, 'the lock')}"
            refused = self.shell(f"sql add shop n1:{port} --overwrite")
            self.servers.sql(3, remedy)
        self.fails(refused, 1, "another cluster supervises it", remedy)
        wait_until(lambda: not owner(), "the end of the lock")

    def let_copies_fail(self, yes):
        if not IS_MYSQL:
            (self.copies_fail.touch if yes else self.copies_fail.unlink)()
            return
        self.servers.sql(
            0, "create table app.old (i int) engine = MyISAM" if yes else "drop table app.old")
        wait_until(lambda: all(("old" in self.servers.sql(x, "show tables from app")) == yes
                               for x in (1, 2)), "the same tables at the slaves")

    def check_manual_rejoin(self):
        former = self.master()
        self.servers.signal(former, signal.SIGKILL)
        wait_until(lambda: self.master() not in (None, former), "another master")
        wait_until(lambda: self.state(former) == "waits", "its place")
        wait_until(lambda: "sql_server_waits" in self.shell("alerts").stdout, "an alert")
        self.succeeds(self.shell(f"sql rejoin shop {self.servers.addresses()[former]}"))
        self.wait_until_whole()
        roles = [line.split() for line in self.told.read_text("utf-8").splitlines()]
        address = self.servers.addresses()
        self.assertIn(["shop", address[former], "slave", "2"], roles)
        self.assertIn(["shop", address[self.master()], "master", "2"], roles)

    def check_crash_of_all(self):
        """The slaves have received a part of a large transaction."""
        master = self.master()
        self.servers.sql(master, LARGE)
        acknowledged = []

        def write():
            while self.servers.client(
                    master, f"use app; insert into written values ({len(acknowledged)}); {FILL}"
            ).returncode == 0:
                acknowledged.append(len(acknowledged))

        writer = threading.Thread(target=write)
        writer.start()
        wait_until(lambda: len(acknowledged) > 2, "writes")
        for server in range(3):
            self.servers.signal(server, signal.SIGKILL)
        writer.join()
        self.wait_until_whole(self.is_whole_again)
        self.check_writes(acknowledged)

    def is_whole_again(self):
        """The former master waits for an operator, if another one has replaced it before its
        return."""
        for server, address in enumerate(self.servers.addresses()[:3]):
            if self.state(server) == "waits":
                self.shell(f"sql rejoin shop {address}")
        return self.is_whole()

    def check_status_without_supervisor(self):
        """Most nodes are gone, so the catalog has no master."""
        for node in self.nodes()[1:]:
            self.end(node["pid"])
        wait_until(lambda: self.state(0) == "unknown", "the last known roles")
        shown = self.succeeds(self.shell("sql status shop"))
        self.assertIn("nobody supervises", json.loads(shown.stdout)[0]["remedy"])

    # -- MySQL

    def check_changed_settings(self):
        """With them, a slave would accept writes of administrators, also after a restart."""
        slave = (self.master() + 1) % 3
        self.servers.sql(slave, "set persist super_read_only = 0, max_connections = 77")
        query = ("select @@super_read_only, group_concat(variable_name) "
                 "from performance_schema.persisted_variables")
        wait_until(lambda: self.servers.sql(slave, query) == "1\tmax_connections", "their end")
        self.assertEqual(len({self.servers.sql(x, "select @@server_uuid") for x in range(3)}), 3)

    def check_interrupted_transaction(self):
        """All servers crash, and the master stays down. The slaves have not applied an
        acknowledged write, and their relay logs end within the next transaction."""
        self.settle()
        master = self.master()
        slaves = [x for x in range(3) if x != master]
        lock = "lock tables app.written read; do sleep(59)"
        lockers = [threading.Thread(target=self.servers.client, args=(x, lock)) for x in slaves]
        for slave, locker in zip(slaves, lockers):
            locker.start()
            wait_until(lambda x=slave: "do sleep" in self.servers.sql(x, "show processlist"),
                       "the lock")
        self.servers.sql(master, f"use app; insert into written values (-7); {FILL}")
        wait_until(lambda: all(self.last_relay_log(x).stat().st_size > 20e6 for x in slaves),
                   "the large transaction")
        for server in *slaves, master:
            self.servers.kill_for_good(server)
        for slave, locker in zip(slaves, lockers):
            locker.join()
            log = self.last_relay_log(slave)
            os.truncate(log, log.stat().st_size - 10_000_000)
            self.servers.start(slave)
        wait_until(lambda: self.master() in slaves, "another master")
        self.assertEqual(self.servers.sql(self.master(), "select min(id) from app.written"), "-7")
        self.wait_until_whole(self.is_whole_again)
        self.check_writes([-7])
        counts = {self.servers.sql(x, "select count(*) from app.large") for x in range(3)}
        self.assertEqual(len(counts), 1, "the former master has kept its transaction")

    def last_relay_log(self, server):
        return max(self.servers.data(server).glob("troupe-relay.0*"))

    def check_write_at_slave(self):
        slave = (self.master() + 1) % 3
        write = "set global super_read_only = 0; insert into app.written values (-8)"
        wait_until(lambda: self.servers.client(slave, write).returncode == 0, "a write")
        wait_until(lambda: "it has writes of its own" in self.remedies(), "its discovery")
        self.wait_until_whole(self.is_whole_again)
        self.assertNotIn(-8, self.check_writes([]))


class StartOfServers(SupervisedGroupTest):
    def test_only_crashed_servers_are_started(self):
        self.start_group(1, servers=2)
        self.servers.sql(0, "insert into app.written values (1)")
        self.check_loss_of_power()
        self.check_late_volume()
        self.check_reused_pid()
        self.check_recovering_slave()
        self.check_recovering_master()
        self.check_replaced_data_directory()
        self.check_clean_shutdown()
        self.check_writes([1])

    def cut_power(self, server):
        """A boot empties /run, where packages have the pid file."""
        pid = self.servers.pid(server)
        (self.servers.folder / str(server) / "pid").unlink()
        self.end(pid)

    def check_loss_of_power(self):
        self.settle()
        for server in 0, 1:
            self.cut_power(server)
        wait_until(lambda: self.servers.pid(0) and self.servers.pid(1), "the start of both")
        self.wait_until_whole()

    def check_late_volume(self):
        """After a boot, the node runs before the volume with the data is mounted."""
        slave = 1 - self.master()
        data, node = self.servers.data(slave), self.pids()[0]
        os.kill(node, signal.SIGSTOP)
        try:
            self.cut_power(slave)
            volume = data.rename(data.with_name("volume"))
            data.mkdir()
        finally:
            os.kill(node, signal.SIGCONT)
        wait_until(lambda: "mount its volume" in json.dumps(self.rows()), "the reason")
        volume.rename(data)
        self.wait_until_whole()

    def check_reused_pid(self):
        """After a boot, another server has the number in the pid file of the crashed one."""
        master = self.master()
        slave = 1 - master
        crashed, other = self.servers.pid(slave), self.servers.pid(master)
        (self.servers.folder / str(slave) / "pid").write_text(f"{other}\n")
        self.end(crashed)
        wait_until(lambda: self.servers.pid(slave) not in (0, other), "the start of the slave")
        self.wait_until_whole()
        self.assertEqual(self.servers.pid(master), other)

    def begin_long_recovery(self, server, is_isolated=False):
        """The system starts the server at the boot, before the node. Returns its process."""
        node = self.pids()[0]
        os.kill(node, signal.SIGSTOP)
        try:
            self.servers.isolate(server, is_isolated)
            for _ in range(5):  # On a busy machine, the signal can come after the recovery.
                self.cut_power(server)
                self.servers.start(server)
                [pid] = wait_until(lambda: [
                    x for x in self.servers.processes(server)
                    if Path(f"/proc/{x}/cwd").samefile(self.servers.data(server))], "its start")
                os.kill(pid, signal.SIGSTOP)
                if not self.servers.pid(server):
                    return pid
        finally:
            os.kill(node, signal.SIGCONT)
        raise AssertionError("the server has always ended its recovery before the signal")

    def check_recovering_slave(self):
        slave = 1 - self.master()
        pid = self.begin_long_recovery(slave)
        wait_until(lambda: self.state(slave) == "down", "its absence")
        time.sleep(3)  # The node starts a crashed server after 1 s.
        self.assertEqual(list(self.servers.processes(slave)), [pid])
        os.kill(pid, signal.SIGCONT)
        self.wait_until_whole()

    def check_recovering_master(self):
        """It must return with the options of a slave, so the node replaces its process."""
        self.settle()
        former = self.master()
        # A node that is refused for a second before the failover awaits the recovery instead.
        pid = self.begin_long_recovery(former, is_isolated=True)
        wait_until(lambda: is_gone(pid), "the end of its process")
        self.servers.isolate(former, False)
        self.wait_until_whole()
        self.assertNotEqual(self.master(), former)

    def check_replaced_data_directory(self):
        """Another volume is mounted over the data of a running server that must be restarted."""
        self.settle()
        former = self.master()
        data, pid = self.servers.data(former), self.servers.pid(former)
        volume = data.rename(data.with_name("volume"))
        data.mkdir()
        self.servers.isolate(former, True)
        wait_until(lambda: "it runs with other data" in json.dumps(self.rows()), "the reason")
        self.assertEqual(list(self.servers.processes(former)), [pid])
        data.rename(data.with_name("other volume"))
        volume.rename(data)
        wait_until(lambda: is_gone(pid), "the end of its process")
        self.servers.isolate(former, False)
        self.wait_until_whole()

    def check_clean_shutdown(self):
        slave = 1 - self.master()
        self.end(self.servers.pid(slave), signal.SIGTERM)
        wait_until(lambda: "somebody has stopped it" in json.dumps(self.rows()), "the reason")
        # The operator has begun to copy the files of a running server.
        (self.servers.data(slave) / "ibtmp1").touch()
        time.sleep(7)  # The node tries again after 5 s.
        self.assertEqual(list(self.servers.processes(slave)), [])
        self.servers.start(slave)
        self.wait_until_whole()


if __name__ == "__main__":
    main()
