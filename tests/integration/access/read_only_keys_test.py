"""Nodes get their key as containers do, and it can be replaced nevertheless. Needs root."""

import os

from integration.lib import environment, main, run_program, troupe, wait_until
from integration.lib.ordinary_user import (AS_USER, BIN, FILES, USER, OrdinaryUserTest,
                                           continue_with_own_run)

SECRET = FILES / "secret" / "cluster.key"


class ReadOnlyKeys(OrdinaryUserTest):
    def setUp(self):
        super().setUp()
        self.home = self.users_folder("home")
        SECRET.parent.mkdir()
        self.succeeds(troupe("key", "init", "--out", SECRET.parent / "..data"))
        SECRET.symlink_to("..data")
        os.chown(SECRET, 0, USER)
        SECRET.chmod(0o440)
        self.first_key = SECRET.read_text(encoding="ascii")

    def link(self, i):
        return f"127.0.0.1:{self.base + i}"

    def start(self, i, **variables):
        return self.spawn(*AS_USER, BIN / "troupe", "node", "--name", f"n{i}",
                          "--listen", self.link(i), "--resp", self.link(100 + i),
                          "--http", self.link(200 + i), "--data-dir", self.home / f"n{i}",
                          "--founders", f"n1={self.link(1)},n2={self.link(2)}",
                          log=FILES / f"n{i}.log", env=environment(**variables), cwd="/")

    def start_both(self):
        return [self.start(1, TROUPE_CLUSTER_KEY_FILE=str(SECRET)),
                self.start(2, TROUPE_KEY=self.first_key)]

    def ask(self, key, *words, node=1):
        return run_program(*AS_USER, BIN / "troupe", *words, "--connect", self.link(node),
                           "--key-file", key, "--timeout", "60s", cwd="/")

    def wait_for_write(self, key):
        for node in 1, 2:
            wait_until(lambda: self.ask(key, "shell", "-c", "set a b", node=node).returncode == 0,
                       "a write")

    def test_rotation_survives_restarts(self):
        nodes = self.start_both()
        self.wait_for_write(SECRET)
        self.fails(self.ask(SECRET, "key", "rotate"), 2, "--out")
        second = self.home / "second.key"
        self.succeeds(self.ask(SECRET, "key", "rotate", "--out", second))
        # A node's own file has the current key, too.
        kept = self.home / "n1" / "KEYS"
        self.succeeds(self.ask(kept, "key", "rotate"))
        third = self.home / "third.key"
        third.write_bytes(kept.read_bytes())
        third.chmod(0o600)
        os.chown(third, USER, USER)
        self.assertEqual(SECRET.read_text(encoding="ascii"), self.first_key)

        for node in nodes:
            node.end()
        kept.chmod(0o660)  # As fsGroup does.
        self.start_both()
        self.wait_for_write(third)
        for key in SECRET, second:
            self.fails(self.ask(key, "shell", "-c", "get a"), 3, "refuses this key")

    def test_only_a_file_of_root_may_be_open_and_only_to_its_group(self):
        for owner, mode in (0, 0o444), (0, 0o460), (USER, 0o440):
            os.chown(SECRET, owner, USER)
            SECRET.chmod(mode)
            self.fails(self.ask(SECRET, "shell", "-c", "members"), 3, "chmod 600")


if __name__ == "__main__":
    continue_with_own_run()
    main()
