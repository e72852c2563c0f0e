"""The load balancer before two Tomcats and an nginx, as Debian packages them."""

import base64
import http.client
import os
import shutil
import socket
from pathlib import Path

from integration.lib import (TIMEOUT, LocalClusterTest, environment, free_base_port, main,
                             run_program, skip_script, troupe, wait_until)
from integration.sessions.tomcat_server import JAVA_OPTIONS, run_tomcat

ROUTES = """
[groups.tomcat]
sticky_cookie = "route"
servers = [{{address = "127.0.0.1:{one}"}}, {{address = "127.0.0.1:{two}"}}]
[groups.nginx]
servers = [{{address = "127.0.0.1:{three}"}}]
[[routes]]
prefix = "/examples/"
group = "tomcat"
[[routes]]
prefix = "/"
group = "nginx"
{more}
"""

NGINX = """
daemon off;
master_process off;
pid "{folder}/pid";
error_log stderr warn;
events {{}}
http {{
  access_log off;
  client_body_temp_path "{folder}/body";
  proxy_temp_path "{folder}/proxy";
  fastcgi_temp_path "{folder}/fastcgi";
  uwsgi_temp_path "{folder}/uwsgi";
  scgi_temp_path "{folder}/scgi";
  server {{ listen 127.0.0.1:{port}; location / {{ return 200 "nginx\\n"; }} }}
}}
"""

EXAMPLES = Path("/usr/share/tomcat10-examples/examples")
SESSION = "/examples/servlets/servlet/SessionExample"


class Upstreams(LocalClusterTest):
    def start_tomcat(self, port):
        base = self.folder / f"tomcat{port}"
        run_program("tomcat10-instance-create", "-p", port, "-c", port + 10, base, check=True)
        context = base / "conf" / "Catalina" / "localhost"
        context.mkdir(parents=True, exist_ok=True)
        (context / "examples.xml").write_text(
            f'<Context path="/examples" docBase="{EXAMPLES}"/>', encoding="utf-8")
        return self.enterContext(run_tomcat(base, java_options=f"{JAVA_OPTIONS} -Xmx128m"))

    def ask(self, port, path, cookies=None):
        client = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
        try:
            client.request("GET", path, headers={
                "Cookie": "; ".join(f"{k}={v}" for k, v in (cookies or {}).items())})
            answer = client.getresponse()
            for field in answer.headers.get_all("Set-Cookie", []):
                name, value = field.split(";")[0].split("=", 1)
                if cookies is not None:
                    cookies[name] = value
            return answer.status, answer.read().decode()
        finally:
            client.close()

    def answers(self, port, path):
        try:
            return self.ask(port, path)[0] == 200
        except OSError:
            return False

    def test_sticky_clients_and_websockets(self):
        one = free_base_port()
        ports = {"one": one, "two": one + 1, "three": one + 2}
        front = one + 3
        tomcats = {port: self.start_tomcat(port) for port in (one, one + 1)}
        config = self.write_file("nginx.conf", NGINX.format(folder=self.folder, port=one + 2))
        self.spawn("/usr/sbin/nginx", "-p", self.folder, "-c", config, log=os.devnull)
        for port in tomcats:
            wait_until(lambda port=port: self.answers(port, SESSION), "Tomcat")
        wait_until(lambda: self.answers(one + 2, "/"), "nginx")
        routes = self.write_file("routes.toml", ROUTES.format(more="", **ports))
        self.first_up(1, env=environment(
            TROUPE_FRONT_LISTEN=f"127.0.0.1:{front}", TROUPE_FRONT_ROUTES=str(routes)))
        self.assertEqual(self.ask(front, "/"), (200, "nginx\n"))

        # A session is known to one Tomcat only, so it shows who answers.
        cookies = {}
        self.ask(front, SESSION, cookies)
        session, route = cookies["JSESSIONID"], cookies["route"]
        self.ask(front, SESSION + "?dataname=fruit&datavalue=pear", cookies)
        for _ in range(6):
            self.assertIn("fruit = pear", self.ask(front, SESSION, cookies)[1])
        self.assertEqual((cookies["JSESSIONID"], cookies["route"]), (session, route))

        # New rules do not end a WebSocket.
        with self.open_websocket(front) as echo:
            self.assertEqual(self.echo(echo, b"one"), b"one")
            routes.write_text(ROUTES.format(
                more="[error_pages]\n502 = \"<p>new</p>\"", **ports), encoding="utf-8")
            shell = ("shell", "--connect", self.nodes()[0]["link"])
            self.succeeds(troupe(*shell, "-c", f"front set '{routes}'"))
            wait_until(lambda: "used by this node" in troupe(*shell, "-c", "front history").stdout,
                       "the new rules")
            self.assertEqual(self.echo(echo, b"two"), b"two")

        # The client reaches the other server when its own dies.
        own = next(port for port in tomcats
                   if "fruit = pear" in self.ask(port, SESSION, dict(cookies))[1])
        tomcats[own].end()
        for _ in range(4):
            self.assertEqual(self.ask(front, SESSION, cookies)[0], 200)
        self.assertNotEqual(cookies["route"], route)

    @staticmethod
    def open_websocket(port):
        client = socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT)
        key = base64.b64encode(os.urandom(16)).decode()
        client.sendall(
            f"GET /examples/websocket/echoAnnotation HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n"
            f"Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            f"Sec-WebSocket-Key: {key}\r\n\r\n".encode())
        head = b""
        while not head.endswith(b"\r\n\r\n"):
            head += client.recv(1)
        assert head.startswith(b"HTTP/1.1 101 "), head
        return client

    @staticmethod
    def echo(client, text):
        """Sends a short text frame, masked with zeros, and returns the text that comes back."""
        client.sendall(bytes([0x81, 0x80 | len(text), 0, 0, 0, 0]) + text)
        head = client.recv(2, socket.MSG_WAITALL)
        return client.recv(head[1], socket.MSG_WAITALL)


if __name__ == "__main__":
    if not (shutil.which("tomcat10-instance-create") and EXAMPLES.exists()
            and Path("/usr/sbin/nginx").exists()):
        skip_script("it needs the packages tomcat10-user, tomcat10-examples and nginx")
    main()
