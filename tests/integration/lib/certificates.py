"""Certificates for the ports of nodes and for the servers of tests."""

from collections.abc import Sequence
from pathlib import Path

from .processes import run_program

P256 = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")


def self_signed(file: Path, name: str, hosts: str = "", key: Path | None = None, days: int = 30,
                kind: Sequence[str] = P256) -> Path:
    """Writes a certificate for `hosts`, such as "DNS:a.test,IP:127.0.0.1", and returns `file`.
    Without `key`, the private key follows it in that file."""
    made = run_program("openssl", "req", "-x509", "-newkey", *kind, "-nodes", "-days", days,
                       "-subj", f"/CN={name}", "-keyout", key or "-", "-out", file,
                       *(("-addext", f"subjectAltName={hosts}") if hosts else ()), check=True)
    file.write_text(file.read_text("ascii") + made.stdout, "ascii")
    return file
