"""Runs `make bench` with groups whose costs are given, on a copy of the docs."""

import contextlib
import io
import os
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock, Mock, patch

import pages
import run
from bars import Bar
from measure import Round, Side, TimedSide, cpu_seconds, seconds_with_children
from processes import Cluster, Program, fail
from resp_loads import redis_benchmark

PAGES = (pages.TABLE_PAGE, pages.FIGURES_PAGE, pages.README, pages.SUMMARY_PAGE)
TARGETS = r"missed\*\*|\| (at most|at least|goal) \||\(at most "


def costing(name, cost):
    return TimedSide(name, lambda _: Round(float(cost), 1), [SimpleNamespace(pids=list)])


def good(build, bars):
    for what, cost in zip("ab", (build / "bin/troupe").read_text().split()):
        bars.compare(what, costing("troupe", cost), costing("peer", 2), Bar(2, 1))


def contestant(cost):
    """Each of its operations has this cost."""
    fake = MagicMock(cost=cost, only_adds=False, processes=[SimpleNamespace(pids=list)],
                     megabytes=lambda: (cost, 1))
    fake.__enter__.return_value = fake
    return fake


def load_of(who, work=None, worker_us=1):
    return Mock(contestant=who, work=work, worker_us=worker_us, p99_us=lambda _: 1,
                take_round=lambda *_: Round(who.cost, 1, 1))


@contextlib.contextmanager
def actors_costing(**costs):
    """The real contest makes its rows, but starts no program."""
    with (patch.multiple(run.actors_table, install=Mock(), actor_kits=Mock(), check_counts=Mock(),
                         create_counters=Mock(), create_carts=Mock(), overload=lambda *_: (10, 5),
                         contestants=Mock(troupe=lambda *_: contestant(costs["typescript"])),
                         Load=lambda work, who, _: load_of(who, work, [1])),
          patch.multiple(run.actors_table.Contest, versions=lambda _: "",
                         started=lambda _, entrant, *__: contestant(costs[entrant.kind])),
          patch.multiple(run.actors_table.flows_table, check_steps=lambda _: 0,
                         Flows=lambda who, *_: load_of(who))):
        yield


class RunTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        os.makedirs("docs/reference")
        for page in PAGES:
            shutil.copy(run.ROOT / page, page)
        for build, costs in ("new", "3 6"), ("old", "broken 4"):
            os.makedirs(f"{build}/bin")
            Path(build, "bin/troupe").write_text(costs)

    def bench(self, *words, versions=str):
        """The exit code, the output, and the pages that have changed."""
        with (patch.multiple(run, GROUPS={"bad": lambda *_: fail("no"), "good": good},
                             FIGURES=dict.fromkeys(run.FIGURES,
                                                   lambda *_: ("a figure (at most 3)", 0)),
                             conditions=lambda *_: "", versions=versions,
                             has_only_loopback=lambda: True),
              actors_costing(typescript=30, python=50, cpp=10, restate=40, postgres=20),
              patch("sys.argv", ["", "new", "--no-build", "--write=.", "--seconds=0.01",
                                 "--rounds=1", *words]),
              contextlib.redirect_stderr(io.StringIO()),
              contextlib.redirect_stdout(io.StringIO()) as out):
            return run.main(), out.getvalue(), [
                Path(x).read_text() for x in PAGES
                if Path(x).read_text() != (run.ROOT / x).read_text()]

    def test_a_failed_group_loses_no_other_result(self):
        code, _, (table, figures, readme, summary) = self.bench()
        self.assertEqual(code, 1)
        self.assertIn("| a | 3.00 | peer | 2.00 | 1.50 |", table)
        self.assertIn("**Failed: the group `bad`.**", table)
        self.assertEqual(figures.count("\na figure\n"), len(run.FIGURES))
        self.assertIn("The worst is b: **3.00**", readme)
        self.assertIn("| `GET` |  | Valkey |  | **not measured** |", summary)

    def test_only_the_output_has_the_targets(self):
        _, printed, written = self.bench()
        self.assertIn("| b | 6.00 | peer | 2.00 | **3.00, missed** | 3.00 to 3.00 | 2 | 1 |\n",
                      printed)
        self.assertIn("| b | 6.00 | peer | 2.00 | 3.00 | 3.00 to 3.00 |\n", written[0])
        self.assertIn("Python | 10.0 | 5.0 | **50%, missed** | 80% |\n", printed)
        self.assertIn("Python | 10.0 | 5.0 | 50% |\n", written[0])
        self.assertIn("a figure (at most 3)", printed)
        for page in written:
            self.assertNotRegex(page, TARGETS)
            for table in (lines for is_table, lines in pages.blocks_of(page) if is_table):
                self.assertEqual(len({x.count("|") - x.count("\\|") for x in table}), 1, table[0])

    def test_the_summaries_in_the_docs_are_those_of_the_full_tables(self):
        pages.write_summaries(Path())
        for page in pages.README, pages.SUMMARY_PAGE:
            self.assertEqual(Path(page).read_text(), (run.ROOT / page).read_text())
            self.assertNotIn(f"**{pages.ABSENT}**", Path(page).read_text())

    def test_a_run_of_actors_renews_their_summaries_and_keeps_the_other_rows(self):
        def rows():
            return pages.split_at(Path(pages.SUMMARY_PAGE), "summary")[1].strip().split("\n")[2:]

        before = rows()
        code, _, (_, readme, _) = self.bench("--only", "actors")
        self.assertEqual(code, 0)
        self.assertEqual(rows()[0],
                         "| A durable call of an entity | 30.00 | Restate | 40.00 | **0.75** |")
        self.assertEqual([pages.cells_of(x)[-1].strip(" *") for x in rows()[:5]],
                         ["0.75", "1.50", "1.50", "0.75", "0.75"])
        self.assertEqual(rows()[5:], before[5:])
        self.assertIn("| Python | 1.25 | 1.25 | 2.50 |", readme)

    def test_a_partial_run_only_prints(self):
        for words in ["--only", "good"], ["--row", "b"]:
            _, printed, changed = self.bench(*words)
            self.assertIn("| b | 6.00 | peer | 2.00 | **3.00, missed** |", printed)
            self.assertEqual(changed, [])

    def test_only_a_whole_run_of_actors_replaces_their_tables(self):
        for words in ["--row", "read"], ["--contestants", "cpp"], ["--keys", "100"], []:
            _, printed, changed = self.bench("--only", "actors", *words)
            self.assertIn("| read, one node | C++ | 9 | 1 | 10 |", printed)
            self.assertEqual(len(changed), 0 if words else 3)

    def test_an_earlier_build_replaces_the_peer(self):
        _, printed, changed = self.bench("--earlier", "old")
        self.assertIn("**Failed: a.**", printed)
        self.assertIn("| b | 6.00 | the earlier build | 4.00 | **1.50, missed** |", printed)
        self.assertEqual(changed, [])

    def test_a_round_is_filled_although_the_client_ends_late(self):
        side = Side("", lambda count: (max(0.25, count / 1e6), 0), [])
        side.warm_up(1.5)
        self.assertAlmostEqual(side.count, 1_500_000, delta=10)

    def test_a_peer_without_a_version_loses_no_result(self):
        _, _, (table, *_) = self.bench(versions=lambda _: fail("no"))
        self.assertIn("| a | 3.00 | peer | 2.00 | 1.50 |", table)

    def test_redis_benchmark_may_end_before_its_first_report(self):
        with patch("resp_loads.run", return_value="GET: 1000.00 requests per second, p50=0.5 msec"):
            self.assertEqual(redis_benchmark(Mock(Cluster, count=3), "get", 16)(250), (0.25, 500))

    def test_a_child_counts_while_it_runs(self):
        script = ("import sys, time\nwhile time.process_time() < 0.2: pass\n"
                  "print('ready', flush=True)\nsys.stdin.read()")
        with Program("sh", "-c", '"$@"; true', "sh", sys.executable, "-c", script) as parent:
            self.assertGreater(seconds_with_children([parent]) - cpu_seconds([parent]), 0.15)

    def test_a_load_that_hangs_fails(self):
        with Program("sh", "-c", "echo ready; read x; echo 1 2 3 4 0; read x; read x") as load:
            self.assertEqual(load.order(1, 1), (1, 2))
            with patch("processes.ORDER_SECONDS_MAX", 0), self.assertRaises(SystemExit):
                load.order(1, 1)


if __name__ == "__main__":
    unittest.main()
