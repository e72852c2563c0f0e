#!/usr/bin/env bash
# Runs the tests of a sanitized build, and fails if any process has written a report. A test may
# pass although one of its nodes has ended with one. The reports stay in BUILD_DIR/reports.
#
#   sanitize.sh BUILD_DIR [FLAG of ctest...]
set -euo pipefail

reports=$(realpath "$1")/reports
rm -rf "$reports"
mkdir "$reports"
for sanitizer in ASAN TSAN UBSAN; do
  name=${sanitizer}_OPTIONS
  export "$name=log_path='$reports/report':${!name:-}"
done

verdict=0
"$(dirname "$0")/ctest.sh" "$1" -L '^sanitized$' "${@:2}" || verdict=1
for report in "$reports"/*; do
  [[ -e $report ]] || continue
  echo "$report:"
  head -n 40 "$report"
  verdict=1
done
exit $verdict
