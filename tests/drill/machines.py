"""The machines of a drill: a network namespace each, joined by a bridge."""

import os
import subprocess
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TypeVar

NETWORK = "10.77.0"
PUBLIC_ADDRESS = f"{NETWORK}.100"
STEP_SECONDS_MAX = 120

Process = subprocess.Popen[bytes]
Value = TypeVar("Value")


class Trouble(Exception):
    """A step of the drill has failed, in words."""


def run(*command: object, text: str = "") -> str:
    """Runs a command to its end, with `text` as its input, and returns its output."""
    words = [str(x) for x in command]
    try:
        done = subprocess.run(words, input=text, capture_output=True, text=True, check=False,
                              timeout=STEP_SECONDS_MAX)
    except subprocess.TimeoutExpired as late:
        raise Trouble(str(late)) from None
    if done.returncode != 0:
        raise Trouble(f"{' '.join(words)}: {(done.stderr or done.stdout).strip()}")
    return done.stdout


def wait_until(condition: Callable[[], Value | None], what: str, pause: float = 0.2,
               seconds_max: float = STEP_SECONDS_MAX) -> Value:
    """Returns the first true value of the condition, which may fail until then."""
    deadline = time.monotonic() + seconds_max
    while True:
        last = ""
        try:
            if value := condition():
                return value
        except (Trouble, OSError) as trouble:
            last = f" ({trouble})"
        if time.monotonic() > deadline:
            raise Trouble(f"waited {seconds_max:.0f} s for {what}{last}")
        time.sleep(pause)


def make_bridge() -> None:
    """The drill's own namespace has the bridge, and the address of the buyers."""
    run("ip", "-batch", "-", text=f"""link set lo up
        link add bridge type bridge
        address add {NETWORK}.254/24 dev bridge
        link set bridge up
        """)


class Machine:
    def __init__(self, name: str, number: int, logs: Path) -> None:
        self.name = name
        self.address = f"{NETWORK}.{number}"
        self.logs = logs
        self.inside = ["nsenter", f"--net=/run/netns/{name}"]
        run("ip", "-batch", "-", text=f"""netns add {name}
            link add {name} type veth peer name eth0 netns {name}
            link set {name} master bridge up
            """)
        run(*self.inside, "ip", "-batch", "-", text=f"""link set lo up
            address add {self.address}/24 dev eth0
            link set eth0 up
            """)

    def log(self, name: str) -> Path:
        return self.logs / f"{name}.log"

    def start(self, log: str, *command: object,
              variables: Mapping[str, str] | None = None) -> Process:
        # Linux shares the processor among sessions, so a JVM that starts does not starve a node.
        with self.log(log).open("ab") as file:
            return subprocess.Popen([*self.inside, *map(str, command)], stdout=file, stderr=file,
                                    env={**os.environ, **(variables or {})},
                                    start_new_session=True)
