"""Two groups grow to three under 16 writers, while masters and the mover are killed. No
acknowledged row is lost or doubled.

LONG=1 gives the long form: five rebalances of more slots, to three groups and back
in turns. It also demands that no statement waits for a move for more than 3 s.
"""

import collections
import itertools
import random
import time
import unittest
from functools import partial

from integration.lib import LONG, Workers, main, wait_until
from integration.sql import mysql_client as mysql
from integration.sql.sharded_groups import ShardedGroups

ROUNDS = 5 if LONG else 0
SLOTS = 12 if ROUNDS else 6
WRITERS = 16
KEYS = 200
WAIT_MAX = 3

# Nothing but troupe keeps a row from being there twice.
TABLES = """
create table written (user_id int not null, n bigint not null, key (n));
create table totals (user_id int primary key, n bigint not null);
"""


class Writers(Workers):
    """Each write adds a row, or adds a row and counts it in one transaction."""

    def __init__(self, ports):
        self.acknowledged, self.unsure = set(), set()
        self.waits = []  # The begin and the end of slow statements.
        self.errors = []  # Their begin, end and text.
        self.statements = 0
        super().__init__(*(partial(self.write, i, ports[i % len(ports)]) for i in range(WRITERS)))

    def execute(self, client, statement):
        begin = time.monotonic()
        answer = client.query(statement)
        end = time.monotonic()
        self.statements += 1
        if end - begin > 0.02:
            self.waits.append((begin, end))
        if answer == mysql.LOST:
            raise ConnectionResetError
        if answer[0][0] != "ok":
            self.errors.append((begin, end, str(answer[0][1:3])))
            raise ConnectionAbortedError

    def write(self, writer, port, stopping):
        keys = random.Random(writer)
        client = None
        for number in itertools.count(writer * 10**9):
            if stopping.wait(0.02):
                break
            key = keys.randrange(KEYS)
            steps = [f"insert into written values ({key}, {number})"]
            if number % 2:
                steps = ["begin", *steps, f"insert into totals values ({key}, 1) "
                         "on duplicate key update n = n + 1", "commit"]
            try:
                if client is None:
                    client = mysql.Client(port, timeout=120)
                    if client.log_in("app", "a", "shop")[-1][0] != "ok":
                        raise ConnectionRefusedError
                for step in steps:
                    self.execute(client, step)
                self.acknowledged.add(number)
            except OSError:
                self.unsure.add(number)
                if client:
                    client.close()
                client = None
                stopping.wait(0.1)
        if client:
            client.close()

    def await_progress(self):
        count = len(self.acknowledged)
        wait_until(lambda: len(self.acknowledged) > count + 50, "writes")


def overlaps(event, periods):
    return any(event[0] <= end and begin <= event[1] for begin, end in periods)


