#!/usr/bin/env bash
# Says how long the build of a target will take on JOBS cores, unless it takes under a minute.
#
#   build_time.sh BUILD_DIR TARGET
set -euo pipefail

# The CPU time of the programs' build (docs/reference/measurements.md), for each object.
seconds_per_object=27
jobs=${JOBS:-$(nproc)}
cores=$(nproc)
((jobs >= cores)) || cores=$jobs

# Otherwise a dry run may show nothing but a new run of CMake.
ninja -C "$1" build.ninja > /dev/null
objects=$(ninja -C "$1" -n "$2" | grep -c 'Building CXX object' || true)
minutes=$(((objects * seconds_per_object / cores + 30) / 60))
if ((objects > cores && minutes > 1)); then
  echo "Building troupe takes about $minutes minutes on $cores of this machine's cores."
  echo "Cores that are faster than 2 GHz need less, and so does a second checkout."
fi
