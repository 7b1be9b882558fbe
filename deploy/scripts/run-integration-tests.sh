#!/bin/bash
# Tests a binary before it is installed, in a separate cluster with its own ports and folder.
set -euo pipefail

usage() {
    cat <<'END'
Usage: run-integration-tests.sh [--binary FILE] [--sources DIR] [--dry-run]

Without --sources: runs 'lattice dev --demo' with the binary. It starts three nodes, kills the leader during writes, reads
everything back and restarts the node. This takes half a minute and does not touch an installed cluster.
With --sources, a checkout of the binary's version, and the .NET SDK: runs the end-to-end tests of '.ci/run'
with the binary. They need the Debian packages which that script installs.

  --binary FILE   the binary (default: ./lattice-v2.0 or ./lattice if it exists, else the one on the PATH)
  --dry-run       shows what would be done

Exit code 0: passed; 1: failed, do not install the binary; 64: invalid command line.
END
}

binary=
sources=
dry_run=false
while (($#)); do
    case $1 in
        --binary) binary=${2:?--binary needs a file}; shift ;;
        --sources) sources=${2:?--sources needs a folder}; shift ;;
        --dry-run) dry_run=true ;;
        --help | -h) usage; exit 0 ;;
        *) echo "run-integration-tests: '$1' is not understood; --help shows the usage" >&2; exit 64 ;;
    esac
    shift
done

if [[ -z $binary && -f ./lattice-v2.0 && ! -x ./lattice-v2.0 ]]; then
    echo "run-integration-tests: ./lattice-v2.0 is not executable; chmod +x it first. Nothing was tried" >&2
    exit 1
fi

if [[ -z $binary ]]; then
    for candidate in ./lattice-v2.0 ./lattice "$(command -v lattice || true)"; do
        if [[ -n $candidate && -f $candidate && -x $candidate ]]; then
            binary=$candidate
            break
        fi
    done
fi
[[ -n $binary && -x $binary ]] || { echo "run-integration-tests: there is no binary '${binary:-lattice}' to try" >&2; exit 64; }
binary=$(realpath "$binary")

if [[ -n $sources ]]; then
    command=(env "LATTICE_BINARY=$binary" dotnet test "$sources/tests/Lattice.EndToEnd.Tests" -c Release --filter Tier=promise)
else
    command=("$binary" dev --demo)
fi

echo "Trying $("$binary" --version) ($binary)"
if $dry_run; then
    echo "Would run: ${command[*]}"
    exit 0
fi

if "${command[@]}"; then
    echo "Integration tests passed"
else
    echo "run-integration-tests: $binary did not pass; do not install it" >&2
    exit 1
fi
