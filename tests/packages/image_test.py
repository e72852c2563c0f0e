#!/usr/bin/env python3
"""The image of `make image`, as umoci and skopeo read it, and a node in it."""

import json
import re
import shutil
import ssl
import tempfile
import unittest
from pathlib import Path

from debian_root import BUILD, ROOT, newest, output_of, require_root, wait_for
from image_node import Container


class Image(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(dir=BUILD, prefix="image_test-"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.archive = newest("troupe_*.oci.tar")

    def configuration(self, transport):
        return json.loads(output_of("skopeo", "inspect", "--config", f"{transport}:{self.archive}"))

    def test_it_is_below_40_mb(self):
        print(f"{self.archive.stat().st_size / 1e6:.1f} MB")
        self.assertLess(self.archive.stat().st_size, 40e6)

    def test_it_is_an_archive_of_oci_and_of_docker(self):
        self.assertEqual(self.configuration("oci-archive"), self.configuration("docker-archive"))
        output_of("skopeo", "--insecure-policy", "copy", f"docker-archive:{self.archive}",
                  f"dir:{self.folder / 'copy'}")  # Compares the digests of the layers.

    def test_a_node_gets_ready_and_stores_data(self):
        container = Container(self, self.archive, self.folder)
        self.assertEqual(container.process["user"]["uid"], 65532)
        self.assertIn("Subcommands", container.program(*container.process["args"][1:]))
        container.start_node()
        wait_for(lambda: container.redis(6400, "set", "a", "b") == "OK", "a write")
        self.assertEqual(container.redis(6400, "get", "a"), "b")
        self.assertIn("alive", container.program("shell", "-c", "members"))
        self.assertTrue(list(container.path("/var/lib/troupe").rglob("LOCK")))

    def test_it_has_the_library_that_is_loaded_late(self):
        container = Container(self, self.archive, self.folder)
        self.assertTrue(list(container.path("/lib").glob("*/libcurl.so.4")))
        self.assertTrue(list(container.path("/lib").glob("*/libssh2.so.1")))

    def test_it_has_time_zones_and_only_the_certificates_of_debian(self):
        container = Container(self, self.archive, self.folder)
        self.assertEqual(container.path("/usr/share/zoneinfo/Europe/Berlin").read_bytes()[:4],
                         b"TZif")
        trusted = ssl.create_default_context(
            cafile=container.path("/etc/ssl/certs/ca-certificates.crt"))
        self.assertEqual(trusted.cert_store_stats()["x509"],
                         len(list(Path("/usr/share/ca-certificates/mozilla").iterdir())))
        self.assertIn("Version: ", container.path("/var/lib/dpkg/status.d/libssl3").read_text())

    def test_the_containerfile_describes_the_same_image(self):
        text = (ROOT / "Containerfile").read_text("utf-8").replace("\\\n", "")
        (self.folder / "build/packages").mkdir(parents=True)
        shutil.copy(self.archive, self.folder / "build/packages")
        output_of("sh", "-c", re.findall("^RUN (.*)", text, re.M)[-1], folder=self.folder)
        self.assertIn("troupe", output_of("chroot", self.folder / "rootfs", "troupe", "version"))
        said = dict(re.findall(r"^([A-Z]+) (.*)", text.partition("FROM scratch")[2], re.M))
        image = self.configuration("oci-archive")["config"]
        self.assertEqual(said, {
            "COPY": "--from=build /troupe/rootfs /", "ENV": " ".join(image["Env"]),
            "USER": image["User"], "WORKDIR": image["WorkingDir"],
            "VOLUME": " ".join(image["Volumes"]), "EXPOSE": " ".join(image["ExposedPorts"]),
            "ENTRYPOINT": json.dumps(image["Entrypoint"]), "CMD": json.dumps(image["Cmd"])})


if __name__ == "__main__":
    require_root()
    unittest.main(verbosity=2)
