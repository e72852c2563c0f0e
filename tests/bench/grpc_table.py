"""h2load calls a service in C++ and gRPC's own server, and then that server through a node and
through nginx."""

import contextlib
import re
import struct
import tempfile
import time
from pathlib import Path

from bars import Bar, Bars
from http_table import COMMON, Nginx
from measure import Running, Side, cpu_seconds
from processes import Cluster, Program, fail, free_base_port, run

MESSAGE = struct.pack(">BI", 0, 66) + b"\x0a\x40" + b"x" * 64
STOCK_PATH = "troupe.bench.v1.EchoService/Echo"
LOADS = {"1 call in flight": (1, 1), "64 connections": (64, 1), "4 connections of 16": (4, 16)}

PROXY = COMMON + """
  access_log off;
  upstream app {{
    server 127.0.0.1:{server};
    keepalive 64;
    keepalive_requests 100000000;
  }}
  server {{ listen 127.0.0.1:{port}; return 200; }}
  server {{
    listen 127.0.0.1:{proxy} http2;
    location / {{ grpc_pass grpc://app; }}
  }}
}}
"""


def h2load(url: str, body: Path, load: tuple[int, int], count: int) -> tuple[float, float]:
    """Returns the seconds. A failed call has the status 200, too, but no message."""
    report = run("h2load", "-n", count, "-c", load[0], "-m", load[1], "-d", body,
                 "-H", "te: trailers", "-H", "content-type: application/grpc",
                 "-H", "grpc-timeout: 60S", url)
    if f"({count * len(MESSAGE)}) data" not in report:
        fail(f"calls of {url} have failed: {report}")
    return count / float(re.findall(r"([\d.]+) req/s", report)[0]), 0


def adopt(node: Cluster, port: int, folder: Path) -> None:
    run("protoc", "-I", Path(__file__).parent, "-o", folder / "bench.pb", "bench.proto")
    node.shell(1, f"provider add 127.0.0.1:{port} --descriptors {folder}/bench.pb")
    for _ in range(100):
        if any(x["address"] for x in node.shell(1, "providers")):
            return
        time.sleep(0.1)
    fail("the node does not adopt gRPC's server")


def cost_of(side: Side) -> float:
    before = cpu_seconds(side.processes)
    side.run(10_000)
    return cpu_seconds(side.processes) - before


def bench_grpc(build: Path, bars: Bars) -> None:
    with contextlib.ExitStack() as stack:
        enter = stack.enter_context
        body = Path(enter(tempfile.TemporaryDirectory(prefix="troupe-bench-")), "body")
        body.write_bytes(MESSAGE)
        node = enter(Cluster(build / "tests-bin/service_bench", 1))
        base = free_base_port()
        ports = {"synchronous": base + 1, "callback": base + 2}
        servers = {api: enter(Program(build / "tests-bin/grpc_yardstick", "serve", port, api))
                   for api, port in ports.items()}
        nginx = enter(Nginx(PROXY, base, True, proxy=base + 3, server=ports["callback"]))
        adopt(node, ports["callback"], body.parent)

        def side(name: str, process: Running, port: int, path: str, load: tuple[int, int]) -> Side:
            return Side(name, lambda n: h2load(f"http://127.0.0.1:{port}/{path}", body, load, n),
                        [process])
        for what, load in LOADS.items():
            cheaper = min((side(f"gRPC C++, {api}", servers[api], port, STOCK_PATH, load)
                           for api, port in ports.items()), key=cost_of)
            bars.compare(f"gRPC to a service in C++, {what}",
                         side("troupe", node, node.base + 201, "bench.Echo/Echo", load), cheaper,
                         Bar(1.0, 0.5))
        for what, load in LOADS.items():
            ours = side("troupe", node, node.base + 201, STOCK_PATH, load)
            ours.clients = (servers["callback"],)
            bars.compare(f"gRPC through to a server, {what}", ours,
                         side("nginx `grpc_pass`", nginx, base + 3, STOCK_PATH, load),
                         Bar(1.2, 0.8))
