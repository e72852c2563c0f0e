#!/usr/bin/env python3
"""Runs the integration scripts that need an earlier release.

The programs that the scripts need, and releases that the cache lacks, are built first. The scripts
run one at a time, because most keep a cluster under load. A script that skips anything fails.
"""

import argparse
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

import releases
from releases import RELEASES, ROOT

BUILD_SECONDS_MAX = 7200
SCRIPT_SECONDS_MAX = 1200
DOWN_SECONDS_MAX = 120


@dataclass(frozen=True)
class Run:
    script: str
    release: str
    variable: str  # Tells the script the path of the earlier program.
    earlier_program: str
    needs: tuple[str, ...] = ()  # Programs in the current build, beside bin/troupe.
    cases: str = ""  # A part of the names of the cases to run; all if empty.

    def __str__(self) -> str:
        return f"{self.script} from {self.release}"


RUNS = (
    Run("mixed_releases_test", "0.1", "FIRST_MALL", "mall", ("bin/mall",)),
    Run("rules_upgrade_test", "0.2", "EARLIER_MALL", "mall", ("bin/mall",)),
    Run("messages_upgrade_test", "0.2", "EARLIER_TILL", "till_app", ("tests-bin/till_app",)),
    Run("replies_upgrade_test", "0.2", "EARLIER_BENCH", "service_bench",
        ("tests-bin/service_bench",)),
    Run("calls_upgrade_test", "0.2", "EARLIER_BENCH", "service_bench",
        ("tests-bin/service_bench",)),
    Run("sql_domain_test", "0.2", "EARLIER_TROUPE", "troupe"),
    Run("sql_recovery_test", "0.3", "EARLIER_TROUPE", "troupe", cases="upgrade"),
    Run("sql_preconditions_test", "0.3", "EARLIER_TROUPE", "troupe", cases="earlier"),
    Run("outage_test", "0.2", "EARLIER_TROUPE", "troupe", cases="earlier"),
    Run("listing_test", "0.2", "EARLIER_TROUPE", "troupe", ("tests-bin/archive_app",), "earlier"),
    Run("saga_outage_test", "0.3", "EARLIER_TROUPE", "troupe", cases="upgrade"),
    Run("grpc_passing_test", "0.3", "EARLIER_TROUPE", "troupe", cases="earlier"),
    Run("redis_url_test", "0.3", "EARLIER_TROUPE", "troupe", cases="earlier"),
    Run("front_large_test", "0.3", "EARLIER_TROUPE", "troupe", cases="earlier"),
    Run("recovery_test", "0.3", "EARLIER_TROUPE", "troupe"),
    Run("upgrade_test", "0.2", "EARLIER_TROUPE", "troupe"),
    Run("upgrade_test", "0.3", "EARLIER_TROUPE", "troupe"),
    Run("messages_upgrade_test", "0.4", "EARLIER_TILL", "till_app", ("tests-bin/till_app",)),
    Run("replies_upgrade_test", "0.4", "EARLIER_BENCH", "service_bench",
        ("tests-bin/service_bench",)),
    Run("calls_upgrade_test", "0.4", "EARLIER_BENCH", "service_bench",
        ("tests-bin/service_bench",)),
    Run("saga_outage_test", "0.4", "EARLIER_TROUPE", "troupe", cases="upgrade"),
    Run("tracing_test", "0.4", "EARLIER_BENCH", "service_bench", ("tests-bin/traced_app",),
        "earlier"),
    Run("redis_order_test", "0.4", "EARLIER_TROUPE", "troupe", cases="earlier"),
    Run("repair_test", "0.4", "EARLIER_TROUPE", "troupe", cases="EarlierNodes"),
    Run("recovery_test", "0.4", "EARLIER_TROUPE", "troupe"),
    Run("upgrade_test", "0.4", "EARLIER_TROUPE", "troupe"),
)


def build_programs(runs: list[Run], build: Path, jobs: int) -> None:
    targets = sorted({Path(path).name for x in runs for path in ("bin/troupe", *x.needs)})
    if subprocess.run(["cmake", "--build", build, "-j", str(jobs), "--target", *targets],
                      check=False, timeout=BUILD_SECONDS_MAX).returncode != 0:
        sys.exit(f"could not build {', '.join(targets)} in {build}; `make build` sets it up")


