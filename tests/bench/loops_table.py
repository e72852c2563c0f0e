"""The table `loops` of `make bench`: what several data loops cost, and how they share the work."""

import contextlib
from pathlib import Path

from bars import alternate, judged, mean_cpu_us
from measure import Others, tell
from processes import Cluster
from resp_loads import GET, KEYS, SET, fill, resp_side

LOOPS = (1, 2, 4, 8)
AT_MOST = 1.2  # Times the CPU time with one loop.
SHARDS = 8  # The writes of a shard have one loop.


def thread_seconds(cluster: Cluster) -> dict[str, float]:
    result = {}
    for thread in Path(f"/proc/{cluster.pids()[0]}/task").iterdir():
        with contextlib.suppress(OSError):  # It has ended.
            result[thread.name] = int((thread / "schedstat").read_text().split()[0]) / 1e9
    return result


def busiest_share(before: dict[str, float], after: dict[str, float]) -> float:
    used = [seconds - before.get(thread, 0) for thread, seconds in after.items()]
    return max(used) / sum(used)


def bench_loops(build: Path, rounds: int) -> tuple[str, float]:
    lines = ["| work | " + " | ".join(f"{x} data loop{'s' * (x > 1)}" for x in LOOPS) + " |",
             "|---|" + "---:|" * len(LOOPS)]
    busy = 0.0
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Cluster(
            build / "bin" / "troupe", 1, "--shards", SHARDS,
            env={"TROUPE_ENGINE_LOOPS": str(x + 1), "TROUPE_ENGINE_DATA_LOOPS": str(x)}))
            for x in LOOPS]
        for node in nodes:
            fill(build, node, SET, KEYS)
        for command, depth in (GET, 1), (GET, 16), (SET, 1), (SET, 16):
            tell(f"{command[0]} at depth {depth} with {LOOPS} data loops")
            with contextlib.ExitStack() as loads:
                sides = [loads.enter_context(resp_side("troupe", build, [node], command, depth))
                         for node in nodes]
                others = Others(*sides)
                before = [thread_seconds(node) for node in nodes]
                costs = [mean_cpu_us(x) for x in alternate(sides, rounds)]
                shares = [busiest_share(x, thread_seconds(node)) for x, node in zip(before, nodes)]
                busy = max(busy, others.share())
            lines.append(f"| {command[0]}, depth {depth} | " + " | ".join(
                f"{cost:.2f} us "
                f"({judged(f'{cost / costs[0]:.2f}', cost <= AT_MOST * costs[0])}), {share:.0%}"
                for cost, share in zip(costs, shares)) + " |")
    return "\n".join(lines), busy
