"""Supervised groups lose no acknowledged commit and go on committing, while one server fails at a
time or an operator switches. Half of the writers have all rights, so `read_only` does not stop
them.

LONG=1 is the long form: 20 switchovers and 20 kills in each group, also in one of four
servers, with default settings and a limit for the pauses.
"""

import itertools
import json
import signal
import threading
import time
from functools import partial

from integration.lib import LONG, Workers, free_base_port, main, wait_until
from integration.sql import mysql_client as mysql
from integration.sql.server_kind import IS_MYSQL, either, version
from integration.sql.supervised_servers import TABLES, SupervisedGroupTest

ROUNDS = 20 if LONG else 0
PAUSE_MAX, ALONE_AFTER = 5, 10  # Seconds.
ADMINISTRATOR = "create user adm identified by 'a'; grant all on *.* to adm;"
numbers = itertools.count(1)


def connect(port, user):
    client = mysql.Client(port)
    if client.log_in(user, "a", "app")[-1][0] != "ok":
        client.close()
        raise ConnectionRefusedError
    return client


def executes(client, *statements):
    return all(client.query(each)[0][0] == "ok" for each in statements)


class Writers(Workers):
    """Every second one is an administrator, and uses transactions."""

    def __init__(self, port, count, interval=0.02):
        self.port, self.interval = port, interval
        self.acknowledged, self.times = [], []
        super().__init__(*(partial(self.write, i % 2 == 1) for i in range(count)))

    def write(self, is_administrator, stopping):
        while not stopping.wait(0.05):
            try:
                client = connect(self.port, "adm" if is_administrator else "app")
            except OSError:
                continue
            try:
                while not stopping.wait(self.interval) and self.insert(client, is_administrator):
                    pass
            except TimeoutError:
                pass
            client.close()

    def insert(self, client, in_transaction):
        number = next(numbers)
        insert = f"insert into written values ({number})"
        if not executes(client, *(("begin", insert, "commit") if in_transaction else (insert,))):
            return False
        self.acknowledged.append(number)
        self.times.append(time.monotonic())
        return True

    def wait_for_writes(self):
        count = len(self.acknowledged) + len(self.works)
        wait_until(lambda: len(self.acknowledged) > count, "further writes")

    def longest_pause_since(self, began):
        times = [began, *sorted(x for x in self.times if x > began)]
        return max(b - a for a, b in itertools.pairwise(times))


