#!/usr/bin/env bash
# Takes the screenshots in this folder. Needs chromium and python3, and the default ports of the Aspire dashboard.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "${1:-}" = --no-build ] || dotnet build Lattice.AppHost -c Release -clp:ErrorsOnly

work=$(mktemp -d)
ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS=true \
    dotnet run -c Release --no-build --project Lattice.AppHost -- --root "$work/cluster" >"$work/log" 2>&1 &
host=$!
trap 'kill $host; wait; rm -rf "$work"' EXIT

config=$work/cluster/etc/lattice/node1.toml
lattice() { dotnet Lattice.Cli/bin/Release/net11.0/lattice.dll "$@" --config "$config"; }

until lattice status >/dev/null 2>&1; do
    ((SECONDS < 600)) && kill -0 $host || { cat "$work/log" >&2; exit 1; }
    sleep 1
done

# Gives the page some events and curves.
lattice admin split 1
shot_at=$((SECONDS + 35))
lattice benchmark 45 --clients 8 --read-ratio 0.5 >/dev/null 2>&1 &
lattice admin transfer-leadership 2
lattice admin balance-leaders
until [ "$SECONDS" -ge "$shot_at" ]; do sleep 1; done

python3 docs/images/shoot.py "http://$(sed -nE '/^\[metrics]/,$ s/^address = "(.*)".*/\1/p' "$config" | head -1)/" Healthy 1280 1015 \
    docs/images/status-page.png
python3 docs/images/shoot.py http://localhost:15888/ Running 1280 440 docs/images/aspire-dashboard.png
wait $!
