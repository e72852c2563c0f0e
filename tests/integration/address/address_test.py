"""One address serves all ports while nodes stop and lose power. Needs root.

Three nodes run in network namespaces, and the clients and MariaDB in a fourth. No client repeats
a transaction. LONG=1 uses the default time limits, and checks how long clients wait."""

import http.client
import os
import re
import shutil
import signal
import socket
import threading
import time
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial

from integration.address.clients import FAILURES, REDIS_PORT, SQL_PORT, Clients
from integration.front.bridged_nodes import (ADDRESS, HUB, KEY, BridgedNodesTest,
                                             main_with_namespaces, run)
from integration.lib import (LONG, ROOT, TIMEOUT, TROUPE, LocalClusterTest, Origin, OriginHandler,
                             Workers, environment, is_listening, run_program, wait_until)
from integration.sql.mariadb_group import MariadbGroup

CLIENTS = ["new sql", "pooled sql", "new redis", "pooled redis"]
ACCOUNTS = """
create user troupe identified by 't';
grant slave monitor on *.* to troupe;
grant select on mysql.* to troupe;
create user app identified by 'a';
grant all on app.* to app;
"""
FLOATING = {"TROUPE_CLUSTER_PUBLIC_ADDRESS": f"{ADDRESS}/24",
            "TROUPE_CLUSTER_PUBLIC_INTERFACE": "eth0"}
# Only a stop may move the address or cut a transaction, and no pause of the machine.
PATIENT = {"TROUPE_CLUSTER_ADDRESS_LEASE": "30s",
           **({} if LONG else {"TROUPE_NODE_FINISH_CALLS": "30s", "TROUPE_NODE_LEAVE_MAX": "60s"})}
SLOW_IP = """#!/bin/sh
[ "$2" = replace ] || exec {ip} "$@"
{ip} "$@" || exit
mv "{folder}/wanted" "{folder}/begun" 2> /dev/null || exit 0
while kill -0 $PPID 2> /dev/null; do sleep 0.1; done
"""


