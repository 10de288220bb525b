# shellcheck shell=bash
# Sourced by common.sh: fits the number of parallel jobs to the memory of the machine and of a container. Sizes are in MiB.

# Tests replace this folder, which has proc and sys.
system_root=""

# number_in FILE KEY: prints the number after KEY in a table of the kernel, or 0.
number_in() {
  local number
  number=$(sed -nE "s/^$2:? +([0-9]+).*/\1/p" "$1" 2>/dev/null) || true
  echo "${number:-0}"
}

# cgroup_limits V2_FILE V1_FILE: prints "LIMIT USED" for this process's cgroup and each one above it that has a limit in that
# file. USED leaves out cached files. A container may see only its own cgroup, at the top, so absent folders are passed over.
cgroup_limits() {
  local controllers path top file used limit
  [ -r "$system_root/proc/self/cgroup" ] || return 0
  while IFS=: read -r _ controllers path; do
    case ,$controllers, in
      ,,) top=$system_root/sys/fs/cgroup file=$1 used=anon ;;
      *,memory,*) top=$system_root/sys/fs/cgroup/memory file=$2 used=total_rss ;;
      *) continue ;;
    esac
    path=${path%/}/
    while [[ $path == */* ]]; do
      path=${path%/*}
      limit=$(cat "$top$path/$file" 2>/dev/null) || continue
      [[ $limit =~ ^[0-9]+$ ]] || continue
      echo $((limit >> 20)) $(($(number_in "$top$path/memory.stat" $used) >> 20))
    done
  done <"$system_root/proc/self/cgroup"
}

# memory MemTotal|MemAvailable: prints that figure of the machine, or of a cgroup that has less.
memory() {
  local least limit used
  least=$(($(number_in "$system_root/proc/meminfo" "$1") >> 10))
  while read -r limit used; do
    [ "$1" = MemTotal ] || limit=$((limit - used))
    ((limit >= least)) || least=$limit
  done < <(cgroup_limits memory.max memory.limit_in_bytes)
  echo "$least"
}

# with_swap MEMORY: adds the swap that this process may use. Cgroups v2 limit the swap, and v1 limits the sum.
with_swap() {
  local sum limit
  sum=$(($1 + ($(number_in "$system_root/proc/meminfo" SwapTotal) >> 10)))
  while read -r limit _; do (($1 + limit >= sum)) || sum=$(($1 + limit)); done < <(cgroup_limits memory.swap.max none)
  while read -r limit _; do ((limit >= sum)) || sum=$limit; done < <(cgroup_limits none memory.memsw.limit_in_bytes)
  echo "$sum"
}

# jobs_that_fit SIZE MOST: prints how many jobs of this size fit into the available memory, from 1 to MOST.
jobs_that_fit() {
  local count=$(($(memory MemAvailable) / $1))
  echo $((count < 1 ? 1 : count > $2 ? $2 : count))
}

# compiler_memory PRESET: prints what the compiler needs for the preset's largest unit.
compiler_memory() {
  case $1 in
    asan | tsan | fuzz*) echo 6500 ;;
    release | package*) echo 3500 ;;
    test | coverage) echo 3000 ;;
    *) echo 2700 ;;
  esac
}

# build_jobs PRESET: prints the number of compilers. More compilers than cores, which is Ninja's default, cost more CPU time.
build_jobs() { echo "${CMAKE_BUILD_PARALLEL_LEVEL:-$(jobs_that_fit "$(compiler_memory "$1")" "$(nproc)")}"; }

# require_memory PRESET: fails now if the kernel would kill even a single compiler minutes later.
require_memory() {
  local total needed
  total=$(memory MemTotal) needed=$(compiler_memory "$1")
  [ -n "${CMAKE_BUILD_PARALLEL_LEVEL:-}" ] || ((total == 0 || $(with_swap "$total") >= needed)) ||
    fail "the compiler needs $needed MiB of memory, and this machine or container has $total;" \
      "give it 4 GB, add swap, or try anyway with CMAKE_BUILD_PARALLEL_LEVEL=1"
}
