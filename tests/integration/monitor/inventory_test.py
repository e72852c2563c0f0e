"""What operators see of nodes, and what they must not: `members`, `settings`, `alerts test`
and `troupe report`."""

import base64
import json
import os
import signal
import sys
import time

from integration.lib import (TROUPE, LocalClusterTest, Origin, OriginHandler, environment, main,
                             run_program, self_signed, troupe, wait_until)

SECRETS = ("pass-of-url", "path-of-url", "value-of-header", "value-of-app", "value-of-user")


class Chat(OriginHandler):
    def do_POST(self):
        self.server.posts.append((self.path, self.headers, json.loads(self.read_body())))
        self.send_response(self.server.status)
        self.end_headers()


class InventoryTest(LocalClusterTest):
    def shell(self, command, *flags, key=None):
        return troupe("shell", "--connect", self.nodes()[0]["link"], "--key-file", key or self.key,
                      *flags, "-c", command)

    def ask(self, command):
        return json.loads(self.succeeds(self.shell(command, "--json", key=self.viewer)).stdout)

    def logs(self):
        return [self.directory / x["name"] / "log" for x in self.nodes()]

    def has_no_secret(self, text):
        keys = [x.read_text(encoding="utf-8").strip() for x in (self.key, self.viewer)]
        for secret in (*SECRETS, *keys):
            self.assertNotIn(secret, text)

    def start(self):
        """n3 has another log level, does not trust the chat, and has a setting of an app."""
        self.key, self.viewer = self.folder / "key", self.folder / "viewer"
        certificate, key = self.folder / "chat.pem", self.folder / "chat.key"
        self_signed(certificate, "chat", "IP:127.0.0.1", key)
        self.chat = self.enterContext(Origin(Chat, 0, certificate, key, posts=[], status=200))
        self.headers = self.folder / "headers"
        self.headers.write_bytes(b"\xef\xbb\xbfX-Token: value-of-header \r\n\r\n")
        url = f"https://ann:pass-of-url%2F@127.0.0.1:{self.chat.server_port}/path-of-url"
        self.settings = {"TROUPE_ALERTS_WEBHOOK": url, "TROUPE_ALERTS_FORMAT": "slack",
                         "TROUPE_ALERTS_HEADERS_FILE": str(self.headers)}
        self.succeeds(troupe("key", "init", "--out", self.key))
        self.succeeds(troupe("key", "make", "--key-file", self.key, "--name", "vera", "--role",
                             "viewer", "--out", self.viewer))
        self.first_up(3, "--key-file", self.key,
                      env=environment(**self.settings, TROUPE_ALERTS_CA_FILE=str(certificate)))
        self.end(self.pids()[2])
        config = self.logs()[2].with_name("troupe.toml")
        with open(config, "a", encoding="utf-8") as file:
            file.write('\n[app.shop]\nword = "value-of-app"\n')
        self.n3 = self.spawn(TROUPE, "node", "--config", config, "--log-level", "debug",
                             env=environment(**self.settings), log=self.logs()[2])

    def check_members_and_shards(self):
        version = self.succeeds(troupe("version")).stdout.split()[1]
        wait_until(lambda: [x["version"] for x in self.ask("members")
                            if x["disk_bytes"]] == [version] * 3, "versions and disks")
        size = os.statvfs(self.folder)
        first, = wait_until(lambda: [x for x in self.ask("members n1") if x["disk_bytes"]], "n1")
        self.assertEqual(first["disk_bytes"], size.f_blocks * size.f_frsize)
        self.assertTrue(0 < first["disk_free_bytes"] < first["disk_bytes"])
        wait_until(lambda: all(x["bytes"] and all(y["bytes"] for y in x["replicas"])
                               for x in self.ask("shards")), "the sizes of the shards")

    def check_settings(self):
        def complete(command):
            return wait_until(lambda: not (x := self.ask(command))["unknown_nodes"] and x, command)
        differing = {x["name"]: x["values"] for x in complete("settings --differing")["settings"]}
        self.assertEqual(differing, {
            "log.level": [{"value": "info", "nodes": ["n1", "n2"]},
                          {"value": "debug", "nodes": ["n3"]}],
            "app.shop.word": [{"value": "", "nodes": ["n1", "n2"]},
                              {"value": "(hidden)", "nodes": ["n3"]}]})
        wait_until(lambda: "n3: debug" in self.shell("settings").stdout, "the table")
        of_n3 = wait_until(lambda: self.shell("settings n3 --all", "--json").stdout, "n3")
        self.has_no_secret(of_n3)
        rows = {x["name"]: x for x in json.loads(of_n3)["settings"]}
        self.assertEqual(rows["link.listen"]["value"], self.nodes()[2]["link"])
        self.assertEqual(rows["alerts.webhook"]["value"], "(hidden)")
        self.assertEqual(rows["storage.beat"]["value"], rows["storage.beat"]["default"])
        self.fails(self.shell("settings n9"), 1, "no member called n9")

    def check_webhook(self):
        self.assertIn("from n2", self.succeeds(self.shell("alerts test n2")).stdout)
        path, headers, body = next(x for x in self.chat.posts if "is a test" in x[2]["text"])
        self.assertEqual((path, headers["X-Token"], body["mrkdwn"]),
                         ("/path-of-url", "value-of-header", False))
        self.assertEqual(headers["Authorization"],
                         "Basic " + base64.b64encode(b"ann:pass-of-url/").decode())
        self.fails(self.shell("alerts test", key=self.viewer), 1, "unauthorized")
        self.fails(self.shell("alerts test n3"), 1, "certificate verify failed")
        self.chat.status = 403
        self.has_no_secret(self.fails(self.shell("alerts test"), 1, "403").stderr)
        self.headers.write_text("value-of-header\n", encoding="utf-8")
        self.has_no_secret(self.fails(
            troupe("node", "--check", "--data-dir", self.folder / "unused",
                   env=environment(**self.settings)), 2, "alerts.headers_file", ":1: ").stderr)

    def report(self, name, node, *flags):
        path = self.folder / name
        logs = [word for x in self.logs() for word in ("--log", x)]
        run = troupe("report", "--connect", self.nodes()[node]["link"], "--key-file", self.viewer,
                     "--out", path, *logs, *flags)
        text = path.read_text(encoding="utf-8")
        self.has_no_secret(text)
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        return run, json.loads(text)

    def report_with(self, name, answer, *flags):
        """A busy machine can miss the deadline of a question, so it tries again."""
        def attempt():
            (self.folder / name).unlink(missing_ok=True)
            began = time.monotonic()
            run, report = self.report(name, 0, *flags)
            self.assertLess(time.monotonic() - began, 60)
            first = report["nodes"][0]
            return answer in first and "error" not in first[answer] and (run, report)
        return wait_until(attempt, f"a report with {answer}")

    def check_report(self):
        self.succeeds(self.shell("set a value-of-user"))
        with open(self.logs()[1], "a", encoding="utf-8") as log:
            log.write("an app prints value-of-user\n")
        run, report = self.report_with("whole", "journal")
        self.succeeds(run)
        self.assertEqual(sorted(x["name"] for x in report["nodes"]), ["n1", "n2", "n3"])
        self.assertIn("joined", {x["kind"] for x in report["nodes"][0]["journal"]})
        self.assertTrue(all(x["lines"] for x in report["logs"]))
        self.fails(self.report("whole", 0)[0], 1, "cannot create")

    def check_half_dead_cluster(self):
        """n2 is killed, and n3 hangs."""
        self.end(self.pids()[1])
        self.n3.send_signal(signal.SIGSTOP)
        run, report = self.report_with("half", "members", "--timeout", "10s")
        self.assertIn("n3 was not reached", self.succeeds(run).stderr)
        nodes = {x["name"]: x for x in report["nodes"]}
        self.assertEqual([x for x in sorted(nodes) if "error" in nodes[x]], ["n2", "n3"])
        self.assertEqual([x["version"] for x in nodes["n1"]["members"]][1:], [None, None])
        self.assertEqual(self.ask("settings")["unknown_nodes"], ["n2", "n3"])
        run, report = self.report("dead", 1)
        self.fails(run, 3, "--connect")
        self.assertTrue(report["logs"][1]["lines"])

    def test_nodes_tell_what_they_run_and_no_secret(self):
        self.start()
        self.check_members_and_shards()
        self.check_settings()
        self.check_webhook()
        for log in self.logs():
            self.has_no_secret(log.read_text(encoding="utf-8"))
        self.check_report()
        self.check_half_dead_cluster()

    def test_a_webhook_trusts_the_machines_folder_of_authorities(self):
        certificate, key = self.folder / "chat.pem", self.folder / "chat.key"
        self_signed(certificate, "chat", "IP:127.0.0.1", key)
        run_program("openssl", "rehash", self.folder, check=True)
        chat = self.enterContext(Origin(Chat, 0, certificate, key, posts=[], status=200))
        for file in self.folder / "missing", "/dev/null":
            self.first_up(1, env=environment(
                TROUPE_ALERTS_WEBHOOK=f"https://127.0.0.1:{chat.server_port}/",
                SSL_CERT_DIR=str(self.folder), SSL_CERT_FILE=str(file)))
            for _ in range(2):  # The second post uses libcurl's cache of authorities.
                self.succeeds(troupe("shell", "--connect", self.nodes()[0]["link"],
                                     "-c", "alerts test"))
            self.succeeds(self.down())


if __name__ == "__main__":
    sys.exit(main())
