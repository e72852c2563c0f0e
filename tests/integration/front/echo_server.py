"""Servers for tests of the load balancer."""

import subprocess
import sys

from integration.lib import LocalClusterTest

# Answers with its name, the path and the fields of the request.
SERVER = """
import http.server, sys

class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    # Head and body leave together. A response that a kill cuts in two cannot be repeated.
    wbufsize = -1

    def do_GET(self):
        if self.headers["Upgrade"]:  # Then it repeats what it receives.
            self.send_response(101)
            self.send_header("Connection", "upgrade")
            self.send_header("Upgrade", "websocket")
            self.end_headers()
            self.wfile.flush()
            while data := self.rfile.read1():
                self.connection.sendall(data)
            return
        body = (sys.argv[1] + " " + self.path + "\\n" + str(self.headers)).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass

http.server.ThreadingHTTPServer.request_queue_size = 100
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Handler)
print("ready", flush=True)
server.serve_forever()
"""


class HttpServerTest(LocalClusterTest):
    def start_server(self, name, port):
        server = self.spawn(sys.executable, "-c", SERVER, name, port, stdout=subprocess.PIPE,
                            text=True)
        self.assertEqual(server.stdout.readline(), "ready\n")
        return server
