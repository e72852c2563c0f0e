"""Generated statements get the same answers from a database that is sharded over two groups as
from a single server, or error 1235. Those that docs/sql/tables.md promises are not refused.

SQL_SEED gives another run. SQL_STATEMENTS is its length, and SQL_DIFFERENCES the number of
differences after which it ends. Each round fills the tables anew; SQL_ROUND runs only that one.
"""

import collections
import dataclasses
import itertools
import os
import random
import re
import sys
import zlib

from integration.lib import LONG, LocalClusterTest, main, wait_until
from integration.sql import mysql_client as mysql
from integration.sql.sharded_groups import ShardedGroups
from integration.sql.tables_answers import (STOPPED, Session, difference, in_any_order,
                                            in_other_words, is_refusal, reduced)
from integration.sql.tables_data import CHANGING, SLOTS, TABLES
from integration.sql.tables_reads import Step
from integration.sql.tables_statements import Generator

SEED = int(os.environ.get("SQL_SEED") or 20260043)
STATEMENTS = int(os.environ.get("SQL_STATEMENTS", 50_000 if LONG else 2_000))
DIFFERENCES_MAX = int(os.environ.get("SQL_DIFFERENCES", "5"))
ONLY_ROUND = os.environ.get("SQL_ROUND")
ROUND_LENGTH = 250
# Whether the node allows several slots, and what the session chooses.
ROUNDS = ((False, None), (False, "several"), (False, "several"), (False, None),
          (True, None), (True, None), (True, "one"), (True, None))
FEATURES = (mysql.FOUND_ROWS, mysql.EXTENDED_METADATA, mysql.SESSION_TRACK, mysql.COMPRESS)
# Leaves the single server in the state after an error, as a refusal does with the port.
FAILURE = b"signal sqlstate '42000' set mysql_errno = 1235"


class Diverged(Exception):
    """The two sides may have different rows now."""


def tell(*lines):
    print(*lines, sep="\n    ", file=sys.stderr, flush=True)