class AllPortsTest(BridgedNodesTest):
    host = ADDRESS
    lease = 30
    more_settings = {**FLOATING, **PATIENT}

    def prepare_hub(self) -> None:
        self.enter_hub()
        self.database = self.enterContext(MariadbGroup(3307, 0, ["--bind-address=0.0.0.0"]))
        self.database.sql(0, ACCOUNTS)
        root = self.folder / "root.pem"
        root.write_text(run(TROUPE, "key", "ca").stdout, encoding="utf-8")
        run(TROUPE, "key", "make", "--name", "shop", "--role", "app", "--out", self.folder / "key")
        key = (self.folder / "key").read_text(encoding="utf-8").strip()
        self.clients = Clients(self.host, root, key, TIMEOUT)

    def settings(self) -> dict[str, str]:
        return {**self.database.settings(SQL_PORT),
                "TROUPE_SQL_LISTEN": f"0.0.0.0:{SQL_PORT}", "TROUPE_SQL_SERVERS": f"{HUB}:3307",
                "TROUPE_RESP_LISTEN": f"0.0.0.0:{REDIS_PORT}", "TROUPE_HTTP_LISTEN": "0.0.0.0:8400",
                "TROUPE_TLS_AUTOMATIC": "true", **self.more_settings}

    def health(self, i: int, query: str = "") -> int:
        try:
            with closing(http.client.HTTPSConnection(f"10.77.0.{i + 1}", 8400, timeout=TIMEOUT,
                                                     context=self.clients.tls)) as connection:
                connection.request("GET", "/health" + query)
                return connection.getresponse().status
        except (OSError, http.client.HTTPException):
            return 0

    def wait_until_caught_up(self) -> None:
        wait_until(lambda: all(self.health(i, "?caught_up") == 200 for i in range(3)), "all nodes")

    def works(self) -> list[Callable[[threading.Event], None]]:
        return [partial(self.clients.keep_working, x) for x in CLIENTS]

    def wait_for_work(self, names: list[str]) -> None:
        since = time.monotonic()
        wait_until(lambda: self.clients.have_worked_since(names, since), "work of each client")

    def wait_in_silence(self, sql: str = "") -> Workers:
        """Clients that send nothing any more. Each work ends with its connection."""
        def wait_for_end(connection, read, _: threading.Event) -> None:
            with closing(connection), self.assertRaises(FAILURES):
                while True:
                    read()

        blocked, subscriber = self.clients.redis(), self.clients.redis()
        subscriber.command("SUBSCRIBE", "news")
        works = [partial(wait_for_end, blocked, partial(blocked.command, "BLPOP", "jobs", 0)),
                 partial(wait_for_end, subscriber, subscriber.read)]
        if sql:
            slow = self.clients.sql()
            works.append(partial(wait_for_end, slow, partial(slow.query, sql)))
        return Workers(*works)

    def restart_all(self, names: list[str], choose: Callable[[int], int]) -> None:
        for turn in range(6 if LONG else 3):
            self.wait_for_work(names)
            i = choose(turn)
            with self.wait_in_silence() as silent:
                self.nodes_running[i].terminate()
                self.assertEqual(self.nodes_running[i].wait(TIMEOUT), 0)
                self.check_log(i)
                self.nodes_running[i] = self.start_node(i)
                self.wait_until_caught_up()
                silent.results()
        self.wait_for_work(names)

    def check_log(self, i: int) -> None:
        log = (self.folder / f"n{i}.log").read_text(encoding="utf-8")
        self.assertNotIn("connections are cut", log)

    def check_nothing_failed(self) -> None:
        x = self.clients
        print({name: len(done) for name, done in x.done.items()}, "closed between transactions:",
              dict(x.closed_between), f"longest login: {x.connect_seconds_max:.1f} s")
        self.assertEqual((x.refused, x.cut), ([], []))
        stored = self.database.sql(0, "select v from app.t order by v").split()
        self.assertEqual(list(map(int, stored)), sorted(x.committed))
        if LONG:
            self.assertEqual([name for name in x.closed_between if "pooled" not in name], [])


