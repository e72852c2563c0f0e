"""The HTTP ports of a node: its own, and that of the load balancer. While one of two servers
is killed and started again under load, no request fails."""

import http.client
import signal

from integration.front.echo_server import HttpServerTest
from integration.lib import (TIMEOUT, LocalClusterTest, Workers, environment, free_base_port, main,
                             wait_until)

CLIENTS = 8

ROUTES = """
[groups.app]
[[groups.app.servers]]
address = "127.0.0.1:{}"
fail_timeout = "500 ms"
[[groups.app.servers]]
address = "127.0.0.1:{}"
fail_timeout = "500 ms"

[[routes]]
prefix = "/"
group = "app"
"""


class Load(Workers):
    """Clients that send requests without a pause, until the end of `with`."""

    def __init__(self, port):
        self.port = port
        self.answers = {"one": 0, "two": 0}
        self.failures = []
        super().__init__(*[self.run] * CLIENTS)

    def run(self, stopping):
        client = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)
        while not stopping.is_set():
            try:
                client.request("GET", "/")
                response = client.getresponse()
                body = response.read().decode()
                if response.status == 200:
                    self.answers[body.split()[0]] += 1
                else:
                    self.failures.append(f"{response.status} {body}")
            except (OSError, http.client.HTTPException) as trouble:
                self.failures.append(repr(trouble))
                client.close()
        client.close()

    def wait_for(self, name):
        """Until this server has answered some more requests."""
        enough = self.answers[name] + 100
        wait_until(lambda: self.answers[name] >= enough or self.failures,
                   f"requests that {name} answers")


class NodePort(LocalClusterTest):
    def test_a_node_tells_its_health_and_metrics(self):
        self.first_up(1)
        host, port = self.nodes()[0]["http"].rsplit(":", 1)
        client = http.client.HTTPConnection(host, int(port), timeout=TIMEOUT)
        self.addCleanup(client.close)
        for method, path, status, text in [
                ("GET", "/health", 200, '"phase"'), ("GET", "/metrics", 200, "\ntroupe_"),
                ("HEAD", "/metrics", 200, ""), ("GET", "/x", 404, "not_found"),
                ("POST", "/health", 405, "only GET and HEAD")]:
            client.request(method, path)
            response = client.getresponse()
            self.assertEqual(response.status, status)
            self.assertIn(text, response.read().decode())


class Front(HttpServerTest):
    def test_a_killed_server_costs_no_request(self):
        front, one, two = (free_base_port() + i for i in range(3))
        routes = self.write_file("routes.toml", ROUTES.format(one, two))
        log = self.folder / "access.log"
        self.start_server("one", one)
        victim = self.start_server("two", two)
        self.succeeds(self.up("--nodes", 1, "--base-port", self.base, env=environment(
            TROUPE_FRONT_LISTEN=f"127.0.0.1:{front}", TROUPE_FRONT_ROUTES=str(routes),
            TROUPE_FRONT_ACCESS_LOG=str(log))))
        with Load(front) as load:
            load.wait_for("two")
            victim.send_signal(signal.SIGKILL)
            victim.wait()
            load.wait_for("one")
            self.start_server("two", two)
            load.wait_for("two")
        self.assertEqual(load.failures, [])
        served = sum(load.answers.values())
        wait_until(lambda: log.read_text(encoding="utf-8").count('"GET / HTTP/1.1" 200') == served,
                   "the lines of all requests in the access log")


if __name__ == "__main__":
    main()
