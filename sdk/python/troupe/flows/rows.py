"""The rows of one flow, its timer, and the calls with which it continues."""

from collections.abc import Iterable, Iterator
from typing import Any

from ..calls import Failure, Method, UsageError
from ..entity_code_pb2 import Later
from ..flow_pb2 import Entry, Status, StoredFlow
from ..turn import Run

PREFIX = "troupe.flow/"
HEAD_ENTRIES_BYTES_MAX = 16 << 10
CONTENT_BYTES_MAX = 256 << 10  # Of a request, a result, a local value, and all waiting signals.
WAKE, TIMER = "wake", "timer"
UNDER_WAY = Status.RUNNING, Status.PAUSED


class FlowRows:
    def __init__(self, run: Run, method: Method[Any, Any]) -> None:
        if method.flow is None:
            raise TypeError(f"{method.service}.{method.name} is no flow")
        if run.running_flow == method.name:
            raise UsageError(f"a step of {method.name} cannot signal, cancel or erase that flow")
        self._run, self._method, self._name = run, method, PREFIX + method.name
        self.terms = method.flow
        self._stored, = run.read([self._name])
        self.head: StoredFlow = StoredFlow.FromString(self._stored or b"")

    @property
    def exists(self) -> bool:
        return self._stored is not None

    @property
    def has_started(self) -> bool:
        return self.head.status.state != Status.NOT_STARTED

    @property
    def is_under_way(self) -> bool:
        return self.head.status.state in UNDER_WAY

    @property
    def run_id(self) -> str:
        return self.head.seed[:8].hex()

    def entries(self) -> Iterator[Entry]:
        names = self._page_names()
        for name, page in zip(names, self._run.read(names)):
            if page is None:
                raise RuntimeError(f"the row {name} is missing")
            yield from StoredFlow.FromString(page).entries
        yield from self.head.entries

    def write(self) -> None:
        head = self.head
        if head.ByteSize() > HEAD_ENTRIES_BYTES_MAX:
            page = StoredFlow(entries=head.entries).SerializeToString()
            if len(page) > HEAD_ENTRIES_BYTES_MAX:
                self._run.written[f"{self._name}/{head.page_count}"] = page
                head.page_count += 1
                head.ClearField("entries")
        if (content := head.SerializeToString()) != self._stored:
            self._run.written[self._name] = content

    def delete(self) -> None:
        self._run.written.update(dict.fromkeys([self._name, *self._page_names()]))

    def call(self, tag: str) -> Later:
        request = self._method.request(**{self._method.key_field: self._run.key})
        return Later(method=self._method.name, request=request.SerializeToString(), tag=tag,
                     attachments={x.name: x.value for x in self.head.attachments})

    def wake(self) -> None:
        self._run.effects.messages.append(self.call(WAKE))

    def set_timer(self, delay_ms: int) -> None:
        timer = self._run.timers[self._name] = self.call(TIMER)
        timer.name, timer.delay_ms = self._name, max(delay_ms, 0)

    def cancel_timer(self) -> None:
        self._run.timers[self._name] = None

    def _page_names(self) -> list[str]:
        return [f"{self._name}/{x}" for x in range(self.head.page_count)]


def refuse_erasure_during_flow(run: Run, methods: Iterable[Method[Any, Any]]) -> None:
    flows = [x for x in methods if x.flow]
    run.read([PREFIX + x.name for x in flows])  # At once, because each read repeats the turn.
    for x in flows:
        if FlowRows(run, x).is_under_way:
            raise Failure("wrong_state", f"the flow {x.name} has not ended; cancel it first")
