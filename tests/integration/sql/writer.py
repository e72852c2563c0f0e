"""Writes numbers into a table through troupe, and notes which ones were acknowledged.

writer.py PORT FILE

For each line of input, it prints the pauses: the times without an acknowledged write, in
seconds, each with the time of its end. When the input ends, FILE has the numbers.
"""

import json
import sys
import threading
import time

import pymysql

THREADS = 4
PAUSE_MIN = 0.03  # Each thread writes every 10 ms.

port, path = int(sys.argv[1]), sys.argv[2]
acknowledged, unsure, pauses = [], [], []
last = [time.time()]
ended = threading.Event()
written = threading.Event()
lock = threading.Lock()


def note(number):
    with lock:
        now = time.time()
        if now - last[0] > PAUSE_MIN:
            pauses.append([now - last[0], now])
        last[0] = now
        acknowledged.append(number)
    written.set()


def write(thread):
    number = thread * 10_000_000
    connection = None
    while not ended.is_set():
        number += 1
        try:
            connection = connection or pymysql.connect(
                host="127.0.0.1", port=port, user="app", password="a", database="app",
                autocommit=True)
            with connection.cursor() as cursor:
                cursor.execute("insert into written values (%s)", (number,))
            note(number)
            time.sleep(0.01)
        except pymysql.MySQLError:
            unsure.append(number)
            connection = None
            time.sleep(0.05)


threads = [threading.Thread(target=write, args=(i,)) for i in range(THREADS)]
for thread in threads:
    thread.start()
for _ in sys.stdin:
    written.clear()
    if not written.wait(60):  # A pause is known when it has ended.
        print("no write is acknowledged any more", file=sys.stderr)
        break
    with lock:
        print(json.dumps(pauses), flush=True)
ended.set()
for thread in threads:
    thread.join()
with open(path, "w", encoding="utf-8") as file:
    json.dump({"acknowledged": acknowledged, "unsure": unsure}, file)
