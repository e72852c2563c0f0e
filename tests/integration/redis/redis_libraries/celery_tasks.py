"""The application of Celery in redis_libraries_test.py."""

import os

from celery import Celery

URL = os.environ["REDIS_URL"]
app = Celery("celery_tasks", broker=URL, backend=f"{URL}/1")


@app.task
def add(a, b):
    return a + b


@app.task
def total(numbers):
    return sum(numbers)
