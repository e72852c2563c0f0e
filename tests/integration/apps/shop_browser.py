"""A person who buys in the shop with Chromium. Each step waits until the page shows its result."""

import socket
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

from selenium import webdriver
from selenium.common.exceptions import (ElementClickInterceptedException,
                                        ElementNotInteractableException,
                                        StaleElementReferenceException)
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from integration.lib import wait_until

T = TypeVar("T")
DRIVER = Path("/usr/bin/chromedriver")


class Screen(NamedTuple):
    name: str
    width: int
    height: int
    scale: int


DESKTOP = Screen("desktop", 1280, 900, 1)
PHONE = Screen("phone", 360, 740, 2)


def any_free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


class Shopper:
    """A context manager. `pictures` is the folder for screenshots, and `port` the driver's."""

    def __init__(self, address: str, screen: Screen = DESKTOP, pictures: Path | None = None,
                 port: int | None = None, driver: Path = DRIVER) -> None:
        self.address = address
        self.screen = screen
        self.pictures = pictures
        options = webdriver.ChromeOptions()
        for word in ("--headless=new", "--no-sandbox", "--disable-gpu", "--hide-scrollbars",
                     "--disable-background-networking", "--no-proxy-server"):
            options.add_argument(word)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.page: Any = webdriver.Chrome(
            service=Service(str(driver), port=port or any_free_port()),
            options=options)
        self.use(screen)

    def __enter__(self) -> "Shopper":
        return self

    def __exit__(self, *_: object) -> None:
        self.page.quit()

    # -- The browser

    def use(self, screen: Screen, dark: bool = False) -> None:
        self.screen = screen
        self.page.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": screen.width, "height": screen.height, "deviceScaleFactor": screen.scale,
            "mobile": screen == PHONE})
        self.page.execute_cdp_cmd("Emulation.setEmulatedMedia", {
            "features": [{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}]})

    def picture(self, name: str) -> None:
        if self.pictures:
            self.pictures.mkdir(parents=True, exist_ok=True)
            self.page.save_screenshot(str(self.pictures / f"{self.screen.name}-{name}.png"))

    def text(self, css: str = "body") -> str:
        """What a person reads there now."""
        return str(self.page.execute_script(
            "return [...document.querySelectorAll(arguments[0])]"
            ".filter(x => x.offsetWidth).map(x => x.innerText).join(' ')", css))

    def until(self, condition: Callable[[], T], what: str) -> T:
        try:
            value: T = wait_until(condition, what)
        except TimeoutError:
            self.picture("failed")
            raise TimeoutError(f"{what}; the page says:\n{self.text()}") from None
        return value

    def sees(self, text: str, css: str = "body") -> None:
        self.until(lambda: text in self.text(css), f"'{text}' is not in {css}")

    def click(self, css: str) -> None:
        def has_clicked() -> bool:
            try:
                for button in self.page.find_elements(By.CSS_SELECTOR, f"{css}:enabled"):
                    button.click()
                    return True
            except (ElementClickInterceptedException, ElementNotInteractableException,
                    StaleElementReferenceException):
                pass  # The page has just changed.
            return False
        self.until(has_clicked, f"{css} cannot be clicked")

    def is_too_wide(self) -> bool:
        width = self.page.execute_script("return document.documentElement.scrollWidth")
        return bool(width > self.screen.width)

    def script_errors(self) -> list[str]:
        """Since the last call. Responses such as the waiting room's 503 are none."""
        return [x["message"] for x in self.page.get_log("browser")
                if x["level"] == "SEVERE" and x["source"] != "network"]

    # -- The shop

    def open(self) -> None:
        self.page.get(self.address)
        self.sees(" left", "#items")

    def enter(self) -> None:
        """Passes the waiting room."""
        self.click("#enter")
        self.sees("It is your turn", "#login")

    def submit(self, name: str, password: str, button: str) -> None:
        self.sees("It is your turn", "#login")
        for field, text in (("name", name), ("password", password)):
            self.page.find_element(By.ID, field).clear()
            self.page.find_element(By.ID, field).send_keys(text)
        self.click(button)

    def sign_up(self, name: str, password: str) -> None:
        self.submit(name, password, "#sign-up")
        self.sees(name, "#user")

    def log_in(self, name: str, password: str) -> None:
        self.submit(name, password, "#log-in")
        self.sees(name, "#user")

    def orders(self) -> dict[str, str]:
        """The state of each order on the page, by its id."""
        return dict(self.page.execute_script(
            "return [...document.querySelectorAll('.order')]"
            ".map(x => [x.dataset.id, x.dataset.state])"))

    def click_order(self, item: str) -> None:
        self.click(f'.item[data-id="{item}"] button')

    def new_order(self, known: dict[str, str]) -> str:
        return min(self.until(lambda: self.orders().keys() - known.keys(), "no new order"))

    def order(self, item: str) -> str:
        """Returns the id of the order."""
        known = self.orders()
        self.click_order(item)
        return self.new_order(known)

    def pay(self, order: str) -> None:
        self.click(f'.order[data-id="{order}"] button')
        self.wait_for_state(order, "PAID")

    def wait_for_state(self, order: str, state: str) -> None:
        self.until(lambda: self.orders().get(order) == state, f"{order} is not {state}")
