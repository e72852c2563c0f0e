"""The rows of an entity. Their names are NAME/KEY, as in C++."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Generic

from .calls import Failure, Page, encode
from .entity import Entity, Stored
from .entity_code_pb2 import Listing
from .turn import Run


def parse_cursor(cursor: str) -> tuple[str, str]:
    """The last name that was listed, and the node's cursor.

    The name decides on which page a row appears that the method has written but not yet stored.
    """
    try:
        after, of_node = (cursor or ".").split(".", 1)
        return bytes.fromhex(after).decode(), of_node
    except ValueError:
        raise Failure("invalid_argument", "the cursor is not from this listing") from None


@dataclass(frozen=True)
class BoundRows(Generic[Stored]):
    """Reads see the method's own changes. Each read of stored rows runs the method again."""

    _run: Run
    _family: str
    _kind: type[Stored]

    def get(self, key: str) -> Stored | None:
        return self.get_many([key])[0]

    def get_many(self, keys: Iterable[str]) -> list[Stored | None]:
        found = self._run.read([self._family + x for x in keys])
        return [None if x is None else self._kind.FromString(x) for x in found]

    def put(self, key: str, row: Stored) -> None:
        name = self._family + key
        self._run.written[name] = encode(row, self._kind, f"the row {name}")

    def erase(self, key: str) -> None:
        self._run.written[self._family + key] = None

    def list(self, prefix: str = "", cursor: str = "",
             count: int = 100) -> Page[tuple[str, Stored]]:
        """Pairs of key and row, in the order of the keys."""
        prefix, count = self._family + prefix, count or 100
        after, start = parse_cursor(cursor)
        page = self._run.page(Listing(prefix=prefix, cursor=start, count=count))
        stored = {x.name: x.value for x in page.rows}
        last = max([after, *stored])
        rows = sorted((name, x) for name, x in (stored | self._run.written).items()
                      if x is not None and name.startswith(prefix)
                      and name > after and (name <= last or not page.next))
        if len(rows) > count:  # The next page begins within this page of the node.
            following = f"{rows[count - 1][0].encode().hex()}.{start}"
        else:
            following = page.next and f"{last.encode().hex()}.{page.next}"
        return Page([(name.removeprefix(self._family), self._kind.FromString(x))
                     for name, x in rows[:count]], following)


class Rows(Generic[Stored]):
    """In the class of an entity: `orders = Rows("order", Order)`."""

    def __init__(self, name: str, kind: type[Stored]) -> None:
        self.name = name
        self.kind = kind

    def __get__(self, entity: Entity, owner: object) -> BoundRows[Stored]:
        if entity is None:
            return self
        return BoundRows(entity._troupe_run, self.name + "/", self.kind)
