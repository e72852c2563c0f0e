"""Probes of Redis, web sessions and ZooKeeper."""

import contextlib
import hashlib
from collections.abc import Iterator

from integration.lib import RespError
from integration.zookeeper import client as zk

from .probe import Needs, Probe, Restore, expect
from .world import DAY, ZOOKEEPER, Refused

# A large collection has a row for each element, and a small one is one row.
PADDINGS = {"{small}": "", "{large}": " " * 9000}
ADD_TO_EACH_TYPE = """
if redis.call('SADD', KEYS[1], ARGV[2]) == 0 then return end
redis.call('APPEND', KEYS[2], ARGV[2] .. ' ')
redis.call('HSET', KEYS[3], ARGV[1], ARGV[2])
redis.call('RPUSH', KEYS[4], ARGV[2])
redis.call('ZADD', KEYS[5], ARGV[1], ARGV[2])
redis.call('XADD', KEYS[6], ARGV[1], 'field', ARGV[2])
redis.pcall('XGROUP', 'CREATE', KEYS[6], 'group', 0)
redis.call('XREADGROUP', 'GROUP', 'group', 'reader', 'STREAMS', KEYS[6], '>')
"""
TYPES = "set", "string", "hash", "list", "zset", "stream"


class RedisTypes(Probe):
    parts = "redis data client_tls"

    def write(self, version: int) -> None:
        for database in 0, 1:
            with self.world.redis(1, database=database) as client:
                for tag, padding in PADDINGS.items():
                    client.command("EVAL", ADD_TO_EACH_TYPE, len(TYPES), *(tag + x for x in TYPES),
                                   version, f"{version}{padding}")

    def check(self, node: int) -> None:
        for database in 0, 1:
            with self.world.redis(node, database=database) as client:
                ask = client.command
                for tag in PADDINGS:
                    for kind, values in {
                        "set": sorted(ask("SMEMBERS", f"{tag}set"), key=int),
                        "string": (ask("GET", f"{tag}string") or "").split(),
                        "hash": sorted(ask("HVALS", f"{tag}hash"), key=int),
                        "list": ask("LRANGE", f"{tag}list", 0, -1),
                        "zset": ask("ZRANGE", f"{tag}zset", 0, -1),
                        "stream": [x[1][1] for x in ask("XRANGE", f"{tag}stream", "-", "+")],
                        "pending": [x[0].removesuffix("-0") for x in
                                    ask("XPENDING", f"{tag}stream", "group", "-", "+", 99)],
                    }.items():
                        expect(list(map(int, values)), self.versions, f"{tag}{kind} in {database}")


class Expiry(Probe):
    parts = "clocks"

    def write(self, version: int) -> None:
        if not self.versions:
            with self.world.redis(1) as client:
                client.command("SET", "day", "", "EX", DAY)
                client.command("SET", "week", "", "EX", 7 * DAY)

    def check(self, node: int) -> None:
        with self.world.redis(node) as client:
            expect(client.command("EXISTS", "day"), bool(self.world.seconds_behind), "a day's key")
            expect(round((client.command("TTL", "week") - self.world.seconds_behind) / DAY), 4,
                   "the days left of a week")


class Databases(Probe):
    parts = "redis_databases"
    entries = "redis-databases"

    def write(self, version: int) -> None:
        if not self.versions:
            self.world.ask(1, "redis bind tenant own")
        self.world.ask(1, f"redis limit max_bytes={version}m", set="own", database=0)
        with self.world.redis(1, self.world.key("tenant")) as client:
            expect(client.command("CONFIG", "GET", "maxmemory")[1], f"{version}000000", "budget")
            client.command("SET", "tenant", version)

    def check(self, node: int) -> None:
        with self.world.redis(node, self.world.key("tenant")) as client:
            expect(client.command("GET", "tenant"), str(self.version), "a key of a set")
            expect(client.command("CONFIG", "GET", "maxmemory")[1], f"{self.version}000000",
                   "its budget")


class Statistics(Probe):
    parts = "redis_statistics"

    def write(self, version: int) -> None:
        # A node may keep a count for long, so none must begin before `Databases` has written.
        with self.world.redis(1, self.world.key("tenant")) as client:
            expect(client.command("EXISTS", "tenant"), 1, "the key")

    def check(self, node: int) -> None:
        keys = self.world.ask(node, "redis databases", set="own")["databases"][0].get("keys")
        if keys is None:
            raise Refused("the keys are not counted")
        expect(keys, 1, "the keys that 'redis databases' shows")


