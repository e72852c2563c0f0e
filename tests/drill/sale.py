"""The course of one drill: start, the events under load, the end of the sale, and the counting."""

import contextlib
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import shop
from cluster import Node
from events import ACTIONS
from history import Event, History, Item, Order
from machines import Machine, Trouble, wait_until
from plan import Step
from world import BACKUP, Programs, World

# The outbox may pause for 30 s between two attempts.
DELIVERY_SECONDS_MAX = 45


def say(text: str) -> None:
    print(f"  {text}", flush=True)


def run_sale(programs: Programs, steps: Sequence[Step], history: History, logs: Path) -> None:
    """Fills the history, as far as the drill gets."""
    scarce = shop.SCARCE[:len(steps)]
    history.items = [shop.PLENTY, *scarce]
    history.begin = time.monotonic()
    try:
        world = World(programs, history, logs)
        world.start()
        say(f"3 nodes, 3 MariaDB servers, 2 Tomcats and the provider run after "
            f"{time.monotonic() - history.begin:.0f} s")
        history.begin = time.monotonic()
        world.browsers.enter()
        world.crowd.start()
        for step, item in zip(steps, scarce):
            world.crowd.all_pay = step is steps[-1]  # Or the end would wait for their holds.
            perform(world, step, item)
        finish(world, scarce)
    except (Trouble, OSError) as trouble:
        history.troubles.append(str(trouble))
    history.end = history.end or time.monotonic()


def perform(world: World, step: Step, item: Item) -> None:
    """The event comes while the buyers rush for a new scarce item."""
    if step.event == "kill-node":
        world.browsers.begin_purchases()
    world.crowd.wait_for_load()
    world.crowd.offered = [*world.crowd.offered, item.id]
    time.sleep(step.lead)
    world.crowd.wait_for_load()
    event = Event(step.event, time.monotonic(), time.monotonic())
    world.history.events.append(event)
    try:
        event.proof = ACTIONS[step.event](world, step, event)
    finally:
        event.end = time.monotonic()
    say(f"{event.begin - world.history.begin:5.1f} s  {event.name:12} {event.proof}")
    payments = world.history.payments
    wait_until(lambda: payments and payments[-1].at > event.end, f"a payment after {event.name}",
               0.05)


def finish(world: World, scarce: list[Item]) -> None:
    history, cluster = world.history, world.cluster
    sell_out(world, scarce)
    restored = ThreadPoolExecutor().submit(restore, world) if history.event("backup") else None
    world.crowd.stop()
    world.crowd.check_logins()
    history.end = time.monotonic()
    history.books = {x.id: shop.books(cluster, x) for x in history.items}
    history.paid = shop.paid_orders(cluster, history.items)
    history.holds = [hold for tomcat in world.tomcats for hold in tomcat.holds()]

    def has_all_rows() -> bool:
        history.rows = {x.name: x.rows() for x in world.database.servers}
        return all(len(rows) >= len(history.paid) for rows in history.rows.values())
    with contextlib.suppress(Trouble):  # The verdict names what is missing.
        wait_until(has_all_rows, "the orders", 0.3, DELIVERY_SECONDS_MAX)
    history.troubles += [f"the outbox has set a message to {x['to']} aside: {x['why']}"
                         for x in cluster.shell("outbox failed")]
    history.troubles += world.unplanned_ends()
    history.restored = restored.result() if restored else None


def sell_out(world: World, scarce: list[Item]) -> None:
    """The buyers go on until each scarce item is paid for, and somebody was refused."""
    def is_sold_out() -> bool:
        rest = [x.id for x in scarce if (books := shop.books(world.cluster, x)).sold <= x.stock
                and (books.sold < x.stock or x.id not in world.history.sold_out)]
        world.crowd.offered = rest
        return not rest
    with contextlib.suppress(Trouble):  # The verdict names what is left.
        wait_until(is_sold_out, "the last pieces", 0.4, 8 * world.history.grace)


def restore(world: World) -> list[Order]:
    """The paid orders of a new cluster that is made from the backup."""
    node = Node(Machine("restored", 40, world.logs), "")
    node.start(world.cluster.program)
    node.wait_until_caught_up()
    # New shards begin at the lowest level, at which they refuse the Tomcats' sorted sets.
    wait_until(lambda: world.cluster.format_level(node) >= world.cluster.format_level(),
               "the format level of the new cluster")
    world.cluster.command("restore", "--from", BACKUP, at=node)
    return shop.paid_orders(world.cluster, world.history.items, node)
