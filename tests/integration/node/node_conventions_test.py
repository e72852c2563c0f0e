"""A node does what service managers, logrotate and scripts expect of a server."""

import os
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path

from integration.lib import (TIMEOUT, TROUPE, LocalClusterTest, environment, leave_out, main,
                             run_program, troupe, wait_until)


class Conventions(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.log, self.data = self.folder / "n1.log", self.folder / "data"
        self.settings = {
            "TROUPE_NODE_NAME": "n1", "TROUPE_NODE_DATA_DIR": str(self.data),
            "TROUPE_LOG_FILE": str(self.log), "TROUPE_STORAGE_SHARDS": "1",
            "TROUPE_STORAGE_SEGMENT_BYTES": "4 MiB", "TROUPE_LIMITS_DISK_RESERVE": "8 MiB",
            **{f"TROUPE_{port}_LISTEN": f"127.0.0.1:{self.base + i}"
               for i, port in enumerate(("LINK", "RESP", "HTTP"))}}

    def start(self, *flags, before=(), stdin=subprocess.DEVNULL, **variables):
        return self.spawn(*before, TROUPE, "node", *flags, stdin=stdin,
                          start_new_session=not before,
                          env=environment(**self.settings | variables))

    def run_node(self, *flags, **variables):
        return troupe("node", *flags, env=environment(**self.settings | variables))

    def says(self, text):
        wait_until(lambda: self.log.exists() and text in self.log.read_text("utf-8"), text)

    def manager(self, name):
        """Returns what receives the next notification."""
        end = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        end.bind("\0" + name[1:] if name.startswith("@") else name)
        end.settimeout(TIMEOUT)
        return lambda: dict(x.split("=", 1) for x in end.recv(4096).decode().splitlines())

    def test_a_founder_is_ready_for_its_manager_before_the_cluster_exists(self):
        name = f"@troupe-test-notify-{os.getpid()}"
        receive = self.manager(name)
        node = self.start("--founders", f"n1=127.0.0.1:{self.base},n2=127.0.0.1:{self.base + 9}",
                          NOTIFY_SOCKET=name)
        self.assertEqual(receive(), {"READY": "1", "STATUS": "founding"})
        for port in range(self.base, self.base + 3):
            socket.create_connection(("127.0.0.1", port), TIMEOUT).close()
        node.terminate()
        self.assertEqual(receive(), {"STOPPING": "1", "STATUS": "leaving",
                                     "EXTEND_TIMEOUT_USEC": "40000000"})
        self.assertEqual(node.wait(TIMEOUT), 0)

    def test_a_node_without_its_link_port_is_never_ready(self):
        name = str(self.folder / "notify")
        receive = self.manager(name)
        with socket.create_server(("127.0.0.1", self.base)):
            self.fails(self.run_node(NOTIFY_SOCKET=name), 1, "in_use")
        message = receive()
        self.assertEqual(list(message), ["STATUS"])
        self.assertIn(f"127.0.0.1:{self.base}", message["STATUS"])

    def test_signals_reopen_the_log_of_a_node_without_a_terminal(self):
        name = str(self.folder / "notify")
        receive = self.manager(name)
        # No line is written, so only the signal can make the new file.
        node = self.start("--log-level", "off", NOTIFY_SOCKET=name)
        while receive()["STATUS"] != "ready":
            pass
        for number in signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2:
            self.log.unlink()
            node.send_signal(number)
            wait_until(self.log.exists, f"a new log after {number.name}")
        self.succeeds(troupe("shell", "--connect", f"127.0.0.1:{self.base}", "-c", "members"))
        node.terminate()
        self.assertEqual(node.wait(TIMEOUT), 0)

    def test_a_terminal_that_is_closed_lets_its_node_leave(self):
        window, terminal = os.openpty()
        node = self.start(before=("setsid", "--ctty"), stdin=terminal)
        os.close(terminal)
        self.says("phase=ready")
        os.close(window)
        self.says("phase=leaving")
        node.send_signal(signal.SIGHUP)  # A shell and the system both tell.
        self.assertEqual(node.wait(TIMEOUT), 0)

    def test_logrotate_needs_no_signal(self):
        logrotate = shutil.which("logrotate", path=os.environ["PATH"] + ":/usr/sbin")
        if logrotate is None:
            leave_out("logrotate is not installed")
            return
        node = self.start()
        self.says("phase=ready")
        rules, old = self.folder / "rules", Path(f"{self.log}.1")
        for i, way in enumerate(("nocreate", "copytruncate")):
            rules.write_text(f'"{self.log}" {{\nrotate 3\n{way}\n}}\n', encoding="utf-8")
            rules.chmod(0o644)
            run_program(logrotate, "--force", "--state", self.folder / "state", rules, check=True)
            troupe("shell", "--connect", f"127.0.0.1:{self.base}", "--timeout", "60s",
                   "-c", f"revoke person{i}")
            self.says(f"person{i}")
            self.assertNotIn(f"person{i}", old.read_text("utf-8"))
            self.assertNotIn(b"\0", self.log.read_bytes())
        self.assertIsNone(node.poll())

    def test_each_mistake_has_code_2_at_a_start_and_in_a_check(self):
        junk, missing = self.folder / "junk", self.folder / "missing"
        junk.write_text("junk\n", encoding="utf-8")
        junk.chmod(0o600)
        public = f"127.0.0.1:{self.base + 5}"
        front = "--front.listen", public
        sql = "--sql.listen", public, "--sql.servers", f"127.0.0.1:{self.base + 6}"
        for *flags, named in (
                ("--config", missing, "missing"), ("--config", junk, "junk"),
                ("--key-file", missing, "missing"), ("--key-file", junk, "junk"),
                ("--listen", f"0.0.0.0:{self.base}", "--advertise", "a:1", "there is no key"),
                ("--tls.automatic", "cluster key"), ("--log-file", junk / "log", "log.file"),
                ("--data-dir", junk / "data", "--data-dir"), ("--data-dir", self.folder, "junk"),
                ("--tls.certificates", junk, "junk"), (*front, "--front.routes", junk, "junk"),
                (*front, "--front.access_log", missing / "log", "front.access_log"),
                (*sql, "--sql.password_file", missing, "sql.password_file")):
            for check in [], ["--check"]:
                with self.subTest(flags=flags, check=check):
                    self.fails(self.run_node(*flags, *check), 2, named)
        self.assertEqual(list(self.folder.iterdir()), [junk])

    def test_a_check_warns_of_sizes_that_do_not_fit(self):
        for flags, named in (
                (["--limits.memory=4096GiB"], "the machine or the cgroup has only"),
                (["--limits.memory=256MiB"], "limits.client_memory 256 MiB"),
                (["--limits.memory=512MiB", "--storage.row_table_bytes=2GiB"], "take 2080 MiB"),
                (["--limits.memory=1GiB", "--storage.unapplied_bytes_max=1GiB"], "writes 2048 MiB"),
                (["--limits.memory=512MiB", "--entity.bytes_max=256MiB"], "entities 256 MiB"),
                (["--loops=3", "--engine.data_loops=9"], "is 9, but the node will have 2")):
            self.assertRegex(self.succeeds(self.run_node("--check", *flags)).stderr,
                             f"warning: .*{named}")
        self.assertEqual(self.run_node("--check", "--limits.memory=512MiB").stderr, "")
        self.fails(self.run_node("--check", "--storage.row_table_bytes=lots"), 2, "auto is allowed")

    def test_a_check_touches_nothing_also_beside_a_running_node(self):
        def files():
            return {x: x.stat().st_mtime_ns for x in self.folder.rglob("*")}

        self.assertRegex(self.succeeds(self.run_node("--check")).stdout,
                         "no config file is read.*\n.*is valid")
        for flag in "--log-file", "--data-dir":
            self.fails(self.run_node("--check", flag, "~/x"), 2, "'~/x'", "whole path")
        self.assertIn("warning: log.file", self.run_node("--check", "--log-file", "x").stderr)
        self.assertEqual(files(), {})
        node = self.start()
        self.says("phase=ready")
        node.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, node.pid, os.WSTOPPED)
        before = files()
        self.succeeds(self.run_node("--check"))
        for check in [], ["--check"]:
            self.fails(self.run_node("--name", "n2", *check), 2, "belongs to node 'n1'")
            self.fails(self.run_node("--cluster", "other", *check), 2, "belongs to cluster")
        self.assertEqual(files().keys(), before.keys())
        for name in "NODE", "LOCK":  # A write of the log may still have been under way.
            self.assertEqual(files()[self.data / name], before[self.data / name])


if __name__ == "__main__":
    sys.exit(main())
