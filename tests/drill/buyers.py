"""The load: buyers who pass the waiting room, log in at the shop and the Tomcats, and buy."""

import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Literal

from history import History, LoginCheck, Payment
from machines import Trouble, wait_until
from shop import PLENTY, order_of
from verdict import ANSWERS_MIN
from visitor import Visitor

BUYERS = 32
# Each of these is replaced by a new buyer after a few orders, so that some log in during events.
PASSING_BUYERS = 6
THINK_SECONDS = (0.1, 0.5)
UNPAID_SHARE = 0.15


class Buyer:
    def __init__(self, name: str, history: History, draw: random.Random) -> None:
        self.name = name
        self.history = history
        self.draw = draw
        self.web = Visitor(name, history)

    def think(self) -> None:
        time.sleep(self.draw.uniform(*THINK_SECONDS))

    def log_in(self) -> None:
        while self.web.ask("/api/door", refusals=["waiting"]).status != 200:
            self.think()
        self.web.ask("/api/signup", {"name": self.name, "password": f"secret of {self.name}"})
        self.web.ask(f"/account/login?name={self.name}", {})

    def note_login(self, site: Literal["shop", "Tomcat"], seen: str) -> None:
        self.history.logins.append(LoginCheck(time.monotonic(), site, self.name, seen))

    def visit_shop(self) -> None:
        self.note_login("shop", self.web.ask("/api/me").json().get("name", ""))

    def visit_account(self) -> None:
        self.note_login("Tomcat", self.web.ask("/account/me", refusals=["401"]).text)

    def take_voucher(self) -> None:
        self.note_login("Tomcat", self.web.ask("/account/voucher", {}, ["401", "409"]).text)

    def buy(self, item: str, pays: bool) -> None:
        quantity = self.draw.choice((1, 1, 2))
        key = f"{self.draw.getrandbits(64):016x}"
        placed = self.web.ask("/api/order", {"item": item, "key": key, "quantity": quantity},
                              ["sold_out", "logged_out"])
        if placed.code() == "sold_out":
            self.history.sold_out.add(item)
        elif placed.code() == "logged_out":
            self.note_login("shop", "")
        elif pays:
            self.think()
            self.pay(placed.json()["id"])

    def pay(self, order_id: str) -> None:
        paid = self.web.ask("/api/pay", {"id": order_id}, ["expired", "logged_out"])
        if paid.code() == "expired":
            self.history.expired.add(order_id)
        elif paid.code() == "logged_out":
            self.note_login("shop", "")
        else:
            self.history.payments.append(Payment(time.monotonic(), order_of(paid.json())))


class Crowd:
    def __init__(self, history: History) -> None:
        self.history = history
        self.offered: list[str] = []  # The scarce items so far. Most buyers want the last one.
        self.all_pay = False
        self.buyers: list[Buyer] = []
        self.closing = threading.Event()
        self.threads = [threading.Thread(target=self.run, args=[place], daemon=True)
                        for place in range(BUYERS)]

    def start(self) -> None:
        for thread in self.threads:
            thread.start()
        wait_until(lambda: len(self.buyers) >= BUYERS, "the logins of the buyers")

    def stop(self) -> None:
        """Each buyer ends the present order, so the outcome of each payment is known."""
        self.closing.set()
        for thread in self.threads:
            thread.join()

    def check_logins(self) -> None:
        """Also of those who have left long ago."""
        def check(buyer: Buyer) -> None:
            buyer.visit_shop()
            buyer.visit_account()
            buyer.web.connection.close()
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(check, self.buyers))

    def wait_for_load(self) -> None:
        def has_load() -> bool:
            since = time.monotonic() - 0.5
            recent = [x for x in self.history.requests[-500:] if x.end > since]
            return len(recent) >= ANSWERS_MIN and all(x.outcome != "failed" for x in recent)
        wait_until(has_load, "answers for the buyers", 0.05)

    def run(self, place: int) -> None:
        draw = random.Random(f"{self.history.seed} {place}")
        time.sleep(draw.random())
        try:
            visit = 0
            while not self.closing.is_set():
                visit += 1
                buyer = Buyer(f"buyer-{place}-{visit}", self.history, draw)
                buyer.log_in()
                self.buyers.append(buyer)
                rounds = 0
                while not self.closing.is_set() and (place >= PASSING_BUYERS or rounds < 3):
                    rounds += 1
                    self.shop_once(buyer)
                buyer.web.connection.close()
        except (Trouble, KeyError, ValueError) as trouble:
            self.history.troubles.append(f"a buyer has given up: {trouble!r}")

    def shop_once(self, buyer: Buyer) -> None:
        buyer.web.ask("/api/sale")
        buyer.visit_shop()
        buyer.think()
        item = self.choose(buyer.draw)
        buyer.buy(item, pays=buyer.draw.random() > UNPAID_SHARE or self.all_pay)
        buyer.think()
        buyer.visit_account()
        buyer.think()
        buyer.take_voucher()
        buyer.think()

    def choose(self, draw: random.Random) -> str:
        """Buyers ignore what the page says is left, so only the shop's check protects it."""
        offered = self.offered
        share = draw.random()
        if not offered or share < 0.25:
            return PLENTY.id
        return draw.choice(offered) if share < 0.45 else offered[-1]
