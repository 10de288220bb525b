#!/usr/bin/env bash
# Runs one step of a release (.github/workflows/release.yml). No step compiles anything or pulls an image.
#   scripts/release.sh check TAG       fails unless the project and the chart have the tag's version
#   scripts/release.sh collect         after package.sh: adds the LGPL sources
#   scripts/release.sh image-files     after package.sh --deb-only and image.sh on Debian 13: packs the files of both images
#   scripts/release.sh images          makes both images from these files and debian:13-slim, and tries them and the archive
#   scripts/release.sh push REGISTRY   pushes the images and the chart below REGISTRY, such as registry.example.com/team
#   scripts/release.sh attach          attaches build/packages, with checksums, to a draft release on GitHub
# The last three need buildah, helm and gh. `push` logs in if REGISTRY_USER and REGISTRY_PASSWORD are set.
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
version=$(grep -oP '^project\(Grapevine VERSION \K\S+' CMakeLists.txt)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

step_check() {
  local key
  [ "${1:?the tag}" = "v$version" ] || fail "the tag is $1, but CMakeLists.txt has the version $version"
  for key in version appVersion; do
    grep -qxF "$key: $version" packaging/chart/Chart.yaml || fail "packaging/chart/Chart.yaml lacks '$key: $version'"
  done
}

step_collect() {
  packaging/archive/fetch_lgpl_sources.sh "build/packages/grapevine-$version-lgpl-sources.tar" build/packages/grapevine-*-linux-*.tar.gz
}

# The tar file keeps links and modes on the way to another job.
step_image_files() { tar -cf build/image-files.tar build/image/root build/packages/grapevine_*.deb; }

# make_image NAME CONTAINERFILE: the files in $work/built take the place of the first stage, which would compile them again.
make_image() {
  local container answer
  awk '/^FROM/ {stage++} stage == 2' "$2" | sed 's/--from=build //' >"$work/Containerfile"
  buildah build --pull-never --label "org.opencontainers.image.version=$version" -t "localhost/$1:$version" -f "$work/Containerfile" "$work/built"
  container=$(buildah from --pull-never "localhost/$1:$version")
  answer=$(buildah run "$container" sh -c 'grep -q CERTIFICATE /etc/ssl/certs/ca-certificates.crt && grapevine version') || answer=
  buildah rm "$container"
  [[ $answer == "grapevine $version"* ]] || fail "the image $1 lacks CA certificates or a working program of version $version"
}

step_images() {
  tar -xzf "build/packages/grapevine-$version-linux-x86_64.tar.gz" -C "$work" --strip-components=1
  (cd "$work" && bin/grapevine dev --port 0 --run 'grapevine version')
  mkdir -p "$work/built/grapevine"
  tar -xpf build/image-files.tar -C "$work/built/grapevine"
  export BUILDAH_ISOLATION=chroot
  make_image grapevine packaging/Containerfile
  make_image grapevine-peer packaging/peer/Containerfile
}

# The chart comes last, so that it never names an image that is missing.
step_push() {
  local registry=${1:?the registry} name
  registry=${registry,,} # The name of an image has no capitals, but that of a GitHub account may.
  if [ -n "${REGISTRY_PASSWORD:-}" ]; then
    export REGISTRY_AUTH_FILE=$work/login.json HELM_REGISTRY_CONFIG=$work/login.json
    buildah login --username "${REGISTRY_USER:?}" --password-stdin "${registry%%/*}" <<<"$REGISTRY_PASSWORD"
  fi
  cp -r packaging/chart "$work"
  sed -i "s|^  repository: .*|  repository: $registry/grapevine|" "$work/chart/Chart.yaml"
  helm package "$work/chart" --destination "$work"
  cp "$work/grapevine-$version.tgz" "build/packages/grapevine-chart-$version.tgz"
  for name in grapevine grapevine-peer; do buildah push "localhost/$name:$version" "docker://$registry/$name:$version"; done
  helm push "$work/grapevine-$version.tgz" "oci://$registry/charts"
}

step_attach() {
  cd build/packages
  rm -f SHA256SUMS
  sha256sum -- * >"$work/SHA256SUMS"
  mv "$work/SHA256SUMS" .
  gh release view "v$version" >/dev/null || gh release create "v$version" --draft --verify-tag --generate-notes
  gh release upload "v$version" --clobber ./*
}

step=${1:-}
declare -F "step_${step//-/_}" >/dev/null || fail "there is no step '$step'; see the head of scripts/release.sh"
"step_${step//-/_}" "${@:2}"
