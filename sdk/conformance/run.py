#!/usr/bin/env python3
"""Runs the conformance suite against a worker, in place of a node. See README.md."""

import argparse
import os
import signal
import sys
import textwrap
import time
from typing import Any

import grpc
from google.protobuf.message import DecodeError
from node import Call, Events, Gates, Stream
from suite import Act, Answer, Violation, check_answer, complete, read_cases, stops_worker

CHANNEL_OPTIONS = [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", 64 << 20),
                   ("grpc.initial_reconnect_backoff_ms", 100),
                   ("grpc.max_reconnect_backoff_ms", 100)]


class StateDropped(Exception):
    """The worker has not kept a state, which is its right."""


class Play:
    """One run of a case."""

    def __init__(self, channel: Any, gates: Gates, pid: int | None) -> None:
        self.channel, self.gates, self.events, self.pid = channel, gates, gates.events, pid
        self.streams: dict[int, Stream] = {}
        self.calls: dict[int, Call] = {}

    def run(self, acts: list[Any]) -> None:
        try:
            for act in acts:
                self.perform(act)
            for number, stream in self.streams.items():
                if not stream.is_cancelled:
                    self.check_the_rest(number, stream)
        finally:
            for stream in self.streams.values():
                stream.cancel()
            for call in self.calls.values():
                call.future.cancel()
            self.gates.reset()
            self.events.violation = ""

    def stream(self, number: int) -> Stream:
        if number not in self.streams:
            opened = self.streams[number] = Stream(self.channel, self.events)
            opened.until(lambda: opened.is_greeted, "the greeting")
        return self.streams[number]

    def answer(self, stream: int, turn: int) -> Any:
        return self.calls[turn].answer() if turn in self.calls else self.stream(stream).answer(turn)

    def perform(self, act: Any) -> None:
        match action := act.WhichOneof("action"):
            case "send":
                self.stream(act.stream).send(act.send)
            case "run":
                self.calls[act.run.id] = Call(self.channel, act.run, self.events.patience)
            case "expect" | "expect_if_kept":
                pairs = [(self.answer(act.stream, x.id), x) for x in getattr(act, action).answers]
                if action == "expect_if_kept" and all(found.skipped for found, _ in pairs):
                    raise StateDropped
                for found, expected in pairs:
                    check_answer(found, expected)
            case "begun":
                stream = self.stream(act.stream)
                stream.until(lambda: stream.begun >= act.begun, f"begun: {act.begun}")
            case "reached":
                self.events.until(lambda: act.reached in self.gates.reached,
                                  f"the call of Node.Wait for '{act.reached}'")
            case "open":
                self.gates.open(act.open)
            case "pause_ms":
                time.sleep(act.pause_ms / 1000)
            case "cancel":
                self.stream(act.stream).cancel()
            case "terminate" if self.pid:
                os.kill(self.pid, signal.SIGTERM)
            case "ended":
                stream = self.stream(act.stream)
                self.events.until(lambda: stream.ending, "the end of the stream")
                stream.cancel()
            case _:
                raise ValueError(f"the driver cannot perform the act '{act}'")

    def check_the_rest(self, number: int, stream: Stream) -> None:
        """One more turn shows that the stream is usable, and lets a doubled answer arrive."""
        for turn in list(stream.chain_of):
            stream.answer(turn)
        last = max(stream.chain_of, default=0) + 1
        probe = Act(stream=number, send={"chains": [{"id": last, "turns": [{}]}]})
        complete(probe)
        self.perform(probe)
        check_answer(stream.answer(last), Answer(id=last, effects={}))


def outcome_of(acts: list[Any], play: Play, must_keep: bool) -> tuple[str, str]:
    """A word for the report, and its reason."""
    if stops_worker(acts) and not play.pid:
        return "left out", "it needs --pid"
    try:
        play.run(acts)
    except StateDropped:
        return "FAILED" if must_keep else "passed", "the worker has not kept the state"
    except (Violation, DecodeError) as violation:
        return "FAILED", str(violation)
    return "passed", ""


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("worker", metavar="HOST:PORT", help="where the worker listens")
    parser.add_argument("--listen", metavar="HOST:PORT", required=True,
                        help="where the worker expects a node, for the calls that methods make")
    parser.add_argument("--pid", type=int, help="the process that gets SIGTERM in the last case")
    parser.add_argument("--must-keep", action="store_true",
                        help="fail if the worker drops a state that it was asked to keep")
    parser.add_argument("--patience", metavar="SECONDS", type=float, default=30,
                        help="how long to wait for the worker to start, and for each event [30]")
    parser.add_argument("-k", metavar="TEXT", default="", help="run the cases whose name has this")
    flags = parser.parse_args()
    if flags.pid is not None and flags.pid <= 0:  # Those would name whole groups of processes.
        parser.error("--pid must be the id of one process")
    return flags


def main() -> None:
    flags = parse()
    cases = sorted((x for x in read_cases() if flags.k in x[0]), key=lambda x: stops_worker(x[1]))
    if not cases:
        sys.exit(f"no case has '{flags.k}' in its name")
    try:
        gates = Gates(flags.listen, Events(flags.patience))
    except RuntimeError:
        sys.exit(f"cannot listen on {flags.listen}")
    outcomes = []
    with grpc.insecure_channel(flags.worker, CHANNEL_OPTIONS) as channel:
        try:
            grpc.channel_ready_future(channel).result(flags.patience)
        except grpc.FutureTimeoutError:
            sys.exit(f"no worker listens on {flags.worker}")
        for name, acts in cases:
            outcome, reason = outcome_of(acts, Play(channel, gates, flags.pid), flags.must_keep)
            outcomes.append(outcome)
            print(f"{outcome:8} {name}", flush=True)
            if reason:
                print(textwrap.indent(reason, " " * 9), flush=True)
    gates.server.stop(0)
    print(", ".join(f"{outcomes.count(x)} {x}" for x in sorted(set(outcomes))))
    sys.exit("FAILED" in outcomes)


if __name__ == "__main__":
    main()
