#!/usr/bin/env bash
# The Debian packages on a Debian 12 that has nothing else: makes them, installs them with what they depend on into a new
# system in a folder, boots that with its own systemd and no network, and lets tests/processes/debian_trial.sh use them there.
#   debian_test.sh [PACKAGES [SYSTEM]]
# PACKAGES: a folder of packages from scripts/package.sh, which is run without it; SYSTEM: a folder made by
# `debootstrap --variant=minbase bookworm`, which is copied instead of fetching it again.
# Not in the test suite: it fetches packages and takes minutes. Needs root, debootstrap and systemd-container.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
system=$work/system
trap 'rm -rf "$work"' EXIT
packages=${1:-}
if [ -z "$packages" ]; then
  "$source/scripts/package.sh" --deb-only
  packages=$source/build/packages
fi
quietly() { "$@" > "$work/log" 2>&1 || { tail "$work/log" >&2; exit 1; }; }
run() { systemd-nspawn --quiet --register=no --keep-unit -D "$system" "$@" < /dev/null; }

if [ -n "${2:-}" ]; then
  cp -a "$2" "$system"
else  # from where this machine gets its packages
  mirror=$(apt-get indextargets --format '$(REPO_URI) $(SUITE) $(CODENAME)' | awk '$3 == "bookworm" && $2 !~ /-/ {print $1; exit}')
  quietly debootstrap --variant=minbase bookworm "$system" ${mirror:+"$mirror"}
fi
apt-config dump Acquire > "$system/etc/apt/apt.conf.d/host"
cp "$packages"/*.deb "$system/srv"
quietly run --resolv-conf=copy-host --bind-ro=/etc/hosts /bin/sh -e -c '
  export DEBIAN_FRONTEND=noninteractive
  apt-get update -q
  apt-get install -y -q --no-install-recommends /srv/grapevine_*.deb systemd-sysv'

# The same again, but newer.
dpkg-deb -R "$system"/srv/grapevine_*.deb "$work/newer"
sed -i '/^Version:/s/$/+newer/' "$work/newer/DEBIAN/control"
dpkg-deb -b -Znone "$work/newer" "$system/srv/newer.deb" > /dev/null

cp "$source/tests/processes/debian_trial.sh" "$system/srv"
cat > "$system/etc/systemd/system/trial.service" <<'UNIT'
[Unit]
After=multi-user.target
[Service]
Type=oneshot
WorkingDirectory=/srv
ExecStart=/bin/bash /srv/debian_trial.sh
StandardOutput=file:/srv/trial.log
StandardError=inherit
ExecStopPost=/bin/systemctl --no-block exit
UNIT
mkdir -p "$system/etc/systemd/system/default.target.wants"
ln -s ../trial.service "$system/etc/systemd/system/default.target.wants"
quietly run --private-network --boot
cat "$system/srv/trial.log"
tail -n 1 "$system/srv/trial.log" | grep -q -x 'all is well'
