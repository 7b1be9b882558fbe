#!/bin/bash
# Makes snapshots and backups of all nodes, compacts their logs and deletes old backups. For a weekly timer.
set -uo pipefail

usage() {
    cat <<'END'
Usage: weekly-maintenance.sh [--keep-entries COUNT] [--backups DIR] [--keep-days DAYS] [--bucket S3-URL] [--key-file FILE]
                             [--allow-unencrypted] [--dry-run] [NODE ...]

For each given node, or all members: writes a snapshot, compacts the log, makes and checks a backup, links it as
DIR/latest/nodeN.tar.gz and DIR/nodeN-latest.tar.gz, and copies it to the bucket. Then deletes its backups in DIR/weekly that
are older than DAYS, but never the last one of a node, and none if a step failed. With more nodes than replicas, no node has
all data: there is one backup of the cluster instead, linked as DIR/latest/cluster.tar.gz and DIR/cluster-latest.tar.gz.

  --keep-entries COUNT   entries of each group that stay in the log (default 100000)
  --backups DIR          folder of the backups (default /var/backups)
  --keep-days DAYS       age at which backups are deleted (default 30)
  --bucket S3-URL        for example s3://lattice-backups/weekly (default: $LATTICE_BACKUP_BUCKET; without one, nothing is copied)
  --key-file FILE        encrypts the backups, here and in the bucket (default: $LATTICE_BACKUP_KEY_FILE, or else [archive] key_file)
  --allow-unencrypted    copies backups to the bucket even if there is no key (also with LATTICE_BACKUP_ALLOW_UNENCRYPTED=true)
  --dry-run              shows what would be done

Exit code 0: done; 1: a step failed, the others were done; 64: invalid command line.
END
}

keep_entries=100000
backups=/var/backups
keep_days=30
bucket=${LATTICE_BACKUP_BUCKET:-}
key_file=${LATTICE_BACKUP_KEY_FILE:-}
allow_unencrypted=${LATTICE_BACKUP_ALLOW_UNENCRYPTED:-false}
dry_run=false
nodes=()

while (($#)); do
    case $1 in
        --keep-entries) keep_entries=${2:?--keep-entries needs a number}; shift ;;
        --backups) backups=${2:?--backups needs a folder}; shift ;;
        --keep-days) keep_days=${2:?--keep-days needs a number}; shift ;;
        --bucket) bucket=${2:?--bucket needs an address}; shift ;;
        --key-file) key_file=${2:?--key-file needs a file}; shift ;;
        --allow-unencrypted) allow_unencrypted=true ;;
        --dry-run) dry_run=true ;;
        --help | -h) usage; exit 0 ;;
        *)
            [[ $1 =~ ^[0-9]+$ ]] || { echo "weekly-maintenance: '$1' is not a node id; --help shows the usage" >&2; exit 64; }
            nodes+=("$1")
            ;;
    esac
    shift
done

if ((${#nodes[@]} == 0)); then
    mapfile -t nodes < <(lattice status | sed -nE 's/^Node ([0-9]+):.*/\1/p')
fi
((${#nodes[@]} > 0)) || { echo "weekly-maintenance: the cluster does not answer, so its nodes are not known; nothing was done" >&2; exit 1; }

failed=0
run() {
    if $dry_run; then
        echo "Would run: $*"
        return 0
    fi
    "$@" && return 0
    echo "weekly-maintenance: failed: $*" >&2
    failed=1
    return 1
}

umask 077
day=$(date +%Y%m%d)
$dry_run || mkdir -p "$backups/weekly" "$backups/latest"
for node in "${nodes[@]}"; do
    run lattice admin snapshot "$node"
done
for node in "${nodes[@]}"; do
    run lattice admin compact-log "$node" "$keep_entries"
done

# upload FILE. An encrypted backup begins with LTBK.
upload() {
    if $dry_run || [[ $allow_unencrypted == true ]] || printf LTBK | cmp -s -n 4 - "$1"; then
        run aws s3 cp "$1" "$bucket/"
    else
        echo "weekly-maintenance: $1 is not encrypted, so it was not copied to $bucket." \
            "Set [archive] key_file or LATTICE_BACKUP_KEY_FILE, or else LATTICE_BACKUP_ALLOW_UNENCRYPTED=true" >&2
        failed=1
    fi
}

# back_up NAME SOURCE
back_up() {
    local file=$backups/weekly/$1-$day.tar.gz
    local key=(${key_file:+--key-file "$key_file"})
    run lattice backup "$2" "$file" "${key[@]}" && run lattice backup verify "$file" "${key[@]}" && {
        run ln -sfn "../weekly/${file##*/}" "$backups/latest/$1.tar.gz"
        run ln -sfn "weekly/${file##*/}" "$backups/$1-latest.tar.gz"
        [[ -z $bucket ]] || upload "$file"
    }
}

status=$(lattice status)
if [[ $status =~ with\ replicas\ =\ ([0-9]+) ]] && (($(grep -cE '^Node [0-9]+:' <<<"$status") > BASH_REMATCH[1])); then
    back_up cluster --cluster
else
    for node in "${nodes[@]}"; do
        back_up "node$node" "$node"
    done
fi

if ((failed)); then
    echo "weekly-maintenance: not everything was done, so no old backup was removed" >&2
    exit 1
fi

# Only the files that this script writes: other programs use the same folder.
for old in "$backups"/weekly/*.tar.gz; do
    [[ ${old##*/} =~ ^(node[0-9]+|cluster)-[0-9]{8}\.tar\.gz$ ]] || continue
    newer=$(find "$backups/weekly" -maxdepth 1 -type f -name "${BASH_REMATCH[1]}-????????.tar.gz" -newer "$old" -print -quit)
    [[ -n $newer && -n $(find "$old" -type f -mtime "+$keep_days") ]] && run rm -v -- "$old"
done
exit "$failed"
