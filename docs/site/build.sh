#!/usr/bin/env bash
# Builds the manual and the API reference into artifacts/site, from a Release build of the solution. A broken link fails it.
# To read it: artifacts/docfx/docfx serve artifacts/site
set -euo pipefail
cd "$(dirname "$0")/../.."
[ -x artifacts/docfx/docfx ] || dotnet tool install docfx --version 2.81.0 --tool-path artifacts/docfx
rm -rf artifacts/api artifacts/site
artifacts/docfx/docfx docfx.json --warningsAsErrors --logLevel warning
grep -q 'LatticeClient' artifacts/site/index.json
