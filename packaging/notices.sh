#!/usr/bin/env bash
# Prints the notices of the libraries in the binary. Fails if a library has a license whose text is not in licenses/.
# Usage: notices.sh RUNTIME-IDENTIFIER >THIRD-PARTY-NOTICES.txt   (after 'dotnet publish Lattice.Cli -c Release -r RUNTIME-IDENTIFIER')
set -euo pipefail
cd "$(dirname "$0")/.."
dependencies=Lattice.Cli/bin/Release/net11.0/${1:?Usage: notices.sh RUNTIME-IDENTIFIER}/lattice.deps.json
# On Windows, lines end with a carriage return, and paths have backslashes.
cache=$(dotnet nuget locals global-packages --list | tr -d '\r' | tr '\134' / | sed -n 's/^global-packages: //p')
packages=$(tr -d '\r' <"$dependencies" | sed -nE 's/^ *"path": "(.*)",$/\1/p; s/^ *"runtimepack\.(.*\/.*)": \{$/\1/p' |
    tr '[:upper:]' '[:lower:]' | sort -u)

field() { tr -d '\r\n' <"$1" | sed -nE "s|.*<$2>([^<]*)<.*|\1|p" | sed 's/&amp;/\&/g'; }

echo "Lattice contains the following libraries. The texts of their licenses follow the list."
texts=()
for package in $packages; do
    nuspec=$cache/$package/${package%/*}.nuspec
    license=$(field "$nuspec" 'license type="expression"')
    file=$(field "$nuspec" 'license type="file"')
    # These packages name their licenses only by a link.
    [ "${package%/*}" != hdrhistogram ] || license=BSD-2-Clause
    [ "${package%/*}" != system.security.cryptography.protecteddata ] || license=MIT
    case $license in
        *Apache-2.0) ;;
        *) [ -n "$file" ] || [ -f "packaging/licenses/$license.txt" ] || { echo "No text for the license '$license' of $package." >&2; exit 1; } ;;
    esac
    printf '\n%s %s\n  Authors: %s\n  %s\n  License: %s\n' "$(field "$nuspec" id)" "${package#*/}" "$(field "$nuspec" authors)" \
        "$(field "$nuspec" copyright)" "${license:-see its $file below}"
    while read -r text; do
        texts+=("$text")
    done < <(find "$cache/$package" -maxdepth 1 -type f \( -iname 'license*' -o -iname '*notice*.txt' \) | sort)
done

cat <<'END'

The native libraries of the packages RocksDB and SQLitePCLRaw contain:

RocksDB    Copyright (c) Meta Platforms, Inc. and affiliates. License: Apache-2.0
LevelDB    Copyright (c) 2011 The LevelDB Authors. License: BSD-3-Clause
Snappy     Copyright 2011, Google Inc. License: BSD-3-Clause
LZ4        Copyright (c) 2011-2020, Yann Collet. License: BSD-2-Clause
Zstandard  Copyright (c) Meta Platforms, Inc. and affiliates. License: BSD-3-Clause
zlib       Copyright (C) 1995-2013 Jean-loup Gailly and Mark Adler. License: Zlib
bzip2      Copyright (C) 1996-2010 Julian R Seward. License: bzip2
SQLite     Public domain
END

printf '\n===== Apache-2.0\n\n'
cat LICENSE

# Many packages have the same files.
seen=" "
for text in packaging/licenses/*.txt "${texts[@]}"; do
    sum=$(cksum <"$text" | tr ' ' -)
    if [[ $seen != *" $sum "* ]]; then
        seen+="$sum "
        name=${text#packaging/licenses/}
        printf '\n===== %s\n\n' "${name#"$cache"/}"
        tr -d '\r' <"$text"
    fi
done
