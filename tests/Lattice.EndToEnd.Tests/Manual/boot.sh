#!/usr/bin/env bash
# Usage: boot.sh FOLDER
# Boots a copy of the minimal Debian in FOLDER, prints the id of its process 1, and ends it when the standard input closes.
# Run it in a mount namespace of its own.
set -euo pipefail
root=$1
debian=$("$(dirname "$0")/debian-root.sh")
groups=()
nspawn=

children() { pgrep --parent "$nspawn" "$@"; }

clean_up() {
    if [ -n "$nspawn" ]; then
        children | xargs --no-run-if-empty kill -KILL || true
        wait
    fi
    ((${#groups[@]} == 0)) || find "${groups[@]}" -depth -type d -delete
}
trap clean_up EXIT

# All machines share /usr, except /usr/local.
shared=()
for folder in "$debian"/usr/{*bin,lib*,share}; do shared+=("--bind-ro=$folder:${folder#"$debian"}"); done

# The timers of Debian would compete with the nodes.
tar -C "$debian" -c --exclude=./usr --exclude=timers.target.wants . | tar -C "$root" -x --numeric-owner
install -D -m 644 "$debian/usr/lib/os-release" "$root/usr/lib/os-release"
echo machine >"$root/etc/hostname"
echo '127.0.0.1 localhost machine' >"$root/etc/hosts"

# systemd takes over the control group in which it starts. With version 1 of control groups, it uses two hierarchies.
add_group() {
    local hierarchy
    hierarchy=$(findmnt --noheadings --first-only --output TARGET "${@:2}") || return 0
    groups+=("$hierarchy$(sed -n "s/^[0-9]*:$1://p" /proc/self/cgroup)/${root##*/}")
    mkdir "${groups[-1]}"
}
add_group '' --types cgroup2
add_group name=systemd --types cgroup --options name=systemd

# systemd-nspawn has files there for each name of a machine.
mount -t tmpfs tmpfs /run
(
    for group in "${groups[@]}"; do echo "$BASHPID" >"$group/cgroup.procs"; done
    SYSTEMD_NSPAWN_LOCK=0 exec systemd-nspawn --quiet --boot --private-network --register=no --keep-unit --console=passive \
        --link-journal=no --machine=machine --directory="$root" "${shared[@]}"
) >&2 &
nspawn=$!

SECONDS=0
until init=$(children --exact systemd) && [ -S "/proc/$init/root/run/dbus/system_bus_socket" ]; do
    kill -0 "$nspawn"
    ((SECONDS < 120)) || { echo "systemd has not started within 120 s." >&2; exit 1; }
    sleep 0.1
done
echo "$init"
read -r || true
