"""Starts the provider in Python, and registers it."""

import sys
from pathlib import Path

from cluster import SQL_PORT, Cluster
from machines import PUBLIC_ADDRESS, Machine, Process, run, wait_until
from sandbox import WORK
from shop import SOURCES

HERE = Path(__file__).resolve().parent
GENERATED = WORK / "protos"
DESCRIPTORS = GENERATED / "shop.pb"
PORT = 50051
SERVICE = "shop.Warehouse"


def start_provider(machine: Machine, cluster: Cluster, sql_password: str) -> Process:
    """Returns when the cluster keeps the events for it."""
    GENERATED.mkdir()
    public = HERE.parents[1] / "apps" / "kit" / "include"
    protoc = ["protoc", f"-I{SOURCES}", f"-I{public}"]
    run(*protoc, "--include_imports", f"-o{DESCRIPTORS}", "shop.proto")
    run(*protoc, f"--python_out={GENERATED}", "shop.proto",
        *(x.relative_to(public) for x in sorted(public.glob("troupe/*.proto"))))
    address = f"{machine.address}:{PORT}"
    process = machine.start(
        "provider", sys.executable, HERE / "books_server.py", address, PUBLIC_ADDRESS, SQL_PORT,
        variables={"PYTHONPATH": str(GENERATED), "SQL_PASSWORD": sql_password})
    cluster.wait_until_whole()
    cluster.shell(f"provider add {address} --descriptors {DESCRIPTORS} --service {SERVICE}")
    wait_until(lambda: SERVICE in [x["service"] for x in cluster.shell("subscriptions")],
               "the subscription of the provider", 0.4)
    return process
