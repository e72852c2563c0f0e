"""sql_shop_test.py describes the arguments and the output."""

import json
import os
import signal
import sys
from collections.abc import Callable
from importlib import import_module

import django
from django.conf import settings
from django.core.management import call_command
from django.db import connection

REFUSED = 1235


def die_after(commits: int) -> None:
    commit = connection.commit

    def counted() -> None:
        nonlocal commits
        commit()
        commits -= 1
        if commits == 0:
            os.kill(os.getpid(), signal.SIGKILL)
    connection.commit = counted


def outcome(operation: Callable[[], object]) -> dict[str, object]:
    try:
        return {"answer": operation()}
    except Exception as why:  # A wrong answer can raise anything within Django.
        return {"refused" if why.args[:1] == (REFUSED,) else "failed": repr(why)}


def survey(*left_out: str) -> dict[str, object]:
    operations = import_module("sql_shop_django.operations").OPERATIONS
    return {name: outcome(x) for name, x in operations.items() if name not in left_out}


def main(port: str, database: str, calls: str) -> None:
    settings.configure(
        INSTALLED_APPS=["sql_shop_django"], DEFAULT_AUTO_FIELD="django.db.models.BigAutoField",
        DATABASES={"default": {"ENGINE": "django.db.backends.mysql", "HOST": "127.0.0.1",
                               "PORT": port, "NAME": database, "USER": "app", "PASSWORD": "a"}})
    django.setup()  # Models can be imported only after it.
    functions = {**vars(import_module("sql_shop_django.flows")),
                 "die after": die_after, "survey": survey,
                 "migrate": lambda: call_command("migrate", run_syncdb=True, verbosity=0)}
    print(json.dumps([functions[name](*rest) for name, *rest in json.loads(calls)], default=str))


main(*sys.argv[1:])
