#!/usr/bin/env python3
"""The unit, and its drop-in for SQL servers, under a real systemd. The cases run in order."""

import json
import re
import shutil
import tempfile
import unittest
from pathlib import Path

from booted_debian import BootedDebian
from debian_root import BUILD, ROOT, Debian, newest, require_root, wait_for

# The ports of mariadb.service, of mariadb@b.service, and of a server without a unit.
PLAIN, INSTANCE, BARE = 3307, 3308, 3309
INIT = f"sql init main n1:{PLAIN} n1:{INSTANCE} n1:{BARE}"
OPTIONS = """[mysqld{suffix}]
port = {port}
datadir = /var/lib/{name}
socket = {run}/{name}d.sock
pid-file = {run}/{name}d.pid
innodb-buffer-pool-size = 16M
innodb-log-file-size = 8M
skip-name-resolve
"""
SETTINGS = ("sql.listen=127.0.0.1:3306", "sql.group=main", "front.listen=127.0.0.1:80",
            "sql.password_file=/etc/troupe/sql-password", "sql.check_deadline=20s",
            "log.file=/var/log/troupe/node.log", "limits.disk_reserve=256MiB")


def steps_for(drop_in: str) -> str:
    manual = (ROOT / "docs/operate/install.md").read_text("utf-8")
    blocks: list[str] = re.findall(r"systemd_test.py -->\n```sh\n(.*?)```", manual, re.DOTALL)
    [steps] = [x for x in blocks if drop_in in x]
    return steps


