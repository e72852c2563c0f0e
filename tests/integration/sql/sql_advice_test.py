"""`sql check` predicts from a server's general log what the port does after the split, and
`sql explain` shows it."""

import gzip
import unittest

from integration.lib import main
from integration.sql.mysql_client import Client
from integration.sql.sharded_groups import ShardedGroups

ORDERS = ("create table orders (id int auto_increment primary key, user_id int not null, "
          "note varchar(20))")
# With the verdict on the last statement. The keys 1 and 2 are in different slots.
WORK = {
    "insert into orders values (null, 1, 'é')": "one slot",
    "select note\nfrom orders": "all slots",
    "select count(*) from orders": "merged",
    "begin; delete from orders where user_id = 1; delete from orders where user_id = 2":
        "needs several",
    "update orders set user_id = 3 where user_id = 1": "refused"}


class AdviceTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(ShardedGroups(groups=1))

    def fails(self, command, cause):
        ran = self.cluster.shell(command)
        self.assertNotEqual(ran.returncode, 0)
        self.assertIn(cause, ran.stderr)

    def record_log(self):
        self.cluster.create_database("shop")
        self.cluster.sql(ORDERS, "shop")
        self.cluster.direct("g1", "set global general_log_file = 'all.log', general_log = 1")
        for statements in WORK:
            self.cluster.sql(statements, "shop")
        folder = self.cluster.direct("g1", "set global general_log = 0; select @@datadir")
        return folder + "all.log"

    def test_the_advice_before_a_split_is_what_happens_after_it(self):
        log = self.record_log()
        flags = "shop --key orders=user_id --key later=a --global countries --slots 4"
        report = self.cluster.ask(f"sql check {log} {flags}")
        counts = {x["verdict"]: x["count"] for x in report["verdicts"][1:]}
        self.assertEqual(counts, {"one slot": 2, "all slots": 1, "merged": 1, "job": 0,
                                  "needs several": 1, "refused": 1})
        self.assertIn("No server has the table shop.later", " ".join(report["notes"]))
        self.assertNotIn("shop.orders", " ".join(report["notes"]))
        with open(log, "rb") as file:
            content = file.read()
        line = report["verdicts"][-1]["forms"][0]["line"]
        self.assertIn(b"set user_id = 3", content.split(b"\n")[line - 1])

        other = self.cluster.folder / "other"
        other.write_bytes(gzip.compress(content))
        self.assertEqual(self.cluster.ask(f"sql check {other} {flags}"), report)
        other.write_bytes(gzip.compress(content)[:-20])
        self.fails(f"sql check {other} {flags}", "cut or damaged")
        self.fails(f"sql check {other}.none {flags}", "No such file")
        self.fails(f"sql check {log} shop", "no table of 'shop' is split yet")
        self.fails(f"sql check {log} shop --key orders=user", "has no column 'user'")
        self.fails("sql explain shoe 'select 1'", "no group has a database 'shoe'")

        self.cluster.sql("drop table orders", "shop")
        self.cluster.ask("sql shard shop --slots 4")
        self.cluster.ask("sql table shop.orders --key user_id")
        self.cluster.sql(ORDERS, "shop")
        self.assertEqual(self.cluster.ask(f"sql check {log} shop")["verdicts"], report["verdicts"])
        self.assertEqual(self.cluster.ask("sql check shop"), [])
        for statements, verdict in WORK.items():
            shown = self.cluster.ask(f'sql explain shop "{statements}"')[-1]
            self.assertEqual(shown["verdict"], verdict)
            ran = self.cluster.client(statements, "shop")
            # Two slots need "several" only when they are in different groups.
            self.assertEqual("ERROR 1235" in ran.stderr, verdict == "refused", ran.stderr)
            self.assertEqual(shown["groups"], [] if verdict == "refused" else ["g1"])
        self.change_the_quoting_after_a_prepare()

    def change_the_quoting_after_a_prepare(self):
        """Literals for the former mode would mean something else in the present one."""
        client = Client(self.cluster.port)
        self.addCleanup(client.close)
        client.log_in("app", "a", "shop")
        client.prepare("s", "select note from orders where user_id = ?")
        self.assertNotEqual(client.execute("s", 1)[0][0], "error")
        client.query("set sql_mode = 'NO_BACKSLASH_ESCAPES'")
        self.assertEqual(client.execute("s", 1)[0][:2], ("error", 1235))


if __name__ == "__main__":
    main()
