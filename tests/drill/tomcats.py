"""Two Tomcats with the customers' accounts: shared sessions, and a lock in the Redis port."""

import shutil
import urllib.request
from pathlib import Path

from cluster import RESP_PORT, Cluster
from history import Hold
from machines import Machine, Process, run, wait_until
from sandbox import WORK

PORT = 8080
HOME = Path("/usr/share/tomcat10")
APP = WORK / "account"
HOLDS = WORK / "holds"
# They start faster so, and need little memory.
JAVA = ("java", "-Xmx64m", "-Xss256k", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
        "-XX:-UsePerfData", "-Xshare:auto", "-Djava.security.egd=file:/dev/urandom")
WEB_XML = """<web-app xmlns="https://jakarta.ee/xml/ns/jakartaee" version="6.0"
  metadata-complete="true">
  <servlet><servlet-name>a</servlet-name><servlet-class>AccountServlet</servlet-class>
    <load-on-startup>1</load-on-startup></servlet>
  <servlet-mapping><servlet-name>a</servlet-name><url-pattern>/*</url-pattern></servlet-mapping>
</web-app>
"""
SERVER_XML = """<Server port="-1"><Service name="Catalina">
  <Connector port="{port}" address="{address}" minSpareThreads="4"/>
  <Engine name="Catalina" defaultHost="localhost">
    <Host name="localhost" appBase="webapps" autoDeploy="false"/>
  </Engine></Service></Server>
"""
CONTEXT_XML = """<Context docBase="{app}" containerSciFilter=".">
  <JarScanner scanClassPath="false"/>
  <Manager className="troupe.sessions.SessionManager" nodes="${{troupe.nodes}}"
    password="${{troupe.key}}" nodeTimeout="1000"/>
</Context>
"""
PROPERTIES = """common.loader="${{catalina.base}}/lib/*.jar","${{catalina.home}}/lib/*.jar"
troupe.nodes={nodes}
troupe.key={key}
account.server={name}
account.holds={holds}
"""


def build_app() -> None:
    classes = APP / "WEB-INF" / "classes"
    classes.mkdir(parents=True)
    HOLDS.mkdir()
    run("javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:-UsePerfData", "-J-XX:+UseSerialGC", "-cp",
        HOME / "lib" / "servlet-api.jar", "-d", classes,
        *sorted((Path(__file__).parent / "account").glob("*.java")))
    (APP / "WEB-INF" / "web.xml").write_text(WEB_XML, encoding="utf-8")


class Tomcat:
    process: Process

    def __init__(self, machine: Machine, cluster: Cluster, jar: Path) -> None:
        self.machine = machine
        self.name = machine.name
        self.address = f"{machine.address}:{PORT}"
        self.base = WORK / self.name
        for folder in ("conf/Catalina/localhost", "lib", "temp", "webapps", "work"):
            (self.base / folder).mkdir(parents=True)
        shutil.copy(jar, self.base / "lib")
        files = {
            "web.xml": "<web-app/>",
            "server.xml": SERVER_XML.format(port=PORT, address=machine.address),
            "Catalina/localhost/account.xml": CONTEXT_XML.format(app=APP),
            "catalina.properties": PROPERTIES.format(
                nodes=",".join(f"{x.machine.address}:{RESP_PORT}" for x in cluster.founders),
                key=cluster.app_key, name=self.name, holds=HOLDS / self.name)}
        for name, text in files.items():
            (self.base / "conf" / name).write_text(text, encoding="utf-8")

    def start(self) -> None:
        self.process = self.machine.start(
            self.name, *JAVA, f"-Dcatalina.base={self.base}", f"-Dcatalina.home={HOME}",
            f"-Djava.io.tmpdir={self.base}/temp", "-cp",
            f"{HOME}/bin/bootstrap.jar:{HOME}/bin/tomcat-juli.jar",
            "org.apache.catalina.startup.Bootstrap", "start")

    def wait_until_ready(self) -> None:
        def answers() -> bool:
            with urllib.request.urlopen(f"http://{self.address}/account/ready", timeout=10):
                return True
        wait_until(answers, f"{self.name} to start")

    def holds(self) -> list[Hold]:
        """When this Tomcat has had the lock. If it died with the lock, then until the lease
        ended. Java's and Python's monotonic clocks are the same one on Linux."""
        found: dict[str, Hold] = {}
        for line in (HOLDS / self.name).read_text(encoding="utf-8").splitlines():
            token, begin, end = line.split()
            found[token] = Hold(self.name, int(begin) / 1e9, int(end) / 1e9)
        return list(found.values())
