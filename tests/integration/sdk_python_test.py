#!/usr/bin/env python3
"""The SDK for Python works from its wheel."""

import shutil

from local_cluster import main
from sdk_cases import Cases
from sdk_projects import Python, SdkTest


class PythonTest(Cases, SdkTest):
    type_mistakes = [("booking.sold = ", "booking.solt = "), ("Sell(order)", "Sell(Cursor())"),
                     ("Read(Order(seat=x))", "Read(cursor)"),
                     ("Refund(self, order: Order)", "Refund(self, order: Page)")]

    @classmethod
    def setUpClass(cls):
        cls.project = Python()

    def test_the_types_of_the_sdk_fit_those_of_protobuf(self):
        """`make form` checks them without the generated modules."""
        package, = self.project.folder.glob("env/lib/*/site-packages/troupe")
        shutil.copytree(package, self.folder / "troupe")
        for stub in self.folder.glob("troupe/*.pyi"):
            stub.write_text("# mypy: ignore-errors\n" + stub.read_text())
        self.succeeds(self.project.check_types(
            "--ignore-missing-imports", "--allow-untyped-calls", self.folder / "troupe"))


if __name__ == "__main__":
    main()
