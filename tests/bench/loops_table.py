"""What several data loops cost, and how they share the work."""

import contextlib
from pathlib import Path

from bars import Bar, Bars, Pair
from processes import Cluster
from resp_loads import GET, KEYS, SET, fill, resp_side

LOOPS = (1, 2, 4, 8)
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


def bench_loops(build: Path, bars: Bars) -> None:
    lines = ["| share of the busiest thread | "
             + " | ".join(f"{x} data loop{'s' * (x > 1)}" for x in LOOPS) + " |",
             "|---|" + "---:|" * len(LOOPS)]
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Cluster(
            build / "bin" / "troupe", 1, "--shards", SHARDS,
            env={"TROUPE_ENGINE_LOOPS": str(x + 1), "TROUPE_ENGINE_DATA_LOOPS": str(x)}))
            for x in LOOPS]
        for node in nodes:
            fill(build, node, SET, KEYS)
        for command, depth in (GET, 1), (GET, 16), (SET, 1), (SET, 16):
            # More loops than cores show nothing of what they gain, so they have no limit.
            limits = {2: Bar(1.2, 1.1 if (command, depth) == (SET, 16) else None)}
            before, rows = [thread_seconds(node) for node in nodes], len(bars.rows)
            with contextlib.ExitStack() as loads:
                one, *several = (
                    loads.enter_context(resp_side("one loop", build, [node], command, depth))
                    for node in nodes)
                bars.compare_all(*(
                    Pair(f"{command[0]}, {x} data loops, depth {depth}", side, one,
                         limits.get(x)) for x, side in zip(LOOPS[1:], several)))
            if len(bars.rows) == rows + len(several):  # Otherwise some nodes were idle.
                lines.append(f"| {command[0]}, depth {depth} | " + " | ".join(
                    f"{busiest_share(x, thread_seconds(node)):.0%}"
                    for x, node in zip(before, nodes)) + " |")
    bars.notes.append("\n".join(lines))
