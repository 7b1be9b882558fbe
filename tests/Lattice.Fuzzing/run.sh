#!/usr/bin/env bash
# Runs a coverage-guided fuzzer on one of Lattice's parsers. CONTRIBUTING.md says what to do with its findings.
#
#   tests/Lattice.Fuzzing/run.sh TARGET [MINUTES]
#
# Needs the .NET SDK, and root on Debian unless afl++ is installed. Fails if an input has crashed or hung the parser.
set -euo pipefail
cd "$(dirname "$0")/../.."
target=${1:?Usage: run.sh TARGET [MINUTES]. FuzzTargets.cs lists the targets}
minutes=${2:-10}
folder=$PWD/artifacts/fuzzing
program=$folder/program
examples=$folder/$target/examples
results=$folder/$target/results

command -v afl-fuzz >/dev/null || { apt-get update -qq && apt-get install -y -qq --no-install-recommends afl++ >/dev/null; }
[ -x "$folder/sharpfuzz" ] || dotnet tool install SharpFuzz.CommandLine --version 2.3.0 --tool-path "$folder"

dotnet build tests/Lattice.Fuzzing -c Release -clp:ErrorsOnly
rm -rf "$program" "${folder:?}/$target"
mkdir -p "$examples"
cp -r tests/Lattice.Fuzzing/bin/Release/net11.0 "$program"

# Instrumented code runs only under the fuzzer, so the examples come first.
dotnet "$program/Lattice.Fuzzing.dll" examples "$target" "$examples"
for assembly in Lattice.Protocol Lattice.Core Lattice.Archive Lattice.Client.Core Lattice.Node Lattice.Etcd Lattice.Embedded Lattice.Silo lattice; do
    DOTNET_ROLL_FORWARD=Major "$folder/sharpfuzz" "$program/$assembly.dll"
done

# The variables skip the checks of the machine and of the program, which are made for native code.
AFL_SKIP_BIN_CHECK=1 AFL_SKIP_CPUFREQ=1 AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES=1 AFL_NO_AFFINITY=1 AFL_NO_UI=1 \
    afl-fuzz -i "$examples" -o "$results" -t 10000 -V $((minutes * 60)) -- \
    dotnet "$program/Lattice.Fuzzing.dll" fuzz "$target" >"$folder/$target/log" || { tail "$folder/$target/log"; exit 1; }

grep -E '^(run_time|execs_done|corpus_count|saved_crashes|saved_hangs) ' "$results/default/fuzzer_stats"
findings=$(find "$results/default/crashes" "$results/default/hangs" -name 'id:*')
[ -z "$findings" ] || { printf 'These inputs fail:\n%s\n' "$findings"; exit 1; }
