"""The load balancer's certificates: from files, from the catalog, and from Pebble by ACME."""

import base64
import json
import shutil
import signal
import socket
import ssl
import urllib.request

from integration.lib import (TIMEOUT, TROUPE, BareNodes, LocalClusterTest, environment, http_text,
                             is_listening, main, self_signed, troupe, wait_until)

LONG_LIFE = 90 * 86400
SITE = """
[[sites]]
hosts = ["{host}"]
{more}
[[sites.routes]]
prefix = "/"
status = 200
text = "hello"
"""


def any_certificate():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


class FrontTls(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.keys = []
        self.cluster = None

    def use_key(self):
        self.succeeds(troupe("key", "init", "--out", self.folder / "key"))
        self.keys = ["--key-file", self.folder / "key"]

    def found(self, count, *flags):
        self.cluster = self.enterContext(BareNodes(self.folder, count))
        for number in self.cluster.numbers:
            self.start(number, *flags)

    def start(self, number, *flags, port=None):
        self.cluster.start(TROUPE, number, *self.keys,
                           "--alerts.interval", "200ms", "--alerts.end_after", "200ms",
                           "--front.listen", f"127.0.0.1:{port or self.base + number}",
                           "--front.tls_listen", f"127.0.0.1:{self.base + 10 + number}",
                           "--front.certificates_interval", "100ms", *flags)

    def try_shell(self, command, node=1, keys=None):
        return troupe("shell", "--connect", self.cluster.link(node), *(keys or self.keys),
                      "--json", "-c", command, cwd=self.folder)

    def shell(self, command, node=1):
        return json.loads(self.succeeds(self.try_shell(command, node)).stdout)

    def await_ready(self):
        for node in self.cluster.processes:
            wait_until(lambda node=node: self.try_shell("certificate list", node).returncode == 0,
                       f"the catalog through n{node}")

    def await_alert(self, text, stands=True, node=1):
        def is_so():
            run = self.try_shell("alerts", node)
            return run.stdout.startswith("[") and (text in run.stdout) == stands
        wait_until(is_so, f"the alert {text}: {stands}")

    def set_sites(self, sites):
        self.write_file("sites.toml",
                        "".join(SITE.format(host=host, more=more) for host, more in sites.items()))
        self.shell("front set sites.toml")

    def make(self, name, host, days=90, key=("ec", "-pkeyopt", "ec_paramgen_curve:P-256")):
        """Writes NAME.crt and NAME.key, and returns the certificate in DER."""
        self_signed(self.folder / f"{name}.crt", name, host, self.folder / f"{name}.key", days, key)
        return ssl.PEM_cert_to_DER_cert((self.folder / f"{name}.crt").read_text("ascii"))

    def connect(self, node, host, context, session=None):
        with socket.create_connection(("127.0.0.1", self.base + 10 + node), TIMEOUT) as plain:
            return context.wrap_socket(plain, server_hostname=host, session=session)

    def shown(self, node, host):
        """The certificate in DER, or None if there is no handshake."""
        try:
            with self.connect(node, host, any_certificate()) as client:
                return client.getpeercert(binary_form=True)
        except (ssl.SSLError, ConnectionError):
            return None

    def await_shown(self, host, certificate):
        for node in self.cluster.processes:
            wait_until(lambda node=node: self.shown(node, host) == certificate,
                       f"the certificate for {host} on n{node}")


class Files(FrontTls):
    def test_two_files_and_only_good_ciphers(self):
        first = self.make("first", "DNS:first.test", key=("rsa:2048",))
        second = self.make("second", "DNS:*.second.test")
        names = "first.crt", "first.key", "second.key", "second.crt"
        paths = [str(self.folder / x) for x in names]
        for wrong, cause in (paths[:1], "is missing"), (paths[::2], "does not fit"):
            self.fails(troupe("node", "--check", "--data-dir", self.folder / "none",
                              "--front.tls_listen", f"127.0.0.1:{self.base}",
                              "--front.certificates", ",".join(wrong)), 2, "first.crt", cause)
        self.found(1, "--front.certificates", ",".join(paths))
        self.await_shown("WWW.second.test", second)
        for host in "first.test", "other.test", None:
            self.assertEqual(self.shown(1, host), first)

        def is_accepted(cipher):
            context = any_certificate()
            context.maximum_version = ssl.TLSVersion.TLSv1_2
            context.set_ciphers(cipher)
            try:
                self.connect(1, "first.test", context).close()
            except ssl.SSLError as error:
                self.assertIn("HANDSHAKE_FAILURE", str(error))
                return False
            return True
        good = ["ECDHE-RSA-AES128-GCM-SHA256", "ECDHE-RSA-CHACHA20-POLY1305"]
        bad = ["AES128-SHA", "AES128-GCM-SHA256", "ECDHE-RSA-AES128-SHA256"]
        self.assertEqual(list(filter(is_accepted, good + bad)), good)

    def test_the_offer_can_be_narrowed(self) -> None:
        shown = self.make("shop", "DNS:shop.test", key=("rsa:2048",))
        is_root = self.folder.owner() == "root"
        for key in ["tls_ciphers", "tls_curves"] + ["allow_root"] * is_root:
            self.fails(troupe("node", "--check", "--data-dir", self.folder / "none",
                              "--front.listen", f"127.0.0.1:{self.base}",
                              f"--front.{key}=false"), 2, f"front.{key}")
        self.found(1, "--front.certificates", f"{self.folder}/shop.crt,{self.folder}/shop.key",
                   "--front.tls_ciphers", "ECDHE+CHACHA20", "--front.tls_curves", "secp384r1",
                   "--front.tls_tickets=false")
        self.await_shown("shop.test", shown)
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            context = any_certificate()
            context.maximum_version = version
            with self.connect(1, "shop.test", context) as client:
                client.sendall(b"GET / HTTP/1.1\r\nHost: shop.test\r\n\r\n")
                client.recv(1)
                self.assertFalse(client.session.has_ticket)
                self.assertRegex(client.cipher()[0], "^TLS_|CHACHA20")
            context.set_ecdh_curve("prime256v1")
            self.assertRaises(ssl.SSLError, self.connect, 1, "shop.test", context)

    def test_sites_name_files(self):
        self.found(1)
        self.await_ready()
        with self.assertRaisesRegex(ssl.SSLError, "UNRECOGNIZED_NAME"):
            self.connect(1, "a.test", any_certificate())
        self.await_alert("site_certificate_missing")
        good = self.make("a", "DNS:a.test", days=2)
        files = 'tls = {{certificate = "{0}.crt", key = "{0}.key"}}'
        self.make("b", "DNS:b.test")
        self.set_sites({"a.test": "default = true\n" + files.format(self.folder / "a"),
                        "c.test": files.format(self.folder / "c")})
        self.await_shown("a.test", good)
        self.assertEqual(self.shown(1, None), good)
        self.await_alert("c.crt: No such file")
        self.await_alert("site_certificate_expires")
        self.await_shown("c.test", self.make("c", "DNS:c.test"))
        self.await_shown("a.test", self.make("a", "DNS:a.test"))
        self.await_alert("site_certificate", stands=False)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"http://{self.cluster.http(1)}/metrics", timeout=TIMEOUT) as metrics:
            self.assertRegex(metrics.read().decode(), "troupe_front_certificate_end_timestamp_"
                             r'seconds\{name="[^"]*/c.crt",source="site"\} \d')
        self.assertIn("has no key", self.shell("certificate add b.crt b.key")["warnings"][0])
        self.assertEqual([x["source"] for x in self.shell("certificate list")],
                         ["added", "site", "site"])


