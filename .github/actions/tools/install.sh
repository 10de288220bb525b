#!/usr/bin/env bash
# install.sh PREFIX: installs GCC, CMake, Java, Maven and Python from conda-forge, with their commands in PREFIX/bin.
# GCC compiles with the system's headers and libraries. PREFIX/lib gets its C++ library, and nothing else of conda's.
set -euo pipefail
prefix=$1 tools=$1/conda
micromamba create --yes --quiet --prefix "$tools" --override-channels --channel conda-forge \
  gxx_impl_linux-64=16 cmake=4.4 openjdk=25 maven "python=$(<"$(dirname "$0")/../../../.python-version")"
mkdir -p "$prefix"/{bin,lib}
ln -sf "$tools"/bin/{cmake,cpack,ctest,java,javac,mvn,python3} "$prefix/bin"
debian="--sysroot=/ -idirafter /usr/include/x86_64-linux-gnu -B/usr/lib/x86_64-linux-gnu -Wl,-rpath-link,/usr/lib/x86_64-linux-gnu"
for name in g++ c++; do
  printf '#!/bin/sh\nexec %q %s "$@"\n' "$tools/bin/x86_64-conda-linux-gnu-g++" "$debian" >"$prefix/bin/$name"
  chmod +x "$prefix/bin/$name"
done
cp -L "$tools"/lib/{libstdc++.so.6,libgcc_s.so.1} "$prefix/lib"
