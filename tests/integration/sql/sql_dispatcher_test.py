"""What a client can do to the port between groups: long texts, ids without rights, and leaving or
being killed in the middle of a statement."""

import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import pymysql
from pymysql.constants import CLIENT

from integration.lib import main, wait_until
from integration.sql.sharded_groups import PASSWORDS, ShardedGroups

TABLES = """
create table orders (id int auto_increment primary key, user_id int not null, note longtext);
create table notes (id int auto_increment primary key, note longtext);
create procedure add_note() insert into notes (note) values ('called');
"""
USERS = ", ".join(f"({user})" for user in range(8))  # They have all slots.


class SqlDispatcher(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(ShardedGroups(TROUPE_SQL_TRANSACTIONS="several"))
        cls.cluster.shard("shop", "orders --key user_id")
        cls.cluster.sql(TABLES, "shop")

    def setUp(self):
        self.cluster.sql("delete from orders; delete from notes", "shop")

    def connect(self, user="app", **options):
        connection = pymysql.connect(
            host="127.0.0.1", port=self.cluster.port, user=user, autocommit=True, read_timeout=60,
            **{"password": PASSWORDS.get(user), "database": "shop", **options})
        self.addCleanup(lambda: connection.open and connection.close())
        return connection.cursor()

    def value(self, cursor, text):
        cursor.execute(text)
        return cursor.fetchone()[0]

    def refusal(self, cursor, text):
        with self.assertRaises(pymysql.MySQLError) as caught:
            cursor.execute(text)
        return caught.exception.args[0]

    def test_the_end_of_a_long_text_is_planned_too(self):
        cursor = self.connect(client_flag=CLIENT.MULTI_STATEMENTS)
        note = "x" * (2 << 20)
        cursor.execute(f"insert into notes (note) values ('{note}');"
                       f"insert into orders (user_id, note) values (7, '{note}')")
        self.assertTrue(cursor.nextset())
        self.assertEqual(self.value(cursor, "select sum(length(note)) from orders"), len(note))

    def test_the_connection_survives_a_text_beyond_the_limit(self):
        cursor = self.connect(max_allowed_packet=64 << 20)
        text = f"insert into orders (user_id, note) values (7, '{'x' * (17 << 20)}')"
        self.assertEqual(self.refusal(cursor, text), 1235)
        self.assertEqual(self.value(cursor, "select count(*) from orders"), 0)

    def test_long_plans_and_merges_hold_up_nobody(self):
        cursor, other = self.connect(), self.connect()
        cursor.execute(f"insert into orders (user_id) values {USERS}")
        names = [f"a{i}" for i in range(100_000)]
        aliases = (f"select {', '.join('id ' + x for x in names)} from orders "
                   f"order by {', '.join(names)}")
        wide = "select 1 from notes where id in (" + "1," * 7_000_000 + "1)"
        with ThreadPoolExecutor(1) as pool:
            codes = pool.submit(lambda: [self.refusal(cursor, x) for x in (aliases, wide)])
            waits = []
            while not codes.done():
                begin = time.monotonic()
                other.connection.ping(reconnect=False)
                waits.append(time.monotonic() - begin)
        self.assertEqual(codes.result(), [1235, 1235])
        print(f"a ping waited {max(waits):.3f} s of {sum(waits):.1f} s")
        self.assertLess(max(waits), sum(waits) / 3)

    def test_an_id_that_no_server_accepts_does_not_use_up_the_counter(self):
        self.cluster.sql("create user guest@'127.0.0.1' identified by 'g';"
                         "grant select on shop.* to guest@'127.0.0.1'", user="admin")
        insert = "insert into orders (id, user_id) values ({}, 1)"
        guest = self.connect("guest", password="g")
        self.assertEqual(self.refusal(guest, insert.format(2_000_000_000)), 1142)
        cursor = self.connect()
        self.assertIn(self.refusal(cursor, insert.format(1 << 40)), (1235, 1264))
        cursor.execute(insert.format(50_000))
        cursor.execute("insert into orders (user_id) values (2)")
        self.assertIn(cursor.lastrowid, range(50_001, 200_000))

    def test_last_insert_id_is_the_newest_of_troupe_and_all_servers(self):
        cursor = self.connect()
        cursor.execute(f"insert into orders (user_id) values {USERS}")
        generated = cursor.lastrowid
        cursor.execute("insert into notes (id) values (900000)")
        self.assertEqual(self.value(cursor, "select last_insert_id()"), generated)
        cursor.execute("call add_note()")
        self.assertEqual(self.value(cursor, "select last_insert_id()"), 900001)

    def test_a_given_id_does_not_revive_an_earlier_last_insert_id(self):
        cursor = self.connect()
        cursor.execute("insert into orders (id, user_id) values (777, 1)")
        cursor.execute("update orders set note = last_insert_id(776) where user_id = 1")
        cursor.execute("insert into orders (user_id) values (1)")
        generated = cursor.lastrowid
        cursor.execute("insert into orders (id, user_id) values (776, 1)")
        self.assertEqual(self.value(cursor, "select last_insert_id()"), generated)

    def test_an_update_may_assign_the_key_that_a_row_has(self):
        cursor = self.connect()
        cursor.execute("set @troupe_transactions = 'one'")
        cursor.execute("insert into orders (user_id) values (7)")
        save = f"update orders set user_id = {{}}, note = '{{}}' where id = {cursor.lastrowid}"
        self.assertEqual(cursor.execute(save.format(7, "saved")), 1)
        self.assertEqual(self.refusal(cursor, save.format(4, "moved")), 1235)
        self.assertEqual(self.value(cursor, "select concat(user_id, note) from orders"), "7saved")

    def test_a_killed_write_is_undone_in_all_slots(self):
        cursor, killer = self.connect(), self.connect()
        cursor.execute(f"insert into orders (user_id) values {USERS}")
        # The slots are changed in their order, so this row stops the statement in the last one.
        last = self.value(killer, "select max(user_id) from orders where crc32(user_id) % 4 = 3")
        killer.execute("begin")
        killer.execute(f"select * from orders where user_id = {last} for update")
        codes = []
        writer = threading.Thread(
            target=lambda: codes.append(self.refusal(cursor, "update orders set note = 'half'")))
        writer.start()
        wait_until(lambda: any(self.cluster.direct(group, (
            "select 1 from information_schema.processlist where info like 'update%shop__03%'"))
            for group in self.cluster.groups), "the write in the last slot")
        killer.execute(f"kill query {cursor.connection.thread_id()}")
        writer.join()
        killer.execute("rollback")
        self.assertEqual(codes, [1317])
        self.assertEqual(self.value(cursor, "select count(note) from orders"), 0)
        self.assertEqual(cursor.connection.server_status & 1, 0, "no transaction is left")

    def test_a_commit_reaches_all_groups_although_its_client_has_left(self):
        cursor = self.connect()
        cursor.execute("begin")
        cursor.execute(f"insert into orders (user_id) values {USERS}")
        # The lock lets the commits wait, so that the port sees the client leave in between.
        locks = [pymysql.connect(host="127.0.0.1", port=self.cluster.servers.ports[server],
                                 user="admin", password=PASSWORDS["admin"])
                 for server, in self.cluster.groups.values()]
        for lock in locks:
            lock.query("flush tables with read lock")
        client = cursor.connection
        client._execute_command(3, "commit")  # pylint: disable=protected-access
        wait_until(lambda: any(self.cluster.direct(group, (
            "select 1 from information_schema.processlist where info like 'COMMIT AND NO%'"))
            for group in self.cluster.groups), "the first commit")
        client._force_close()  # pylint: disable=protected-access
        watcher = self.connect()
        wait_until(lambda: not watcher.execute(
            f"select 1 from information_schema.processlist where id = {client.thread_id()}"),
            "the end of the client")
        for lock in locks:
            lock.close()
        wait_until(lambda: self.value(watcher, "select count(*) from orders") == 8, "all rows")


if __name__ == "__main__":
    main()