class Catalog(FrontTls):
    def session_of(self, context):
        with self.connect(1, "shop.test", context) as client:
            client.sendall(b"GET / HTTP/1.1\r\nHost: shop.test\r\n\r\n")
            client.recv(1)  # The ticket of TLS 1.3 comes after the handshake.
            return client.session

    def check_tickets(self):
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            context = any_certificate()
            context.maximum_version = version

            def is_resumed(context=context):
                with self.connect(2, "shop.test", context, self.session_of(context)) as client:
                    return client.session_reused
            wait_until(is_resumed, f"a ticket of n1 on n2 with {version}")

    def check_rights(self):
        for role in "viewer", "operator":
            self.succeeds(troupe("key", "make", *self.keys, "--name", role, "--role", role,
                                 "--out", self.folder / role))
        viewer = "--key-file", self.folder / "viewer"
        wait_until(lambda: self.try_shell("certificate list", keys=viewer).returncode == 0,
                   "the rights")
        for command in "add shop.crt shop.key", "remove --host a.test", "renew --host a.test":
            self.fails(self.try_shell("certificate " + command, keys=viewer), 1, "does not permit")
        self.succeeds(self.try_shell("certificate add shop.key shop.crt",
                                     keys=("--key-file", self.folder / "operator")))
        wait_until(lambda: any(x["author"] == "operator" and "shop.test" in x["text"]
                               for x in self.shell("journal --kind front")), "the event")

    def is_sealed_with_present_key(self, node):
        run = self.try_shell("certificate list", node)
        return run.returncode == 0 and [x["problem"] for x in json.loads(run.stdout)] == [""]

    def check_secrecy(self):
        line = (self.folder / "shop.key").read_text("ascii").splitlines()[1]
        private = base64.b64decode(line)[-12:]  # The beginning of the private number.
        self.assertIn("Certificates.Add", self.cluster.log(1))
        self.assertNotIn("PRIVATE", self.cluster.log(1))
        stored = b"".join(x.read_bytes() for x in self.cluster.data(1).rglob("*") if x.is_file())
        self.assertIn(b"front/tls/added/shop.test", stored)
        for form in private, line.encode():
            self.assertFalse(form in stored)

    def test_added_certificates_are_on_all_nodes_and_survive_a_new_key(self):
        self.use_key()
        self.found(2)
        shop = self.make("shop", "DNS:shop.test,DNS:www.shop.test")
        self.make("address", "IP:127.0.0.1")
        (self.folder / "shop.der").write_bytes(shop)
        self.await_ready()
        for files, cause in (("shop.crt", "is missing"), ("shop.crt address.key", "does not fit"),
                             ("address.crt address.key", "no DNS name"),
                             ("shop.der shop.key", "shop.der:")):
            self.fails(self.try_shell("certificate add " + files), 1, cause)
        self.check_rights()
        self.await_shown("www.shop.test", shop)
        self.assertIsNone(self.shown(1, "other.test"))
        self.check_tickets()

        self.succeeds(troupe("key", "rotate", "--force", "--new-ca", *self.keys,
                             "--connect", self.cluster.link(1)))
        for node in 1, 2:
            wait_until(lambda node=node: self.is_sealed_with_present_key(node), "the new seal")
        self.assertEqual(self.cluster.stop(2), 0)
        self.cluster.kill(1)
        self.check_secrecy()
        for node in 1, 2:
            self.start(node)
        self.await_shown("shop.test", shop)
        self.await_ready()
        [listed] = self.shell("certificate list", 2)
        self.assertEqual((listed["hosts"], listed["problem"]), (["shop.test", "www.shop.test"], ""))
        self.shell("certificate remove --host WWW.shop.test")
        self.await_shown("shop.test", None)
        self.fails(self.try_shell("certificate remove --host shop.test"), 1, "no certificate")


