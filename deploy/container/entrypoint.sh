#!/bin/bash
# Runs a node in a container, configured by environment variables:
#   LATTICE_NODE         id of the node, or a host name that ends in a number from 0 on, as a StatefulSet gives them (default: the host name)
#   LATTICE_PEERS        every node, this one included, as 'ID=HOST:PORT ID=HOST:PORT ...'
#   LATTICE_MEMBERSHIP   'postgresql=CONNECTION' for a cluster that keeps its membership in that database (default: in the cluster itself)
#   LATTICE_NAME         name of the cluster (default lattice)
#   LATTICE_ZONE         zone of the node (default: none)
#   LATTICE_SETTINGS     any other settings, one on each line, as 'TABLE.KEY = VALUE' with the value as in TOML
#   LATTICE_SECRETS      folder with these files, as far as they exist (default /run/secrets/lattice): tokens.json, operator.token, cluster.secret,
#                        and for TLS tls.crt, tls.key and ca.crt. Without either of the first two, the node starts only
#                        if LATTICE_SETTINGS has 'security.insecure = true'
# A file mounted as /etc/lattice/nodeN.toml is used unchanged instead; only LATTICE_NODE is needed then.
set -euo pipefail

case ${1:-} in
    --help | -h)
        echo "Usage: entrypoint.sh [COMMAND ...]"
        echo "Starts the node that LATTICE_NODE and LATTICE_PEERS describe, or runs 'lattice COMMAND'."
        exit 0
        ;;
    --*) echo "entrypoint: '$1' is not understood; --help shows the usage" >&2; exit 64 ;;
esac

# These commands work on the volume of a stopped node, so they need its configuration.
case "${1:-} ${2:-}" in
    " " | "admin clear-divergence" | "admin export-abandoned" | "restore "[0-9]*) ;;
    *) exec lattice "$@" ;;
esac

node=${LATTICE_NODE:-$(hostname)}
case ${1:-} in
    admin) node=${3:-} ;;
    restore) node=$2 ;;
esac
[[ $# == 0 || (-n ${LATTICE_PEERS:-} && $node =~ ^[1-9][0-9]*$) ]] || exec lattice "$@"
if [[ $node =~ -([0-9]+)$ ]]; then
    node=$((BASH_REMATCH[1] + 1))
fi
[[ $node =~ ^[1-9][0-9]*$ ]] || { echo "entrypoint: LATTICE_NODE=$node is neither a node id nor a name that ends in -NUMBER" >&2; exit 64; }

# Replaces the line of a key: the generated file has one for each, most as a comment.
set_toml() {
    local i table=
    for i in "${!lines[@]}"; do
        [[ ${lines[i]} != \[* ]] || table=${lines[i]}
        if [[ $table == "[$1]" && ${lines[i]#\# } == "$2 = "* ]]; then
            lines[i]="$2 = $3"
            return
        fi
    done
    echo "entrypoint: LATTICE_SETTINGS has '$1.$2', which is no setting; docs/configuration.md lists them" >&2
    exit 64
}
set_key() { set_toml "$1" "$2" "\"$3\""; }

config=/etc/lattice/node$node.toml
if [[ ! -e $config ]]; then
    peers=()
    for peer in ${LATTICE_PEERS:?LATTICE_PEERS lists every node as ID=HOST:PORT}; do
        peers+=(--peer "$peer")
    done

    # 'config generate' reads LATTICE_MEMBERSHIP itself: the connection may hold a password, and others can see arguments.
    umask 077
    draft=$config.partial
    rm -f "$draft"
    lattice config generate "$node" "$draft" "${peers[@]}" --insecure >/dev/null
    mapfile -t lines <"$draft"

    # The option only keeps the command from asking for the credentials, which are in another folder. The node's start checks them.
    set_toml security insecure false
    set_key metrics address 0.0.0.0:9001
    set_key metrics health_address 0.0.0.0:9101
    set_key cluster name "${LATTICE_NAME:-lattice}"

    # 'kubectl port-forward' connects to 127.0.0.1.
    set_toml network gateway_on_all_addresses true
    [[ -z ${LATTICE_ZONE:-} ]] || set_key node zone "$LATTICE_ZONE"
    secrets=${LATTICE_SECRETS:-/run/secrets/lattice}
    for file in tokens_file=tokens.json operator_token_file=operator.token cluster_secret_file=cluster.secret \
        tls_certificate=tls.crt tls_key=tls.key tls_ca=ca.crt; do
        [[ ! -e $secrets/${file#*=} ]] || set_key security "${file%%=*}" "$secrets/${file#*=}"
    done
    # The cluster may store all tokens itself, so a missing list does not switch them off.
    [[ ! -e $secrets/operator.token ]] || set_key security tokens_file "$secrets/tokens.json"

    while read -r setting; do
        if [[ $setting =~ ^([a-z_]+)\.([a-z_]+)\ *=\ *(.+)$ ]]; then
            set_toml "${BASH_REMATCH[@]:1}"
        elif [[ -n $setting ]]; then
            # Without the value, which may be a password.
            echo "entrypoint: the line of LATTICE_SETTINGS that begins with '${setting%%[ =]*}' is not 'TABLE.KEY = VALUE'" >&2
            exit 64
        fi
    done <<<"${LATTICE_SETTINGS:-}"

    # Only a complete file gets the name: a restarted container would use a part of one.
    printf '%s\n' "${lines[@]}" >"$draft"
    mv "$draft" "$config"
fi

[[ $# == 0 ]] || exec lattice "$@"
exec lattice start "$node" "$config"
