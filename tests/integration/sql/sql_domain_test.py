"""MariaDB groups have GTID domains of their own, and a group changes its domain under load.

With EARLIER_TROUPE, the path of `bin/troupe` of 0c2b9207, that program makes the groups, and
supervises them again in the end.
"""

import json
import os
import signal
import threading

from integration.lib import TROUPE, environment, free_base_port, main, run_program, wait_until
from integration.sql.sql_commits_test import ADMINISTRATOR, Writers
from integration.sql.supervised_servers import TABLES, SupervisedGroupTest, SupervisedServers

EARLIER = os.environ.get("EARLIER_TROUPE")
OTHER = 3  # The only server of the group `other`.


class SqlDomain(SupervisedGroupTest):
    members = 2

    def setUp(self):
        super().setUp()
        self.port = free_base_port()
        # With a binlog, the tables are transactions of the domain 0.
        self.servers = self.enterContext(SupervisedServers(
            free_base_port(), 4, has_relays=False,
            options="log-bin = own-bin\nbinlog-row-image = MINIMAL\n"))
        self.addCleanup(self.down)
        self.servers.sql(0, TABLES + ADMINISTRATOR)
        self.env = environment(**self.servers.settings(), TROUPE_SQL_CHECK_DEADLINE="20s",
                               TROUPE_SQL_LISTEN=f"127.0.0.1:{self.port}")

    def test_groups_have_domains_of_their_own(self):
        if EARLIER:
            self.succeeds(run_program(EARLIER, "up", "--dir", self.directory, "--nodes", "1",
                                      "--base-port", self.base, env=self.env))
        else:
            self.first_up(1, env=self.env)
        self.init_group()
        self.succeeds(self.shell(f"sql init other n1:{self.servers.ports[OTHER]}"))
        self.wait_until_whole()
        wait_until(lambda: self.servers.client(OTHER, "select @@read_only, @@gtid_strict_mode")
                   .stdout.split() in (["OFF", "ON"], ["0", "1"]), "the other master")
        if EARLIER:
            self.check_upgrade()
        else:
            self.check_new_groups()
        with Writers(self.port, 4) as writers:
            self.check_step(writers)
            self.check_step_with_failover(writers)
            self.check_copy(writers)
            if EARLIER:
                self.check_downgrade(writers)
        self.check_writes(writers.acknowledged)
        self.check_rights()

    def roll(self, program):
        self.succeeds(self.up("--rolling", "--program", program, "--watch", "1 s", env=self.env))

    def value(self, server, name):
        return self.servers.sql(server, f"select @@global.{name}")

    def warnings(self):
        return json.dumps([row["warnings"] for row in self.rows()])

    def check_new_groups(self):
        domains = [int(self.value(x, "gtid_domain_id")) for x in (0, 1, OTHER)]
        self.assertEqual(domains[0], domains[1])
        self.assertNotEqual(domains[0], domains[2])
        self.assertEqual([1000 + int(self.value(x, "server_id")) // 10**7 for x in (0, 1, OTHER)],
                         domains)
        self.assertNotIn("domain", self.warnings())
        self.fails(self.shell("sql domain shop"), 1, f"its own already: {domains[0]}")
        self.fails(self.shell("sql domain none"), 1, "no group 'none'")
        self.fails(self.shell("sql domain"), 2, "use 'sql domain GROUP'")
        self.leave_domain()

    def check_upgrade(self):
        self.roll(TROUPE)
        wait_until(lambda: "shop and other have the same GTID domain" in self.warnings(), "advice")
        self.wait_until_whole()

    def leave_domain(self):
        """From now on, the master writes in the domain 0, as that of a release does."""
        self.servers.sql(self.master(), "set global gtid_domain_id = 0")
        wait_until(lambda: "use 'sql domain shop'" in self.warnings(), "advice")

    def check_domain(self, writers):
        """All servers have one domain, and no connection writes in the former one."""
        self.wait_until_whole()
        master = self.master()
        domain = self.value(master, "gtid_domain_id")
        self.assertNotIn(domain, ("0", self.value(OTHER, "gtid_domain_id")))
        before = self.value(master, "gtid_binlog_pos").split(",")
        writers.wait_for_writes()
        after = self.value(master, "gtid_binlog_pos").split(",")
        self.assertEqual([x.split("-")[0] for x in after if x not in before], [domain])
        for server in range(self.members):
            self.assertEqual(self.value(server, "gtid_domain_id"), domain)
            wait_until(lambda x=server: f"-id = {domain}\n" in self.servers.options_of_troupe(x),
                       "the domain in the options")

    def check_step(self, writers):
        writers.wait_for_writes()
        master = self.master()
        self.assertIn("shop has the domain", self.succeeds(self.shell("sql domain shop")).stdout)
        self.check_domain(writers)
        self.assertEqual(self.master(), master)
        self.assertNotIn("domain", self.warnings())

    def check_step_with_failover(self, writers):
        """An open transaction holds the step up, until the master is killed."""
        self.leave_domain()
        master = self.master()
        self.settle()
        held = threading.Thread(target=self.servers.client, args=(
            master, "begin; insert into app.written values (-1); do sleep(50)"))
        held.start()
        wait_until(lambda: "do sleep" in self.servers.sql(master, "show processlist"), "its start")
        step = threading.Thread(target=self.shell, args=("sql domain shop",))
        step.start()
        wait_until(lambda: self.state(master) != "master" or not step.is_alive(), "the step")
        pid = self.servers.pid(master)
        self.servers.signal(master, signal.SIGKILL)
        wait_until(lambda: self.servers.pid(master) not in (0, pid), "its restart")
        for thread in step, held:
            thread.join()
        self.check_domain(writers)

    def check_copy(self, writers):
        """A copy gets no transaction of the former domain. It becomes the master, and a slave."""
        self.succeeds(self.shell(f"sql add shop n1:{self.servers.ports[2]}"))
        self.members = 3
        for server in 2, 0:
            self.wait_until_whole()
            self.switch_to(server)
            self.check_domain(writers)
        self.assertRegex(self.value(2, "gtid_slave_pos"), r"^0-\d+-\d+,1\d\d\d-")

    def switch_to(self, server):
        address = self.servers.addresses()[server]
        wait_until(lambda: self.master() == server
                   or self.shell(f"sql switchover shop {address}").returncode == 0, "a switch")

    def check_downgrade(self, writers):
        self.roll(EARLIER)
        self.wait_until_whole()
        self.switch_to(2)
        self.wait_until_whole()
        writers.wait_for_writes()
        self.roll(TROUPE)
        self.check_domain(writers)

    def check_rights(self):
        """For the keeper and for moves, also after a copy."""
        self.servers.sql(self.master(), "set global binlog_format = 'MIXED'")
        for server in range(self.members):
            self.assertRegex(self.servers.sql(server, "show grants for troupe"),
                             r"GRANT ALL PRIVILEGES ON \*\.\* .* WITH GRANT OPTION")
            wait_until(lambda x=server: self.value(x, "binlog_format, @@global.binlog_row_image")
                       == "ROW\tFULL", "whole rows")


if __name__ == "__main__":
    main()
