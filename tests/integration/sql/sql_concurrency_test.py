"""Clients run the workloads of workloads.py at the same time, through three nodes on two
groups. The invariants must hold there as they do on a single server, which runs them too.

A seed has a round at each isolation level, one with DDL and a move, and one that kills a node or
a master. It chooses the statements, but not how they interleave. LONG=1 runs 20 seeds.

A round ends by its number of finished operations, so a busy machine only makes it longer.
"""

import collections
import json
import random
import threading
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial

from integration.lib import LONG, TIMEOUT, Workers, free_base_port, main, release_ports, wait_until
from integration.lib.seeds import SEED
from integration.sql.sharded_groups import ShardedGroups
from integration.sql.supervised_servers import SupervisedServers
from integration.sql.tables_answers import REFUSED
from integration.sql.workloads import (DEADLOCK, DEFINITIONS, DUPLICATE, LAYOUT, TABLES, WORKLOADS,
                                       Client, Failure, Workload)

SEEDS = range(SEED, SEED + (20 if LONG else 2))
LEVELS = ["read uncommitted", "read committed", "repeatable read", "serializable"]
CLIENTS, SLOTS = 6, 4
# Only this ends a deadlock between groups.
OPTIONS = "innodb-lock-wait-timeout = 1\n"
# A program tries again after these. 1105 is a wait of the port that has lasted too long.
CONFLICTS = {1105, 1205, DEADLOCK, DUPLICATE}
SHOWN_MAX = 4


