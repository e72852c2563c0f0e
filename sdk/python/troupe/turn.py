"""What one run of an entity's method has read and changed."""

from collections.abc import Sequence
from typing import NoReturn

from google.protobuf.message import Message

from .entity_code_pb2 import Effects, Later, Listing, Page, Row, Turn


class RowsNeeded(BaseException):
    """Ends a run, so that the node repeats it with more rows."""


class Run:
    def __init__(self, turn: Turn) -> None:
        self.turn = turn
        self.effects = Effects()
        self.state: Message | None = None
        self.state_before: bytes | None = None
        self.written: dict[str, bytes | None] = {}
        self.timers: dict[str, Later | None] = {}  # The last change of a name wins.
        # Once set, this is the result, even if the method catches RowsNeeded and goes on.
        self.needs: Effects | None = None
        self._stored = {x.name: x.value if x.HasField("value") else None for x in turn.rows}
        self._pages = list(turn.pages)

    def read(self, names: Sequence[str]) -> list[bytes | None]:
        if missing := [x for x in names if x not in self.written and x not in self._stored]:
            self._need(Effects(needs=missing))
        return [self.written[x] if x in self.written else self._stored[x] for x in names]

    def page(self, listing: Listing) -> Page:
        if not self._pages:
            self._need(Effects(listings=[listing]))
        page = self._pages.pop(0)
        if not all(x.name.startswith(listing.prefix) for x in page.rows):
            raise RuntimeError("a method must make the same listings each time that it runs")
        self._stored.update((x.name, x.value) for x in page.rows)
        return page

    def _need(self, needs: Effects) -> NoReturn:
        self.needs = self.needs or needs
        raise RowsNeeded

    def finish(self, reply: bytes) -> Effects:
        effects = self.effects
        effects.reply = reply
        if self.state is not None:
            state = self.state.SerializeToString(deterministic=True)
            if state != self.state_before:
                effects.state = state
        effects.rows.extend(Row(name=name, value=x) for name, x in self.written.items())
        effects.cancel_timers.extend(name for name, x in self.timers.items() if x is None)
        effects.messages.extend(x for x in self.timers.values() if x is not None)
        return effects
