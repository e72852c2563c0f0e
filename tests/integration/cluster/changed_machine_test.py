"""A machine of `init` or `join` loses its volume, or gets another address. Needs root."""

import shutil

from integration.cluster.first_cluster_test import CONFIG, DATA, Machines, lines_in
from integration.lib import main, wait_until
from integration.lib.local_cluster import is_locked
from integration.lib.ordinary_user import FILES, continue_with_own_run, do


class ChangedMachine(Machines):
    def test_a_single_node_without_its_volume_does_not_start(self) -> None:
        self.add_machines("a")
        data, away = FILES / "a" / DATA, FILES / "a" / "away"
        known = FILES / "a" / CONFIG / "cluster" / "CLUSTER_ID"
        self.succeeds(self.on("a", "troupe init"))
        self.shell("a", "set money 100")
        cluster = self.shell("a", "status")["cluster_id"]
        self.end(self.process_of(data))

        data.rename(away)
        for line in "troupe init", f"troupe node --config {CONFIG}/troupe.toml":
            self.fails(self.on("a", line), 2, cluster, "none of its data", str(known))
            self.succeeds(self.on("a", f"mkdir -p {DATA}"))  # As a mount point.
        away.replace(data)
        self.succeeds(self.on("a", "troupe init"))
        self.assertIn("100", self.until_it_works("a", "troupe shell -c 'get money'"))

        self.end(self.process_of(data))
        data.rename(away)
        known.unlink()
        self.succeeds(self.on("a", "troupe init"))
        self.assertNotEqual(self.shell("a", "status")["cluster_id"], cluster)
        self.end(self.process_of(data))
        shutil.rmtree(data)
        away.rename(data)
        self.fails(self.on("a", "troupe init"), 2, "the data of another one")

    def test_another_address(self) -> None:
        self.add_machines("ab")
        self.succeeds(self.on("a", "troupe init"))
        [line] = lines_in(self.until_it_works("a", "troupe init --nodes 2"))
        self.assertRegex(self.succeeds(self.on("b", line)).stdout, r"--name (\S+) .*'drain \1'")
        self.assertIn("set up already", self.on("b", "troupe join --address 127.0.0.1").stdout)
        do("ip", "-n", "b", "address", "del", "10.0.0.2/24", "dev", "eth0")
        do("ip", "-n", "b", "address", "add", "10.0.0.7/24", "dev", "eth0")
        self.fails(self.on("b", "troupe join --address 10.0.0.7"), 1, "stop it")
        self.end(self.process_of(FILES / "b" / DATA))

        self.fails(self.on("b", "troupe join"), 2, "10.0.0.2 is no address", "10.0.0.7",
                   "--address")
        self.assertFalse(is_locked(FILES / "b" / DATA))
        self.fails(self.on("b", "troupe join --address 10.0.0.8"), 2, "10.0.0.8 is no address")
        self.succeeds(self.on("b", "troupe join --address 10.0.0.7"))
        wait_until(lambda: any(
            x["state"] == "alive" and all("10.0.0.7:" in x[y] for y in ("link", "resp", "http"))
            for x in self.shell("a", "members")), "the new address")

        # Now all machines get new addresses.
        for number, name in enumerate("ab", 1):
            self.end(self.process_of(FILES / name / DATA))
            old = "10.0.0.1" if name == "a" else "10.0.0.7"
            do("ip", "-n", name, "address", "del", f"{old}/24", "dev", "eth0")
            do("ip", "-n", name, "address", "add", f"10.0.1.{number}/24", "dev", "eth0")
        self.until_it_works("a", "troupe init --address 10.0.1.1 --timeout 3s")
        self.fails(self.on("b", "troupe join --address 10.0.1.2 --timeout 1s"), 1, "not ready")
        wait_until(lambda: "dials 10.0.0.1:7400 in vain"
                   in str(self.shell("b", "status").get("problems")), "the outdated seed")
        self.fails(self.on("b", "troupe join 10.0.1.1"), 1, "stop it")
        self.end(self.process_of(FILES / "b" / DATA))
        self.succeeds(self.on("b", "troupe join 10.0.1.1"))
        self.assertEqual({x["link"] for x in self.shell("b", "members")},
                         {"10.0.1.1:7400", "10.0.1.2:7400"})


if __name__ == "__main__":
    continue_with_own_run()
    main()
