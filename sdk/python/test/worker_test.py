"""How a worker treats slow methods, and how a client waits. The tests play the part of the node."""

import asyncio
import contextlib
import contextvars
import io
import math
import queue
import re
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import grpc
from lab_pb2 import Text
from lab_troupe import BankBase, JobClient, TicketBase
from troupe import Connection, Failure, connection, loop, message_id_of
from troupe.dispatch import wait_for_method
from troupe.entity_code_pb2 import Answers, Batch, Effects, Turn
from troupe.scheduler import THREADS_MAX
from troupe.service import Context
from troupe.worker import SERVING, Worker

SECONDS = 60
CHARGE, WIRE = "/lab.Bank/Charge", "/lab.Bank/Wire"
RUN, HEALTH = "/troupe.entities.v1.EntityCode/Run", "/grpc.health.v1.Health/Check"
USER = contextvars.ContextVar("user", default="")


def until(condition):
    end = time.monotonic() + SECONDS
    while not condition():
        assert time.monotonic() < end, "it has not happened"
        time.sleep(0.01)


def code_of(call):
    return call.exception(SECONDS) and dict(call.trailing_metadata()).get("troupe-code")


class WorkerTest(unittest.TestCase):
    """A method with the text "wait" does so until the gate opens."""

    def setUp(self):
        gate, runs = self.gate, self.runs = threading.Event(), []

        def work(service, request):
            runs.append(message_id_of(service))
            if request.text == "wait":
                gate.wait(SECONDS)
            if request.text == "throw":
                raise OSError("503")
            return Text(text=message_id_of(service))

        class Bank(BankBase):
            Charge = work

            async def Wire(self, request):
                reply = work(self, Text(text={"block": "wait", "throw": "throw"}.get(request.text)))
                while request.text == "wait" and not gate.is_set():
                    await asyncio.sleep(0.2)
                return reply

        class Ticket(TicketBase):
            Buy = Read = work

            def Expire(self, request):
                known = USER.get()
                USER.set(request.text)
                return Text(text=known)

            async def Paid(self, request):
                return self.Expire(request)

        self.worker = Worker({"lab.Bank": Bank, "lab.Ticket": Ticket}, None)
        port = self.worker.start("127.0.0.1:0")
        self.addCleanup(self.worker.stop)
        self.channel = self.enterContext(
            grpc.insecure_channel(f"127.0.0.1:{port}", [("grpc.enable_http_proxy", 0)]))
        self.addCleanup(gate.set)

    def call(self, method, text="", message="", timeout=SECONDS):
        request = self.turn(text, message) if method == RUN else Text(text=text)
        headers = ([("idempotency-key", message), ("troupe-from", "test.Sender")]
                   if message and method != RUN else [])
        stub = self.channel.unary_unary(method)
        return stub.future(request.SerializeToString(), timeout, headers)

    def turn(self, text, message, **fields):
        return Turn(service="lab.Ticket", method="Buy", key="a", message_id=message,
                    request=Text(key="a", text=text).SerializeToString(), **fields)

    def test_messages_leave_room_for_calls_turns_and_health_checks(self):
        waiting = [self.call(CHARGE, "wait", f"m{x}") for x in range(THREADS_MAX)]
        until(lambda: len(self.runs) == THREADS_MAX)
        self.assertEqual(code_of(self.call(CHARGE, "", "beyond")), "busy")
        waiting += [self.call(CHARGE, "wait") for _ in range(THREADS_MAX)]
        until(lambda: len(self.runs) == 2 * THREADS_MAX)
        self.assertEqual(code_of(self.call(CHARGE)), "busy")
        self.assertEqual(len(self.runs), 2 * THREADS_MAX)
        self.assertEqual([code_of(self.call(x)) for x in (RUN, WIRE, HEALTH)], [None] * 3)
        self.gate.set()
        self.assertEqual({code_of(x) for x in waiting}, {None})
        self.assertEqual(Text.FromString(self.call(CHARGE, "", "m").result()).text, "m")

    def test_async_methods_need_no_thread_each(self):
        threads, waiting = threading.active_count(), []
        for count in range(20, 601, 20):
            waiting += [self.call(WIRE, "wait", f"m{x}") for x in range(count - 20, count)]
            until(lambda: len(self.runs) == count)
        self.assertLess(threading.active_count(), threads + 100)
        self.gate.set()
        self.assertEqual([Text.FromString(x.result()).text for x in waiting],
                         [f"m{x}" for x in range(600)])

    def test_a_second_attempt_gets_the_outcome_of_the_one_that_runs(self):
        for method in CHARGE, WIRE:
            with self.subTest(method):
                self.gate.clear()
                self.runs.clear()
                first = self.call(method, "wait", "m")
                until(lambda: self.runs)
                first.cancel()
                second = self.call(method, "wait", "m")
                self.assertEqual(self.call(method, "", "m", timeout=0.5).code().name,
                                 "DEADLINE_EXCEEDED")
                self.assertEqual(self.runs, ["m"])
                self.gate.set()
                self.assertEqual(Text.FromString(second.result()).text, "m")

    def test_each_attempt_after_an_exception_runs(self):
        with contextlib.redirect_stderr(io.StringIO()):
            codes = [code_of(self.call(x, "throw", "m")) for x in (CHARGE, CHARGE, WIRE, WIRE)]
        self.assertEqual((codes, self.runs), (["internal"] * 4, ["m"] * 4))

    def test_each_logged_failure_names_its_call(self):
        trace, key = "0af7651916cd43dd8448eb211c80319c", 'Zoë "1"\n\x1b\x7f\u202e\\'
        parent = f"00-{trace}-b7ad6b7169203331-01"
        turn = self.turn("throw", "", traceparent=parent)
        turn.key = key
        stream = self.channel.stream_stream("/troupe.entities.v1.EntityStream/Run",
                                            Batch.SerializeToString)
        with contextlib.redirect_stderr(io.StringIO()) as log:
            list(stream(iter([Batch(chains=[{"id": 1, "turns": [turn]}])]), SECONDS))
            for method, request in (RUN, turn), *((x, Text(text="throw")) for x in (CHARGE, WIRE)):
                self.channel.unary_unary(method).future(
                    request.SerializeToString(), SECONDS, [("traceparent", parent)]).exception()
        entity = r'lab.Ticket method=Buy key="Zoë \"1\"\n\u001b\u007f\u202e\\"'
        self.assertEqual(
            re.findall(r"^time=[-\d]{10}T[:\d]{8}\.\d{6}Z (.*)\nTraceback", log.getvalue(), re.M),
            [f'level=error msg="method failed" service={x} trace={trace} error="OSError: 503"'
             for x in (entity, entity, "lab.Bank method=Charge", "lab.Bank method=Wire")])

    def test_a_turn_that_is_stuck_beyond_its_deadline_does_not_begin_again(self):
        def send(number, text, **fields):
            batches.put(Batch(chains=[{"id": number, "turns": [self.turn(text, "m", **fields)]}]))

        def effects():
            return next(x for news in answers for x in news.answers).effects

        batches = queue.SimpleQueue()
        self.addCleanup(batches.put, None)
        answers = self.channel.stream_stream("/troupe.entities.v1.EntityStream/Run",
                                             Batch.SerializeToString, Answers.FromString)(
            iter(batches.get, None), SECONDS)
        send(1, "wait", timeout_ms=1000)
        until(lambda: self.runs)
        time.sleep(1)
        send(2, "")
        self.assertEqual(effects().failure.code, "busy")
        self.assertEqual(Effects.FromString(self.call(RUN, "", "m").result()).failure.code, "busy")
        self.gate.set()
        effects()
        send(3, "")
        self.assertEqual((effects().failure.code, self.runs), ("", ["m", "m"]))

    def test_an_async_call_does_not_begin_after_its_deadline(self):
        blocking = self.call(WIRE, "block")
        until(lambda: self.runs)
        late = self.call(WIRE, "", "late", timeout=0.5)
        self.assertEqual(late.code().name, "DEADLINE_EXCEEDED")
        time.sleep(0.2)  # gRPC rounds the deadline that it sends.
        self.gate.set()
        blocking.result()
        self.call(WIRE, "", "next").result()
        self.assertEqual(self.runs, ["", "next"])

    def test_a_turn_sees_no_context_variable_of_an_earlier_turn(self):
        request = Text(key="a", text="ann").SerializeToString()
        sync, other = (Turn(service="lab.Ticket", method=x, key="a", request=request)
                       for x in ("Expire", "Paid"))
        batch = Batch(chains=[{"id": 1, "turns": [sync, sync, other, other]},
                              {"id": 5, "turns": [other]}])
        stream = self.channel.stream_stream("/troupe.entities.v1.EntityStream/Run",
                                            Batch.SerializeToString, Answers.FromString)
        answers = [x for news in stream(iter([batch]), SECONDS) for x in news.answers]
        self.assertEqual([(x.WhichOneof("outcome"), x.effects.reply) for x in answers],
                         [("effects", b"")] * 5)

    def test_a_call_leaves_no_context_variable_on_its_thread(self):
        class Bank(BankBase):
            Charge = Wire = lambda self, request: (USER.set("ann"), request)[1]

        wait_for_method(Bank, "Charge", b"", Context(None, math.inf, Turn(), 0))
        self.assertEqual(USER.get(), "")

    def test_a_stopping_worker_finishes_its_messages_and_begins_no_others(self):
        waiting = [self.call(x, "wait", "m") for x in (CHARGE, WIRE, RUN)]
        until(lambda: len(self.runs) == 3)
        with mock.patch("troupe.worker.STOP_SECONDS", 0), ThreadPoolExecutor(1) as thread:
            stopped = thread.submit(self.worker.stop)
            until(lambda: code_of(self.call(WIRE)) == "stopping")
            self.assertEqual(self.call(HEALTH).result(), SERVING)
            self.assertFalse(stopped.done())
            with mock.patch("troupe.worker.STOP_SECONDS", SECONDS):
                self.gate.set()
                self.assertTrue(stopped.result(SECONDS))
        self.assertEqual([code_of(x) for x in waiting], [None] * 3)

    def test_a_stopping_worker_does_not_wait_beyond_a_deadline(self):
        begin, close = time.monotonic(), self.worker._server.stop
        call = self.call(CHARGE, "wait", "m", timeout=2)
        until(lambda: self.runs)

        def close_after_the_call(grace):
            """Otherwise the close would race with the client's timer."""
            self.assertGreater(time.monotonic() - begin, 1.9)
            until(call.done)
            return close(grace)

        with contextlib.redirect_stderr(io.StringIO()) as log, \
                mock.patch.object(self.worker._server, "stop", close_after_the_call):
            self.assertFalse(self.worker.stop())
        self.assertIn('after its deadline" service=lab.Bank method=Charge', log.getvalue())
        self.assertEqual(call.code().name, "DEADLINE_EXCEEDED")

    def test_a_blocked_loop_fails_the_health_check(self):
        blocking = self.call(WIRE, "block")
        until(lambda: code_of(self.call(HEALTH)) == "blocked")
        self.gate.set()
        blocking.result()
        until(lambda: code_of(self.call(HEALTH)) is None)

    def test_a_loop_with_a_long_queue_is_not_blocked(self):
        async def compute():
            looks.append(watch.is_blocked())

        async def many():
            await asyncio.gather(*(compute() for _ in range(5)))

        looks, watch = [], loop.LoopWatch()
        with mock.patch.object(loop, "time") as clock:
            clock.monotonic.side_effect = (x * 0.6 * loop.BLOCKED_SECONDS for x in range(100))
            loop.run_on_method_loop(many())
        self.assertEqual(looks, [False] * 5)


