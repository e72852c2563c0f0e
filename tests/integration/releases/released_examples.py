"""The examples of earlier releases, as tests/data keeps them."""

import shutil

from integration.lib import ROOT

RELEASES = {"0.2": "0c2b9207", "0.3": "821007ea", "0.4": "14e2446e"}


def files_of(folder):
    return {path.relative_to(folder): path.read_bytes()
            for path in folder.rglob("*") if path.is_file()}


def unpack(release, parent):
    """Returns a new folder with examples/ and troupe.toml.example."""
    kept, folder = ROOT / "tests/data" / RELEASES[release], parent / release
    if release == "0.2":
        shutil.copytree(kept, folder)
        # With this suffix, no tool takes the files for sources, and changes them.
        for file in list(folder.rglob("*.copy")):
            file.rename(file.with_suffix(""))
    else:
        shutil.unpack_archive(kept / "examples.tar.gz", folder)
    return folder
