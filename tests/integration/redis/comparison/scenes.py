"""Comparisons that need a second connection, or the reply to an earlier command.

Each function gets both servers and the workload.
"""

import time

from .arguments import key_of
from .forms import name_of
from .frames import Plain, Transaction
from .servers import Mismatch
from .state import compare_value
from .wire import DEADLINE, elements, leaves
from .workload import fixed_step


def exchange_dumps(servers, workload):
    """Each server takes over the value that the other one has dumped."""
    arguments = workload.arguments
    key = arguments.hll() if arguments.chance(0.1) else arguments.any_key()
    if servers.ask("EXISTS", key)[1] == 0:
        return
    dumps = [x.ask("DUMP", key) for x in servers.connections]
    replies = [x.ask("RESTORE", key, 0, dump[1], "REPLACE")
               for x, dump in zip(servers.connections, reversed(dumps))]
    if replies != [("+", b"OK")] * 2:
        raise Mismatch("restore", f"RESTORE of the other's DUMP {key}: {replies}, {dumps!r:.600}")
    compare_value(servers, key)


def let_expire(servers, workload):
    key = workload.arguments.key()
    servers.ask("PEXPIRE", key, 2)
    deadline = time.monotonic() + DEADLINE
    while any(x.ask("EXISTS", key)[1] for x in servers.connections):
        if time.monotonic() > deadline:
            raise Mismatch("pexpire", f"{key} does not expire")
        time.sleep(0.002)


def watch(servers, workload):
    draw = workload.random
    key, other = key_of("watched"), key_of("unwatched")
    fill, change, look = draw.choice([
        (["SET", key, 1], ["INCR", key], ["GET", key]),
        (["HSET", key, *range(400)], ["HSET", key, 2, "new"], ["HGET", key, 2]),
        (["RPUSH", key, *range(900)], ["LSET", key, 450, "new"], ["LINDEX", key, 450]),
        (["SADD", key, *range(900)], ["SREM", key, 450], ["SADD", key, 450]),
        (["ZADD", key, *range(900)], ["ZINCRBY", key, 1, 451], ["ZREM", key, "none"]),
        (["XADD", key, "1-1", "f", 1], ["XADD", key, "2-*", "f", 1], ["XLEN", key]),
        (["EXISTS", key], ["SET", key, 1], ["DEL", key]),
    ])
    servers.ask(*fill)
    servers.ask("WATCH", key, *draw.choice([[], [key_of("absent")]]))
    with servers.another() as second:
        draw.choice([servers, second]).ask(*draw.choice([
            change, change, look, look, ["SET", other, 1], ["DEL", key], ["PERSIST", key],
            ["EXPIRE", key, 100_000], ["RENAME", key, other],
            ["EVAL", "redis.call('set', KEYS[1], 1)", 1, key_of("absent")]]))
        second.ask("DEL", key_of("absent"))
    if draw.random() < 0.2:
        servers.ask("UNWATCH")
    servers.run([Transaction([fixed_step(["SET", other, 2])])])
    servers.ask("DEL", key, other)


def wake_waiter(servers, workload):
    """The replies are the same whether the waiter or the writer arrives first."""
    key, other = key_of("awaited"), key_of("taken")
    pushed, scored = ["RPUSH", key, "a", "b"], ["ZADD", key, 1, "a", 2, "b"]
    added = ["XADD", key, "5-1", "f", 1]
    wait, write = workload.random.choice([
        (["BLPOP", other, key, 0], pushed),
        (["BRPOP", key, 30], pushed),
        (["BLMOVE", key, other, "LEFT", "RIGHT", 0], pushed),
        (["BLMPOP", 0, 1, key, "RIGHT", "COUNT", 5], pushed),
        (["BZPOPMAX", key, 0], scored),
        (["BZMPOP", 0, 2, other, key, "MIN", "COUNT", 5], scored),
        (["XREAD", "BLOCK", 0, "STREAMS", key, "0"], added),
    ])
    with servers.another() as waiter:
        waiter.send(*wait)
        servers.ask("EXISTS", key)
        servers.ask(*write)
        waiter.receive(*wait)
    servers.ask("DEL", key, other)


def publish(servers, workload):
    draw = workload.random
    channels = [key_of(f"news{i}") for i in range(3)]
    prefix = draw.choice(["", "P", "S"])
    names = [key_of("news*"), key_of("news[01]")] if prefix == "P" else channels
    with servers.another() as subscriber:
        for _ in range(6):
            words = [prefix + draw.choice(["SUBSCRIBE", "SUBSCRIBE", "UNSUBSCRIBE"]),
                     *draw.choices(names, k=draw.randint(1, 2))]
            subscriber.send(*words)
            for _ in words[1:]:
                subscriber.receive(*words)
            subscriber.ask(*draw.choice([["PING"], ["PING", "x"], ["GET", key_of("absent")]]))
            sharded = "SHARD" if prefix == "S" else ""
            servers.ask("PUBSUB", *draw.choice([[f"{sharded}CHANNELS", key_of("news*")],
                                                [f"{sharded}NUMSUB", *channels]]))
            words = ["SPUBLISH" if prefix == "S" else "PUBLISH", draw.choice(channels), "text"]
            count = servers.ask(*words)[1]
            ours, theirs = (sorted(repr(x.read()) for _ in range(count))
                            for x in subscriber.connections)
            if ours != theirs:
                raise Mismatch("publish", f"{words}: troupe delivers {ours}, and Redis {theirs}")
        subscriber.ask("RESET")


def find_keys(servers, workload):
    """Both find the same keys in a command."""
    steps = filter(None, (workload.step(0, False) for _ in range(20)))
    commands = [x.commands[0] for x in steps if name_of(x.commands[0]) not in ("ping", "echo")]
    for words in commands:
        if elements(servers.connections[1].ask("COMMAND", "GETKEYS", *words)):
            servers.run([Plain([fixed_step(["COMMAND", "GETKEYS", *words])])])


def compare_descriptions(servers, names):
    """The commands have the same number of arguments, and their keys at the same places."""
    for name in names:
        ours, theirs = (elements(elements(x.ask("COMMAND", "INFO", name))[0])
                        for x in servers.connections)
        ours, theirs = ([leaves(x[i]) for i in (0, 1, 3, 4, 5)] for x in (ours, theirs))
        if ours != theirs:
            yield f"COMMAND INFO {name}: troupe has {ours}, and Redis {theirs}"


# Each scene, with the group that selects it.
SCENES = [(exchange_dumps, "keys"), (exchange_dumps, "keys"), (let_expire, "keys"),
          (watch, "connection"), (wake_waiter, "connection"), (publish, "connection"),
          (find_keys, "connection")]

# What scenes, frames and rounds compare, beyond the forms.
FURTHER_COMMANDS = """
    command|getkeys command|info config|set flushall hello multi psubscribe pubsub|channels
    pubsub|numsub pubsub|shardchannels pubsub|shardnumsub punsubscribe reset ssubscribe subscribe
    sunsubscribe unsubscribe watch client|unblock""".split()
