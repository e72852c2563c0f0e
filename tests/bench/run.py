#!/usr/bin/env python3
"""`make bench`: builds and measures troupe and its yardsticks, as ratios.

    run.py BUILD_DIR [--only TABLE] [--work NAME...] [--write docs/performance.md] [--quick]

Prints each table and, with --write, replaces it in the page, where it stands between two marks.
"""

import argparse
import os
import platform
import re
import subprocess
from pathlib import Path

from choice_table import bench_choices
from engine_table import WORKS, bench_engine
from grpc_table import bench_grpc
from http_table import bench_http
from jobs_table import bench_jobs
from large_data import bench_large
from loops_table import bench_loops
from measure import BUSY, Comparison, tell
from messages_table import bench_messages
from processes import run
from redis_tables import bench_collections, bench_redis
from sql_table import bench_sql
from sql_tables_table import bench_sql_tables
from stopped_node import bench_stopped_node
from tables import (bench_calls, bench_entities, bench_get, bench_hashes, bench_keys,
                    bench_membership, bench_remote_calls, bench_set)
from zookeeper_table import bench_zookeeper

ROOT = Path(__file__).resolve().parents[2]
COMPARISONS = {"get": bench_get, "set": bench_set, "hashes": bench_hashes,
               "calls": bench_calls, "remote_calls": bench_remote_calls,
               "entities": bench_entities, "messages": bench_messages,
               "keys": bench_keys, "sql": bench_sql}


def prepare(build):
    """Installs what only benchmarks need, and builds all programs."""
    for command in ([ROOT / "tools" / "setup.sh", "bench"], ["cmake", build],
                    ["cmake", "--build", build, "--target", "bench_programs",
                     "-j", os.environ.get("JOBS", str(os.cpu_count()))]):
        subprocess.run(command, check=True)


def machine():
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text(encoding="utf-8"))
    commit = subprocess.run(["git", "-C", str(ROOT), "rev-parse", "--short", "HEAD"],
                            capture_output=True, text=True, check=False).stdout.strip()
    compiler = run("clang++-19", "--version").split("\n", 1)[0]
    return (f"{os.cpu_count()} cores ({model[1] if model else platform.machine()}), {compiler}, "
            f"RelWithDebInfo with assertions, commit {commit or 'none'}")


def compare(name, build, rounds, options):
    if name == "engine":
        return with_conditions(*bench_engine(build, rounds, options.work), rounds)
    if name == "loops":
        return with_conditions(*bench_loops(build, rounds), rounds)
    if name == "redis":
        return with_conditions(*bench_redis(build, rounds), rounds)
    if name == "collections":
        return with_conditions(*bench_collections(build, rounds), rounds)
    if name == "large":
        return f"Taken on {machine()}.\n\n{bench_large(build, rounds)}"
    if name == "grpc":
        return with_conditions(*bench_grpc(build, rounds), rounds)
    if name == "http":
        return with_conditions(*bench_http(build, rounds, options.row), rounds)
    if name == "jobs":
        rounds = min(rounds, 3)  # Each takes a minute.
        return with_conditions(*bench_jobs(build, rounds), rounds)
    if name == "zookeeper":
        return with_conditions(*bench_zookeeper(build, rounds), rounds)
    if name == "sql_tables":
        return with_conditions(*bench_sql_tables(build, rounds), rounds)
    if name == "choices":
        return with_conditions(*bench_choices(build, rounds), rounds)
    comparison = Comparison(rounds)
    COMPARISONS[name](build, comparison)
    return with_conditions(comparison.table(), comparison.busy, rounds)


def with_conditions(table, busy, rounds):
    warning = "**The machine was busy.** " if busy > BUSY else ""
    return (f"Taken on {machine()}; rounds: {rounds}. {warning}Other programs used up "
            f"to {busy:.1%} of the CPU time.\n\n{table}")


def write_page(path, part, text):
    begin, end = f"<!-- {part} -->", f"<!-- end of {part} -->"
    page = path.read_text(encoding="utf-8")
    before, rest = page.split(begin)
    after = rest.split(end)[1]
    path.write_text(f"{before}{begin}\n{text}\n{end}{after}", encoding="utf-8")


def main():
    names = ["engine", "large", "loops", "grpc",
             *COMPARISONS, "redis", "collections", "choices", "http",
             "jobs", "sql_tables", "zookeeper", "membership"]
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    parser.add_argument("--only", choices=names, help="the only table to measure")
    parser.add_argument("--work", nargs="+", choices=WORKS, default=list(WORKS),
                        help="the only rows of the table engine to measure")
    parser.add_argument("--row", default="", metavar="WORD",
                        help="of the table http, measure only the rows with this in their names")
    parser.add_argument("--write", type=Path, help="the page whose tables to replace")
    parser.add_argument("--quick", action="store_true",
                        help="one round instead of five, and shorter loads")
    options = parser.parse_args()
    load = os.getloadavg()[0]
    if load > 0.5:
        tell(f"the machine is busy, or was a minute ago: its load average is {load:.1f}")
    prepare(options.build)
    rounds, scale = (1, 10) if options.quick else (5, 1)
    for name in [options.only] if options.only else names:
        text = (bench_membership(options.build / "tests-bin" / "membership_bench", scale)
                + "\n\n" + bench_stopped_node(options.build, rounds)
                if name == "membership" else compare(name, options.build, rounds, options))
        print(text, flush=True)
        if options.write:
            write_page(options.write, name, text)


if __name__ == "__main__":
    main()
