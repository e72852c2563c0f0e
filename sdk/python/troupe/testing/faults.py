"""What a seed does to a test. Each of these can happen in a real cluster."""

import random
from collections.abc import Iterator
from itertools import islice

from ..calls import T

CHOICES_MAX = 100
SLOW_SHARE, SLOW_MS = 0.2, (100, 1000, 10_000, 60_000, 300_000)
LATE_SHARE, LATE_MS = 0.3, 10_000
REPEATED_SHARE = 0.25
LOST_SHARE, LOSSES_MAX = 0.3, 2
OVERTAKING_SHARE = 0.6


class Faults:
    """Without a seed, and while `is_on` is false, nothing goes wrong."""

    def __init__(self, seed: int | None) -> None:
        self.is_on = seed is not None
        self._random = random.Random(seed or 0)

    def _happens(self, share: float) -> bool:
        return self.is_on and self._random.random() < share

    def choose(self, candidates: Iterator[T]) -> T | None:
        if not self.is_on:
            return next(candidates, None)
        some = list(islice(candidates, CHOICES_MAX))
        return self._random.choice(some) if some else None

    def slowness_ms(self) -> int:
        if not self._happens(SLOW_SHARE):
            return 0
        return self._random.randint(1, self._random.choice(SLOW_MS))

    def lateness_ms(self) -> int:
        return self._random.randint(1, LATE_MS) if self._happens(LATE_SHARE) else 0

    def repeats_turn(self) -> bool:
        return self._happens(REPEATED_SHARE)

    def loses_reply(self, earlier_losses: int) -> bool:
        return earlier_losses < LOSSES_MAX and self._happens(LOST_SHARE)

    def overtakes(self) -> bool:
        """Whether a timer comes before a message, or either of them before a client's call."""
        return self._happens(OVERTAKING_SHARE)

    def flow_seed(self) -> bytes:
        return self._random.randbytes(16)
