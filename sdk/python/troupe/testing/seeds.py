"""Runs a scenario under the faults of many seeds."""

import inspect
import os
from collections.abc import Callable, Iterable, Sequence

from ..calls import text_of
from ..service import Service
from .cluster import Cluster

STEPS_SHOWN = 200


class SeedFailed(AssertionError):
    def __init__(self, seed: int, steps: Sequence[str], cause: str) -> None:
        lines = [f"{number:5}  {x}" for number, x in enumerate(steps, 1)][-STEPS_SHOWN:]
        super().__init__("\n".join([f"seed {seed} fails with {cause}", *lines,
                                    f"TROUPE_SEED={seed} repeats this run"]))
        self.seed, self.steps = seed, list(steps)


def check_seeds(classes: Sequence[type[Service]], scenario: Callable[[Cluster], object], *,
                invariant: Callable[[Cluster], object] | None = None,
                seeds: int | Iterable[int] = 100) -> None:
    """Runs the scenario on a new cluster for each seed from 1 on, or only for $TROUPE_SEED.

    The scenario must reset whatever stands in for the outside world. The invariant is checked after
    each message and at the end, and its own calls meet no faults. Each of the two fails by raising
    an exception, as `assert` does, or by returning False."""
    if chosen := os.environ.get("TROUPE_SEED"):
        seeds = [int(chosen)]
    for seed in range(1, seeds + 1) if isinstance(seeds, int) else seeds:
        cluster = Cluster(*classes, seed=seed)
        broken: list[Exception] = []
        if invariant is not None:
            cluster._invariant = _checker(invariant, "invariant", broken)
        try:
            _checker(scenario, "scenario", broken)(cluster)
            cluster._check_invariant()
        except Exception as error:
            broken.append(error)
        if broken:  # Also if the scenario has caught the exception of the invariant.
            raise SeedFailed(seed, cluster.steps, text_of(broken[0])) from broken[0]


def _checker(check: Callable[[Cluster], object], what: str,
             broken: list[Exception]) -> Callable[[Cluster], None]:
    def checked(cluster: Cluster) -> None:
        try:
            if inspect.iscoroutine(result := check(cluster)):
                result.close()
                raise TypeError(f"the {what} must not be async; use asyncio.run within it")
            if result is False:
                raise AssertionError(f"the {what} has returned False")
        except Exception as error:
            broken.append(error)
            raise

    return checked
