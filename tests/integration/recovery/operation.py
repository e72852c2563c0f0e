"""Probes of the cluster itself, and of what operators see."""

from .probe import Needs, Probe, Restore, expect, patiently
from .world import NODES, World

NAMES = [f"n{x}" for x in NODES]


class Members(Probe):
    parts = "node links founding membership inventory settings inject"
    entries = "node-names"
    may_lag = True

    def __init__(self, world: World) -> None:
        super().__init__(world)
        world.settings["node.allow_inject"] = "true"

    def check(self, node: int) -> None:
        ask = self.world.ask
        expect(sorted((x["name"], x["state"], bool(x["version"])) for x in ask(node, "members")),
               [(x, "alive", True) for x in NAMES], "the members")
        expect(ask(node, "settings")["unknown_nodes"], [], "nodes with unknown settings")
        expect(ask(node, "inject list"), [], "injected faults")
        actors = [ask(node, "tree")]
        for actor in actors:
            actors += actor["children"]
        expect([x["name"] for x in actors if x["restarts"]], [], "actors that have crashed")


class Replicas(Probe):
    parts = "shards placement operations lost_records"
    entries = "placement/* nodes"
    needs = Needs.FREE_DISK
    may_lag = True

    def write(self, version: int) -> None:
        self.world.ask(1, "maint n1", end=True)

    def check(self, node: int) -> None:
        ask = self.world.ask
        expect([sorted(x["node"] for x in shard["replicas"] if x["role"] in ("master", "slave"))
                for shard in ask(node, "shards")], [NAMES] * (2 + self.world.cluster_number),
               "the replicas")
        expect([x for x in ask(node, "shard digest") if not x["equal"]], [], "unequal replicas")
        lost = ask(node, "shard lost list")
        expect(lost["silent_nodes"] + lost.get("failures", []), [], "silent or failing nodes")


class Slots(Probe):
    """Moves the large collections of Redis back and forth."""

    parts = "slots"
    entries = "slots slots-wanted"
    restore = Restore.CLUSTER
    may_lag = True

    def write(self, version: int) -> None:
        [now] = self.world.ask(1, "slots {large}")
        if now["shard"] != (goal := 1 + version % 2):
            self.world.ask(1, f"slots move {now['slot']}-{now['slot']} {goal}")

    def check(self, node: int) -> None:
        expect(self.world.ask(node, "slots moves")["moves"], [], "moves")
        if self.versions:
            # A node lists no owner until the slot map has arrived, moments after its start.
            owners = [row["shard"] for row in self.world.ask(node, "slots {large}")]
            expect(owners, [1 + self.version % 2], "shards")


class Backups(Probe):
    parts = "backups"
    entries = "backup backup-schedule"
    restore = Restore.CLUSTER
    may_lag = True

    def __init__(self, world: World) -> None:
        super().__init__(world)
        world.run(world.program, "backup", "key", "backup.key")
        world.settings |= {"backup.to": str(world.folder / "store"), "backup.keep": "99",
                           "backup.key_file": "backup.key", "backup.pause_max": "500ms",
                           "backup.retry_after": "1s"}

    def write(self, version: int) -> None:
        state = self.world.ask(1, "backups")
        if not state["running"] and len(state["backups"]) == len(self.versions):
            self.world.ask(1, "backup-now")

    def check(self, node: int) -> None:
        state = self.world.ask(node, "backups")
        expect((state["running"], state["failure"], len(state["backups"])),
               (None, None, len(self.versions)), "running, failed and kept backups")


class Alerts(Probe):
    parts = "alerts health space sickness limits"
    needs = Needs.FREE_DISK
    may_lag = True

    def __init__(self, world: World) -> None:
        super().__init__(world)
        world.settings |= {"alerts.interval": "1s", "alerts.end_after": "300ms",
                           "alerts.master_after": "3s"}
        # Messages are held up on purpose, and a killed master leaves writes without an answer.
        self.caused = {"messages_waiting", "error_rate", "records_lost"}

    def set_back(self, version: int, is_new_cluster: bool) -> None:
        super().set_back(version, is_new_cluster)
        if is_new_cluster:  # It does not know of the databases that were moved after the backup.
            self.caused.add("sql_old_tables")

    def await_one(self, node: int, condition: str) -> None:
        patiently(lambda: expect(
            condition in [x["condition"] for x in self.world.ask(node, "alerts")], True, condition))

    def check(self, node: int) -> None:
        self.world.http(node, "GET", "/health?data").json()
        expect([(x["condition"], x["text"]) for x in self.world.ask(node, "alerts")
                if x["condition"] not in self.caused], [], "alerts")


class Journal(Probe):
    parts = "journal"
    restore = Restore.CLUSTER
    may_lag = True

    def check(self, node: int) -> None:
        events = str(self.world.ask(node, "journal", kind="keys"))
        expect([x for x in self.versions if f"fired{x}" in events], self.versions, "revocations")


class Figures(Probe):
    parts = "monitor traffic series usage live capacity"
    may_lag = True

    def check(self, node: int) -> None:
        ask = self.world.ask
        expect('troupe_cluster_members{state="alive"} 3'
               in self.world.http(node, "GET", "/metrics").text, True, "three members in /metrics")
        expect("post.Desk" in str(ask(node, "traffic")), True, "calls in the traffic")
        for command in "live", "usage", "series calls":  # A minute may not have ended yet.
            expect([x for x in ask(node, command)["problems"] if "no node has written" not in x],
                   [], f"problems of {command}")
        expect(ask(node, "capacity"), [], "probes of capacity")


PROBES = Members, Replicas, Slots, Backups, Alerts, Journal, Figures
