"""Judges the history of a drill. A check also fails if the drill has not put it to the test."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass

from history import History, Request, Signal

# With fewer answers in the second before it, an event has not happened under load.
ANSWERS_MIN = 10


@dataclass(frozen=True)
class Check:
    name: str
    claim: str
    evidence: str
    faults: list[str]


def some(texts: Iterable[str]) -> str:
    all_texts = sorted(texts)
    more = f" and {len(all_texts) - 3} more" if len(all_texts) > 3 else ""
    return ", ".join(all_texts[:3]) + more


def moment(history: History, at: float) -> str:
    return f"at {at - history.begin:.1f} s"


def paid_pieces(history: History) -> Counter[str]:
    """Of the orders that the shop calls paid, at the end or to a buyer."""
    pieces: Counter[str] = Counter()
    for order in {*history.paid, *(x.order for x in history.payments)}:
        pieces[order.item] += order.quantity
    return pieces


def check_stock(history: History) -> Check:
    faults = []
    pieces = paid_pieces(history)
    for item in history.items:
        paid, books = pieces[item.id], history.books.get(item.id)
        if paid > item.stock:
            faults.append(f"{item.id} is oversold: {paid} of {item.stock} pieces are paid")
        elif not books:
            faults.append(f"the books of {item.id} were not read")
        elif (books.sold != paid or min(books.left, books.held) < 0
              or books.left + books.held + books.sold != item.stock):
            faults.append(f"the books of {item.id} are wrong: {books.left} left, {books.held} held "
                          f"and {books.sold} sold of {item.stock}, and {paid} are paid")
        elif item.is_scarce and (paid < item.stock or item.id not in history.sold_out):
            faults.append(f"not tested: {item.id} has not sold out; {paid} pieces are paid")
    scarce = [x for x in history.items if x.is_scarce]
    if not scarce:
        faults.append("not tested: no item was scarce")
    refused = sum(x.detail == "sold_out" for x in history.requests)
    return Check("stock", "Nothing is oversold",
                 f"{sum(pieces[x.id] for x in scarce)} of {sum(x.stock for x in scarce)} scarce "
                 f"pieces are paid, and {refused} orders were refused", faults)


def check_orders(history: History) -> Check:
    paid = set(history.paid)
    found = {"the shop has lost paid orders": {x.order.id for x in history.payments
                                               if x.order not in paid},
             "orders are paid although their buyers were told that they had expired":
                 history.expired & {x.id for x in paid}}
    for server, rows in history.rows.items():
        orders = {x.order for x in rows}
        found[f"{server} lacks paid orders"] = {x.id for x in paid - orders}
        found[f"{server} has orders that are not paid like that"] = {x.id for x in orders - paid}
        found[f"{server} has orders twice"] = {
            order for order, count in Counter(x.order.id for x in rows).items() if count > 1}
    faults = [f"{what}: {some(ids)}" for what, ids in found.items() if ids]
    if not history.payments or not history.rows:
        faults.append("not tested: nobody has paid, or MariaDB was not read")
    repeats = max((sum(x.deliveries - 1 for x in rows) for rows in history.rows.values()),
                  default=0)
    return Check("orders", "Each paid order is in MariaDB once",
                 f"{len(paid)} orders were compared with {len(history.rows)} servers; the unique "
                 f"key has absorbed {repeats} repeated deliveries", faults)


def check_logins(history: History) -> Check:
    first = {(x.site, x.buyer): x for x in reversed(history.logins) if x.seen != x.buyer}
    faults = [f"{x.buyer} was {f'taken for {x.seen}' if x.seen else 'logged out'} by the {x.site} "
              + moment(history, x.at) for x in sorted(first.values(), key=lambda x: x.at)]
    begin = min((x.begin for x in history.events), default=history.end)
    end = max((x.end for x in history.events), default=history.begin)
    for site in ("shop", "Tomcat"):
        before = {x.buyer for x in history.logins if x.site == site and x.at < begin}
        if not any(x.site == site and x.at > end and x.buyer in before for x in history.logins):
            faults.append(f"not tested: no login at the {site} was checked before and after all "
                          "events")
    visits = {(x.buyer, x.server) for x in history.requests
              if x.is_for_tomcat and x.outcome == "answered"}
    shared = sum(count > 1 for count in Counter(buyer for buyer, _ in visits).values())
    if not shared:
        faults.append("not tested: no session was used by both Tomcats")
    return Check("logins", "Nobody is logged out",
                 f"{len({x.buyer for x in history.logins})} buyers were checked "
                 f"{len(history.logins)} times; {shared} were served by both Tomcats", faults)


def check_lock(history: History) -> Check:
    faults = []
    last = None  # Of the holds so far, the one that ends last.
    for hold in sorted(history.holds, key=lambda x: x.begin):
        if last and hold.begin < last.end:
            faults.append(f"{hold.server} got the lock {moment(history, hold.begin)}, while "
                          f"{last.server} had it")
        if not last or hold.end > last.end:
            last = hold
    refused = sum(x.is_for_tomcat and x.detail == "409" for x in history.requests)
    if len({x.server for x in history.holds}) < 2 or not refused:
        faults.append("not tested: the Tomcats have not competed for the lock")
    elif last and any(x.begin > last.begin for x in history.events):
        faults.append(f"nobody has got the lock after its holder {moment(history, last.begin)}")
    return Check("lock", "The lock has one holder at a time",
                 f"it was held {len(history.holds)} times, and refused {refused} times", faults)


def excused_span(signal: Signal, grace: float) -> tuple[float, float] | None:
    """When requests may fail because of a signal. Buyers must notice nothing of the database,
    and of a node that leaves in good order without the address."""
    if signal.kind == "Tomcat":
        return signal.begin, signal.end
    if signal.kind == "node" and (signal.had_address or signal.how != "stopped"):
        return signal.begin, signal.begin + grace
    return None


def excuse(history: History, request: Request) -> Signal | None:
    for signal in history.signals():
        span = excused_span(signal, history.grace)
        if (span and request.begin <= span[1] and request.end >= span[0]
                and (signal.kind != "Tomcat" or request.is_for_tomcat)):
            return signal
    return None


def check_requests(history: History) -> Check:
    failed = [x for x in history.requests if x.outcome == "failed"]
    faults = [f"{x.path} of {x.buyer} has failed {moment(history, x.begin)}, after "
              f"{x.end - x.begin:.2f} s: {x.detail}" for x in failed if not excuse(history, x)]
    evidence = (f"{len(failed)} of {len(history.requests)} requests have failed, "
                f"{len(faults)} of them at other times")
    if not history.requests:
        faults.append("not tested: there were no requests")
    return Check("requests",
                 "Requests fail only at a killed or paused process, or while the address moves",
                 evidence, faults)


def check_address(history: History) -> Check:
    faults, times = [], []
    for signal in history.signals():
        if not signal.had_address:
            continue
        seconds = min((x.begin - signal.begin for x in history.tenures if x.begin > signal.begin),
                      default=None)
        if seconds is not None:
            times.append(f"{seconds:.1f} s ({signal.how})")
        if seconds is None or seconds > history.grace:
            faults.append(f"{signal.process} was {signal.how} {moment(history, signal.begin)}, and "
                          f"no node took the address within {history.grace:g} s")
    kill = history.event("kill-node")
    if kill and not any(x.had_address for x in kill.signals):
        faults.append("not tested: the killed node did not have the address")
    return Check("address", f"The address moves within {history.grace:g} s",
                 f"it took {', '.join(times)}" if times else "no event has moved it", faults)


def check_events(history: History) -> Check:
    faults = list(history.troubles)
    answers = [x.end for x in history.requests if x.outcome != "failed"]
    for name in history.planned:
        event = history.event(name)
        if not event or not event.proof:
            faults.append(f"{name} has not happened")
            continue
        for at in [x.begin for x in event.signals] or [event.begin]:
            if sum(at - 1 <= x <= at for x in answers) < ANSWERS_MIN:
                faults.append(f"not tested: there was no load {moment(history, at)}, for {name}")
        if not any(x.at > event.end for x in history.payments):
            faults.append(f"nobody has paid after {name}")
    rate = len(history.requests) / max(history.end - history.begin, 1)
    return Check("events", "Each event happens under load, and the sale goes on",
                 f"{sum(bool(x.proof) for x in history.events)} of {len(history.planned)} events, "
                 f"under {rate:.0f} requests a second", faults)


def check_backup(history: History) -> Check:
    event = history.event("backup")
    restored = set(history.restored or [])
    before = {x.order for x in history.payments if event and x.at < event.begin}
    faults = []
    if history.restored is None or not before:
        faults.append("not tested: no backup with paid orders was restored")
    elif lost := before - restored:
        faults.append(f"the backup lacks paid orders: {some(x.id for x in lost)}")
    if strange := restored - set(history.paid):
        faults.append(f"the backup has orders that are not paid: {some(x.id for x in strange)}")
    return Check("backup", "The backup has all that was paid before it",
                 f"{len(before)} orders were paid before it, and a cluster that was restored from "
                 f"it has {len(restored)}", faults)


def check_browsers(history: History) -> Check:
    faults = []
    kill = history.event("kill-node")
    purchases = {x.width: x for x in history.purchases}
    for width in history.browser_widths:
        purchase = purchases.get(width)
        if not purchase or purchase.trouble:
            faults.append(f"{width}: {purchase.trouble if purchase else 'it has not ended'}")
        elif purchase.order_id not in {x.id for x in history.paid}:
            faults.append(f"{width}: the order {purchase.order_id} is not paid")
        elif not kill or not purchase.begin < kill.begin < purchase.end:
            faults.append(f"not tested: no node was killed during the purchase at {width} width")
    return Check("browsers", "A purchase in Chromium survives the death of its node",
                 ", ".join(f"{x.width}: paid {x.end - kill.begin:.1f} s after the kill"
                           for x in history.purchases if kill and not x.trouble)
                 or "none has ended", faults)


def judge(history: History) -> list[Check]:
    checks = [check_stock, check_orders, check_logins, check_lock, check_requests, check_address,
              check_events]
    if "backup" in history.planned:
        checks.append(check_backup)
    if history.browser_widths:
        checks.append(check_browsers)
    return [check(history) for check in checks]
