#!/usr/bin/python3
"""Opens the shop for an hour. Pieces that earlier runs have sold are replaced by new ones."""

import argparse
import http.client
import json
import sys
import time
from contextlib import closing
from pathlib import Path
from typing import Any

LENGTH = 3600  # Seconds of the sale.
PATIENCE = 60  # Seconds for nodes that have just started.


def call(node: str, method: str, request: dict[str, Any]) -> dict[str, Any]:
    """Returns the reply, or the shop's refusal, which has a `code`."""
    begin = time.monotonic()
    while True:
        with closing(http.client.HTTPConnection(node, timeout=PATIENCE)) as connection:
            connection.request("POST", f"/svc/{method}", json.dumps(request),
                               {"Connect-Timeout-Ms": "10000"})
            response = connection.getresponse()
            reply: dict[str, Any] = json.load(response)
        if response.status < 500 or time.monotonic() - begin > PATIENCE:
            return reply
        time.sleep(0.2)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("node", help="HOST:PORT of a node's HTTP port")
    parser.add_argument("sale", type=Path, help="the request for shop.Office.Open")
    parser.add_argument("opens", type=int, help="seconds since 1970")
    options = parser.parse_args()
    sale = json.loads(options.sale.read_text(encoding="utf-8"))
    sale.update(opens_ms=options.opens * 1000, closes_ms=(options.opens + LENGTH) * 1000)
    for item in sale["items"]:
        item["stock"] += call(options.node, "shop.Item/Books", {"item": item["id"]}).get("sold", 0)
    reply = call(options.node, "shop.Office/Open", sale)
    if "code" in reply:
        sys.exit(f"the shop does not open: {reply['why']}")


if __name__ == "__main__":
    main()
