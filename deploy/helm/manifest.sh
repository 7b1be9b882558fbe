#!/bin/bash
# Prints deploy/kubernetes/lattice.yaml: the chart with its default values. Needs helm.
set -euo pipefail

if (($# > 0)); then
    echo "Usage: manifest.sh > deploy/kubernetes/lattice.yaml"
    [[ $1 == --help || $1 == -h ]] && exit 0
    echo "manifest: '$1' is not understood; --help shows the usage" >&2
    exit 64
fi

cat <<'HEADER'
# Three nodes as a StatefulSet: pod lattice-K is node K+1. Written by deploy/helm/manifest.sh from the Helm chart, which has more options.
# docs/kubernetes.md describes both. On a machine with the lattice binary and kubectl:
#   lattice cert init lattice-setup --chart lattice
#   kubectl create secret generic lattice-access --from-file=lattice-setup/secret
#   kubectl apply -f lattice.yaml
#   kubectl exec lattice-0 -- lattice status
# Both containers need the same 'image' and 'env'. If you have added LATTICE_MEMBERSHIP, keep it when you take over a newer version of this file.
HEADER
helm template lattice "$(dirname "$0")/lattice" | sed -e 1d -e '/^# Source: /d' -e '/^$/d'
