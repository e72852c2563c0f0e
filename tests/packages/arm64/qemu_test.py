#!/usr/bin/env python3
"""The archive for arm64 under qemu-user, beside this machine's programs. `make test-arm64` runs it.

It needs no binfmt_misc, so the emulated programs cannot start themselves again: nodes start
without `up`, and a sale's books are checked by a command of their own.
"""

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests"), str(ROOT / "tests/packages"), str(ROOT / "tools")]

import sysroot  # noqa: E402
from debian_root import newest, output_of  # noqa: E402
from integration.lib import (MALL, TROUPE, BareNodes, Connection, main, run_program,  # noqa: E402
                             wait_until)
from integration.releases.data_samples import SAMPLES, SampleTest  # noqa: E402

PAGE_SIZES = (4096, 16384, 65536)
FOLDER = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="troupe arm64 ")))
ARCHIVE = FOLDER / "archive"
FOR_SCRIPTS = FOLDER / "for scripts"


def emulated(name, page_bytes=65536):
    """A script that runs the archive's program of that name."""
    return FOLDER / str(page_bytes) / name


def setUpModule():
    ARCHIVE.mkdir()
    output_of("tar", "--extract", "--strip-components=1", "--directory", ARCHIVE, "--file",
              newest("troupe-*-linux-*.tar.gz", ROOT / "build-arm64/packages"))
    for page_bytes in PAGE_SIZES:
        for name in "troupe", "mall":
            # A preloaded libfaketime is for qemu, whose clock the program reads.
            command = ["qemu-aarch64", "-L", str(sysroot.folder()), "-p", str(page_bytes),
                       "-U", "LD_PRELOAD", str(ARCHIVE / "bin" / name)]
            script = emulated(name, page_bytes)
            script.parent.mkdir(exist_ok=True)
            script.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n', "utf-8")
            script.chmod(0o755)
    # A sale starts its program again, so integration scripts get the buyers of this machine.
    FOR_SCRIPTS.mkdir()
    (FOR_SCRIPTS / "troupe").symlink_to(emulated("troupe"))
    (FOR_SCRIPTS / "mall").write_text(
        f'#!/bin/sh\n[ "$1" != sale ] || exec {shlex.quote(str(MALL))} "$@"\n'
        f'exec {shlex.quote(str(emulated("mall")))} "$@"\n', "utf-8")
    (FOR_SCRIPTS / "mall").chmod(0o755)


class FilesTest(unittest.TestCase):
    def test_each_binary_is_for_arm64_and_fits_pages_of_64_kb(self):
        binaries = [x for x in ARCHIVE.rglob("*")
                    if x.is_file() and x.read_bytes()[:4] == b"\x7fELF"]
        self.assertLessEqual({"troupe", "mall", "protoc"}, {x.name for x in binaries})
        for file in binaries:
            headers = output_of("readelf", "--wide", "--file-header", "--program-headers", file)
            self.assertRegex(headers, r"Machine: +AArch64", file)
            self.assertEqual(set(re.findall(r"(?m)^ +LOAD .* (\S+)$", headers)), {"0x10000"}, file)

    def test_the_programs_see_each_size_of_pages(self):
        for page_bytes in PAGE_SIZES:
            self.assertRegex(
                output_of(emulated("troupe", page_bytes), "version",
                          variables=os.environ | {"QEMU_SET_ENV": "LD_SHOW_AUXV=1"}),
                rf"(?s)AT_PAGESZ: +{page_bytes}\n.*troupe \d")


