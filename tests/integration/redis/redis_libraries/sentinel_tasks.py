"""sentinel_tasks.py add|work ADDRESS...: adds or works tasks of Celery through these sentinels,
until it is killed. Prints "added N" or "worked N". Tasks wait while the file `hold` exists."""

import itertools
import os
import sys
import time

from celery import Celery
from kombu.exceptions import OperationalError

app = Celery("sentinel_tasks", broker=";".join(f"sentinel://{x}" for x in sys.argv[2:]))
# A worker looks for overdue tasks when it connects, and then only every 100 s.
app.conf.broker_transport_options = {"master_name": "mymaster", "visibility_timeout": 1}


@app.task
def count(number: int) -> None:
    while os.path.exists("hold"):
        time.sleep(0.02)
    os.write(1, b"worked %d\n" % number)


def add() -> None:
    for number in itertools.count():
        try:
            count.delay(number)
            os.write(1, b"added %d\n" % number)
        except OperationalError as why:
            print(why, file=sys.stderr)
        time.sleep(0.05)


if sys.argv[1] == "add":
    add()
else:
    app.worker_main(["worker", "-c", "1"])
