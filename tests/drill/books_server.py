"""The provider of shop.Warehouse: an ordinary gRPC server that writes paid orders to MariaDB.

    books_server.py LISTEN SQL_HOST SQL_PORT

The password is in the variable SQL_PASSWORD. The outbox repeats an event until it is answered,
so an order can arrive twice. Its id is a unique key, and a repeat is only counted."""

import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc
import pymysql
from shop_pb2 import OrderPaid

INSERT = """insert into orders (id, item, buyer, quantity) values (%s, %s, %s, %s)
  on duplicate key update deliveries = deliveries + 1"""
SECONDS_MAX = 5


class Books:
    def __init__(self, host: str, port: int) -> None:
        self.host = host
        self.port = port
        self.of_thread = threading.local()

    def paid(self, event: OrderPaid, call: grpc.ServicerContext) -> bytes:
        order = event.order
        try:
            with self.connection().cursor() as cursor:
                cursor.execute(INSERT, (order.id, order.item, order.buyer, order.quantity))
        except pymysql.Error as trouble:
            self.of_thread.connection = None
            print(f"{order.id}: {trouble}", flush=True)
            call.abort(grpc.StatusCode.UNAVAILABLE, str(trouble))
        return b""

    def connection(self) -> pymysql.Connection:
        if getattr(self.of_thread, "connection", None) is None:
            self.of_thread.connection = pymysql.connect(
                host=self.host, port=self.port, user="books", password=os.environ["SQL_PASSWORD"],
                database="shop", autocommit=True, connect_timeout=SECONDS_MAX,
                read_timeout=SECONDS_MAX, write_timeout=SECONDS_MAX)
        return self.of_thread.connection


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    books = Books(sys.argv[2], int(sys.argv[3]))
    service = grpc.method_handlers_generic_handler("shop.Warehouse", {
        "Ship": grpc.unary_unary_rpc_method_handler(books.paid, OrderPaid.FromString)})
    server = grpc.server(ThreadPoolExecutor(4), [service])
    server.add_insecure_port(sys.argv[1])
    server.start()
    server.wait_for_termination()
