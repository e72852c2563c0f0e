"""How the async client retries, gives up and closes. The tests play the part of the nodes."""

import asyncio
import math
import queue
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import grpc
from lab_pb2 import Text
from lab_troupe import BankAsyncClient, TicketAsyncClient, TicketClient
from troupe import Connection, Failure, connection

SECONDS = 60
SHORT_SECONDS = 0.5


class Node:
    """It replies with the request. A call with the text "wait" waits until it is cancelled."""

    def __init__(self):
        self.is_awake = threading.Event()
        self.is_awake.set()
        self.losses = 0  # How many of the next replies get lost.
        self.keys = []
        self.waiting, self.cancelled = queue.SimpleQueue(), threading.Event()
        self.server = grpc.server(ThreadPoolExecutor(16))
        self.server.add_generic_rpc_handlers([
            grpc.method_handlers_generic_handler(
                service, {name: grpc.unary_unary_rpc_method_handler(x)})
            for service, name, x in (("lab.Ticket", "Buy", self.answer),
                                     ("lab.Bank", "Charge", self.answer),
                                     ("grpc.health.v1.Health", "Check", self.check))])
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def check(self, request, call):
        self.is_awake.wait(SECONDS)
        return b""

    def answer(self, request, call):
        self.is_awake.wait(SECONDS)
        self.keys.append(dict(call.invocation_metadata()).get("idempotency-key"))
        if self.losses:
            self.losses -= 1
            call.abort(grpc.StatusCode.UNAVAILABLE, "lost")
        if Text.FromString(request).text == "wait" and call.add_callback(self.cancelled.set):
            self.waiting.put(None)
            self.cancelled.wait(SECONDS)
        return request


class ClientTest(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.first, self.second = nodes = Node(), Node()
        for node in nodes:
            self.addCleanup(node.server.stop, 0)
            self.addCleanup(node.is_awake.set)
        self.connection = self.enterContext(Connection([x.address for x in nodes]))
        self.tickets, self.bank = (x(self.connection) for x in (TicketAsyncClient, BankAsyncClient))

    def buy(self, text="", timeout=SECONDS):
        return self.tickets.Buy(Text(key="a", text=text), timeout=timeout)

    async def waiting_call(self):
        task = asyncio.create_task(self.buy("wait"))
        await asyncio.to_thread(self.first.waiting.get, timeout=SECONDS)
        return task

    async def test_a_retry_has_the_key_of_the_first_attempt(self):
        self.first.losses = 1
        await self.buy()
        await self.buy()
        self.assertEqual(self.first.keys, self.second.keys[:1])
        self.assertEqual(len(set(self.second.keys)), 2)

    async def test_a_plain_call_that_loses_its_reply_is_not_retried(self):
        self.first.losses = 1
        with self.assertRaisesRegex(Failure, "^link_lost"):
            await self.bank.Charge(Text(), timeout=SECONDS)
        self.assertEqual((self.first.keys, self.second.keys), ([None], []))

    async def test_cancelling_the_task_cancels_the_call(self):
        (await self.waiting_call()).cancel()
        self.assertTrue(await asyncio.to_thread(self.first.cancelled.wait, SECONDS))

    async def test_a_timeout_may_be_infinite(self):
        self.assertEqual((await self.buy("b", math.inf)).text, "b")
        blocking = TicketClient(self.connection)
        self.assertEqual(blocking.Buy(Text(key="a", text="c"), timeout=math.inf).text, "c")

    async def check_leaves_a_frozen_node(self, call):
        """One call finds the node silent, and the next one its health check."""
        await self.buy()
        self.first.is_awake.clear()
        for _ in range(2):
            with self.assertRaises((Failure, TimeoutError)):
                await call()
        with mock.patch.object(connection, "PROBE_SECONDS", 10 * SECONDS):
            await self.buy(timeout=SECONDS / 6)
        self.assertEqual(len(self.second.keys), 1)

    async def test_calls_with_a_short_timeout_leave_a_frozen_node(self):
        await self.check_leaves_a_frozen_node(lambda: self.buy(timeout=SHORT_SECONDS))

    async def test_calls_that_are_cancelled_early_leave_a_frozen_node(self):
        await self.check_leaves_a_frozen_node(lambda: asyncio.wait_for(self.buy(), SHORT_SECONDS))

    async def test_a_call_without_time_does_not_leave_a_node(self):
        with self.assertRaises(Failure):
            await self.buy(timeout=-1)
        await self.buy()
        self.assertEqual(self.second.keys, [])

    async def test_closing_fails_a_call_that_may_have_run(self):
        task = await self.waiting_call()
        self.connection.close()
        with self.assertRaisesRegex(Failure, "^link_lost"):
            await task
        self.assertEqual(self.second.keys, [])

    async def test_closing_between_the_health_check_and_the_call_is_a_failure(self):
        async def invoke_and_close(*arguments):
            reply = await invoke(*arguments)
            if len(self.first.keys) == losses:
                self.connection.close()
            return reply

        invoke = connection.invoke_async
        for losses, code in (0, "unreachable"), (1, "link_lost"):
            self.setUp()
            self.first.losses = losses
            with (self.subTest(code), self.assertRaisesRegex(Failure, f"^{code}"),
                  mock.patch.object(connection, "invoke_async", invoke_and_close)):
                await self.buy()

    async def test_several_loops_share_a_connection(self):
        async def texts(prefix):
            return [x.text for x in await asyncio.gather(*(self.buy(prefix + x) for x in "012"))]

        found = await asyncio.gather(*(asyncio.to_thread(asyncio.run, texts(x)) for x in "abc"))
        self.assertEqual(found, [[x + y for y in "012"] for x in "abc"])


if __name__ == "__main__":
    unittest.main()
