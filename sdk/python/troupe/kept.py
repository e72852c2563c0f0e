"""The states that a worker keeps for its nodes, so that they need not send them again."""

import threading
from collections import OrderedDict

KEPT_BYTES_MAX = 16 << 20
ENTRY_BYTES = 300  # What an entry takes beside the bytes of its state.

# The bytes, and whether this process has encoded them.
KeptState = tuple[bytes, bool]


class KeptStates:
    """Drops the oldest first. That is the least recently used one, because a use takes it out."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._states: OrderedDict[tuple[object, int], KeptState] = OrderedDict()
        self._bytes = 0

    def put(self, stream: object, turn_id: int, state: KeptState) -> None:
        with self._lock:
            self._remove((stream, turn_id))
            self._states[stream, turn_id] = state
            self._bytes += len(state[0]) + ENTRY_BYTES
            while self._bytes > KEPT_BYTES_MAX:
                self._remove(next(iter(self._states)))

    def take(self, stream: object, turn_id: int) -> KeptState | None:
        with self._lock:
            return self._remove((stream, turn_id))

    def drop(self, stream: object) -> None:
        with self._lock:
            for key in [x for x in self._states if x[0] is stream]:
                self._remove(key)

    def _remove(self, key: tuple[object, int]) -> KeptState | None:
        if state := self._states.pop(key, None):
            self._bytes -= len(state[0]) + ENTRY_BYTES
        return state
