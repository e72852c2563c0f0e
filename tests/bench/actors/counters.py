"""The Python worker of `make bench BENCH=actors`."""
# mypy: disallow-subclassing-any=False

import time

from counter_pb2 import Count, Lines, Position, Visitor, Visitors
from counter_troupe import CartBase, CounterBase, CounterCalls, SlowEntityBase, SlowServiceBase
from troupe import State

WORK_SECONDS = 0.04


def hold_thread() -> None:
    """By the thread's own clock, or several threads would count the same 40 ms."""
    until = time.thread_time() + WORK_SECONDS
    while time.thread_time() < until:
        pass


class Counter(CounterBase):
    total = State(Count)

    def Add(self, visitor: Visitor) -> Count:
        self.total.count += 1
        return self.total

    def Transfer(self, visitors: Visitors) -> Count:
        self.later(CounterCalls.Add(Visitor(name=visitors.to)))
        self.total.count += 1
        return self.total

    def Read(self, visitor: Visitor) -> Count:
        return self.total


class Cart(CartBase):
    content = State(Lines)

    def Fill(self, lines: Lines) -> Count:
        self.content = lines
        return Count()

    def Add(self, position: Position) -> Count:
        line = self.content.lines[position.line]
        line.quantity += 1
        return Count(count=line.quantity)

    def Read(self, visitor: Visitor) -> Count:
        return Count(count=sum(x.quantity for x in self.content.lines))


class SlowEntity(SlowEntityBase):
    total = State(Count)

    def Work(self, visitor: Visitor) -> Count:
        hold_thread()
        self.total.count += 1
        return self.total


class SlowService(SlowServiceBase):
    def Work(self, visitor: Visitor) -> Count:
        hold_thread()
        return Count()
