#!/usr/bin/env bash
# Runs a command, and fails if it has changed, added or removed a file that git does not ignore.
#
#   unchanged.sh COMMAND...
set -euo pipefail

# A line for each file, with the digest of its content.
files() {
  "$(dirname "$0")/files.sh" | while IFS= read -r -d '' file; do
    if [ -f "$file" ]; then printf '%s\0' "$file"; fi
  done | sort -zu | xargs -0 -r sha256sum --
}

before=$(files)
"$@"
if ! changes=$(diff <(echo "$before") <(files)); then
  echo "'$*' has changed the checkout:" >&2
  sed -n 's/^[<>] [0-9a-f]*//p' <<< "$changes" | sort -u >&2
  exit 1
fi