class Scripts(Probe):
    parts = "redis_scripts"
    entries = "redis-scripts/*"
    restore = Restore.NEWER

    def write(self, version: int) -> None:
        with self.world.redis(1) as client:
            client.command("SCRIPT", "LOAD", f"return {version}")

    def check(self, node: int) -> None:
        with self.world.redis(node) as client:
            for version in self.versions:
                name = hashlib.sha1(f"return {version}".encode()).hexdigest()
                expect(client.command("EVALSHA", name, 0), version, "a script")


class Notifications(Probe):
    parts = "pubsub"
    entries = "redis-events/*"
    needs = Needs.FREE_DISK
    may_lag = True

    def write(self, version: int) -> None:
        with self.world.redis(1) as client:
            client.command("CONFIG", "SET", "notify-keyspace-events", "$" + "KE"[version % 2])

    def check(self, node: int) -> None:
        with self.world.redis(node) as reader, self.world.redis(1, database=2) as writer:
            reader.command("PSUBSCRIBE", "__key*@2__:*")
            writer.command("SET", "noticed", "")
            reader.socket.settimeout(2)
            expect(reader.read()[-1], ("set", "noticed")[self.version % 2], "the notification")


class Imports(Probe):
    parts = "redis_import"

    def write(self, version: int) -> None:
        # One key with an integer of one byte, and no checksum.
        (self.world.folder / "dump.rdb").write_bytes(
            b"REDIS0009\xfe\0\0\x08imported\xc0%c\xff" % version + bytes(8))
        with self.world.redis(1, database=3) as client, contextlib.suppress(RespError):
            client.command("FLUSHDB")  # An import that was interrupted forbids it.
        self.world.troupe("redis", "import", "dump.rdb", "--into", 3)

    def check(self, node: int) -> None:
        with self.world.redis(node, database=3) as client:
            expect(client.command("GET", "imported"), str(self.version), "the imported key")


class WebSessions(Probe):
    parts = "web_sessions"

    def write(self, version: int) -> None:
        self.world.http(1, "PUT", f"/sessions/0123456789abcdef?idle={7 * DAY}").json()
        self.world.http(1, "PUT", "/sessions/0123456789abcdef/cart", version).json()

    def check(self, node: int) -> None:
        got = self.world.http(node, "GET", "/sessions/0123456789abcdef/cart")
        expect(None if got.status == 404 else got.json(), self.version, "the attribute")


class Znodes(Probe):
    parts = "zookeeper"
    needs = Needs.FREE_DISK
    EXISTS = -110

    @contextlib.contextmanager
    def session(self, node: int) -> Iterator[zk.Session]:
        session = zk.Session(ZOOKEEPER + node, timeout_ms=6000)
        try:
            session.socket.sendall(zk.jute(zk.jute(
                (-4, zk.AUTH, 0, "digest", f"registrar:{self.world.key('registrar')}"))))
            session.message()
            yield session
            session.ask(zk.CLOSE)
        finally:
            session.disconnect()

    def put(self, path: str, data: str) -> None:
        with self.session(1) as session:
            steps = path.split("/")
            for end in range(2, len(steps) + 1):
                expect(session.create("/".join(steps[:end])) or self.EXISTS, self.EXISTS, path)
            expect(session.ask(zk.SET, path, data, -1)[0], 0, path)

    def write(self, version: int) -> None:
        self.put("/config", str(version))

    def check(self, node: int) -> None:
        with self.session(node) as session:
            session.ask(zk.SYNC, "/config")
            error, reply = session.ask(zk.GET, "/config", False)
            expect(error or int(reply.text()), self.version, "the znode")


class DubboProviders(Znodes):
    parts = "dubbo"
    restore = Restore.NEWER
    may_lag = True

    def write(self, version: int) -> None:
        if not self.versions:
            self.world.ask(1, "rights set registrar read=* write=* provide=*")
        self.put(f"/dubbo/shop.Cart/providers/dubbo%3A%2F%2F127.0.0.1%3A{version}%2Fshop.Cart", "")

    def check(self, node: int) -> None:
        listed = self.world.ask(node, "providers shop.Cart")
        expect(sorted(int(x["address"].split(":")[1]) for x in listed), self.versions, "providers")


PROBES = (RedisTypes, Expiry, Databases, Statistics, Scripts, Notifications, Imports, WebSessions,
          Znodes, DubboProviders)
