"""The shop of docs/sql/shop.md runs on two groups without `sql.transactions = "several"`, once
with Django and once with Sequelize. The script prints the share of refused operations.

Both programs take a port, a database, and a list of calls in JSON. They print the list of results.
The call "die after" makes a program kill itself after so many commits. "survey" tries all
operations but the named ones, and gives `answer`, `refused` or `failed` for each.
"""

import json
import signal
import sys
import unittest
from pathlib import Path
from typing import Any

from integration.lib import TIMEOUT, main, node_environment, release_ports, run_program, wait_until
from integration.sql.sharded_groups import ShardedGroups

HERE = Path(__file__).resolve().parent
PYTHON = sys.executable
LAYOUT = ["users --global", "products --global",
          *(f"{x} --key user_id" for x in ("wallets", "cart_items", "orders", "order_items"))]
# The columns without generated ids.
CONTENTS = {"order_items": "user_id, product_id, units", "orders": "user_id, state, total",
            "cart_items": "user_id, product_id, units", "wallets": "balance",
            "reservations": "state", "stock": "units", "products": "name, price", "users": "name"}
USERS = range(1, 9)  # Each slot has some.
# Each user has an order for a desk, with the user's number, and two lamps and a desk in the cart.
ROWS = """
insert into products (id, name, price) values (1, 'lamp', 10), (2, 'desk', 50), (3, 'pen', 1);
insert into stock (product_id, units) values (1, 9), (2, 20), (3, 20);
""" + "".join(f"""
insert into users (id, name) values ({x}, 'user {x}');
insert into wallets (user_id, balance) values ({x}, 100);
insert into orders (id, user_id, state, total) values ({x}, {x}, 'placed', 50);
insert into order_items (user_id, order_id, product_id, units) values ({x}, {x}, 2, 1);
insert into reservations (order_id, state) values ({x}, 'taken');
insert into cart_items (user_id, product_id, units) values ({x}, 1, 2), ({x}, 2, 1);
""" for x in USERS)
# docs/sql/shop.md lists these and the others of each program, with their remedies.
REFUSED = {"find orders by product", "find users without orders",
           "place with stock in one transaction", "expire the orders of all users"}


class Shops(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.addClassCleanup(release_ports)
        cls.cluster = cls.enterClassContext(ShardedGroups(spare=1))
        cls.single = cls.cluster.start_server()
        cls.cluster.servers.sql(cls.single, "create user app@'127.0.0.1' identified by 'a';"
                                            "grant all on *.* to app@'127.0.0.1'")

    def test_django(self) -> None:
        if run_program(PYTHON, "-c", "import django, MySQLdb").returncode != 0:
            self.skipTest("Django needs the packages python3-django and python3-mysqldb")
        self.program, self.environment = [PYTHON, "-B", "-m", "sql_shop_django"], None
        self.check("django", REFUSED | {"delete a user with all rows"})

    def test_sequelize(self) -> None:
        self.program = ["node", "sql_shop_sequelize/shop.js"]
        self.environment = node_environment("sql/sql_shop_sequelize")
        if not self.environment:
            self.skipTest("Sequelize is not installed")
        self.check("sequelize", REFUSED | {"show an order with its items"})

    def check(self, name: str, refused: set[str]) -> None:
        with self.subTest("operations"):
            self.open_shop(name)
            self.check_operations(refused)
        with self.subTest("order flows"):
            self.open_shop(f"{name}_flows")
            self.check_flows()

    def open_shop(self, database: str) -> None:
        self.database = database
        # So the users 7 and 8 are not in the group with the stock.
        self.cluster.ask(f"sql place {database} g1")
        self.cluster.shard(database, *LAYOUT)
        self.call(["migrate"])
        self.sql(ROWS)

    def sql(self, statements: str) -> list[str]:
        return self.cluster.sql(statements, self.database).splitlines()

    def call(self, *calls: list[object], port: int = 0, code: int = 0) -> Any:
        """The result of the last call."""
        ran = run_program(*self.program, port or self.cluster.port, self.database,
                          json.dumps(calls), cwd=HERE, env=self.environment, timeout=3 * TIMEOUT)
        self.assertEqual(ran.returncode, code, ran.stderr)
        return json.loads(ran.stdout)[-1] if code == 0 else None

    def check_operations(self, expected: set[str]) -> None:
        """An operation does what it does on a single server, or is refused and changes nothing."""
        seen = self.call(["survey"])
        refused, failed = ({x for x in seen if how in seen[x]} for how in ("refused", "failed"))
        print(f"\n{self.database}: {len(refused)} of {len(seen)} operations are refused "
              f"({len(refused) / len(seen):.0%}), and {len(failed)} fail",
              *(f"{x}: {seen[x]}" for x in sorted(refused | failed)), sep="\n  ", flush=True)
        self.assertEqual((failed, refused), (set(), expected))

        servers, use = self.cluster.servers, f"use {self.database};"
        port = servers.ports[self.single]
        servers.sql(self.single, f"create database {self.database}")
        self.call(["migrate"], port=port)
        servers.sql(self.single, use + ROWS)
        self.assertEqual({x: seen[x] for x in seen if x not in refused},
                         self.call(["survey", *refused], port=port))
        everything = "".join(f"select '{table}', {x} from {table} order by {x};"
                             for table, x in CONTENTS.items())
        self.assertEqual(self.sql(everything),
                         servers.sql(self.single, use + everything).splitlines())

    def shows(self, states: list[str], lamps: int, spent: int) -> None:
        """`states` are those of the new orders, by user."""
        self.assertEqual(
            self.sql(f"select state from orders where id > {USERS[-1]} order by user_id;"
                     "select units from stock where product_id = 1;"
                     "select sum(100 - balance) from wallets"), [*states, str(lamps), str(spent)])

    def kill_in(self, call: list[object], commits: int) -> None:
        self.call(["die after", commits], call, code=-signal.SIGKILL)

    def check_flows(self) -> None:
        self.call(["place", 1], ["place", 2])
        self.kill_in(["place", 3], commits=1)
        self.kill_in(["place", 4], commits=2)
        self.shows(["placed", "placed", "new", "new"], lamps=3, spent=0)
        self.cluster.restart_node(0)
        wait_until(lambda: self.cluster.client("select count(*) from orders", self.database)
                   .returncode == 0, "the port")
        self.call(["recover"], ["place", 5])
        self.shows(["placed"] * 4 + ["sold out"], lamps=1, spent=0)

        orders = [*map(int, self.sql("select max(id) from orders group by user_id "
                                     "order by user_id limit 4"))]
        self.call(*(["pay", x] for x in orders), ["cancel", orders[1]])
        self.kill_in(["cancel", orders[2]], commits=1)
        self.kill_in(["cancel", orders[3]], commits=2)
        self.shows(["paid", "cancelled", "cancelling", "cancelling", "sold out"], lamps=5, spent=70)
        self.assertEqual(self.call(["recover"], ["history", 4]),
                         [["cancelled", 70, ["desk", "lamp"]], ["placed", 50, ["desk"]]])
        self.shows(["paid"] + ["cancelled"] * 3 + ["sold out"], lamps=7, spent=70)
        self.cluster.ask(f"sql check {self.database}")


if __name__ == "__main__":
    main()
