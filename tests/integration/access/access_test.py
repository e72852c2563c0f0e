"""What keys and tokens permit single people and programs, with redis-cli, curl and openssl."""

import base64
import json
import time

from integration.lib import (PROGRAMS, Connection, LocalClusterTest, RespError, environment, main,
                             run_program, troupe, wait_until)

COUNT = "/svc/test.Counter/Count"
ISSUER = "https://login.example.com"


def run(*arguments, text=False, **options):
    return run_program(*arguments, timeout=60, text=text, **options)


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Access(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster_key = self.new_cluster_key("key")
        self.first_up(2, "--key-file", self.cluster_key, "--program", PROGRAMS / "counter_app",
                      env=environment(COUNTER_DIR=str(self.folder), COUNTER_AUTHORIZES="1"))
        self.keys = {name: self.make_key(name, role) for name, role in
                     (("shop", "app"), ("other", "app"), ("olga", "operator"))}

    def make_key(self, name, role):
        return self.succeeds(troupe("key", "make", "--key-file", self.cluster_key, "--name", name,
                                    "--role", role)).stdout.strip()

    def shell(self, command, key=None):
        who = {"TROUPE_KEY": key} if key else {"TROUPE_CLUSTER_KEY_FILE": str(self.cluster_key)}
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + 1}", "-c", command,
                      env=environment(**who))

    def redis(self, name, *words):
        return run("redis-cli", "-p", self.base + 101, "--no-auth-warning", *words,
                   env=environment(REDISCLI_AUTH=self.keys.get(name, name))).stdout.decode().strip()

    def post(self, path, key):
        """The status and the body of a response."""
        done = run("curl", "-s", "-w", "\n%{http_code}", "-H", f"Authorization: Bearer {key}",
                   "-d", '{"id":"x"}', f"http://127.0.0.1:{self.base + 201}{path}")
        body, _, status = done.stdout.decode().rpartition("\n")
        return int(status), body

    def becomes(self, status, path, key, what):
        wait_until(lambda: self.post(path, key)[0] == status, what)

    def test_rights_of_single_names(self):
        shop = self.keys["shop"]
        self.assertEqual(self.redis("shop", "set", "order:1", "x"), "OK")
        with Connection(f"127.0.0.1:{self.base + 102}") as client:
            client.command("AUTH", shop)
            client.command("GET", "order:1")
            self.succeeds(self.shell("rights set shop read=cart:*,log:* write=cart:* "
                                     "call=test.Counter"))

            def is_refused():
                try:
                    client.command("GET", "order:1")
                except RespError as why:
                    return "NOPERM" in str(why)
                return False
            wait_until(is_refused, "the new rights on an open connection of the other node")
            client.command("SET", "cart:1", "y")
        self.assertEqual(self.redis("shop", "get", "cart:1"), "y")
        self.assertRegex(self.redis("shop", "set", "log:1", "y"), "^NOPERM")
        self.assertRegex(self.redis("shop", "config", "resetstat"), "^NOPERM")
        self.assertRegex(self.redis("shop", "CALL", "test.Access", "Authorize"), "^UNAUTHORIZED")
        self.assertEqual(self.redis("other", "get", "order:1"), "x")
        self.fails(self.shell("get order:1", shop), 1, "unauthorized")
        self.assertEqual(self.post(COUNT, shop)[0], 200)
        self.assertEqual(self.post("/svc/test.Access/Authorize", shop)[0], 403)
        self.assertEqual(run("curl", "-s", "-H", f"Authorization: Bearer {shop}", "-w",
                             "%{http_code}", "-o", "/dev/null",
                             f"http://127.0.0.1:{self.base + 201}/api/get/order:1").stdout, b"403")
        self.assertIn("shop call=test.Counter read=cart:*,log:* write=cart:*",
                      self.succeeds(self.shell("rights show")).stdout)

        self.succeeds(self.shell("rights set olga read=*"))
        wait_until(lambda: self.shell("rights unset shop", self.keys["olga"]).returncode == 1,
                   "that olga changes nothing")
        self.succeeds(self.shell("members", self.keys["olga"]))
        self.succeeds(self.shell("rights unset shop"))
        wait_until(lambda: self.redis("shop", "get", "order:1") == "x", "the rights of the role")

    def set_callers(self, callers):
        file = self.write_file(
            "rules.toml",
            f'[[rule]]\nname = "some"\nservice = "test.Counter"\ncallers = {callers}\n')
        self.succeeds(self.shell(f'rules set "{file}"'))

    def token(self, key, header=None, **claims):
        """Signed with openssl."""
        claims = {"iss": ISSUER, "aud": "shop", "sub": "ann", "exp": time.time() + 60, **claims}
        content = ".".join(base64url(json.dumps(x).encode())
                           for x in (header or {"alg": "EdDSA"}, claims))
        file = self.folder / "content"
        file.write_text(content, encoding="ascii")
        signature = run("openssl", "pkeyutl", "-sign", "-rawin", "-inkey", key, "-in", file)
        return content + "." + base64url(signature.stdout)

    def test_the_node_of_the_shell_takes_part_like_the_others(self):
        viewer = self.make_key("vera", "viewer")
        self.assertNotIn("permit", self.succeeds(self.shell("shard digest", viewer)).stdout)
        for shard in range(1, 5):  # The first node is the master of some.
            done = self.shell(f"shard transfer {shard}", self.keys["olga"])
            self.assertNotIn("permit", done.stdout + done.stderr)

    def test_services_know_their_callers(self):
        shop, other = self.keys["shop"], self.keys["other"]
        self.set_callers('["shop"]')
        self.becomes(403, COUNT, other, "the rule")
        self.assertIn("does not allow other to call Count", self.post(COUNT, other)[1])
        self.assertEqual(self.post(COUNT, shop)[0], 200)
        self.assertRegex(self.redis("other", "CALL", "test.Counter", "Count"), "^UNAUTHORIZED")
        self.set_callers('["other", "ask:test.Access"]')
        self.becomes(200, COUNT, other, "the new rule")
        self.becomes(200, COUNT, shop, "the decision of test.Access")
        self.assertIn("test.Access does not allow olga", self.post(COUNT, self.keys["olga"])[1])

        secret, foreign = self.folder / "secret", self.folder / "foreign"
        for file in secret, foreign:
            run("openssl", "genpkey", "-algorithm", "ed25519", "-out", file)
        public = run("openssl", "pkey", "-in", secret, "-pubout").stdout.decode()
        issuers = self.folder / "issuers.toml"
        issuers.write_text(f'[[issuer]]\nname = "login"\nissuer = "{ISSUER}"\naudience = "shop"\n'
                           f'public_key = """\n{public}"""\n', encoding="utf-8")
        ann = self.token(secret)
        self.assertEqual(self.post(COUNT, ann)[0], 401)
        self.succeeds(self.shell(f'issuers set "{issuers}"'))
        self.becomes(403, COUNT, ann, "the issuer")  # She has no rights yet.
        self.succeeds(self.shell("rights set *@login call=test.Counter read=cart:*"))
        self.set_callers('["*@login"]')
        self.becomes(200, COUNT, ann, "her rights")
        self.assertRegex(self.redis(ann, "get", "order:1"), "^NOPERM")
        self.assertEqual(self.redis(ann, "get", "cart:9"), "")
        unsigned = self.token(secret, {"alg": "none"}).rpartition(".")[0] + "."
        for wrong in (self.token(foreign), self.token(secret, exp=time.time() - 60), unsigned,
                      self.token(secret, aud="mall"), self.token(secret, nbf=time.time() + 90)):
            self.assertEqual(self.post(COUNT, wrong)[0], 401)
        log = (self.directory / "n1" / "log").read_text(encoding="utf-8")
        self.assertIn("the token has expired", log)
        for text in ann, shop.rpartition(":")[2]:
            self.assertNotIn(text, log)

    def test_an_interrupted_rotation_can_be_undone(self):
        where = "--key-file", self.cluster_key, "--connect", f"127.0.0.1:{self.base + 1}"
        old = self.cluster_key.read_text(encoding="utf-8").splitlines()[-1]
        self.assertEqual(self.redis("shop", "ping"), "PONG")
        self.fails(troupe("key", "rotate", *where), 1, "shop", "--undo")
        self.assertIn("half replaced", self.succeeds(self.shell("status")).stdout)
        self.assertIn("accept no other", self.succeeds(
            troupe("key", "rotate", *where, "--undo")).stdout)
        self.assertEqual(self.cluster_key.read_text(encoding="utf-8").split(), [old])
        self.assertNotIn("half replaced", self.succeeds(self.shell("status")).stdout)
        self.assertEqual(self.redis("shop", "ping"), "PONG")


if __name__ == "__main__":
    main()
