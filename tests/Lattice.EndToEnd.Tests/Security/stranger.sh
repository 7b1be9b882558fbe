#!/bin/bash
# Usage: stranger.sh HOST:PORT...
# Tries each address with each of Lattice's protocols, without credentials. It reads the record 'secret' and etcd's key of that name,
# takes a backup, and writes 'stranger'. Prints the answers, and the backup's records.
export LATTICE_ROOT=/nonexistent HOME=/nonexistent CACHE_DIRECTORY=
work=$(mktemp -d)

# Replies of other protocols are not text.
ask() { /usr/bin/curl --silent --insecure --max-time 10 "$@" | tr -d '\0'; echo; }

try_http() {
    ask "$1/v1/records/secret"
    ask "$1/v1/records/stranger" --request PUT --data 1
    ask "$1/api/data?key=736563726574"
    ask "$1/api/cluster"
    ask "$1/v3/kv/range" --data '{"key":"c2VjcmV0"}'
    ask "$1/v3/kv/put" --data '{"key":"c3RyYW5nZXI=","value":"MQ=="}'
}

try_commands() {
    lattice get secret --endpoints "$1" --timeout 3
    lattice put stranger 1 --endpoints "$1" --timeout 3
    lattice backup --cluster "$work/$1.tar.gz" --endpoints "$1" --timeout 3 && lattice backup list "$work/$1.tar.gz" secret
}

for address in "$@"; do
    # A closed port needs no further attempt.
    (exec 3<>"/dev/tcp/${address%:*}/${address##*:}") 2>/dev/null || continue
    echo "Tried $address"
    { try_http "http://$address"; try_http "https://$address"; try_commands "$address"; } >"$work/$address.answers" 2>&1 &
done
wait
find "$work" -name '*.answers' -exec cat {} +
rm -r "$work"