class SqlCommits(SupervisedGroupTest):
    members = 4

    def start_with_writer(self, nodes, servers, options="", **settings):
        """A client writes from the moment that `sql init` has returned."""
        self.port = free_base_port()
        self.start_processes(nodes, servers, has_relays=False, options=options,
                             tables=TABLES + ADMINISTRATOR, **settings,
                             TROUPE_SQL_LISTEN=f"127.0.0.1:{self.port}",
                             TROUPE_ALERTS_INTERVAL="200ms")
        self.init_group()
        with Writers(self.port, 1, interval=0.2) as writers:
            self.wait_until_whole()
            writers.wait_for_writes()
        self.check_writes(writers.acknowledged)

    def test_two_servers(self):
        self.start_with_writer(1, 2)
        self.check_faults(16, ROUNDS or 1)
        self.check_faults(1, min(ROUNDS, 2) or 1, kills=bool(ROUNDS))
        self.check_lost_confirmation()
        self.check_waiting_commits()
        self.check_heartbeats()

    def test_three_servers(self):
        self.start_with_writer(1, 3, "event-scheduler = ON\n", TROUPE_SQL_SERVER_TLS="on")
        self.check_tls()
        self.check_global_settings()
        self.check_drain()
        self.check_late_commits()
        self.check_events()
        self.check_faults(16, ROUNDS)

    if ROUNDS:
        def test_four_servers(self):
            self.start_with_writer(1, 4)
            self.check_faults(80, min(ROUNDS, 5))
            self.check_faults(1, 1)

    # -- faults

    def switch(self):
        former = self.master()
        self.succeeds(self.shell("sql switchover shop"))
        self.assertNotEqual(self.master(), former)

    def kill_master(self):
        master = self.master()
        pid = self.servers.pid(master)
        self.servers.signal(master, signal.SIGKILL)
        try:
            wait_until(lambda: self.servers.pid(master) not in (0, pid), "its restart")
        except TimeoutError:
            self.fail(json.dumps(self.rows(), indent=1) + self.servers.log(master)[-3000:])

    def check_faults(self, count, rounds, kills=True):
        if not rounds:
            return
        pauses = {fault: [] for fault in (self.switch, self.kill_master)[:1 + kills]}
        with Writers(self.port, count, interval=max(0.02, count / 400)) as writers:
            for _, fault in itertools.product(range(rounds), pauses):
                self.settle()
                began = time.monotonic()
                fault()
                self.wait_until_whole()
                writers.wait_for_writes()
                pauses[fault].append(writers.longest_pause_since(began))
        self.check_writes(writers.acknowledged)
        print(f"\n{self.members} servers, {count} writers: {len(writers.acknowledged)} "
              "acknowledged writes, 0 of them lost", flush=True)
        for fault, each in pauses.items():
            print(f"  {fault.__name__}, {rounds} times: median pause "
                  f"{sorted(each)[rounds // 2]:.2f} s, longest {max(each):.2f} s", flush=True)
            is_alone = self.members == 2 and fault == self.kill_master
            if ROUNDS:
                self.assertLess(max(each), PAUSE_MAX + ALONE_AFTER * is_alone)

    def check_lost_confirmation(self):
        """The only slave receives commits without confirming them."""
        self.settle()
        master = self.master()
        before = self.servers.status(master, "no_tx")
        with Writers(self.port, 8) as writers:
            writers.wait_for_writes()
            self.servers.sql(1 - master, "stop replica io_thread; set global rpl_semi_sync_"
                             f"{either('slave', 'replica')}_enabled = 0; start replica io_thread")
            for _ in range(3):
                writers.wait_for_writes()
        self.check_writes(writers.acknowledged)
        # The master has not stopped waiting for its slave.
        self.assertEqual(self.servers.status(master, "no_tx"), before)

    # -- what operators see

    def row_of(self, server):
        address = self.servers.addresses()[server]
        return next((row for row in self.rows() if row["server"] == address), {})

    def alerts(self):
        return json.dumps(json.loads(self.succeeds(self.shell("alerts")).stdout))

    def check_waiting_commits(self):
        """No client writes, so only a check can find out."""
        self.settle()
        master = self.master()
        locker = connect(self.servers.ports[master], "adm")
        self.assertTrue(executes(locker, "flush tables with read lock"))
        wait_until(lambda: self.row_of(master).get("commit_waits_seconds"), "a commit that waits")
        self.assertRegex(self.row_of(master)["remedy"], r"commits have waited for \d+ s: a lock")
        wait_until(lambda: "sql_commit_waits" in self.alerts(), "the alert")
        locker.close()
        wait_until(lambda: not self.row_of(master).get("commit_waits_seconds"), "a commit")
        wait_until(lambda: "sql_commit_waits" not in self.alerts(), "the end of the alert")

    def check_heartbeats(self):
        """A crashed master can cut only those transactions from its binlog that end with Xid."""
        master = self.master()
        binlog = "binary log" if IS_MYSQL and version() >= (8, 2) else "master"
        log, start = self.servers.sql(master, f"show {binlog} status").split()[:2]
        query = f"show binlog events in '{log}' from {start}"
        wait_until(lambda: "troupe_heartbeat" in self.servers.sql(master, query), "a heartbeat")
        events = self.servers.sql(master, query)
        self.assertIn("\tXid\t", events)
        self.assertNotRegex(events, r"\tQuery\t\d+\t\d+\t(?!BEGIN\n)")

    def check_tls(self):
        for slave in 1, 2:
            status = self.servers.sql(slave, "show replica status")
            self.assertRegex(status, r"\tNone\t\t0\tYes\t")  # Until_*, and Master_SSL_Allowed.
        if IS_MYSQL:  # It makes its certificate itself.
            return
        self.assertEqual(self.servers.sql(0, "select @@have_ssl"), "YES")
        self.assertEqual((self.servers.data(0) / "troupe-tls.pem").stat().st_mode & 0o077, 0)

    def check_global_settings(self):
        self.servers.sql(0, "set global time_zone = '+08:00', global div_precision_increment = 6")
        query = "select @@global.time_zone, @@global.div_precision_increment"
        wait_until(lambda: {self.servers.sql(x, query) for x in (1, 2)} == {"+08:00\t6"},
                   "the same settings at the slaves")
        self.servers.sql(1, "set global time_zone = '+01:00'")
        wait_until(lambda: "SET GLOBAL time_zone = '+08:00'" in str(self.row_of(1)["warnings"]),
                   "a warning")
        self.servers.sql(1, "set global time_zone = '+08:00'")
        wait_until(lambda: not any(row["warnings"] for row in self.rows()), "its end")

    # -- planned switches

    def switch_during(self, former, action):
        switch = threading.Thread(target=self.shell, args=("sql switchover shop",))
        switch.start()
        wait_until(lambda: self.state(former) != "master", "the start of the switch")
        action()
        switch.join()
        self.wait_until_whole()
        self.assertNotEqual(self.master(), former)

    def begin(self, port, user):
        client, number = connect(port, user), next(numbers)
        self.addCleanup(client.close)
        self.assertTrue(executes(client, "begin", f"insert into written values ({number})"))
        return client, number

    def check_drain(self):
        self.settle()
        former = self.master()
        client, number = self.begin(self.port, "app")

        def commit():
            time.sleep(0.5)
            self.assertTrue(executes(client, "commit"))

        self.switch_during(former, commit)
        self.check_writes([number])

    def check_late_commits(self):
        """Administrators commit one after the other, until well after `sql.drain_max`."""
        self.settle()
        former = self.master()
        ports = itertools.cycle([self.port, self.servers.ports[former]])
        transactions = [self.begin(port, "adm") for port in itertools.islice(ports, 80)]
        acknowledged = []

        def commit(client, number, delay):
            time.sleep(delay)
            if executes(client, "commit"):
                acknowledged.append(number)

        def commit_all():
            threads = [threading.Thread(target=commit, args=(*each, 2 + 0.025 * i))
                       for i, each in enumerate(transactions)]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()

        self.switch_during(former, commit_all)
        self.check_writes(acknowledged)
        self.assertLess(len(acknowledged), len(transactions))

    # -- events

    def check_events(self):
        client = connect(self.port, "adm")
        self.assertTrue(executes(
            client, "create table ticks (name text, server int)", *(
                f"create event {name} on schedule every 1 second {status} "
                f"do insert into ticks values ('{name}', @@port)"
                for name, status in (("tick", "enable"), ("rest", "disable")))))
        client.close()
        for fault in self.switch, self.kill_master:
            self.settle()
            fault()
            self.wait_until_whole()
            master = self.master()
            self.servers.sql(master, "delete from app.ticks")
            wait_until(lambda x=master: int(self.servers.sql(
                x, "select count(*) from app.ticks")) >= 2, "events at the new master")
            for server in range(self.members):
                self.assertEqual(
                    self.servers.sql(server, "select @@event_scheduler"),
                    "ON" if server == master else "OFF")
            self.assertEqual(self.servers.sql(master, "select distinct * from app.ticks"),
                             f"tick\t{self.servers.ports[master]}")
            self.assertEqual(
                self.servers.sql(master, "select event_name, status, definer "
                                         "from information_schema.events order by event_name"),
                "rest\tDISABLED\tadm@%\ntick\tENABLED\tadm@%")
        self.assertTrue(self.is_whole())


if __name__ == "__main__":
    main()
