"""People buy in the shop with a browser. The screenshots are in shop_test/ of the build."""

import http.client
import json
import os
import re
import shlex
import signal
import threading
import time
import unittest
from contextlib import closing, contextmanager
from pathlib import Path

from integration.apps.shop_browser import DESKTOP, PHONE, Shopper
from integration.lib import (MALL, ROOT, TIMEOUT, LocalClusterTest, Workers, environment, main,
                             troupe, wait_until)

SHOP = ROOT / "examples/shop"
PICTURES = Path.cwd() / "shop_test"
MARKUP = "<img src=x onerror=alert(1)>"

# The shop executes the first order, but the page does not get the answer.
LOSE_AN_ANSWER = """
const real = window.fetch;
window.fetch = async (path, options) => {
  const response = await real(path, options);
  if (path !== "api/order" || !response.ok || window.lost) return response;
  window.lost = true;
  if (arguments[0]) await new Promise(() => {});
  throw new TypeError("lost");
};
"""


class Sources(unittest.TestCase):
    def test_the_shop_includes_only_public_headers(self):
        own = {x.name for x in SHOP.iterdir()} | {"shop.troupe.h"}
        sources = [x for x in SHOP.iterdir() if x.suffix in (".cpp", ".hpp", ".proto")]
        self.assertGreater(len(sources), 5)
        for source in sources:
            text = source.read_text(encoding="utf-8")
            self.assertNotIn("detail::", text, source.name)
            for name in re.findall(r'^\s*(?:#\s*include|import)\s*["<](.+)[">]', text, re.M):
                is_public = (ROOT / "apps/kit/include" / name).is_file()
                is_library = re.fullmatch(r"[a-z_]+|crypt\.h|google/protobuf/.+", name)
                self.assertTrue(name in own or is_public or is_library, f"{source.name}: {name}")


