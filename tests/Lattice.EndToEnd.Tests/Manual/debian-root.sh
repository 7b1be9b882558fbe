#!/usr/bin/env bash
# Prints the folder of a minimal Debian with systemd, which the tests of the operations manual boot.
# It is built once, into the user's cache, from this machine's release and package source. Needs root and debootstrap.
set -euo pipefail

packages=systemd,systemd-sysv,dbus,sudo,curl,openssl,iproute2
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
root=${XDG_CACHE_HOME:-$HOME/.cache}/lattice-tests/$release-$(cksum <<<"$packages" | cut -d' ' -f1)

mkdir -p "${root%/*}"
exec 8>"$root.lock"
flock 8
if [ ! -d "$root" ]; then
    # shellcheck disable=SC2016 # apt expands it.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $release" | sed -n 1p)
    rm -rf "$root.partial"
    # In a namespace, its mounts end with it, also if it is killed.
    unshare --mount debootstrap --variant=minbase --include="$packages" "$release" "$root.partial" ${mirror:+"$mirror"} >&2
    rm -rf "$root.partial"/var/{cache,lib}/{apt,dpkg}
    mv "$root.partial" "$root"
fi
echo "$root"
