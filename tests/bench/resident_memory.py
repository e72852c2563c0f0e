"""The memory that some processes would need if no other process shared their pages.

PSS would divide the pages of a program among all its users, and RSS would count them for each."""

import contextlib
import mmap
import re
from array import array
from collections.abc import Iterable, Iterator
from pathlib import Path

# The bits "present" and "file or shared memory" of an entry in /proc/PID/pagemap.
RESIDENT_FILE_PAGE = 1 << 63 | 1 << 61
ENTRY_BYTES = 8

Page = tuple[str, str, int]  # The device, the inode, and the page's number in the file.


def file_pages_of(pid: int) -> Iterator[Page]:
    with open(f"/proc/{pid}/pagemap", "rb", buffering=0) as pagemap:
        for line in Path(f"/proc/{pid}/maps").read_text().splitlines():
            addresses, _, offset, device, inode, *_ = line.split()
            if inode == "0":
                continue
            first, end = (int(x, 16) // mmap.PAGESIZE for x in addresses.split("-"))
            pagemap.seek(first * ENTRY_BYTES)
            entries = array("Q", pagemap.read((end - first) * ENTRY_BYTES))
            for number, entry in enumerate(entries, int(offset, 16) // mmap.PAGESIZE):
                if entry & RESIDENT_FILE_PAGE == RESIDENT_FILE_PAGE:
                    yield device, inode, number


def resident_bytes(pids: Iterable[int]) -> int:
    """Counts each page once. Only a parent and its forks share anonymous pages, so pass both."""
    anonymous = 0
    pages: set[Page] = set()
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # It has ended.
            sums = Path(f"/proc/{pid}/smaps_rollup").read_text()
            anonymous += 1024 * int(re.findall(r"^Pss_Anon: +(\d+)", sums, re.MULTILINE)[0])
            pages.update(file_pages_of(pid))
    return anonymous + len(pages) * mmap.PAGESIZE
