"""Runs the comparison in rounds. Each has one protocol, one database and one large collection,
and ends with a comparison of the whole database."""

import sys

from .notifications import Notifications
from .scenes import SCENES
from .servers import Mismatch, Record, Servers
from .state import compare_state

ROUND_COMMANDS = 2000
ROUNDS_BETWEEN_FLUSHES = 12


class Rounds:
    def __init__(self, workload, recipe, databases=(3, 0), keeps_going=False):
        """`recipe` says how to repeat the run."""
        self.workload = workload
        self.recipe = recipe
        self.databases = databases
        self.keeps_going = keeps_going
        self.scenes = [x for x, group in SCENES if group in workload.groups]
        self.record = Record()
        self.number = 0
        self.count = 0  # Of random commands.
        self.mismatches = {}

    def run(self, addresses, until):
        """Goes on until so many commands are compared."""
        while self.count < until:
            database = self.databases[self.number % len(self.databases)]
            protocol = 2 + self.number // 2 % 2
            with Servers(addresses, self.record, protocol, database) as servers:
                try:
                    self.run_round(servers, min(self.count + ROUND_COMMANDS, until))
                except Mismatch as x:
                    self.report(x, servers)
            self.number += 1
            if self.number % 50 == 0:
                print(f"{self.count} commands so far", file=sys.stderr)

    def run_round(self, servers, until):
        if self.number % ROUNDS_BETWEEN_FLUSHES == ROUNDS_BETWEEN_FLUSHES - 1:
            servers.ask("FLUSHALL")
        servers.run(self.workload.large_collection(self.number))
        with Notifications(servers) as notifications:
            while self.count < until:
                batch = self.workload.batch(servers.database, servers.protocol)
                self.count += sum(len(x.commands) for x in batch)
                servers.run(batch)
                if self.scenes:
                    self.workload.random.choice(self.scenes)(servers, self.workload)
                notifications.compare()
        compare_state(servers)

    def report(self, mismatch, servers):
        text = (f"{self.recipe}: in round {self.number}, with RESP{servers.protocol} in database "
                f"{servers.database}, before command {self.count}:\n{mismatch}")
        if not self.keeps_going:
            raise AssertionError(text) from None
        if self.mismatches.setdefault(mismatch.subject, text) is text:
            print(text, end="\n\n", file=sys.stderr)
        with servers.another() as fresh:
            fresh.ask("FLUSHALL")
        self.record.past.clear()
