"""`rules` and `explain`: rules for calls, on real nodes and with the clients that users have."""

import json

from integration.lib import (PROGRAMS, LocalClusterTest, environment, http_reply, main, run_program,
                             troupe, wait_until)

ADMIT_ITSELF = """
[[rule]]
name = "only the counter"
service = "test.Counter"
methods = ["Count"]
callers = ["test.Counter"]
"""

FIRST_NODE = """
[[rule]]
name = "near"
service = "test.Counter"
condition = "=> node=n1"
force = true
"""

LOOPBACK = """[[rule]]
name = "local"
condition = "host=127.0.0.0/8 =>"
"""


class RulesTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.first_up(2, "--program", PROGRAMS / "counter_app",
                      env=environment(COUNTER_DIR=str(self.folder)))

    def shell(self, command, node=1, as_json=False):
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + node}", "-c", command,
                      *["--json"] * as_json)

    def set_rules(self, text):
        self.succeeds(self.shell(f'rules set "{self.write(text)}"'))

    def write(self, text):
        return self.write_file("rules.toml", text)

    def explain(self, node=2):
        return self.succeeds(self.shell("explain test.Counter Count", node)).stdout

    def post(self, method):
        status, text = http_reply(
            f"http://127.0.0.1:{self.base + 200 + 2}/svc/test.Counter/{method}", b'{"id":"x"}')
        return status if status < 300 else (status, json.loads(text)["code"])

    def test_only_admitted_callers_may_call(self):
        self.set_rules(ADMIT_ITSELF)
        wait_until(lambda: "does not allow anonymous" in self.explain(), "the rule on n2")
        self.fails(self.shell("call test.Counter Count", 2), 1, "unauthorized")
        self.assertEqual(self.post("Count"), (403, "unauthorized"))
        redis = run_program("redis-cli", "-p", self.base + 100 + 2, "CALL", "test.Counter", "Count",
                            "{}")
        self.assertIn("UNAUTHORIZED", redis.stdout)
        self.assertEqual(self.post("Relay"), 200)  # The service calls itself.

    def test_rules_choose_providers_and_can_be_taken_back(self):
        wait_until(lambda: {"n1", "n2"} <= set(self.explain().splitlines()[0].split()),
                   "both providers")
        self.set_rules(FIRST_NODE)
        wait_until(lambda: "near: keeps n1" in self.explain(), "the rule on n2")
        self.assertRegex(self.explain(), r"chosen +n1")
        self.set_rules(ADMIT_ITSELF)
        first = json.loads(self.succeeds(self.shell("rules history", as_json=True)).stdout)[1]
        former = self.succeeds(self.shell(f"rules show --version {first['version']}")).stdout
        self.assertIn('name = "near"', former)
        parsed = self.shell(f"rules show --parsed --version {first['version']}", as_json=True)
        self.assertEqual(json.loads(self.succeeds(parsed).stdout), {"rule": [
            {"name": "near", "service": "test.Counter", "condition": "=> node=n1",
             "force": True}]})
        diff = self.succeeds(self.shell("rules diff")).stdout
        self.assertIn('- name = "near"', diff)
        self.succeeds(self.shell("rules rollback"))
        wait_until(lambda: "near: keeps n1" in self.explain(), "the former rule on n2")

    def test_wrong_rules_are_refused_with_their_place(self):
        file = self.write('[[rule]]\nname = "x"\ncalers = ["a"]\n')
        for action in ("check", "set"):
            self.fails(self.shell(f'rules {action} "{file}"'), 1, "3:1",
                       "did you mean 'callers'?")
        file = self.write(ADMIT_ITSELF.replace('["Count"]', '["Count,Relay"]'))
        for action in ("check", "set"):
            self.fails(self.shell(f'rules {action} "{file}"'), 1, f"{file}:5:11: ", "a list")
        self.fails(self.shell("service set test.Counter，Count retries=1 --unknown"), 2, "U+FF0C")

        wait_until(lambda: "n1" in self.explain(1).splitlines()[0], "a provider")
        file = self.write(ADMIT_ITSELF.replace('e = "test.Counter"', 'e = "test.counter"'))
        for action in ("check", "set"):
            self.assertIn(f"{file}:2:1: warning: rule 'only the counter': no node provides the "
                          "service 'test.counter'; did you mean 'test.Counter'?",
                          self.succeeds(self.shell(f'rules {action} "{file}"')).stdout)
        self.assertIn("warning: no node provides", self.succeeds(
            self.shell("service set test.Later retries=1 --unknown")).stdout)

        for nothing in ("", "\ufeff# All gone.\r\n"):
            self.fails(self.shell(f'rules set "{self.write(nothing)}"'), 1, "--force")
        self.set_rules("rule = []\n")
        self.assertEqual(self.succeeds(self.shell("rules show")).stdout, "rule = []\n")
        self.succeeds(self.shell(f'rules set "{self.write("")}" --force'))
        self.assertEqual(self.succeeds(self.shell("rules show")).stdout.strip(), "")

    def test_a_network_is_explained_and_survives_a_rollback(self):
        wait_until(lambda: "n2" in self.explain().splitlines()[0], "a provider")
        self.set_rules(LOOPBACK)
        wait_until(lambda: "local: blocks the call" in self.explain(), "the rule on n2")
        self.assertEqual(self.succeeds(self.shell("rules show")).stdout, LOOPBACK)
        self.set_rules(FIRST_NODE)
        wait_until(lambda: "near: " in self.explain(), "the next rule on n2")
        self.succeeds(self.shell("rules rollback"))
        wait_until(lambda: "local: blocks the call" in self.explain(), "the former rule on n2")


if __name__ == "__main__":
    main()
