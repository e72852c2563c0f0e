"""What a restore does with keys, rights, SQL's records, and all that acts outside the cluster."""

import select
import socket
import subprocess
from pathlib import Path

from integration.backups.backed_up import BackedUpTest
from integration.lib import TIMEOUT, environment, main, troupe, wait_until
from integration.sql.sharded_groups import ShardedGroups

Run = subprocess.CompletedProcess[str]


class RestoredSettings(BackedUpTest):
    def run_as(self, who: str, command: str, *words: str | Path) -> Run:
        link = self.nodes()[0]["link"]
        run: Run = troupe(command, "--connect", link, "--key-file", who, *words, cwd=self.folder)
        return run

    def shell(self, command: str) -> str:
        return str(self.succeeds(self.run_as("key", "shell", "-c", command)).stdout)

    def found(self, name: str, **settings: str) -> None:
        """Replaces the cluster by an empty one with the same keys."""
        key = self.folder / "key"
        if key.exists():
            self.succeeds(self.down())
        else:
            self.succeeds(troupe("key", "init", "--out", key))
            for who in "bob", "eve", "olga":
                self.succeeds(troupe("key", "make", "--key-file", key, "--name", who,
                                     "--role", "operator", "--out", self.folder / who))
        self.directory = self.folder / name
        self.addCleanup(troupe, "down", "--dir", self.directory)
        self.settings = environment(TROUPE_OUTBOX_DEADLINE="1s", **settings)
        self.first_up(1, "--key-file", key, env=self.settings)

    def restart(self) -> None:
        self.end(self.pids()[0])
        self.succeeds(self.up("--key-file", self.folder / "key", env=self.settings))

    def test_revocations_are_merged_and_rights_do_not_stop_their_restore(self) -> None:
        self.found("first")
        for command in "set a 1", "revoke eve", "rights set olga read=*":
            self.shell(command)
        self.succeeds(self.run_as("key", "backup", "--to", "backup"))
        self.found("second")
        for command in "set a 2", "revoke bob":
            self.shell(command)
        run = self.succeeds(self.run_as("olga", "restore", "--from", "backup", "--force"))
        self.assertIn("the rights are replaced", run.stdout)
        wait_until(lambda: "rights are replaced" in self.shell("journal --kind keys"), "the event")
        self.restart()
        self.assertIn("1", self.shell("get a"))
        self.fails(self.run_as("olga", "shell", "-c", "revoke ann"), 1, "does not permit")
        for who in "bob", "eve":
            self.fails(self.run_as(who, "shell", "-c", "members"), 3, "revoked")

        self.found("third")
        self.run_as("eve", "restore", "--from", "backup")  # She may miss the last reply.
        self.assertIn("1", self.shell("get a"))

    def test_a_drill_reaches_nobody_until_it_is_released(self) -> None:
        job, authority = self.base + 60, self.base + 61
        (self.folder / "sites").write_text(
            '[[sites]]\nhosts = ["a.test"]\ntls = "auto"\n'
            '[[sites.routes]]\nprefix = "/"\nstatus = 204\n', "utf-8")
        self.found("first")
        self.shell(f'jobs add bill "every 1 s" post http://127.0.0.1:{job}/')
        self.shell("front set sites")
        self.succeeds(self.run_as("key", "backup", "--to", "backup"))
        self.found(
            "second", TROUPE_FRONT_LISTEN=f"127.0.0.1:{self.base + 62}",
            TROUPE_ACME_DIRECTORY=f"https://127.0.0.1:{authority}/dir",
            TROUPE_ACME_AGREE_TO_TERMS="true", TROUPE_ACME_CONTACT="ann@a.test")
        servers = [self.enterContext(socket.create_server(("127.0.0.1", x)))
                   for x in (job, authority)]
        run = self.succeeds(self.run_as("key", "restore", "--from", "backup", "--drill"))
        self.assertIn("will not run the job bill", run.stdout)
        wait_until(lambda: "drill" in self.run_as("key", "shell", "-c", "alerts").stdout, "alerts")
        self.restart()
        self.assertIn("bill", self.shell("jobs"))
        self.fails(self.run_as("key", "restore", "--from", "backup"), 1, "held for a drill")
        self.assertEqual(select.select(servers, [], [], 4)[0], [])
        self.succeeds(self.run_as("key", "restore", "--release"))
        for server in servers:
            self.assertTrue(select.select([server], [], [], TIMEOUT)[0])
            server.close()
        run = self.succeeds(self.run_as("key", "restore", "--from", "backup", "--force"))
        self.assertIn("will run the job bill", run.stdout)

    def test_sql_keeps_its_map_and_ids(self) -> None:
        table = "create table {} (id bigint auto_increment, uid int, primary key (id, uid))"
        with ShardedGroups(groups=1, TROUPE_OUTBOX_DEADLINE="1s") as sql:
            node = {"link": f"127.0.0.1:{sql.base + 1}"}

            def insert_after_restart() -> None:
                """A node takes a new block of ids after its start."""
                self.succeeds(troupe("down", "--dir", sql.directory))
                sql.start_nodes()
                sql.wait_until_whole("g1")
                sql.sql("insert into orders (uid) values (1)", "shop")

            sql.shard("shop", "orders --key uid")
            sql.sql(table.format("orders"), "shop")
            sql.sql("insert into orders (uid) values (1)", "shop")
            backup = self.back_up(node)
            insert_after_restart()
            self.ask(node, "sql table shop.bills --key uid")
            sql.sql(table.format("bills"), "shop")
            sql.sql("insert into bills (uid) values (1)", "shop")
            run = self.succeeds(self.restore(node, backup, "--force"))
            insert_after_restart()
            self.assertEqual(sql.sql("select count(*) from bills", "shop"), "1")
            self.assertIn("keeps its map", run.stdout)

            [other] = self.another_cluster("other", 1)
            self.succeeds(self.restore(other, backup, "--drill"))
            status = "shell", "--connect", other["link"], "-c", "sql status"
            self.assertNotIn("g1", troupe(*status).stdout)
            self.succeeds(troupe("restore", "--connect", other["link"], "--release"))
            wait_until(lambda: "g1" in troupe(*status).stdout, "the group")
            self.succeeds(troupe("down", "--dir", self.folder / "other"))


if __name__ == "__main__":
    main()