class Round:
    def __init__(self, ports: list[int], seed: str, levels: list[str], has_kills: bool) -> None:
        self.ports, self.seed, self.levels, self.has_kills = ports, seed, levels, has_kills
        self.workloads = [x(seed, has_kills) for x in WORKLOADS]
        self.outcomes: list[tuple[str, str]] = []
        self.done: set[tuple[type, str]] = set()  # Workloads and their forms.
        self.errors: list[str] = []

    def attempt(self, workload: Workload, client: Client) -> str:
        token = next(workload.tokens)
        form, outcome = workload.form_of(token), "done"
        client.sent = []
        workload.fates[token] = {0}, client.sent
        try:
            workload.operate(client, form, token)
            self.done.add((type(workload), form))
        except Failure as why:
            outcome = "refused" if why.code == REFUSED else "failed"
            if not (form in workload.refusable if why.code == REFUSED
                    else why.code in CONFLICTS or self.has_kills):
                self.errors.append(f"{why}, after: {'; '.join(client.sent)}")
            try:
                client.run("rollback")
            except Failure:
                client.close()
                time.sleep(0.1)
        if client.needs_new_session:
            client.close()
        self.outcomes.append((type(workload).__name__, outcome))
        return outcome

    def client(self, number: int) -> closing[Client]:
        port, level = (x[number % len(x)] for x in (self.ports, self.levels))
        return closing(Client(port, level, f"{self.seed} {number}"))

    def finish_one(self, workload: Workload, client: Client) -> None:
        wait_until(lambda: self.attempt(workload, client) != "failed",
                   f"an operation of {type(workload).__name__}")

    def run(self) -> None:
        """A team of clients shares the operations of one workload after the other, so that they
        meet often. A second team has the workloads that mostly wait."""
        teams = [iter([x for x in self.workloads if x.waits == waits for _ in range(x.operations)])
                 for waits in (False, True)]

        def work(number: int) -> None:
            with self.client(number) as client:
                for workload in teams[number // CLIENTS]:
                    self.finish_one(workload, client)

        with ThreadPoolExecutor(2 * CLIENTS) as pool:
            list(pool.map(work, range(2 * CLIENTS)))

    def run_beside(self, disturb: Callable[[], None]) -> None:
        """Each client mixes all workloads, and must get through with each of them afterwards."""
        def work(number: int, has_ended: threading.Event) -> None:
            with self.client(number) as client:
                while not has_ended.wait(0.05):
                    self.attempt(client.random.choice(self.workloads), client)
                for workload in self.workloads:
                    self.finish_one(workload, client)

        with Workers(*(partial(work, x) for x in range(CLIENTS))) as workers:
            wait_until(lambda: len(self.outcomes) > CLIENTS, "the clients")
            disturb()
        workers.results()


class Rounds(unittest.TestCase):
    ports: list[int]

    def setUp(self) -> None:
        self.addCleanup(release_ports)
        self.outcomes: collections.Counter[tuple[str, str]] = collections.Counter()
        self.never_done = {(x, form) for x in WORKLOADS for form in x.forms}

    def administer(self, work: Callable[[Client], object]) -> None:
        """Repeats it after a conflict, such as one with the repair of a global table."""
        deadline = time.monotonic() + TIMEOUT
        while True:
            client = Client(self.ports[0], "read committed", "")
            try:
                work(client)
                return
            except Failure as why:
                if why.code not in CONFLICTS or time.monotonic() > deadline:
                    raise
                time.sleep(0.2)
            finally:
                client.close()

    def execute(self, *statements: str) -> None:
        self.administer(lambda client: [client.run(x) for x in statements])

    def unequal_copies(self, has_kills: bool) -> list[str]:
        return []

    def play(self, name: str, levels: list[str], disturb: Callable[[], None] | None = None,
             has_kills: bool = False) -> None:
        game = Round(self.ports, name, levels, has_kills)
        self.execute("set @troupe_transactions = 'several'", "begin",
                     *(f"delete from {x}" for x in TABLES),
                     *(x for each in game.workloads for x in each.filling()), "commit")
        begin = time.monotonic()
        if disturb:
            game.run_beside(disturb)
        else:
            game.run()
        found = {"errors": game.errors, "equal copies": self.unequal_copies(has_kills)}

        def judge(reader: Client) -> None:
            reader.run("begin")  # So the masters answer.
            found.update({type(x).__name__: list(x.violations(reader)) for x in game.workloads})
        self.administer(judge)
        self.outcomes.update(game.outcomes)
        self.never_done -= game.done
        print(f"{name}: {dict(collections.Counter(x for _, x in game.outcomes))} in "
              f"{time.monotonic() - begin:.1f} s", flush=True)
        for subject, violations in found.items():
            with self.subTest(f"{name}: {subject}"):
                if violations:
                    self.fail("\n".join([f"{len(violations)} violations", *violations[:SHOWN_MAX]]))

    def play_levels(self, seed: int) -> None:
        for level in LEVELS:
            self.play(f"seed {seed}, {level}", [level])

    def change_a_table(self, chance: random.Random) -> None:
        table = chance.choice(list(TABLES))
        self.execute(f"alter table {table} add extra int default 7, add key (extra)")
        self.execute(f"alter table {table} drop extra")

    def check_progress(self) -> None:
        """A port that executes nothing would keep all invariants."""
        for name in (x.__name__ for x in WORKLOADS):
            done, refused, failed = (self.outcomes[name, x] for x in ("done", "refused", "failed"))
            print(f"{name}: {done} done, {refused} refused, {failed} failed")
            self.assertGreater(done, (done + refused) / 2, name)
        self.assertEqual(self.never_done, set())


class SingleServer(Rounds):
    def test_the_invariants_are_those_of_a_server(self) -> None:
        servers = self.enterContext(
            SupervisedServers(free_base_port(), 1, has_relays=False, options=OPTIONS))
        servers.sql(0, "create database shop; create user app@'127.0.0.1' identified by 'a';"
                       "grant all on shop.* to app@'127.0.0.1'")
        self.ports = servers.ports
        self.execute(*DEFINITIONS)
        for seed in SEEDS[:2]:
            self.play_levels(seed)
            self.play(f"seed {seed}, DDL", LEVELS, lambda: self.change_a_table(random.Random(seed)))
        self.check_progress()
        self.assertEqual([x for x in self.outcomes if x[1] == "refused"], [])


class Troupe(Rounds):
    def test_the_invariants_hold_on_two_groups(self) -> None:
        self.cluster = self.enterContext(ShardedGroups(servers=[1, 2], nodes=3, options=OPTIONS))
        self.ports = self.cluster.ports
        self.cluster.shard("shop", *LAYOUT, slots=SLOTS)
        self.execute(*DEFINITIONS)
        for seed in SEEDS:
            chance = random.Random(seed)
            self.play_levels(seed)
            self.play(f"seed {seed}, DDL and a move", LEVELS, lambda: self.change_and_move(chance))
            kill = self.kill_node if seed % 2 else self.kill_master
            self.play(f"seed {seed}, {kill.__name__}", LEVELS, lambda: kill(chance), has_kills=True)
        self.check_progress()

    def schemas(self, server: int) -> list[str]:
        """The home schema and the slots that it has."""
        return self.cluster.servers.sql(
            server, "select table_schema from information_schema.tables where table_name = 'tags' "
                    "and table_schema regexp '^shop(__[0-9]+)?$' order by 1").split()

    def copies(self) -> dict[str, str]:
        result = {}
        for master in map(self.cluster.master, self.cluster.groups):
            schemas = self.schemas(master)
            result.update(zip(schemas, self.cluster.servers.sql(master, "".join(
                f"select count(*), sum(crc32(concat_ws(' ', id, name, state))) from {x}.tags;"
                for x in schemas)).splitlines()))
        self.assertEqual(len(result), SLOTS + 1, result)
        return result

    def unequal_copies(self, has_kills: bool) -> list[str]:
        """After a kill, troupe has to repair them."""
        deadline = time.monotonic() + (TIMEOUT if has_kills else 0)
        while len(set((copies := self.copies()).values())) > 1:
            if time.monotonic() > deadline:
                return [f"the rows and checksums of a global table are {copies}"]
            time.sleep(0.5)
        return []

    def change_and_move(self, chance: random.Random) -> None:
        """The fuller group gives a slot away, so each keeps one."""
        self.change_a_table(chance)
        schemas = {x: self.schemas(self.cluster.master(x)) for x in self.cluster.groups}
        target, source = sorted(schemas, key=lambda x: len(schemas[x]))
        slot = chance.choice([x for x in schemas[source] if x != "shop"])

        def phases() -> list[str]:
            shown = self.cluster.shell("sql moves")
            moves = json.loads(shown.stdout) if shown.returncode == 0 else []
            return [x["phase"] for x in moves if (x["schema"], x["to"]) == (slot, target)]
        wait_until(lambda: self.cluster.shell(f"sql move {slot} {target}").returncode == 0
                   or phases(), f"the move of {slot}")
        wait_until(lambda: set(phases()) == {"done"}, f"the end of the move of {slot}")

    def kill_node(self, chance: random.Random) -> None:
        self.cluster.restart_node(chance.randrange(len(self.ports)))

    def kill_master(self, chance: random.Random) -> None:
        """The server of g1 starts again, and g2 has a failover."""
        group = chance.choice(list(self.cluster.groups))
        self.cluster.kill_master(group)
        self.cluster.rejoin_until_whole(group)


if __name__ == "__main__":
    main()
