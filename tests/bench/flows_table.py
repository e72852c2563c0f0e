"""Flows in TypeScript from an HTTP client to their result, next to the workflows of Restate.

A step of troupe calls a plain service. So the peer is a workflow that calls a service of Restate.
A workflow can also record work that it does itself, with `ctx.run`, which is shown beside it.
"""

from collections.abc import Mapping
from functools import partial

from actor_loads import CONNECTIONS
from bars import Bar, Bars, Pair
from contestants import Contestant
from flow_loads import RESTATE_CALLS, RESTATE_RUNS, TROUPE_FLOW, Flows, check_steps
from measure import Round, Side, TimedSide, tell

SHORT = "flow of three steps"
SHORT_BAR = Bar(0.5, 0.2)
# By the number of steps: how many such flows run at a time.
IN_FLIGHT = {10: CONNECTIONS, 100: 4, 1_000: 1}
OURS, PEER, OTHER_PEER = "TypeScript", "Restate", "Restate with `ctx.run`"
STEPS_HEAD = ("| one step | contestant | flows at a time | servers, CPU us | worker | together "
              "| us until the next |\n|---|---|" + "---:|" * 5)


def name_of(steps: int) -> str:
    return f"step in a flow of {steps:,}"


def is_wanted(bars: Bars) -> bool:
    return any(map(bars.wants, [SHORT, *map(name_of, IN_FLIGHT)]))


def compare_short_flows(bars: Bars, flows: Mapping[str, Flows]) -> list[str]:
    sides: dict[str, Side] = {
        name: TimedSide(name, partial(x.take_round, 3, CONNECTIONS), x.contestant.processes)
        for name, x in flows.items()}
    taken = bars.take(list(sides.values()))
    bars.add([Pair(f"{SHORT}, one node, {OURS}", sides[OURS], side,
                   SHORT_BAR if name == PEER else None)
              for name, side in sides.items() if name != OURS], taken)
    return [line_of(3, name, CONNECTIONS, flows[name], taken[side][-1])
            for name, side in sides.items()]


def line_of(steps: int, name: str, in_flight: int, flows: Flows, latest: Round) -> str:
    figures = latest.cpu_us - flows.worker_us, flows.worker_us, latest.cpu_us, latest.p50_us
    line = (f"| {name_of(steps)} | {name} | {in_flight} | "
            + " | ".join(f"{x / steps:,.0f}" for x in figures) + " |")
    tell(line)
    return line


def measure(bars: Bars, ours: Contestant, restate: Contestant | None, warm_ups: int) -> list[str]:
    """Adds the short flows to `bars`, and returns the lines below STEPS_HEAD."""
    flows = {OURS: Flows(ours, *TROUPE_FLOW)}
    if restate:
        flows |= {PEER: Flows(restate, *RESTATE_CALLS), OTHER_PEER: Flows(restate, *RESTATE_RUNS)}
    for each in flows.values():
        each.run(3, CONNECTIONS, count=warm_ups)
    lines = compare_short_flows(bars, flows) if bars.wants(SHORT) else []
    # One long round each, because a single long flow takes many seconds.
    lines += [line_of(steps, name, in_flight, x,
                      x.take_round(steps, in_flight, bars.rounds * bars.seconds / 2))
              for steps, in_flight in IN_FLIGHT.items() if bars.wants(name_of(steps))
              for name, x in flows.items() if name != OTHER_PEER]
    for name in flows.keys() - {OTHER_PEER}:
        tell(f"{name} has run exactly {check_steps(flows[name].contestant):,} steps")
    return lines
