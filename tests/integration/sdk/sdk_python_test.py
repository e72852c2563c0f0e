"""The SDK for Python works from its wheel."""

import shutil
from pathlib import Path

from integration.lib import ROOT, TROUPE, main, wait_until
from integration.sdk.cases import Cases
from integration.sdk.projects import Python, SdkTest

INVENTORY = """from mall_pb2 import *
from mall_troupe import InventoryBase
from troupe import Rows, State
class Inventory(InventoryBase):
    stock, orders = State(StockReply), Rows("order", OrderReply)
    def Stock(self, x): return self.stock
    def Order(self, x): return self.orders.get(x.order)
    def Reserve(self, x): return ReserveReply()
"""


class PythonTest(Cases, SdkTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Python()

    def test_a_worker_reads_what_cpp_has_stored(self):
        project = self.project
        shutil.copy(ROOT / "apps/mall/mall.proto", project.folder)
        (project.folder / "mall.py").write_text(INVENTORY)
        project.must(*project.command, "generate", "mall.proto")
        self.first_up(1, "--program", Path(TROUPE).with_name("mall"))
        call = self.player(project, "mall", self.addresses()).call
        wait_until(lambda: call("Inventory.Stock", item="lamp", initial=9).get("onSale"), "stock")
        call("Inventory.Reserve", item="lamp", order="o1", buyer="ann", quantity=2)
        self.succeeds(self.down())
        self.succeeds(self.up("--program", TROUPE))
        self.worker(project, "mall", "--service", "mall.Inventory")
        self.assertEqual(call("Inventory.Stock", item="lamp")["left"], "7")
        self.assertEqual(call("Inventory.Order", item="lamp", order="o1")["buyer"], "ann")


if __name__ == "__main__":
    main()
