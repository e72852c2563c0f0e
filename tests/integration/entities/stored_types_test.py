"""A program that would misread stored states does not start, and the former one returns."""

import json
import shlex

from integration.lib import PROGRAMS, LocalClusterTest, environment, main

TILL = PROGRAMS / "till_app"
PROBLEM = ("till.Account: field 1 of till.Order is stored as 'uint32 sold', but the program "
           "declares 'string item'")


class StoredTypesTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.retyped = self.write_file(
            "retyped", f'#!/bin/sh\nTILL_RETYPED=1 exec {shlex.quote(str(TILL))} "$@"\n')
        self.retyped.chmod(0o755)
        self.patient = environment(TROUPE_CALL_DEADLINE="20 s")

    def types(self):
        return {(row["name"], row["part"]): row
                for row in json.loads(self.succeeds(self.shell("types")).stdout)}

    def call(self, method):
        run = self.succeeds(self.shell(f'call till.Account {method} {{"buyer": "ann"}}'))
        return json.loads(run.stdout)["reply"]["charged"]

    def test_a_rolling_upgrade_goes_back(self):
        self.first_up(3, "--program", TILL, env=self.patient)
        self.assertEqual(self.call("Charge"), 1)
        before = self.types()
        self.assertEqual(before["till.Account", "state"]["fields"][0], "uint32 sold = 1")
        self.assertEqual(before["till.Item", "rows"]["rows"], "order")
        self.fails(self.up("--rolling", "--program", self.retyped, env=self.patient), 1, PROBLEM,
                   "To migrate", "All nodes run their former program again")
        self.assertEqual(self.call("Read"), 1)
        self.assertEqual(self.types(), before)

    def test_a_flag_allows_the_change(self):
        self.first_up(1, "--program", TILL)
        self.succeeds(self.down())
        self.fails(self.up("--program", self.retyped), 1, "n1 exited with code 1", PROBLEM)
        self.succeeds(self.up("--allow-change", "till.Account"))
        self.assertEqual(self.types()["till.Account", "state"]["message"], "till.Order")
        self.succeeds(self.shell("types forget till.Item"))
        self.fails(self.shell("types forget till.Nothing"), 1, "has no stored types")
        self.succeeds(self.down())
        self.fails(self.up("--program", TILL), 1, "is stored as 'string item'")


if __name__ == "__main__":
    main()
