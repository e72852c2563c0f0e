"""The app in chores/ on a node whose data directory is a sample in tests/data."""

import json
import os
import tarfile
import time
from unittest import mock

from integration.flows.chores_app import ChoresTest
from integration.lib import TROUPE, BareNodes
from integration.lib.fake_time import FAKETIME, wall_clock_variables


class ChoresSampleTest(ChoresTest):
    def setUp(self):
        super().setUp()
        self.data = self.folder / "sample"
        self.data.mkdir()
        self.bare = self.enterContext(BareNodes(self.data, 1))
        self.addresses = [self.bare.http(1)]

    def nodes(self):
        return [{"link": self.bare.link(1), "http": self.bare.http(1)}]

    def unpack(self, sample):
        """Returns the message ids that the outside server got during the writing, by task."""
        with tarfile.open(sample.with_suffix(".tar.xz")) as archive:
            archive.extractall(self.data)
        return json.loads(sample.with_suffix(".json").read_text(encoding="utf-8"))

    def start_node(self, **variables):
        with mock.patch.dict(os.environ, variables):
            self.bare.start(TROUPE, 1)
        self.bare.wait_until_served(1)

    def start_node_after(self, hours):
        """Sets the node's clock to that many hours after the writing."""
        if FAKETIME is None:
            self.skipTest("libfaketime is not installed")
        written = int((self.data / "written").read_text(encoding="utf-8"))
        offset = written + 3600 * hours - time.time()
        self.start_node(**wall_clock_variables(FAKETIME=f"{offset:+.0f}"))
