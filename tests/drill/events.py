"""What happens to the shop. Each event waits until the others have repaired it, and returns what
shows that it has happened."""

import random
import signal
import time
from collections.abc import Callable
from pathlib import Path
from typing import Literal

from cluster import Node
from history import Event, Signal
from machines import Trouble, run, wait_until
from plan import TAKEOVER_SECONDS, Step
from world import BACKUP, World


def do_without(world: World, step: Step, since: float) -> None:
    """Keeps a node away until the others should have taken over, and do serve the buyers."""
    time.sleep(max(0.0, since + TAKEOVER_SECONDS + step.outage - time.monotonic()))
    world.crowd.wait_for_load()


def note(event: Event, how: Literal["killed", "paused", "stopped"],
         kind: Literal["node", "Tomcat", "MariaDB"], process: str, holder: str = "") -> Signal:
    now = time.monotonic()
    event.signals.append(Signal(how, kind, process, now, now, had_address=holder == process))
    return event.signals[-1]


def kill_node(world: World, step: Step, event: Event) -> str:
    node = world.cluster.node(world.address.holder())
    kill = note(event, "killed", "node", node.name, node.name)
    node.end(signal.SIGKILL)
    kill.end = time.monotonic()
    world.browsers.continue_purchases()
    heir = world.address.wait_for_move(node.name)
    do_without(world, step, kill.begin)
    node.start(world.cluster.program)
    world.cluster.wait_until_whole()
    world.browsers.wait()
    return f"{node.name} was killed, {heir} took the address, and {node.name} returned"


def kill_tomcat(world: World, step: Step, event: Event) -> str:
    tomcat = random.Random(step.seed).choice(world.tomcats)
    kill = note(event, "killed", "Tomcat", tomcat.name)
    tomcat.process.kill()
    tomcat.process.wait()
    kill.end = time.monotonic()
    time.sleep(step.outage)
    tomcat.start()
    tomcat.wait_until_ready()
    wait_until(lambda: any(x.server == tomcat.name and x.begin > kill.end
                           for x in world.history.requests[-200:]), f"requests at {tomcat.name}")
    return f"{tomcat.name} was killed, and serves the same sessions again"


def kill_master(world: World, _step: Step, event: Event) -> str:
    database = world.database
    former = database.wait_until_whole()
    pid = former.pid()
    note(event, "killed", "MariaDB", former.name)
    former.kill()
    wait_until(lambda: former.pid() != pid, f"{former.name} to be started again")
    master = database.wait_until_whole()
    if master is former:
        return f"{former.name} was killed, started by its node, and made the master again"
    return f"{former.name} was killed, {master.name} took over, and {former.name} is its slave"


def pause_node(world: World, step: Step, event: Event) -> str:
    node = random.Random(step.seed).choice(world.cluster.nodes)
    pause = note(event, "paused", "node", node.name, world.address.holder())
    node.process.send_signal(signal.SIGSTOP)
    status = Path(f"/proc/{node.process.pid}/status")
    wait_until(lambda: "(stopped)" in status.read_text(encoding="utf-8"), "the pause", 0.01)
    do_without(world, step, pause.begin)
    node.process.send_signal(signal.SIGCONT)
    pause.end = time.monotonic()
    world.cluster.wait_until_whole()
    return (f"{node.name}{', with the address,' if pause.had_address else ''} stood still for "
            f"{pause.end - pause.begin:.1f} s")


def add_node(world: World, _step: Step, _event: Event) -> str:
    cluster = world.cluster
    node = cluster.add(world.new_machine)
    node.wait_until_caught_up()

    def share() -> int:
        counts = cluster.wait_until_whole()
        return counts[node.name] if max(counts.values()) - min(counts.values()) <= 2 else 0
    return f"{node.name} joined, and got {wait_until(share, f'replicas on {node.name}')} replicas"


def drain_node(world: World, step: Step, _event: Event) -> str:
    cluster = world.cluster
    counts = cluster.wait_until_whole()
    name = random.Random(step.seed).choice([x for x, count in counts.items() if count])
    cluster.shell(f"drain {name}")
    wait_until(lambda: cluster.wait_until_whole()[name] == 0, f"the replicas to leave {name}")
    return f"all {counts[name]} replicas of {name} moved to other nodes"


def upgrade(world: World, step: Step, event: Event) -> str:
    cluster = world.cluster
    is_another = cluster.program != world.programs.next_shop
    former = cluster.call("shop.Office/Version", {})["version"]
    cluster.program = world.programs.next_shop
    nodes = random.Random(step.seed).sample(cluster.nodes, len(cluster.nodes))
    for node in nodes:
        world.crowd.wait_for_load()
        restart(world, node, event)
    versions = {cluster.call("shop.Office/Version", {}, x)["version"] for x in nodes}
    if is_another and former in versions:
        raise Trouble(f"the shop still has the version {former}")
    return (f"{', '.join(x.name for x in nodes)} went from version {former} to "
            + ", ".join(sorted(versions)))


def restart(world: World, node: Node, event: Event) -> None:
    stop = note(event, "stopped", "node", node.name, world.address.holder())
    if code := node.end(signal.SIGTERM):
        raise Trouble(f"{node.name} has ended with {code} after SIGTERM")
    stop.end = time.monotonic()
    node.start(world.cluster.program)
    world.cluster.wait_until_whole()


def backup(world: World, step: Step, _event: Event) -> str:
    node = random.Random(step.seed).choice(world.cluster.nodes)
    world.cluster.command("backup", "--to", BACKUP, at=node)
    run(world.cluster.program, "backup", "verify", BACKUP)
    size = sum(x.stat().st_size for x in BACKUP.rglob("*") if x.is_file())
    return f"{size // 1024} KiB were copied through {node.name}, and verified"


ACTIONS: dict[str, Callable[[World, Step, Event], str]] = {
    "kill-node": kill_node, "kill-tomcat": kill_tomcat, "kill-master": kill_master,
    "pause-node": pause_node, "add-node": add_node, "drain-node": drain_node,
    "upgrade": upgrade, "backup": backup}