class Growth(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(ShardedGroups(servers=2, nodes=3, spare=2))
        self.failovers = []  # The begin and the end of each.
        self.mover_deaths = []

    def moves(self):
        return wait_until(
            lambda: [self.cluster.ask("sql moves")]
            if self.cluster.shell("sql moves").returncode == 0 else None, "the catalog")[0]

    def unfinished(self):
        return [row for row in self.moves() if row["phase"] != "done"]

    def rebalance(self, groups):
        wait_until(lambda: self.cluster.shell(f"sql rebalance shop --groups {groups}").returncode
                   == 0 or self.unfinished(), "the rebalance")

    def slots_of(self, group):
        schemas = self.cluster.direct(group, r"show databases like 'shop\_\_%'").split()
        return [schema for schema in schemas if schema[6:].isdigit()]

    def block(self, group):
        """A transaction that keeps the moves of the group's slots from their fences."""
        client = mysql.Client(self.cluster.servers.ports[self.cluster.master(group)])
        self.addCleanup(client.close)
        client.log_in("admin", "b")
        client.query("begin")
        for schema in self.slots_of(group):
            client.query(f"select 1 from {schema}.totals limit 1")
        return client

    def kill_mover_at_the_fence(self, blocker, source):
        """Its RENAME TABLE succeeds after its death, so a successor has to lift the fence."""
        name = next(row["master"] for row in self.cluster.ask("shards") if row["shard"] == 0)
        mover = int(name[1:]) - 1
        waiting = ("select 1 from information_schema.processlist where info like 'RENAME%' "
                   "and state like 'Waiting%'")
        try:
            wait_until(lambda: blocker.query(waiting)[0][2], "the fence")
        except TimeoutError:
            self.fail(self.moves())
        begin = time.monotonic()
        self.cluster.kill_node(mover)
        blocker.query("rollback")
        self.moves()
        self.block(source)  # Until its master is killed.
        self.cluster.restart_node(mover)
        self.mover_deaths.append((begin, time.monotonic()))

    def kill_master(self, group):
        begin = time.monotonic()
        self.cluster.kill_master(group)
        self.cluster.rejoin_until_whole(group)
        self.failovers.append((begin, time.monotonic()))

    def rebalance_under_faults(self, groups):
        """Small slots move within a second, so one is kept waiting until it has seen the faults."""
        blockers = {group: self.block(group) for group in self.cluster.groups}
        self.rebalance(groups)
        move = self.unfinished()[0]
        for group, blocker in blockers.items():
            if group != move["from"]:
                blocker.close()
        self.kill_master(move["to"])
        self.kill_mover_at_the_fence(blockers[move["from"]], move["from"])
        self.kill_master(move["from"])

    def rows(self):
        """Reads each slot where it is. Returns the rows, the totals, and the slots per group."""
        written, totals, slots = [], collections.Counter(), {}
        for group in self.cluster.groups:
            slots[group] = self.slots_of(group)
            for schema in slots[group]:
                for line in self.cluster.direct(
                        group, f"select 0, user_id, n from {schema}.written union all "
                               f"select 1, user_id, n from {schema}.totals").splitlines():
                    is_total, key, number = map(int, line.split())
                    if is_total:
                        totals[key] += number
                    else:
                        written.append((key, number))
        return written, totals, slots

    def test_two_groups_grow_to_three(self):
        self.cluster.shard("shop", "written --key user_id", "totals --key user_id", slots=SLOTS)
        self.cluster.sql(TABLES, "shop")
        with Writers(self.cluster.ports) as writers:
            self.cluster.add_group(servers=2)
            rounds = ["g1,g2,g3", "g1,g2"] * (ROUNDS // 2) + ["g1,g2,g3"]
            for groups in rounds:
                writers.await_progress()
                self.rebalance_under_faults(groups)
                try:
                    wait_until(lambda: not self.unfinished(), "the moves")
                except TimeoutError:
                    self.fail(self.unfinished())
            writers.await_progress()

        written, totals, slots = self.rows()
        self.assertEqual([len(each) for each in slots.values()], [SLOTS // 3] * 3)
        numbers = {number for _, number in written}
        self.assertEqual(len(numbers), len(written), "rows are doubled")
        self.assertEqual(writers.acknowledged - numbers, set(), "rows are lost")
        self.assertEqual(numbers - writers.acknowledged - writers.unsure, set())
        self.assertEqual(totals, collections.Counter(key for key, n in written if n % 2))
        self.report(writers)

    def print_logs(self, begin, end):
        """What all nodes have logged around a period of the monotonic clock."""
        offset = time.time() - time.monotonic()
        first, last = (time.strftime("time=%Y-%m-%dT%H:%M:%S", time.gmtime(x + offset))
                       for x in (begin - 1, end + 2))
        print(*sorted(line for node in range(len(self.cluster.ports))
                      for line in self.cluster.log(node).splitlines() if first <= line < last),
              sep="\n")

    def report(self, writers):
        longest = collections.defaultdict(float)
        for wait in writers.waits:
            cause = ("failover" if overlaps(wait, self.failovers)
                     else "death" if overlaps(wait, self.mover_deaths) else "move")
            if cause != "failover" and wait[1] - wait[0] > WAIT_MAX >= longest[cause]:
                self.print_logs(*wait)
            longest[cause] = max(longest[cause], wait[1] - wait[0])
        errors = collections.Counter(
            error[2] for error in writers.errors if not overlaps(error, self.failovers))
        print(f"\n{len(writers.acknowledged)} acknowledged rows in {writers.statements} "
              f"statements, {len(self.failovers)} masters and {len(self.mover_deaths)} movers "
              f"killed. The longest waits: {longest['move']:.2f} s for a move, "
              f"{longest['death']:.2f} s after the death of a mover, {longest['failover']:.2f} s "
              f"for a failover. Errors outside failovers: {dict(errors)}")
        if ROUNDS:
            self.assertLessEqual(max(longest["move"], longest["death"]), WAIT_MAX)


if __name__ == "__main__":
    main()
