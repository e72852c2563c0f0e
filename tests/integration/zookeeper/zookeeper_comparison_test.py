"""Random operations get the same answers and events from three nodes and from ZooKeeper."""

import random
from collections import Counter

from integration.lib import LONG, LocalClusterTest, main
from integration.lib.seeds import SEED
from integration.zookeeper import client as zk
from integration.zookeeper.servers import SHORT_RUN, RealZooKeeper, RegistryNodes

OPERATIONS = 50_000 if LONG else 5_000
# ZooKeeper 3.8 keeps one mode for a session and a path, so each session has one kind of watch.
WATCH_MODES = [None, None, None, 0, 1]
BAD_PATHS = ["a", "/a/", "/a/.", "/a/..", "/a\0", "/\x7f", "/\ud7ff\uf8ff", "/😈", "/"]


class Side:
    """The sessions with one system. Zxids and sessions are numbered as they first appear."""

    def __init__(self, ports):
        self.ports = ports
        self.sessions = [zk.Session(self.port(x)) for x in range(len(WATCH_MODES))]
        self.zxids, self.owners, self.history = {0: 0}, {0: 0}, []

    def port(self, number):
        return self.ports[number % len(self.ports)]

    def stat(self, x):
        czxid, mzxid, created, modified, *versions, owner, size, count, pzxid = x.take(
            "qqqqiiiqiiq")
        return ([self.zxids.setdefault(z, len(self.zxids)) for z in (czxid, mzxid, pzxid)],
                created > 0, modified > 0, versions, size, count,
                self.owners.setdefault(owner, len(self.owners)))

    def body(self, code, x):
        result = []
        while code == zk.MULTI and not (head := x.take("i?i"))[1]:
            result.append((head, self.body(head[0], x)))
        if code in (zk.CREATE, zk.CREATE2, zk.CONTAINER, zk.GET, zk.SYNC):
            result.append(x.text())
        if code in (zk.CHILDREN, zk.CHILDREN2):
            result.append(x.names())
        if code in (zk.CREATE2, zk.CONTAINER, zk.GET, zk.SET, zk.EXISTS, zk.CHILDREN2):
            result.append(self.stat(x))
        if code in (-1, zk.ADD_WATCH):
            result.append(x.take("i"))
        return result

    def run(self, who, requests):
        """Sends all at once. Returns for each the error, the body, and the events before it."""
        session, result = self.sessions[who], []
        requests = [(zk.SYNC, "/"), *requests]
        session.send(*requests)
        for request in requests:
            error, x = session.reply()
            body = None if error else self.body(request[0], x)
            result.append((error, body, x.data[x.at:], session.events))
            session.events = []
        self.history.append(session.zxid)
        return result

    def reconnect(self, who, node, is_new):
        former = self.sessions[who]
        if is_new:
            former.ask(zk.CLOSE)
        former.disconnect()
        self.sessions[who] = zk.Session(self.port(node), None if is_new else former)
        assert (self.sessions[who].id == former.id) != is_new


