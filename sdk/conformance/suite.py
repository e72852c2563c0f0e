"""Reads the cases, and compares answers with the expected ones. suite.proto has the rules."""

import copy
import functools
import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
IMPORTS = {"troupe/options.proto": ROOT / "apps/kit/include/troupe/options.proto",
           "troupe/flow.proto": ROOT / "apps/kit/include/troupe/flow.proto",
           "troupe/entity_code.proto": ROOT / "router/grpc/entities/entity_code.proto"}
# What the fields of bytes hold. A nested message is encoded as bytes are, so the driver only
# changes the types of these fields, and converts nothing.
CONTENTS = {"state": "StoredState", "request": "Script", "content": "Script", "reply": "Words",
            "value": "Words"}
TURN_DEFAULTS = {"service": "conformance.Book", "method": "Do", "key": "a", "timeout_ms": 3_600_000}
BALLAST = "x" * 2000
REPEATED_LETTER = re.compile(r"(.)\{(\d+)\}")


class Violation(Exception):
    """The worker has not done what the case demands."""


def compile_files(*arguments: str) -> Any:
    with tempfile.TemporaryDirectory() as work:
        subprocess.run(["protoc", *(f"-I{name}={x}" for name, x in IMPORTS.items()), f"-I{HERE}",
                        f"-o{work}/all", *arguments], check=True)
        return descriptor_pb2.FileDescriptorSet.FromString(Path(work, "all").read_bytes()).file


def compile_protos() -> Any:
    """Returns one file with all messages, because those of a turn now refer to those of the app."""
    files = compile_files("troupe/entity_code.proto", "book.proto", "suite.proto")
    merged = descriptor_pb2.FileDescriptorProto(
        name="readable.proto", package="conformance", syntax="proto3",
        message_type=[x for file in files for x in file.message_type],
        enum_type=[x for file in files for x in file.enum_type])
    for field in (x for message in merged.message_type for x in message.field):
        if field.type == field.TYPE_BYTES and field.name in CONTENTS:
            field.type, field.type_name = field.TYPE_MESSAGE, f".conformance.{CONTENTS[field.name]}"
        elif field.type_name:
            field.type_name = field.type_name.replace(".troupe.entities.v1.", ".conformance.")
    return merged


POOL = descriptor_pool.DescriptorPool()
POOL.Add(compile_protos())


@functools.cache
def factory_of(pool: Any) -> Any:
    return message_factory.MessageFactory(pool)


def class_in(pool: Any, name: str) -> Any:
    # Protobuf 4.22 has added the function, and 6 has removed the method.
    class_of = getattr(message_factory, "GetMessageClass", None) or factory_of(pool).GetPrototype
    return class_of(pool.FindMessageTypeByName(name))


def type_of(name: str) -> Any:
    return class_in(POOL, f"conformance.{name}")


Act, Answer, Answers, Batch, Effects, Script, Suite, Words = map(
    type_of, ("Act", "Answer", "Answers", "Batch", "Effects", "Script", "Suite", "Words"))


def parts_of(message: Any) -> Iterator[Any]:
    """The message, and all messages within it."""
    yield message
    for field, value in message.ListFields():
        if field.message_type and not field.message_type.GetOptions().map_entry:
            for x in [value] if hasattr(value, "ListFields") else value:
                yield from parts_of(x)


def expanded(text: str) -> str:
    found = REPEATED_LETTER.fullmatch(text)
    return found[1] * int(found[2]) if found else text


def complete(message: Any) -> None:
    """Writes out what a case may abbreviate."""
    for part in list(parts_of(message)):
        for field, value in part.ListFields():
            if isinstance(value, str):
                setattr(part, field.name, expanded(value))
            elif field.type == field.TYPE_STRING:
                value[:] = map(expanded, list(value))
        if part.DESCRIPTOR.name == "Turn":
            for name, default in TURN_DEFAULTS.items():
                setattr(part, name, getattr(part, name) or default)
            part.request.name = part.key


