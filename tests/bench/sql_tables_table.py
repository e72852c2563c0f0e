"""Split SQL tables: what a key costs the node, and how the time of a merge grows with its rows."""

import contextlib
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from statistics import median
from typing import Any, Callable

from bars import Bar, Bars, judged
from measure import Side, tell
from processes import fail
from sql_table import run_sysbench

sys.path.append(str(Path(__file__).resolve().parents[1]))

from integration.lib import local_cluster  # noqa: E402
from integration.sql.mariadb_group import sysbench  # noqa: E402
from integration.sql.sharded_groups import ShardedGroups  # noqa: E402
from integration.sql.tables_answers import Session, is_refusal  # noqa: E402

SLOTS = 32
KEYED = Bar(at_most=1.3, goal=1.1)
STATEMENTS = {"SELECT": "oltp_point_select", "UPDATE": "oltp_update_non_index"}
ROWS = {"few": 4_000, "many": 40_000, "too_many": 400_000}
GROWTH_MAX = 12
REFUSAL_SECONDS_MAX = 1
# The slots send all of their rows, and the client gets ten.
MERGES = {"GROUP BY": "select name, avg(price) from {table} group by name order by 2, 1 limit 10",
          "ORDER BY": "select id, name, price from {table} order by name limit {last}, 10"}


class Processes:
    def __init__(self, pids: Callable[[], list[int]]) -> None:
        self.find = pids

    def pids(self) -> list[int]:
        return self.find()


def compare_keys(bars: Bars, cluster: Any) -> None:
    node = Processes(lambda: [x["pid"] for x in cluster.nodes()])
    servers = Processes(lambda: [cluster.servers.pid(x) for x, in cluster.groups.values()])
    for database in "split", "whole":
        ran = sysbench(cluster.port, "oltp_point_select", "prepare", f"--mysql-db={database}",
                       "--auto-inc=off")
        if ran.returncode != 0:
            fail(ran.stdout + ran.stderr)
    for statement, test in STATEMENTS.items():
        for form, mode in ("as text", "disable"), ("prepared", "auto"):
            ours, theirs = (
                Side("a table that is not split",
                     run_sysbench(cluster.port, test, f"--mysql-db={x}", f"--db-ps-mode={mode}"),
                     [node], (servers,), has_disk=False) for x in ("split", "whole"))
            bars.compare(f"{statement} by key in a split table, {form}", ours, theirs, KEYED)


def fill(session: Any, table: str) -> None:
    statements = [f"create table {table} (id int primary key, name varchar(40), "
                  "price decimal(9, 2))"]
    for first in range(0, ROWS[table], 4_000):
        statements.append(f"insert into {table} values " + ", ".join(
            f"({i}, 'customer number {i * 7919 % 1_000_003:07}', {i % 9973}.25)"
            for i in range(first, first + 4_000)))
    for text in statements:
        if (answer := session.query(text)[0])[0] != "ok":
            fail(f"{text[:60]}: {answer}")


def seconds_of_merge(session: Any, query: str, table: str) -> float:
    begin = time.monotonic()
    answer, = session.query(query.format(table=table, last=ROWS[table] - 10))
    seconds = time.monotonic() - begin
    if not (is_refusal(answer) if table == "too_many" else
            answer[0] == "rows" and len(answer[2]) == 10):
        fail(f"{query} on {table}: {answer!s:.300}")
    return seconds


def measure_merges(session: Any, rounds: int) -> str:
    for table in ROWS:
        fill(session, table)
    lines = [f"| merge of {SLOTS} slots | {ROWS['few']:,} rows, ms | {ROWS['many']:,} rows, ms "
             f"| ratio | at most | refusal of {ROWS['too_many']:,} rows, longest, ms | at most |",
             "|---|---:|---:|---:|---:|---:|---:|"]
    for what, query in MERGES.items():
        # The first round warms up.
        few, many, refusals = zip(*[[seconds_of_merge(session, query, x) for x in ROWS]
                                    for _ in range(1 + 3 * rounds)][1:])
        ratio = median(many) / median(few)
        refusal = judged(f"{1000 * max(refusals):.0f}", max(refusals) <= REFUSAL_SECONDS_MAX)
        lines.append(f"| {what} | {1000 * median(few):.0f} | {1000 * median(many):.0f} "
                     f"| {judged(f'{ratio:.1f}', ratio <= GROWTH_MAX)} | {GROWTH_MAX} "
                     f"| {refusal} | {1000 * REFUSAL_SECONDS_MAX:,} |")
        tell(lines[-1])
    return "\n".join(lines)


@contextlib.contextmanager
def started(build: Path) -> Iterator[Any]:
    local_cluster.TROUPE = str(build / "bin" / "troupe")
    with ShardedGroups(options="innodb-buffer-pool-size = 128M\n",
                       TROUPE_SQL_TRANSACTIONS="several") as cluster:
        cluster.create_database("whole")
        cluster.shard("split", *(f"{x} --key id" for x in ("sbtest1", *ROWS)), slots=SLOTS)
        yield cluster


def bench_sql_tables(build: Path, bars: Bars) -> None:
    with started(build) as cluster:
        compare_keys(bars, cluster)


def bench_merges(build: Path, rounds: int) -> tuple[str, None]:
    with (started(build) as cluster,
          contextlib.closing(Session(cluster.port, "app", "a", "split")) as session):
        return measure_merges(session, rounds), None