class WithoutProxy(AllPortsTest):
    def test_a_stop_lets_transactions_end(self) -> None:
        self.wait_until_caught_up()
        holder = self.holder()
        with (closing(self.clients.sql()) as sql, self.clients.redis() as redis,
              self.wait_in_silence() as silent):
            sql.begin()
            sql.query("insert into t(v) values (1)")
            redis.command("MULTI")
            self.nodes_running[holder].terminate()
            wait_until(lambda: self.health(holder) == 503, "the stop")
            with closing(self.clients.sql()) as late:
                late.begin()
                sql.commit()
                redis.command("INCR", "n")
                self.assertEqual(redis.command("EXEC"), [1])
                time.sleep(0.5)
                self.assertEqual(self.holders(), [holder])
                late.query("insert into t(v) values (2)")
                late.commit()
            silent.results()
        self.assertEqual(self.nodes_running[holder].wait(TIMEOUT), 0)
        self.check_log(holder)
        with closing(self.clients.sql()) as sql, self.clients.redis() as redis:
            self.assertEqual(sql.query("select v from t"), 2)
            self.assertEqual(redis.command("GET", "n"), "1")

    def stop_holder(self) -> int:
        holder = self.holder()
        self.nodes_running[holder].terminate()
        wait_until(lambda: self.health(holder) == 503, "the stop")
        return holder

    def https(self) -> closing[http.client.HTTPSConnection]:
        return closing(http.client.HTTPSConnection(ADDRESS, 8400, timeout=TIMEOUT,
                                                   context=self.clients.tls))

    def test_new_clients_are_served_beside_a_call(self) -> None:
        self.wait_until_caught_up()
        self.holder()
        with self.https() as call, self.https() as late:
            call.request("POST", "/svc/no.Such/Method", b"{", {
                "Authorization": f"Bearer {self.clients.key}", "Content-Length": "2",
                "Content-Type": "application/json"})
            holder = self.stop_holder()
            time.sleep(0.5)
            late.request("GET", "/health")
            self.assertEqual(late.getresponse().status, 503)  # The next holder would say 200.
            call.send(b"}")
            self.assertIn(b"no.Such", call.getresponse().read())
        self.assertEqual(self.nodes_running[holder].wait(TIMEOUT), 0)
        self.check_log(holder)

    def test_a_console_does_not_delay_the_move(self) -> None:
        self.wait_until_caught_up()
        holder = self.holder()
        run(TROUPE, "key", "make", "--name", "me", "--role", "viewer", "--out", self.folder / "me")
        key = (self.folder / "me").read_text(encoding="utf-8").strip()
        with self.https() as console:
            console.request("GET", "/api/events?watch=members",
                            headers={"Authorization": f"Bearer {key}"})
            events = console.getresponse()
            self.assertEqual(events.status, 200)
            begin = time.monotonic()
            self.nodes_running[holder].terminate()
            events.read()  # Raises if the stream is cut.
        # Work in progress would get most of node.finish_calls.
        self.assertLess(time.monotonic() - begin, 5 if LONG else 15)

    def test_a_client_may_compute_after_watch(self) -> None:
        self.wait_until_caught_up()
        self.holder()
        with self.clients.redis() as redis:
            redis.command("WATCH", "n")
            self.nodes_running[self.holder()].terminate()
            time.sleep(2)
            redis.command("MULTI")
            redis.command("INCR", "n")
            self.assertEqual(redis.command("EXEC"), [1])

    def test_a_cut_spares_the_clients_of_the_own_address(self) -> None:
        self.wait_until_caught_up()
        self.holder()
        with closing(self.clients.sql()) as early:
            early.begin()
            holder = self.stop_holder()
            floating = self.enterContext(closing(self.clients.sql()))
            self.clients.host = f"10.77.0.{holder + 1}"
            direct = self.enterContext(closing(self.clients.sql()))
            floating.begin()
            direct.begin()
            early.commit()
        with self.assertRaises(FAILURES):
            floating.query("select sleep(1000)")
        direct.query("insert into t(v) values (1)")
        direct.commit()
        self.assertEqual(self.database.sql(0, "select v from app.t").split(), ["1"])


class ShortLimit(AllPortsTest):
    more_settings = {**FLOATING, **PATIENT, "TROUPE_NODE_FINISH_CALLS": "4s"}

    def test_an_endless_transaction_is_cut_and_its_client_knows(self) -> None:
        self.wait_until_caught_up()
        holder = self.holder()
        with self.wait_in_silence("select sleep(1000)") as silent:
            wait_until(lambda: "sleep(1000)" in self.database.sql(0, "show processlist"), "a query")
            self.nodes_running[holder].terminate()
            silent.results()
        self.assertEqual(self.nodes_running[holder].wait(TIMEOUT), 0)
        self.assertIn("connections are cut", (self.folder / f"n{holder}.log").read_text("utf-8"))
        self.assertNotEqual(self.holder(), holder)


