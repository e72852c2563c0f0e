"""Runs `make bench` with groups whose costs are given, on a copy of the docs."""

import contextlib
import io
import os
import shutil
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import run
from bars import Bar
from measure import Round, Side, TimedSide
from processes import fail

PAGES = (run.TABLE_PAGE, run.FIGURES_PAGE, "README.md")


def costing(name, cost):
    return TimedSide(name, lambda _: Round(float(cost), 1), [SimpleNamespace(pids=list)])


def good(build, bars):
    for what, cost in zip("ab", (build / "bin/troupe").read_text().split()):
        bars.compare(what, costing("troupe", cost), costing("peer", 2), Bar(2, 1))


class RunTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        os.makedirs("docs/reference")
        for page in PAGES:
            shutil.copy(run.ROOT / page, page)
        for build, costs in ("new", "3 6"), ("old", "broken 4"):
            os.makedirs(f"{build}/bin")
            Path(build, "bin/troupe").write_text(costs)

    def bench(self, *words):
        """The exit code, the output, and the pages that have changed."""
        with (patch.multiple(run, GROUPS={"bad": lambda *_: fail("no"), "good": good},
                             FIGURES=dict.fromkeys(run.FIGURES, lambda *_: ("a figure", 0)),
                             conditions=lambda *_: "", versions=str),
              patch("sys.argv", ["", "new", "--no-build", "--write=.", "--seconds=0.01", *words]),
              contextlib.redirect_stderr(io.StringIO()),
              contextlib.redirect_stdout(io.StringIO()) as out):
            return run.main(), out.getvalue(), [
                Path(x).read_text() for x in PAGES
                if Path(x).read_text() != (run.ROOT / x).read_text()]

    def test_a_failed_group_loses_no_other_result(self):
        code, _, (table, figures, readme) = self.bench()
        self.assertEqual(code, 1)
        self.assertIn("| a | 3.00 | peer | 2.00 | 1.50 |", table)
        self.assertIn("**Failed: the group `bad`.**", table)
        self.assertEqual(figures.count("\na figure\n"), len(run.FIGURES))
        self.assertIn("The worst is b: **3.00**", readme)

    def test_a_partial_run_only_prints(self):
        for words in ["--only", "good"], ["--row", "b"]:
            _, printed, changed = self.bench(*words)
            self.assertIn("| b | 6.00 | peer | 2.00 | **3.00, missed** |", printed)
            self.assertEqual(changed, [])

    def test_an_earlier_build_replaces_the_peer(self):
        _, printed, changed = self.bench("--earlier", "old")
        self.assertIn("**Failed: a.**", printed)
        self.assertIn("| b | 6.00 | the earlier build | 4.00 | **1.50, missed** |", printed)
        self.assertEqual(changed, [])

    def test_a_round_is_filled_although_the_client_ends_late(self):
        side = Side("", lambda count: (max(0.25, count / 1e6), 0), [])
        side.warm_up(1.5)
        self.assertAlmostEqual(side.count, 1_500_000, delta=10)


if __name__ == "__main__":
    unittest.main()
