"""Several sources as one file, for a tool that reports places in it.

The build's batches include their sources. That would not do for clang-tidy, because some of its
checks leave out what is included.
"""

import re
from collections.abc import Mapping
from pathlib import Path


class JoinedSources:
    def __init__(self, texts: Mapping[Path, str]) -> None:
        self.texts = {path: text.removesuffix("\n") + "\n" for path, text in texts.items()}

    def write(self, file: Path) -> Path:
        """Returns the file to give to the tool. A single source stays where it is."""
        if len(self.texts) == 1:
            return next(iter(self.texts))
        file.write_text("".join(self.texts.values()), "utf-8")
        return file

    def flags(self) -> list[str]:
        """With these, the compiler still finds the headers that lie beside a source."""
        return [f"-iquote{folder}" for folder in sorted({path.parent for path in self.texts})]

    def place(self, line: int) -> str:
        for path, text in self.texts.items():
            if line <= text.count("\n"):
                return f"{path}:{line}"
            line -= text.count("\n")
        return "the end of the last source"

    def with_own_places(self, report: str, file: Path) -> str:
        """`report`, with each FILE:LINE replaced by the source and its line."""
        return re.sub(rf"{re.escape(str(file))}:(\d+)", lambda x: self.place(int(x[1])), report)
