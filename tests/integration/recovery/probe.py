"""A probe stores something in some parts, and knows what they must answer afterwards."""

import enum
import http.client
import time
from collections.abc import Callable
from typing import TypeVar

from integration.lib import TIMEOUT, RespError

from .world import Refused, World

T = TypeVar("T")
NO_ANSWER = (Refused, RespError, OSError, http.client.HTTPException)


class Wrong(Exception):
    """A part has answered, but not what it must."""


def expect(found: object, right: object, what: str) -> None:
    if found != right:
        raise Wrong(f"{what}: {found!r} instead of {right!r}")


def patiently(action: Callable[[], T], seconds: float = TIMEOUT, may_lag: bool = True) -> T:
    """Repeats it while it gets no answer, and with `may_lag` also after a wrong one."""
    begin = time.monotonic()
    while True:
        try:
            return action()
        except (*NO_ANSWER, Wrong) as why:
            waited = time.monotonic() - begin
            if waited >= seconds or (isinstance(why, Wrong) and not may_lag):
                raise
            time.sleep(min(0.1 + waited / 5, 3))


class Needs(enum.IntEnum):
    """With less, a probe may get no answer, but no wrong one."""

    NODE = enum.auto()
    MAJORITY = enum.auto()
    FREE_DISK = enum.auto()


class Restore(enum.Enum):
    """Which versions count after a restore."""

    BACKUP = enum.auto()
    NEWER = enum.auto()  # Those of the cluster, and in a new one those of the backup.
    CLUSTER = enum.auto()  # A new cluster has none.
    OUTSIDE = enum.auto()  # All, whatever the cluster has lost.


class Probe:
    parts = ""  # Of apps/node/parts.cpp, without `_part`.
    entries = ""  # Of router/data/entry_kinds.hpp.
    needs = Needs.MAJORITY
    restore = Restore.BACKUP
    may_lag = False  # Otherwise the first answer after an event must be right.

    def __init__(self, world: World) -> None:
        self.world = world
        self.versions: list[int] = []

    @property
    def version(self) -> int:
        return self.versions[-1]

    def prepare(self) -> None:
        """Runs once, before the first write."""

    def write(self, version: int) -> None:
        """It is repeated if it gets no answer, so it must be idempotent."""

    def diverge(self) -> None:
        """For changes that take long. Runs only between a backup and its restore."""

    def check(self, node: int) -> None:
        raise NotImplementedError

    def set_back(self, version: int, is_new_cluster: bool) -> None:
        if self.restore == Restore.BACKUP or (is_new_cluster and self.restore == Restore.NEWER):
            self.versions = [x for x in self.versions if x <= version]
        elif is_new_cluster and self.restore == Restore.CLUSTER:
            self.versions = []
