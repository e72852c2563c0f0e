"""An entity with rows and mistakes, which passes its amounts on to the counter of the examples."""

import os
from concurrent.futures import ThreadPoolExecutor

import grpc
from counter_pb2 import Change, Count
from ledger_pb2 import Entry
from troupe.entity_code_pb2 import Effects, Failure, Later, Listing, Row, Turn


def book(turn: Turn) -> Effects:
    name = f"entry/{Entry.FromString(turn.request).id}"
    if not turn.rows:
        return Effects(needs=[name])
    if turn.rows[0].HasField("value"):
        return Effects(failure=Failure(code="already_exists", message="it is booked"))
    effects = Effects(rows=[Row(name=name, value=turn.request)])
    change = Change(name=turn.key, amount=Entry.FromString(turn.request).amount)
    effects.messages.add(service="demo.Counter", method="Add", request=change.SerializeToString(),
                         on_failure=Later(method="Undo", request=turn.request))
    return effects


def undo(turn: Turn) -> Effects:
    assert turn.failed.failure.code == "below_zero"
    return Effects(rows=[Row(name=f"entry/{Entry.FromString(turn.request).id}")])


def add_up(turn: Turn) -> Effects:
    cursor = turn.pages[-1].next if turn.pages else ""
    if cursor or not turn.pages:
        return Effects(listings=[Listing(prefix="entry/", cursor=cursor, count=1)])
    count = sum(Entry.FromString(row.value).amount for page in turn.pages for row in page.rows)
    return Effects(reply=Count(count=count).SerializeToString())


def misspell(_turn: Turn) -> Effects:
    return Effects(erase=True, messages=[Later(method="Bok")])


def run(turn: Turn, _call: grpc.ServicerContext) -> Effects:
    return {"Book": book, "Undo": undo, "Sum": add_up, "Misspell": misspell}[turn.method](turn)


if __name__ == "__main__":
    service = grpc.method_handlers_generic_handler("troupe.entities.v1.EntityCode", {
        "Run": grpc.unary_unary_rpc_method_handler(run, Turn.FromString, Effects.SerializeToString),
    })
    server = grpc.server(ThreadPoolExecutor(), [service])
    server.add_insecure_port(f"127.0.0.1:{os.environ['PORT']}")
    server.start()
    server.wait_for_termination()
