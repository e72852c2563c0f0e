"""A server of Redis itself, for comparisons and as a source of data."""

import shutil
import subprocess
from typing import Any

from integration.lib import LocalClusterTest, Process, is_listening, wait_until


def start_redis(case: LocalClusterTest, port: int, *flags: object, program: str | None = None,
                **options: Any) -> Process:
    # Debian's redis-tools have this program under another name. The package redis-server would
    # start a server of its own.
    process = case.spawn("redis-server", "--port", port, "--bind", "127.0.0.1", "--save", "",
                         "--dir", case.folder, *flags, stdout=subprocess.DEVNULL,
                         executable=program or shutil.which("redis-check-rdb"), **options)
    wait_until(lambda: is_listening(port), "redis-server")
    return process
