"""A server returns with an older copy of its data, and no acknowledged write is lost silently."""

import json
import shutil
import signal

from integration.lib import free_base_port, main, run_program, wait_until
from integration.sql.server_kind import CLIENT, either
from integration.sql.supervised_servers import SupervisedGroupTest


class OldData(SupervisedGroupTest):
    def test_a_failover_waits_for_the_data_that_the_slave_had(self):
        port = free_base_port()
        self.start_group(1, servers=2, TROUPE_SQL_LISTEN=f"127.0.0.1:{port}")
        master = self.master()
        slave = 1 - master
        data = self.servers.data(slave)
        self.end(self.servers.pid(slave), signal.SIGTERM)
        snapshot = shutil.copytree(data, data.with_name("snapshot"))
        self.servers.start(slave)
        self.settle()
        self.servers.sql(master, "insert into app.written values (1)")
        self.await_heartbeats_at(slave)

        self.end(self.servers.pid(slave), signal.SIGTERM)
        self.servers.kill_for_good(master)
        own = data.rename(data.with_name("own"))
        snapshot.rename(data)
        self.servers.start(slave)
        name = self.servers.addresses()[slave]
        wait_until(lambda: f"{name} has lost data" in json.dumps(self.rows()), "the refusal")
        self.assertIsNone(self.master())
        self.assertEqual(self.servers.sql(slave, "select count(*) from app.written"), "0")
        read = (CLIENT, "--no-defaults", "--comments", "-N", "-uapp", "-pa", "-h127.0.0.1",
                *either([], ["--get-server-public-key"]), f"-P{port}", "-e",
                "select /* troupe_reads=any */ count(*) from app.written")
        wait_until(lambda: run_program(*read).stdout == "0\n", "a read of the old data")

        self.end(self.servers.pid(slave), signal.SIGTERM)
        shutil.rmtree(data)
        own.rename(data)
        self.servers.start(slave)
        self.wait_until_whole(lambda: self.master() == slave)
        self.assertEqual(self.servers.sql(slave, "select id from app.written"), "1")

    def test_filtered_writes_are_no_lost_data(self):
        """A group of an earlier release may have a filter, which drops the heartbeats."""
        self.start_group(1, servers=2)
        master = self.master()
        slave = 1 - master
        change = either("set global replicate_do_db = 'app'",
                        "change replication filter replicate_do_db = (app)")
        self.servers.sql(slave, f"stop replica sql_thread; {change}; start replica sql_thread")
        self.settle()
        self.servers.sql(master, "insert into app.written values (1)")
        self.await_heartbeats_at(slave)
        self.servers.kill_for_good(master)
        self.wait_until_whole(lambda: self.master() == slave)
        self.assertEqual(self.servers.sql(slave, "select id from app.written"), "1")

    def await_heartbeats_at(self, slave):
        """After a few heartbeats, the supervisor has seen the slave apply all earlier writes."""
        name = self.servers.addresses()[slave]
        seen = set()

        def has_moved_on():
            seen.update(row["position"] for row in self.rows() if row["server"] == name)
            return len(seen) > 3
        wait_until(has_moved_on, "heartbeats at the slave")


if __name__ == "__main__":
    main()
