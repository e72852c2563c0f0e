"""What the scripts of all features share. docs/internals/testing.md#the-library has a guide."""

from .bare_nodes import BareNodes
from .certificates import self_signed
from .http_client import http_reply, http_text, metric_values
from .local_cluster import (LONG, MALL, ONE_LOOP, PROGRAMS, ROOT, SANITIZED, TROUPE,
                            LocalClusterTest, free_base_port, is_gone, is_listening, is_locked,
                            main, port_is_free, release_ports, troupe, wait_until)
from .node_packages import node_environment
from .origin import Origin, OriginHandler
from .processes import TIMEOUT, Process, environment, memory_bytes, run_program
from .resp_client import Connection, RespError, request_of, slot_of
from .skipping import leave_out, run_cases, skip_script
from .workers import Workers

__all__ = [
    "LONG", "MALL", "ONE_LOOP", "PROGRAMS", "ROOT", "SANITIZED", "TIMEOUT", "TROUPE", "BareNodes",
    "Connection", "LocalClusterTest", "Origin", "OriginHandler", "Process", "RespError", "Workers",
    "environment", "free_base_port", "http_reply", "http_text", "is_gone", "is_listening",
    "is_locked", "leave_out", "main", "memory_bytes", "metric_values", "node_environment",
    "port_is_free", "release_ports", "request_of", "run_cases", "run_program", "self_signed",
    "skip_script", "slot_of", "troupe", "wait_until"]
