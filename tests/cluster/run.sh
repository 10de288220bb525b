#!/usr/bin/env bash
# run.sh GRAPEVINE: runs packaging/kubernetes.yaml and the Helm chart on a real Kubernetes of one node, and restarts and
# upgrades peers under load. It needs root and cgroups v1. It unpacks Kubernetes into build/cluster and installs nothing;
# the cluster has namespaces of its own, without a route to the outside.
#   GRAPEVINE_KEEP   a folder that gets the logs
#   GRAPEVINE_PREVIOUS   the program of 0.7, which its chart installs; the default is GRAPEVINE
program=$(realpath "${1:?the program}")
GRAPEVINE_PREVIOUS=$(realpath -e "${GRAPEVINE_PREVIOUS:-$program}") || exit
export GRAPEVINE_PREVIOUS
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/../../scripts/common.sh"
[ "$GRAPEVINE_PREVIOUS" != "$program" ] || say "GRAPEVINE_PREVIOUS names no earlier program, so the chart of 0.7 is tried with the current one"
tools=$root/build/cluster
debian=(containerd runc containernetworking-plugins tini busybox dnsmasq-base libnftables1 conntrack iptables libip4tc2 libip6tc2
  libxtables12 libmnl0 libnfnetlink0 libnetfilter-conntrack3 libnftnl11)
conda_forge=(kubernetes-{server,node,client}"=1.34.3" "etcd=3.4.16" "kubernetes-helm=4.2.0")

# Installing containerd's package would start its service.
fetch_tools() {
  local conda package name
  may_install || fail "the programs in build/cluster are missing or outdated; run once without GRAPEVINE_INSTALL=no"
  conda=$(find_conda) || fail "Kubernetes comes from conda-forge: put micromamba, mamba or conda on the PATH"
  say "unpacking Kubernetes and containerd into build/cluster"
  rm -rf "$tools"
  mkdir -p "$tools"/{packages,debian,bin}
  "$conda" create --yes --quiet --prefix "$tools/conda" --override-channels --channel conda-forge "${conda_forge[@]}" >&2
  (cd "$tools/packages" && apt-get download -qq -o APT::Sandbox::User=root "${debian[@]}") || fail "run apt-get update first"
  for package in "$tools"/packages/*.deb; do dpkg -x "$package" "$tools/debian"; done
  rm -r "$tools/packages"
  for name in ip{,6}tables{,-save,-restore}; do ln -s ../debian/usr/sbin/xtables-legacy-multi "$tools/bin/$name"; done
  echo "${debian[*]} ${conda_forge[*]}" >"$tools/complete"
}

[ "$(id -u)" = 0 ] || fail "only root can run a Kubernetes node"
[ -d /sys/fs/cgroup/cpuset ] || fail "this test knows only cgroups v1, and this machine has v2"
[ "$(cat "$tools/complete" 2>/dev/null)" = "${debian[*]} ${conda_forge[*]}" ] || fetch_tools
libraries=$tools/debian/usr/lib/$(uname -m)-linux-gnu
export PATH=$tools/bin:$tools/conda/bin:$PATH:/usr/sbin:$tools/debian/usr/sbin:$tools/debian/usr/bin:$tools/debian/bin
export LD_LIBRARY_PATH=$libraries XTABLES_LIBDIR=$libraries/xtables CNI_PLUGINS=$tools/debian/usr/lib/cni

work=$(mktemp -d)
trap '[ -z "${GRAPEVINE_KEEP:-}" ] || cp -r "$work/logs" "$GRAPEVINE_KEEP"; rm -rf "$work"' EXIT
mkdir "$work"/{logs,app,0.7}
git archive 746ad956 packaging/chart | tar -x -C "$work/0.7" || fail "the chart of 0.7 comes from git's history"
tests/cluster/chart.sh "$work"
cp examples/assets/package{,-lock}.json tests/cluster/*.js "$work/app"
(cd "$work/app" && npm ci --prefer-offline --no-audit --no-fund --loglevel=error)
install -D -t "$work/java/src/main/java" tests/cluster/Service.java
cp examples/assets-java/pom.xml "$work/java"
(cd "$work/java" && MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" mvn --batch-mode --quiet package)
tests/cluster/isolated.sh "$work" timeout 2700 tests/cluster/trial.sh "$program" "$work"
