"""Tomcats with the session manager of integrations/tomcat, for tests."""

import http.client
import os
import shutil
import subprocess
from pathlib import Path

from local_cluster import TIMEOUT, LocalClusterTest, wait_until
from skipping import skip_script

HERE = Path(__file__).parent
JAR = os.environ.get("TROUPE_TOMCAT_JAR") or Path.cwd() / "troupe-sessions.jar"
HOME = Path("/usr/share/tomcat10")
# They start faster so, and several fit into little memory.
JAVA_OPTIONS = ("-Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xshare:auto"
                " -Djava.security.egd=file:/dev/urandom")
WEB_XML = """<web-app xmlns="https://jakarta.ee/xml/ns/jakartaee" version="6.0"
  metadata-complete="true">
  <servlet><servlet-name>s</servlet-name><servlet-class>SessionServlet</servlet-class></servlet>
  <servlet-mapping><servlet-name>s</servlet-name><url-pattern>/*</url-pattern></servlet-mapping>
</web-app>
"""
SERVER_XML = """<Server port="-1"><Service name="Catalina">
  <Connector port="{port}" address="127.0.0.1"/>
  <Engine name="Catalina" defaultHost="localhost"><Host name="localhost" appBase="webapps"/>
  </Engine></Service></Server>
"""


def skip_without_tomcat():
    if not (Path(JAR).exists() and shutil.which("javac")):
        skip_script("tomcat10-user or a JDK is missing; tools/setup.sh installs them")


class Browser:
    """Keeps cookies, as a browser does. Servers are given by their ports."""

    def __init__(self, cookies=None):
        self.cookies = dict(cookies or {})

    def get(self, port, path):
        """Status and text."""
        client = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
        try:
            client.request("GET", path, headers={
                "Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items())})
            answer = client.getresponse()
            for field in answer.headers.get_all("Set-Cookie", []):
                name, value = field.split(";")[0].split("=", 1)
                self.cookies[name] = value
            return answer.status, answer.read().decode().rstrip("\n")
        finally:
            client.close()


class TomcatTest(LocalClusterTest):
    @classmethod
    def setUpClass(cls):
        skip_without_tomcat()

    def build_app(self):
        """A web application that uses sessions."""
        self.app = self.folder / "app"
        classes = self.app / "WEB-INF" / "classes"
        classes.mkdir(parents=True)
        subprocess.run(["javac", "-cp", HOME / "lib" / "servlet-api.jar", "-d", classes,
                        HERE / "session_app" / "SessionServlet.java"], check=True)
        (self.app / "WEB-INF" / "web.xml").write_text(WEB_XML, encoding="utf-8")

    def start_tomcat(self, port, **applications):
        """Returns its process. `applications` has the attributes of the manager for each path;
        all are the same application."""
        base = self.folder / f"tomcat{port}"
        for folder in ("conf/Catalina/localhost", "lib", "logs", "temp", "webapps", "work"):
            (base / folder).mkdir(parents=True)
        shutil.copy(JAR, base / "lib")
        (base / "conf" / "web.xml").write_text("<web-app/>", encoding="utf-8")
        (base / "conf" / "server.xml").write_text(SERVER_XML.format(port=port), encoding="utf-8")
        for path, attributes in applications.items():
            settings = " ".join(f'{name}="{value}"' for name, value in attributes.items())
            (base / "conf" / "Catalina" / "localhost" / f"{path}.xml").write_text(
                f'<Context docBase="{self.app}" containerSciFilter=".">'
                f'<Manager className="troupe.sessions.SessionManager" {settings}/></Context>',
                encoding="utf-8")
        with open(base / "logs" / "out", "wb") as log:
            process = subprocess.Popen(
                [HOME / "bin" / "catalina.sh", "run"], stdout=log, stderr=log,
                env={**os.environ, "CATALINA_BASE": str(base), "CATALINA_HOME": str(HOME),
                     "JAVA_OPTS": JAVA_OPTIONS})
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def log_of(self, port):
        return (self.folder / f"tomcat{port}" / "logs" / "out").read_text(encoding="utf-8")

    def wait_for(self, *ports):
        for port in ports:
            wait_until(lambda port=port: "Server startup in" in self.log_of(port),
                       f"Tomcat on port {port}: {self.log_of(port)}")
