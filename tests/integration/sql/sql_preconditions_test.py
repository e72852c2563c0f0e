"""With each precondition of supervision set wrongly, before `sql init` or later, troupe refuses
the server, corrects the setting, or raises an alert. And a restored cluster takes the master that
the servers have.

With EARLIER_TROUPE, that program makes the group of `test_earlier_group`.
"""

import json
import os
import re
import signal

from integration.lib import (TROUPE, environment, free_base_port, main, run_program, troupe,
                             wait_until)
from integration.sql import server_kind as kind
from integration.sql.supervised_servers import TABLES, SupervisedGroupTest, SupervisedServers

EARLIER = os.environ.get("EARLIER_TROUPE")
SEMI = kind.either("rpl_semi_sync_master", "rpl_semi_sync_source")
SLAVE = kind.either("slave", "replica")

# Wrong values, by what troupe does about them.
CORRECTED: dict[str, str] = {
    "binlog_format": "STATEMENT", "binlog_row_image": "MINIMAL", "sync_binlog": "0",
    "innodb_flush_log_at_trx_commit": "2", "sync_relay_log": "0", f"{SEMI}_timeout": "1000",
    f"{SEMI}_wait_no_{SLAVE}": "0", f"{SEMI}_wait_point": "AFTER_COMMIT",
    f"{SLAVE}_exec_mode": "IDEMPOTENT", f"{SLAVE}_type_conversions": "ALL_LOSSY",
    **kind.either({"gtid_strict_mode": "0", "slave_run_triggers_for_rbr": "YES"},
                  {"binlog_row_value_options": "PARTIAL_JSON", "replica_parallel_workers": "2",
                   "binlog_error_action": "IGNORE_ERROR", f"{SEMI}_wait_for_replica_count": "2"})}
AT_START: dict[str, str] = {
    f"log_{SLAVE}_updates": "0", "relay_log_recovery": "1", f"{SLAVE}_skip_errors": "1062",
    **kind.either(
        {"gtid_ignore_duplicates": "1", "replicate_events_marked_for_skip": "FILTER_ON_SLAVE"},
        {"gtid_mode": "OFF", "enforce_gtid_consistency": "OFF", "skip_replica_start": "0"})}
OF_BINLOG = {"binlog_do_db": "app", "binlog_ignore_db": "app2"}
FILTERS = {
    "replicate_do_db": "app", "replicate_ignore_db": "app2", "replicate_do_table": "app.written",
    "replicate_ignore_table": "app2.t", "replicate_wild_do_table": "app.%",
    "replicate_wild_ignore_table": "app2.%", "replicate_rewrite_db": "app2->app", **OF_BINLOG}
# With GTIDs, MySQL itself refuses to ignore servers.
OF_CHANNEL: list[str] = kind.either(["ignore_server_ids", "ignore_domain_ids", "do_domain_ids"], [])


def lines_of(options: dict[str, str]) -> str:
    return "".join(f"loose-{name} = {value}\n" for name, value in options.items())