class SqlTablesComparison(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(ShardedGroups(
            servers=[2, 1], spare=1, options="log-bin = bin\nbinlog-format = ROW\n"))
        self.single_server = self.cluster.start_server()
        self.cluster.servers.sql(
            self.single_server, "create database shop; create user app@'127.0.0.1' identified by "
            "'a'; grant all on shop.* to app@'127.0.0.1'")
        self.masters = [self.cluster.master(x) for x in self.cluster.groups]
        self.create_tables()
        self.node_allows_several = False
        self.answered, self.refused = collections.Counter(), collections.Counter()
        self.differences = []
        self.contradictions = 0
        self.history = []
        self.single = self.port = self.round = None

    def create_tables(self):
        self.cluster.shard("shop", slots=SLOTS)
        self.cluster.sql("create table at_home (x int)", "shop")
        away, = (x for x in self.cluster.groups
                 if not self.cluster.direct(x, "show tables from shop"))
        self.cluster.sql("drop table at_home", "shop")
        layouts = [(x.name, x.layout, x.key) for x in TABLES.values()]
        for name, layout, key in layouts + [(*x, "k") for x in CHANGING.items()]:
            if option := {"split": f"--key {key}", "global": "--global",
                          "apart": f"--group {away}"}.get(layout):
                self.cluster.ask(f"sql table shop.{name} {option}")
        tables = "".join(f"{x.create()};" for x in TABLES.values())
        self.cluster.sql(tables, "shop")
        self.cluster.servers.sql(self.single_server, f"use shop; {tables}")

    def connect(self, server):
        return Session(self.cluster.servers.ports[server], "admin", "b")

    # -- one step

    def report(self, step, *lines):
        self.differences.append(step.text[:200])
        settings = {re.split("=| (?!s)", x.text[4:])[0]: x.text for x in self.history
                    if x.kind == "SET"}
        sent = [] if step.parameters is None else [f"prepared: {step.data} {step.parameters}"]
        tell(f"\nSQL_SEED={SEED} SQL_ROUND={self.round}, step {len(self.history)}, {step.kind}:",
             step.text[:1500], *(x[:600] for x in sent), f"after: {'; '.join(settings.values())}",
             *(f"before: {x.text[:400]}" for x in self.history[-3:-1]), *lines)

    def contradicts_itself(self, step, port):
        """Whether the single server gives the port's rows when it is asked in other words."""
        def rows(answer):
            return reduced(answer[0], step, self.port.features).get("values")

        if step.parts or not step.text.startswith("select"):
            return False
        for other in in_other_words(step.data):
            if step.parameters is not None:
                self.single.prepare_bytes(other)
            answer = self.send(self.single, dataclasses.replace(step, data=other))
            if rows(port) is not None and rows(answer) == rows(port):
                tell(f"\nThe single server contradicts itself in round {self.round}:", step.text)
                self.contradictions += 1
                return True
        return False

    def compare(self, step, single, port):
        parts = step.parts or [step] * len(single)
        lines = [line for part, a, b in zip(parts, single, port)
                 for line in difference(*(reduced(x, part, self.port.features) for x in (a, b)))]
        if len(single) != len(port):
            lines.append(f"{len(single)} results of the single server, {len(port)} of the port")
        if lines and lines[0].startswith("single:") and self.contradicts_itself(step, port):
            return
        if lines:
            self.report(step, *lines)
            changes = any(x.writes or not x.text.startswith(("select", "(", "with")) for x in parts)
            if port == mysql.LOST or port[-1][1] == 1213 or (
                    changes and single[-1][0] != port[-1][0]):
                raise Diverged

    def send(self, session, step):
        if step.parameters is None:
            return session.text(step.data)
        return session.execute_with(step.data, step.parameters)

    def perform(self, step, may_prepare_again=True):
        """Whether it has succeeded. The port goes first, because it may refuse."""
        self.history.append(step)
        if step.parameters is not None and (port := self.port.prepare_bytes(step.data)):
            if is_refusal(port[0]):
                return self.note_refusal(step, port)
            self.compare(step, self.single.prepare_bytes(step.data), port)
            if not all(step.data in x.statements for x in (self.single, self.port)):
                self.single.forget(step.data)
                self.port.forget(step.data)
                return False
        port = self.send(self.port, step)
        if is_refusal(port[-1]) and may_prepare_again and port[-1][2].endswith("Prepare it again"):
            self.refused["execution after a change of the quoting"] += 1
            self.single.forget(step.data)
            self.port.forget(step.data)
            return self.perform(self.history.pop(), may_prepare_again=False)
        if is_refusal(port[-1]):
            return self.note_refusal(step, port)
        if step.must_be_refused:
            self.report(step, "It is not refused.")
        if step.generates_ids and port[0][0] == "ok":
            # The single server counts on from here, and its primary key finds an id used twice.
            self.single.query(f"set insert_id = {port[0][1]['id']}")
        self.compare(step, self.send(self.single, step), port)
        if step.undone_by and STOPPED in str(port[0]):
            self.cluster.sql(step.undone_by, "shop")
        self.answered[step.kind] += 1
        self.answered["(prepared)"] += step.parameters is not None
        return port[-1][0] != "error"

    def end_at_conflicting_locks(self, port):
        """After a locking read, the port refuses what no order of commits would protect."""
        transaction = list(itertools.takewhile(
            lambda x: not re.match("begin|start transaction|commit|rollback(?!.* to )", x.text),
            reversed(self.history)))
        reasons = ["which was read under them"]
        if any(part.writes in TABLES and TABLES[part.writes].layout == "global"
               for x in transaction for part in x.parts or [x]):
            reasons.append("would end before the write to a global table")
        if (is_refusal(port[-1]) and any(x in port[-1][2] for x in reasons)
                and any(re.search("for update|lock in share mode", x.text) for x in transaction)):
            self.refused["statement that no order of commits protects"] += 1
            raise Diverged

    def note_refusal(self, step, port):
        self.end_at_conflicting_locks(port)
        *before, (_, _, text, *rows) = port
        self.refused[step.kind] += 1
        refused = step.parts[len(before)] if step.parts else step
        executed = [x.data for x in step.parts[:len(before)]]
        single = self.single.text(b"; ".join([*executed, FAILURE]))
        self.compare(step, single[:-1], before)
        if refused.is_supported:
            self.report(step, f"It is refused: {text}")
        elif ". " not in text or any(rows):
            self.report(step, f"The refusal has no remedy, or follows rows: {text}")
        if refused.writes in TABLES:
            self.compare_table(refused.writes)
        if refused.kind in ("SET", "DDL", "filling", "transactions and savepoints"):
            raise Diverged
        return False

    # -- all rows

    def compare_table(self, name):
        """As the session sees it, also within its transaction."""
        step = Step("the table", f"select * from shop.{name}")
        known = len(self.differences)
        port = self.port.query(step.text)
        self.end_at_conflicting_locks(port)
        self.compare(step, self.single.query(step.text), port)
        if len(self.differences) > known:
            raise Diverged

    def compare_servers(self):
        """Reads the slots without the port: each has exactly the committed rows of its keys."""
        single = self.connect(self.single_server)
        masters = [self.connect(x) for x in self.masters]
        for master in masters:
            self.assertEqual(list(map(list, master.values("select @@read_only + 0"))), [[b"0"]],
                             f"a group has another master in round {self.round}:\n"
                             + self.cluster.log()[-6000:])
        slots = {int(name[6:]): (master, name.decode()) for master in masters
                 for name, in master.values("show databases like 'shop\\_\\_0%'")}
        self.assertEqual(sorted(slots), list(range(SLOTS)))
        self.assertEqual({master for master, _ in slots.values()}, set(masters))
        for table in TABLES.values():
            if table.layout not in ("split", "global"):
                continue
            rows = single.values(f"select * from shop.{table.name}")
            key = table.key and table.columns.index(table.column(table.key))
            for slot, (master, schema) in slots.items():
                wanted = [x for x in rows if not table.key or zlib.crc32(x[key]) % SLOTS == slot]
                text = f"select * from {schema}.{table.name}"
                if lines := difference({"values": in_any_order(wanted)},
                                       {"values": in_any_order(master.values(text))}):
                    self.report(Step("a slot", text), *lines)
                    break
        for session in single, *masters:
            session.close()

    # -- rounds

    def run_round(self, number):
        node_allows_several, choice = ROUNDS[number % len(ROUNDS)]
        if node_allows_several != self.node_allows_several:
            self.node_allows_several = node_allows_several
            self.cluster.restart_node(
                0, TROUPE_SQL_TRANSACTIONS="several" if node_allows_several else "one")
            wait_until(lambda: self.cluster.client("select 1 from shop.users").returncode == 0,
                       "the port")
        chance = random.Random(f"{SEED} {number}")
        database = "shop" if chance.random() < 0.8 else ""
        features = sum(x for x in FEATURES if chance.random() < 0.3)
        self.round, self.history = number, []
        self.single, self.port = (
            Session(port, "app", "a", database, features)
            for port in (self.cluster.servers.ports[self.single_server], self.cluster.port))
        try:
            self.run_steps(
                Generator(chance, node_allows_several, bool(database)).round(ROUND_LENGTH, choice))
        except Diverged:
            self.single.close()
            self.port.close()
            tables = "".join(f"drop table if exists shop.{x};" for x in CHANGING)
            self.cluster.sql(tables)
            self.cluster.servers.sql(self.single_server, tables)
        finally:
            self.single.close()
            self.port.close()

    def run_steps(self, steps):
        has_succeeded = True
        for number, step in enumerate(steps, 1):
            if has_succeeded or not step.follows:
                is_success = self.perform(step)
                has_succeeded = step.follows or is_success
            is_last = number == len(steps)
            if is_last or (number % 100 == 0 and not steps[number].follows
                           and step.kind.startswith(("read", "INSERT", "UPDATE", "DELETE"))):
                for name in TABLES:
                    self.compare_table(name)
        self.compare_servers()

    def test_a_sharded_database_answers_as_one_server(self):
        tell(f"SQL_SEED={SEED}")
        for number in [int(ONLY_ROUND)] if ONLY_ROUND else range(-(-STATEMENTS // ROUND_LENGTH)):
            self.run_round(number)
            if len(self.differences) >= DIFFERENCES_MAX:
                break
        prepared = self.answered.pop("(prepared)")
        tell("answered  refused", *(
            f"{self.answered[x]:4} {self.refused[x]:8}  {x}"
            for x in sorted(self.answered + self.refused)))
        tell(f"{self.answered.total()} answers, {prepared} of them to prepared statements, "
             f"{self.refused.total()} refusals, {len(self.differences)} differences; "
             f"the single server has contradicted itself {self.contradictions} times")
        self.assertEqual(len(self.differences), 0, f"SQL_SEED={SEED}")
        self.cluster.ask("sql check shop")


if __name__ == "__main__":
    main()
