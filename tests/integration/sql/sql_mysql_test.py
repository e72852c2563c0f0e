"""What only MySQL servers have: logins by caching_sha2_password, hosts that the node checks, and
the states of servers that troupe cannot use. `make test-mysql` runs it."""

import concurrent.futures
import contextlib
import json
import subprocess
import sys
from pathlib import Path

from integration.lib import (LocalClusterTest, Process, environment, free_base_port, main,
                             run_program, troupe, wait_until)
from integration.sql import mysql_client as mysql, server_kind as kind
from integration.sql.mariadb_group import MariadbGroup

ELSEWHERE = "127.0.0.9"
SECRET = "a long and secret pass phrase, more than 20 bytes: ü"

ACCOUNTS = f"""
set names utf8mb4;
create user plain identified by '{SECRET}', tls identified by 'a', empty_one,
  many identified by 'a',
  changing identified by 'a', guessed identified by 'a', oracle identified by 'a',
  oracle2 identified by 'a', old identified with mysql_native_password by 'a';
create user safe identified by 'a' require ssl;
create user expired identified by 'a' password expire;
create user net@'127.0.0.0/255.255.255.0' identified by 'a', far@'{ELSEWHERE}' identified by 'a',
  two identified by 'a', two@'{ELSEWHERE}' identified by 'b';
create user by_role identified by 'a'; create role mighty;
grant connection_admin, select on *.* to mighty; grant mighty to by_role;
set default role mighty to by_role;
grant select on app.* to plain, old;
"""


