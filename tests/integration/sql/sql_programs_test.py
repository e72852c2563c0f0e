"""Programs that know nothing of troupe work through the SQL port: Django, mysql2 and MediaWiki.

MediaWiki is tested only with SQL_MEDIAWIKI=1, because it is large. `tools/setup.sh mediawiki`
installs it.
"""

import json
import os
import sys
from pathlib import Path

from integration.lib import TIMEOUT, free_base_port, leave_out, main, node_environment, run_program
from integration.sql.supervised_servers import SupervisedGroupTest

HERE = Path(__file__).parent
PYTHON = sys.executable
MEDIAWIKI = Path("/usr/share/mediawiki/maintenance")
LOGINS = 200


def run(*command, **options):
    return run_program(*command, timeout=3 * TIMEOUT, **options)


class SqlPrograms(SupervisedGroupTest):
    def setUp(self):
        super().setUp()
        self.port = free_base_port()
        self.start_group(1, has_relays=False, TROUPE_SQL_LISTEN=f"127.0.0.1:{self.port}",
                         TROUPE_SQL_CHECK_DEADLINE="20 s")

    def test_programs_work_unchanged(self):
        checks = [self.check_mysql2, self.check_django]
        if os.environ.get("SQL_MEDIAWIKI") == "1":
            checks.append(self.check_mediawiki)
        for check in checks:
            with self.subTest(check.__name__):
                check()

    def check_mysql2(self):
        if environment := node_environment("sql/mysql2"):
            shown = self.succeeds(
                run("node", HERE / "mysql2" / "json_columns.js", self.port, env=environment))
            rows = [{"a": {"k": 1}}]
            self.assertEqual(json.loads(shown.stdout), {"queried": rows, "executed": rows})

    def check_django(self):
        """One slave is late, so that an old answer does not depend on luck."""
        if run(PYTHON, "-c", "import django, MySQLdb").returncode != 0:
            leave_out("Django needs the packages python3-django and python3-mysqldb")
            return
        self.delay_slave(1)
        try:
            shown = self.succeeds(run(PYTHON, HERE / "django_site.py", self.port, LOGINS))
        finally:
            self.delay_slave(0)
        self.assertEqual(int(shown.stdout), LOGINS)

    def delay_slave(self, seconds):
        self.servers.sql(1, f"stop slave; change master to master_delay = {seconds}; start slave")

    def check_mediawiki(self):
        self.servers.sql(0, "create database wiki; grant all on wiki.* to app@'127.0.0.1'")
        self.succeeds(run(
            "php", MEDIAWIKI / "install.php", f"--dbserver=127.0.0.1:{self.port}", "--dbname=wiki",
            "--dbuser=app", "--dbpass=a", f"--confpath={self.folder}", "--server=http://localhost",
            "--pass=a long password of the test", "Shop", "Ann"))
        settings = f"--conf={self.folder}/LocalSettings.php"
        text = "Midnight's sale begins at 00:00."
        self.succeeds(
            run("php", MEDIAWIKI / "edit.php", settings, "--user=Ann", "Sale", input=text))
        shown = self.succeeds(run("php", MEDIAWIKI / "getText.php", settings, "Sale"))
        self.assertEqual(shown.stdout.strip(), text)


if __name__ == "__main__":
    main()
