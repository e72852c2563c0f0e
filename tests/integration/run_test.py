#!/usr/bin/env python3
"""What `make run` does after the build, in a terminal, and with the console in a browser."""

import json
import os
import pty
import re
import select
import signal
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from console_test import PICTURES, By, ConsolePage, browser
from local_cluster import (TIMEOUT, TROUPE, LocalClusterTest, environment, is_gone, main,
                           port_is_free, wait_until)

SCRIPT = Path(__file__).resolve().parents[2] / "tools" / "run.sh"
LENGTH = os.environ.get("LENGTH", "4")  # tools/screenshot.sh wants the whole sale.


class Run(ConsolePage, LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.page = browser(self.base)
        self.addCleanup(self.page.quit)
        PICTURES.mkdir(exist_ok=True)
        self.output = ""
        self.terminal, other_end = pty.openpty()
        self.addCleanup(os.close, self.terminal)
        self.script = subprocess.Popen(
            [SCRIPT], stdin=other_end, stdout=other_end, stderr=other_end, start_new_session=True,
            env=environment(DIR=str(self.directory), BASE_PORT=str(self.base), LENGTH=LENGTH,
                            MALL=str(Path(TROUPE).with_name("mall")), ONCE="", TERM="dumb",
                            HOME=str(self.folder)))
        os.close(other_end)
        self.addCleanup(self.end_script)

    def end_script(self):
        if self.script.poll() is None:
            os.killpg(self.script.pid, signal.SIGTERM)
            self.script.wait(TIMEOUT)

    def prints(self, text):
        def has_printed():
            while text not in self.output and select.select([self.terminal], [], [], 0)[0]:
                self.output += os.read(self.terminal, 65536).decode(errors="replace")
            return text in self.output
        try:
            wait_until(has_printed, text)
        except OSError:  # Also the end of the script, and a timeout.
            self.fail(f"'{text}' is not in:\n{self.output}")

    def charts_have_points(self):
        def highest():
            labels = self.page.execute_script(
                "return [...document.querySelectorAll('.live [role=img]')].map(x => x.ariaLabel)")
            return {x.split(":")[0] for x in labels if re.search(r"highest .*[1-9]", x)}
        wanted = {"Calls", "Redis", "HTTP", "SQL",
                  "Call time", "Redis time", "HTTP time", "SQL time"}
        wait_until(lambda: highest() == wanted, "points in all charts")

    def buy_in_the_shop(self, address):
        visitor = urllib.request.build_opener(urllib.request.HTTPCookieProcessor)
        visitor.addheaders = [("Connect-Timeout-Ms", "10000")]

        def ask(path, **body):
            def answer():
                try:
                    with visitor.open(address + path, json.dumps(body).encode() if body else None,
                                      TIMEOUT) as response:
                        return response.read().decode()
                except urllib.error.HTTPError as refusal:
                    with refusal:  # The waiting room answers with 503.
                        self.assertIn(refusal.code, (502, 503, 504), refusal.read())
                    return None
            return wait_until(answer, path)

        self.assertIn("<title>The mall</title>", ask(""))
        ask("api/signup", name="ann", password="correct horse")
        order = json.loads(ask("api/order", item="lamp", key="one-click", quantity=1))
        self.assertEqual(json.loads(ask("api/pay", id=order["id"]))["state"], "PAID")

    def test_the_console_shows_the_sale_and_the_kill(self):
        self.prints(f"in a browser: http://127.0.0.1:{self.base + 201}/")
        self.assertNotIn("buyers", self.output.split("in a browser")[0])
        shop = f"http://127.0.0.1:{self.base + 51}/"
        self.prints(f"The shop is at {shop}")
        self.go("")
        self.prints("n2 is killed")
        self.prints("orders per second")
        self.picture("sale")
        self.charts_have_points()
        self.prints("visitors looked at")
        self.prints("n1> ")
        self.assertRegex(self.output, r"oversold 0\s+lost 0")
        self.buy_in_the_shop(shop)

        self.page.refresh()  # The sale is over, and a new page has it all the same.
        self.charts_have_points()
        self.sees("n2 is dead.", "h1")
        self.assertTrue(self.page.find_elements(By.CSS_SELECTOR, ".live .part.dead"))
        self.click("15 min")
        self.sees("Errors", ".chart")

        os.write(self.terminal, b"quit\n")
        self.assertEqual(self.script.wait(TIMEOUT), 0)
        self.assertTrue(port_is_free(self.base + 250), "MariaDB has ended")
        self.assertEqual([is_gone(pid) for pid in self.pids()], [False, True, False])
        self.succeeds(self.up())
        self.assertFalse(port_is_free(self.base + 52), "n2 is a load balancer again")


if __name__ == "__main__":
    main()
