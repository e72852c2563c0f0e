#!/usr/bin/env bash
# Prints the files in the current folder that git knows or would add, each ended by a zero byte.
set -euo pipefail

if [ ! -e .git ]; then
  # An unpacked archive: an empty repository elsewhere applies its .gitignore.
  empty=$(mktemp -d)
  trap 'rm -rf "$empty"' EXIT
  export GIT_DIR=$empty GIT_WORK_TREE=$PWD
  git init --quiet
fi
git ls-files -z --cached --others --exclude-standard -- "$@"
