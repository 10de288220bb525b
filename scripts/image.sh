#!/usr/bin/env bash
# Makes the files of the image that takes the place of Fabric's peer, in build/image/root. packaging/peer/Containerfile calls it.
. "$(dirname "$0")/common.sh"
install_packages build libraries packages image
build image -- grapevine >&2
packaging/check_hardening.sh build/image/src/grapevine
rm -rf build/image/root
packaging/peer/make_root.sh build/image/src/grapevine build/image/root
du -sh --si --apparent-size build/image/root
