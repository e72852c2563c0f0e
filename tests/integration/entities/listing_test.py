"""The shell, the console and a program outside list what an app has stored.

With EARLIER_TROUPE=PATH, the bin/troupe of a release without listings, also beside its nodes.
"""

import json
import os
import urllib.error
import urllib.request

from integration.lib import (PROGRAMS, TIMEOUT, LocalClusterTest, environment, http_text, main,
                             run_program, troupe, wait_until)
from integration.monitor.console_test import PICTURES, By, ConsolePage, browser

ARCHIVE = PROGRAMS / "archive_app"
MARKUP = "<img src=x onerror=\"document.title='run'\">/../a?b#c%é"
FOLDERS = [f"f{i}" for i in range(60)] + [MARKUP]


class ListingTest(ConsolePage, LocalClusterTest):
    who = {}

    def shell(self, command, *flags, **who):
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + 1}", *flags, "-c", command,
                      env=environment(**(who or self.who)))

    def json_of(self, command):
        return json.loads(self.succeeds(self.shell(command, "--json")).stdout)

    def all_of(self, command):
        pages = [self.json_of(command)]
        while pages[-1]["next"]:
            pages.append(self.json_of(f"{command} --cursor {pages[-1]['next']}"))
        return [item for page in pages for item in page["items"]]

    def call(self, method, name, sheets=()):
        body = {"name": name, "changes": [{"key": key, "number": 7} for key in sheets]}
        http_text(f"http://127.0.0.1:{self.base + 201}/svc/archive.{method}",
                  json.dumps(body).encode(), {"Connect-Timeout-Ms": "20000"})

    def wait_for_services(self):
        for service in ("Folder", "Index"):
            wait_until(lambda x=service: self.shell(
                f'call archive.{x} Use {{"name": "f0"}}').returncode == 0, service)

    def test_everybody_sees_the_same(self):
        self.first_up(2, "--program", ARCHIVE)
        self.wait_for_services()
        for name in FOLDERS + ["erased"]:
            self.call("Folder/Use", name, ["b", "a", MARKUP])
        self.call("Folder/Erase", "erased")
        self.call("Index/Use", "", ["ann", "anton", "bob"])
        self.in_the_shell()
        self.from_outside()
        self.in_the_console()
        self.over_grpc()

    def over_grpc(self):
        def keys():
            request = urllib.request.Request(  # count_max = 100
                f"http://127.0.0.1:{self.base + 201}/archive.Folder/troupe.keys", b"\x10\x64",
                {"Content-Type": "application/proto", "Connect-Timeout-Ms": "20000"})
            try:
                with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
                    return response.read()
            except urllib.error.HTTPError as failure:
                with failure:
                    return failure.read()
        self.assertIn(b"anonymous may list keys only if a rule has", keys())
        rules = self.folder / "rules.toml"
        for caller, answer in ("ann", b"the rule 'reports'"), ("anonymous", b"\x0a\x03f"):
            rules.write_text("[[rule]]\nname = 'reports'\nservice = 'archive.Folder'\n"
                             f"methods = ['troupe.keys']\ncallers = ['{caller}']\n")
            self.succeeds(self.shell(f'rules set "{rules}"'))
            wait_until(lambda x=answer: x in keys(), f"the rule for {caller}")

    def in_the_shell(self):
        self.assertEqual(self.json_of("stored"), [{"name": "archive.Folder", "kind": "entity"},
                                                  {"name": "sheet", "kind": "table"}])
        found = self.all_of("stored archive.Folder --count 25")
        self.assertCountEqual([x["key"] for x in found], FOLDERS)
        self.assertIn("for more, add --cursor c", self.shell("stored archive.Folder").stdout)
        state = self.json_of("state eu/archive.Folder:2 f1")
        self.assertEqual((state["value"], state["problem"]), ({"key": "f1", "number": "3"}, None))
        self.assertIn('  "number": "3"', self.shell("state archive.Folder f1").stdout)
        rows = self.all_of("rows archive.Folder f1 --prefix sheet/ --count 2")
        self.assertEqual([(x["key"], x["value"]["key"]) for x in rows],
                         [("sheet/" + key, key) for key in (MARKUP, "a", "b")])
        self.assertCountEqual([x["key"] for x in self.all_of("table sheet --prefix an")],
                              ["ann", "anton"])
        self.assertEqual(self.json_of("table sheet bob")["value"], {"key": "bob", "number": "7"})

        for command in ("state archive.Folder erased", "rows archive.Folder erased",
                        "table sheet eve"):
            self.fails(self.shell(command), 1, "not_found", "lists them")
        self.fails(self.shell("table sheet --cursor c0"), 1, "does not belong to this listing")
        for command in ("stored archive.folder", "stored Folder", "state archive.folder f1"):
            self.fails(self.shell(command), 1, "did you mean archive.Folder?")
        self.fails(self.shell("table sheets"), 1, 'the table "sheets"; did you mean sheet?')
        self.assertEqual(self.all_of("table sheet --prefix z"), [])
        self.fails(self.shell("table sheet/a"), 1, "the name of a table has no '/'")
        self.fails(self.shell("table sheet --count 1001"), 2, "from 1 to 1000")

        self.succeeds(self.shell("types forget table:sheet"))
        unknown = self.json_of("table sheet bob")
        self.assertEqual((unknown["value"], unknown["hex"]), (None, "0a03626f621007"))
        self.assertIn("type is unknown", unknown["problem"])

    def from_outside(self):
        listed = run_program(ARCHIVE, "folders", f"127.0.0.1:{self.base + 2}")
        self.assertCountEqual(self.succeeds(listed).stdout.splitlines(), FOLDERS)

    def in_the_console(self):
        self.page = browser(self.base)
        self.addCleanup(self.page.quit)
        PICTURES.mkdir(exist_ok=True)
        self.go("stored")
        self.sees("archive.Folder")
        self.page.find_element(By.LINK_TEXT, "archive.Folder").click()
        keys = []
        for number, size in ((1, 50), (2, 11)):
            self.sees(f"page {number}")
            wait_until(lambda x=size: len(self.page.find_elements(By.CSS_SELECTOR, "tbody a")) == x,
                       "the page")
            keys += [x.text for x in self.page.find_elements(By.CSS_SELECTOR, "tbody a")]
            if number == 1:
                self.click("Next")
        self.assertCountEqual(keys, FOLDERS)
        self.picture("stored")
        self.page.find_element(By.CSS_SELECTOR, "main input").send_keys(MARKUP)
        self.click("Open")
        self.sees(MARKUP, "h1")
        self.sees('"number": "3"', "pre")
        self.sees("sheet/" + MARKUP, "tbody")
        self.picture("entity")
        self.assertEqual(self.page.find_elements(By.CSS_SELECTOR, "main img"), [])
        self.go("stored/table/sheet/bob")
        self.sees("0a03626f621007", "pre")

    def test_only_operators_with_the_right_read_data(self):
        file = self.new_cluster_key("key")
        self.who = {"TROUPE_CLUSTER_KEY_FILE": str(file)}
        self.first_up(1, "--key-file", file, "--program", ARCHIVE)
        self.wait_for_services()
        keys = {role: self.succeeds(troupe("key", "make", "--key-file", file, "--name", role,
                                           "--role", role)).stdout.strip()
                for role in ("viewer", "app", "operator")}
        self.succeeds(self.shell("stored", TROUPE_KEY=keys["viewer"]))
        for role in ("viewer", "app"):
            self.fails(self.shell("table sheet", TROUPE_KEY=keys[role]), 1, "unauthorized")
        operator = {"TROUPE_KEY": keys["operator"]}
        self.succeeds(self.shell("table sheet", **operator))
        self.succeeds(self.shell("rights set operator operate=troupe.router.v1.Listings.Read "
                                 "read=archive.Folder"))
        wait_until(lambda: "read=table:sheet" in self.shell("table sheet", **operator).stderr,
                   "the new rights")
        self.succeeds(self.shell("stored archive.Folder", **operator))

        def list_as_app():
            return run_program(ARCHIVE, "folders", f"127.0.0.1:{self.base + 1}",
                               env=environment(TROUPE_KEY=keys["app"]))
        self.assertIn("app may list keys only if a rule has", list_as_app().stderr)
        rules = self.folder / "rules.toml"
        rules.write_text("[[rule]]\nname = 'reports'\nservice = 'archive.Folder'\n"
                         "methods = ['troupe.keys']\ncallers = ['app']\n")
        self.succeeds(self.shell(f'rules set "{rules}"'))
        wait_until(lambda: list_as_app().returncode == 0, "the rule")

    if "EARLIER_TROUPE" in os.environ:
        def test_an_earlier_master_causes_an_error(self):
            self.first_up(3, "--program", os.environ["EARLIER_TROUPE"])
            self.end(self.pids()[0])
            self.succeeds(self.up("--program", ARCHIVE))
            wait_until(lambda: "cannot list rows; upgrade" in self.shell("table sheet").stderr,
                       "the error")


if __name__ == "__main__":
    main()
