"""Servers for tests of the load balancer."""

import subprocess
import sys

from integration.lib import LocalClusterTest

# Answers with its name, the path and the fields of the request.
SERVER = """
import sys
from integration.lib import Origin, OriginHandler

class Handler(OriginHandler):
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
        self.reply((sys.argv[1] + " " + self.path + "\\n" + str(self.headers)).encode())

server = Origin(Handler, int(sys.argv[2]))
print("ready", flush=True)
server.serve_forever()
"""


class HttpServerTest(LocalClusterTest):
    def start_server(self, name, port):
        server = self.spawn(sys.executable, "-c", SERVER, name, port, stdout=subprocess.PIPE,
                            text=True)
        self.assertEqual(server.stdout.readline(), "ready\n")
        return server
