"""The load balancer of a real node: its threads and ports, Unix sockets and TLS to servers,
unknown names, doubtful rules, and a lack of descriptors."""

import http.client
import json
import socket
import ssl
import time
from contextlib import suppress
from pathlib import Path

from integration.lib import (TIMEOUT, TROUPE, LocalClusterTest, Origin, OriginHandler, environment,
                             free_base_port, main, self_signed, troupe, wait_until)

UNKNOWN = "a..b"  # The resolver refuses it without asking a name server.
HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
STREAMS_MAX = bytes([0, 3, 0, 0, 0, 128])  # In a frame SETTINGS.


class Handler(OriginHandler):
    """Says what it knows of TLS, and closes the connection."""

    def do_GET(self):
        self.server.paths.append(self.path)
        body = json.dumps({"name": getattr(self.connection, "asked_name", None),
                           "resumed": getattr(self.connection, "session_reused", None)})
        self.reply(body.encode())


class TlsServer(Origin):
    """Does each handshake in the thread of its connection, with the test's own `context`."""

    def finish_request(self, request, client_address):
        with self.context.wrap_socket(request, server_side=True) as encrypted:
            super().finish_request(encrypted, client_address)


def group(name, server, more=""):
    return (f"[groups.{name}]\nservers = ['{server}']\nconnect_deadline = '1 min'\n{more}\n"
            f"[[routes]]\nprefix = '/{name}'\ngroup = '{name}'\n")


def wakeups(pid):
    """How often each thread of the load balancer has slept so far."""
    result = {}
    for status in Path(f"/proc/{pid}/task").glob("*/status"):
        with suppress(OSError):  # The thread has ended.
            lines = dict(x.split(":", 1) for x in status.read_text("utf-8").splitlines())
            if lines["Name"].strip() == "troupe-front":
                result[status] = lines["voluntary_ctxt_switches"]
    return result


def sleeping_threads(pid):
    """How many of them do not wake for longer than any of their timers. The probe for hangs
    wakes each of them every 2 s."""
    before = wakeups(pid)
    time.sleep(1.2)
    return len(before.items() & wakeups(pid).items())


