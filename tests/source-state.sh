#!/usr/bin/env bash
# Prints a line that changes whenever the commit, a file of the checkout or the SDK does. Builds and results are kept under it.
set -euo pipefail
cd "$(dirname "$0")/.."

if [ ! -e .git ]; then
    # Without a repository, nothing is known to be unchanged.
    date +%s%N
    exit
fi

{
    dotnet --list-sdks
    git rev-parse HEAD
    git diff --no-ext-diff --binary HEAD
    git ls-files -z --others --exclude-standard | xargs -0 -r sha256sum --
} | sha256sum | cut -c1-32
