"""Reads the public declarations of C++ headers, for cpp_reference.py.

Doxygen finds the declarations. Their comments are Markdown already, so they come straight from
the source. A /// comment also describes the declarations that follow without an empty line. A
comment that begins with "Internal:" or ends with "Not for apps." hides what it describes.
"""

import re
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from itertools import takewhile
from pathlib import Path
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

DOXYFILE = """
FILE_PATTERNS = *.hpp
EXTRACT_ALL = YES
GENERATE_XML = YES
GENERATE_HTML = NO
GENERATE_LATEX = NO
XML_PROGRAMLISTING = NO
WARN_IF_INCOMPLETE_DOC = NO
QUIET = YES
"""
DEADLINE_SECONDS = 120
# The generated classes of entities derive from this one, so apps call its members.
INHERITED = "troupe::detail::entity_base"
HIDDEN = re.compile(r"^Internal:|Not\sfor\sapps\.$")
# Destructors, and what is deleted or defaulted, need no comment.
ROUTINE = re.compile(r"~|= ?(delete|default);$")


@dataclass
class Declaration:
    kind: str  # As Doxygen names it: class, struct, function, variable, typedef, enum, friend.
    scope: str  # Without troupe::.
    name: str
    code: str
    header: str
    line: int
    comment: str = ""
    shares_comment: bool = False  # With the declaration before it.
    is_protected: bool = False
    type: str = ""
    value: str = ""  # The initializer of a variable.
    bases: list[str] = field(default_factory=list)
    members: list["Declaration"] = field(default_factory=list)


def text_of(element: Element | None) -> str:
    """Without the spaces that Doxygen adds."""
    text = " ".join("".join(element.itertext()).split()) if element is not None else ""
    return re.sub(r"(?<=<) | (?=[>&*])|(?<=\d) (?=')", "", text)


def template_of(element: Element) -> str:
    parameters = [
        f"{text_of(x.find('type'))} {text_of(x.find('declname'))}".strip()
        + (f" = {default}" if (default := text_of(x.find("defval"))) else "")
        for x in element.findall("templateparamlist/param")]
    has_list = element.find("templateparamlist") is not None
    return f"template <{', '.join(parameters)}> " if has_list else ""


def code_of(member: Element) -> str:
    name, type_name = text_of(member.find("name")), text_of(member.find("type"))
    if member.get("kind") == "enum":
        return f"enum class {name} : {type_name};"
    if member.get("kind") == "typedef":
        return f"using {name} = {type_name};"
    words = [word for word, attribute, value in [
        ("static", "static", "yes"), ("explicit", "explicit", "yes"),
        ("virtual", "virt", "virtual"), ("virtual", "virt", "pure-virtual")]
        if member.get(attribute) == value]
    arguments = text_of(member.find("argsstring"))
    if arguments.endswith("override"):
        words.remove("virtual")
    requires = text_of(member.find("requiresclause"))
    return (f"{template_of(member)}{' '.join(words)} {type_name} {name}{arguments}"
            f"{requires and ' requires '}{requires} {text_of(member.find('initializer'))}"
            ).strip() + ";"


def add_comment(to: Declaration, lines: list[str], before: Declaration | None) -> None:
    if trailing := lines[to.line - 1].partition("///< ")[2]:
        to.comment = trailing
        return
    above = [x.strip() for x in reversed(lines[:to.line - 1])]
    # A declaration can begin above its name, with "template" or with its type.
    while above[0] and not re.search(r"^///|[;:{}]( *//.*)?$", above[0]):
        del above[0]
    comment = takewhile(lambda x: x.startswith("//"), above)
    to.comment = "\n".join(reversed([x[4:] for x in comment if x.startswith("///")]))
    if (not to.comment and before and before.comment and "///<" not in lines[before.line - 1]
            and all(lines[before.line:to.line])):
        to.comment, to.shares_comment = before.comment, True


def visible(declarations: list[Declaration], folder: Path) -> list[Declaration]:
    """Gives the declarations of one scope their comments, and leaves out the hidden ones."""
    result: list[Declaration] = []
    before = None
    for x in sorted(declarations, key=lambda x: (x.header, x.line)):
        lines = (folder / x.header).read_text(encoding="utf-8").splitlines()
        add_comment(x, lines, before if before and before.header == x.header else None)
        is_routine = ROUTINE.search(x.code) and (x.shares_comment or not x.comment)
        if not is_routine and not HIDDEN.search(x.comment):
            result.append(x)
        before = x
    return result


def place_of(element: Element) -> tuple[str, int]:
    location = element.findall("location")[0]
    return Path(location.attrib["file"]).name, int(location.attrib["line"])


def members_of(compound: Element, scope: str) -> list[Declaration]:
    return [Declaration(x.attrib["kind"], scope, text_of(x.find("name")), code_of(x), *place_of(x),
                        is_protected=x.get("prot") == "protected", type=text_of(x.find("type")),
                        value=text_of(x.find("initializer")).removeprefix("= "),
                        members=[Declaration("enumvalue", scope, text_of(each.find("name")), "",
                                             *place_of(x), text_of(each.find("briefdescription"))
                                             + text_of(each.find("detaileddescription")))
                                 for each in x.findall("enumvalue")])
            for x in compound.iter("memberdef") if x.get("prot") != "private"]


def class_of(compound: Element, name: str, folder: Path) -> Declaration:
    kind = compound.attrib["kind"]
    bases = [text_of(x).removeprefix("troupe::") for x in compound.findall("basecompoundref")
             if x.get("prot") == "public"]
    code = (f"{template_of(compound)}{kind} {name}" + " final" * (compound.get("final") == "yes")
            + " :" * bool(bases) + ",".join(f" public {x}" for x in bases) + ";")
    return Declaration(kind, "", name, code, *place_of(compound), bases=bases,
                       members=visible(members_of(compound, name), folder))


def compounds_of(folder: Path) -> list[Element]:
    if not shutil.which("doxygen"):
        sys.exit("doxygen is missing; run 'tools/setup.sh docs'")
    with tempfile.TemporaryDirectory() as out:
        subprocess.run(["doxygen", "-"], input=f'{DOXYFILE}INPUT = "{folder}"\n', cwd=out,
                       text=True, check=True, timeout=DEADLINE_SECONDS)
        return [x for path in sorted(Path(out, "xml").glob("*.xml"))
                for x in ElementTree.parse(path).findall("compounddef")]


def declarations_in(folder: Path) -> list[Declaration]:
    """What the headers declare for apps in the namespace troupe, in the order of the source."""
    found = []
    for compound in compounds_of(folder):
        name = text_of(compound.find("compoundname"))
        if name != INHERITED and not re.match(r"troupe(::(?!detail\b)|$)", name):
            continue
        name = re.sub(r"^troupe(::)?(detail::)?", "", name)
        if compound.get("kind") == "namespace":
            found += members_of(compound, name)
        elif compound.get("kind") in ("class", "struct") and compound.get("prot") != "private":
            found.append(class_of(compound, name, folder))
    return visible(found, folder)


def purpose_of(header: Path) -> str:
    """The comment with which the header begins."""
    lines = header.read_text(encoding="utf-8").splitlines()
    return "\n".join(x[4:] for x in takewhile(lambda x: x.startswith("///"), lines))
