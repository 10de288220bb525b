# shellcheck shell=bash
# Sourced by lint.sh: finds the commit with which the working tree is compared.

# available COMMIT: prints it. A shallow clone lacks old commits, so its oldest one takes their place.
available() {
  git rev-parse --quiet --verify "$1^{commit}" && return
  say "this clone lacks $1, so only changes within its history are checked; 'git fetch --unshallow' brings the rest"
  git rev-list --max-parents=0 HEAD | tail -n 1
}

# This is the commit of the last release. Update it after each release.
last_release_commit=983a1ca7
last_release() { available "$last_release_commit"; }

# A branch is compared with its merge base with main, and main with its state before its last merge. If no file differs
# from that, earlier merges follow, and then the last release.
recent_base() {
  local release fork commit
  release=$(last_release)
  fork=$(git merge-base HEAD origin/main 2>/dev/null || git merge-base HEAD main 2>/dev/null || true)
  [ "$fork" != "$(git rev-parse HEAD)" ] || fork=""
  for commit in $fork $(git rev-list --first-parent --merges --parents "$release..HEAD" | cut -d ' ' -f 2); do
    git diff --quiet --diff-filter=d "$commit" || { echo "$commit"; return; }
  done
  echo "$release"
}
