"""What a drill has seen. The verdict and the report are made from this alone.

Times are seconds of the machine's monotonic clock."""

from dataclasses import dataclass, field
from typing import Literal

# A refusal is an answer that the shop means: sold out, wait your turn, the lock is taken.
Outcome = Literal["answered", "refused", "failed"]


@dataclass(frozen=True)
class Request:
    """One attempt. A buyer who repeats a request makes another one."""
    begin: float
    end: float
    buyer: str
    path: str
    outcome: Outcome
    detail: str = ""
    server: str = ""  # The Tomcat, or the version of the shop.

    @property
    def is_for_tomcat(self) -> bool:
        return self.path.startswith("/account/")


@dataclass(frozen=True)
class LoginCheck:
    """Who a server has taken a buyer for, after the login."""
    at: float
    site: Literal["shop", "Tomcat"]
    buyer: str
    seen: str


@dataclass(frozen=True)
class Order:
    id: str
    item: str
    buyer: str
    quantity: int


@dataclass(frozen=True)
class Payment:
    """The shop has told a buyer that the order is paid."""
    at: float
    order: Order


@dataclass(frozen=True)
class Row:
    """An order in MariaDB. The outbox may deliver it several times."""
    order: Order
    deliveries: int = 1


@dataclass(frozen=True)
class Item:
    id: str
    stock: int
    is_scarce: bool


@dataclass(frozen=True)
class Books:
    """The pieces of an item, as the shop counts them."""
    left: int
    held: int
    sold: int


@dataclass(frozen=True)
class Hold:
    """A Tomcat has worked under the lock."""
    server: str
    begin: float
    end: float


@dataclass
class Tenure:
    """A node has had the public address."""
    node: str
    begin: float
    end: float | None = None


@dataclass
class Signal:
    """What the drill has done to a process. `end`: it was gone, or continued."""
    how: Literal["killed", "paused", "stopped"]
    kind: Literal["node", "Tomcat", "MariaDB"]
    process: str
    begin: float
    end: float
    had_address: bool = False


@dataclass
class Event:
    name: str
    begin: float
    end: float
    signals: list[Signal] = field(default_factory=list)
    proof: str = ""  # What has shown that it has happened. Empty if it has not.


@dataclass
class Purchase:
    """One in Chromium."""
    width: str
    begin: float
    end: float
    order_id: str = ""
    trouble: str = ""
    picture: bytes = b""


@dataclass
class History:
    seed: int
    planned: list[str]
    grace: float  # For how long requests may fail when a node does.
    browser_widths: list[str] = field(default_factory=list)
    begin: float = 0
    end: float = 0
    items: list[Item] = field(default_factory=list)
    events: list[Event] = field(default_factory=list)
    tenures: list[Tenure] = field(default_factory=list)
    # What the buyers were told.
    requests: list[Request] = field(default_factory=list)
    logins: list[LoginCheck] = field(default_factory=list)
    payments: list[Payment] = field(default_factory=list)
    expired: set[str] = field(default_factory=set)
    sold_out: set[str] = field(default_factory=set)
    purchases: list[Purchase] = field(default_factory=list)
    # What the servers have at the end.
    books: dict[str, Books] = field(default_factory=dict)
    paid: list[Order] = field(default_factory=list)
    rows: dict[str, list[Row]] = field(default_factory=dict)
    holds: list[Hold] = field(default_factory=list)
    restored: list[Order] | None = None  # The paid orders in a cluster made from the backup.
    troubles: list[str] = field(default_factory=list)

    def signals(self) -> list[Signal]:
        return [signal for event in self.events for signal in event.signals]

    def event(self, name: str) -> Event | None:
        return next((x for x in self.events if x.name == name), None)
