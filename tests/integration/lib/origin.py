"""A server in the test's own process, for the load balancer, webhooks, jobs and issuers."""

import http.server
import socket
import socketserver
import ssl
import sys
import threading
from pathlib import Path
from typing import Any, Self


class OriginHandler(http.server.BaseHTTPRequestHandler):
    """Speaks HTTP/1.0, unless a subclass sets `protocol_version`."""

    def read_body(self) -> bytes:
        return self.rfile.read(int(self.headers["Content-Length"] or 0))

    def reply(self, body: bytes = b"", status: int = 200, **fields: object) -> None:
        """Write the name of a field with underscores: Content_Type."""
        self.send_response(status)
        for name, value in {"Content_Length": len(body), **fields}.items():
            self.send_header(name.replace("_", "-"), str(value))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class Origin(socketserver.ThreadingTCPServer):
    """Serves each connection in a thread, from `with` to its end or to stop().

    `address` is a port of 127.0.0.1, a host and a port, or the path of a Unix socket. With a
    certificate, the server speaks TLS. Handlers find `state` as attributes of `self.server`."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 1_024

    def __init__(self, handler: Any, address: Any = 0, certificate: Path | None = None,
                 key: Path | None = None, **state: object) -> None:
        if isinstance(address, str):
            self.address_family = socket.AF_UNIX
        super().__init__(("127.0.0.1", address) if isinstance(address, int) else address, handler)
        vars(self).update(state)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate, key)
            self.socket = context.wrap_socket(self.socket, server_side=True)

    @property
    def server_port(self) -> int:
        return self.server_address[1]

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> None:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self) -> None:
        """Closes the port. Open connections go on."""
        self.shutdown()
        self.server_close()

    def handle_error(self, request: Any, client_address: Any) -> None:
        # Clients leave early, are killed, or refuse the certificate.
        if not isinstance(sys.exception(), OSError):
            super().handle_error(request, client_address)
