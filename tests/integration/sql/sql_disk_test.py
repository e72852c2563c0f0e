"""The disk of a master is full, so a slave with more room replaces it. Needs root."""

import subprocess

from integration.lib import main, wait_until
from integration.lib.own_mounts import continue_with_own_mounts
from integration.sql.supervised_servers import SupervisedGroupTest


class SqlDisk(SupervisedGroupTest):
    def test_a_slave_replaces_a_master_without_room(self):
        self.start_group(1, disk="130m", TROUPE_SQL_DISK_FREE_MIN="30 MiB")
        filler = self.servers.data(0) / "filler"
        subprocess.run(["dd", "if=/dev/zero", f"of={filler}", "bs=64k"], check=False,
                       capture_output=True)
        wait_until(lambda: self.master() not in (None, 0), "another master")
        first = next(row for row in self.rows() if row["server"] == self.servers.addresses()[0])
        self.assertIn("its disk is almost full", first["remedy"])
        self.assertLess(first["disk_free_bytes"], 30 << 20)
        filler.unlink()
        self.wait_until_whole()


if __name__ == "__main__":
    continue_with_own_mounts()
    main()
