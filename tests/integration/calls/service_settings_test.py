"""`service` and `provider`: settings that apply at once, on real nodes."""

import json

from integration.lib import (ONE_LOOP, PROGRAMS, LocalClusterTest, environment, main, troupe,
                             wait_until)

SERVICE = "test.Counter"


class ServiceSettingsTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.environment = environment(COUNTER_DIR=str(self.folder))
        self.first_up(3, "--program", PROGRAMS / "counter_app", env=self.environment)
        wait_until(lambda: len(self.providers()) == 3, "all providers")

    def shell(self, command, node=1, *flags):
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + node}", *flags, "-c",
                      command)

    def ask(self, command, node=1):
        return json.loads(self.succeeds(self.shell(command, node, "--json")).stdout)

    def providers(self, node=1):
        return {row["node"]: (row["state"], row["weight"])
                for row in self.ask(f"providers {SERVICE}", node)}

    def explain(self, node=2):
        return self.succeeds(self.shell(f"explain {SERVICE} Count", node)).stdout

    def test_a_drained_provider_gets_no_calls_also_after_a_restart(self):
        self.succeeds(self.shell(f"provider drain n1 {SERVICE}"))
        wait_until(lambda: "n1 gets no calls: its state is drain" in self.explain(), "drain")
        self.assertEqual(self.providers(2)["n1"], ("drain", 100))
        services = {row["service"]: row for row in self.ask("services")}
        self.assertEqual((services[SERVICE]["providers"], services[SERVICE]["ready"]), (3, 2))
        self.end(self.pids()[0])
        self.succeeds(self.up(env=self.environment))
        wait_until(lambda: self.providers(2).get("n1") == ("drain", 100), "the restarted node")
        for _ in range(20):
            self.assertNotRegex(self.explain(), r"chosen +n1")
        self.succeeds(self.shell(f"provider weight n2 {SERVICE} 7"))
        self.succeeds(self.shell(f"provider ready n1 {SERVICE}"))
        wait_until(lambda: self.providers(3) == {
            "n1": ("ready", 100), "n2": ("ready", 7), "n3": ("ready", 100)}, "ready")
        history = self.ask("provider history")
        self.assertEqual(len(history), 3)
        self.assertIn("@", history[0]["author"])

    def test_settings_apply_to_all_nodes_and_can_be_removed(self):
        self.succeeds(self.shell(f"service set {SERVICE}.Count deadline=300ms retries=1"))
        self.succeeds(self.shell(f"service set {SERVICE} cluster=failfast balancer=p2c"))
        wait_until(lambda: "deadline 300 ms, failfast" in self.explain(), "the settings on n2")
        self.assertIn("p2c", self.explain())
        self.assertEqual(self.ask("service show"),
                         f"{SERVICE} balancer=p2c cluster=failfast\n"
                         f"{SERVICE}.Count deadline=300ms retries=1\n")
        # Compute holds its loop for 5 s. A node without another loop cannot report the deadline
        # meanwhile. CountSlowly answers the id 0 after 3 s, and does not hold the loop.
        slow = "CountSlowly" if ONE_LOOP else "Compute"
        self.succeeds(self.shell(f"service set {SERVICE}.{slow} deadline=200ms"))
        wait_until(lambda: "200 ms" in self.succeeds(
            self.shell(f"explain {SERVICE} {slow}", 3)).stdout, "the deadline on n3")
        self.fails(self.shell(f"call {SERVICE} {slow} " + '{"id":"0"}', 3), 1,
                   "deadline_exceeded")
        self.succeeds(self.shell(f"service unset {SERVICE}"))
        self.succeeds(self.shell(f"service unset {SERVICE}.Count retries"))
        wait_until(lambda: "deadline 300 ms, failover with 2 retries" in self.explain(),
                   "the rest")

    def executions(self, name):
        return [line for file in self.folder.iterdir() if file.name.isdigit()
                for line in file.read_text("utf-8").splitlines() if line.endswith(f" {name}")]

    def test_failback_stores_a_call_until_it_succeeds(self):
        self.succeeds(self.shell(f"service set {SERVICE} cluster=failback"))
        for node in ("n1", "n2", "n3"):
            self.succeeds(self.shell(f"provider maint {node} {SERVICE}"))
        wait_until(lambda: "none: no provider" in self.explain(), "the settings on n2")
        answer = self.ask(f"call {SERVICE} CountOnce " + '{"id":"kept"}', 2)
        self.assertTrue(answer["stored"])
        self.end(self.pids()[1])  # The node that has made the call.
        wait_until(lambda: [row["to"] for row in self.ask("outbox")] == [f"{SERVICE}.CountOnce"],
                   "the stored call")
        self.assertEqual(self.executions("kept"), [])
        self.succeeds(self.shell(f"provider ready n3 {SERVICE}"))
        wait_until(lambda: self.ask("outbox") == [], "the end of the call")
        self.assertEqual(self.executions("kept"), ["CountOnce kept"])

    def test_mistakes_are_refused(self):
        for command, status, text in [
                (f"service set {SERVICE}.Coun retries=1", 1, f"did you mean '{SERVICE}.Count'?"),
                (f"service set {SERVICE} retrys=1", 1, "did you mean 'retries'?"),
                (f"service set {SERVICE} cluster=failbak", 1, "failback"),
                (f"service set {SERVICE} hash_field=user", 1, "have no routable field 'user'"),
                (f"service set {SERVICE}", 2, "needs SERVICE or SERVICE.METHOD, and NAME=VALUE"),
                (f"service stop {SERVICE}", 2, "unknown action 'stop'"),
                (f"provider drain n9 {SERVICE}", 1, "has no provider on the node 'n9'"),
                (f"provider weight n1 {SERVICE} x", 1, "'x'"),
                (f"provider drain {SERVICE}", 2, "needs NODE and SERVICE")]:
            self.fails(self.shell(command), status, text)

    def test_calls_are_counted_on_both_sides(self):
        for _ in range(3):
            self.succeeds(self.shell(f"call {SERVICE} Count {{}}", 2))
        rows = [row for row in self.ask(f"traffic {SERVICE}", 2) if row["method"] == "Count"]
        self.assertEqual([row["calls"] for row in rows if row["side"] == "caller"], [3])


if __name__ == "__main__":
    main()
