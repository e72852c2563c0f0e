#!/usr/bin/env bash
# Runs fuzzers of `make fuzz`, JOBS at a time. Each keeps its corpus, its log and the input of a
# failure beside the program.
#
#   fuzz.sh SECONDS PROGRAM...
set -euo pipefail

if (($# > 2)); then
  printf '%s\0' "${@:2}" | xargs -0 -n 1 -P "${JOBS:-1}" "$0" "$1"
  exit
fi

program=$2
mkdir -p "$program.corpus"
export UBSAN_OPTIONS=print_stacktrace=1
if "$program" -max_total_time="$1" -timeout=60 -max_len=1024 -len_control=0 -print_funcs=0 \
  -artifact_prefix="$program." "$program.corpus" > "$program.log" 2>&1; then
  echo "${program##*/}: $(grep -a DONE "$program.log")"
else
  grep -av '^#[0-9]' "$program.log" | tail -60
  echo "${program##*/} has failed. To repeat it, give it the file that $program.log names."
  exit 1
fi