class Shop(LocalClusterTest):
    def start(self, nodes, admit="200/s"):
        routes = (SHOP / "routes.toml").read_text(encoding="utf-8")
        routes = routes.replace('"/srv/shop/page"', json.dumps(str(SHOP / "page")))
        self.write_file("routes.toml", routes.replace("200/s", admit))
        program = self.folder / "node.sh"
        program.write_text(
            "#!/usr/bin/env bash\n"
            f"export TROUPE_FRONT_LISTEN=127.0.0.1:$(({self.base + 50} + ${{PWD##*/n}}))\n"
            f'exec {shlex.quote(str(MALL))} "$@"\n', encoding="utf-8")
        program.chmod(0o755)
        self.first_up(nodes, "--program", program, env=environment(
            TROUPE_FRONT_ROUTES=str(self.folder / "routes.toml")))

    def request(self, method, path, body=None, fields=None, port=51):
        with closing(http.client.HTTPConnection("127.0.0.1", self.base + port,
                                                timeout=TIMEOUT)) as connection:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Connect-Timeout-Ms": "10000", **(fields or {})})
            response = connection.getresponse()
            return response.status, response.headers, response.read().decode()

    def call(self, method, body):
        def answer():
            status, _, text = self.request("POST", f"/svc/shop.{method}", body, port=201)
            self.assertIn(status, (200, 502, 503, 504), text)
            return status == 200 and json.loads(text)
        return wait_until(answer, method)

    def open_sale(self, opens_in=0, **changes):
        opens = int(1000 * (time.time() + opens_in))
        self.call("Office/Open", {**json.loads((SHOP / "sale.json").read_text(encoding="utf-8")),
                                  "opens_ms": opens, "closes_ms": opens + 3_600_000, **changes})

    def states(self, item):
        return [x["state"] for x in self.call("Item/Orders", {"item": item})["orders"]]

    def shell(self, command):
        return self.succeeds(troupe("shell", "--connect", self.nodes()[0]["link"], "--timeout",
                                    "1min", "-c", command)).stdout

    @contextmanager
    def line_of(self, length, rate):
        """Others keep the line so long, however slow the browser is."""
        is_long = threading.Event()

        def come(is_over):
            while not is_over.is_set():
                position = json.loads(self.request("GET", "/api/door")[2]).get("position") or 0
                if position >= length:
                    is_long.set()
                    is_over.wait((position - length + 1) / rate)
        with Workers(come):
            self.assertTrue(is_long.wait(TIMEOUT), "no line forms")
            yield

    def arrive(self, screen, name):
        """From the first page to the login, behind others in the waiting room."""
        self.start(3, admit="5/s")
        self.open_sale(opens_in=600, hold_ms=600_000)
        x = self.enterContext(
            Shopper(f"http://127.0.0.1:{self.base + 51}/", screen, PICTURES, self.base))
        x.open()
        x.sees("Opens in", "#phase")
        x.sees("Soon", ".item button:disabled")
        x.picture("1-countdown")
        self.open_sale(hold_ms=600_000)
        x.sees("Open now", "#phase")
        with self.line_of(15, rate=5):
            x.click("#enter")
            x.sees("in line", "#place")
        x.picture("2-waiting")
        x.sees("It is your turn")
        x.picture("3-login")
        x.sign_up(name, "correct horse")
        return x

    def buy_while_a_node_dies(self, x, victim):
        # The order is on its way when the node dies, and may wait for that node.
        os.kill(self.pids()[victim], signal.SIGSTOP)
        x.click_order("lamp")
        self.end(self.pids()[victim])
        order = x.new_order({})
        x.picture("4-held")
        x.pay(order)
        x.sees("39 of 40 left", '[data-id="lamp"]')
        self.assertEqual(self.states("lamp"), ["PAID"])
        x.page.refresh()
        x.wait_for_state(order, "PAID")

    def let_a_hold_expire(self, x):
        self.open_sale(hold_ms=1000)
        x.wait_for_state(x.order("chair"), "EXPIRED")
        x.sees("5 of 5 left", '[data-id="chair"]')
        self.assertEqual(self.call("Item/Books", {"item": "chair"}),
                         {"stock": 5, "left": 5, "held": 0, "sold": 0})
        self.open_sale(hold_ms=600_000)

    def test_a_purchase_at_a_desk(self):
        x = self.arrive(DESKTOP, "Ada")
        self.buy_while_a_node_dies(x, 1)
        self.let_a_hold_expire(x)

        x.page.execute_script(LOSE_AN_ANSWER, False)
        x.order("radio")
        self.assertTrue(x.page.execute_script("return window.lost"))
        self.assertEqual(self.states("radio"), ["HELD"])

        x.sees("11 of 12 left")
        x.page.execute_script("document.getElementById('notice').textContent = ''; scrollTo(0, 0)")
        x.picture("5-orders")
        x.use(DESKTOP, dark=True)
        x.picture("6-dark")
        self.assertEqual(x.script_errors(), [])

    def test_a_purchase_on_a_phone(self):
        x = self.arrive(PHONE, MARKUP)
        self.buy_while_a_node_dies(x, 2)
        self.let_a_hold_expire(x)

        x.page.execute_script(LOSE_AN_ANSWER, True)
        x.click_order("radio")
        x.until(lambda: x.page.execute_script("return window.lost"), "no order was sent")
        x.page.refresh()
        x.sees("Held", '[data-id="radio"]')
        self.assertEqual(self.states("radio"), ["HELD"])
        x.picture("5-orders")
        x.use(PHONE, dark=True)
        x.page.execute_script("document.getElementById('items').scrollIntoView()")
        x.picture("6-dark")
        self.assertFalse(x.is_too_wide())

        x.click("#log-out")
        x.submit(MARKUP, "wrong horse", "#log-in")
        x.sees("password is wrong", "#login")
        self.assertEqual(x.orders(), {})
        x.log_in(MARKUP, "correct horse")
        x.until(lambda: len(x.orders()) == 3, "the orders are not back")
        self.assertEqual(x.script_errors(), [])

    def test_the_routes_of_the_shop(self):
        self.start(1)
        self.open_sale()
        cookies = {}

        def ask(method, path, body=None, **fields):
            jar = "; ".join(f"{name}={value}" for name, value in cookies.items())
            status, head, text = self.request(method, path, body, {"Cookie": jar, **fields})
            for cookie in head.get_all("Set-Cookie", []):
                cookies.update([cookie.split(";")[0].split("=", 1)])
            return status, head, text

        wait_until(lambda: ask("GET", "/api/door")[0] == 200, "the waiting room")
        login = {"name": "ann", "password": "correct horse"}
        self.assertEqual(ask("POST", "/api/signup", login, Origin="http://other.example")[0], 403)
        self.assertEqual(ask("POST", "/api/signup", {"name": "x" * 5000})[0], 413)
        status, head, _ = ask("POST", "/api/signup", login)
        self.assertEqual((status, head["Cache-Control"], head["Shop-Version"]),
                         (200, "no-store", "1"))
        self.assertRegex("\n".join(head.get_all("Set-Cookie")),
                         r"(?m)^session=[0-9a-f]{32}; Path=/; HttpOnly; SameSite=Lax$")
        for path in ("/api/order", "/api/login", "/api//order", "/api/%6Frder"):
            self.assertIn("Troupe-Room-Number", self.request("POST", path, {})[1], path)
        self.assertEqual(ask("HEAD", "/api/me")[::2], (200, ""))

        accounts = self.shell("table shop.account ann")
        self.assertIn("$2b$10$", accounts)
        self.assertNotIn("horse", accounts)
        self.assertIn("shop-tidy", self.shell("jobs"))
        wait_until(lambda: "hit" in ask("GET", "/api/sale")[1].get("Cache-Status", ""), "a hit")

        order = {"item": "lamp", "key": "one-click", "quantity": 1}
        statuses = [ask("POST", "/api/order", order)[0] for _ in range(60)]
        self.assertEqual((statuses[0], set(statuses)), (200, {200, 429}))
        self.assertEqual(self.states("lamp"), ["HELD"])
        paid = ask("POST", "/api/pay", {"id": json.loads(ask("GET", "/api/orders")[2])
                                        ["orders"][0]["id"]})
        self.assertEqual(json.loads(paid[2])["state"], "PAID")
        wait_until(lambda: "OrderPaid" not in self.shell("outbox"), "an empty outbox")

        wait_until(lambda: "ended 1" in self.shell("end-sessions ann"), "the end of the session")
        self.assertEqual(ask("GET", "/api/orders")[0], 401)


if __name__ == "__main__":
    main()
