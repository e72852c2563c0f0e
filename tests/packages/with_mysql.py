"""Runs the integration scripts of SQL before MySQL servers, one after the other: `make test-mysql`.

SQL_MYSQL names the folder of an installed MySQL. Without it, conda-forge's build of MYSQL_VERSION
(8.4) is installed into the build directory, which is the current one. Arguments choose scripts.
"""

import os
import subprocess
import sys
from pathlib import Path

from conda_forge import install

RUN = Path(__file__).resolve().parents[1] / "integration/run"
SECONDS_MAX = 3_600

SCRIPTS = [
    "sql_mysql_test",
    "sql_test",
    "sql_group_test",
    "sql_datadir_test",
    "sql_old_data_test",
    "sql_failover_test",
    "sql_preconditions_test",
    "sql_dumps_test",
    "sql_commits_test",
    "sql_one_server_test",
    "sql_comparison_test",
    "sql_transactions_test",
    "sql_move_test",
    "sql_recovery_test",
    "sql_tables_comparison_test",
    "sql_concurrency_test",
    "power_cut_test",
]


def find_mysql() -> Path:
    if named := os.environ.get("SQL_MYSQL"):
        folder = Path(named).resolve()
    else:
        version = os.environ.get("MYSQL_VERSION") or "8.4"
        folder = Path("yardsticks", f"mysql-{version}").resolve()
        if not (folder / "bin" / "mysqld").exists():
            install(folder, f"mysql-server={version}", f"mysql-client={version}")
    for program in "mysqld", "mysql", "mysqldump":
        if not (folder / "bin" / program).exists():
            sys.exit(f"{folder} lacks bin/{program}; SQL_MYSQL must name a whole installation")
    return folder


def main() -> None:
    environment = {**os.environ, "SQL_MYSQL": str(find_mysql())}
    failed = []
    for script in sys.argv[1:] or SCRIPTS:
        print(f"{script} with {environment['SQL_MYSQL']}", flush=True)
        if subprocess.run([RUN, script], env=environment,
                          timeout=SECONDS_MAX, check=False).returncode != 0:
            failed.append(script)
    if failed:
        sys.exit(f"failed: {' '.join(failed)}")


if __name__ == "__main__":
    main()
