"""Both ways to write the log, and the choice between them, and the threads that give way."""

import contextlib
import ctypes
import errno
import os
import struct
import sys
import threading
from pathlib import Path

from integration.lib import TROUPE, BareNodes, Connection, LocalClusterTest, main, wait_until

IO_URING_SETUP = 425  # The same on all architectures.


def forbid_io_uring():
    """As containers do, for the calling thread and the processes that it starts."""
    load_number, jump_if_equal, answer = 0x20, 0x15, 0x06
    fail, allow = 0x00050000 | errno.EPERM, 0x7FFF0000
    steps = [(load_number, 0, 0, 0), (jump_if_equal, 0, 1, IO_URING_SETUP),
             (answer, 0, 0, fail), (answer, 0, 0, allow)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *x) for x in steps))
    program = struct.pack("HP", len(steps), ctypes.addressof(code))
    no_new_privileges, set_seccomp, as_filter = 38, 22, 2
    libc = ctypes.CDLL(None)
    assert libc.prctl(no_new_privileges, 1, 0, 0, 0) == 0
    assert libc.prctl(set_seccomp, as_filter, program, 0, 0) == 0


class LogIo(LocalClusterTest):
    def test_each_way_continues_the_log_of_the_other(self):
        written = {}

        def live(nodes):
            """Checks what earlier lives wrote, fills more than a segment, and is killed."""
            nodes.wait_until_served(1)
            with Connection(nodes.resp(1)) as client:
                for key, value in written.items():
                    self.assertEqual(client.command("GET", key), value, key)
                for size in (1, 100, 5_000, 900_000) * 6:
                    key = f"key{len(written)}"
                    written[key] = key + "v" * size
                    client.command("SET", key, written[key])
            nodes.kill(1)
            return [x for x in nodes.log(1).splitlines() if "the log is written" in x][-1]

        def start_in_container(nodes):
            forbid_io_uring()
            nodes.start(TROUPE, 1)

        with BareNodes(self.folder, 1) as nodes:
            nodes.start(TROUPE, 1)
            # This machine may forbid io_uring itself.
            self.assertRegex(live(nodes), "io_uring|O_DIRECT")

            nodes.start(TROUPE, 1, "--storage.log_io", "thread")
            self.assertRegex(live(nodes), "by a thread.*storage.log_io")

            starter = threading.Thread(target=start_in_container, args=(nodes,))
            starter.start()
            starter.join()
            self.assertRegex(live(nodes), "by a thread.*io_uring_setup.*not permitted")

            nodes.start(TROUPE, 1)
            live(nodes)

    def test_threads_that_nobody_waits_for_give_way(self):
        with BareNodes(self.folder, 1) as nodes:
            nodes.start(TROUPE, 1)
            nodes.wait_until_served(1)

            def in_background():
                tasks = Path(f"/proc/{nodes.processes[1].pid}/task").iterdir()
                with contextlib.suppress(OSError):  # A thread has ended.
                    return [(x / "comm").read_text().strip() for x in tasks
                            if os.sched_getscheduler(int(x.name)) == os.SCHED_BATCH]
                return []

            wait_until(lambda: len(in_background()) >= 3, "applier, flusher and scrubber")
            self.assertFalse({"troupe-loop", "troupe-log"} & set(in_background()))


if __name__ == "__main__":
    sys.exit(main())
