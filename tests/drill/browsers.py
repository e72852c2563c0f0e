"""Two people who buy in Chromium, at a desk and on a phone, while the node with the address dies.
They log in when the sale begins. One orders just before the kill, and pays after it. The other
does both after it."""

import sys
import threading
import time
from pathlib import Path

from history import History, Purchase
from machines import PUBLIC_ADDRESS, STEP_SECONDS_MAX, Trouble
from sandbox import WORK
from shop import PLENTY

WIDTHS = ["desktop", "phone"]
DRIVER = WORK / "chromedriver"
# Real browsers have processors of their own. As root, Chromium would raise the priority of its
# threads, and starve the nodes while it loads a page.
DRIVER_SCRIPT = """#!/bin/sh
exec setpriv --bounding-set -sys_nice --inh-caps -sys_nice nice -n 5 chromedriver "$@"
"""


class Browser(threading.Thread):
    def __init__(self, width: str, history: History) -> None:
        super().__init__(daemon=True)
        self.width = width
        self.history = history
        self.is_started = threading.Event()
        self.may_enter = threading.Event()
        self.may_order = threading.Event()
        self.is_midway = threading.Event()
        self.may_finish = threading.Event()

    def run(self) -> None:
        purchase = Purchase(self.width, 0, 0)
        try:
            self.buy(purchase)
        except Exception as trouble:  # Selenium has many kinds, and each fails the purchase.
            purchase.trouble = f"{type(trouble).__name__}: {trouble}".strip().splitlines()[0]
        self.history.purchases.append(purchase)
        self.is_started.set()
        self.is_midway.set()

    def buy(self, purchase: Purchase) -> None:
        sys.path.append(str(Path(__file__).resolve().parents[1]))
        # Here, so that a drill without browsers needs no Selenium.
        from integration.apps.shop_browser import DESKTOP, PHONE, Shopper
        pictures = WORK / f"pictures-{self.width}"
        pictures.mkdir()
        size = DESKTOP if self.width == "desktop" else PHONE
        with Shopper(f"http://{PUBLIC_ADDRESS}", size, pictures, driver=DRIVER) as shopper:
            self.is_started.set()
            self.may_enter.wait()
            purchase.begin = time.monotonic()
            shopper.open()
            shopper.enter()
            shopper.sign_up(self.width, "a long password")
            self.may_order.wait()
            if self.width == "desktop":
                purchase.order_id = shopper.order(PLENTY.id)
            self.is_midway.set()
            self.may_finish.wait()
            purchase.order_id = purchase.order_id or shopper.order(PLENTY.id)
            shopper.pay(purchase.order_id)
            shopper.wait_for_state(purchase.order_id, "PAID")
            purchase.end = time.monotonic()
            shopper.picture("paid")
            purchase.picture = next(pictures.glob("*paid*.png")).read_bytes()


class Browsers:
    def __init__(self, history: History) -> None:
        self.all = [Browser(width, history) for width in history.browser_widths]

    def start(self) -> None:
        DRIVER.write_text(DRIVER_SCRIPT, encoding="utf-8")
        DRIVER.chmod(0o755)
        for browser in self.all:
            browser.start()
        if not all(x.is_started.wait(STEP_SECONDS_MAX) for x in self.all):
            raise Trouble("Chromium does not start")

    def enter(self) -> None:
        for browser in self.all:
            browser.may_enter.set()

    def begin_purchases(self) -> None:
        for browser in self.all:
            browser.may_order.set()
        if not all(x.is_midway.wait(STEP_SECONDS_MAX) for x in self.all):
            raise Trouble("Chromium does not get into the shop")

    def continue_purchases(self) -> None:
        for browser in self.all:
            browser.may_finish.set()

    def wait(self) -> None:
        for browser in self.all:
            browser.join(STEP_SECONDS_MAX)
