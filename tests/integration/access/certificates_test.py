"""Nodes make their own certificates, and real clients accept them with the root alone."""

import hashlib
import shutil
import socket
import ssl
from pathlib import Path

from integration.lib import (TIMEOUT, TROUPE, LocalClusterTest, environment, leave_out, main,
                             run_program, self_signed, troupe, wait_until)
from integration.sql.mariadb_group import MariadbGroup

AUTOMATIC = {"TROUPE_TLS_AUTOMATIC": "true", "TROUPE_TLS_NAMES": "Shop.test,*.nodes.test"}


class Certificates(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.key = self.new_cluster_key("key")
        self.root = self.folder / "ca.pem"
        self.root.write_text(self.ca(self.key), encoding="ascii")

    def ca(self, key, *more):
        return self.succeeds(troupe("key", "ca", "--key-file", key, *more)).stdout

    def start(self, count, **settings):
        self.first_up(count, "--key-file", self.key, env=environment(**AUTOMATIC, **settings))

    def shown(self, node=1, host="127.0.0.1", root=None):
        """The certificate of the HTTP port, which a strict client has checked."""
        context = ssl.create_default_context(cafile=root or self.root)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        with socket.create_connection(("127.0.0.1", self.base + 200 + node), TIMEOUT) as plain:
            with context.wrap_socket(plain, server_hostname=host) as client:
                return client.getpeercert()

    def test_real_clients_accept_the_chain(self):
        servers = self.enterContext(MariadbGroup(self.base + 50, slaves=0))
        self.start(1, **servers.settings(self.base + 60))
        for host in "127.0.0.1", "localhost", "shop.test", "n1.nodes.test":
            self.shown(host=host)
        with self.assertRaises(ssl.SSLCertVerificationError):
            self.shown(host="other.test")
        where = f"127.0.0.1:{self.base + 201}"
        self.succeeds(run_program("curl", "-sSf", "--cacert", self.root, f"https://{where}/health"))
        self.assertEqual(run_program("curl", "-s", f"https://{where}/health").returncode, 60)
        self.assertIn("https://",
                      self.succeeds(run_program("curl", "-sS", f"http://{where}/")).stdout)
        cluster_key = self.key.read_text(encoding="ascii").splitlines()[-1]
        self.assertEqual(
            run_program("redis-cli", "-p", self.base + 101, "--tls", "--cacert", self.root, "ping",
                        env=environment(REDISCLI_AUTH=cluster_key)).stdout, "PONG\n")
        wait_until(lambda: run_program(
            "mariadb", "--no-defaults", "-h", "127.0.0.1", "-P", self.base + 60, "-uapp",
            "-NB", f"--ssl-ca={self.root}", "--ssl-verify-server-cert", "-e", "select 7",
            env=environment(MYSQL_PWD="a")).stdout == "7\n", "an answer for mariadb")
        self.check_java(where)
        self.check_chromium(where)

    def check_java(self, where):
        store = self.folder / "trust.p12"
        quick = "-XX:TieredStopAtLevel=1"
        self.succeeds(
            run_program("keytool", f"-J{quick}", "-importcert", "-noprompt", "-alias", "troupe",
                        "-file", self.root, "-keystore", store, "-storepass", "public"))
        done = run_program("java", quick, f"-Djavax.net.ssl.trustStore={store}",
                           "-Djavax.net.ssl.trustStorePassword=public",
                           Path(__file__).with_name("TlsClient.java"), f"https://{where}/health")
        self.assertEqual(self.succeeds(done).stdout, "200\n")

    def check_chromium(self, where):
        if not shutil.which("certutil"):
            leave_out("Chromium needs certutil (libnss3-tools) to trust a root")
            return
        store = self.folder / "home" / ".pki" / "nssdb"
        store.mkdir(parents=True)
        self.succeeds(run_program("certutil", "-d", f"sql:{store}", "-N", "--empty-password"))
        self.succeeds(run_program("certutil", "-d", f"sql:{store}", "-A", "-t", "C,,",
                                  "-n", "troupe", "-i", self.root))
        done = run_program("chromium", "--headless=new", "--no-sandbox", "--disable-gpu",
                           "--disable-background-networking", "--no-proxy-server",
                           "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--dump-dom",
                           f"https://{where}/", env=environment(HOME=str(self.folder / "home")))
        self.assertRegex(done.stdout, "<title>[^<]*troupe", done.stderr)

    def test_the_root_survives_rotation_restart_and_a_lost_disk(self):
        self.start(2)
        root = self.root.read_text(encoding="ascii")
        where = "--key-file", self.key, "--connect", f"127.0.0.1:{self.base + 1}"
        self.assertIn("--new-ca", self.succeeds(troupe("key", "rotate", *where)).stdout)
        self.assertEqual(self.ca(self.key), root)
        self.succeeds(self.down())
        shutil.rmtree(self.directory)
        self.start(2)
        for node in 1, 2:
            self.shown(node)

        viewer = self.folder / "viewer"
        self.succeeds(troupe("key", "make", "--key-file", self.key, "--name", "vera",
                             "--out", viewer))
        self.assertEqual(self.ca(viewer, "--connect", f"127.0.0.1:{self.base + 2}"), root)
        self.assertEqual(self.ca(self.key, "--fingerprint").strip().replace(":", "").lower(),
                         hashlib.sha256(ssl.PEM_cert_to_DER_cert(root)).hexdigest())

        self.succeeds(troupe("key", "rotate", *where, "--force", "--new-ca"))
        new = self.folder / "new.pem"
        new.write_text(self.ca(self.key), encoding="ascii")
        for node in 1, 2:
            self.shown(node, root=new)
            with self.assertRaises(ssl.SSLCertVerificationError):
                self.shown(node)

    def test_a_founder_that_waits_for_others_has_and_renews_one(self):
        links = [f"127.0.0.1:{self.base + x}" for x in (1, 2, 3)]
        self.spawn(TROUPE, "node", "--name", "n1", "--data-dir", self.folder / "n1", "--key-file",
                   self.key, "--listen", links[0], "--resp", f"127.0.0.1:{self.base + 101}",
                   "--http", f"127.0.0.1:{self.base + 201}", "--founders",
                   ",".join(f"n{i}={x}" for i, x in enumerate(links, 1)), log=self.folder / "log",
                   env=environment(**AUTOMATIC, TROUPE_TLS_CERTIFICATE_LIFE="3 s"))

        def end():
            try:
                return ssl.cert_time_to_seconds(self.shown()["notAfter"])
            except OSError:  # Not started yet; or the handshake took longer than its life.
                return 0
        first = wait_until(end, "a certificate")
        wait_until(lambda: end() > first + 3, "a certificate after the end of the first")
        self.assertNotIn("PRIVATE", (self.folder / "log").read_text(encoding="utf-8"))

    def test_files_override_it(self):
        own = self.folder / "own"
        own.mkdir()
        self_signed(own / "fullchain.pem", "own", "IP:127.0.0.1", own / "privkey.pem")
        self.start(1, TROUPE_TLS_CERTIFICATES=str(own))
        self.succeeds(run_program("curl", "-sSf", "--cacert", own / "fullchain.pem",
                                  f"https://127.0.0.1:{self.base + 201}/health"))

    def test_mistakes_in_the_settings(self):
        def node(*flags, **settings):
            return troupe("node", "--data-dir", self.folder / "n1",
                          "--listen", f"127.0.0.1:{self.base + 1}",
                          "--resp", f"127.0.0.1:{self.base + 101}",
                          "--http", f"127.0.0.1:{self.base + 201}", *flags,
                          env=environment(**settings))
        self.fails(node(**AUTOMATIC), 2, "tls.automatic needs a cluster key")
        self.fails(node("--check", **AUTOMATIC), 2, "tls.automatic needs a cluster key")
        self.fails(node(TROUPE_TLS_NAMES="https://shop.test"), 2, "tls.names", "without a scheme")
        self.fails(node("--check", TROUPE_TLS_CERTIFICATES=str(self.folder / "none")), 2,
                   "tls.certificates")


if __name__ == "__main__":
    main()
