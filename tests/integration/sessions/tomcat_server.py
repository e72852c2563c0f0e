"""Tomcats with the session manager of integrations/tomcat, for tests."""

import http.client
import os
import shutil
from pathlib import Path

from integration.lib import (TIMEOUT, LocalClusterTest, Process, environment, run_program,
                             skip_script, wait_until)

HERE = Path(__file__).parent
JAR = os.environ.get("TROUPE_TOMCAT_JAR") or Path.cwd() / "troupe-sessions.jar"
JAR9 = Path(JAR).with_name("troupe-sessions-tomcat9.jar")
HOME = Path("/usr/share/tomcat10")
CATALINA = (HOME / "bin" / "catalina.sh", "run")
LIBRARIES9 = [Path(f"/usr/share/java/tomcat9-{name}.jar") for name in (
    "annotations-api", "api", "catalina", "coyote", "jaspic-api", "juli", "servlet-api", "util",
    "util-scan", "websocket", "websocket-api")]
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
  <Engine name="Catalina" defaultHost="localhost" backgroundProcessorDelay="{pause}">
    <Host name="localhost" appBase="webapps" autoDeploy="false"/>
  </Engine></Service></Server>
"""


def skip_without_tomcat():
    if not (Path(JAR).exists() and shutil.which("javac")):
        skip_script("tomcat10-user or a JDK is missing; tools/setup.sh installs them")


def manager(**attributes):
    """The element of a context.xml."""
    settings = " ".join(f'{name}="{value}"' for name, value in attributes.items())
    return f'<Manager className="troupe.sessions.SessionManager" {settings}/>'


class Browser:
    """Keeps cookies, as a browser does. Servers are given by their ports."""

    def __init__(self, cookies=None):
        self.cookies = dict(cookies or {})

    def cookie_field(self):
        return "; ".join(f"{name}={value}" for name, value in self.cookies.items())

    def get(self, port, path, after_first_line=None):
        """Status and text. The function is called while the response is still open."""
        client = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
        try:
            client.request("GET", path, headers={"Cookie": self.cookie_field()})
            answer = client.getresponse()
            for field in answer.headers.get_all("Set-Cookie", []):
                name, value = field.split(";")[0].split("=", 1)
                self.cookies[name] = value
            first = b""
            if after_first_line:
                first = answer.readline()
                after_first_line()
            return answer.status, (first + answer.read()).decode().rstrip("\n")
        finally:
            client.close()


def run_tomcat(base, command=CATALINA, java_options=JAVA_OPTIONS):
    """Starts the Tomcat of the folder `base`, with an empty logs/out."""
    log = base / "logs" / "out"
    log.unlink(missing_ok=True)
    return Process(*command, log=log, env=environment(
        CATALINA_BASE=str(base), CATALINA_HOME=str(HOME), JAVA_OPTS=java_options))


class TomcatTest(LocalClusterTest):
    @classmethod
    def setUpClass(cls):
        skip_without_tomcat()

    def build_app(self):
        """A web application that uses sessions."""
        self.app = self.folder / "app"
        classes = self.app / "WEB-INF" / "classes"
        classes.mkdir(parents=True)
        run_program("javac", "-cp", HOME / "lib" / "servlet-api.jar", "-d", classes,
                    HERE / "session_app" / "SessionServlet.java", check=True)
        (self.app / "WEB-INF" / "web.xml").write_text(WEB_XML, encoding="utf-8")

    def start_tomcat(self, port, **applications):
        """Returns its process. `applications` has the attributes of the manager for each path;
        all are the same application."""
        return self.start_contexts(port, {
            path: f'<Context docBase="{self.app}" containerSciFilter=".">'
                  f'{manager(**attributes)}</Context>'
            for path, attributes in applications.items()})

    def start_contexts(self, port, contexts, jar=JAR, properties="", pause=10):
        """`contexts` has the context.xml of each path. The jar decides the version of Tomcat.
        `pause` is the number of seconds between Tomcat's rounds of background work."""
        base = self.folder / f"tomcat{port}"
        for folder in ("conf/Catalina/localhost", "lib", "logs", "temp", "webapps", "work"):
            (base / folder).mkdir(parents=True)
        shutil.copy(jar, base / "lib")
        files = {"web.xml": "<web-app/>", "server.xml": SERVER_XML.format(port=port, pause=pause),
                 "catalina.properties": 'common.loader="${catalina.base}/lib/*.jar",'
                                        f'"${{catalina.home}}/lib/*.jar"\n{properties}\n',
                 **{f"Catalina/localhost/{path}.xml": text for path, text in contexts.items()}}
        for name, text in files.items():
            (base / "conf" / name).write_text(text, encoding="utf-8")
        command = CATALINA
        if jar == JAR9:  # Debian has no scripts for it.
            command = ["java", *JAVA_OPTIONS.split(), f"-Dcatalina.home={base}", "-cp",
                       ":".join(map(str, LIBRARIES9 + [jar])),
                       "org.apache.catalina.startup.Bootstrap", "start"]
        return self.enterContext(run_tomcat(base, command))

    def log_of(self, port):
        return (self.folder / f"tomcat{port}" / "logs" / "out").read_text(encoding="utf-8")

    def wait_for(self, *ports):
        for port in ports:
            wait_until(lambda port=port: "Server startup in" in self.log_of(port),
                       f"Tomcat on port {port}: {self.log_of(port)}")