class Requests(random.Random):
    numbered = ()  # Paths of sequential znodes.

    def path(self):
        if self.numbered and self.random() < 0.2:
            return self.choice(self.numbered)
        return "".join("/" + self.choice(["a", "b", "ü€"]) for _ in range(self.randint(1, 3)))

    def write(self, in_multi=False):
        data = self.choice([None, b"", self.randbytes(self.choice([1, 9, 9, 9, 900, 40_000]))])
        version = self.choice([-1, -1, -1, 0, 1])
        mode = self.choices(range(5), [12, 4, 1, 1, 3])[0]
        code = zk.CREATE if in_multi else self.choice([zk.CREATE, zk.CREATE2])
        path = self.choice(BAD_PATHS) if mode < 2 and self.random() < 0.05 else self.path()
        return self.choices(
            [(zk.CONTAINER if mode == 4 else code, path, data,
              zk.OPEN_ACL if self.random() < 0.99 else [], mode),
             (zk.DELETE, self.path(), version), (zk.SET, self.path(), data, version),
             (zk.CHECK, self.path(), version)], [3, 5, 2, in_multi])[0]

    def any(self, mode):
        kind = self.random()
        if kind < 0.4:
            return self.write()
        if kind < 0.5:
            steps = [self.write(True) for _ in range(self.randrange(4))]
            return (zk.MULTI, *((x[0], False, -1, x[1:]) for x in steps), -1, True, -1)
        if kind < 0.55:  # Not checkWatches: ZooKeeper 3.8.0 finds the watches of any session.
            return zk.REMOVE_WATCHES, self.path(), self.randint(1, 3) if mode is None else 3
        if kind < 0.62 and mode is not None:
            return zk.ADD_WATCH, self.path(), mode
        return (self.choice([zk.EXISTS, zk.GET, zk.CHILDREN, zk.CHILDREN2]), self.path(),
                mode is None and self.random() < 0.7)

    def watches(self, mode):
        lists = [[self.path() for _ in range(3)] for _ in range(3)]
        if mode is None:
            return zk.SET_WATCHES, lists
        return zk.SET_WATCHES2, [lists[0] if x == 3 + mode else [] for x in range(5)]


class ComparisonTest(LocalClusterTest):
    maxDiff = 3_000

    def test_random_operations(self):
        real = self.enterContext(RealZooKeeper(
            self.folder, 1, *SHORT_RUN, "-Dzookeeper.forceSync=no",
            "-Dznode.container.checkIntervalMs=86400000"))
        nodes = self.enterContext(
            RegistryNodes(self.folder, 3, "--zookeeper.container_interval", "24h",
                          "--storage.election_timeout", "3s"))
        sides = [Side(x.serve().ports) for x in (nodes, real)]
        try:
            self.compare(sides)
        except ConnectionError:
            print(*(nodes.log(x)[-1_500:] for x in nodes.numbers), sep="\n")
            raise
        finally:
            for session in sides[0].sessions + sides[1].sessions:
                session.disconnect()

    def compare(self, sides):
        # Which of two errors wins is too rare for random operations.
        twice_wrong = [(zk.CREATE, path, b"", [], 0) for path in BAD_PATHS]
        self.assertEqual(*(x.run(0, twice_wrong) for x in sides))
        draw, errors, events = Requests(SEED), Counter(), Counter()
        while errors.total() < OPERATIONS:
            who = draw.randrange(len(WATCH_MODES))
            requests = [draw.any(WATCH_MODES[who]) for _ in range(draw.choice([1, 1, 2, 8]))]
            ours, theirs = (x.run(who, requests) for x in sides)
            for request, a, b in zip(["sync", *requests], ours, theirs, strict=True):
                self.assertEqual(a, b, f"after {errors.total()}, {who}: {str(request)[:300]}")
                events.update(x[0] for x in a[3])
                if request[0] in (zk.CREATE, zk.CREATE2) and request[-1] > 1 and not a[0]:
                    draw.numbered = [*draw.numbered[-5:], a[1][0].decode()]
            errors.update(x[0] for x in ours[1:])
            if draw.random() < 0.03:
                self.reconnect(sides, draw, who)
        print(f"errors: {dict(errors)}, events: {dict(events)}")
        self.assertLessEqual({0, -8, -101, -103, -110, -111, -121}, set(errors))
        self.assertEqual(set(events), {1, 2, 3, 4})

    def reconnect(self, sides, draw, who):
        node, is_new, age = draw.randrange(3), draw.random() < 0.4, draw.randint(1, 40)
        code, lists = draw.watches(WATCH_MODES[who])
        results = []
        for x in sides:
            everybody = range(len(WATCH_MODES))
            before = [x.run(each, []) for each in everybody]
            x.reconnect(who, node, is_new)
            # The ephemeral znodes of a session end in any order.
            after = [sorted(x.run(each, [])[0][3]) for each in everybody]
            results.append(
                (before, after, x.run(who, [(code, zk.Long(x.history[-age:][0]), *lists)])))
        self.assertEqual(*results)


if __name__ == "__main__":
    main()
