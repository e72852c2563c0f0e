"""Watches which machine has the public address, as their kernels report it."""

import subprocess
import threading
import time
from collections.abc import Iterable

from history import Tenure
from machines import PUBLIC_ADDRESS, Machine, wait_until


class AddressWatch:
    def __init__(self, machines: Iterable[Machine]) -> None:
        self.tenures: list[Tenure] = []
        for machine in machines:
            threading.Thread(target=self.watch, args=[machine], daemon=True).start()

    def watch(self, machine: Machine) -> None:
        present = None
        with subprocess.Popen([*machine.inside, "ip", "-oneline", "monitor", "address"],
                              stdout=subprocess.PIPE, text=True) as monitor:
            assert monitor.stdout
            for line in monitor.stdout:
                if f" {PUBLIC_ADDRESS}/" not in line:
                    continue
                if present and line.startswith("Deleted"):
                    present.end = time.monotonic()
                    present = None
                elif not present and not line.startswith("Deleted"):
                    present = Tenure(machine.name, time.monotonic())
                    self.tenures.append(present)

    def holder(self) -> str:
        def only_holder() -> str | None:
            holders = [x.node for x in self.tenures if x.end is None]
            return holders[0] if len(holders) == 1 else None
        return wait_until(only_holder, "one node with the public address", 0.05)

    def wait_for_move(self, former: str) -> str:
        return wait_until(
            lambda: next((x.node for x in self.tenures if x.end is None and x.node != former),
                         None), f"the address to leave {former}", 0.05)
