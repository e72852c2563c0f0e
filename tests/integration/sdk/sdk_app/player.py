"""player.py APP [NODES [KEY CA]]: calls nodes, or else a test's cluster, with the typed clients.

Each line of input is a list of calls to make at once, or the seconds by which to advance."""

import importlib
import json
import sys
from concurrent.futures import ThreadPoolExecutor

from google.protobuf.json_format import MessageToDict
from troupe import Connection, Failure
from troupe.testing import Cluster

app, nodes, access_key, ca = (sys.argv + [""] * 3)[1:5]
stubs, classes = (vars(importlib.import_module(x)) for x in (f"{app}_troupe", app))
transport = (Connection(nodes, access_key=access_key, ca=ca.encode() or None) if nodes
             else Cluster(*(x for name, x in classes.items() if f"{name}Base" in stubs)))


def call(path, request, key, timeout):
    service, name = path.split(".")
    method = getattr(stubs[f"{service}Client"](transport), name)
    try:
        return MessageToDict(method(method.method.request(**request), timeout=timeout,
                                    idempotency_key=key, attachments={"lane": "gray"}))
    except (Failure, ValueError) as failure:
        return {"failure": str(failure)}


with ThreadPoolExecutor(16 if nodes else 1) as pool:
    for order in map(json.loads, sys.stdin):
        print(json.dumps(list(pool.map(call, *zip(*order))) if isinstance(order, list)
                         else transport.advance(order)), flush=True)
