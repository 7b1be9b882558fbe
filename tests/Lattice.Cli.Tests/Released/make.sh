#!/usr/bin/env bash
# Writes the commands, settings, metrics and routes of a release, which ReleaseTests expect in every later version.
# Usage: make.sh VERSION   (tests/build-binary.sh has to know the version, and the checkout has to have its metrics.md and openapi.json)
set -euo pipefail
cd "$(dirname "$0")"
version=$1
binary=$(../../build-binary.sh "$version")

# Prints the options of a command and of all commands below it.
list() {
    local help word
    help=$("$binary" "$@" --help)
    for word in $(sed -nE '/^Options:/,/^$/s/^  (-[^ ,]+(, -[^ ,]+)*).*/\1/p' <<<"$help" | tr -d , | tr '?' %); do
        echo "$@" "${word//%/?}"
    done
    for word in $(sed -nE '/^Commands:/,/^$/s/^  ([a-z][a-z-]*(, [a-z-]+)*).*/\1/p' <<<"$help" | tr -d ,); do
        echo "$@" "$word"
        list "$@" "$word"
    done
}
list >"$version-commands.txt"

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
LATTICE_ROOT=$folder "$binary" config generate 1 "$folder/node1.toml" >/dev/null
LATTICE_ROOT=$folder "$binary" config show "$folder/node1.toml" | sed "/^#/d; s,$folder,," >"$version.toml"

sed -nE 's/^\| `(lattice_[a-z0-9_]+).*/\1/p' ../../../docs/metrics.md | sort >"$version-metrics.txt"
cp ../../../Lattice.Silo/HttpApi/openapi.json "$version-openapi.json"