def stops_worker(acts: list[Any]) -> bool:
    return any(x.terminate for x in acts)


def takes_ballast(acts: list[Any]) -> bool:
    is_about_sizes = any(x.send.effects_bytes_max or x.ByteSize() > len(BALLAST) for x in acts)
    has_state = any(x.DESCRIPTOR.name == "StoredState" for act in acts for x in parts_of(act))
    return has_state and not is_about_sizes and not stops_worker(acts)


def with_ballast(acts: list[Any]) -> list[Any]:
    copies = copy.deepcopy(acts)
    for part in [x for act in copies for x in parts_of(act)]:
        if part.DESCRIPTOR.name == "StoredState":
            part.ballast = BALLAST
        elif part.DESCRIPTOR.name == "Chain" and not part.kept_state:
            part.turns[0].state.ballast = BALLAST
    return copies


def read_cases() -> Iterator[tuple[str, list[Any]]]:
    """The name and the acts of each run of a case."""
    for name, acts in read_files():
        yield name, acts
        if takes_ballast(acts):
            yield f"{name} (ballast)", with_ballast(acts)


def read_files() -> Iterator[tuple[str, list[Any]]]:
    for file in sorted(HERE.glob("cases/*.txtpb")):
        for case in text_format.Parse(file.read_text("utf-8"), Suite()).case:
            complete(case)
            name, outcome = f"{file.stem}: {case.name}", case.WhichOneof("outcome")
            if bool(case.act) == bool(outcome) or bool(outcome) != case.HasField("turn"):
                raise ValueError(f"the case '{name}' needs either a turn and its outcome, or acts")
            if case.act:
                yield name, list(case.act)
                continue
            chain = {"id": 1, "turns": [case.turn]}
            expect = Act(expect={"answers": [{"id": 1, outcome: getattr(case, outcome)}]})
            yield f"{name} (call)", [Act(run=chain), expect]
            yield f"{name} (stream)", [Act(send={"chains": [chain]}), expect]


def what_counts(effects: Any) -> Any:
    """A copy that is equal for all effects that a node treats alike."""
    if effects.needs or effects.listings:
        return Effects(needs=sorted(effects.needs), listings=effects.listings)
    if effects.HasField("failure"):
        return Effects(failure=effects.failure)
    result = Effects()
    result.CopyFrom(effects)
    if result.erase:
        result.ClearField("state")
        result.ClearField("rows")
    result.rows.sort(key=lambda x: x.name)
    result.messages.sort(key=lambda x: x.name)  # Stable, so those without a name keep their order.
    timers = {x.name for x in result.messages}
    result.cancel_timers[:] = sorted(set(result.cancel_timers) - timers)
    for part in list(parts_of(result)):
        for field, value in part.ListFields():
            # Unless a field is `optional`, empty bytes are the same as none.
            if field.name in ("reply", "request", "content") and not value.ByteSize():
                part.ClearField(field.name)
    return result


def text_of(message: Any) -> str:
    text = text_format.MessageToString(message, as_one_line=True, as_utf8=True,
                                       print_unknown_fields=True)
    return re.sub(r"x{50,}|y{50,}", lambda x: f"{x[0][0]}{{{len(x[0])}}}", text)[:2000]


def check_answer(found: Any, expected: Any) -> None:
    outcome = expected.WhichOneof("outcome")
    if found.WhichOneof("outcome") != outcome:
        is_right = False
    elif outcome == "effects":
        effects = what_counts(found.effects)
        if effects.failure.message and not expected.effects.failure.message:
            effects.failure.message = ""
        is_right = effects == what_counts(expected.effects)
    else:
        is_right = expected.exception in found.exception and expected.skipped == found.skipped
    if not is_right:
        raise Violation(f"expected {text_of(expected)}\nbut got  {text_of(found)}")
