"""What the tests of backups share."""

import json
import signal
import subprocess

from integration.lib import (TIMEOUT, TROUPE, Connection, LocalClusterTest, environment,
                             free_base_port, troupe, wait_until)


def send_all(address, commands):
    """Returns the replies."""
    replies = []
    with Connection(address, TIMEOUT) as client:
        for i in range(0, len(commands), 200):
            some = commands[i:i + 200]
            client.socket.sendall("".join(" ".join(map(str, x)) + "\r\n" for x in some).encode())
            replies += [client.read() for _ in some]
    return replies


class BackedUpTest(LocalClusterTest):
    def another_cluster(self, name, nodes, *arguments, base=None):
        directory = self.folder / name
        self.addCleanup(troupe, "down", "--dir", directory)
        self.succeeds(troupe("up", "--dir", directory, "--nodes", nodes,
                             "--base-port", base or free_base_port(), *arguments))
        return json.loads((directory / "nodes.json").read_text(encoding="utf-8"))

    def ask(self, node, command):
        run = troupe("shell", "--connect", node["link"], "--json", "-c", command)
        return json.loads(self.succeeds(run).stdout)

    def call(self, node, service, method, **request):
        return self.ask(node, f"call {service} {method} {json.dumps(request)}")["reply"]

    def back_up(self, node, name="backup"):
        self.succeeds(troupe("backup", "--connect", node["link"], "--to", self.folder / name))
        return self.folder / name

    def restore(self, node, backup, *flags):
        return troupe("restore", "--connect", node["link"], "--from", backup, *flags)

    def start(self, *arguments):
        return self.spawn(TROUPE, *arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, env=environment(TMPDIR=str(self.folder)))

    def stop_at(self, process, beginning):
        """Suspends the process when it has printed such a line."""
        lines = []
        for line in process.stdout:
            lines.append(line)
            if line.startswith(beginning):
                process.send_signal(signal.SIGSTOP)
                return
        self.fail(f"no line begins with {beginning}: {lines}")

    def finish(self, process):
        """Lets a process continue, and returns the rest of its output."""
        process.send_signal(signal.SIGCONT)
        output = process.stdout.read()
        self.assertEqual(process.wait(TIMEOUT), 0, output)
        return output

    def wait_for_masters(self, node):
        wait_until(lambda: all(x.get("master") for x in self.ask(node, "shards")), "masters")
