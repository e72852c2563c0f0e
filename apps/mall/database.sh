#!/usr/bin/env bash
# Runs the MariaDB of the demo shop on loopback, as the calling user, until it is killed.
#
#   database.sh EMPTY_FOLDER PORT PASSWORD_FILE
set -euo pipefail
folder=$1 port=$2
password=$(< "$3")

options=(--no-defaults --datadir="$folder/data" --tmpdir="$folder" --skip-name-resolve
  --innodb-log-file-size=8M --innodb-buffer-pool-size=16M)
[[ $EUID != 0 ]] || options+=(--user=root)

# The administrator can log in only through the socket, which is in the caller's folder.
mariadb-install-db "${options[@]}" --auth-root-authentication-method=socket --skip-test-db \
  > "$folder/install.log" 2>&1 || { cat "$folder/install.log"; exit 1; }

cat > "$folder/init.sql" << END
CREATE DATABASE shop;
CREATE TABLE shop.items (number INT PRIMARY KEY, name VARCHAR(20), cents INT);
INSERT INTO shop.items VALUES (1, 'lamp', 2490), (2, 'kettle', 1990), (3, 'chair', 5900), (4, 'radio', 3450), (5, 'clock', 1590), (6, 'rug', 7900), (7, 'vase', 990), (8, 'fan', 2790);
CREATE USER shop@'127.0.0.1' IDENTIFIED BY '$password';
GRANT SELECT, INSERT, UPDATE, DELETE ON shop.* TO shop@'127.0.0.1';
CREATE USER troupe@'127.0.0.1' IDENTIFIED BY '$password';
GRANT SLAVE MONITOR, PROCESS, CONNECTION ADMIN ON *.* TO troupe@'127.0.0.1';
GRANT SELECT ON mysql.* TO troupe@'127.0.0.1';
END

# It also ends if its caller is killed.
exec setpriv --pdeathsig KILL /usr/sbin/mariadbd "${options[@]}" --init-file="$folder/init.sql" \
  --bind-address=127.0.0.1 --port="$port" --socket=socket --pid-file=pid --log-bin=bin --server-id=1
