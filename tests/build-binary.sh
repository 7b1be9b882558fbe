#!/usr/bin/env bash
# Builds a binary for the end-to-end tests once for each state of the sources, and prints its path.
#
#   test      this version as one file, without ahead-of-time compilation. That saves minutes, and costs half a second at each start
#   release   this version as it is released
#   windows   this version for Wine, which cannot run a single file. The samples that the tests run there lie beside it
#   next      this version with a higher version number and feature level
#   packages  a folder with the packages, after 'dotnet build Lattice.sln -c Release'
#   0.6.0     the last release, from its commit. It is built once, into the user's cache, with a client and an Orleans application
#   0.6.0-packages  a folder with its packages for Orleans applications, also in that cache
set -euo pipefail
cd "$(dirname "$0")/.."
kind=${1:?Usage: build-binary.sh test|release|windows|next|packages|VERSION}

declare -A releases=([0.6.0]=ab0adf5a)

# Settings of a test host or of .ci/run must not affect the build.
unset "${!MSBUILD@}" "${!MSBuild@}" "${!VSTEST@}" RestoreLockedMode NuGetAudit

# Without node reuse: a node that stays would keep the caller's pipes open.
publish() { dotnet publish -c Release -clp:ErrorsOnly -nodeReuse:false "$@" >&2; }

# Runs the command that fills $folder, unless it has done so for the present sources, and nothing has been written there since.
once() {
    local state
    state=$(tests/source-state.sh)${other_inputs:-}
    mkdir -p "$folder"
    exec 9>"$folder.lock"
    flock 9
    [ "$(cat "$folder.built" 2>/dev/null)" != "$state $(describe_folder)" ] || return 0
    # The compiler's server outlives the build, and must not inherit the lock.
    "$@" 9>&-
    echo "$state $(describe_folder)" >"$folder.built"
}

describe_folder() { find "$folder" -type f -printf '%p %s %T@\n' | sort | cksum; }

publish_for_windows() {
    local project
    for project in Lattice.Cli samples/EmbeddedGrains samples/Quickstart tests/Lattice.ConsoleEvent; do
        publish "$project" -r win-x64 --self-contained -p:PublishSingleFile=false -p:PublishReadyToRun=false -o "$folder/${project##*/}"
    done
}

# The tests' cache of NuGet keeps the packages of others, and forgets those of the former build.
pack() {
    rm -rf "$folder" "$folder-cache"/latticekv.*
    dotnet pack Lattice.sln -c Release --no-build -clp:ErrorsOnly -nodeReuse:false -o "$folder" >&2
}

build_release() {
    local commit=$1 into=$2 build=$3 options=(-p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:SourceRevisionId="$1")
    git cat-file -e "$commit" 2>/dev/null || git fetch --quiet --unshallow \
        || { echo "The checkout lacks commit $commit. Clone the repository with its history." >&2; exit 1; }
    mkdir -p "$(dirname "$into")"
    work=$(mktemp -d "$into.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    git clone --quiet --shared --no-checkout . "$work/source"
    git -C "$work/source" checkout --quiet --detach "$commit"
    # The present SDK builds it. The server brings the runtime of its release, and the other programs use the installed one.
    cp global.json "$work/source"
    options+=(-p:RollForward=Major)
    "$build"
    # Another run may have been faster.
    mv -T "$work/built" "$into" || [ -d "$into" ]
}

pack_release() {
    local project
    for project in Protocol Client.Core Grains.Abstractions Client Orleans; do
        dotnet pack "$work/source/Lattice.$project" -c Release -clp:ErrorsOnly -nodeReuse:false "${options[@]}" -o "$work/built" >&2
    done
}

publish_release() {
    rm -rf "$work/source/tests/Lattice.FormerClient"
    mkdir "$work/source/tests/Lattice.FormerClient"
    cp tests/Lattice.FormerClient/*.{cs,csproj} "$work/source/tests/Lattice.FormerClient"
    (
        cd "$work/source"
        publish Lattice.Cli "${options[@]}" -r "$platform" -p:PublishReadyToRun=false -o ../built/lattice
        publish tests/Lattice.FormerClient "${options[@]}" -o ../built/client
        publish tests/Lattice.TestApplication "${options[@]}" -o ../built/application
    )
}

platform=linux-$([ "$(uname -m)" = aarch64 ] && echo arm64 || echo x64)
case $kind in
    test)
        folder=$PWD/artifacts/lattice-test
        once publish Lattice.Cli -r "$platform" -o "$folder" -p:PublishReadyToRun=false
        ;;
    release)
        folder=$PWD/artifacts/lattice
        once publish Lattice.Cli -r "$platform" -o "$folder"
        ;;
    windows)
        folder=$PWD/artifacts/windows
        once publish_for_windows
        echo "$folder/Lattice.Cli/lattice.exe"
        exit
        ;;
    packages)
        folder=$PWD/artifacts/test-packages
        # They have the assemblies of the last build, which may be older than the sources.
        other_inputs=$(for project in Lattice.*/; do cat "$project"obj/Release/net11.0/*.dll; done | cksum)
        once pack
        echo "$folder"
        exit
        ;;
    next)
        folder=$PWD/artifacts/lattice-next
        once publish Lattice.Cli -r "$platform" -o "$folder" -p:PublishReadyToRun=false -p:LatticeNext=true \
            --artifacts-path "$folder-build"
        ;;
    *-packages)
        commit=${releases[${kind%-packages}]:?is no release}
        folder=${XDG_CACHE_HOME:-$HOME/.cache}/lattice-tests/$commit-packages
        [ -d "$folder" ] || build_release "$commit" "$folder" pack_release
        echo "$folder"
        exit
        ;;
    *)
        commit=${releases[$kind]:?is no release. Choose test, release, windows, next, packages or one of ${!releases[*]}}
        recipe=$({ declare -f build_release publish_release; cat tests/Lattice.FormerClient/*.{cs,csproj}; } | cksum | cut -d' ' -f1)
        cached=${XDG_CACHE_HOME:-$HOME/.cache}/lattice-tests/$commit-$recipe
        [ -d "$cached" ] || build_release "$commit" "$cached" publish_release
        folder=$cached/lattice
        ;;
esac
echo "$folder/lattice"