def stop_clusters(build: Path, folder: Path) -> None:
    """For a script that was killed: the nodes of `troupe up` are not in its process group."""
    for nodes in list(folder.rglob("nodes.json")):
        with contextlib.suppress(subprocess.TimeoutExpired):
            subprocess.run([build / "bin/troupe", "down", "--dir", nodes.parent],
                           capture_output=True, check=False, timeout=DOWN_SECONDS_MAX)


def failure_of(run: Run, build: Path) -> str | None:
    """Runs the script, and prints its output if it fails."""
    command = [str(ROOT / "tests/integration/run"), run.script,
               *(["-k", run.cases] if run.cases else [])]
    with (tempfile.TemporaryDirectory(prefix="up", ignore_cleanup_errors=True) as folder,
          tempfile.TemporaryFile("w+", errors="replace") as output):
        os.chmod(folder, 0o755)  # Database servers may run as another user.
        variables = os.environ | {
            run.variable: str(releases.program(RELEASES[run.release], run.earlier_program)),
            "EARLIER_RELEASE": run.release,  # 0.1 to 0.3 all print the same version.
            "TROUPE_PROGRAM": str(build / "bin/troupe"),
            "TROUPE_TEST_PROGRAMS": str(build / "tests-bin"),
            "CI": "true",  # Makes a skip a failure.
            "TMPDIR": folder}
        script = subprocess.Popen(command, cwd=build, env=variables, stdin=subprocess.DEVNULL,
                                  stdout=output, stderr=output, start_new_session=True)
        try:
            code = script.wait(SCRIPT_SECONDS_MAX)
            failure = f"exit code {code}" if code != 0 else None
        except subprocess.TimeoutExpired:
            failure = f"no end within {SCRIPT_SECONDS_MAX} s"
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(script.pid, signal.SIGKILL)
            script.wait()
            stop_clusters(build, Path(folder))
        if failure:
            output.seek(0)
            print(output.read(), flush=True)
    return failure


def run_all(runs: list[Run], build: Path) -> int:
    """Returns the exit code."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    failed = []
    for run in runs:
        begin = time.monotonic()
        failure = failure_of(run, build)
        print(f"{'FAILED' if failure else 'passed'} {time.monotonic() - begin:5.0f} s  {run}"
              + (f": {failure}" if failure else ""), flush=True)
        if failure:
            failed.append(run)
    for run in failed:
        print("to repeat:", sys.argv[0], build, "--from", run.release, run.script)
    print(f"{len(runs) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, usage=(
        "%(prog)s BUILD_DIR [--jobs N] [--from NUMBER] [SCRIPT...]\n"
        "       %(prog)s --build-only [NUMBER...] [--jobs N]"))
    parser.add_argument("build", metavar="BUILD_DIR", type=Path, nargs="?",
                        help="where the current tree is built")
    parser.add_argument("scripts", metavar="SCRIPT", nargs="*",
                        help="such as upgrade_test; all by default")
    parser.add_argument("--jobs", metavar="N", type=int, default=len(os.sched_getaffinity(0)),
                        help="compilers at a time; one for each core by default")
    parser.add_argument("--from", metavar="NUMBER", dest="release", choices=list(RELEASES),
                        help="only the upgrades from this release")
    parser.add_argument("--build-only", metavar="NUMBER", nargs="*", choices=list(RELEASES),
                        help="builds these releases, or all, and runs no script")
    options = parser.parse_intermixed_args()
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    if options.build_only is not None:
        if options.scripts or options.release:
            parser.error("--build-only runs no script")
        releases.provide([RELEASES[x] for x in options.build_only or RELEASES], options.jobs)
        return 0
    if options.build is None:
        parser.error("BUILD_DIR is missing")

    known = dict.fromkeys(x.script for x in RUNS)
    wanted = [Path(x).stem for x in options.scripts] or list(known)
    if unknown := [x for x in wanted if x not in known]:
        parser.error(f"unknown script {', '.join(unknown)}; there are {', '.join(known)}")
    runs = [x for x in RUNS if x.script in wanted and options.release in (None, x.release)]
    if not runs:
        parser.error(f"none of these scripts upgrades from {options.release}")
    build = options.build.resolve()
    build_programs(runs, build, options.jobs)
    releases.provide([RELEASES[x] for x in sorted({x.release for x in runs})], options.jobs)
    return run_all(runs, build)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except releases.BuildError as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit("interrupted")
