#!/usr/bin/env bash
# isolated.sh FOLDER COMMAND...: runs the command as on a machine of its own, where a kubelet or Docker's daemon changes
# nothing outside. What it writes to the system's folders goes into FOLDER. All its processes end with it.
set -euo pipefail
folder=$1
shift
controllers=(cpu cpuacct cpuset memory devices freezer blkio pids)
# The kubelet would write these settings, which hold for the whole machine. It finds files with its values instead.
settings=(vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 kernel/keys/root_maxkeys=1000000
  kernel/keys/root_maxbytes=25000000)

if [ -n "${IS_ISOLATED:-}" ]; then
  mount --make-rshared /
  hostname node1
  mount -t tmpfs tmpfs /run
  mount -t sysfs sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for controller in "${controllers[@]}"; do mount --mkdir -t cgroup -o "$controller" cgroup "/sys/fs/cgroup/$controller"; done
  mount --mkdir -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/systemd
  for lower in /etc /var/lib /var/log /opt /usr/libexec; do
    mkdir -p "$folder/overlays$lower"/{upper,work}
    mount -t overlay -o "lowerdir=$lower,upperdir=$folder/overlays$lower/upper,workdir=$folder/overlays$lower/work" overlay "$lower"
  done
  for setting in "${settings[@]}"; do
    file=$(mktemp -p /run)
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
  rm -f /etc/resolv.conf
  echo 'nameserver 127.0.0.1' >/etc/resolv.conf
  ip link set lo up
  ip addr add 10.99.0.1/32 dev lo
  unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY
  HOME=$folder exec "$@"
fi

read_settings() { for setting in "${settings[@]}"; do cat "/proc/sys/${setting%=*}"; done; }
before=$(read_settings)
groups=()
trap '[ ${#groups[@]} = 0 ] || find "${groups[@]}" -depth -type d -delete' EXIT
for controller in "${controllers[@]}" name=systemd; do
  parent=/sys/fs/cgroup/${controller#name=}$(awk -F: -v name="$controller" '$2 == name {print $3}' /proc/self/cgroup)
  mkdir "$parent/grapevine-$$"
  groups+=("$parent/grapevine-$$")
  [ "$controller" != cpuset ] || cp "$parent"/cpuset.{cpus,mems} "$parent/grapevine-$$"
done
(
  for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
  IS_ISOLATED=1 exec unshare --net --mount --uts --ipc --cgroup --pid --fork --kill-child --mount-proc tini-static -- "$0" "$folder" "$@"
)
[ "$(read_settings)" = "$before" ] || { echo "FAIL: a setting of the machine has changed" >&2; exit 1; }