class SqlPreconditions(SupervisedGroupTest):
    members = 2

    def begin(self, options: dict[str, str], program: str = TROUPE) -> None:
        self.servers = self.enterContext(SupervisedServers(
            free_base_port(), 2, has_relays=False, options=lines_of(options)))
        self.addCleanup(self.down)
        self.servers.sql(0, TABLES)
        self.start_node(program)

    def settings(self) -> dict[str, str]:
        return dict(environment(**self.servers.settings(), TROUPE_SQL_ALONE_AFTER="0s",
                                TROUPE_SQL_CHECK_DEADLINE="10s"))

    def start_node(self, program: str) -> None:
        self.succeeds(run_program(program, "up", "--dir", self.directory, "--nodes", "1",
                                  "--base-port", self.base, env=self.settings()))

    def restart(self, server: int, options: dict[str, str], *arguments: str) -> None:
        """These options replace those of the last call, and are read after those of troupe."""
        file = self.servers.folder / str(server) / "my.cnf"
        before = re.sub(r"(?s)# begin.*# end\n", "", file.read_text("utf-8"))
        file.write_text(f"{before}# begin\n[mysqld]\n{lines_of(options)}# end\n", "utf-8")
        self.end(self.servers.pid(server), signal.SIGTERM)
        self.servers.start(server, *arguments)
        self.servers.wait_for(server)

    def alerts(self) -> str:
        return str(self.succeeds(self.shell("alerts")).stdout)

    def await_alert(self, *texts: str) -> None:
        """`sql status` has the texts sooner, but only the alerts have their conditions."""
        def is_raised() -> bool:
            shown = self.alerts() + self.shell("sql status").stdout
            return all(x in shown for x in texts)

        try:
            wait_until(is_raised, "an alert")
        except TimeoutError:
            self.fail(f"{texts} are not all in {self.alerts()}")

    def insert(self, server: int, number: int) -> None:
        self.servers.sql(server, f"insert into app.written values ({number})")

    def check_failover(self, number: int) -> None:
        self.settle()
        former = self.master()
        self.insert(former, number)
        self.servers.signal(former, signal.SIGKILL)
        wait_until(lambda: self.master() == 1 - former, "another master")
        self.wait_until_whole()
        self.check_writes([number])

    def test_each_wrong_setting(self) -> None:
        self.begin({**CORRECTED, **AT_START})
        self.check_refusals()
        self.settle()
        written = re.findall(r'(\w+_\w+) = "', self.servers.options_of_troupe(0))
        self.assertCountEqual(written, [*CORRECTED, *AT_START])
        self.check_failover(1)
        self.assertNotRegex(self.alerts(), "sql_unsafe_setting|sql_commit_unconfirmed")
        self.check_corrections()
        self.check_failover(2)
        self.check_alerts()

    def check_refusals(self) -> None:
        first, second = (f"n1:{port}" for port in self.servers.ports)
        self.restart(1, {**FILTERS, "log_bin": "own", "server_id": "9"})
        self.fails(self.shell(f"sql init shop {first} {second}"), 1, second, *FILTERS)
        self.succeeds(self.shell(f"sql init shop {first}"))
        self.restart(1, OF_BINLOG)  # MariaDB has no binlog now, and does not show them.
        self.fails(self.shell(f"sql add shop {second}"), 1, second, *OF_BINLOG)
        wrong = {**CORRECTED, **AT_START}
        self.restart(1, {}, *(f"--loose-{name}={value}" for name, value in wrong.items()))
        self.fails(self.shell(f"sql add shop {second}"), 1, "command line", *wrong)
        self.restart(1, {})
        self.succeeds(self.shell(f"sql add shop {second}"))

    def check_corrections(self) -> None:
        master = self.master()
        query = "select " + ", ".join(f"@@global.{x}" for x in CORRECTED)
        right = self.servers.sql(master, query)
        for name, value in CORRECTED.items():
            self.servers.sql(master, f"set {kind.either('global', 'persist')} {name} = {value}")
            self.await_alert("sql_unsafe_setting", f"{name} = ")
            wait_until(lambda: self.servers.sql(master, query) == right, f"the right {name}")

    def check_alerts(self) -> None:
        slave = 1 - self.master()
        for name in OF_CHANNEL:
            lists = ", ".join(f"{x} = ({7 if x == name else ''})" for x in OF_CHANNEL)
            text = f"stop replica; change master to {lists}; start replica"
            wait_until(lambda x=text: self.servers.client(slave, x).returncode == 0, name)
            self.await_alert(f"replicate_{name} = 7")
        self.restart(slave, {**FILTERS, **AT_START})
        self.await_alert(*(f"{x} = " for x in (*FILTERS, *AT_START)))
        wait_until(lambda: "a failover can lose writes" in self.alerts(), "a critical alert")
        self.assertIn("binlog_do_db = app", json.dumps(self.rows()))

    def test_commits_without_a_slave(self) -> None:
        self.begin({})
        self.init_group()
        self.settle()
        self.end(self.servers.pid(1), signal.SIGTERM)
        # The change is over before a check can see it. Only the server's count shows it.
        os.kill(self.pids()[0], signal.SIGSTOP)
        try:
            self.servers.sql(0, f"""
                set global {SEMI}_enabled = 0; insert into app.written values (0);
                set @former = @@{SEMI}_timeout;
                set global {SEMI}_timeout = 1, global {SEMI}_enabled = 1;
                insert into app.written values (1); set global {SEMI}_timeout = @former""")
        finally:
            os.kill(self.pids()[0], signal.SIGCONT)
        self.await_alert("sql_commit_unconfirmed")
        wait_until(lambda: self.servers.sql(0, f"show status like '{SEMI}_status'").endswith("ON"),
                   "a master that waits again")
        self.servers.kill_for_good(0)
        self.servers.start(1)
        self.await_alert("sql_group_down", "may have writes that no other server has")
        self.servers.start(0)
        self.wait_until_whole()
        self.check_writes([0, 1])

    def test_moves_refuse_a_filter(self) -> None:
        self.begin({})
        for group, port in zip(("shop", "other"), self.servers.ports):
            self.succeeds(self.shell(f"sql init {group} n1:{port}"))
        wait_until(lambda: self.shell("sql status").stdout.count('"master"') >= 2, "two masters")
        self.restart(0, {"binlog_ignore_db": "app"})
        self.restart(1, {"replicate_ignore_db": "app"})
        self.await_alert("binlog_ignore_db", "replicate_ignore_db")
        wait_until(lambda: all(self.servers.sql(x, "select @@read_only + 0") == "0"
                               for x in (0, 1)), "two masters")
        self.fails(self.shell("sql move app other"), 1, "shop has binlog_ignore_db = app",
                   "other has replicate_ignore_db = app")

    def test_earlier_group(self) -> None:
        """Its backup is from before a switchover. Release 0.3 accepts the wrong options."""
        wrong = {"replicate_ignore_db": "scratch", f"{SEMI}_wait_no_{SLAVE}": "0"}
        self.begin(wrong if EARLIER else {}, program=EARLIER or TROUPE)
        self.init_group()
        self.settle()
        backup = self.folder / "backup"
        self.succeeds(run_program(EARLIER or TROUPE, "backup", "--connect", self.nodes()[0]["link"],
                                  "--to", backup))
        self.succeeds(self.shell("sql switchover shop"))
        self.settle()
        if EARLIER:
            self.succeeds(self.up("--rolling", "--program", TROUPE, "--watch", "1 s",
                                  env=self.settings()))
            self.await_alert("sql_unsafe_setting", "replicate_ignore_db = scratch")
        self.insert(1, 1)
        self.succeeds(self.down())
        self.directory = self.folder / "new"
        self.start_node(TROUPE)
        self.succeeds(troupe("restore", "--connect", self.nodes()[0]["link"], "--from", backup))
        wait_until(lambda: self.master() == 1, "the master of the servers")
        self.check_failover(2)
        self.check_writes([1, 2])


if __name__ == "__main__":
    main()