class SaleTest(SampleTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(BareNodes(self.folder, 3))
        self.journals = []

    def start(self, *malls):
        for number, mall in enumerate(malls, 1):
            self.cluster.start(mall, number)
        for number in self.cluster.numbers:
            self.cluster.wait_until_served(number)
            wait_until(lambda: "mall.Inventory" in str(
                self.ask(self.cluster.link(number), "services")), "the mall")

    def sell(self, mall):
        seconds = 2 if mall == MALL else 10  # An emulated program must read all orders back.
        self.journals.append(self.folder / f"sale {len(self.journals)}")
        sale = run_program(mall, "sale", "--connect", self.cluster.link(1), "--buyers", 8,
                           "--items", 4, "--stock", 20, "--seconds", seconds,
                           "--journal", self.journals[-1])
        print(sale.stdout, flush=True)
        # 127 says that an emulated sale could not start its check.
        self.assertIn(sale.returncode, (0,) if mall == MALL else (0, 127), sale.stderr)

    def check_books(self, mall):
        for journal in self.journals:
            books = self.succeeds(run_program(
                mall, "check", "--connect", self.cluster.link(2), "--journal", journal)).stdout
            print(books, flush=True)
            self.assertRegex(books, r"(?s); [1-9]\d* acknowledged orders.*oversold 0\nlost 0\n")

    def check_replicas(self):
        def digests():
            run = self.shell_of(self.cluster.link(1), "shard digest")
            return run.returncode == 0 and json.loads(run.stdout)

        self.assertEqual([x["equal"] for x in wait_until(digests, "the digests")], [True] * 3)

    def shell_of(self, link, command):
        return run_program(emulated("troupe"), "shell", "--connect", link, "--json", "-c", command)

    def test_three_nodes_sell_and_x86_64_reads_their_books(self):
        self.start(*(emulated("mall", x) for x in PAGE_SIZES))
        self.sell(emulated("mall"))
        self.check_books(emulated("mall"))
        self.check_replicas()
        self.cluster.kill(1, 2, 3)
        self.start(MALL, MALL, MALL)
        self.check_books(MALL)

    def test_a_cluster_moves_from_x86_64_to_arm64(self):
        self.start(MALL, MALL, MALL)
        self.sell(MALL)
        self.cluster.kill(1, 2, 3)
        self.start(emulated("mall"), emulated("mall"), MALL)
        self.sell(MALL)
        self.check_books(emulated("mall"))
        self.check_replicas()

    def test_keys_with_high_bytes_are_sorted_and_found_alike(self):
        """Their order and their slots would show a `char` of another sign."""
        names = ["a", "é", "z{é}", "日本", "\x7f"]
        self.start(emulated("mall"), MALL, MALL)
        with Connection(self.cluster.resp(1)) as arm, Connection(self.cluster.resp(2)) as x86:
            for name in names:
                arm.command("SET", name, name)
                arm.command("ZADD", "names", 0, name)
            self.assertEqual([x86.command("GET", x) for x in names], names)
            self.assertEqual(x86.command("ZRANGE", "names", 0, -1), sorted(names, key=str.encode))
            self.assertEqual(arm.command("EVAL", "return redis.call('GET', KEYS[1])", 1, "é"), "é")
        self.check_replicas()


class DataTest(SampleTest):
    def run_script(self, name, *cases):
        """Lets cases of an integration script run the emulated programs."""
        run = subprocess.run(
            [ROOT / "tests/integration/run", name, *(x for case in cases for x in ("-k", case))],
            env=os.environ | {"TROUPE_PROGRAM": str(FOR_SCRIPTS / "troupe"), "CI": "true"},
            timeout=3600, check=False)
        self.assertEqual(run.returncode, 0)

    def test_the_samples_of_earlier_releases_open(self):
        self.run_script("earlier_data_test", "*_opens", "migrated", "lost_records", "restored")

    def test_the_sample_of_flows_goes_on(self):
        self.run_script("flows_test", "StoredChores")

    def test_the_sample_of_messages_opens(self):
        """till_app, which would deliver them, is not in the archive."""
        self.start_and_check(self.unpack(SAMPLES / "4cff9560/messages"), emulated("troupe"))

    def test_the_sample_of_receipts_opens(self):
        self.start_and_check(self.unpack(SAMPLES / "14e2446e/receipts"), emulated("troupe"))

    def hand_over(self, writer, reader):
        """A killed node's tables and log, with each type of Redis, and a backup."""
        sample = self.folder / "sample"
        output_of(sys.executable, "-B", SAMPLES / "write_sample.py", writer, sample, "--hashes",
                  "--patches", "--collections", "--megabytes", 18, "--backup")
        nodes = self.unpack(sample)
        written = list(self.replies)
        self.assertTrue(list(nodes.data(1).rglob("*.sst")))
        self.start_and_check(nodes, reader)

        self.replies = written
        (self.folder / "empty").mkdir()
        empty = self.enterContext(BareNodes(self.folder / "empty", 1))
        empty.start(reader, 1)
        empty.wait_until_served(1)
        self.succeeds(run_program(reader, "restore", "--connect", empty.link(1),
                                  "--from", self.folder / "backup"))
        self.check_contents(empty.link(1), empty.resp(1))

    def test_arm64_opens_and_restores_what_x86_64_writes_today(self):
        self.hand_over(TROUPE, emulated("troupe"))

    def test_x86_64_opens_and_restores_what_arm64_writes(self):
        self.hand_over(emulated("troupe"), TROUPE)


class SimulationTest(unittest.TestCase):
    def compare(self, program, seeds):
        print(output_of(sys.executable, "-B", ROOT / "tests/simulation/same_runs.py", program,
                        emulated(Path(program).name), "--seeds", seeds, "--seconds", 10))

    def test_seeds_of_troupe_give_the_same_runs(self):
        self.compare(TROUPE, "1000..1002")

    def test_a_seed_of_the_mall_gives_the_same_run(self):
        self.compare(MALL, "1003..1003")


if __name__ == "__main__":
    main()
