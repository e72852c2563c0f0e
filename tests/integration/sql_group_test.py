"""Operators change a group of database servers on several nodes, and it crashes as a whole."""

import json
import os
import pwd
import shutil
import signal
import threading

from local_cluster import main, troupe, wait_until
from supervised_servers import SupervisedGroupTest

SCRIPT = """#!/bin/sh
echo "$@" >> "{file}"
"""

# The real one also ends with the code 0 when it cannot write.
MBSTREAM = """#!/bin/sh
[ -e "{flag}" ] || exec "{real}" "$@"
echo "no inode is left" >&2
"""

LARGE = "create table app.large (id int, t varchar(2000))"
FILL = "insert into large select seq, repeat('x', 2000) from seq_1_to_10000"


class SqlGroup(SupervisedGroupTest):
    def setUp(self):
        super().setUp()
        self.told = self.folder / "told"
        script = self.folder / "script"
        script.write_text(SCRIPT.format(file=self.told), encoding="utf-8")
        script.chmod(0o755)
        self.copies_fail = self.folder / "copies-fail"
        mbstream = self.folder / "programs" / "mbstream"
        mbstream.parent.mkdir()
        mbstream.write_text(
            MBSTREAM.format(flag=self.copies_fail, real=shutil.which("mbstream")), encoding="utf-8")
        mbstream.chmod(0o755)
        self.start_processes(3, servers=4, TROUPE_SQL_SCRIPT=str(script),
                             TROUPE_SQL_REJOIN="manual",
                             PATH=f"{mbstream.parent}:{os.environ['PATH']}")

    def test_operators_change_a_group(self):
        self.check_init()
        self.check_members_are_refused()
        self.check_add_and_remove()
        self.check_refused_login()
        self.check_manual_rejoin()
        self.check_crash_of_all()
        self.check_status_without_supervisor()

    def remedies(self):
        return " ".join(row["remedy"] for row in self.rows())

    def check_init(self):
        shown = troupe("shell", "--connect", self.nodes()[0]["link"], "-c", "sql status")
        self.assertIn("'sql init shop ", self.succeeds(shown).stdout)
        first = f"n1:{self.servers.ports[0]}"
        self.fails(self.shell(f"sql init shop {first} {first}"), 1, "named twice")
        self.init_group()

        def is_ready():
            for row in self.rows():
                if row["state"] in ("installing", "copying"):
                    self.assertNotIn("refuses the login", row["remedy"])
            return self.is_whole()

        wait_until(is_ready, "master and slaves")

    def check_members_are_refused(self):
        first, second = (f"n1:{port}" for port in self.servers.ports[:2])
        self.fails(self.shell(f"sql add shop {first} --overwrite"), 1, "master of the group 'shop'")
        self.fails(self.shell(f"sql add shop {second}"), 1, "member of the group 'shop'")
        self.fails(self.shell(f"sql init other {second} --overwrite"), 1, "of the group 'shop'")
        self.fails(self.shell(f"sql init shop {first} {second}"), 1, "a group 'shop' already")

    def check_refused_login(self):
        user = pwd.getpwuid(os.geteuid()).pw_name
        self.servers.sql(3, f"create or replace user '{user}'@localhost identified by 'unknown'")
        self.fails(self.shell(f"sql add shop n1:{self.servers.ports[3]}"), 1,
                   "@localhost IDENTIFIED VIA unix_socket; GRANT ALL")

    def check_add_and_remove(self):
        new, port = self.servers.addresses()[3], self.servers.ports[3]
        self.servers.sql(3, "create database own")
        self.fails(self.shell("sql add shop n9:1"), 1, "n9 is not there", "named by its node")
        self.fails(self.shell("sql add shop n1:1"), 1, "no MariaDB server listens on port 1")
        self.fails(self.shell(f"sql add shop n1:{port}"), 1, "own", "--overwrite")
        self.copies_fail.touch()
        self.succeeds(self.shell(f"sql add shop n1:{port} --overwrite"))
        wait_until(lambda: "no inode is left" in self.remedies(), "the reason of a failed copy")
        self.copies_fail.unlink()
        wait_until(lambda: self.state(3) == "slave", "another slave")
        self.assertNotIn("own", self.servers.sql(3, "show databases"))
        self.fails(self.shell(f"sql remove shop {self.servers.addresses()[0]}"), 1, "is the master")
        shown = self.succeeds(self.shell(f"sql remove shop {new}"))
        self.assertIn("my.cnf.troupe", shown.stdout)
        wait_until(lambda: self.state(3) is None, "the end of its membership")
        self.assertEqual(self.servers.sql(3, "show slave status"), "")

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
        wait_until(self.is_whole_again, "master and slaves")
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


if __name__ == "__main__":
    main()
