"""Scheduled jobs: the shell, and requests to two Tomcats while one of them is killed."""

import json
from pathlib import Path

from integration.lib import (LONG, LocalClusterTest, environment, free_base_port, leave_out, main,
                             troupe, wait_until)
from integration.sessions.tomcat_server import HOME, run_tomcat

RUNS = 20 if LONG else 8
SECONDS = 2 if LONG else 1

SERVER = """<Server port="-1"><Service name="Catalina">
  <Connector port="{port}" address="127.0.0.1"/>
  <Engine name="Catalina" defaultHost="localhost"><Host name="localhost" appBase="webapps">
    <Valve className="org.apache.catalina.valves.AccessLogValve" prefix="access" suffix=""
      rotatable="false" buffered="false" pattern="%{{Idempotency-Key}}i %s"/>
  </Host></Engine></Service></Server>
"""
FILES_ONLY = """<web-app xmlns="https://jakarta.ee/xml/ns/jakartaee" version="6.0">
  <servlet><servlet-name>files</servlet-name>
    <servlet-class>org.apache.catalina.servlets.DefaultServlet</servlet-class></servlet>
  <servlet-mapping><servlet-name>files</servlet-name><url-pattern>/</url-pattern></servlet-mapping>
</web-app>
"""


class Tomcat:
    """Its access log has the ids of the requests."""

    def __init__(self, folder):
        self.port = free_base_port()
        self.folder = folder / f"tomcat{self.port}"
        for name in ("conf", "logs", "temp", "webapps/ROOT", "work"):
            (self.folder / name).mkdir(parents=True)
        for name, text in (("conf/server.xml", SERVER.format(port=self.port)),
                           ("conf/web.xml", FILES_ONLY), ("webapps/ROOT/work", "done\n")):
            (self.folder / name).write_text(text, encoding="utf-8")
        self.process = run_tomcat(self.folder)

    def is_up(self):
        return "Server startup in" in (self.folder / "logs" / "out").read_text(encoding="utf-8")

    def requests(self):
        """An id and a status for each."""
        log = self.folder / "logs" / "access"
        lines = log.read_text(encoding="utf-8").splitlines() if log.exists() else []
        return [line.split() for line in lines]

    def kill(self):
        self.process.end()


class JobsTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.servers = []
        if Path(HOME).exists():
            self.servers = [Tomcat(self.folder), Tomcat(self.folder)]
            for server in self.servers:
                self.addCleanup(server.kill)
        self.first_up(3, env=environment(TROUPE_ALERTS_INTERVAL="200ms"))
        self.node = self.nodes()[0]["link"]

    def shell(self, command, *options):
        return troupe("shell", "--connect", self.node, *options, "-c", command)

    def ask(self, command):
        return json.loads(self.succeeds(self.shell(command, "--json")).stdout)

    def job(self, name):
        return next((x for x in self.ask("jobs") if x["name"] == name), None)

    def test_jobs_of_one_cluster(self):
        self.check_that_people_add_and_change_jobs()
        self.check_that_a_failure_raises_an_alert()
        if self.servers:
            self.check_that_each_run_reaches_one_server()
        else:
            leave_out("there is no Tomcat; tools/setup.sh installs it")

    def check_that_each_run_reaches_one_server(self):
        wait_until(lambda: all(x.is_up() for x in self.servers), "two Tomcats")
        urls = " ".join(f"http://127.0.0.1:{x.port}/work" for x in self.servers)

        def requests():
            return [request for server in self.servers for request in server.requests()]
        # The first answer of a Tomcat can take longer than the interval.
        self.succeeds(self.shell(f'jobs add work "every {SECONDS} s" --overlap queue get {urls}'))
        wait_until(lambda: len(requests()) >= RUNS // 2, "the first runs")
        self.assertTrue(all(x.requests() for x in self.servers), "they do not take turns")
        self.servers[0].kill()
        wait_until(lambda: len(requests()) >= RUNS, "runs without a server")
        self.succeeds(self.shell("jobs pause work"))
        wait_until(lambda: self.job("work")["state"] == "paused", "the end of the last run")
        self.assertEqual({status for _, status in requests()}, {"200"})
        due = sorted(int(run.removeprefix("work/")) for run, _ in requests())
        steps = {after - before for before, after in zip(due, due[1:])}
        self.assertEqual(steps, {1000 * SECONDS}, f"a run is missing or came twice: {due}")
        self.assertEqual(self.ask("jobs history work")[0]["outcome"], "done")
        print(f"{len(due)} runs, one request for each: "
              f"{[len(server.requests()) for server in self.servers]}")

    def check_that_people_add_and_change_jobs(self):
        self.fails(self.shell('jobs add never "0 0 31 2 *" get http://127.0.0.1:1/'), 1,
                   "never occurs")
        self.fails(self.shell('jobs add x "* * * * *" call demo.Greeter'), 2, "jobs add NAME TIME")
        self.fails(self.shell("jobs add x * * * * * get http://127.0.0.1:1/"), 2, "in quotes")
        self.fails(self.shell("jobs pause nobody"), 1, "no such job")
        added = self.ask('jobs add beat "* * * * *" call demo.Greeter Greet --retries 0')
        self.assertRegex(added["next"], r"^20\d\d-.*:00\.000Z$")
        self.assertIn("no node provides demo.Greeter", added["warning"])
        wait_until(lambda: self.job("beat"), "the new job in the list")
        shown = self.ask("jobs show beat")
        self.assertEqual(shown["order"]["flags"], [{"name": "retries", "value": "0"}])
        self.assertEqual(len(shown["next_starts"]), 5)
        self.fails(self.shell('jobs add beat "@daily" get http://127.0.0.1:1/'), 1, "--replace")
        self.succeeds(self.shell('jobs add beat "@daily" get http://127.0.0.1:1/ --retries 0 '
                                 '--replace'))

    def check_that_a_failure_raises_an_alert(self):
        self.succeeds(self.shell("jobs run beat"))
        wait_until(lambda: self.ask("jobs history beat"), "a run")
        wait_until(lambda: self.ask("jobs history beat")[0]["outcome"] == "failed", "its result")
        wait_until(lambda: self.job("beat")["last_outcome"] == "failed", "the result in the list")
        self.assertIn("beat", self.succeeds(self.shell("jobs")).stdout)
        wait_until(lambda: any("beat: failed" in x["text"] for x in self.ask("journal")),
                   "the failure in the journal")
        wait_until(lambda: any((x["condition"], x["subject"]) == ("job_failed", "beat")
                               for x in self.ask("alerts")), "an alert")
        self.succeeds(self.shell("jobs remove beat"))
        wait_until(lambda: self.job("beat") is None, "the removal")
        self.fails(self.shell("jobs history beat"), 1, "no job")


if __name__ == "__main__":
    main()
