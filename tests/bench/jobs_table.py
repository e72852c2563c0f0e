"""The table `jobs` of `make bench`: jobs that are all due at once, next to as many writes."""

import time
from statistics import median

from measure import Others, tell
from processes import Cluster, fail
from resp_loads import redis_benchmark
from tables import PATIENT

JOBS = 100_000
AT_ONCE = 10_000  # Jobs that one call orders.
JOBS_ROUNDS_MAX = 3  # Each can take a minute.
NODES = 3
PATIENCE = 600
HEAD = ("| jobs | seconds | late, s, p50 | p99 | SETs | seconds | ratio |\n"
        "|---:|---:|---:|---:|---:|---:|---:|")


def figures(cluster, name):
    """The rows of a metric, of all nodes."""
    return [row for node in range(1, NODES + 1) for row in cluster.shell(node, f"stats {name}")
            if row["name"] == name]


def run_jobs(cluster, count, first):
    """Seconds from their due time to the end of the last run."""
    before = sum(row["value"] for row in figures(cluster, "troupe_app_runs_total"))
    due = time.monotonic() + max(5, count / 4_000)
    for begin in range(first, first + count, AT_ONCE):
        left = int(1_000 * max(1, due - time.monotonic()))
        cluster.shell(1, f'call counting.Planner Plan {{"first": {begin}, "count": '
                         f'{min(AT_ONCE, first + count - begin)}, "delay_ms": {left}}}')
    if time.monotonic() > due:
        tell("some jobs were ordered after they were due")
    time.sleep(max(0, due - time.monotonic()))
    while (ran := sum(row["value"] for row in figures(cluster, "troupe_app_runs_total"))
           - before) < count:
        if time.monotonic() > due + PATIENCE:
            fail(f"{ran} of {count} jobs have run")
        time.sleep(0.2)
    seconds = time.monotonic() - due
    time.sleep(2)  # Time for a run that would come twice.
    ran = sum(row["value"] for row in figures(cluster, "troupe_app_runs_total")) - before
    if ran != count:
        fail(f"{count} jobs have run {ran} times")
    return seconds


def bench_jobs(build, rounds):
    """The table, and the share of the CPU time that others have used."""
    count = JOBS if rounds > 1 else JOBS // 10
    tell(f"{count} jobs that are due at once")
    program = build / "tests-bin" / "service_bench"
    with Cluster(program, NODES, env=PATIENT) as cluster:
        others = Others(cluster)
        sets, jobs = [], []
        for i in range(min(rounds, JOBS_ROUNDS_MAX)):
            sets.append(redis_benchmark(cluster, "set", 1)(2 * count)[0])
            jobs.append(run_jobs(cluster, count, i * count))
        late = figures(cluster, "troupe_jobs_lateness_seconds")
        row = (f"| {count:,} | {median(jobs):.1f} | {max(x['p50'] for x in late):.1f} "
               f"| {max(x['p99'] for x in late):.1f} | {2 * count:,} | {median(sets):.1f} "
               f"| {median(j / s for j, s in zip(jobs, sets)):.2f} |")
        return f"{HEAD}\n{row}", others.share()
