"""Generated sessions get the same answers from the SQL port as from a single server: results,
errors, warnings, status flags and ids.

SQL_SEED gives another run. SQL_STATEMENTS is its length, and SQL_DIFFERENCES the number of
differences after which it ends. Each is printed with a short history that leads to it.
SQL_LEAVE_OUT is a regular expression for steps, to find the differences behind a frequent one.
"""

import json
import os
import random
import re
import sys
import time

from integration.lib import environment, free_base_port, main, wait_until
from integration.sql import mysql_client as mysql, server_kind as kind
from integration.sql.mariadb_group import MariadbGroup
from integration.sql.sessions import ACCOUNTS, DATA, HEAVY, PASSWORD, PROFILES, Generator
from integration.sql.supervised_servers import SupervisedGroupTest, SupervisedServers

SEED = int(os.environ.get("SQL_SEED") or 253629607)
STATEMENTS = int(os.environ.get("SQL_STATEMENTS", "20000"))
DIFFERENCES_MAX = int(os.environ.get("SQL_DIFFERENCES", "3"))
SHRINK_SECONDS = float(os.environ.get("SQL_SHRINK_SECONDS", "10"))
LEAVE_OUT = re.compile(os.environ.get("SQL_LEAVE_OUT") or "(?!)")
# docs/reference/sql.md lists this error. It depends on which connection a client gets.
REFUSAL = "This asks about the last statement, whose connection"
REFUSALS_MAX = 5
HISTORY_LENGTH = 500
CONNECTIONS = HEAVY + 2
PADDING = "x" * 1_200_000  # More than sql.statement_buffer.
GLOBALS = {"autocommit": "1", "sql_mode": "default", "time_zone": "'SYSTEM'", "init_connect": "''",
           "lock_wait_timeout": "10", "innodb_lock_wait_timeout": "10"}


class Side:
    """The clients of one of the two addresses."""

    def __init__(self, port):
        self.port = port
        self.clients = {}

    def perform(self, step):
        session = step.session
        if step.action == "log_in":
            client = self.clients[session] = mysql.Client(self.port, session.source)
            answer = client.log_in(session.user, PASSWORD, session.database, session.features)
            if answer[-1][0] == "error":
                self.clients.pop(session).close()
            return answer
        if session not in self.clients:
            return None
        client = self.clients[session]
        arguments = [x.replace("{id}", str(client.id)).replace("{padding}", PADDING)
                     if isinstance(x, str) else x for x in step.arguments]
        if step.action == "end":
            return self.end(session, *arguments)
        return getattr(client, step.action)(*arguments)

    def end(self, session, how):
        """Returns when the locks of the session are free."""
        client = self.clients.pop(session)
        answers = []
        if "kill" in how:
            answers += self.as_administrator(how)
            # A server may still send error 1927.
            answers.append(("has ended", client.ping()[0][0] != "ok"))
        elif how == "quit":
            client.command(b"\x01", list)
        client.close()
        if session.place < HEAVY:
            name = f"'place{session.place}'"
            answers += self.as_administrator(
                f"do get_lock({name}, 10)", f"select release_lock({name})",
                f"delete from app.locked{session.place}",
                f"select v from app.kv where k = {session.place} for update")
        return answers

    def as_administrator(self, *statements):
        client = mysql.Client(self.port)
        client.log_in("adm", PASSWORD)
        client.query("set autocommit = 1")
        answers = [result for each in statements for result in client.query(each)]
        client.command(b"\x01", list)
        client.close()
        return answers

    def close(self):
        while self.clients:
            self.clients.popitem()[1].close()


def end_connections(servers, server):
    users = "app", "adm", "two", "loc", "rem"
    if not kind.IS_MYSQL:
        servers.sql(server, "".join(f"kill user {name};" for name in users))
        return
    for number in servers.sql(
            server, f"select id from information_schema.processlist where user in {users}").split():
        servers.client(server, f"kill {number}")  # It may have ended.


def drop_listed_differences(step, answer, profile):
    """Those of docs/reference/sql.md."""
    for what, facts, *_ in (x for x in answer or [] if x[0] in ("greeting", "ok", "rows")):
        if what == "greeting":
            del facts["status"]
        elif "autocommit" in profile:
            facts["status"] &= ~mysql.AUTOCOMMIT
        if step.action in ("ping", "use", "refresh"):
            del facts["warnings"]


def describe(answer, other):
    """Leaves out the long parts that both answers have."""
    def part(x, results):
        return "..." if isinstance(x, list) and x and any(x in y for y in results) else x
    shown = [tuple(part(x, other or []) for x in result) for result in answer or []]
    return str(shown)[:900]


