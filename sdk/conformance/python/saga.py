"""The app for the cases of flows. saga.proto describes it."""
# mypy: disable-error-code="misc"

from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from saga_pb2 import Note, Op, Plan, Words
from saga_troupe import OutsideCalls, SagaBase, SagaCalls

import troupe


class Saga(SagaBase):
    state = troupe.State(Words)

    async def Run(self, flow: troupe.Flow, plan: Plan) -> Words:
        self.flow, self.told = flow, Words()
        self.steps: list[troupe.Step[Any]] = []
        await self.perform(plan.ops)
        return self.told

    def Signal(self, note: Note) -> Words:
        is_taken = troupe.send_signal(self, SagaCalls.Run, note.name, note.content)
        return Words(words=[str(is_taken).lower()])

    def Erase(self, plan: Plan) -> Words:
        self.erase()
        return Words()

    async def perform(self, ops: Iterable[Op]) -> None:
        flow, tell = self.flow, self.told.words.append
        for op in ops:
            match op.kind:
                case Op.AWAIT:
                    self.told.MergeFrom(await self.steps[op.number] or Words())
                case Op.FIRST:
                    tell(str(await flow.first(*self.steps)))
                case Op.ALL:
                    await flow.all(*(self.perform([x]) for x in op.ops))
                case Op.TRY:
                    try:
                        await self.perform(op.ops)
                    except troupe.Failure as failure:
                        tell(failure.code)
                        await self.perform(op.others)
                case Op.DOUBT:
                    try:
                        await self.perform(op.ops)
                    except troupe.UnknownOutcome:
                        tell("unknown")
                case Op.PATCHED:
                    await self.perform(op.ops if flow.patched(op.name) else op.others)
                case Op.REPEAT:
                    await self.perform(list(op.ops) * op.number)
                case Op.FAIL | Op.CRASH:
                    throw(op)
                case Op.TOUCH:
                    with suppress(BaseException):
                        self.state.words.append(op.name)
                case Op.NOW:
                    tell(str(round(flow.now * 1000)))
                case Op.RANDOM:
                    tell(str(int(flow.random(op.name) * 2**53)))
                case Op.UUID:
                    tell(flow.uuid(op.name))
                case _:
                    self.steps.append(step := self.create(op))
                    if not op.is_kept:
                        self.told.MergeFrom(await step or Words())

    def create(self, op: Op) -> troupe.Step[Any]:
        match op.kind:
            case Op.SLEEP:
                return self.flow.sleep(op.name, op.number / 1000, cancellable=not op.is_firm)
            case Op.SLEEP_UNTIL:
                return self.flow.sleep_until(op.name, op.number / 1000, cancellable=not op.is_firm)
            case Op.SIGNAL:
                return self.flow.signal(op.name, Words, timeout=op.number / 1000 or None,
                                        cancellable=not op.is_firm)
            case Op.LOCAL:
                return self.flow.local(op.name, lambda: self.append(op), Words)
            case Op.CALL_KEYLESS:
                return self.flow.step(op.name, SagaCalls.Erase(Plan()))
        request = Words(words=[op.name, *(["x" * op.number] if op.number else [])])
        call = (OutsideCalls.Do(request) if op.kind == Op.CALL
                else OutsideCalls.Other(request).to(group="eu", version="2"))
        return self.flow.step(op.name, call, cancellable=not op.is_firm,
                              accepts_unknown=op.accepts_unknown)

    def append(self, op: Op) -> Words:
        self.state.words.append(op.name)
        if op.ops:
            throw(op.ops[0])
        return Words(words=[*self.state.words, *(["x" * op.number] if op.number else [])])


def throw(op: Op) -> None:
    raise troupe.Failure(op.name, "failed") if op.kind == Op.FAIL else RuntimeError(op.name)
