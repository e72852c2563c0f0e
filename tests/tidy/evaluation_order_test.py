#!/usr/bin/env python3
"""The rule on the order of evaluation: what it refuses, and what it lets pass."""

import tempfile
import unittest
from pathlib import Path

import evaluation_order
from tree import Tree


def found(statement):
    """What the rule says about a function whose second line is `statement`."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "x.cpp").write_text(f"void f() {{\n  {statement}\n}}\n", encoding="utf-8")
        return [str(violation) for violation in evaluation_order.check(Tree(folder))]


class EvaluationOrderTest(unittest.TestCase):
    def assert_each(self, statements, expected):
        for statement in statements:
            with self.subTest(statement):
                self.assertEqual(found(statement), expected)

    def test_two_draws_in_no_order_fail(self):
        self.assert_each([
            "send(random.below(3), random.chance(0.5));",
            "send(all[in_.random->below(3)], 1'000, ')', random_.fork());",
            "auto x = std::make_shared<node>(identity_from(random), random());",
            "auto x = damaged(text, random) + damaged(text, random);",
            "auto x = random() << 8 | random();",
            "after(random.below(3), [x = random()] { use(x); });",
            "after(1s, [&] { send(random(), random()); });",
        ], ["x.cpp:2: the order of two draws is unspecified"])

    def test_draws_in_a_defined_order_pass(self):
        self.assert_each([
            "const auto to = random.below(3); send(to, random.chance(0.5));",
            "send(point{random.below(3), random.below(3)});",
            "send(random.chance(0.5) ? random.below(3) + 1 : random.below(9));",
            "send(random.chance(0.5) && random.chance(0.5));",
            "all[random.below(3)].send(random.below(3));",
            "all[random.below(3)] = random.below(3);",
            "if (random.chance(0.5)) *to = random();",
            "spoil(random.below(3), random);",
            "after(random.below(3), [&random] { send(random()); });",
            'send("random()", random()); // send(random(), random());',
        ], [])

    def test_reading_what_another_argument_moves_fails(self):
        self.assert_each([
            "ask(x.id, [x = std::move(x)] { use(x); });",
            "ask([y = std::move(*x)] { use(y); }, x->id);",
            "ask(request{std::move(x)}, x.size());",
        ], ["x.cpp:2: 'x' may be read after it is moved"])

    def test_moves_that_nothing_reads_pass(self):
        self.assert_each([
            "all.emplace(x.id, std::move(x));",
            "ask(x.id, request{std::move(x.bytes)});",
            "ask(other.x, request{std::move(x)});",
            "ask(x.id).then([x = std::move(x)] { use(x); });",
            "struct a { a(b x) : x_{std::move(x)} {} const b& x() const; };",
        ], [])


if __name__ == "__main__":
    unittest.main()