class SqlComparison(SupervisedGroupTest):
    def setUp(self):
        super().setUp()
        self.port = free_base_port()
        settings = {"TROUPE_SQL_CONNECTIONS_MAX": str(CONNECTIONS),
                    "TROUPE_SQL_CHECK_DEADLINE": "20 s", "TROUPE_SQL_CHECK_INTERVAL": "200 ms"}
        if kind.IS_MYSQL:
            self.start_mysql(settings)
        else:
            self.start_mariadb(settings)
        self.sides = Side(self.single.ports[0]), Side(self.port)
        self.all_servers = (self.single, 0), (self.servers, 0), (self.servers, 1)
        self.compared = 0

    def start_mysql(self, settings):
        """Servers that troupe does not supervise."""
        self.single = self.enterContext(MariadbGroup(self.port + 1, slaves=0))
        self.servers = self.enterContext(MariadbGroup(free_base_port(), slaves=1))
        for servers in self.single, self.servers:
            servers.sql(0, "drop user app@'127.0.0.1';" + ACCOUNTS)
        self.first_up(1, env=environment(**self.servers.settings(self.port), **settings))

    def rows(self):
        return json.loads(self.shell("sql status").stdout) if kind.IS_MYSQL else super().rows()

    def start_mariadb(self, settings):
        self.single = self.enterContext(SupervisedServers(
            self.port + 1, 1, has_relays=False, options="log-bin = bin\nbinlog-format = ROW\n"))
        self.single.sql(0, ACCOUNTS)
        self.start_group(1, servers=2, has_relays=False, tables=ACCOUNTS,
                         TROUPE_SQL_LISTEN=f"127.0.0.1:{self.port}", **settings)

    def start_afresh(self, profile):
        """Ends the connections of the port, too, so that they keep nothing."""
        self.profile = profile
        values = ", ".join(f"global {name} = {x}" for name, x in {**GLOBALS, **profile}.items())
        for side in self.sides:
            side.close()
        for servers, i in self.all_servers:
            servers.sql(i, f"set {values}")
            end_connections(servers, i)
        for servers in self.single, self.servers:
            own = servers.sql(0, "show databases like 'own%'").split()
            servers.sql(0, "".join(f"drop database {name};" for name in own) + DATA)
        position = self.servers.sql(0, kind.POSITION)
        self.servers.sql(1, kind.wait_for_position(position, 30))

    def have_the_same_settings(self):
        single, port = (
            [x[2:3] for x in side.as_administrator("select @@sql_mode, @@time_zone")]
            for side in self.sides)
        return single == port

    def first_difference(self, steps):
        """The step and both answers, or None."""
        for step in steps:
            single, port = (side.perform(step) for side in self.sides)
            if kind.IS_MYSQL:
                for answer in single, port:
                    drop_listed_differences(step, answer, self.profile)
            if single != port:
                return step, single, port
            self.compared += single not in (None, [])
        return None

    def shorten(self, steps, profile):
        """Leaves out sessions and then steps, as long as the last step still differs."""
        deadline = time.monotonic() + SHRINK_SECONDS
        last = steps[-1]

        def without(left_out):
            rest = [x for x in steps if x is last or x not in left_out]
            if len(rest) == len(steps) or time.monotonic() > deadline:
                return steps
            self.start_afresh(profile)
            found = self.first_difference(rest)
            return rest if found and found[0] is last else steps

        def sessions():
            others = dict.fromkeys(x.session for x in steps if x.session != last.session)
            return [[x for x in steps if x.session == each] for each in others]

        def commands():
            return [[x] for x in steps[:-1] if x.action not in ("log_in", "end")]

        for units in sessions, commands:
            size = len(units())
            while size > 0:
                all_units = units()
                for first in range(0, len(all_units), size):
                    steps = without({x for unit in all_units[first:first + size] for x in unit})
                size //= 2
        return steps

    def report(self, steps, profile, step, single, port):
        compared = self.compared
        history = self.shorten(steps[:steps.index(step) + 1], profile)
        self.compared = compared
        if len(history) > 60:
            print(f"\nOf {len(history)} steps, those of the last session:", file=sys.stderr)
            history = [x for x in history if x.session == step.session]
        print(f"\nWith the global settings {profile}:", *history,
              f"  a single server: {describe(single, port)}",
              f"  the port:        {describe(port, single)}", sep="\n", file=sys.stderr, flush=True)

    def test_the_port_answers_as_one_server(self):
        print(f"SQL_SEED={SEED}", file=sys.stderr, flush=True)
        generator = Generator(random.Random(SEED))
        differences, refusals = [], 0
        wait_until(lambda: self.sides[1].as_administrator("do 1")[0][0] == "ok", "the port")
        for number, profile in enumerate(PROFILES, 1):
            self.start_afresh(profile)
            wait_until(self.have_the_same_settings, f"the global settings {profile}")
            while (self.compared < STATEMENTS * number // len(PROFILES)
                   and len(differences) < DIFFERENCES_MAX):
                steps = [x for x in generator.history(HISTORY_LENGTH, profile)
                         if not LEAVE_OUT.search(str(x))]
                if found := self.first_difference(steps):
                    if REFUSAL in str(found[2]) and refusals < REFUSALS_MAX:
                        refusals += 1
                    else:
                        differences.append(str(found[0]))
                        self.report(steps, profile, *found)
                    self.start_afresh(profile)
        reads = {row["state"]: int(row["reads"]) for row in self.rows()}
        print(f"{self.compared} equal answers, {refusals} listed refusals, "
              f"{len(differences)} differences; reads: {reads}", file=sys.stderr)
        self.assertEqual(differences, [], f"SQL_SEED={SEED}")
        self.assertGreater(reads["slave"], STATEMENTS // 200)


if __name__ == "__main__":
    main()
