"""With each SDK, the type checker or the command finds an author's mistakes."""

import re
import shutil

from integration.lib import LocalClusterTest, main
from integration.sdk.projects import Python, TypeScript
from integration.sdk.scenario import PROTO


class Cases:
    def test_the_example_is_short_and_its_types_are_checked(self):
        project, source = self.project, self.project.source("tickets")
        self.assertLessEqual(source.count("\n"), 70)
        self.succeeds(project.check_types("tickets" + project.suffix))
        for right, wrong in self.type_mistakes:
            source = source.replace(right, wrong)
        (project.folder / f"mistyped{project.suffix}").write_text(source)
        errors = project.check_types("mistyped" + project.suffix).stdout
        self.assertEqual(
            {int(x) for x in re.findall(r"^mistyped\.\w+\W(\d+)", errors, re.MULTILINE)},
            {source[:source.index(x)].count("\n") + 1 for _, x in self.type_mistakes}, errors)

    def test_mistakes_are_explained(self):
        project, source = self.project, self.project.source("books")
        folder = project.folder / "wrong input"
        folder.mkdir()
        files = folder / "books.proto", folder / f"books{project.suffix}"
        for tool in "node", "protoc":
            (self.folder / tool).symlink_to(shutil.which(tool))

        def refused(text, *flags, proto=PROTO, app=source, **variables):
            for file, content in zip(files, (proto, app)):
                file.write_text(content, "utf-8")
            done = project.run(*project.command, "run", *files, "--connect",
                               f"127.0.0.1:{self.base}", *flags, **variables)
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, text)
            self.assertNotRegex(done.stderr, r"Traceback|\n +at ")

        refused("lacks the method Forward.*Forwrad", app=source.replace("Forward", "Forwrad"))
        refused("no class implements books.More.*MoreBase", proto=PROTO + "service More {}")
        refused(r"books.proto:\d+", proto=PROTO + "message {")
        refused("needs a field 'string nome'", proto=PROTO.replace('"name"', '"nome"'))
        refused("stores books.Told, but .* says Ask",
                proto=PROTO.replace("rpc Do", 'option (troupe.options.state) = "Ask"; rpc Do'))
        refused("has no service Book, only books.Book", "--service", "Book")
        refused("no file 'missing'", "--ca-file", "missing")
        refused("troupe is not in PATH", PATH=str(self.folder))
        for name, wrong, text in self.name_mistakes:
            refused(text, proto=PROTO.replace(name, wrong))
        own = folder / f"books_troupe{project.suffix}"
        own.write_text("mine")
        refused("rename .*books_troupe")
        self.assertEqual(own.read_text(), "mine")

    def test_names_of_the_language_can_name_services(self):
        project = self.project
        (project.folder / "odd.proto").write_text(
            PROTO.replace("Desk", "Object").replace("Log", "AskSchema").replace("Do", "ToString"))
        project.must(*project.command, "generate", "odd.proto")
        self.succeeds(project.check_types("odd_troupe" + project.suffix))


class PythonTest(Cases, LocalClusterTest):
    type_mistakes = [("booking.sold = ", "booking.solt = "), ("Sell(order)", "Sell(Cursor())"),
                     ("Read(Order(seat=x))", "Read(cursor)"),
                     ("Refund(self, order: Order)", "Refund(self, order: Page)")]
    name_mistakes = [("Told", "None", "rename books.None"), ("Note", "abc", "abc is reserved")]

    @classmethod
    def setUpClass(cls):
        cls.project = Python()

    def test_the_types_of_the_sdk_fit_those_of_protobuf(self):
        """`make form` checks them without the generated modules."""
        package, = self.project.folder.glob("env/lib/*/site-packages/troupe")
        shutil.copytree(package, self.folder / "troupe")
        for stub in self.folder.glob("troupe/*.pyi"):  # The output of protoc is not strict.
            stub.write_text("# mypy: ignore-errors\n" + stub.read_text())
        self.succeeds(self.project.check_types(
            "--ignore-missing-imports", "--allow-untyped-calls", self.folder / "troupe"))


class TypeScriptTest(Cases, LocalClusterTest):
    type_mistakes = [("booking.sold = ", "booking.solt = "), ("Sell(order)", "Sell(this.account)"),
                     ("Read({ seat })", "Read(cursor)"),
                     ("Read() { return this.account; }", "Read(x: Order) { return x; }")]
    name_mistakes = [("Note", "read", "takes it for Read"), ("Note", "then", "then is reserved")]

    @classmethod
    def setUpClass(cls):
        cls.project = TypeScript()


if __name__ == "__main__":
    main()