class Servers(LocalClusterTest):
    def plain_server(self):
        server = self.enterContext(Origin(Handler, paths=[]))
        return f"127.0.0.1:{server.server_address[1]}"

    def tls_server(self):
        """Its certificate is its own authority."""
        certificate, key = self.folder / "app.pem", self.folder / "key.pem"
        self_signed(certificate, "app", "DNS:app.test,IP:127.0.0.1", key, days=2)
        server = TlsServer(Handler, paths=[], context=ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER))
        server.context.load_cert_chain(certificate, key)
        server.context.sni_callback = lambda client, name, _: setattr(client, "asked_name", name)
        return self.enterContext(server), certificate

    def write(self, text):
        return self.write_file("routes.toml", text)

    def start(self, *before, **settings):
        node = self.spawn(
            *before, TROUPE, "node", "--name", "n1", "--data-dir", self.folder / "n1",
            "--listen", f"127.0.0.1:{self.base}", "--resp", f"127.0.0.1:{self.base + 1}",
            "--http", f"127.0.0.1:{self.base + 2}", log=self.folder / "node.log",
            env=environment(TROUPE_CLUSTER_FOUNDERS=f"n1=127.0.0.1:{self.base}",
                            TROUPE_ALERTS_END_AFTER="0 s", TROUPE_ALERTS_INTERVAL="100 ms",
                            **{f"TROUPE_FRONT_{k.upper()}": str(v) for k, v in settings.items()}))
        wait_until(lambda: self.shell("get x").returncode == 0, "the node")
        return node

    def start_front(self, rules, *before, **settings):
        return self.start(*before, listen=f"127.0.0.1:{self.port}", routes=self.write(rules),
                          **settings)

    def setUp(self):
        super().setUp()
        self.port = free_base_port()

    def shell(self, command):
        return troupe("shell", "--connect", f"127.0.0.1:{self.base}", "--json",
                      "--timeout", "60 s", "-c", command)

    def ask(self, path, port=None, host="127.0.0.1"):
        client = http.client.HTTPConnection(host, port or self.port, timeout=TIMEOUT)
        try:
            client.request("GET", path)
            answer = client.getresponse()
            return answer.status, answer.read()
        finally:
            client.close()

    def wait_for_alert(self, condition, stands=True):
        def is_listed():
            return condition in self.succeeds(self.shell("alerts")).stdout
        wait_until(lambda: is_listed() == stands, condition)

    def states(self):
        rows = json.loads(self.succeeds(self.shell("front servers")).stdout)
        return {x["group"]: x["state"] for x in rows}

    def test_unix_sockets_and_tls(self):
        server, authority = self.tls_server()
        address = f"127.0.0.1:{server.server_address[1]}"
        path = self.folder / "s"
        self.enterContext(Origin(Handler, str(path), paths=[]))
        trusting = f"tls = true\ntls_ca = '{authority}'\n"
        late = self.folder / "late.pem"
        self.start_front(
            group("unix", f"unix:{path}") + group("gone", f"unix:{path}x")
            + group("ip", address, trusting)
            + group("name", address, trusting + "tls_name = 'app.test'\nprobe = 'http'\n"
                    "probe_path = '/probe'\nprobe_deadline = '1 min'")
            + group("other", address, trusting + "tls_name = 'other.test'")
            + group("system", address, "tls = true")
            + group("anybody", address, "tls = true\ntls_verify = false")
            + group("late", address, f"tls = true\ntls_ca = '{late}'"), loops=1)
        expected = {"unix": 200, "gone": 502, "other": 502, "system": 502, "anybody": 200,
                    "late": 503}
        self.assertEqual({name: self.ask(f"/{name}")[0] for name in expected}, expected)
        self.assertEqual(json.loads(self.ask("/ip")[1]), {"name": None, "resumed": False})
        self.assertEqual(json.loads(self.ask("/ip")[1]), {"name": None, "resumed": True})
        self.assertEqual(json.loads(self.ask("/name")[1])["name"], "app.test")
        wait_until(lambda: "/probe" in server.paths, "a probe")
        for cause in ("hostname mismatch", "self-signed certificate"):
            wait_until(lambda x=cause: x in (self.folder / "node.log").read_text("utf-8"), cause)
        self.fails(self.shell(f"front check '{self.folder / 'routes.toml'}'"), 1, "late.pem")
        self.wait_for_alert("front_authorities_unreadable")
        late.write_bytes(authority.read_bytes())
        wait_until(lambda: self.ask("/late")[0] == 200, "the authority")

    def test_flaws_of_rules_in_use_raise_alerts(self):
        good = group("a", self.plain_server())
        doubtful = good + group("b", "127.0.0.1:1", "sticky_cookie = 'a b'\nprobe_path = '/'")
        node = self.start()
        for action in ("check", "set"):  # The node has no load balancer.
            refused = self.shell(f"front {action} '{self.write(doubtful)}'")
            self.fails(refused, 1, "sticky_cookie is not")
            self.fails(refused, 1, "probe_path has no effect")
        node.end()

        self.start_front(doubtful + group("c", UNKNOWN))
        self.assertEqual((self.ask("/a")[0], self.ask("/c")[0]), (200, 503))
        self.assertEqual(self.states(), {"a": "ready", "b": "ready", "c": "down"})
        self.wait_for_alert("front_routes_doubtful")
        self.wait_for_alert("front_name_unknown")
        self.assertEqual(self.ask("/b")[0], 502)
        wait_until(lambda: "has failed: cannot connect: Connection refused"
                   in self.shell("journal").stdout, "the cause in the journal")
        self.fails(self.shell(f"front set '{self.write(doubtful)}'"), 1, "sticky_cookie is not")
        self.fails(self.shell(f"front set '{self.write(group('c', UNKNOWN))}'"), 1, "cannot find")
        self.succeeds(self.shell(f"front set '{self.write(good)}'"))
        self.wait_for_alert("front_routes_doubtful", stands=False)
        self.wait_for_alert("front_name_unknown", stands=False)

    def test_stored_rules_and_a_rollback_keep_an_unknown_name(self):
        good = group("a", self.plain_server())
        node = self.start()  # Without a load balancer, it looks up no names.
        for text in (good + group("c", UNKNOWN), good):
            self.succeeds(self.shell(f"front set '{self.write(text)}'"))
        node.end()
        self.start_front("", http2="false")
        with socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT) as client:
            client.sendall(HTTP2_PREFACE)
            self.assertEqual(client.recv(8, socket.MSG_WAITALL), b"HTTP/1.1")
        self.succeeds(self.shell("front rollback"))
        wait_until(lambda: self.states() == {"a": "ready", "c": "down"}, "the former rules")
        self.assertEqual(self.ask("/a")[0], 200)

    def test_threads_ports_and_idle_clients(self):
        node = self.start_front(
            group("a", self.plain_server()), "prlimit", "--nofile=512", loops=3,
            more_listen=f"127.0.0.1:{self.port + 1},[::]:{self.port + 1}")
        for _ in range(10):
            self.assertEqual(self.ask("/a")[0], 200)
        wait_until(lambda: sleeping_threads(node.pid) >= 2, "all idle threads but the first")
        self.assertIn("far fewer clients", (self.folder / "node.log").read_text("utf-8"))
        with socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT) as client:
            client.sendall(HTTP2_PREFACE)
            with client.makefile("rb") as frames:
                self.assertIn(STREAMS_MAX, frames.read(int.from_bytes(frames.read(9)[:3], "big")))
        for _ in range(550):
            idle = socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT)
            self.addCleanup(idle.close)
        for port in (self.port, self.port + 1):
            self.assertEqual(self.ask("/a", port)[0], 200)
        self.assertEqual(self.ask("/health", self.base + 2)[0], 200)
        self.assertEqual(self.states(), {"a": "ready"})
        node.terminate()
        self.assertEqual(node.wait(TIMEOUT), 0)


if __name__ == "__main__":
    main()
