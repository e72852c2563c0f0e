#!/usr/bin/env bash
# Starts an empty MariaDB server on each loopback port, for the examples of docs/sql/port.md and
# the pages beside it. Their files are in ./db-PORT. Returns when all servers answer.
#
#   servers.sh PORT...      start them; the first has the database shop and the account app
#   kill $(cat db-*/pid)    end them
set -euo pipefail
(($#)) || { echo "usage: $0 PORT..." >&2; exit 2; }
PATH=$PATH:/usr/sbin

for port; do
  folder=$PWD/db-$port
  mkdir "$folder"
  cat > "$folder/my.cnf" << END
[mysqld]
user = $(id -un)
datadir = $folder/data
tmpdir = $folder
socket = $folder/socket
pid-file = $folder/pid
log-error = $folder/log
bind-address = 127.0.0.1
port = $port
server-id = $port
log-bin = bin
skip-name-resolve = 1
innodb-buffer-pool-size = 16M
innodb-log-file-size = 8M
END
  if [[ $port == "$1" ]]; then
    mariadb-install-db --defaults-file="$folder/my.cnf" --skip-test-db \
      --auth-root-authentication-method=socket > "$folder/log" 2>&1 || { cat "$folder/log"; exit 1; }
  else
    cp -r "db-$1/data" "$folder" # Faster than another installation.
  fi
done

for port; do
  setsid --fork mariadbd --defaults-file="$PWD/db-$port/my.cnf" >> "db-$port/log" 2>&1 < /dev/null
done

for port; do
  until mariadb --no-defaults -S "db-$port/socket" -u "$(id -un)" -e 'DO 1' 2> /dev/null; do
    if ((SECONDS > 120)) || grep -q Aborting "db-$port/log"; then
      cat "db-$port/log"
      exit 1
    fi
    sleep 0.1
  done
done

mariadb --no-defaults -S "db-$1/socket" -u "$(id -un)" -e "
  CREATE DATABASE shop;
  CREATE USER app@'127.0.0.1' IDENTIFIED BY 'secret';
  GRANT ALL ON shop.* TO app@'127.0.0.1'"
