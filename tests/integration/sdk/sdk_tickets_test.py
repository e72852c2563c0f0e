"""The ticket shop keeps exact books while a worker and a node are killed.

Workers and clients of both SDKs run side by side, so each reads what the other has stored."""

import itertools
from collections import Counter
from functools import partial
from pathlib import Path

from integration.lib import Workers, main, wait_until
from integration.sdk.projects import Python, SdkTest, TypeScript

PRICE = 40
BUYERS = [f"buyer {x}" for x in range(6)]


def server_of(pid):
    """The last process in the chain that a worker's command starts."""
    for file in Path(f"/proc/{pid}/task").glob("*/children"):
        for child in file.read_text().split():
            if b"--worker" in Path(f"/proc/{child}/cmdline").read_bytes():
                return server_of(int(child))
    return pid


class TicketsTest(SdkTest):
    def buy(self, player, name, over):
        """In each round, one buyer pays without a hold, and one holds without paying."""
        for number in itertools.takewhile(lambda _: not over.is_set(), itertools.count()):
            orders = [{"seat": f"{name} {number} {x}", "buyer": x} for x in BUYERS]
            # A doubled Hold would fail with `taken`.
            replies = player.calls("Seat.Hold", orders[1:])
            replies += player.calls("Wallet.Pay", orders[:-1])
            self.assertEqual([x for x in replies if "failure" in x], [])
            self.rounds[name] += 1

    def await_rounds(self, workers, names):
        goal = {name: self.rounds[name] + 5 for name in names}
        wait_until(lambda: workers.check() or all(self.rounds[x] >= goal[x] for x in names),
                   "more sales")

    def bookings(self, player):
        cursor = {}
        while True:
            page = player.call("Hall.List", **cursor)
            self.assertNotIn("failure", page)
            yield from page.get("bookings", [])
            if not (cursor := page["next"]):
                return

    def test_books_are_exact_after_kills(self):
        projects = Python(), TypeScript()
        self.first_up(3)
        self.allow_listing("tickets.Seat")
        victims = [self.worker(x, "tickets", node=1) for x in projects]
        for project in projects:
            self.worker(project, "tickets", node=2)
        self.worker(projects[0], "tickets", node=0)
        players = {x.language: self.player(x, "tickets", self.addresses()) for x in projects}
        self.rounds = Counter()
        with Workers(*(partial(self.buy, x, name) for name, x in players.items())) as workers:
            # The clients begin with the first node.
            for pid in self.pids()[0], *(server_of(x.pid) for x in victims):
                self.await_rounds(workers, players)
                self.end(pid)
            self.await_rounds(workers, players)
        workers.results()

        def sold_seats_if_exact(player):
            bookings = list(self.bookings(player))
            seats = Counter(x.get("buyer") for x in bookings)
            accounts = player.calls("Wallet.Read", [{"buyer": x} for x in BUYERS])
            due = [{"spent": str(PRICE * seats[x])} if seats[x] else {} for x in BUYERS]
            return all(x.get("sold") for x in bookings) and accounts == due and seats

        for player in players.values():
            seats = wait_until(lambda: sold_seats_if_exact(player), "exact books")
            self.assertEqual(set(seats), set(BUYERS[1:-1]))
        print(f"{seats.total()} seats were sold in {self.rounds.total()} rounds")


if __name__ == "__main__":
    main()