class Acme(FrontTls):
    def start_server(self, port, *command, **variables):
        process = self.spawn(*command, log=self.folder / f"{command[0]}.log", cwd=self.folder,
                             env=environment(**variables))
        wait_until(lambda: is_listening(port), command[0])
        return process

    def start_pebble(self, validated_node, life=LONG_LIFE):
        """Returns the flags for a node that orders. All names lead to 127.0.0.1."""
        if not shutil.which("pebble"):
            self.skipTest("needs the package pebble")
        dns, own = f"127.0.0.1:{self.base + 20}", f"127.0.0.1:{self.base + 22}"
        self.start_server(self.base + 20, "pebble-challtestsrv", "-dns01", dns, "-defaultIPv6", "",
                          "-http01", "", "-https01", "", "-tlsalpn01", "",
                          "-management", f"127.0.0.1:{self.base + 21}")
        self.make("pebble", "IP:127.0.0.1")
        self.run_pebble(validated_node, life)
        return ("--acme.directory", f"https://{own}/dir", "--acme.agree_to_terms",
                "--acme.contact", "ann@shop.test", "--acme.ca_file", self.folder / "pebble.crt",
                "--acme.retry_min", "1s", "--acme.retry_max", "2s")

    def run_pebble(self, validated_node, life):
        (self.folder / "pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": f"127.0.0.1:{self.base + 22}",
            "managementListenAddress": f"127.0.0.1:{self.base + 23}",
            "certificate": "pebble.crt", "privateKey": "pebble.key",
            "httpPort": self.base + validated_node, "tlsPort": self.base + 24,
            "certificateValidityPeriod": life}}), "utf-8")
        self.pebble = self.start_server(self.base + 22, "pebble", "-config", "pebble.json",
                                        "-strict", "-dnsserver", f"127.0.0.1:{self.base + 20}",
                                        PEBBLE_VA_NOSLEEP="1", PEBBLE_AUTHZREUSE="0")

    def trusting_pebble(self):
        context = ssl.create_default_context(cafile=self.folder / "pebble.crt")
        root = http_text(f"https://127.0.0.1:{self.base + 23}/roots/0", tls=context)
        return ssl.create_default_context(cadata=root)

    def await_other(self, node, former):
        return wait_until(lambda: (x := self.shown(node, "shop.test")) != former and x,
                          "a new certificate")

    def orders_of(self, node):
        return self.cluster.log(node).count("ordering a certificate")

    def test_one_node_orders_for_all_and_another_takes_over(self):
        acme = *self.start_pebble(validated_node=1), "--acme.lease", "2s"
        self.use_key()
        self.cluster = self.enterContext(BareNodes(self.folder, 3))
        self.start(1)  # It answers the challenges, but cannot order.
        for node in 2, 3:
            self.start(node, *acme)
        self.await_ready()
        self.pebble.send_signal(signal.SIGSTOP)
        self.set_sites({"shop.test": 'tls = "auto"'})
        victim = wait_until(lambda: next(filter(self.orders_of, (2, 3)), None), "an order")
        self.await_alert("n1 cannot order certificates. Set acme.directory")
        self.cluster.kill(victim)
        self.pebble.send_signal(signal.SIGCONT)
        first = self.await_other(1, None)
        self.await_shown("shop.test", first)
        self.connect(1, "shop.test", self.trusting_pebble()).close()

        self.start(victim, *acme)
        self.await_shown("shop.test", first)
        self.await_ready()
        self.shell("certificate renew --host shop.test")
        wait_until(lambda: len(x := {self.shown(y, "shop.test") for y in (1, 2, 3)}) == 1
                   and x.isdisjoint({first, None}), "the same new certificate on all nodes")
        self.assertEqual(self.orders_of(1), 0)

    def test_a_failing_order_is_an_alert_and_a_certificate_is_renewed(self):
        acme = self.start_pebble(validated_node=5, life=5)
        self.found(1, *acme)
        self.await_ready()
        self.set_sites({"shop.test": 'tls = "auto"'})
        self.await_alert("port 80 of shop.test must lead to the load balancer")
        self.assertEqual(self.cluster.stop(1), 0)
        self.start(1, *acme, port=self.base + 5)
        self.await_other(1, self.await_other(1, None))
        # On a slow machine, each short certificate is due at once, which is a failure too.
        self.pebble.end()
        self.run_pebble(validated_node=5, life=LONG_LIFE)
        self.await_alert("acme_failed", stands=False)


if __name__ == "__main__":
    main()
