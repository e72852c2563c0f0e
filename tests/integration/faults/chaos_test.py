"""Chaos runs on the loopback interface: short scenarios, and what a run leaves behind."""

import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from integration.lib import (MALL, ROOT, TIMEOUT, TROUPE, Process, free_base_port, is_gone,
                             leave_out, main, release_ports, run_program, troupe, wait_until)

HERE = Path(__file__).resolve().parent
SCENARIOS = ROOT / "tests/chaos"
DOCS = ROOT / "docs/reference/faults.md"

LOSSY = """
[cluster]
shards = 3
ack = "async"
[clients]
count = 12
timeout = "150 ms"
[run]
seconds = 7
[[fault]]
at = "2 s"
kind = "isolate"
target = "n1"
for = "1 s"
[[fault]]
at = "2800 ms"
kind = "kill"
target = "n1"
for = "3 s"
"""


def processes_of(folder):
    """The numbers of processes that were started with a file below `folder`."""
    result = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            words = path.read_bytes().split(b"\0")
        except (FileNotFoundError, ProcessLookupError):
            continue
        if b"node" in words and any(str(folder).encode() in word for word in words):
            result.append(int(path.parent.name))
    return result


class ChaosTest(unittest.TestCase):
    def setUp(self):
        self.addCleanup(release_ports)
        self.folder = Path(tempfile.mkdtemp(prefix="troupe chaos "))
        self.addCleanup(shutil.rmtree, self.folder)
        self.directory = self.folder / "runs"
        self.addCleanup(self.end_all)

    def end_all(self):
        for pid in processes_of(self.folder):
            os.kill(pid, signal.SIGKILL)

    def words(self, scenario, *more, program=TROUPE):
        return [program, "chaos", "run", str(scenario), "--dir", str(self.directory),
                "--base-port", str(free_base_port()), *more]

    def run_chaos(self, scenario, *more, program=TROUPE):
        return run_program(*self.words(scenario, *more, program=program))

    def begin(self, scenario):
        """A run in the background, once its faults have begun."""
        run = Process(*self.words(scenario), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                      text=True)
        self.addCleanup(run.communicate)
        for line in run.stdout:
            if re.match(r"#\d+ at ", line):
                break
        return run

    def scenario(self, text):
        path = self.folder / "own.toml"
        path.write_text(text, encoding="utf-8")
        return path

    def kept(self):
        return sorted(x.name for x in self.directory.iterdir() if x.is_dir())

    def check_page(self, path):
        self.assertNotRegex(path.read_text(encoding="utf-8"), r"http|(src|href)=")
        if shutil.which("node") is None:
            leave_out("drawing the page needs the package nodejs")
            return
        drawn = run_program("node", HERE / "report_page.js", path)
        self.assertEqual(drawn.returncode, 0, drawn.stderr)
        for part in ("PASS", "<svg", "epoch 2", "writes and"):
            self.assertIn(part, drawn.stdout)
        self.assertNotRegex(drawn.stdout, "undefined|NaN|null")

    def passes(self, name, program=TROUPE):
        run = self.run_chaos(SCENARIOS / name, program=program)
        print(run.stdout, run.stderr, flush=True)
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)
        self.assertIn("0 violations", run.stdout)
        self.assertEqual(processes_of(self.folder), [])
        self.assertEqual(self.kept(), [])
        self.check_page(self.directory / f"{Path(name).stem}-7.html")
        return run.stdout

    def test_killed_masters(self):
        self.passes("kill_master.toml")

    def test_an_app_judges_what_its_own_load_saw(self):
        said = self.passes("sale_kill.toml", program=MALL)
        orders = int(re.search(r"; (\d+) operations of the app", said)[1])
        self.assertGreater(orders, 0)

    def test_stopped_masters(self):
        self.passes("pause_master.toml")

    def test_all_killed_at_once(self):
        self.passes("kill_all.toml")

    def test_starved_masters(self):
        self.passes("starve.toml")

    def test_growth_beyond_its_bound_is_found(self):
        # A node that has just begun holds less than one that has served clients.
        run = self.run_chaos(self.scenario(
            "[run]\nseconds = 2\n[expect]\nproperties = [\"bounded\"]\n"
            "more_memory = \"0 B\"\n"))
        self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
        self.assertRegex(run.stdout, r"bounded: n\d holds .* of memory, and held")

    def test_full_disks(self):
        self.passes("full_disk.toml")

    def test_a_filled_disk_a_wrong_clock_and_a_shortened_log(self):
        self.passes("worst_day.toml")

    def test_a_disk_that_is_rolled_back(self):
        self.passes("rollback.toml")

    def test_slow_disks(self):
        self.passes("slow_disk.toml")

    def test_partitions(self):
        self.passes("partition_halves.toml")

    def test_masters_that_nobody_hears(self):
        self.passes("one_way.toml")

    def test_a_bad_network(self):
        self.passes("bad_network.toml")

    def test_a_weak_mode_is_found_to_lose_what_it_acknowledged(self):
        # A master acknowledges writes while it is cut off. Then it is killed, and the others
        # continue without these writes. A slow machine may need several runs.
        for seed in range(1, 7):
            run = self.run_chaos(self.scenario(LOSSY), "--seed", str(seed))
            if run.returncode != 0:
                break
        self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
        self.assertIn("nothing_lost: ", run.stdout)
        self.assertEqual(self.kept(), [f"own-{seed}"])
        self.assertIn(str(self.directory / f"own-{seed}"), run.stdout)
        self.assertEqual(processes_of(self.folder), [])

    def test_the_nodes_of_a_killed_run_end_with_it(self):
        run = self.begin(SCENARIOS / "kill_master.toml")
        nodes = processes_of(self.folder)
        self.assertNotEqual(nodes, [])
        run.kill()
        run.wait()
        wait_until(lambda: all(map(is_gone, nodes)), "the nodes have ended")
        histories = list(self.directory.glob("kill_master-7/histories/*.jsonl"))
        self.assertGreater(sum(x.stat().st_size for x in histories), 0)

    def test_a_run_that_is_ended_cleans_up_and_keeps_its_histories(self):
        run = self.begin(SCENARIOS / "kill_master.toml")
        run.send_signal(signal.SIGTERM)
        self.assertEqual(run.wait(TIMEOUT), 2)
        self.assertEqual(processes_of(self.folder), [])
        self.assertNotEqual(
            list(self.directory.glob("kill_master-7/histories/*.jsonl")), [])

    def test_a_closed_terminal_ends_a_run_as_a_signal_does(self):
        run = self.begin(SCENARIOS / "kill_master.toml")
        run.send_signal(signal.SIGHUP)
        self.assertEqual(run.wait(TIMEOUT), 2)
        self.assertEqual(processes_of(self.folder), [])

    def test_a_page_that_cannot_be_written_hides_no_verdict(self):
        run = self.run_chaos(self.scenario("[run]\nseconds = 1\n"), "--report", "/dev/full")
        self.assertEqual(run.returncode, 2, run.stdout + run.stderr)
        self.assertIn("0 violations", run.stdout)
        self.assertIn("cannot write the report /dev/full", run.stdout)
        self.assertNotEqual(list(self.directory.glob("own-1/histories/*.jsonl")), [])

    def test_a_kind_that_the_nemesis_never_draws_makes_a_run_vacuous(self):
        run = self.run_chaos(self.scenario(
            "[run]\nseconds = 2\n[nemesis]\nkinds = [\"kill\", \"pause\"]\n"
            "between = [\"1100 ms\", \"1200 ms\"]\n"))
        self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
        self.assertIn("effective: ", run.stdout)
        self.assertIn("with this seed none is drawn", run.stdout)

    def test_a_directory_in_use_is_refused(self):
        run = self.begin(SCENARIOS / "kill_master.toml")
        other = self.run_chaos(SCENARIOS / "kill_all.toml")
        self.assertEqual(other.returncode, 2, other.stderr)
        self.assertIn("name another directory with --dir", other.stderr)
        run.send_signal(signal.SIGTERM)
        run.wait(TIMEOUT)

    def test_the_docs_have_the_table_of_faults(self):
        docs = DOCS.read_text(encoding="utf-8")
        listed = troupe("chaos", "faults", check=True).stdout.splitlines()
        self.assertGreater(len(listed), 40)
        for line in listed:
            name, tools, meaning = re.split(" {2,}", line)
            self.assertIn(f"| `{name}` | {tools} | {meaning} |\n", docs)

    def test_bad_input_is_named_and_leaves_nothing(self):
        cases = [
            ("[[fault]]\nat = \"1 s\"\nkind = \"kil\"\n", "own.toml:3: "),
            ("[expect]\nproperties = [\"lost\"]\n", "own.toml:2: "),
            ("[cluster]\nnode = 3\n", "own.toml:2: "),
        ]
        for text, place in cases:
            run = self.run_chaos(self.scenario(text))
            self.assertEqual(run.returncode, 2, run.stderr)
            self.assertIn(place, run.stderr)
            self.assertIn("Known: ", run.stderr)
            self.assertFalse(self.directory.exists())
        run = self.run_chaos(SCENARIOS / "kill_all.toml", "--report", "/no/such/page.html")
        self.assertEqual(run.returncode, 2, run.stderr)
        self.assertIn("--report", run.stderr)
        self.assertFalse(self.directory.exists())


if __name__ == "__main__":
    sys.exit(main())
