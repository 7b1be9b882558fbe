#!/bin/bash
# Installs Lattice on a machine, or updates it: binary, user, folders, units, scripts. Data and configuration are kept.
set -euo pipefail

usage() {
    cat <<'END'
Usage: install.sh [--binary FILE] [--dry-run]

Installs FILE (default: ./lattice) as /usr/local/bin/lattice, the user and group 'lattice', the folders /etc/lattice,
/var/lib/lattice, /var/log/lattice and /var/backups, the unit lattice@.service, timers for the health check, the weekly
maintenance and the archive (not enabled), the scripts as /usr/local/bin/lattice-*.sh, and log rotation. Running nodes keep their binary
until they are restarted, for example with lattice-rolling-restart.sh.

  --binary FILE   the binary made by 'dotnet publish'
  --dry-run       shows what would be done

With DESTDIR=DIR in the environment, everything is installed below DIR, without changing users or systemd.
Exit code 0: installed; 1: not installed; 64: invalid command line.
END
}

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
binary=./lattice
dry_run=false
while (($#)); do
    case $1 in
        --binary) binary=${2:?--binary needs a file}; shift ;;
        --dry-run) dry_run=true ;;
        --help | -h) usage; exit 0 ;;
        *) echo "install: '$1' is not understood; --help shows the usage" >&2; exit 64 ;;
    esac
    shift
done

root=${DESTDIR:-}
[[ -f $binary ]] || { echo "install: there is no binary $binary; name it with --binary. Nothing was changed" >&2; exit 1; }
"$binary" --version > /dev/null || { echo "install: $binary does not run on this machine. Nothing was changed" >&2; exit 1; }
if [[ -z $root ]] && ! $dry_run && ((EUID != 0)); then
    echo "install: has to be run as root (or with DESTDIR). Nothing was changed" >&2
    exit 1
fi

run() {
    if $dry_run; then
        echo "Would run: $*"
    else
        "$@"
    fi
}

# A binary that runs cannot be written over, but its name can be given to another one.
put() {
    local mode=$1 from=$2 to=$root$3
    if [[ $from == "$here"/* && -f $to ]] && ! cmp -s "$from" "$to"; then
        # An operator may have changed it: who to alert, for instance.
        run cp -p "$to" "$to.bak"
        echo "install: $to differs from the one that takes its place, and is kept as $to.bak"
    fi
    run install -D -m "$mode" "$from" "$to.new"
    run mv -f "$to.new" "$to"
}

owner=()
if [[ -z $root ]]; then
    owner=(-o lattice -g lattice)
    getent group lattice > /dev/null || run groupadd --system lattice
    getent passwd lattice > /dev/null || run useradd --system --gid lattice --home-dir /var/lib/lattice --no-create-home --shell /usr/sbin/nologin lattice
    # Files that root makes in it belong to the group, so that the service may read them.
    run install -d -m 2750 -o root -g lattice /etc/lattice
    # Who installs it operates it: the commands read the addresses and the token in /etc/lattice.
    [[ -z ${SUDO_USER:-} || $SUDO_USER == root ]] || run usermod -aG lattice "$SUDO_USER"
else
    run install -d -m 0750 "$root/etc/lattice"
fi
run install -d -m 0750 "${owner[@]}" "$root/var/lib/lattice" "$root/var/log/lattice" "$root/var/cache/lattice"
run install -d -m 0700 "$root/var/backups/weekly" "$root/var/backups/latest"

put 0755 "$binary" /usr/local/bin/lattice
for script in health-check weekly-maintenance rolling-restart; do
    put 0755 "$here/scripts/$script.sh" "/usr/local/bin/lattice-$script.sh"
done
for unit in "$here"/systemd/*; do
    put 0644 "$unit" "/etc/systemd/system/${unit##*/}"
done
put 0644 "$here/logrotate/lattice" /etc/logrotate.d/lattice
[[ -n $root ]] || run systemctl daemon-reload

$dry_run && exit 0
cat <<'END'
Installed. Next, once for the whole cluster, create the credentials and the configuration of all hosts:
  lattice cert init /root/lattice-setup --peer 1=HOST:5001 --peer 2=HOST:5001 --peer 3=HOST:5001
Copy this host's files to /etc/lattice, as that command says (docs/getting-started.md). Then, for node N of this machine:
  systemctl enable --now lattice@N
Members of the group 'lattice' may then use the commands without sudo (usermod -aG lattice USER, then log in again).
On one machine:
  systemctl enable --now lattice-health-check.timer lattice-weekly-maintenance.timer
END
