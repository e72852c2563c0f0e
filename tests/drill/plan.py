"""What a seed chooses: the order of the events, their victims and their times."""

import random
from collections.abc import Sequence
from dataclasses import dataclass

EVENTS = ("kill-node", "kill-tomcat", "kill-master", "pause-node", "add-node", "drain-node",
          "upgrade", "backup")
# Within this time, the other nodes do the work of one that has failed, and have its address.
TAKEOVER_SECONDS = 5


@dataclass(frozen=True)
class Step:
    event: str
    lead: float  # Seconds from the rush for a scarce item to the event.
    outage: float  # Seconds for which a victim stays away after the others should have taken over.
    seed: int  # Chooses among the processes that run then.


def plan(seed: int, events: Sequence[str] = EVENTS) -> list[Step]:
    draw = random.Random(seed)
    order = [x for x in EVENTS if x in events]
    draw.shuffle(order)
    # With three nodes, the replicas of a drained one would have nowhere to go.
    if "drain-node" in order:
        first, second = sorted([order.index("add-node"), order.index("drain-node")])
        order[first], order[second] = "add-node", "drain-node"
    return [Step(event, draw.uniform(0.3, 1.2), draw.uniform(0.5, 1.5), draw.getrandbits(32))
            for event in order]
