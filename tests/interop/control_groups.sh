# shellcheck shell=bash
# Control groups that limit a peer as a container would. They need root. With version 1 they are children of the
# caller's own groups; with version 2, of $CGROUP_PARENT, whose children must be allowed to use the controller.
MADE_GROUPS=()
# This command takes the folder of a group, and runs its further arguments in that group.
# shellcheck disable=SC2016,SC2034  # The inner shell expands these, and other scripts use the array.
IN_GROUP=(bash -c 'echo $$ > "$0/cgroup.procs" && exec "$@"')

# Makes a group, and sets GROUP to its folder.
make_group() { # make_group CONTROLLER
  local own
  own=$(awk -F: -v name="$1" '("," $2 ",") ~ ("," name ",") {print $3}' /proc/self/cgroup)
  GROUP=${CGROUP_PARENT:-/sys/fs/cgroup${own:+/$1$own}}/grapevine-$$-${#MADE_GROUPS[@]}
  mkdir "$GROUP" || return
  MADE_GROUPS+=("$GROUP")
}

make_cpu_group() { # make_cpu_group PERCENT_OF_A_CORE
  make_group cpu || return
  if [ -e "$GROUP/cpu.max" ]; then echo "${1}000 100000" > "$GROUP/cpu.max"; else echo "${1}000" > "$GROUP/cpu.cfs_quota_us"; fi
}

make_memory_group() { # make_memory_group MEGABYTES
  make_group memory || return
  if [ -e "$GROUP/memory.max" ]; then echo "${1}M" > "$GROUP/memory.max"; else echo "${1}M" > "$GROUP/memory.limit_in_bytes"; fi
}

# Call it when the processes in the groups have ended.
remove_groups() { [ ${#MADE_GROUPS[@]} -eq 0 ] || rmdir "${MADE_GROUPS[@]}"; }
