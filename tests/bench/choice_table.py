"""The table `choices` of `make bench`: what the choice of a provider costs, as a share of a call
within a node in the same run."""

from statistics import median

from measure import Others
from processes import Cluster, run
from tables import PATIENT, calls_from

CALLS = 1_000_000

# Name, case of choice_bench, the case that it is compared with, and the largest allowed share.
ROWS = [("choosing among 3 providers", "3 providers", None, 0.03),
        ("choosing among 1,000 providers", "1,000 providers", None, 0.2),
        ("100 rules with values of a request's field", "3 providers, 100 rules", "3 providers",
         0.5),
        ("100 rules with patterns for a request's field", "3 providers, 100 patterns",
         "3 providers", 0.5)]


def bench_choices(build, rounds):
    """The lines of the table, and the share of the CPU time that other programs used."""
    programs = build / "tests-bin"
    costs, calls = [], []
    with Cluster(programs / "service_bench", 1, env=PATIENT) as cluster:
        others = Others(cluster)
        call = calls_from(cluster, 1)
        for _ in range(rounds):
            calls.append(call(CALLS)[0] / CALLS * 1e9)
            printed = run(programs / "choice_bench", CALLS)
            costs.append({name: float(ns) for name, ns in
                          (line.rsplit(": ", 1) for line in printed.splitlines())})
        busy = others.share()
    lines = ["| what | ns | share of a call | at most |", "|---|---:|---:|---:|"]
    whole = median(calls)
    for name, case, less, allowed in ROWS:
        cost = median(x[case] - (x[less] if less else 0) for x in costs)
        lines.append(f"| {name} | {cost:.0f} | {cost / whole:.1%} | {allowed:.0%} |")
    return "\n".join([*lines, f"| a call within a node | {whole:.0f} | | |"]), busy
