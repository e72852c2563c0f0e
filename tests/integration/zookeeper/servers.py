"""Nodes with the ZooKeeper port, and Debian's ZooKeeper as the reference."""

import json

from integration.lib import TROUPE, BareNodes, Process, free_base_port, run_program, wait_until
from integration.zookeeper.client import word

CLASS_PATH = ":".join(f"/usr/share/java/{x}.jar" for x in (
    "zookeeper", "zookeeper-jute", "curator-client", "curator-framework", "curator-recipes",
    "curator-x-discovery", "guava", "slf4j-api", "slf4j-nop"))
SHORT_RUN = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")  # Saves CPU time.


def await_service(ports):
    wait_until(lambda: all("Mode" in word(x, "srvr") for x in ports), f"service at {ports}")


class RegistryNodes(BareNodes):
    def __init__(self, folder, count, *flags, program=TROUPE):
        super().__init__(folder, count)
        folder.mkdir(exist_ok=True)
        # A change of the master closes connections, and raw sessions do not reconnect.
        self.program, self.flags = program, ("--storage.balance_after", "1h", *flags)
        self.ports = [self.base + 50 + x for x in self.numbers]
        self.hosts = ",".join(f"127.0.0.1:{x}" for x in self.ports)

    def serve(self):
        """Starts the nodes that do not run."""
        for x in set(self.numbers) - set(self.processes):
            self.start(self.program, x, "--zookeeper.listen", f"127.0.0.1:{self.ports[x - 1]}",
                       *self.flags)
        for x, process in self.processes.items():
            wait_until(lambda p=process, port=self.ports[x - 1]: p.poll() or word(port, "ruok"),
                       "the port")
            assert process.poll() is None, self.log(x)
        await_service(self.ports)
        return self

    def leader(self):
        return wait_until(lambda: next(
            (x for x in self.processes if "leader" in word(self.ports[x - 1], "srvr")), None),
            "a leader")

    def shell(self, command, *flags):
        done = run_program(self.program, "shell", "--connect", self.link(min(self.processes)),
                           "--json", "-c", command, *flags)
        assert done.returncode == 0, done.stdout + done.stderr
        return json.loads(done.stdout)

    def pids(self):
        return [x.pid for x in self.processes.values()]


class RealZooKeeper:
    def __init__(self, folder, count, *java_flags):
        base = free_base_port()
        self.ports = [base + x for x in range(count)]
        self.processes = []
        peers = "".join(f"server.{x}=127.0.0.1:{base + 10 + x}:{base + 20 + x}\n"
                        for x in range(count) if count > 1)
        for number, port in enumerate(self.ports):
            home = folder / f"zookeeper{number}"
            home.mkdir()
            (home / "myid").write_text(str(number), encoding="ascii")
            (home / "zoo.cfg").write_text(
                f"dataDir={home}\nclientPort={port}\nclientPortAddress=127.0.0.1\ntickTime=2000\n"
                f"initLimit=10\nsyncLimit=5\nmaxClientCnxns=0\nadmin.enableServer=false\n{peers}",
                encoding="utf-8")
            self.processes.append(Process("java", *java_flags, "-cp", CLASS_PATH,
                                          "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                                          home / "zoo.cfg", log=home / "log"))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for x in self.processes:
            x.end()

    def serve(self):
        await_service(self.ports)
        return self

    def pids(self):
        return [x.pid for x in self.processes]
