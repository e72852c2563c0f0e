"""Nodes that are started without `troupe up`, so that any release can run on their data."""

from .local_cluster import free_base_port, wait_until
from .processes import TIMEOUT, Process
from .resp_client import Connection, RespError


class BareNodes:
    """The founders n1 to n<count>, with their data directories in `folder`."""

    def __init__(self, folder, count, shards=2):
        self.folder = folder
        self.shards = shards
        self.numbers = range(1, count + 1)
        self.base = free_base_port()
        self.processes = {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill(*self.processes)

    def link(self, number):
        return f"127.0.0.1:{self.base + number}"

    def resp(self, number):
        return f"127.0.0.1:{self.base + 100 + number}"

    def http(self, number):
        return f"127.0.0.1:{self.base + 200 + number}"

    def data(self, number):
        return self.folder / f"n{number}"

    def log(self, number):
        return (self.folder / f"n{number}.log").read_text(encoding="utf-8")

    def start(self, program, number, *flags):
        founders = ",".join(f"n{x}={self.link(x)}" for x in self.numbers)
        self.processes[number] = Process(
            program, "node", "--name", f"n{number}", "--data-dir", self.data(number),
            "--listen", self.link(number), "--resp", self.resp(number), "--http", self.http(number),
            "--founders", founders, "--shards", self.shards, "--storage.segment_bytes", "4MiB",
            *flags, log=self.folder / f"n{number}.log")

    def wait_until_served(self, number):
        """Until both shards answer through the node."""
        failures = []

        def serves():
            if self.processes[number].poll() is not None:
                raise RuntimeError(f"n{number} has ended:\n{self.log(number)}")
            try:
                with Connection(self.resp(number)) as client:
                    return [client.command("GET", key) for key in "ab"]
            except (OSError, RespError) as why:
                failures[:] = [why]
                return False

        try:
            wait_until(serves, f"n{number} serves")
        except TimeoutError as timeout:
            timeout.add_note(f"{failures}\n{self.log(number)[-6000:]}")
            raise

    def kill(self, *numbers):
        ended = [self.processes.pop(x) for x in numbers]
        for process in ended:
            process.kill()
        for process in ended:
            process.wait(TIMEOUT)

    def stop(self, number):
        self.processes[number].terminate()
        self.processes[number].wait(TIMEOUT)
        return self.processes.pop(number).returncode
