#!/usr/bin/env bash
# Takes docs/images/console_light.png again: the console during `make run SQL=yes`.
# Needs `make setup-tests build`. The argument is the build directory.
set -euo pipefail
root=$(realpath "$(dirname "$0")/..")
cd "${1:-$root/build}"
LENGTH=20 "$root/tests/integration/run" run_test WithSql
cp console_test/sale_with_sql.png "$root/docs/images/console_light.png"
