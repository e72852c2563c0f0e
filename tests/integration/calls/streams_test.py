"""Streams on real nodes: through a `troupe::connection`, the shell and HTTP."""

from integration.calls.ticker_nodes import TICKER, TickerTest
from integration.lib import environment, main, wait_until

ENDLESS = 2**62
WINDOW = 64


class StreamsTest(TickerTest):
    def reader(self, name="", count=ENDLESS, size=0):
        """Returns the process, and a function that lets it take some messages."""
        process = self.spawn(TICKER, "read", self.nodes()[0]["link"], name, count, size, piped=True)

        def take(wanted):
            print(wanted, file=process.stdin, flush=True)
            return process.stdout.readline().strip()
        return process, take

    def streams_ended(self, node):
        return self.counted("troupe_router_provider_calls_total", [node])

    def change(self, command, explained, node=0):
        self.succeeds(self.shell(command))
        wait_until(lambda: explained in self.shell("explain ticker.Source Count", node).stdout,
                   command)

    def test_a_program_reads_streams(self):
        self.start(3, env=environment(TROUPE_CALL_DEADLINE="30 s"))
        for node in ("n1", "n3"):
            self.change(f"provider drain {node} ticker.Source", f"{node} gets no calls")

        slow, take = self.reader(size=1000)
        self.assertEqual(take(10), "10")
        wait_until(lambda: self.counted("troupe_app_ticks_total") >= WINDOW, "a full window")
        self.assertEqual(self.counted("troupe_app_ticks_total"), WINDOW)
        self.assertEqual(take(2000), "2010")
        self.assertLessEqual(self.counted("troupe_app_ticks_total"), 2010 + WINDOW)

        before = self.streams_ended(1)
        slow.end()
        self.assertEqual(self.reader(count=100)[1](200), "100 end")
        self.assertEqual(self.reader("fails", 3)[1](200), "3 worn_out")
        self.assertEqual(self.reader(count=3, size=3_000_000)[1](200), "3 end")
        wait_until(lambda: self.streams_ended(1) == before + 4, "the end of the first stream")

        _, take = self.reader()
        self.assertEqual(take(1), "1")
        self.change("service set ticker.Source.Count provider_calls_max=1", "at most 1 call", 1)
        wait_until(lambda: self.reader(count=0)[1](1) == "0 provider_limit", "the limit")
        self.end(self.pids()[1])
        self.assertRegex(take(1000), r"^\d+ link_lost$")

    def test_the_shell_and_http_collect_messages(self):
        self.start(1, env=environment(TROUPE_CALL_DEADLINE="30 s"))
        reply = self.ask('call ticker.Source Count {"count": 2}')["reply"]
        self.assertEqual(([x["count"] for x in reply["messages"]], reply["ended"]),
                         (["1", "2"], True))
        status, reply = self.post("Source/Count", count=ENDLESS)
        self.assertEqual((status, len(reply["messages"]), reply["ended"]), (200, 1000, False))
        status, reply = self.post("Source/Count", name="fails", count=2)
        self.assertEqual((status, reply["code"]), (422, "worn_out"))
        self.assertIn("stream ticker.Tick", self.shell("describe ticker.Source").stdout)

        self.assertEqual(self.post("Score/Add", name="ann", count=7)[0], 200)

        def watched():
            run = self.shell('call --deadline 500ms ticker.Score Watch {"name": "ann"}')
            return '"count":"7"' in run.stdout and run.stdout
        self.assertIn('"ended":false', wait_until(watched, "the state"))

        rules = self.folder / "rules.toml"
        rules.write_text('[[rule]]\nname = "closed"\nservice = "ticker.Source"\n'
                         'callers = ["nobody"]\n', encoding="utf-8")
        self.succeeds(self.shell(f'rules set "{rules}"'))
        wait_until(lambda: self.post("Source/Count")[0] == 403, "the rule")
        self.assertEqual(self.reader()[1](1), "0 unauthorized")


if __name__ == "__main__":
    main()