class WithProxy(AllPortsTest):
    routes = f'[groups.app]\nservers = ["{HUB}:8000"]\n[[sites]]\n' \
             '[[sites.routes]]\nprefix = "/"\ngroup = "app"\n'

    def settings(self) -> dict[str, str]:
        return {**super().settings(), "TROUPE_FRONT_LISTEN": "0.0.0.0:80",
                "TROUPE_FRONT_ROUTES": str(self.folder / "routes.toml")}

    def visit(self, stopping: threading.Event) -> None:
        while not stopping.wait(0.02):
            with closing(http.client.HTTPConnection(ADDRESS, timeout=TIMEOUT)) as connection:
                connection.request("POST", "/")
                self.assertEqual(connection.getresponse().status, 204)

    def test_a_rolling_restart_refuses_and_cuts_nothing(self) -> None:
        clients = self.clients

        class App(OriginHandler):
            def do_POST(self) -> None:  # noqa: N802
                time.sleep(0.2)  # The proxy may ignore new clients by now, but SQL must not.
                with closing(clients.sql()) as sql:
                    is_done = clients.use("visitor", sql, clients.sql_transaction)
                self.send_response(204 if is_done else 500)
                self.end_headers()

        self.enterContext(Origin(App, (HUB, 8000)))
        self.wait_until_caught_up()
        self.holder()
        with Workers(self.visit, *self.works()) as workers:
            self.restart_all([*CLIENTS, "visitor"], lambda _: self.holder())
            workers.results()
        self.check_nothing_failed()


class PowerCut(AllPortsTest):
    lease = 3
    more_settings = FLOATING
    link_host = "0.0.0.0"

    def test_all_clients_are_served_again_and_none_is_left_waiting(self) -> None:
        self.wait_until_caught_up()
        self.holder()
        silent = self.wait_in_silence("select sleep(1000)")  # These have no timeout.
        # The power may fail between a client's request and the report of its connection.
        self.clients.timeout = self.clients.read_timeout = 8
        with silent, Workers(*self.works()):
            for _ in range(3):  # Meanwhile the holder tells the others of its connections.
                self.wait_for_work(CLIENTS)
            link = self.enterContext(socket.create_connection((ADDRESS, 7400), TIMEOUT))
            self.wait_for_work(CLIENTS)
            holder = self.holder()
            self.inside(self.hub, "ip", "link", "set", f"port{holder}", "down")
            self.nodes_running[holder].send_signal(signal.SIGKILL)
            begin = time.monotonic()
            silent.results()
            with suppress(ConnectionResetError):
                self.assertEqual(link.recv(1), b"")
            woken = time.monotonic() - begin
            self.wait_for_work(CLIENTS)
            took = time.monotonic() - begin
        print(f"silent clients were reset after {woken:.1f} s, and all worked after {took:.1f} s")
        stored = list(map(int, self.database.sql(0, "select v from app.t").split()))
        self.assertLessEqual(set(self.clients.committed), set(stored))
        self.assertEqual(len(stored), len(set(stored)))
        if LONG:
            self.assertLess(took, 15)


class NewConnections(AllPortsTest):
    """The holder waits for a slow `ip`, so it lists no connections before it loses power."""
    lease = 8

    def settings(self) -> dict[str, str]:
        return {**super().settings(), "TROUPE_CLUSTER_ADDRESS_LEASE": f"{self.lease}s",
                "PATH": f"{self.folder}/programs:{os.environ['PATH']}"}

    def prepare_hub(self) -> None:
        super().prepare_hub()
        script = SLOW_IP.format(ip=shutil.which("ip"), folder=self.folder)
        self.write_file("programs/ip", script).chmod(0o755)

    def test_clients_that_are_in_no_list_are_reset_too(self) -> None:
        self.wait_until_caught_up()
        holder = self.holder()
        self.write_file("wanted", "")
        wait_until((self.folder / "begun").exists, "a renewal that hangs")
        with self.wait_in_silence("select sleep(1000)") as silent:
            time.sleep(0.5)  # For the report, on a busy machine.
            self.inside(self.hub, "ip", "link", "set", f"port{holder}", "down")
            self.nodes_running[holder].send_signal(signal.SIGKILL)
            silent.results()
        self.assertNotIn("taken too long", (self.folder / f"n{holder}.log").read_text("utf-8"))


