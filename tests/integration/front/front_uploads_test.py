"""Slow uploads do not occupy the threads of a Tomcat behind the load balancer."""

import http.client
import shutil
import time
from statistics import median

from integration.front.site_front import SiteFrontTest
from integration.lib import TIMEOUT, main, run_program, skip_script, wait_until
from integration.sessions.tomcat_server import HOME, run_tomcat

UPLOADS = 210  # Tomcat has 200 threads by default.
PIECES, PIECE = 8, b"x" * 1_000
ROUTES = '[[sites]]\ndefault = true\n[[sites.routes]]\nprefix = "/"\ngroup = "app"\n'
SERVLET = """
import jakarta.servlet.http.*;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;

public class Uploads extends HttpServlet {
  private final AtomicInteger begun = new AtomicInteger();

  protected void doGet(HttpServletRequest in, HttpServletResponse out) throws IOException {
    out.getWriter().print(begun + " uploads have begun");
  }

  protected void doPost(HttpServletRequest in, HttpServletResponse out) throws IOException {
    begun.incrementAndGet();
    out.getWriter().print(in.getInputStream().readAllBytes().length);
  }
}
"""
FILES = {
    "conf/server.xml": """<Server port="-1"><Service name="Catalina">
        <Connector port="PORT" address="127.0.0.1"/><Engine name="Catalina" defaultHost="localhost">
        <Host name="localhost" appBase="webapps"/></Engine></Service></Server>""",
    "conf/context.xml": '<Context containerSciFilter="."/>',
    "conf/web.xml": "<web-app/>",
    "webapps/ROOT/WEB-INF/web.xml": """<web-app xmlns="https://jakarta.ee/xml/ns/jakartaee"
        version="6.0" metadata-complete="true">
        <servlet><servlet-name>u</servlet-name><servlet-class>Uploads</servlet-class></servlet>
        <servlet-mapping><servlet-name>u</servlet-name><url-pattern>/*</url-pattern>
        </servlet-mapping></web-app>""",
    "webapps/ROOT/WEB-INF/classes/Uploads.java": SERVLET,
    "temp/empty": "",
    "logs/out": ""}


class FrontUploadsTest(SiteFrontTest):
    @classmethod
    def setUpClass(cls):
        if not (HOME.exists() and shutil.which("javac")):
            skip_script("tomcat10-user or a JDK is missing; tools/setup.sh installs them")

    def start_tomcat(self):
        """Returns its log."""
        base = self.folder / "tomcat"
        for name, text in FILES.items():
            (base / name).parent.mkdir(parents=True, exist_ok=True)
            (base / name).write_text(text.replace("PORT", str(self.server_port)), encoding="ascii")
        run_program("javac", "-J-XX:TieredStopAtLevel=1", "-cp", HOME / "lib/servlet-api.jar",
                    *base.rglob("*.java"), check=True)
        self.enterContext(run_tomcat(base))
        return base / "logs/out"

    def connect(self):
        result = http.client.HTTPConnection("127.0.0.1", self.plain, timeout=TIMEOUT)
        self.addCleanup(result.close)
        return result

    def page_ms(self, begun=0):
        """Asks for the page as a new client."""
        since = time.monotonic()
        client = self.connect()
        client.request("GET", "/page")
        self.assertEqual(client.getresponse().read().decode(), f"{begun} uploads have begun")
        return 1e3 * (time.monotonic() - since)

    def test_a_page_is_answered_while_slow_uploads_arrive(self):
        log = self.start_tomcat()
        self.start_front(ROUTES)
        wait_until(lambda: "Server startup in" in log.read_text(encoding="utf-8"), "Tomcat")
        alone = median(self.page_ms() for _ in range(20))
        uploads = [self.connect() for _ in range(UPLOADS)]
        for x in uploads:
            x.putrequest("POST", "/upload")
            x.putheader("Content-Length", PIECES * len(PIECE))
            x.endheaders()
        beside = []
        for _ in range(PIECES):
            time.sleep(0.1)
            beside.append(self.page_ms(begun=0))
            for x in uploads:
                x.send(PIECE)
        for x in uploads:
            self.assertEqual(x.getresponse().read(), b"%d" % (PIECES * len(PIECE)))
        self.page_ms(begun=UPLOADS)
        print(f"a page takes {alone:.1f} ms alone, and beside {UPLOADS} slow uploads "
              f"{median(beside):.1f} ms, at most {max(beside):.1f} ms")


if __name__ == "__main__":
    main()
