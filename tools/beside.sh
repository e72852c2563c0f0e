#!/usr/bin/env bash
# Runs a command, and another one with a low priority beside it. Prints the output of the latter
# at the end, unless only the former has failed. Fails if either does.
#
#   beside.sh 'BACKGROUND COMMAND' COMMAND...
set -euo pipefail

log=$(mktemp)
# A process group of its own, so that an interruption can end its children, too.
set -m
nice -n 10 bash -c "$1" > "$log" 2>&1 < /dev/null &
background=$!
set +m
trap 'kill -- "-$background" 2> /dev/null || true; rm -f "$log"' EXIT

status=0
"${@:2}" || status=$?
if ! wait "$background"; then
  cat "$log"
  echo "failed: $1" >&2
  exit 1
fi
[[ $status != 0 ]] || cat "$log"
exit "$status"