class FormerName(BridgedNodesTest):
    def settings(self) -> dict[str, str]:
        """n0 and n1 have the settings of the address, but no proxy."""
        result = super().settings()
        if len(self.started) < 2:
            del result["TROUPE_FRONT_LISTEN"], result["TROUPE_FRONT_ROUTES"]
        self.started.append(result)
        return result

    def prepare_hub(self) -> None:
        self.started: list[dict[str, str]] = []

    def test_only_a_node_with_the_proxy_takes_the_address_of_the_proxy(self) -> None:
        self.assertEqual(self.holder(), 2)
        wait_until(lambda: "does not take front.public_address"
                   in (self.folder / "n0.log").read_text("utf-8"), "a warning")


class Prerequisites(LocalClusterTest):
    def node(self, *before: str, **settings: str) -> tuple[list[object], dict[str, str]]:
        return (["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *before,
                 TROUPE, "node", "--data-dir", self.folder / "data"],
                environment(**KEY, **settings))

    def test_a_node_that_cannot_set_the_address_does_not_start(self) -> None:
        only_ip = self.folder / "bin"
        only_ip.mkdir()
        (only_ip / "ip").symlink_to("/bin/ip")
        for before, interface, code, *texts in (
            (["setpriv", "--bounding-set=-net_admin"], "lo", 2, "capability CAP_NET_ADMIN;",
             "/usr/share/troupe/public-address.conf"),
            (["setpriv", "--bounding-set=-net_raw"], "lo", 2, "needs the capability CAP_NET_RAW"),
            (["env", "PATH=/nowhere"], "lo", 2, "iproute2"),
            (["env", f"PATH={only_ip}"], "lo", 2, "iputils-arping"),
            ([], "eth9", 1, "'eth9'", "no such interface"),
        ):
            with self.subTest(before):
                command, env = self.node(
                    *before, **{**FLOATING, "TROUPE_CLUSTER_PUBLIC_INTERFACE": interface})
                self.fails(run_program(*command, env=env), code, *texts)

    def test_it_starts_with_the_former_name(self) -> None:
        command, env = self.node("setpriv", "--bounding-set=-net_admin,-net_raw",
                                 TROUPE_FRONT_LISTEN="0.0.0.0:80",
                                 TROUPE_FRONT_PUBLIC_ADDRESS=f"{ADDRESS}/24",
                                 TROUPE_FRONT_PUBLIC_INTERFACE="lo")
        log = self.folder / "node.log"
        self.spawn(*command, env=env, log=log)
        wait_until(lambda: "the public address cannot be set" in log.read_text("utf-8"), "a try")


class BehindHaproxy(AllPortsTest):
    host = HUB
    more_settings = {"TROUPE_NODE_STOP_DELAY": "3s", "TROUPE_TLS_NAMES": HUB}

    def wait_in_silence(self, sql: str = "") -> Workers:
        """Such clients may be at a node that keeps running."""
        return Workers()

    def test_a_rolling_restart_with_the_file_of_the_manual(self) -> None:
        page = (ROOT / "docs/operate/address.md").read_text(encoding="utf-8")
        text = re.findall(r"```text\n(defaults\n.*?)```", page, re.DOTALL)[0]
        self.write_file("haproxy.cfg", text.replace("10.0.0.", "10.77.0.")
                        .replace("/etc/haproxy/ca.pem", f"'{self.clients.root}'"))
        self.wait_until_caught_up()
        log = self.folder / "haproxy.log"
        self.spawn("/usr/sbin/haproxy", "-db", "-f", self.folder / "haproxy.cfg", log=log)
        wait_until(lambda: is_listening(SQL_PORT) and is_listening(REDIS_PORT), "haproxy")
        with Workers(*self.works()):
            self.restart_all(CLIENTS, lambda turn: turn % 3)
        self.check_nothing_failed()
        # It has learnt of each stop from /health, and not from a closed port.
        for i in range(3):
            self.assertRegex(log.read_text(encoding="utf-8"), rf"nodes/n{i + 1} is DOWN.*code: 503")


if __name__ == "__main__":
    main_with_namespaces()
