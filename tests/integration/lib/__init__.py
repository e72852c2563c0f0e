"""What the scripts of all features share. docs/internals/testing.md#the-library has a guide."""

from .bare_nodes import BareNodes
from .local_cluster import (ONE_LOOP, PROGRAMS, ROOT, SANITIZED, TIMEOUT, TROUPE, LocalClusterTest,
                            environment, free_base_port, is_gone, main, troupe, wait_until)
from .node_packages import node_environment
from .resp_client import Connection, RespError, request_of, slot_of
from .skipping import leave_out, run_cases, skip_script

__all__ = [
    "ONE_LOOP", "PROGRAMS", "ROOT", "SANITIZED", "TIMEOUT", "TROUPE", "BareNodes", "Connection",
    "LocalClusterTest", "RespError", "environment", "free_base_port", "is_gone", "leave_out",
    "main", "node_environment", "request_of", "run_cases", "skip_script", "slot_of", "troupe",
    "wait_until"]
