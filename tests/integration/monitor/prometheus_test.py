"""The files of deploy/monitoring and the webhook, with Debian's Prometheus and Alertmanager.

LONG=1 demands the alert of an outage within a minute."""

import json
import re
import shutil
import ssl
import sys
import time
import urllib.error
import urllib.parse

from integration.lib import (LONG, PROGRAMS, ROOT, LocalClusterTest, environment, http_text, main,
                             run_program, skip_script, troupe, wait_until)

DEPLOY = ROOT / "deploy/monitoring"
# Names of releases, which dashboards of users may have.
FORMER_NAMES = {"troupe_monitor_dropped_minutes_total"}
ALERTMANAGER = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"
ROUTES = ('[groups.shop]\nservers = [{{address = "{}"}}]\n'
          '[limits.buy]\nrate = "5/min"\n[rooms.sale]\nadmit = "200/s"\n'
          '[[routes]]\nprefix = "/"\ngroup = "shop"\ncache = true\nlimits = "buy"\nroom = "sale"\n')


def get(url, headers=None, context=None):
    return http_text(url, fields=headers, tls=context)


class PrometheusTest(LocalClusterTest):
    def start(self, program, address, *arguments):
        log = self.folder / f"{program}.log"
        process = self.spawn(program, f"--web.listen-address={address}", *arguments, log=log,
                             cwd=self.folder)

        def is_ready():
            self.assertIsNone(process.poll(), log.read_text(encoding="utf-8"))
            try:
                return get(f"http://{address}/-/ready")
            except (urllib.error.URLError, ConnectionError):
                return False
        wait_until(is_ready, program)

    def write(self, name, text):
        self.write_file(name, text)
        return self.folder / name

    def start_cluster(self):
        """With all ports, so that it has all metrics. No server is behind them."""
        self.key = self.folder / "key"
        nobody = f"127.0.0.1:{self.base + 292}"
        self.environment = environment(
            COUNTER_DIR=str(self.folder), TROUPE_TLS_AUTOMATIC="true",
            TROUPE_FRONT_LISTEN="127.0.0.1:0",
            TROUPE_FRONT_ROUTES=str(self.write("routes.toml", ROUTES.format(nobody))),
            TROUPE_SQL_LISTEN="127.0.0.1:0", TROUPE_SQL_SERVERS=nobody,
            TROUPE_ALERTS_WEBHOOK=f"http://{self.alertmanager}",
            TROUPE_ALERTS_FORMAT="alertmanager", TROUPE_ALERTS_RESEND_INTERVAL="5s",
            TROUPE_ALERTS_END_AFTER="1s")
        self.succeeds(troupe("key", "init", "--out", self.key))
        self.first_up(3, "--key-file", self.key, "--program", PROGRAMS / "counter_app",
                      env=self.environment)

    def start_prometheus(self):
        """As docs/operate/monitoring.md says, but with our ports, and it scrapes more often."""
        self.write("troupe-ca.pem",
                   self.succeeds(troupe("key", "ca", "--key-file", self.key)).stdout)
        self.succeeds(troupe("key", "make", "--key-file", self.key, "--name", "prometheus",
                             "--role", "viewer", "--out", self.folder / "troupe-viewer.key"))
        shutil.copy(DEPLOY / "troupe.rules.yml", self.folder)
        text = (DEPLOY / "prometheus.yml").read_text(encoding="utf-8")
        text = re.sub(r"10\.0\.0\.(\d):8400", lambda x: self.nodes()[int(x[1]) - 1]["http"], text)
        text = text.replace("127.0.0.1:9093", self.alertmanager).replace("10s", "2s")
        self.start("prometheus", self.prometheus,
                   f"--config.file={self.write('prometheus.yml', text)}",
                   f"--storage.tsdb.path={self.folder / 'tsdb'}")

    def shell(self, command):
        return troupe("shell", "--connect", self.nodes()[0]["link"], "--key-file", self.key,
                      "-c", command)

    def query(self, text):
        text = text.replace("$job", "troupe").replace("$__rate_interval", "2m")
        url = f"http://{self.prometheus}/api/v1/query?query={urllib.parse.quote(text)}"
        return json.loads(get(url))["data"]["result"]

    def alerts(self, name):
        """Those that stand."""
        return [x for x in json.loads(get(f"http://{self.alertmanager}/api/v2/alerts"))
                if x["labels"]["alertname"] == name]

    def check_dashboard(self):
        dashboard = json.loads((DEPLOY / "troupe-dashboard.json").read_text(encoding="utf-8"))
        variables = {x["name"] for x in dashboard["templating"]["list"]} | {"__rate_interval"}
        self.assertEqual(set(re.findall(r"\$\{?(\w+)", json.dumps(dashboard))), variables)
        empty = {x["expr"] for panel in dashboard["panels"] for x in panel.get("targets", [])}
        self.assertGreater(len(empty), 30)
        wait_until(lambda: self.shell('call test.Counter Count {"id": "1"}').returncode == 0,
                   "a call")
        wait_until(lambda: len(self.query("up == 1 and rate(process_cpu_seconds_total[2m])")) == 3,
                   "two scrapes of each node")

        def all_have_results():
            empty.difference_update([x for x in empty if self.query(x)])
            return not empty
        try:
            wait_until(all_have_results, "results")
        except TimeoutError:
            self.fail(f"without a result: {sorted(empty)}")
        self.assertEqual({x["metric"]["node"] for x in self.query("troupe_node_info")},
                         {"n1", "n2", "n3"})

    def check_names_of_metrics(self):
        key = (self.folder / "troupe-viewer.key").read_text(encoding="utf-8").strip()
        text = get(f"https://{self.nodes()[0]['http']}/metrics", {"Authorization": f"Bearer {key}"},
                   ssl.create_default_context(cafile=self.folder / "troupe-ca.pem"))
        complaints = run_program("promtool", "check", "metrics", input=text).stderr
        self.assertEqual({x.split()[0] for x in complaints.splitlines()}, FORMER_NAMES, complaints)
        self.assertIn("\ntroupe_monitor_dropped_intervals_total ", text)

    def check_outage(self):
        def of_catalog():
            return [x for x in self.alerts("shard_without_master")
                    if x["labels"]["subject"] == "shard 0"]
        for pid in self.pids()[1:]:
            self.end(pid)
        killed = time.monotonic()
        first, = wait_until(of_catalog, "the alert of the last node")
        posted = time.monotonic() - killed
        self.assertEqual(first["labels"], {
            "alertname": "shard_without_master", "cluster": first["labels"]["cluster"],
            "severity": "critical", "source": "troupe", "subject": "shard 0"})
        self.assertIn("has no master", first["annotations"]["description"])
        wait_until(lambda: self.alerts("TroupeShardsWithoutMaster"), "the alert of Prometheus")
        ruled = time.monotonic() - killed
        print(f"\nAlertmanager has the alert of the node after {posted:.1f} s, "
              f"that of Prometheus after {ruled:.1f} s")
        if LONG:
            self.assertLess(ruled, 60)
        wait_until(lambda: [x for x in of_catalog() if x["endsAt"] > first["endsAt"]], "a repeat")
        self.succeeds(self.up(env=self.environment))
        wait_until(lambda: not of_catalog(), "the end of the alert")
        # The node has ended it. It has not just expired.
        wait_until(lambda: re.search(
            r'^alertmanager_alerts_received_total{status="resolved",version="v2"} [1-9]',
            get(f"http://{self.alertmanager}/metrics"), re.MULTILINE), "the post of the end")

    def test_a_cluster_is_watched_and_its_outage_is_reported(self):
        self.alertmanager = f"127.0.0.1:{self.base + 290}"
        self.prometheus = f"127.0.0.1:{self.base + 291}"
        self.start("prometheus-alertmanager", self.alertmanager, "--cluster.listen-address=",
                   f"--config.file={self.write('alertmanager.yml', ALERTMANAGER)}",
                   f"--storage.path={self.folder / 'silences'}")
        self.start_cluster()
        self.start_prometheus()
        self.succeeds(run_program("promtool", "test", "rules", DEPLOY / "troupe.rules_test.yml"))
        self.succeeds(self.shell("alerts test n2"))
        self.assertEqual([x["labels"]["subject"] for x in self.alerts("test")], ["n2"])
        self.check_dashboard()
        self.check_names_of_metrics()
        self.check_outage()


if __name__ == "__main__":
    for needed in ("prometheus", "promtool", "prometheus-alertmanager"):
        if not shutil.which(needed):
            skip_script(f"{needed} is not installed; tools/setup.sh installs it")
    sys.exit(main())