class ResultTest(unittest.TestCase):
    def jobs(self, codes):
        """A client of a node that fails with these codes, and then replies."""
        def result(request, call):
            if code := next(codes, ""):
                call.set_trailing_metadata([("troupe-code", code)])
                call.abort(grpc.StatusCode.DEADLINE_EXCEEDED if code == "deadline_exceeded"
                           else grpc.StatusCode.FAILED_PRECONDITION, "not yet")
            return request

        server = grpc.server(ThreadPoolExecutor(2))
        server.add_generic_rpc_handlers([
            grpc.method_handlers_generic_handler(
                service, {name: grpc.unary_unary_rpc_method_handler(x)})
            for service, name, x in (("lab.Job", "Result", result), ("lab.Job", "Poke", result),
                                     ("grpc.health.v1.Health", "Check", lambda *_: SERVING))])
        port = server.add_insecure_port("127.0.0.1:0")
        server.start()
        self.addCleanup(server.stop, 0)
        return JobClient(self.enterContext(Connection(f"127.0.0.1:{port}")))

    def test_a_client_keeps_waiting_beyond_the_limits_of_a_node_and_of_repeats(self):
        jobs = self.jobs(iter(["flow_running", "deadline_exceeded", "flow_running"]))
        with mock.patch.object(connection, "REPEAT_SECONDS_MAX", 0):
            self.assertEqual(jobs.Result(Text(key="a"), timeout=SECONDS).key, "a")

    def test_at_its_timeout_the_flow_is_still_running(self):
        with self.assertRaisesRegex(Failure, "^flow_running"):
            self.jobs(iter(lambda: "flow_running", "")).Result(Text(key="a"), timeout=2)

    def test_other_failures_and_other_methods_are_not_repeated(self):
        jobs = self.jobs(iter(["declined", "flow_running"]))
        with self.assertRaisesRegex(Failure, "^declined"):
            jobs.Result(Text(key="a"))
        with self.assertRaisesRegex(Failure, "^flow_running"):
            jobs.Poke(Text(key="a"))


if __name__ == "__main__":
    unittest.main()
