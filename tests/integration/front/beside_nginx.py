"""Debian's nginx with a configuration, and a node with its import, on the same ports of two
loopback addresses."""

import re
import shutil
import subprocess
import tempfile
import tomllib
from pathlib import Path

from integration.front.nginx_world import write_files
from integration.lib import (LocalClusterTest, Origin, Process, environment, free_base_port,
                             is_listening, main, skip_script, troupe, wait_until)

NGINX = "/usr/sbin/nginx"
THEIRS, OURS = "127.0.0.1", "127.0.0.2"
HEAD = """events {}
http {
include /etc/nginx/mime.types;
default_type application/octet-stream;
access_log off;
""" + "".join(f"{kind}_temp_path /srv/{kind};\n"
              for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))


def settings_of(routes: str) -> dict[str, str]:
    """The settings that an import recommends, as environment variables for a node at OURS."""
    def text(value: object) -> str:
        if isinstance(value, list):
            return ",".join(value)
        return str(value).lower() if isinstance(value, bool) else str(value)

    table = tomllib.loads("\n".join(re.findall(r"^#   (.*)", routes, re.MULTILINE)))["front"]
    return {f"TROUPE_FRONT_{key.upper()}": text(value).replace(f"{THEIRS}:", f"{OURS}:")
            for key, value in table.items()}


class BesideNginxTest(LocalClusterTest):
    """A configuration is the content of `http`. It has its files in /srv and its server at
    port 8001."""

    def setUp(self) -> None:
        super().setUp()
        self.srv = Path(tempfile.mkdtemp(prefix="troupe-nginx-"))  # nginx would need quotes.
        self.addCleanup(shutil.rmtree, self.srv)
        write_files(self.srv)
        base = free_base_port()
        self.port = {usual: base + i for i, usual in enumerate((80, 443, 8448, 8001))}
        self.settings: dict[str, str] = {}
        self.nginx: Process | None = None
        self.addCleanup(self.end_nginx)

    def serve(self, handler: type) -> None:
        self.enterContext(Origin(handler, (THEIRS, self.port[8001])))

    def written(self, configuration: str, name: str) -> Path:
        text = re.sub(r"listen (\[::\]:)?(\d+)",
                      lambda x: f"listen {'[::1]' if x[1] else THEIRS}:{self.port[int(x[2])]}",
                      f"{HEAD}{configuration}\n}}\n")
        text = text.replace(":8001", f":{self.port[8001]}").replace("/srv/", f"{self.srv}/")
        (self.srv / name).write_text(text, "utf-8")
        return self.srv / name

    def start_nginx(self, configuration: str) -> None:
        self.end_nginx()
        # IPv6 has only one loopback address, and the node gets it.
        file = self.written(re.sub(r"listen \[.*?;", "", configuration), "running.conf")
        port = self.port[int(re.findall(r"listen (\d+)", configuration)[-1])]
        self.nginx = process = Process(NGINX, "-p", self.srv, "-e", self.srv / "error.log",
                                       "-c", file,
                                       "-g", f"daemon off; master_process off; pid {self.srv}/pid;")

        def listens() -> bool:
            self.assertIsNone(process.poll(), f"nginx has ended with:\n{configuration[:5000]}")
            return is_listening(port, THEIRS)
        wait_until(listens, "nginx")

    def end_nginx(self) -> None:
        if self.nginx:
            self.nginx.end()

    def imported(self, configuration: str) -> subprocess.CompletedProcess[str]:
        return troupe("front", "import", "--prefix", self.srv,
                      self.written(configuration, "nginx.conf"))

    def restart_node(self) -> None:
        self.succeeds(self.down())
        self.succeeds(self.up(env=environment(**self.settings), cwd=self.folder))

    def set_routes(self, routes: str) -> None:
        """Starts the node anew if the routes need other settings."""
        former, self.settings = self.settings, settings_of(routes)
        if not former:
            self.first_up(1, env=environment(**self.settings), cwd=self.folder)
        elif former != self.settings:
            self.restart_node()
        (self.srv / "routes.toml").write_text(routes, "utf-8")
        shell = ("shell", "--connect", self.nodes()[0]["link"], "-c")
        wrote = self.succeeds(troupe(*shell, f"front set {self.srv}/routes.toml")).stdout
        version = re.findall(r"version (\d+)", wrote)[0]
        wait_until(lambda: re.search(rf"^\s*{version}\s.*used by this node",
                                     troupe(*shell, "front history").stdout, re.MULTILINE),
                   "the new routes")

    def start_both(self, configuration: str) -> None:
        self.start_nginx(configuration)
        self.set_routes(self.succeeds(self.imported(configuration)).stdout)


def main_with_nginx() -> None:
    if not Path(NGINX).exists():
        skip_script("it needs the package nginx")
    main()
