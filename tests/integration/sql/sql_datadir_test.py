"""An operator moves the data of a server that is in a group, and no write is lost."""

import json
import re
import shutil
import signal
import threading

from integration.lib import environment, is_gone, main, wait_until
from integration.sql.server_kind import IS_MYSQL, either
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

    def test_the_former_directory_belongs_to_the_operator(self):
        """Another server may get it, or it may be deleted."""
        self.members = 2
        self.start_group(1, options=either("log-bin = binlog\n", ""))
        self.written = []
        self.write(1)
        moved = 1 - self.master()
        former = self.servers.data(moved)
        self.change_datadir(moved, self.stop_and_copy(moved, "moved"))
        self.servers.start(moved)
        self.write_when_whole(2)

        self.down()  # A loss of power, after which the boot empties /run.
        self.end(self.servers.pid(moved))
        former.with_name("pid").unlink()
        shutil.rmtree(former)
        self.succeeds(self.up(env=environment(**self.servers.settings())))
        self.write_when_whole(3)
        if not IS_MYSQL:  # A MySQL slave refuses the write that asks for a copy.
            self.check_stranger(moved, former)
            self.check_mistyped_datadir(moved)

    def check_stranger(self, moved, former):
        stranger = 2
        self.stop_and_copy(stranger, "copy").rename(former)
        self.change_datadir(stranger, former)
        self.servers.start(stranger)
        self.servers.wait_for(stranger)
        self.servers.sql(stranger, "create database kept")
        pid = self.servers.pid(stranger)
        self.assertEqual(self.master(), 1 - moved)
        self.ask_for_copy(moved, -1)
        self.write_when_whole(4)
        self.assertEqual(self.servers.pid(stranger), pid)
        self.assertTrue((former / "kept").exists())

    def check_mistyped_datadir(self, slave):
        """The option names the parent of the data, which a copy must not erase."""
        parent = self.servers.data(slave).with_name("srv")
        (parent / "mysql").mkdir(parents=True)
        self.change_datadir(slave, parent)
        self.ask_for_copy(slave, -2)
        wait_until(lambda: "has no server's data" in json.dumps(self.rows()), "the refusal")
        self.assertEqual([x.name for x in parent.iterdir() if x.is_dir()], ["mysql"])

    def write_when_whole(self, number):
        self.wait_until_whole()
        self.write(number)

    def change_datadir(self, server, path):
        options = self.servers.data(server).with_name("my.cnf")
        options.write_text(
            re.sub("(?m)^datadir = .*", f"datadir = {path}", options.read_text("utf-8")), "utf-8")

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
        self.change_datadir(self.moved, self.new_data)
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
        self.write_when_whole(6)
        self.end(self.servers.pid(self.other))
        wait_until(lambda: "a data directory other than" in json.dumps(self.rows()),
                   "the refusal to start it with stale data")
        self.assertEqual(list(self.servers.processes(self.other)), [])
        self.servers.start(self.other, f"--datadir={data}")
        self.wait_until_whole()
        self.ask_for_copy(self.other, -3)
        wait_until(lambda: "it runs with other data" in json.dumps(self.rows()), "the reason")
        self.assertTrue((data / "kept").exists())


if __name__ == "__main__":
    main()
