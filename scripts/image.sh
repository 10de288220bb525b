#!/usr/bin/env bash
# Makes the files of the image that takes the place of Fabric's peer, in build/image/root. packaging/peer/Containerfile calls it.
# shellcheck source=scripts/common.sh
. "$(dirname "$0")/common.sh"
install_packages build libraries packages image
use_gcc
build package -- grapevine_for_image >&2
# This copy is not stripped, so it turns a backtrace into source lines (docs/operate/security.md#crashes).
program=build/image/src/grapevine
install -D build/package/packaging/peer/grapevine_for_image $program
packaging/check_hardening.sh $program
rm -rf build/image/root
packaging/peer/make_root.sh $program build/image/root
du -sh --si --apparent-size build/image/root
