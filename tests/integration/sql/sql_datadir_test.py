"""An operator moves the data of a server that is in a group, and no write is lost."""

import json
import shutil
import signal
import threading

from integration.lib import is_gone, main, wait_until
from integration.sql.server_kind import IS_MYSQL
from integration.sql.supervised_servers import SupervisedGroupTest


class MovedData(SupervisedGroupTest):
    def test_a_server_is_followed_to_its_new_datadir(self):
        self.start_group(1, servers=2)
        self.written = []
        self.write(1)
        self.other = self.master()
        self.moved = 1 - self.other
        self.move()
        self.check_restarts()
        if not IS_MYSQL:  # MySQL makes its copies and applies its relay log by itself.
            self.check_copy_from_moved_server()
            self.check_replay()
            self.check_other_arguments()

    def write(self, number):
        self.servers.sql(self.master(), f"insert into app.written values ({number})")
        self.written.append(number)
        self.check_writes(self.written)

    def stop_and_copy(self, server, name):
        self.end(self.servers.pid(server), signal.SIGTERM)
        data = self.servers.data(server)
        return shutil.copytree(data, data.with_name(name))

    def move(self):
        """MariaDB moves during a copy. The stale data there must not get the copy's position."""
        self.new_data = self.stop_and_copy(self.moved, "moved")
        if not IS_MYSQL:
            self.servers.start(self.moved)
            self.wait_until_whole()
            self.write(2)
        options = self.new_data.with_name("my.cnf")
        options.write_text(options.read_text("utf-8").replace(
            f"datadir = {self.servers.data(self.moved)}", f"datadir = {self.new_data}"), "utf-8")
        if IS_MYSQL:
            self.servers.start(self.moved)
        else:
            self.ask_for_copy(self.moved, -1)
        self.wait_until_whole()
        self.write(3)
        self.assertEqual(self.servers.sql(self.moved, "select @@datadir"), f"{self.new_data}/")

    def ask_for_copy(self, slave, number):
        for server in slave, 1 - slave:
            self.servers.sql(server, f"insert into app.written values ({number})")
        wait_until(lambda: self.state(slave) == "waits", "the refusal of the slave")
        self.succeeds(self.shell(f"sql rejoin shop {self.servers.addresses()[slave]}"))

    def make_master(self, server):
        self.settle()
        self.succeeds(self.shell(f"sql switchover shop {self.servers.addresses()[server]}"))
        self.wait_until_whole(lambda: self.master() == server and self.is_whole())
        self.settle()

    def check_restarts(self):
        """A former master is restarted, both if it answers its node and if it hangs."""
        for fault in (lambda: self.servers.isolate(self.moved, True),
                      lambda: self.servers.signal(self.moved, signal.SIGSTOP)):
            self.make_master(self.moved)
            pid = self.servers.pid(self.moved)
            fault()
            wait_until(lambda x=pid: is_gone(x), "the end of the former master")
            self.servers.isolate(self.moved, False)
            self.wait_until_whole()
            self.check_writes(self.written)

    def check_copy_from_moved_server(self):
        """The former directory of the source lacks the newest rows."""
        self.make_master(self.moved)
        self.write(4)
        self.ask_for_copy(self.other, -2)
        self.wait_until_whole()
        self.check_writes(self.written)

    def check_replay(self):
        """Both servers crash, and an acknowledged write is only in the moved relay log."""
        shutil.rmtree(self.servers.data(self.moved))
        self.make_master(self.other)
        locker = threading.Thread(target=self.servers.client, args=(
            self.moved, "lock tables app.written read; do sleep(59)"))
        locker.start()
        wait_until(lambda: "do sleep" in self.servers.sql(self.moved, "show processlist"),
                   "the lock")
        self.servers.sql(self.other, "insert into app.written values (5)")
        self.end(self.servers.pid(self.moved))
        self.servers.kill_for_good(self.other)
        locker.join()
        self.wait_until_whole(lambda: self.master() == self.moved)
        self.assertEqual(self.servers.sql(self.moved, "select max(id) from app.written"), "5")
        self.servers.start(self.other)
        self.wait_until_whole()

    def check_other_arguments(self):
        """The node's command would not start the server in this directory, so it stays as it is."""
        data = self.stop_and_copy(self.other, "by argument")
        (data / "kept").touch()
        self.servers.start(self.other, f"--datadir={data}")
        self.wait_until_whole()
        self.ask_for_copy(self.other, -3)
        wait_until(lambda: "it runs with other data" in json.dumps(self.rows()), "the reason")
        self.assertTrue((data / "kept").exists())


if __name__ == "__main__":
    main()
