"""Finds the blocks of a RocksDB table file in format 5, and damages them."""

import os

FOOTER_BYTES = 53
TRAILER_BYTES = 5  # Behind each block: its compression and checksum.


def flip(path, offset):
    """Flips a bit, as a failing disk does."""
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 4]))
        file.flush()
        os.fsync(file.fileno())


def varints(data, count, at=0):
    """Returns the numbers, and then the offset behind them."""
    numbers = []
    for _ in range(count):
        end = next(i for i in range(at, len(data)) if data[i] < 128) + 1
        numbers.append(sum((x & 127) << 7 * i for i, x in enumerate(data[at:end])))
        at = end
    return *numbers, at


def entries_of(data, offset, size):
    """Returns the keys and values of a block that is not compressed."""
    block = data[offset:offset + size]
    end = size - 4 - 4 * int.from_bytes(block[-4:], "little")
    entries, key, at = {}, "", 0
    while at < end:
        shared, own, value_size, at = varints(block, 3, at)
        key = key[:shared] + block[at:at + own].decode()
        at += own + value_size
        entries[key] = block[at - value_size:at]
    return entries


def blocks_of(path):
    """Returns an offset within each kind of block that the file has."""
    data = path.read_bytes()
    footer = len(data) - FOOTER_BYTES
    meta, meta_size, index, _, _ = varints(data, 4, footer + 1)
    handles = {name: varints(value, 2)[:2]
               for name, value in entries_of(data, meta, meta_size).items()}
    rows_end = varints(entries_of(data, *handles["rocksdb.properties"])["rocksdb.data.size"], 1)[0]
    filters = next(x for name, x in handles.items() if name.startswith("partitionedfilter."))
    blocks = {
        "first rows": 10, "middle rows": rows_end // 2, "last rows": rows_end - 10,
        "filter": rows_end + 1, "index of filters": filters[0] + 1,
        "index": sum(filters) + TRAILER_BYTES + 1, "index of indexes": index + 1,
        "properties": handles["rocksdb.properties"][0] + 10, "list of blocks": meta + 10,
        "footer: checksum type": footer, "footer: offsets": footer + 1,
        "footer: version": len(data) - 11, "footer: magic number": len(data) - 1}
    if "rocksdb.range_del" in handles:
        blocks["deleted ranges"] = handles["rocksdb.range_del"][0] + 5
    return blocks
