"""Idle connections of the load balancer take little memory.

LONG=1 in the environment opens 15,000 of them instead of 2,000."""

import resource
import socket
import ssl
import statistics

from integration.lib import (LONG, TIMEOUT, LocalClusterTest, environment, free_base_port, main,
                             memory_bytes, self_signed)

CONNECTIONS = 15_000 if LONG else 2_000
# The median of these counts. A new node grows by itself, in a step about every 10 s, so a round
# must be much shorter than that, also on a busy machine.
ROUNDS = CONNECTIONS // 80
PLAIN_MAX = 10 << 10  # Bytes for each.
TLS_MAX = 20 << 10

ROUTES = """
[[routes]]
prefix = "/"
redirect = "http://other"
"""


class FrontMemory(LocalClusterTest):
    def setUp(self):
        super().setUp()
        limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        if limits[1] < CONNECTIONS + 1_000:
            self.skipTest("the limit of open files is too low")
        resource.setrlimit(resource.RLIMIT_NOFILE, (limits[1], limits[1]))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        routes = self.write_file("routes.toml", ROUTES)
        both = self_signed(self.folder / "both.pem", "a", days=2)
        self.port = free_base_port()
        self.first_up(1, env=environment(
            TROUPE_FRONT_LISTEN=f"127.0.0.1:{self.port}", TROUPE_FRONT_ROUTES=str(routes),
            TROUPE_FRONT_TLS_LISTEN=f"127.0.0.1:{self.port + 1}",
            TROUPE_FRONT_CERTIFICATES=str(both), TROUPE_FRONT_IDLE_MAX="1 h"))
        self.context = ssl.create_default_context()
        self.context.check_hostname = False
        self.context.verify_mode = ssl.CERT_NONE

    def connect(self, encrypted):
        """A connection that has had one response."""
        client = socket.create_connection(
            ("127.0.0.1", self.port + int(encrypted)), timeout=TIMEOUT)
        if encrypted:
            client = self.context.wrap_socket(client)
        client.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        answer = client.recv(4096)
        self.assertTrue(answer.startswith(b"HTTP/1.1 301 "), answer)
        # Without the client's own state of TLS, which takes more memory than the node's.
        return socket.socket(fileno=client.detach())

    def bytes_for_each(self, encrypted):
        pid = self.pids()[0]
        clients = [self.connect(encrypted) for _ in range(100)]  # What is needed once.
        count = CONNECTIONS // ROUNDS
        rounds = []
        for _ in range(ROUNDS):
            before = memory_bytes(pid)
            clients += [self.connect(encrypted) for _ in range(count)]
            rounds.append((memory_bytes(pid) - before) / count)
        used = statistics.median(rounds)
        for client in clients:
            client.close()
        print(f"{used:.0f} bytes for each idle connection{' with TLS' if encrypted else ''}")
        return used

    def test_idle_connections_take_little_memory(self):
        self.assertLess(self.bytes_for_each(False), PLAIN_MAX)

    def test_idle_connections_with_tls_take_little_memory(self):
        self.assertLess(self.bytes_for_each(True), TLS_MAX)


if __name__ == "__main__":
    main()
