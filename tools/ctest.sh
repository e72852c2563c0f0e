#!/usr/bin/env bash
# Runs the tests of a build that the flags of ctest select, on JOBS cores. Says what has failed or
# was skipped, and how to repeat it.
#
#   ctest.sh BUILD_DIR [FLAG...]
set -euo pipefail

tools=$(dirname "$0")
build=$(realpath "$1")
report=$build/tests.xml
python3 "$tools/room.py"

# A commit on main during the run must not change the seeds of its later tests.
TURN=$(python3 "$tools/../tests/turn.py")
export TURN
echo "TURN=$TURN repeats the samples and seeds of this run"

# As many tests as there are cores run in the background: see RESOURCE_GROUPS in the tests.
jobs=${JOBS:-$(nproc)}
cores=$build/test-cores.json
echo '{"version": {"major": 1, "minor": 0},
  "local": [{"cores": [{"id": "all", "slots": '"$jobs"'}]}]}' > "$cores"

# Most tests wait, so ctest counts in quarters of a core: see PROCESSORS in the tests.
rm -f "$report"
if ! ctest --test-dir "$build" --output-on-failure --no-tests=error --no-label-summary \
  -j $((4 * jobs)) --resource-spec-file "$cores" --output-junit "$report" "${@:2}"; then
  [[ ! -e $report ]] || python3 "$tools/failures.py" "$report" || python3 "$tools/room.py" || true
  echo "TURN=$TURN repeats the samples and seeds of this run"
  exit 1
fi
python3 "$tools/skipped.py" "$report"
