"""Probes of who may do what."""

import tempfile
import time
from pathlib import Path

import jwt

from integration.lib import RespError

from .probe import Needs, Probe, Restore, expect
from .world import DAY, HOST, LINK, Refused, World


def is_admitted(world: World, node: int, password: str, *command: str) -> bool:
    try:
        with world.redis(node, password) as client:
            client.command(*command)
    except RespError as why:
        if str(why).startswith(("WRONGPASS", "NOPERM")):
            return False
        raise
    return True


class RevokedKeys(Probe):
    parts = "keys"
    entries = "revoked-keys"
    needs = Needs.NODE
    restore = Restore.NEWER

    def write(self, version: int) -> None:
        self.world.key(f"fired{version}")
        self.world.ask(1, f"revoke fired{version}")

    def check(self, node: int) -> None:
        names = "admin", *(f"fired{x}" for x in self.versions)
        expect([x for x in names if is_admitted(self.world, node, self.world.key(x), "PING")],
               ["admin"], "admitted")


class Rights(Probe):
    entries = "rights"
    needs = Needs.NODE

    def write(self, version: int) -> None:
        self.world.ask(1, f"rights set guest read=page{version}")

    def check(self, node: int) -> None:
        def may_read(version: int) -> bool:
            try:
                return is_admitted(self.world, node, self.world.key("guest"), "GET",
                                   f"page{version}")
            except RespError as why:  # Only a permitted command waits for a master.
                if str(why).startswith(("TRYAGAIN", "CLUSTERDOWN")):
                    return True
                raise

        near = range(self.version - 1, self.version + 2)
        expect(list(filter(may_read, near)), [self.version], "readable pages")


class Issuers(Probe):
    parts = "issuers"
    entries = "issuers"
    needs = Needs.NODE

    def prepare(self) -> None:
        self.world.run("openssl", "genpkey", "-algorithm", "ed25519", "-out", "signer.pem")
        self.public_key = self.world.run("openssl", "pkey", "-in", "signer.pem", "-pubout")

    def write(self, version: int) -> None:
        self.world.ask(1, "issuers set", f"""[[issuer]]
            name = "login"
            issuer = "https://login.test"
            audience = "shop{version}"
            public_key = '''{self.public_key}'''""")

    def check(self, node: int) -> None:
        for version in range(self.version - 1, self.version + 2):
            token = jwt.encode(
                {"iss": "https://login.test", "aud": f"shop{version}", "sub": "ann",
                 "exp": int(time.time()) + DAY},
                (self.world.folder / "signer.pem").read_text("ascii"), "EdDSA")
            expect(is_admitted(self.world, node, token, "PING"), version == self.version,
                   f"admission of the audience {version}")


class JoinTokens(Probe):
    """Each token is made before an event or a backup, and used after it."""

    parts = "join"
    entries = "join-tokens"
    restore = Restore.OUTSIDE

    def prepare(self) -> None:
        self.unused: dict[tuple[int, int], str] = {}  # By the clock and cluster that accept it.

    def gets_key(self, node: int, token: str) -> bool:
        """The machine's node finds a port taken, so the cluster gets no further member."""
        with tempfile.TemporaryDirectory(dir=self.world.folder) as machine:
            try:
                self.world.run(
                    self.world.program, "join", f"{HOST}:{LINK + node}", "--dir", machine,
                    "--address", HOST, "--set", f"front.listen={HOST}:{LINK + node}",
                    "--set", "limits.disk_reserve=40MiB", "--timeout", "4s", TROUPE_TOKEN=token)
            except Refused as why:
                if Path(machine, "cluster/cluster.key").exists():
                    return True
                if any(x in str(why) for x in ("was used by", "has expired", "is not known")):
                    return False
                raise
        raise AssertionError("a further node has joined")

    def write(self, version: int) -> None:
        now = self.world.seconds_behind, self.world.cluster_number
        self.used = self.unused.pop(now, None) or self.world.ask(1, "token")[0]["token"]
        self.was_accepted = self.gets_key(1, self.used)
        self.unused[now] = self.world.ask(1, "token")[0]["token"]

    def check(self, node: int) -> None:
        expect(self.gets_key(node, self.used), False, "a used token gets the cluster key")
        expect(self.was_accepted, True, "its first use has got the key")


PROBES = RevokedKeys, Rights, Issuers, JoinTokens
