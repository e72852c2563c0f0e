"""Routes that are too large for one entry of the catalog: 100 sites and 5,000 redirects."""

import contextlib
import hashlib
import http.client
import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from integration.front.site_front import SiteFrontTest
from integration.lib import TIMEOUT, TROUPE, main, troupe, wait_until

SITE = """
[[sites]]
hosts = ["site{number}.test"]
routes = [
  {{prefix = "/", first = true, when = {{"{{map.moved}}" = '.'}}, redirect = "{{map.moved}}"}},
  {{pcre = '/\\.(?!well-known/)', status = 403}},
  {{prefix = "/admin/", allow = "10.{number}.0.0/16", text = "admin"}},
  {{prefix = "/", text = "site {number}"}},
]
"""


def new_path(version: int, number: int) -> str:
    return "/articles/" + hashlib.sha1(f"{version} {number}".encode()).hexdigest()


def large_routes(version: int) -> str:
    return ('[maps.moved]\nof = "{path}"\n[maps.moved.exact]\n'
            + "".join(f'"/archive/{x}.html" = "{new_path(version, x)}"\n' for x in range(5_000))
            + "".join(SITE.format(number=x) for x in range(100)))


class LargeRoutes(SiteFrontTest):
    def shell(self, command: str) -> subprocess.CompletedProcess[str]:
        return troupe("shell", "--connect", self.nodes()[0]["link"], "--json",
                      "--timeout", f"{TIMEOUT}s", "-c", command)

    def ask(self, command: str) -> Any:
        return json.loads(self.succeeds(self.shell(command)).stdout)

    def set_routes(self, version: int) -> subprocess.CompletedProcess[str]:
        file = self.write_file(f"{version}.toml", large_routes(version))
        return self.shell(f'front set "{file}"')

    def await_routes(self, version: int) -> None:
        def is_used() -> bool:
            client = http.client.HTTPConnection("127.0.0.1", self.plain, timeout=TIMEOUT)
            with contextlib.closing(client):
                client.request("GET", "/archive/4999.html", headers={"Host": "site99.test"})
                return client.getresponse().getheader("Location") == new_path(version, 4_999)

        wait_until(is_used, f"version {version} is used")
        self.assertTrue(self.ask("front show") == large_routes(version))

    def test_large_routes_have_versions_like_small_ones(self) -> None:
        self.start_front("# Of the node.\n")
        self.assertIn("# Of the node.", self.ask("front show"))
        for version in range(9):  # Together they are larger than the catalog.
            self.succeeds(self.set_routes(version))
        self.await_routes(8)
        history = self.ask("front history")
        self.assertEqual(len(history), 9)
        self.ask(f"front rollback --version {history[-1]['version']}")
        self.await_routes(0)
        self.assertEqual(self.ask("front explain http://site7.test/.git")[-1]["text"], "403")

        with ThreadPoolExecutor() as pool:
            runs = dict(zip((10, 11, 12), pool.map(self.set_routes, (10, 11, 12))))
        written = {0: 0}
        for version, run in runs.items():
            if run.returncode == 0:
                written[json.loads(run.stdout)["version"]] = version
            else:
                self.assertIn("try again", run.stdout + run.stderr)
        self.await_routes(written[max(written)])

    if "EARLIER_TROUPE" in os.environ:
        def test_large_routes_are_refused_beside_an_earlier_node(self) -> None:
            self.first_up(3, "--program", os.environ["EARLIER_TROUPE"])

            def upgrade(index: int) -> None:
                self.end(self.pids()[index])
                self.succeeds(self.up("--program", TROUPE))

            upgrade(0)
            upgrade(1)
            refused = self.set_routes(1)
            self.assertIn("n3 runs an earlier one", refused.stdout + refused.stderr)
            upgrade(2)
            wait_until(lambda: self.set_routes(1).returncode == 0, "the routes to be accepted")
            self.assertTrue(self.ask("front show") == large_routes(1))


if __name__ == "__main__":
    main()
