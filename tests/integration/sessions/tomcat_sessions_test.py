"""Two Tomcats behind the load balancer share sessions, in each mode of their session manager."""

import base64
import os
import signal
import threading

from integration.lib import environment, free_base_port, main, wait_until
from integration.sessions.tomcat_server import Browser, TomcatTest

SHARED = ("server", "replicated", "sticky")
MODES = (*SHARED, "cookie")
ROUTES = """
[groups.shop]
servers = [{{address = "127.0.0.1:{one}"}}, {{address = "127.0.0.1:{two}"}}]
[[routes]]
prefix = "/"
group = "shop"
"""


class TomcatSessions(TomcatTest):
    def start(self):
        self.one, self.two = free_base_port(), free_base_port()
        addresses = self.start_nodes()
        old, new = os.urandom(32), os.urandom(32)
        # As in the README: the nodes have no keys, and the property is not set.
        nodes = {"nodes": addresses, "timeout": 3000, "nodeTimeout": 1000,
                 "password": "${troupe.key}"}
        applications = {mode: {"mode": mode, **nodes} for mode in SHARED}
        wrong = {"mode": {"mode": "servers"}, "address": {"nodes": "10.0.0.1:port"},
                 "file": {"mode": "cookie", "keyFile": self.folder / "none"}}
        # The keys are just being replaced: the servers begin with different ones.
        self.process = self.start_tomcat(
            self.one, **applications, **wrong, cookie=self.with_keys("one", old, new))
        self.start_tomcat(self.two, **applications, cookie=self.with_keys("two", new, old))
        self.wait_for(self.one, self.two)

    def start_nodes(self):
        """Returns the address of a node that does not exist, and that of one that does."""
        routes = self.write_file("routes.toml", ROUTES.format(one=self.one, two=self.two))
        self.front = free_base_port()
        self.first_up(1, env=environment(
            TROUPE_FRONT_LISTEN=f"127.0.0.1:{self.front}", TROUPE_FRONT_ROUTES=str(routes)))
        return f"127.0.0.1:{free_base_port()},{self.nodes()[0]['resp']}"

    def signal_nodes(self, what):
        for pid in self.pids():
            os.kill(pid, what)

    def with_keys(self, name, *keys):
        file = self.folder / f"keys {name}"
        file.write_text("# first: encrypts\n" + "\n".join(
            base64.b64encode(key).decode() for key in keys) + "\n", encoding="utf-8")
        return {"mode": "cookie", "keyFile": file}

    def says(self, browser, port, path, text):
        self.assertEqual(browser.get(port, path), (200, text), path)

    def test_sessions(self):
        self.build_app()
        self.start()
        self.wrong_settings_are_named()
        for mode in MODES:
            with self.subTest(mode):
                self.both_servers_know_each_change(mode)
                self.a_login_changes_the_id(mode)
        for mode in SHARED:
            with self.subTest(mode):
                self.a_logout_holds_everywhere(mode)
        self.no_change_of_200_is_lost()
        self.nobody_is_logged_out_while_no_node_answers()
        self.a_server_dies()

    def wrong_settings_are_named(self):
        log = self.log_of(self.one)
        for text in ('mode="servers" is unknown; there are server, replicated, sticky and cookie',
                     'nodes="10.0.0.1:port": \'10.0.0.1:port\' is not an address',
                     "cannot read keyFile="):
            self.assertIn("cannot share sessions: " + text, log)

    def both_servers_know_each_change(self, mode):
        user = Browser()
        for n in range(1, 5):
            self.says(user, (self.one, self.two)[n % 2], f"/{mode}/count", str(n))
        self.says(user, self.one, f"/{mode}/append?name=cart&value=tea", "tea")
        self.says(user, self.two, f"/{mode}/append?name=cart&value=milk", "tea milk")
        self.says(user, self.one, f"/{mode}/append?name=cart&value=egg", "tea milk egg")
        self.says(user, self.two, f"/{mode}/remove?name=cart", "removed")
        self.says(user, self.one, f"/{mode}/names", "n")
        # This response begins to leave while the request still runs.
        self.assertEqual(user.get(self.one, f"/{mode}/page?name=a&value=1")[0], 200)
        self.says(user, self.two, f"/{mode}/get?name=a", "1")
        status, text = user.get(self.one, f"/{mode}/unstorable?name=x")
        self.assertEqual(status, 500)
        self.assertIn("The session cannot be stored.", text)
        self.says(user, self.two, f"/{mode}/get?name=x", "null")

    def a_login_changes_the_id(self, mode):
        user = Browser()
        self.says(user, self.one, f"/{mode}/count", "1")
        before = Browser(user.cookies)
        status, new = user.get(self.two, f"/{mode}/login?value=ann")
        self.assertEqual((status, new), (200, user.cookies["JSESSIONID"]))
        self.assertNotEqual(new, before.cookies["JSESSIONID"])
        self.says(user, self.one, f"/{mode}/get?name=user", "ann")
        self.says(user, self.two, f"/{mode}/count", "2")
        self.says(before, self.one, f"/{mode}/get?name=user", "null")

    def a_logout_holds_everywhere(self, mode):
        user = Browser()
        user.get(self.one, f"/{mode}/login?value=bob")
        before = dict(user.cookies)
        # A request that is under way during the logout must not bring the session back.
        slow = self.begin(user, self.two, f"/{mode}/slow?name=late&value=1")
        self.says(user, self.one, f"/{mode}/logout", "ended")
        slow.join()
        for port in (self.one, self.two):
            self.says(Browser(before), port, f"/{mode}/names", "")

    def no_change_of_200_is_lost(self):
        user = Browser()
        user.get(self.front, "/server/count")
        changes = [self.begin(user, self.front, f"/server/set?name=a{i}&value={i}")
                   for i in range(200)]
        # The id changes while a request runs; its change is in the session with the new id.
        slow = self.begin(user, self.front, "/server/slow?name=slow&value=1")
        for change in changes:
            change.join()
        user.get(self.front, "/server/login?value=eve")
        slow.join()
        names = {"n", "user", "slow"} | {f"a{i}" for i in range(200)}
        for port in (self.one, self.two):
            self.assertEqual(set(user.get(port, "/server/names")[1].split()), names)

    def begin(self, browser, port, path):
        """Sends a request from another thread, with the present cookies."""
        thread = threading.Thread(target=Browser(browser.cookies).get, args=(port, path))
        thread.start()
        return thread

    def nobody_is_logged_out_while_no_node_answers(self):
        """With sticky sessions, a server even continues with what it knows."""
        users = {mode: Browser() for mode in SHARED}
        for mode, user in users.items():
            self.says(user, self.one, f"/{mode}/count", "1")
        self.signal_nodes(signal.SIGSTOP)
        for mode, user in users.items():
            self.says(user, self.one, f"/{mode}/plain", "no session")
            cookies = dict(user.cookies)
            status, text = user.get(self.one, f"/{mode}/count")
            if mode == "sticky":
                self.assertEqual((status, text), (200, "2"))
            else:
                self.assertEqual(status, 503)
                self.assertIn("Sessions are not available at the moment.", text)
            self.assertEqual(user.cookies, cookies)
        self.assertEqual(users["server"].get(self.one, "/server/logout")[0], 503)
        self.signal_nodes(signal.SIGCONT)
        for mode, user in users.items():
            wait_until(lambda user=user, mode=mode:
                       user.get(self.one, f"/{mode}/names") == (200, "n"), mode)
        wait_until(lambda: users["sticky"].get(self.two, "/sticky/get?name=n") == (200, "2"),
                   "the change that was made without a node")
        for mode in ("server", "replicated"):
            self.says(users[mode], self.two, f"/{mode}/count", "2")

    def a_server_dies(self):
        user = Browser()
        for n in range(1, 5):
            self.says(user, self.front, "/server/count", str(n))
        self.process.kill()
        for n in range(5, 9):
            self.says(user, self.front, "/server/count", str(n))


if __name__ == "__main__":
    main()