class Systemd(unittest.TestCase):
    root: Path
    machine: BootedDebian

    @classmethod
    def setUpClass(cls) -> None:
        cls.root = Path(tempfile.mkdtemp(dir=BUILD, prefix="systemd_test-"), "root")
        cls.addClassCleanup(shutil.rmtree, cls.root.parent)
        cls.install()
        cls.machine = BootedDebian(cls.root)
        cls.addClassCleanup(lambda: cls.machine.stop())
        cls.machine.await_boot()

    @classmethod
    def install(cls) -> None:
        debian = Debian(cls.root)
        try:
            debian.install([newest("troupe_*.deb")], "systemd", "logrotate", "mariadb-server",
                           "mariadb-backup", "iproute2", "iputils-arping")
            for name in "b", "bare":
                debian.run("cp", "-a", "/var/lib/mysql", f"/var/lib/{name}")
        finally:
            debian.stop()
        debian.path("/etc/mysql/mariadb.conf.d/70-test.cnf").write_text(
            OPTIONS.format(suffix="", port=PLAIN, name="mysql", run="/run/mysqld")
            + OPTIONS.format(suffix=".b", port=INSTANCE, name="b", run="/run/mysqld"), "utf-8")
        debian.path("/srv/my.cnf").write_text(
            OPTIONS.format(suffix="", port=BARE, name="bare", run="/tmp"), "utf-8")
        debian.path("/etc/troupe/sql-password").write_text("secret\n", "utf-8")

    def sh(self, script: str) -> str:
        return self.machine.run("sh", "-ec", script).strip()

    def unit(self, name: str, fact: str) -> str:
        return self.sh(f"systemctl show --value --property={fact} {name}")

    def shell(self, command: str) -> str:
        return self.machine.attempt("troupe", "shell", "--json", "-c", command).stdout

    def await_data(self) -> None:
        wait_for(lambda: self.shell("get kept") == '"yes"\n', "the key")

    def is_accepted(self, command: str) -> bool:
        try:
            self.machine.run("troupe", "shell", "--timeout", "1min", "-c", command)
        except AssertionError as refusal:
            if "is not ready to become the master" not in str(refusal):
                raise
            return False
        return True

    def await_group(self, *slaves: int) -> None:
        """Until it has a master and these slaves, and all of them have a new row."""
        def is_whole() -> bool:
            said = self.shell("sql status")
            rows = json.loads(said) if said.startswith("[") else []
            if not all(x["server"] for x in rows):  # Such a row tells of the group's trouble.
                return False
            states = {int(x["server"].split(":")[-1]): x["state"] for x in rows}
            return ("master" in states.values() and all(states.get(x) == "slave" for x in slaves)
                    and self.sql(3306, "UPDATE counter SET n = n + 1") == "")

        try:
            wait_for(is_whole, "the group")
            newest_row = self.sql(3306, "SELECT n FROM counter FOR UPDATE")
            self.assertGreater(int(newest_row), 0)
            for port in slaves:
                wait_for(lambda: self.sql(port, "SELECT n FROM counter") == newest_row, "the row")
        except TimeoutError as what:
            self.fail(f"{what}: {self.shell('sql status')}"
                      + self.sh("tail -n 30 /var/log/troupe/node.log; journalctl -n 50"))

    def sql(self, port: int, statement: str) -> str:
        return self.machine.attempt("mariadb", "-h127.0.0.1", f"-P{port}", "-uapp", "-pa", "--ssl",
                                    "shop", "-Ne", statement).stdout

    def rotate_log(self) -> None:
        for _ in range(2):  # The second time compresses.
            self.sh("echo line >> /var/log/troupe/node.log; logrotate -f /etc/logrotate.d/troupe")
            self.sh("systemctl reload troupe")
            wait_for((self.root / "var/log/troupe/node.log").exists, "a new log")

    def test_01_init_starts_the_unit_with_its_restrictions(self) -> None:
        self.machine.run("troupe", "init", "--address", "127.0.0.1", "--name", "n1",
                         *(f"--set={x}" for x in SETTINGS))
        self.assertEqual(self.shell("set kept yes"), '"OK"\n')
        wait_for(lambda: "ready" in self.unit("troupe", "StatusText"), "the phase")
        pid = self.unit("troupe", "MainPID")
        self.assertEqual(self.sh(f"ps -o user= {pid}"), "troupe")
        # In a container, systemd leaves out the restrictions that it cannot set up.
        self.assertRegex(self.sh(f"cat /proc/{pid}/status"), r"(?s)CapEff:\t0+400\n.*Seccomp:\t2")
        self.assertRegex(self.sh(f"findmnt --task {pid} -no OPTIONS /"), "^ro,")
        fed = self.unit("troupe", "WatchdogTimestampMonotonic")
        wait_for(lambda: self.unit("troupe", "WatchdogTimestampMonotonic") != fed, "the watchdog")
        self.rotate_log()
        self.assertEqual(self.unit("troupe", "MainPID"), pid)

    def test_02_a_crash_is_restarted_and_wrong_settings_are_not(self) -> None:
        self.sh("systemctl kill --signal=KILL troupe")
        wait_for(lambda: self.unit("troupe", "NRestarts") == "1", "the restart")
        self.await_data()
        self.sh("systemctl stop troupe")
        self.assertEqual(self.unit("troupe", "Result"), "success")
        self.sh("echo 'wrong = 1' >> /etc/troupe/troupe.toml; ! systemctl start troupe")
        wait_for(lambda: self.unit("troupe", "ActiveState") == "failed", "the end of the attempts")
        self.sh("sed -i '$d' /etc/troupe/troupe.toml; systemctl start troupe")
        self.await_data()

    def test_03_the_plain_unit_sees_no_server(self) -> None:
        self.sh("""
            systemctl enable --now mariadb mariadb@b
            systemd-run --unit=by-hand /usr/sbin/mariadbd --defaults-file=/srv/my.cnf --user=mysql
            mariadb -e "CREATE DATABASE shop; CREATE TABLE shop.counter AS SELECT 0 AS n;
                        GRANT ALL ON shop.* TO app IDENTIFIED BY 'a'" """)
        wait_for(lambda: self.machine.attempt("mariadb", "-S/tmp/bared.sock").returncode == 0,
                 "the third server")
        self.assertIn("that the node can see", self.shell(INIT))

    def test_04_with_the_drop_in_it_makes_a_group(self) -> None:
        self.sh(steps_for("sql-servers.conf"))
        self.await_data()
        before = self.unit("mariadb", "MainPID")
        self.machine.run("troupe", "shell", "--timeout", "1min", "-c", INIT)
        self.await_group(INSTANCE, BARE)
        self.assertNotIn(self.unit("mariadb", "MainPID"), (before, "0"))
        self.assertEqual(self.unit("mariadb@b", "ActiveState"), "active")
        self.assertEqual(self.sh("ps -o user= -C mariadbd").split(), ["mysql"] * 3)
        self.rotate_log()

    def test_05_servers_outlive_the_node(self) -> None:
        before = self.sh("pgrep -x mariadbd")
        self.sh("systemctl restart troupe")
        self.await_group(INSTANCE, BARE)
        self.assertEqual(self.sh("pgrep -x mariadbd"), before)

    def test_06_a_killed_master_returns_as_a_slave_also_after_a_restart(self) -> None:
        options = self.root / "etc/mysql/mariadb.conf.d/90-troupe.cnf"
        wait_for(lambda: "init-rpl-role = SLAVE" in options.read_text("utf-8"), "settled slaves")
        for command in "kill --signal=KILL", "restart":
            self.sh(f"systemctl {command} mariadb")
            self.await_group(PLAIN)
            wait_for(lambda: self.unit("mariadb", "ActiveState") == "active", "the unit")

    def test_07_the_group_returns_after_a_loss_of_power(self) -> None:
        """The boot deletes the pid files, and only the node starts the server without a unit."""
        # A slave that has just returned confirms no commits yet, and so cannot take over.
        wait_for(lambda: self.is_accepted(f"sql switchover main n1:{PLAIN}"), "the switch")
        self.await_group(INSTANCE, BARE)
        before = int(self.sql(PLAIN, "SELECT n FROM counter"))
        self.machine.stop()
        Systemd.machine = BootedDebian(self.root)
        self.machine.await_boot()
        self.await_group()
        for port in PLAIN, INSTANCE, BARE:
            wait_for(lambda: self.sql(port, f"SELECT n > {before} FROM counter") == "1\n", "rows")

    def test_08_the_node_runs_without_the_drop_in_again(self) -> None:
        self.sh("rm /etc/systemd/system/troupe.service.d/sql-servers.conf")
        self.sh("systemctl daemon-reload; systemctl restart troupe")
        self.await_data()
        self.assertEqual(self.sh("ps -o user= -C troupe"), "troupe")

    def test_09_the_floating_address_needs_its_drop_in(self) -> None:
        self.sh(r"""
            cd /etc/systemd/system/troupe.service.d
            ip link add floating type veth peer name other
            ip link set other up
            ip link set floating up
            printf '[Service]\nEnvironment=%s %s\n' TROUPE_CLUSTER_PUBLIC_ADDRESS=10.77.0.100/24 \
                TROUPE_CLUSTER_PUBLIC_INTERFACE=floating > test.conf
            systemctl daemon-reload
            ! systemctl restart troupe""")
        wait_for(lambda: "public-address.conf" in self.sh(
            "journalctl -u troupe -n 20; cat /var/log/troupe/node.log"), "the remedy")
        self.sh(steps_for("public-address.conf"))
        wait_for(lambda: "10.77.0.100/" in self.sh("ip address show floating"), "the address")
        self.assertEqual(self.sh(f"ps -o user= {self.unit('troupe', 'MainPID')}"), "troupe")

    def test_10_removal_stops_the_node(self) -> None:
        self.sh("dpkg --remove troupe; ! pgrep -x troupe")


if __name__ == "__main__":
    require_root()
    unittest.main(verbosity=2, failfast=True)
