#!/usr/bin/python3
"""Runs a flash sale on the whole architecture while its parts fail, and writes a report.

It ends with 0 if all runs have passed, 1 if one has failed, and 2 if the machine lacks something.
docs/start/drill.md describes it."""

import argparse
import importlib.util
import os
import random
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import sandbox
from browsers import WIDTHS
from history import History
from plan import EVENTS, TAKEOVER_SECONDS, plan
from report import report
from sale import run_sale
from tomcats import HOME
from verdict import judge
from world import Programs

SECONDS_MAX = 900
FAULTS_SHOWN = 5
TOOLS = ("unshare", "setpriv", "nsenter", "ip", "arping", "protoc", "java", "javac", "mariadb",
         "mariadbd", "mariadb-install-db", "mariadb-backup")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("build", type=Path, help="the build directory")
    parser.add_argument("--seed", type=int, help="of the first run; otherwise it is drawn")
    parser.add_argument("--runs", type=int, default=1, help="each has the next seed")
    parser.add_argument("--events", type=lambda text: text.split(","), default=list(EVENTS),
                        help="only these of " + ",".join(EVENTS))
    parser.add_argument("--grace", type=float, default=TAKEOVER_SECONDS, metavar="SECONDS",
                        help="for how long requests may fail when a node does (%(default)s)")
    parser.add_argument("--no-browsers", action="store_true", help="leave Chromium out")
    parser.add_argument("--no-stock-check", action="store_true",
                        help="use a shop that oversells; the drill must fail")
    parser.add_argument("--out", type=Path, help="the folder for reports (BUILD/drill)")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := set(options.events) - set(EVENTS):
        parser.error(f"unknown event '{min(unknown)}'; there are {', '.join(EVENTS)}")
    if "drain-node" in options.events and "add-node" not in options.events:
        parser.error("drain-node needs add-node, because three nodes all need their replicas")
    if options.runs < 1 or not 1 <= options.grace <= 60:
        parser.error("--runs must be at least 1, and --grace from 1 to 60")
    options.build = options.build.resolve()
    options.out = (options.out or options.build / "drill").resolve()
    options.has_browsers = not options.no_browsers and "kill-node" in options.events
    return options


def programs_of(options: argparse.Namespace) -> Programs:
    jar = options.build / "troupe-sessions.jar"
    if options.no_stock_check:
        unchecked = options.build / "tests-bin" / "mall_unchecked"
        return Programs(unchecked, unchecked, jar)
    return Programs(options.build / "bin" / "mall", options.build / "tests-bin" / "mall_next", jar)


def obstacle(options: argparse.Namespace) -> str | None:
    tools = [*TOOLS, *(["chromium", "chromedriver"] if options.has_browsers else [])]
    modules = ["grpc", "pymysql", *(["selenium"] if options.has_browsers else [])]
    missing = [x for x in tools if not shutil.which(x, path=sandbox.PATH)]
    missing += [f"{x} for {sys.executable}" for x in modules if not importlib.util.find_spec(x)]
    missing += [] if (HOME / "bin" / "bootstrap.jar").exists() else ["Tomcat 10"]
    if missing:
        return f"this machine lacks {', '.join(missing)}; 'tools/setup.sh drill' installs them"
    if unbuilt := {str(x) for x in vars(programs_of(options)).values() if not x.exists()}:
        return f"the build lacks {', '.join(sorted(unbuilt))}; 'make drill' builds them"
    return sandbox.obstacle()


def run_inside(options: argparse.Namespace) -> int:
    folder = options.out / f"seed-{options.seed}"
    shutil.rmtree(folder, ignore_errors=True)
    (folder / "logs").mkdir(parents=True)
    steps = plan(options.seed, options.events)
    history = History(options.seed, [x.event for x in steps], options.grace,
                      WIDTHS if options.has_browsers else [])
    run_sale(programs_of(options), steps, history, folder / "logs")
    checks = judge(history)
    (folder / "report.html").write_text(report(history, checks), encoding="utf-8")
    for check in checks:
        print(f"  {'FAILED' if check.faults else 'ok':6} {check.name:9} {check.evidence}")
        for fault in check.faults[:FAULTS_SHOWN]:
            print(f"         - {fault}")
    print(f"  report: {folder / 'report.html'}")
    return 1 if any(x.faults for x in checks) else 0


def run_all(options: argparse.Namespace) -> int:
    first = random.randrange(1, 1_000_000) if options.seed is None else options.seed
    failed = []
    for seed in range(first, first + options.runs):
        print(f"drill with SEED={seed}", flush=True)
        try:
            # The last --seed counts.
            code = sandbox.run([sys.executable, os.path.abspath(__file__), *sys.argv[1:],
                                "--inside", f"--seed={seed}"], SECONDS_MAX)
        except subprocess.TimeoutExpired:
            print(f"  FAILED: it has not ended after {SECONDS_MAX} s")
            code = 1
        if code != 0:
            failed.append(f"SEED={seed}")
    print(f"drill: {options.runs - len(failed)} of {options.runs} passed"
          + (f"; failed: {', '.join(failed)}" if failed else ""))
    return 1 if failed else 0


def main() -> int:
    options = parse_options()
    if options.inside:
        sandbox.enter(lambda: run_inside(options))
    if why := obstacle(options):
        print(f"drill: {why}", file=sys.stderr)
        return 2
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _frame: sys.exit(128 + received))
    return run_all(options)


if __name__ == "__main__":
    sys.exit(main())