class SqlMysql(LocalClusterTest):
    def setUp(self):
        super().setUp()
        native = ["--mysql-native-password=ON"] if kind.version() >= (8, 4) else []
        self.group = self.enterContext(MariadbGroup(free_base_port(), slaves=1, options=native))
        self.group.sql(0, ACCOUNTS)
        self.group.catch_up(1)
        self.port = free_base_port()
        self.other_port = self.port + 1
        settings = self.group.settings(self.port)
        settings["TROUPE_SQL_SERVERS"] += f",127.0.0.1:{self.other_port}"
        self.first_up(1, env=environment(
            **settings, TROUPE_SQL_CHECK_HOSTS="on", TROUPE_SQL_ACCOUNTS_INTERVAL="1 s",
            TROUPE_SQL_CHECK_DEADLINE="20 s", TROUPE_SQL_CHECK_INTERVAL="200 ms",
            TROUPE_SQL_CONNECTIONS_MAX="40", TROUPE_LOG_LEVEL="debug"))
        self.wait_for_states("master", "slave", "down")

    def status(self):
        shown = troupe("shell", "--connect", self.nodes()[0]["link"], "--json", "-c", "sql status")
        return json.loads(shown.stdout) if shown.returncode == 0 else []

    def wait_for_states(self, *states):
        wait_until(lambda: tuple(row["state"] for row in self.status()) == states, str(states))

    def connect(self, user, password="a", source="127.0.0.1", **options):
        client = self.enterContext(contextlib.closing(mysql.Client(self.port, source)))
        return client, client.log_in(user, password, **options)[-1]

    def login(self, *arguments, **options):
        """The code of the error or "ok", and then the steps."""
        client, answer = self.connect(*arguments, **options)
        client.close()
        return [answer[1] if answer[0] == "error" else "ok", *client.login_steps]

    def test_mysql_works_behind_the_port(self):
        for name in ("first_logins", "wrong_passwords", "native", "tls", "changed_password",
                     "change_of_user", "one_check_for_many", "guessing", "hosts", "oracle_client",
                     "administrators", "no_password_in_files", "without_performance_schema",
                     "other_dialect", "without_gtids"):
            with self.subTest(name):
                getattr(self, f"check_{name}")()

    def reaches_slave(self, client):
        before = int(self.status()[1]["reads"])
        for _ in range(20):
            self.assertEqual(client.query("select * from app.t")[0][0], "rows")
        return int(self.status()[1]["reads"]) > before

    def check_first_logins(self):
        self.assertEqual(self.login("plain", SECRET), ["ok", "full"])
        self.assertEqual(self.login("plain", SECRET), ["ok", "fast"])
        self.assertEqual(self.login("plain", SECRET, method=mysql.NATIVE), ["ok", "switch", "fast"])
        self.assertEqual(self.login("tls", features=mysql.TLS), ["ok", "full"])
        self.assertEqual(self.login("tls"), ["ok", "fast"])
        self.assertEqual(self.login("empty_one", ""), ["ok"])
        client, _ = self.connect("plain", SECRET)  # The slave has never seen the password.
        wait_until(lambda: self.reaches_slave(client), "a read at the slave")

    def check_wrong_passwords(self):
        for user, password, right in [
                ("plain", "wrong", [1045, "full"]), ("plain", "", [1045]),
                ("plain", "x" * 200, [1045, "full"]), ("plain ", SECRET, [1045, "full"]),
                ("empty_one", "a", [1045, "full"]), ("nobody", "a", [1045, "full"]),
                ("o'\\", "a", [1045, "full"]), ("locked", "wrong", [1045, "full"]),
                ("locked", "a", [3118, "full"]), ("expired", "a", [1862, "full"]),
                ("by_socket", "a", [1251])]:
            self.assertEqual(self.login(user, password), right, user)
        self.assertIn(f"'plain'@'{ELSEWHERE}'", self.connect("plain", "wrong", ELSEWHERE)[1][2])

    def check_native(self):
        self.assertEqual(self.login("old"), ["ok", "switch"])
        self.assertEqual(self.login("old", method=mysql.NATIVE), ["ok"])
        self.assertEqual(self.login("old", "wrong"), [1045, "switch"])
        client, _ = self.connect("old")
        wait_until(lambda: self.reaches_slave(client), "a read at the slave")

    def check_tls(self):
        self.assertEqual(self.login("safe"), [1045, "full"])
        self.assertEqual(self.login("safe", features=mysql.TLS), ["ok", "full"])
        self.assertEqual(self.login("safe"), [1045])

    def check_changed_password(self):
        def becomes(statement, password, code):
            self.group.sql(0, f"alter user changing {statement}")
            wait_until(lambda: self.login("changing", password)[0] == code, statement)

        self.assertEqual(self.login("changing")[0], "ok")
        becomes("identified by 'b'", "a", 1045)
        self.assertEqual(self.login("changing", "b"), ["ok", "full"])
        becomes("identified by 'c' retain current password", "c", "ok")
        self.assertEqual(self.login("changing", "b")[0], "ok")
        becomes("discard old password", "b", 1045)
        self.assertEqual(self.login("changing", "c")[0], "ok")
        becomes("account lock", "c", 3118)
        becomes("account unlock", "c", "ok")
        becomes("password expire", "c", 1862)

    def check_change_of_user(self):
        client, _ = self.connect("plain", SECRET)
        for user, password, steps in [("admin", "b", ["switch", "full"]), ("old", "a", ["switch"]),
                                      ("admin", "b", ["switch", "fast"])]:
            self.assertEqual(client.change_user(user, password, "app")[0][0], "ok")
            self.assertEqual(client.login_steps, steps)
            self.assertIn(user.encode(), client.query("select current_user()")[0][2][0])
        self.assertEqual(client.change_user("app", "wrong", "app")[0][1], 1045)
        self.assertEqual(client.ping(), mysql.LOST)

    def check_one_check_for_many(self):
        self.group.sql(0, "set global log_output = 'TABLE', global general_log = 1")
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            codes = set(pool.map(lambda _: self.login("many", features=mysql.TLS)[0], range(20)))
        self.group.sql(0, "set global general_log = 0")
        self.assertEqual(codes, {"ok"})
        self.assertEqual(self.group.sql(
            0, "select count(*) from mysql.general_log where user_host like 'many%' and "
               "argument like 'SELECT CURRENT_USER()%'"), "1")

    def check_guessing(self):
        def is_stopped():
            return "too many" in self.connect("guessed", "wrong", ELSEWHERE,
                                              features=mysql.TLS)[1][2]

        self.assertTrue(any(is_stopped() for _ in range(200)))
        self.assertEqual(self.login("guessed"), ["ok", "full"])
        self.assertEqual(self.login("guessed", source=ELSEWHERE), ["ok", "fast"])

    def check_hosts(self):
        for user, source, code in [
                ("app", "127.0.0.1", "ok"), ("app", ELSEWHERE, 1045), ("net", ELSEWHERE, "ok"),
                ("net", "127.0.1.9", 1045), ("far", ELSEWHERE, 1045), ("two", "127.0.0.8", "ok"),
                ("two", ELSEWHERE, 1045)]:
            self.assertEqual(self.login(user, source=source)[0], code, (user, source))
        self.assertIn("Use one account", self.connect("two", source=ELSEWHERE)[1][2])

    def check_oracle_client(self):
        for user, password, options in [
                ("oracle", "a", []), ("oracle", "a", ["--ssl-mode=disabled", "--compress"]),
                ("oracle2", "a", ["--ssl-mode=disabled", "--get-server-public-key"]),
                ("empty_one", "", []), ("old", "a", [])]:
            shown = self.succeeds(run_program(
                kind.CLIENT, "--no-defaults", "-h127.0.0.1", f"-P{self.port}", f"-u{user}",
                f"--password={password}", *options, "-NBe", "select current_user()"))
            self.assertEqual(shown.stdout, f"{user}@%\n")
        dumped = self.succeeds(
            run_program(kind.DUMP, "--no-defaults", "-h127.0.0.1", f"-P{self.port}", "-uadmin",
                        "-pb", "--single-transaction", "app"))
        self.assertIn("CREATE TABLE `t`", dumped.stdout)

    def check_administrators(self):
        """They override read_only, but not super_read_only."""
        for account in ("admin", "b"), ("by_role", "a"):
            self.assertFalse(self.reaches_slave(self.connect(*account)[0]))
        self.group.sql(1, "set global super_read_only = 1")
        wait_until(lambda: self.reaches_slave(self.connect("admin", "b")[0]), "a read at the slave")

    def check_no_password_in_files(self):
        files = [x for x in Path(self.folder).rglob("*") if x.is_file()]
        self.assertTrue(any(b"a database server is used" in x.read_bytes() for x in files))
        self.assertEqual([x for x in files if SECRET.encode() in x.read_bytes()], [])

    def check_without_performance_schema(self):
        def warnings():
            return " ".join(self.status()[0].get("warnings", []))

        self.assertNotIn("performance_schema", warnings())
        self.group.sql(0, "revoke select on performance_schema.* from troupe@'127.0.0.1'")
        wait_until(lambda: "performance_schema" in warnings(), "the warning")
        self.group.sql(0, "grant select on performance_schema.* to troupe@'127.0.0.1'")
        wait_until(lambda: "performance_schema" not in warnings(), "the end of the warning")

    def check_other_dialect(self):
        start = ("import sys; from integration.sql import mariadb_group\n"
                 "with mariadb_group.MariadbGroup(int(sys.argv[1]), 0) as x:\n"
                 "    x.sql(0, 'set global read_only = 1, global server_id = 7')\n"
                 "    sys.stdin.read()")
        with Process(sys.executable, "-B", "-c", start, self.other_port, stdin=subprocess.PIPE,
                     env=environment(SQL_MYSQL=""), stop=None):
            self.wait_for_states("master", "slave", "different")
            self.assertIn("it is MariaDB, and the group is MySQL", str(self.status()[2]))
            self.assertEqual(self.login("plain", SECRET), ["ok", "fast"])

    def check_without_gtids(self):
        self.group.sql(1, "stop replica; set global gtid_mode = ON_PERMISSIVE")
        self.wait_for_states("master", "unsupported", "down")
        self.assertIn("gtid_mode=ON", str(self.status()[1]))


if __name__ == "__main__":
    if not kind.IS_MYSQL:
        sys.exit("this needs MySQL; use make test-mysql")
    main()
