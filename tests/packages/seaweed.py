"""SeaweedFS as an S3 server, and a relay that counts what is uploaded to it.

Both use fixed ports, so call enter_loopback_network() first."""

import contextlib
import ctypes
import json
import os
import socket
import subprocess
import sys
import threading

KEY_ID, KEY = "TROUPETEST", "a/test+secret"
PORT, RELAY_PORT = 8333, 8334
# Their defaults, such as 19333, are among the ports that tests give to nodes.
GRPC_PORTS = {"master": 8341, "volume": 8342, "filer": 8343, "s3": 8344}
CLONE_NEWNET = 0x40000000


def enter_loopback_network():
    """Moves this process into a network that has nothing else. It must have no further threads."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        sys.exit(f"cannot make a network namespace: {os.strerror(ctypes.get_errno())}")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


class Seaweed:
    def __init__(self, weed, rclone, folder):
        self.weed, self.rclone_program, self.folder = weed, rclone, folder
        self.process = None
        folder.mkdir()
        (folder / "identities.json").write_text(json.dumps({"identities": [{
            "name": "troupe", "credentials": [{"accessKey": KEY_ID, "secretKey": KEY}],
            "actions": ["Admin", "Read", "Write", "List"]}]}), encoding="utf-8")

    def start(self):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                [self.weed, "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3",
                 f"-s3.port={PORT}", "-s3.config=identities.json", "-master.telemetry=false",
                 "-master.volumeSizeLimitMB=512", "-volume.max=40",
                 *(f"-{part}.port.grpc={port}" for part, port in GRPC_PORTS.items())],
                cwd=self.folder, stdout=log, stderr=log,
                env={"HOME": str(self.folder), "TMPDIR": str(self.folder)})

    def kill(self):
        self.process.kill()
        self.process.wait()

    def rclone(self, *arguments):
        """The remote is "store:"."""
        settings = {"TYPE": "s3", "PROVIDER": "SeaweedFS", "ENDPOINT": f"http://127.0.0.1:{PORT}",
                    "ACCESS_KEY_ID": KEY_ID, "SECRET_ACCESS_KEY": KEY}
        return subprocess.run(
            [self.rclone_program, "--config", os.devnull, "--retries=1", "--low-level-retries=1",
             *arguments], capture_output=True, text=True, timeout=600, check=False,
            env={"HOME": str(self.folder), "AWS_EC2_METADATA_DISABLED": "true",
                 **{f"RCLONE_CONFIG_STORE_{name}": x for name, x in settings.items()}})

    def is_writable(self):
        if self.process.poll() is not None:
            raise AssertionError((self.folder / "log").read_text(encoding="utf-8")[-3000:])
        return self.rclone("copy", "--ignore-times", self.folder / "identities.json",
                           "store:backups/probe").returncode == 0


class Relay:
    def __init__(self):
        self.uploaded_bytes = 0
        self.alarm = None  # A number of bytes, and what to call before more are passed on.
        self.lock = threading.Lock()
        self.listener = socket.create_server(("127.0.0.1", RELAY_PORT))
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        with client, contextlib.suppress(OSError), \
                socket.create_connection(("127.0.0.1", PORT)) as server:
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            replies = threading.Thread(target=self.copy, args=(server, client, False), daemon=True)
            replies.start()
            self.copy(client, server, True)
            replies.join()

    def copy(self, source, target, counts):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                if counts:
                    self.count(len(data))
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def count(self, size):
        with self.lock:
            self.uploaded_bytes += size
            if self.alarm and self.uploaded_bytes >= self.alarm[0]:
                self.alarm[1]()
                self.alarm = None
